"""Schema for backups: the backup store, its credentials, retention and restic."""

import re
from datetime import timedelta
from typing import Annotated, Literal

from pydantic import AfterValidator, Field, SecretStr

from etcd_cluster.common.config_model import Kind, Malformed, Strict
from etcd_cluster.common.quantities import Duration
from etcd_cluster.config.types import (
    HostKey,
    Secret,
    Sha256,
    Text,
    WebUrl,
    pattern_check,
    with_clean_lines,
)

HOST = r"[A-Za-z0-9](?:[A-Za-z0-9.-]*[A-Za-z0-9])?|\[[0-9A-Fa-f:.]+\]"
PATH = r"/[^\s/:][^\s:]*"
S3 = re.compile(rf"s3:https?://(?:{HOST})(?::[0-9]{{1,5}})?/[A-Za-z0-9][!-~]*")
SFTP = re.compile(
    rf"sftp:(?P<user>[A-Za-z_][A-Za-z0-9_.-]*)@(?P<host>{HOST})"
    rf"(?::(?P<port>[1-9][0-9]{{0,4}}))?:(?P<path>{PATH})"
)
PROXY = re.compile(rf"(?:https?|socks5)://(?:{HOST})(?::[0-9]{{1,5}})?/?")
DIRECTORY = re.compile(PATH)
PEM_KEY = re.compile("-----BEGIN (?!OPENSSH)")
STORE_FORMS = (
    "s3:https://HOST/BUCKET, sftp:USER@HOST:/PATH, "
    "or the absolute path of a directory that is mounted on all hosts"
)
MEMBER_DIRECTORY = "/opt/etcd"
MINUTE = timedelta(minutes=1)
HOUR = timedelta(hours=1)
SHORTEST_PASSWORD = 16
THINNING = "The number of {} with backups whose newest backup is kept. Requires `within`."


def parse_store(text: str) -> str:
    """Return the backup store's location without a trailing slash, or raise Malformed."""
    store = text.rstrip("/")
    if not any(form.fullmatch(store) for form in (S3, SFTP, DIRECTORY)):
        raise Malformed("is not a valid backup store", f"write {STORE_FORMS}")
    if f"{store}/".startswith(f"{MEMBER_DIRECTORY}/"):
        raise Malformed(
            "is on the disk of the member itself, so it is lost with the member",
            "write a directory on another machine",
        )
    return store


def s3_login(credentials: str) -> str:
    """Convert `ACCESS_KEY_ID:SECRET_ACCESS_KEY` to the text of an AWS credentials file."""
    key, secret = map(_quote_value, credentials.strip().split(":", 1))
    return f"[default]\naws_access_key_id = {key}\naws_secret_access_key = {secret}\n"


def _quote_value(value: str) -> str:
    """Quote a value for the credentials file if needed: an unquoted # or ; starts a comment."""
    return value if re.fullmatch(r"[\w/+=.:-]*", value) else f"`{value}`"


def parse_whole_minutes(every: timedelta) -> timedelta:
    """Return the backup interval, or raise Malformed if it is not in whole minutes."""
    if every % MINUTE:
        raise Malformed("is not a whole number of minutes", 'write for example "6h" or "30m"')
    return every


def parse_whole_hours(within: timedelta) -> timedelta:
    """Return the duration, or raise Malformed if it is not in whole hours, as restic needs."""
    if within % HOUR:
        raise Malformed("is not a whole number of hours", 'write for example "30d" or "12h"')
    return within


def parse_credentials(written: SecretStr) -> SecretStr:
    """Return the backup store credentials with LF line endings, as OpenSSH's key format needs.

    A key in PEM format keeps its line endings: it works with CRLF too, and converting it would show
    up as a change in existing stacks.
    """
    text = written.get_secret_value()
    if not PEM_KEY.search(text):
        text = text.strip().replace("\r\n", "\n")
    return with_clean_lines(SecretStr(text))


def parse_password(written: SecretStr) -> SecretStr:
    """Return the backup password without enclosing whitespace or backticks, or raise Malformed.

    CRITICAL: do not reject Unicode replacement characters. Pulumi puts them in place of non-ASCII
    bytes when it reads the password from a Latin-1 file, and existing backups are encrypted with
    the resulting text.
    """
    password = written.get_secret_value().strip()
    if copied := re.fullmatch("`([0-9a-f]{64})`", password):
        return SecretStr(copied[1])
    if len(password) < SHORTEST_PASSWORD or not password.isprintable():
        raise Malformed(
            f"is not one line with at least {SHORTEST_PASSWORD} characters",
            "copy the whole password from the recovery page, or remove backup.password",
        )
    return SecretStr(password)


def parse_proxy(url: str) -> str:
    """Return the proxy URL, or raise Malformed if it is invalid or contains credentials."""
    if "@" in url:
        raise Malformed(
            "contains credentials, but restic reads the proxy only from its environment, "
            "which is not a safe place for a password",
            "let the proxy accept the addresses of the hosts without credentials, "
            "or run a forwarding proxy that adds the credentials, and write its URL",
        )
    if not PROXY.fullmatch(url):
        raise Malformed(
            "is not the URL of a proxy", "write http://HOST:PORT, or the same with https or socks5"
        )
    return url


Region = Annotated[
    str,
    pattern_check(
        "[A-Za-z0-9][A-Za-z0-9._:-]{0,62}",
        "is not the name of a region",
        "write for example eu-central-1",
    ),
    Kind("region"),
]
SecretLogin = Annotated[Secret, AfterValidator(parse_credentials)]
Password = Annotated[Secret, AfterValidator(parse_password)]


class Restic(Strict):
    """Where the restic binary comes from."""

    archive: Text | None = Field(
        default=None,
        description="A local file: the restic binary, its `.bz2` archive from the restic project, "
        "or a Debian package. Set only one of `archive` and `url`.",
        examples=["restic_0.18.0_linux_amd64.bz2"],
    )
    url: WebUrl | None = Field(
        default=None,
        description="The URL of the restic binary, its `.bz2` archive or a Debian package.",
        examples=["https://example.org/restic_0.18.0_linux_amd64.bz2"],
    )
    sha256: Sha256 | None = Field(default=None, description="The SHA-256 checksum of the file.")
    delivery: Literal["pull", "push"] | None = Field(
        default=None,
        description="Like `release.delivery`: with `push`, this machine downloads `url` and "
        "uploads the file to the hosts.",
    )

    @property
    def sources(self) -> tuple[str, ...]:
        """The names of the source keys (`archive`, `url`) that are set."""
        return tuple(key for key in ("archive", "url") if getattr(self, key) is not None)


class Keep(Strict):
    """The retention policy. A backup is removed only if none of these rules keeps it."""

    last: int = Field(default=12, ge=3, description="The number of most recent backups to keep.")
    within: Annotated[Duration, AfterValidator(parse_whole_hours)] = Field(
        default=timedelta(days=30), description="The age up to which all backups are kept."
    )
    hourly: int = Field(default=0, ge=0, description=THINNING.format("hours"), examples=[48])
    daily: int = Field(default=0, ge=0, description=THINNING.format("days"), examples=[14])
    weekly: int = Field(default=0, ge=0, description=THINNING.format("weeks"), examples=[8])

    @property
    def thinning(self) -> dict[str, int]:
        """The nonzero numbers of `hourly`, `daily` and `weekly` backups to keep, by key."""
        counts = {"hourly": self.hourly, "daily": self.daily, "weekly": self.weekly}
        return {key: count for key, count in counts.items() if count}


class BackupConfig(Strict):
    """Scheduled backups of the cluster."""

    store: Annotated[str, AfterValidator(parse_store), Kind("store")] = Field(
        description=f"The location of the backups: {STORE_FORMS}. Do not let a lifecycle rule of "
        "the store delete old files: that destroys all backups.",
        examples=["s3:https://s3.example.org:9000/etcd-backups"],
    )
    credentials: SecretLogin | None = Field(
        default=None,
        description="The credentials for the backup store. S3: `ACCESS_KEY_ID:SECRET_ACCESS_KEY`. "
        "SFTP: a private key in OpenSSH format, without a passphrase. A directory needs none. Set "
        "it as a secret: "
        "`pulumi config set --secret --path 'etcd-cluster:backup.credentials' < FILE`.",
    )
    password: Password | None = Field(
        default=None,
        description="The password that encrypts the backups. If not set, the stack generates one. "
        "Set it to keep using the backups of a lost stack that had the same `name`. Set it as a "
        "secret: `pulumi config set --secret --path 'etcd-cluster:backup.password'`.",
    )
    host_key: HostKey | None = Field(
        default=None,
        description="SFTP only: the SSH host key of the store, as `ssh-keyscan HOST` prints it.",
        examples=["ssh-ed25519 AAAA..."],
    )
    ca: str | None = Field(
        default=None,
        description="S3 only: the certificate authority (CA) that signed the store's certificate, "
        "as a PEM certificate or the path of a local PEM file. Only needed if the hosts do not "
        "already trust this CA.",
        examples=["store-ca.crt"],
    )
    region: Region | None = Field(
        default=None,
        description="S3 only: the region of the bucket. If not set, restic asks the server.",
        examples=["eu-central-1"],
    )
    bucket_lookup: Literal["auto", "dns", "path"] | None = Field(
        default=None,
        description="S3 only: how requests address the bucket. `dns`: as a subdomain of the "
        "server. `path`: in the URL path. If not set, or with `auto`, restic chooses.",
    )
    proxy: Annotated[str, AfterValidator(parse_proxy), Kind("URL")] | None = Field(
        default=None,
        description="S3 only: the proxy through which the hosts reach the store. The URL must not "
        "contain credentials.",
        examples=["http://proxy.example.org:3128"],
    )
    restic: Restic = Field(description="The tool that writes the backups, for all hosts.")
    every: Annotated[Duration, AfterValidator(parse_whole_minutes)] = Field(
        default=timedelta(hours=6), description="The interval between backups."
    )
    keep: Keep = Field(default=Keep(), description="The retention policy for backups.")
    read_only: bool = Field(
        default=False,
        description="If `true`, the cluster can list and restore the backups in the store, but "
        "takes no backups and writes nothing there. Use it for a stack that [rehearses a "
        "recovery](recovery.md#rehearse-a-recovery) with another stack's backups.",
    )
    before_destroy: Literal["optional", "required"] = Field(
        default="optional",
        description="`pulumi destroy` takes a final backup before it deletes anything. If no "
        "member responds, it prints a warning and continues. With `required`, it stops instead.",
    )
