"""The files on this machine after `pulumi stack rename`, and after `pulumi destroy`."""

import asyncio
import json
import os
import subprocess
from pathlib import Path
from typing import Any

import pulumi
import pytest

from etcd_cluster.components.bridge import local_commands
from etcd_cluster.components.clients import files as client_files
from etcd_cluster.components.clients import renamed_stack as previous_names
from etcd_cluster.components.members import recovery_sheet
from etcd_cluster.components.pki.certificates import KeyPair
from etcd_cluster.config.parse import parse
from etcd_cluster.stack.client_directories import ClientFiles
from etcd_cluster.stack.folders import Folders
from etcd_cluster.state.client_hosts.texts import authority_digests
from etcd_cluster.state.recorded import LOCAL_COMMAND
from etcd_cluster.version import VERSION
from tests.components.stacks import RELEASE, S3, existing, recorded_state
from tests.config.fixtures import FakeFiles
from tests.stack import two_clusters

RAW = {"name": "c", "release": RELEASE, "members": existing("m1"), "backup": S3}
SPEC = parse(RAW, secrets=["backup"], files=FakeFiles())


@pytest.fixture(autouse=True)
def _project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def authority(name: str) -> str:
    return f"-----BEGIN CERTIFICATE-----\n{name}\n-----END CERTIFICATE-----\n"


def own_files(cluster: str = "") -> ClientFiles:
    return ClientFiles(cluster=cluster, stacks=("new", "old"), authorities=tuple(authority_digests(authority("own"))))


def write(path: str, text: str) -> None:
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    Path(path).write_text(text)


def write_client(directory: str, ca: str = "own") -> None:
    for name, text in {"ca.crt": authority(ca), "client.crt": "certificate", "client.key": "key"}.items():
        write(f"{directory}/{name}", text)


def page(word: str = "own", address: str = "192.0.2.21") -> str:
    assert SPEC.backup
    return recovery_sheet.page_text(SPEC, SPEC.backup, "old", word).replace("192.0.2.21", address)


def keys() -> list[str]:
    return sorted(str(key.parent) for key in Path().rglob("client.key"))


def pages() -> dict[str, str]:
    return {str(path): path.read_text() for path in Path().rglob("*.md")}


def clear(cluster: str = "") -> None:
    previous_names.clear_folders("new", own_files(cluster), SPEC, "own")


def test_nothing_stays_under_the_previous_name() -> None:
    for stack in ("old", "new"):
        write_client(f".clients/{stack}/admin")
        write(f".recovery/{stack}/recovery.md", page())
    clear()
    assert (keys(), list(pages())) == ([".clients/new/admin"], [".recovery/new/recovery.md"])
    assert not list(Path().glob("*/old"))


def test_each_cluster_clears_only_its_own_folders() -> None:
    write_client(".clients/old/main/admin", "of main")
    write_client(".clients/old/events/admin")
    write(".recovery/old/events/recovery.md", page())
    clear("events")
    assert (keys(), list(pages())) == ([".clients/old/main/admin"], [".recovery/new/events/recovery.md"])
    assert not Path(".recovery/old").exists()


def test_the_only_copy_of_a_password_is_kept_and_replaces_no_other_page() -> None:
    write(".recovery/old/recovery.md", page())
    write(".recovery/new/recovery.md", page("of a destroyed stack"))
    clear()
    assert sorted(pages().values()) == [page("of a destroyed stack"), page()]
    assert not Path(".recovery/old").exists()


@pytest.mark.parametrize("theirs", [page("another"), page(address="192.0.2.99")], ids=["password", "hosts"])
def test_a_new_stack_with_the_previous_name_keeps_its_files_but_not_those_that_it_has_moved_away(theirs: str) -> None:
    write_client(".clients/old/admin", "theirs")
    write(".recovery/old/recovery.md", theirs)
    write_client(".recovery/old/clients-20260101T000000Z/admin")
    write(".recovery/old/recovery-20260101T000000Z.md", page())
    clear()
    assert keys() == [".clients/old/admin"]
    assert pages() == {".recovery/old/recovery.md": theirs, ".recovery/new/recovery-20260101T000000Z.md": page()}


def test_snapshots_stay_with_a_warning_because_nothing_shows_whose_they_are(monkeypatch) -> None:
    warnings: list[str] = []
    monkeypatch.setattr(pulumi.log, "warn", warnings.append)
    write(".recovery/old/recovery.md", page())
    write(".recovery/old/m1-20260101T000000Z.db", "data")
    clear()
    assert Path(".recovery/old/m1-20260101T000000Z.db").exists()
    assert [warning.startswith(".recovery/old still contains snapshots") for warning in warnings] == [True]


def test_a_previous_name_that_is_the_same_folder_loses_nothing() -> None:
    write_client(".clients/new/admin")
    write(".recovery/new/recovery.md", page())
    for folder in (".clients", ".recovery"):
        Path(folder, "old").symlink_to("new")
    clear()
    assert Path(".recovery/new/recovery.md").exists()
    assert Path(".clients/new/admin/client.key").exists()


def after_run(stack: str, ca: str, **recorded: Any) -> ClientFiles:
    async def resolve() -> Any:
        resources = {
            f"urn::c-{name.replace('_', '-')}": {"type": LOCAL_COMMAND, "outputs": {"stdin": stdin}}
            for name, stdin in recorded.items()
        }
        certificate = pulumi.Output.from_input(authority(ca))
        signer = KeyPair(certificate=certificate, key=certificate, not_after=certificate)
        return await client_files.files_of_all_runs(
            Folders(stack), signer, recorded_state(resources=resources)
        ).future()

    return asyncio.run(resolve())


def test_the_stack_keeps_its_previous_names_and_authorities_for_the_files_of_colleagues() -> None:
    released = {"client_files": "", "rollout": json.dumps({"stack": "acme/etcd/first"})}
    second = after_run("second", "g1", **released)
    third = after_run("third", "g2", client_files=second.model_dump_json())
    assert third.stacks == ("first", "second", "third")
    assert set(third.authorities) == authority_digests(authority("g1") + authority("g2"))
    assert after_run("third", "g2", client_files=third.model_dump_json()) == third


def pre_destroy(version: str = VERSION, **variables: str) -> subprocess.CompletedProcess[str]:
    local_commands.note_installation()
    argv = [*local_commands.interpreter(), local_commands.subcommand_line("pre-destroy", "new", version)]
    write("state.json", json.dumps(two_clusters.stack(two_clusters.component(two_clusters.wanted("c", by_name=False)))))
    write("bin/pulumi", '#!/bin/sh\ncase "$*" in *export*) cat state.json ;; *) echo new ;; esac\n')
    Path("bin/pulumi").chmod(0o755)
    variables["PATH"] = f"{Path('bin').resolve()}:{os.environ['PATH']}"
    stdin = own_files().model_dump_json()
    return subprocess.run(argv, input=stdin, env=os.environ | variables, capture_output=True, text=True)


@pytest.mark.slow
def test_a_destroy_deletes_the_own_clients_under_every_name() -> None:
    assert pre_destroy().returncode == 0, "fails without files"
    for directory in ("new/admin", "old/apiserver", "other/admin"):
        write_client(f".clients/{directory}")
    write_client(".clients/old/admin", "theirs")
    done = pre_destroy()
    assert done.returncode == 0, done.stderr
    assert keys() == [".clients/old/admin", ".clients/other/admin"]
    assert not Path(".clients/new").exists()


@pytest.mark.slow
def test_an_earlier_or_broken_installation_stops_a_destroy_and_deletes_no_file() -> None:
    write_client(".clients/new/admin")
    write("broken/asyncssh.py", "raise ImportError('no libcrypto')")
    earlier, broken = pre_destroy("99.0.0"), pre_destroy(PYTHONPATH="broken")
    assert 0 not in {earlier.returncode, broken.returncode}
    assert "etcd-cluster 99.0.0 or later" in earlier.stderr
    fix = "To fix this:\n  1. In the project directory, run:\n       pulumi install\n"
    assert f"is not complete: no libcrypto.\n{fix}" in broken.stderr
    assert keys() == [".clients/new/admin"]
