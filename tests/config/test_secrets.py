"""Every secret of the schema means the same in each form in which its file can be saved."""

import subprocess
from collections.abc import Iterator
from functools import reduce
from pathlib import Path
from typing import Any, get_args, get_origin

import asyncssh
import pytest
from pydantic import SecretStr

from etcd_cluster.config.errors import InvalidConfigError
from etcd_cluster.config.parse import parse
from etcd_cluster.config.rules.backup import read_certificates
from etcd_cluster.config.schema import Configuration
from etcd_cluster.config.schema_walk import bare_type, is_model, keys_of, variants
from etcd_cluster.config.spec import ClusterSpec
from tests.config.fixtures import CERTIFICATE, FakeFiles, base, changed
from tests.helpers.saved_forms import as_pulumi_reads, saved_forms

NAME = "extra"  # of each entry in a mapping
KEY = asyncssh.generate_private_key("ecdsa-sha2-nistp256")
OPENSSH_KEY = KEY.export_private_key().decode()
PEM_KEY = KEY.export_private_key("pkcs1-pem").decode()
PASSWORD = "correct-horse-battery"
HOST_KEY = base()["members"]["m3"]["host_key"]
RESTIC = {"archive": "downloads/restic.bz2"}
S3 = {"backup": {"store": "s3:https://s3.example.org/etcd", "credentials": "ID:SECRET", "restic": RESTIC}}
SFTP = {"backup": {"store": "sftp:backup@store.example.org:/srv/etcd", "host_key": HOST_KEY, "restic": RESTIC}}
MEMBER = base()["members"]["m3"] | {"user": "admin"}
SUDO = {"members": {"m3": None, NAME: MEMBER}}
CLIENTS = {"apiserver": {"access": "all"}, NAME: {"access": "all", "gateway": True}}
GATEWAY = {"authentication": True, "clients": CLIENTS}
# The key, its clean value, and the other keys that it requires.
CASES: list[tuple[str, str, dict[str, Any]]] = [
    ("ssh.private_key", OPENSSH_KEY, {}),
    (f"ssh.private_keys.{NAME}", OPENSSH_KEY, {"members": {"m3": {"key": NAME}}}),
    ("ssh.sudo_password", PASSWORD, SUDO),
    (f"ssh.sudo_passwords.{NAME}", PASSWORD, SUDO),
    ("backup.credentials", "ID:SECRET\n", S3),
    ("backup.credentials", OPENSSH_KEY, SFTP),
    ("backup.password", PASSWORD, S3),
    (f"clients.{NAME}.password", PASSWORD, GATEWAY),
]
EACH_SECRET = pytest.mark.parametrize(("key", "clean", "others"), CASES, ids=[case[0] for case in CASES])


def secret_keys(annotation: object, *place: str) -> Iterator[str]:
    annotation = bare_type(annotation)
    if annotation is SecretStr:
        yield ".".join(place)
    elif get_origin(annotation) in (dict, tuple):
        yield from secret_keys(get_args(annotation)[get_origin(annotation) is dict], *place, NAME)
    elif is_model(annotation):
        for key, field in keys_of(annotation).items():
            yield from secret_keys(field.annotation, *place, key)
    for model in variants(annotation).values():
        yield from secret_keys(model, *place)


def configure(key: str, content: bytes, others: dict[str, Any]) -> ClusterSpec:
    """Parse the configuration after `pulumi config set --path KEY < FILE`."""
    setting: Any = as_pulumi_reads(content)
    for step in reversed(key.split(".")):
        setting = {step: setting}
    raw = changed(changed(base(), others), setting)
    return parse(raw, secrets={"ssh", "backup", "clients"}, files=FakeFiles())


def parsed(key: str, content: bytes, others: dict[str, Any]) -> str:
    def below(whole: Any, step: str) -> Any:
        return whole[step] if isinstance(whole, dict) else getattr(whole, step)

    return reduce(below, key.split("."), configure(key, content, others).configuration).get_secret_value()


def test_every_secret_of_the_schema_has_a_case() -> None:
    assert set(secret_keys(Configuration)) == {key for key, _, _ in CASES}


@EACH_SECRET
def test_every_saved_form_means_the_clean_value(key: str, clean: str, others: dict[str, Any]) -> None:
    for form, content in saved_forms(clean):
        value = parsed(key, content, others)
        if key.startswith("ssh.private_key"):  # it keeps its line endings
            assert asyncssh.import_private_key(value) == KEY, form
        else:
            assert value == clean, form


@EACH_SECRET
def test_utf_16_that_pulumi_has_damaged_is_refused_with_the_reason(key: str, clean: str, others: dict) -> None:
    with pytest.raises(InvalidConfigError, match=r"UTF-16 with non-ASCII characters.\n.*as text in UTF-8"):
        parsed(key, f"ä{clean}".encode("utf-16"), others)


@pytest.mark.parametrize(
    ("key", "content", "others", "recorded"),
    [
        ("backup.password", "Größenwahn im Herbst".encode("latin-1"), S3, "Gr\ufffd\ufffdenwahn im Herbst"),
        ("backup.password", f"äö{PASSWORD}".encode("latin-1"), S3, f"\ufffd\ufffd{PASSWORD}"),
        ("backup.password", "Größenwahn im Herbst".encode(), S3, "Größenwahn im Herbst"),
        ("ssh.sudo_password", " größe ".encode(), SUDO, " größe "),
        ("ssh.private_key", OPENSSH_KEY.replace("\n", "\r\n").encode(), {}, None),
        ("backup.credentials", PEM_KEY.replace("\n", "\r\n").encode(), SFTP, None),
    ],
    ids=["latin-1", "like a BOM", "utf-8", "spaces", "key with CRLF", "PEM with CRLF"],
)
def test_a_secret_that_worked_in_0_7_0_keeps_its_text(key: str, content: bytes, others: dict, recorded: str) -> None:
    assert parsed(key, content, others) == (recorded or content.decode())


@pytest.mark.parametrize("line_end", ["\r", " \n", "\t \r", "\n    "])
@pytest.mark.parametrize(("key", "others"), [("ssh.private_key", {}), ("backup.credentials", SFTP)])
def test_a_private_key_with_other_line_ends_is_the_same_key(key: str, others: dict, line_end: str) -> None:
    assert parsed(key, OPENSSH_KEY.replace("\n", line_end).encode(), others).rstrip() == OPENSSH_KEY.rstrip()


@pytest.mark.needs("ssh-keygen")
@pytest.mark.parametrize("clean", [OPENSSH_KEY, PEM_KEY], ids=["OpenSSH", "PEM"])
def test_openssh_reads_the_key_of_an_sftp_store_in_every_saved_form(tmp_path: Path, clean: str) -> None:
    file = tmp_path / "credentials"
    file.touch(mode=0o600)
    for text in {parsed("backup.credentials", content, SFTP) for _, content in saved_forms(clean)}:
        file.write_bytes(text.encode())
        public = subprocess.run(["ssh-keygen", "-y", "-f", file], capture_output=True, check=True).stdout
        assert public.split()[:2] == KEY.export_public_key().split()[:2]


@pytest.mark.parametrize(
    ("key", "content", "others", "reason"),
    [
        ("ssh.sudo_password", "größe".encode("latin-1"), SUDO, "is not in UTF-8"),
        ("ssh.private_key", KEY.export_public_key(), {}, "is a public key"),
        ("ssh.private_key", KEY.export_public_key("pkcs8-pem"), {}, "is a public key"),
        ("ssh.private_key", KEY.export_public_key("rfc4716"), {}, "is a public key"),
        ("ssh.private_key", CERTIFICATE.encode(), {}, "or a certificate"),
        ("backup.credentials", b"PuTTY-User-Key-File-3: ssh-ed25519\r\n", SFTP, "is a key in PuTTY's format"),
        ("ssh.private_key", OPENSSH_KEY.replace("\n", " ").encode(), {}, "is not a complete private key"),
        ("backup.credentials", OPENSSH_KEY[:200].encode(), SFTP, "is not a complete private key"),
    ],
    ids=["latin-1", "public", "public PEM", "public RFC 4716", "certificate", "PuTTY", "one line", "cut"],
)
def test_a_value_that_cannot_be_used_gets_its_reason(key: str, content: bytes, others: dict, reason: str) -> None:
    with pytest.raises(InvalidConfigError, match=reason):
        parsed(key, content, others)


def test_a_value_that_is_not_secret_is_decoded_too() -> None:
    for form, content in saved_forms(HOST_KEY):
        assert configure("members.m3.host_key", content, {}) == parse(base(), files=FakeFiles()), form


def test_many_begin_lines_in_the_ca_of_the_store_do_not_start_a_search_each() -> None:
    assert not read_certificates("-----BEGIN CERTIFICATE-----\n" * 500_000, FakeFiles())  # otherwise it takes hours
