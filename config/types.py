"""Types of individual configuration values. Their errors state the problem and the fix."""

import re
from ipaddress import ip_network
from typing import Annotated

from pydantic import AfterValidator, SecretStr

from etcd_cluster.common.config_model import FreeText, Kind, Malformed, file_validator
from etcd_cluster.common.decoding import restore_text
from etcd_cluster.config import placeholders
from etcd_cluster.config.addresses import Address, Subnet, parse_address, parse_mac, parse_subnet
from etcd_cluster.config.host_keys import parse_host_key
from etcd_cluster.etcd.versions import Version

# Valid for Python, Go and curl.
WEB_URL = r"https?://([A-Za-z0-9_.-]+|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?([/?][!-~]*)?"
LABEL = "[a-z]([a-z0-9-]{0,30}[a-z0-9])?"
LABEL_FORM = (
    "at most 32 lower-case letters, digits and hyphens, with a letter first and no hyphen last"
)
# A client name is used as a common name, an etcd user name and a directory name.
CLIENT_NAME = "[A-Za-z][A-Za-z0-9._-]{0,63}"
CLIENT_NAME_FORM = "at most 64 letters, digits, hyphens, underscores and dots, with a letter first"
HOST_KEY_HELP = (
    "`ssh-keyscan -t ed25519 ADDRESS` prints the key. Compare its fingerprint with the output of "
    "`ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub` on the console of the host. "
    "A host in FIPS mode has no ed25519 key: write its ecdsa key."
)
CHECKSUM_HELP = "For a local file, a SHA256SUMS or SHA512SUMS file in the same directory is enough."
SAVE_AS_UTF_8 = "save it as text in UTF-8, and set it again"
SHA256_DIGITS = 64
SHA512_DIGITS = 128
FIRST_UNPRIVILEGED_PORT = 1024
LAST_PORT = 65535
NAME_KIND = Kind("name")
ADDRESS_KIND = Kind("IP address", parse_public=ip_network)  # a bug report anonymizes it later


def pattern_check(pattern: str, problem: str, fix: str) -> AfterValidator:
    """Return a validator that raises Malformed unless the pattern matches the whole string."""

    def check(text: str) -> str:
        if re.fullmatch(pattern, text) is None:
            raise Malformed(problem, fix)
        return text

    return AfterValidator(check)


def parse_version(text: object) -> Version:
    """Parse an etcd version such as `3.6.18` or `v3.6.18`, or raise Malformed."""
    try:
        return Version.parse(text.removeprefix("v") if isinstance(text, str) else "")
    except ValueError:
        raise Malformed(
            "is not a version of etcd", 'write all three numbers, for example "3.6.18"'
        ) from None


def parse_sha256(text: str) -> str:
    """Return a lower-case SHA-256 from a checksum or a sha256sum line, or raise Malformed."""
    match = re.fullmatch(r"(?:sha-?256[:=] *)?([0-9a-f]+)(?: .*)?", text.lower())
    digits = match[1] if match else ""
    if len(digits) == SHA512_DIGITS:
        raise Malformed(
            "is a SHA-512 checksum",
            "write the 64 digits that sha256sum prints. "
            "For a local file, a SHA512SUMS file in the same directory is enough",
        )
    if len(digits) != SHA256_DIGITS:
        raise Malformed("is not a SHA-256 checksum", "write the 64 digits that sha256sum prints")
    if digits in placeholders.PREVIOUS_CHECKSUMS:
        raise Malformed(placeholders.PROBLEM, placeholders.FIXES["sha256"])
    return digits


def decode_secret(secret: SecretStr) -> SecretStr:
    """Return the secret without a BOM and decoded from UTF-16, or raise Malformed."""
    text = restore_text(secret.get_secret_value())
    if "\0" in text:
        raise Malformed("is binary, or UTF-16 with non-ASCII characters", SAVE_AS_UTF_8)
    return SecretStr(text)


def with_clean_lines(key: SecretStr) -> SecretStr:
    """Return a private key without blanks around its lines, and with LF in place of a single CR.

    Also restore the trailing newline, which OpenSSH needs and `pulumi config set` removes.
    """
    text = re.sub(r"\r(?!\n)", "\n", key.get_secret_value().rstrip("\n") + "\n")
    lines = re.split(r"(\r?\n)", text)
    return SecretStr("".join(line.strip(" \t") for line in lines))


def parse_port(port: int) -> int:
    """Return the port, or raise Malformed if etcd cannot bind it without root privileges."""
    if not FIRST_UNPRIVILEGED_PORT <= port <= LAST_PORT:
        raise Malformed(
            "is not a port that etcd can open, because etcd does not run as root",
            f"write a number from {FIRST_UNPRIVILEGED_PORT} to {LAST_PORT}",
        )
    return port


Text = Annotated[
    str,
    pattern_check(
        r"\S(.*\S)?",
        "is empty, has several lines, or starts or ends with a space",
        "correct the text, or remove the key",
    ),
    FreeText(),
]
Label = Annotated[
    str, pattern_check(LABEL, "is not a valid name", f"write {LABEL_FORM}"), NAME_KIND
]
ClientName = Annotated[
    str,
    pattern_check(CLIENT_NAME, "is not a valid name", f"write {CLIENT_NAME_FORM}"),
    NAME_KIND,
]
Directory = Annotated[
    str,
    pattern_check(
        r"(/[A-Za-z0-9_][A-Za-z0-9._-]*)+",
        "is not the absolute path of a directory",
        "write for example /var/lib/prometheus/node-exporter, without a trailing slash",
    ),
    Kind("directory"),
]
ServerName = Annotated[
    str,
    pattern_check(
        "[A-Za-z0-9:][A-Za-z0-9.:-]{0,252}",
        "is not a host name or IP address",
        "write for example ntp.example.org or 192.0.2.1",
    ),
    Kind("host name or IP address"),
]
User = Annotated[
    str,
    pattern_check(
        "[A-Za-z_][A-Za-z0-9_.-]{0,31}",
        "is not a Linux user name",
        "write a Linux user name such as etcd-admin",
    ),
    Kind("user name"),
]
Mac = Annotated[str, AfterValidator(parse_mac), Kind("MAC address")]
Sha256 = Annotated[str, AfterValidator(parse_sha256), Kind("SHA-256", advice=CHECKSUM_HELP)]
HostAddress = Annotated[Address, file_validator(parse_address), ADDRESS_KIND]
HostSubnet = Annotated[Subnet, file_validator(parse_subnet), Kind("subnet", str, ip_network)]
Release = Annotated[Version, file_validator(parse_version), Kind("release", str, parse_version)]
Uri = Annotated[
    str,
    pattern_check(
        r"qemu(\+(ssh|tls|tcp|unix))?://\S*",
        "is not the libvirt URI of a QEMU hypervisor",
        "write qemu:///system for this machine, or qemu+ssh://user@host/system for another machine",
    ),
    pattern_check(
        r"(?!qemu\+ssh://[^/?]*(:[0-9]+|\])([/?]|$)).*",
        "has a port or an IPv6 address, which Pulumi's libvirt plugin does not support over SSH",
        "write a host name or an IPv4 address without a port; sshd must listen on port 22",
    ),
    Kind("libvirt URI"),
]
WebUrl = Annotated[  # http is as safe as https, because every download has a checksum
    str,
    pattern_check(
        WEB_URL,
        "is not an http or https URL",
        "write a URL such as https://example.org/etcd.tar.gz, "
        "without spaces and without a password",
    ),
    Kind("URL"),
]
HostKey = Annotated[str, AfterValidator(parse_host_key), Kind("host key")]
SshHostKey = Annotated[str, AfterValidator(parse_host_key), Kind("host key", advice=HOST_KEY_HELP)]
Secret = Annotated[SecretStr, AfterValidator(decode_secret), Kind("secret text")]
PrivateKey = Annotated[Secret, AfterValidator(with_clean_lines)]  # asyncssh and Go accept CRLF
Port = Annotated[int, AfterValidator(parse_port), Kind("port")]
