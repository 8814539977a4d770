"""The files of clients, and the outputs with their names."""

import asyncio
import re
import subprocess
from pathlib import Path

import pulumi
import pytest

from etcd_cluster.components.clients import files as client_files
from etcd_cluster.components.common import output_formats as outputs
from etcd_cluster.etcd.members import Member, Ports
from etcd_cluster.stack.folders import Folders
from tests.components.stacks import rollout_gate
from tests.helpers.program import Program

PORTS = Ports(client=2379, peer=2380, metrics=2381)


def files(client: str, ca: str) -> dict[str, pulumi.Output[str]]:
    texts = {"ca.crt": authority(ca), "client.crt": f"certificate of {client}", "client.key": f"key of {client}"}
    return {name: pulumi.Output.from_input(text) for name, text in texts.items()}


def authority(name: str) -> str:
    return f"-----BEGIN CERTIFICATE-----\n{name}\n-----END CERTIFICATE-----\n"


async def kept(*names: str, ca="own", previous_ca="", has_cluster=True, is_refused=False) -> dict[str, Path]:
    clients = {name: files(name, ca) for name in {"admin", *names}}
    gate = rollout_gate(has_cluster=has_cluster, is_refused=is_refused)
    directories = client_files.write_after_gate(Folders("prod"), clients, gate, previous_ca=authority(previous_ca))
    await asyncio.gather(*asyncio.all_tasks() - {asyncio.current_task()})
    return directories


def test_every_client_has_its_files_and_only_their_owner_can_read_them(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    asyncio.run(kept("admin", "apiserver"))
    written = {str(path.relative_to(tmp_path)): path for path in tmp_path.rglob("*") if path.name != ".gitignore"}
    assert written[".clients/prod/admin/client.key"].read_text() == "key of admin"
    assert written[".clients/prod/apiserver/client.key"].read_text() == "key of apiserver"
    assert {path.stat().st_mode & 0o077 for path in written.values()} == {0}


def test_keys_of_another_cluster_under_the_same_root_are_not_overwritten(tmp_path: Path, monkeypatch) -> None:
    async def write(cluster: str) -> None:
        trusted = pulumi.Output.from_input(authority(cluster) + authority("root"))
        clients = {"admin": files(cluster, cluster) | {"ca.crt": trusted}}
        gate = rollout_gate(has_cluster=True, is_refused=False)
        client_files.write_after_gate(Folders("prod"), clients, gate, shared=[authority("root")])
        await asyncio.gather(*asyncio.all_tasks() - {asyncio.current_task()})

    monkeypatch.chdir(tmp_path)
    asyncio.run(write("lost"))
    asyncio.run(write("new"))
    assert [key.read_text() for key in tmp_path.glob(".recovery/**/client.key")] == ["key of lost"]


def test_the_files_in_the_output_for_kubeadm_exist(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    directories = asyncio.run(kept("apiserver"))
    members = [Member(name="m1", address="192.0.2.11", ports=PORTS)]
    output = outputs.kubeadm_external_etcd(members, directories["apiserver"])
    named = re.findall(r"<- ([^\s,]+)", output)
    assert len(named) == 3
    assert all(Path(one).is_file() for one in named)


def test_the_files_of_a_removed_client_are_deleted_but_other_files_stay(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    asyncio.run(kept("admin", "backup", "old"))
    (tmp_path / ".clients/prod/backup/notes").write_text("mine")
    asyncio.run(kept("admin"))
    left = [str(path.relative_to(tmp_path / ".clients/prod")) for path in tmp_path.glob(".clients/prod/*/*")]
    assert sorted(left) == ["admin/ca.crt", "admin/client.crt", "admin/client.key", "backup/notes"]


def test_a_link_with_the_former_name_of_a_client_does_not_delete_its_files(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)
    asyncio.run(kept("web"))
    link = tmp_path / ".clients/prod/app"
    link.symlink_to("web")
    asyncio.run(kept("web"))
    assert (link / "client.key").read_text() == "key of web"


def test_a_removed_client_whose_directory_is_a_link_does_not_block_the_others(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)
    asyncio.run(kept(ca="g1"))
    (tmp_path / "tls").mkdir()
    (tmp_path / ".clients/prod/app").symlink_to(tmp_path / "tls")
    asyncio.run(kept("app", ca="g1"))
    asyncio.run(kept(ca="g2", previous_ca="g1"))
    assert (tmp_path / ".clients/prod/admin/ca.crt").read_text() == authority("g2")
    assert not list((tmp_path / "tls").iterdir())


@pytest.mark.needs("git")
def test_git_ignores_the_files_in_a_project_without_a_gitignore(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)
    subprocess.run(["git", "init", "--quiet"], check=True)
    asyncio.run(kept("admin"))
    subprocess.run(["git", "add", "."], check=True)
    assert subprocess.run(["git", "ls-files"], capture_output=True, check=True).stdout == b""


def test_a_new_stack_that_is_refused_writes_no_file(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)
    asyncio.run(kept("admin", has_cluster=False, is_refused=True))
    assert not list(tmp_path.iterdir())


def test_a_stack_with_a_cluster_writes_renewed_files_although_its_rollout_fails(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)
    asyncio.run(kept("admin", ca="g1"))
    asyncio.run(kept("admin", ca="g2", previous_ca="g1", is_refused=True))
    assert (tmp_path / ".clients/prod/admin/ca.crt").read_text() == authority("g2")
    assert not (tmp_path / ".recovery").exists()


@pytest.mark.parametrize("has_cluster", [True, False])
def test_the_keys_of_another_cluster_move_only_after_a_rollout_and_are_kept(tmp_path, monkeypatch, has_cluster) -> None:
    monkeypatch.chdir(tmp_path)
    asyncio.run(kept("admin", "apiserver", ca="lost"))
    asyncio.run(kept("admin", has_cluster=has_cluster, is_refused=True))
    assert {path.read_text() for path in tmp_path.glob(".clients/prod/*/ca.crt")} == {authority("lost")}
    asyncio.run(kept("admin", has_cluster=has_cluster))
    assert [path.read_text() for path in tmp_path.glob(".clients/prod/*/ca.crt")] == [authority("own")]
    archived = sorted(path.read_text() for path in tmp_path.glob(".recovery/prod/clients-2*/*/client.key"))
    assert archived == ["key of admin", "key of apiserver"]


def test_a_refused_stack_has_no_resource_that_deletes_the_files(on_hosts: Program) -> None:
    assert "c-rollout" in on_hosts["c-client-files"].depends_on
