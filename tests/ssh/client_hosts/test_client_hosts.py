"""The real scripts and steps for the host of a client, on a directory of this machine."""

import asyncio
import os
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import OperationError, ScriptError, UnreachableError
from etcd_cluster.apply.client_hosts.update import apply_client_step
from etcd_cluster.common.copies import copy_with
from etcd_cluster.etcd import kubeadm
from etcd_cluster.plan.client_hosts.steps import StartApiServers, StopApiServers, UpdateClient
from etcd_cluster.plan.client_hosts.updates import ClientUpdates, plan_updates
from etcd_cluster.ssh.client_script import client_script
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.client_hosts import hosts as client_hosts
from tests.helpers.directory import Place
from tests.helpers.file_forms import FORMS, describe, immutable
from tests.helpers.world import KilledError
from tests.ssh.client_hosts.node import CA, NAME, URLS, Node
from tests.walk.client_hosts import MANIFEST

pytestmark = pytest.mark.slow


@pytest.fixture
def node(place: Place, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Node:
    monkeypatch.setattr(client_hosts, "RECORDS", str(tmp_path / "records"))
    return Node(place, tmp_path)


def test_a_new_host_gets_all_files_as_they_are_and_a_second_plan_is_empty(node: Node) -> None:
    node.update()
    assert node.files == {
        "ca.crt": (CA, "644"),
        "client.crt": ("one\n", "644"),
        "client.key": ("'$secret' \\n\n", "600"),
        "endpoints": (f"{','.join(URLS)}\n", "644"),
    }
    assert (node.reloads, node.plan()) == (["one"], ClientUpdates())
    assert "secret" not in node.observe(node.desired()).model_dump_json()


def test_a_check_that_fails_brings_back_the_previous_files_and_reloads_them(node: Node) -> None:
    node.update()
    before = node.files
    with pytest.raises(
        OperationError, match=r"(?s)It has its previous files again, and works.*check exited with code 1"
    ):
        node.update("bad")
    assert (node.files, node.reloads, node.plan()) == (before, ["one", "bad", "one"], ClientUpdates())


@pytest.mark.parametrize("name", ["ca.crt", "endpoints"])
def test_a_check_that_fails_does_not_delete_a_file_again_that_the_host_had_lost(node: Node, name: str) -> None:
    node.update()
    before = node.files
    (node.directory / name).unlink()
    with pytest.raises(OperationError, match=f"works with them.\nIt keeps the new {name}, which it did not have"):
        node.update("bad")
    assert node.files == before


@pytest.mark.parametrize(
    ("keys", "problem"),
    [
        ({"reload": "echo no unit >&2; exit 5"}, "reload exited with code 5, with this output:\n  no unit"),
        ({"reload": "sleep 60"}, "reload did not finish within 1 s"),
        ({"check": "sleep 60"}, "check did not finish within 1 s"),
    ],
)
def test_a_first_delivery_that_fails_names_its_cause_and_keeps_the_files(node: Node, keys: dict, problem: str) -> None:
    node.keys |= keys
    with pytest.raises(OperationError, match=f"(?s)It had no files before, so it keeps the new ones.*{problem}"):
        node.update()
    assert sorted(node.files) == ["ca.crt", "client.crt", "client.key", "endpoints"]


def test_an_owner_that_the_host_does_not_have_gets_no_file(node: Node) -> None:
    node.keys |= {"owner": "nobody-here"}
    with pytest.raises(
        OperationError, match=r"invalid (user|spec).*nobody-here.*\nthe files cannot be given to the user"
    ):
        node.update()
    assert node.files == {}


def test_each_run_repeats_the_first_reload_until_the_client_was_started_with_its_files(node: Node) -> None:
    node.keys = {"reload": "test -e ../started && cat client.crt >>../reloads"}
    for _ in range(2):
        with pytest.raises(OperationError, match="reload exited with code 1"):
            node.update()
    (node.folder / "started").write_text(node.files["client.key"][0])
    node.update()
    assert (node.reloads, node.plan()) == (["one"], ClientUpdates())


def test_a_check_that_fails_after_a_killed_first_delivery_brings_back_the_files_of_that_one(node: Node) -> None:
    node.killed_at = "finish"
    with pytest.raises(KilledError):
        node.update()
    node.killed_at, before = "", node.files
    with pytest.raises(OperationError, match="It has its previous files again, and works"):
        node.update("bad")
    assert node.files == before


@pytest.mark.parametrize(("stay", "returned"), [("", "password\n"), ("password", "")])
def test_a_removed_file_comes_back_unless_it_must_stay_away(node: Node, stay: str, returned: str) -> None:
    node.update()
    (node.directory / "password").write_text("dropped")
    node.killed_at = "command"
    with pytest.raises(KilledError):
        node.apply(UpdateClient(members=(NAME,), files=("password",), endpoints=URLS, reload="reload"))
    assert "password" not in node.files
    [target] = client_hosts.client_targets(node.desired()).values()
    assert asyncio.run(node.run(NAME, client_script("undo", target, STAY=stay))) == returned
    assert ("password" in node.files) == bool(returned)


def test_a_daemon_that_reload_starts_does_not_hold_the_step(node: Node) -> None:
    node.keys |= {"reload": "(sleep 3; touch ../ended) &"}
    node.update()
    assert not (node.folder / "ended").exists()


def test_a_killed_change_is_checked_by_the_next_run_and_goes_back_to_the_last_files_that_worked(node: Node) -> None:
    node.update()
    before = node.files
    node.killed_at = "command"
    with pytest.raises(KilledError):
        node.update("bad")
    node.killed_at = ""
    assert str(node.plan("bad").steps[0]) == "update app on h with a reload (an earlier run has not finished)"
    with pytest.raises(OperationError):
        node.update("bad too")
    assert node.files == before


def test_another_check_is_tried_at_once_without_a_reload(node: Node) -> None:
    node.update()
    node.keys |= {"check": "false"}
    with pytest.raises(OperationError, match="Its files are the same as before"):
        node.update()
    assert (node.reloads, len(node.plan().steps)) == (["one"], 1)


def test_a_key_that_this_program_did_not_write_is_kept_and_its_own_files_are_not(node: Node) -> None:
    node.directory.mkdir()
    (node.directory / "client.key").write_text("the only copy")
    node.update()
    node.update("two")
    assert [path.read_text() for path in node.folder.glob("records/*/*/client.*")] == ["the only copy"]


def test_a_link_in_place_of_a_file_does_not_lead_root_to_another_file(node: Node) -> None:
    other = node.folder / "other"
    other.write_text("untouched")
    node.directory.mkdir()
    for name in ("client.key", ".etcd-cluster.new"):
        (node.directory / name).symlink_to(other)
    node.update()
    assert other.read_text() == "untouched"


@pytest.fixture
def manifest(node: Node, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A control plane node on which no API server runs, and whose curl always answers."""
    path = node.folder / "manifests/kube-apiserver.yaml"
    path.parent.mkdir()
    monkeypatch.setattr(kubeadm, "MANIFEST", str(path))
    monkeypatch.setattr(kubeadm, "STOPPED_MANIFEST", str(node.folder / "stopped.yaml"))
    monkeypatch.setattr(kubeadm, "ADMIN_CONF", str(node.folder / "admin.conf"))
    monkeypatch.setattr(kubeadm, "POD_LOGS", str(node.folder / "pods"))
    for name in client_hosts.KUBEADM_PATHS:
        monkeypatch.setitem(client_hosts.KUBEADM_PATHS, name, f"{node.folder}/pki/{name}")
    (node.place.bin / "curl").write_text("#!/bin/bash\nprintf ok\n")
    (node.place.bin / "curl").chmod(0o755)
    (node.folder / "previous-ca.crt").write_text(CA)
    path.write_text(MANIFEST.format("https://old").replace(kubeadm.CA_FILE, f"{node.folder}/previous-ca.crt"))
    path.chmod(0o600)
    node.keys = {"kind": "kubeadm", "directory": f"{node.folder}/pki"}
    return path


def test_an_api_server_that_does_not_start_gets_its_manifest_back(node: Node, manifest: Path) -> None:
    before = manifest.read_text()
    with pytest.raises(OperationError, match="no API server runs"):
        node.update()
    assert (manifest.read_text(), manifest.stat().st_mode & 0o777) == (before, 0o600)
    assert [*manifest.parent.iterdir(), *(node.folder / "pki").iterdir()] == [manifest]


@pytest.mark.parametrize("form", FORMS)
def test_a_manifest_keeps_its_form_and_its_other_lines(node: Node, manifest: Path, form: str) -> None:
    FORMS[form](manifest)
    before = describe(manifest)
    if not before.lines:
        assert not [step for step in node.plan().steps if client_hosts.MANIFEST in step.files]
        return
    node.killed_at = "undo"
    with pytest.raises(KilledError):
        node.update()
    written = describe(manifest)
    assert written._replace(lines=before.lines) == before != written
    assert [line for line in before.lines if line not in written.lines and "--etcd-" not in line] == []
    node.killed_at = ""
    with pytest.raises(OperationError, match="no API server runs"):
        node.update()
    assert describe(manifest) == before


def test_an_immutable_manifest_is_named_before_any_file_changes(node: Node, manifest: Path) -> None:
    with immutable(manifest), pytest.raises(OperationError, match="is read-only or immutable"):
        node.update()
    assert list(node.folder.glob("pki/*")) == []


def test_a_manifest_that_kubeadm_has_written_after_a_killed_run_is_not_replaced_by_an_older_one(
    node: Node, manifest: Path
) -> None:
    upgraded = f"{manifest.read_text()}    image: newer\n"
    node.killed_at = "undo"
    with pytest.raises(KilledError):
        node.update()
    node.killed_at = ""
    manifest.write_text(upgraded)
    with pytest.raises(OperationError):
        node.update()
    assert manifest.read_text() == upgraded


def test_a_manifest_that_has_changed_since_the_observation_is_not_written(node: Node, manifest: Path) -> None:
    desired = node.desired()
    seen = node.observe(desired)
    manifest.write_text("another")
    with pytest.raises(ScriptError, match="another program has just changed"):
        asyncio.run(apply_client_step(plan_updates(seen, desired, URLS).steps[0], seen, desired, node))
    assert manifest.read_text() == "another"


def test_a_stopped_api_server_starts_with_other_endpoints_and_the_same_mode(node: Node, manifest: Path) -> None:
    before = manifest.read_text()
    node.apply(StopApiServers(members=(NAME,)))
    assert list(manifest.parent.iterdir()) == []
    node.apply(StartApiServers(members=(NAME,), endpoints=("https://new",)))
    assert (manifest.read_text(), manifest.stat().st_mode & 0o777) == (before.replace("//old", "//new"), 0o600)
    assert not (node.folder / "stopped.yaml").exists()


@pytest.mark.parametrize(
    ("line", "problem"),
    [("--etcd-servers-overrides=/events#https://e", "uses its files for another etcd too"), ("[", "is not one valid")],
)
def test_a_manifest_that_is_not_for_this_program_is_left_alone(
    node: Node, manifest: Path, line: str, problem: str
) -> None:
    manifest.write_text(manifest.read_text().replace("- kube-apiserver", f"- {line}"))
    planned = node.plan()
    assert planned.steps == []
    assert problem in str(*planned.problems)


@pytest.mark.usefixtures("manifest")
def test_no_api_server_is_restarted_without_its_kubelet(node: Node) -> None:
    (node.place.bin / "systemctl").write_text("#!/bin/bash\nexit 3\n")
    planned = node.plan()
    assert planned.steps == []
    assert "Start the kubelet on h" in str(*planned.problems)


@pytest.mark.usefixtures("manifest")
def test_the_error_has_the_end_of_the_log_of_the_pod_unless_that_is_old(node: Node) -> None:
    log = node.folder / "pods/kube-system_kube-apiserver-h_1/kube-apiserver/10.log"
    log.parent.mkdir(parents=True)
    log.with_name("9.log").write_text("earlier\n")
    os.utime(log.with_name("9.log"), (1, 1))
    with pytest.raises(OperationError) as failure:
        node.update()
    assert "earlier" not in str(failure.value)
    log.write_text("2026-01-01T00:00:00Z stderr F open ca.crt: no such file\n")
    os.utime(log, (2**32, 2**32))
    with pytest.raises(OperationError, match=r"\n  kube-apiserver: open ca\.crt: no such file\n"):
        node.update()


def test_the_flags_get_the_directory_that_pki_links_to(
    node: Node, manifest: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (node.folder / "pki").symlink_to("ssl")
    monkeypatch.setattr(kubeadm, "FILE_FLAGS", {"--etcd-cafile": f"{node.folder}/pki/ca.crt"})
    (node.folder / "mounted").symlink_to("ssl")
    manifest.write_text(manifest.read_text().replace(kubeadm.PKI, f"{node.folder}/mounted"))
    node.killed_at = "undo"
    with pytest.raises(KilledError):
        node.update()
    assert f"--etcd-cafile={node.folder}/mounted/ca.crt\n" in manifest.read_text()
    assert (node.folder / "mounted/ca.crt").read_text() == CA


def test_a_copy_is_each_file_from_which_the_kubelet_starts_the_same_pod(node: Node, manifest: Path) -> None:
    pod = "metadata:\n  labels:\n    app.kubernetes.io/name: other\n  # name: old\n  name: kube-apiserver\n"
    copies = {"a b": pod.replace("\n", "\r\n"), "j": '{"metadata":{"name":"kube-apiserver"}}', "k.yaml.bak": pod}
    others = {".hidden": pod, "lb.yaml": "metadata: {name: kube-apiserver-lb}\nspec: {name: kube-apiserver}"}
    for name, text in (copies | others | {manifest.name: pod}).items():
        manifest.with_name(name).write_text(text)
    manifest.with_name("kube-apiserver.d").mkdir()
    [host] = node.observe(node.desired()).client_hosts
    assert host.manifest_copies == tuple(str(manifest.with_name(name)) for name in copies)


def test_no_secret_is_an_argument_of_a_program(node: Node) -> None:
    [target] = client_hosts.client_targets(node.desired()).values()
    script = client_script("command", target, COMMAND="cat /proc/$$/cmdline /proc/$PPID/cmdline; env # t0ken")
    node.directory.mkdir()
    printed = node.place.run(script.name, **script.values, SECONDS_EACH="5").stdout
    assert printed.startswith("0\n")
    assert "t0ken" not in printed


def test_a_host_with_a_link_that_others_can_replace_is_left_alone_until_the_link_is_gone(node: Node) -> None:
    node.update()
    node.directory.chmod(0o775)
    (node.directory / "endpoints").unlink()
    (node.directory / "endpoints").symlink_to("client.key")
    planned = node.plan("two")
    assert planned.steps == []
    assert f"{NAME}: its files cannot be read: {node.directory}/endpoints is a symbolic link" in str(*planned.problems)
    assert "reachable" not in str(*planned.problems)
    (node.directory / "endpoints").unlink()
    node.update("two")


def test_an_unreachable_host_is_not_awaited_for_each_of_its_clients(node: Node) -> None:
    desired, asked = node.desired(), []

    async def run(name: str, _script: Script) -> str:
        asked.append(name)
        raise UnreachableError(name, "it is off")

    node.run = run
    clients = [copy_with(desired.declared[0], name=f"c{one}") for one in range(12)]
    seen = node.observe(copy_with(desired, declared=clients))
    assert {host.name: host.unreachable for host in seen.client_hosts} == {
        f"c{one} on h": "it is off" for one in range(12)
    }
    assert len(asked) == 4
