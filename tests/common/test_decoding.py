"""A user's file means the same in each form in which it can be saved, because one module decodes it."""

import ast
import json
from collections.abc import Callable, Iterator
from pathlib import Path

import asyncssh
import pytest

from etcd_cluster.advice.errors import InvalidInputError
from etcd_cluster.config.files import LocalFiles
from etcd_cluster.config.rules.backup import read_certificates
from etcd_cluster.project.bundle.archives import _read_checksums
from etcd_cluster.project.init import existing_stack, identities, software
from etcd_cluster.project.init.passwords import read_password
from etcd_cluster.ssh.identity_file import identity_keys
from etcd_cluster.stack.other_stacks import _read_outputs_file
from etcd_cluster.workflows.keys.undo_file import read_undo_file
from tests.config.fixtures import CERTIFICATE, SHA256
from tests.helpers.saved_forms import saved_forms
from tests.helpers.sources import PROJECT, parse_file, source_files

# The modules that may decode a file themselves, because only this program writes it.
OWN_FILES = {
    "components/bridge/local_commands.py",
    "components/clients/renamed_stack.py",
    "components/common/private_files.py",
    "components/members/recovery_sheet.py",
    "components/remote/stages.py",
    "components/stack/editor_schema.py",
    "etcd_cluster/cli/help.py",
    "etcd_cluster/cli/status/page.py",
    "etcd_cluster/etcd/files.py",
    "etcd_cluster/etcd/firewall.py",
    "etcd_cluster/etcd/options/names.py",
    "etcd_cluster/hypervisors/console.py",
    "etcd_cluster/preflight/gather.py",
    "etcd_cluster/project/bundle/install.py",
    "etcd_cluster/project/links.py",
    "etcd_cluster/project/own_package.py",
    "etcd_cluster/shell/library.py",
    "etcd_cluster/ssh/sudo.py",
    "etcd_cluster/stack/client_directories.py",
    "etcd_cluster/stack/local_notes.py",
    "etcd_cluster/stack/recovery_files.py",
    "etcd_cluster/stack/lock.py",
    "etcd_cluster/workflows/preview.py",
}
DECODING_CALLS = {"read_text", "read_private_key", "read_public_key", "read_certificate"}
MODULES_WITH_OPEN = {"os", "gzip", "bz2", "lzma", "tarfile"}
KEY = asyncssh.generate_private_key("ssh-ed25519")
PAIRS = asyncssh.load_keypairs([KEY])
SUMS = f"# Größe\n{SHA256}  etcd\n"
STACK = "# Größe\nconfig:\n  etcd-cluster:members:\n    m1: {address: 192.0.2.1}\n"


def decodes_a_file(call: ast.Call) -> bool:
    source = ast.unparse(call)
    owner, _, name = ast.unparse(call.func).rpartition(".")
    if name == "open" and owner not in MODULES_WITH_OPEN and not owner.startswith("urllib"):
        modes = [one.value for one in call.args if isinstance(one, ast.Constant)]
        return not any("b" in mode or "w" in mode for mode in modes)
    if name in {"decode", "loads", "safe_load"}:
        return ".read_bytes()" in source or "file.read(" in source or "response.read(" in source
    return name in DECODING_CALLS


def modules_that_decode_files() -> Iterator[str]:
    for path in source_files():
        name = str(path.relative_to(PROJECT))
        if name.startswith(("components/", "config/", "etcd_cluster/")) and name.endswith(".py"):
            calls = [node for node in ast.walk(parse_file(path)) if isinstance(node, ast.Call)]
            names = DECODING_CALLS | {"open", "decode", "loads", "safe_load"}
            calls = [call for call in calls if getattr(call.func, "attr", getattr(call.func, "id", "")) in names]
            if any(map(decodes_a_file, calls)):
                yield name


@pytest.mark.slow
def test_no_module_decodes_a_file_of_a_user_itself() -> None:
    assert set(modules_that_decode_files()) == OWN_FILES, "use read_user_text or decode_text of common/decoding.py"


def offered_keys(name: str) -> Callable[[Path], object]:
    return lambda file: [key.public_data for key in identity_keys(str(file.with_name(name)), PAIRS)]


def key_beside(file: Path) -> object:
    file.with_suffix(".pub").write_bytes(KEY.export_public_key())
    return [key.public_data for key in identity_keys(f"{file}.pub", [])]


def named_key(file: Path) -> object:
    [key] = identities._named_keys(str(file), has_agent=False)
    return asyncssh.import_private_key(key.private_key.get_secret_value())


def downloaded_checksums(file: Path) -> object:
    return software.download_checksums(file.with_name("etcd").as_uri())


# What is read: the name of the file, its clean text, and the function that reads it.
READERS: dict[str, tuple[str, str, Callable[[Path], object]]] = {
    "backup.ca": ("ca", f"Größe\n{CERTIFICATE * 2}", lambda file: read_certificates(str(file), LocalFiles())),
    "checksums": ("SHA256SUMS", SUMS, lambda file: LocalFiles().checksums(str(file.parent), ["etcd"])),
    "checksums of init": ("SHA256SUMS", SUMS, downloaded_checksums),
    "checksums of bundle": ("SHA256SUMS", SUMS, lambda file: software.parse_checksums(_read_checksums(str(file)))),
    "stack file": ("Pulumi.dev.yaml", STACK, existing_stack._addresses),
    "outputs": ("outputs.json", json.dumps({"a": 1}, indent=1), lambda file: _read_outputs_file(str(file))),
    "--sudo-password-file": ("password", "open sesame", lambda file: read_password(str(file))),
    "--identity": ("key", KEY.export_private_key().decode(), named_key),
    "identity_file": ("key.pub", f"{KEY.export_public_key().decode().strip()} jörg", offered_keys("key.pub")),
    "its private key": ("key", KEY.export_private_key().decode(), key_beside),
    "its certificate": (
        "key-cert.pub",
        KEY.generate_user_certificate(KEY, "ana").export_certificate().decode(),
        offered_keys("key-cert.pub"),
    ),
}


@pytest.mark.parametrize("reader", READERS)
def test_every_saved_form_of_a_file_means_the_same(tmp_path: Path, reader: str) -> None:
    name, text, read = READERS[reader]
    file = tmp_path / name
    file.write_bytes(text.encode())
    clean = read(file)
    assert clean
    for form, content in [*saved_forms(text), ("Latin-1", text.encode("latin-1"))]:
        file.write_bytes(content)
        assert read(file) == clean, form


def test_an_undo_file_means_the_same_in_every_saved_form(tmp_path: Path) -> None:
    file = tmp_path / "undo"
    text = '{"cluster_id": "c1"}\n{"key": "YQ==", "written": "digest", "previous": null}\n'
    for form, content in saved_forms(text, final_newlines=(1,)):
        file.write_bytes(content)
        cluster_id, [entry] = read_undo_file(file)
        assert (cluster_id, entry.key) == ("c1", b"a"), form


def test_a_password_in_latin_1_is_not_guessed(tmp_path: Path) -> None:
    (tmp_path / "password").write_bytes("größe".encode("latin-1"))
    with pytest.raises(InvalidInputError, match="the password for sudo is not in UTF-8"):
        read_password(str(tmp_path / "password"))
