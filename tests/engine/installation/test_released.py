"""Upgrades and destroys clusters that earlier releases created."""

import json
import re
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from etcd_cluster.version import VERSION
from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers.access import BACKUP, NAMES, files_of, rights_of, urls
from tests.engine.helpers.members import etcdctl, ids, named, processes, set_members, voters, wait_until
from tests.engine.helpers.sshd import PROXY
from tests.engine.helpers.stack import PROJECT, Stack, kill_up_at
from tests.engine.helpers.writes import writing_to
from tests.helpers.company_ca import LAST_CA, root_ca
from tests.helpers.released import (
    V0_2_0,
    V0_3_0,
    V0_4_0,
    V0_5_0,
    V0_6_0,
    V0_7_0,
    V0_8_0,
    V0_9_0,
    V0_10_0,
    VERSIONS,
    checkout,
)
from tests.soak.events import DAMAGE

ELSEWHERE = ("/usr/local/bin", "/etc/systemd/system", "/etc/chrony", "/root")


def upgrade(stack: Stack, machines: Machines, *names: str) -> None:
    """Continue the stack with the current program. Each member restarts once, and no client needs new files."""
    before, running, members = stack.outputs(), processes(machines, *names), ids(machines)
    copy = stack.file.with_name("files of the client")
    copy.mkdir()
    files = {"ca.crt": "ca_certificate", "client.crt": "admin_certificate", "client.key": "admin_key"}
    for file, output in files.items():
        (copy / file).write_text(before[output])
    stack.program = PROJECT
    stack.operation("status")
    preview = stack.pulumi("preview")
    assert sorted(re.findall(r"restart (m\d)", preview)) == sorted(names)
    assert "restart m1 (because of this version of the program" in preview
    replaced = re.findall(r"^ (?:\+-|-\+|- ) +\S+ (\S+) (?:replace|delete)", preview, re.MULTILINE)
    assert [name for name in replaced if not name.endswith("-certificate")] == []
    with writing_to({name: urls(machines)[name] for name in names}, copy) as writer:
        stack.up()
        report = writer.finish()
    assert len(names) == 1 or report.everyone.failed == 0
    stack.pulumi("preview", "--expect-no-changes")
    after = stack.outputs()
    assert after["etcd_cluster_version"] == VERSION
    assert [key for key in ("cluster_id", "ca_certificate", "admin_key") if after[key] != before[key]] == []
    assert "safe_defaults" not in after
    assert ids(machines) == members
    assert not processes(machines, *names).items() & running.items()
    assert rights_of(copy, urls(machines)["m1"]) == "www"


@pytest.fixture(scope="module")
def released(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The program of the first release."""
    return checkout(tmp_path_factory.mktemp("released"))


@pytest.fixture
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    """Four machines for a cluster of three members."""
    with made("released", 4) as those:
        yield those


@pytest.fixture
def cluster(machines: Machines, released: Path, tmp_path: Path) -> Stack:
    """Three members that the first release created. The next command uses the current program."""
    stack = Stack("released", tmp_path, machines.config("test"))
    stack.secret("ssh.private_key", machines.key)
    set_members(stack, machines, named("m1", "m2", "m3"))
    stack.program = released
    stack.up()
    stack.program = PROJECT
    return stack


@pytest.mark.soak
def test_a_cluster_of_the_first_release_keeps_its_members(cluster: Stack, machines: Machines) -> None:
    members = ids(machines)
    kill_up_at(cluster, "-install updating")  # only some resources have moved below the component
    assert not re.search(r"(?<!-certificate) (replace|delete) *$", cluster.pulumi("preview"), re.MULTILINE)
    cluster.up()
    assert ids(machines) == members
    before = processes(machines, "m1", "m2", "m3")
    cluster.pulumi("preview", "--expect-no-changes")
    set_members(cluster, machines, named("m1", "m2", "m4"))
    cluster.up()
    assert voters(machines) == ["m1", "m2", "m4"]
    assert processes(machines, "m1", "m2") == {name: before[name] for name in ("m1", "m2")}
    cluster.remove()


@pytest.mark.soak
def test_destroy_removes_a_cluster_of_the_first_release_without_an_up(cluster: Stack, machines: Machines) -> None:
    cluster.remove()
    for name in ("m1", "m2", "m3"):
        left = machines.run(name, "find /opt/etcd -mindepth 1 -maxdepth 2").split()
        assert left[0] == "/opt/etcd/data"
        assert all(path.startswith("/opt/etcd/data/left-") for path in left[1:])
        assert "etcd" not in machines.run(name, "cat /etc/hosts; nft list tables; systemctl list-unit-files")
        assert "etcd" not in machines.run(name, f"find {' '.join(ELSEWHERE)} 2>/dev/null || true")


@pytest.fixture
def second(machines: Machines, tmp_path: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    """Three members with backups, which the second release has created and still runs."""
    lab("restic")
    stack = Stack("released-2", tmp_path, machines.config("test", backup=BACKUP, limits={"quiet": "10s"}))
    stack.secret("ssh.private_key", machines.key)
    set_members(stack, machines, named("m1", "m2", "m3"))
    stack.program = checkout(tmp_path_factory.mktemp("0.2.0"), V0_2_0)
    stack.up()
    yield stack
    stack.forget()


@pytest.mark.soak
def test_a_stack_of_the_second_release_keeps_its_members_and_its_backup(second: Stack, machines: Machines) -> None:
    stored = json.loads(second.operation("backup", "--json").stdout)["id"]
    upgrade(second, machines, *NAMES)
    assert " passed " in second.operation("drill", stored).stdout


@pytest.mark.soak
def test_a_stack_of_the_second_release_goes_on_with_its_backup_and_its_rotation(
    second: Stack, machines: Machines
) -> None:
    stack = second
    machines.run("m1", "etcdctl put written before-the-backup")
    stored = json.loads(stack.operation("backup", "--json").stdout)["id"]
    stack.configure({"certificates": {"authority": {"generation": 2}}})
    assert "generation 2, phase 'trust'" in stack.up()
    assert "generation 2, phase 'sign'" in stack.up()
    password = stack.output("backup_password")
    shutil.copytree(stack.program / ".clients", PROJECT / ".clients", dirs_exist_ok=True)  # users keep their folder
    stack.program = PROJECT

    def list_drill_and_restore() -> None:
        machines.run("m1", "etcdctl put written after-the-backup")
        assert stored in [one["id"] for one in json.loads(stack.operation("backups", "--json").stdout)]
        assert " passed " in stack.operation("drill", stored).stdout
        stack.operation("restore", "--from", stored, "--again", "--yes")
        assert machines.run("m2", "etcdctl get written --print-value-only") == "before-the-backup\n"
        assert stack.operation("etcdctl", "get", "written").stdout == "written\nbefore-the-backup\n"

    list_drill_and_restore()  # the hosts still have the scripts of that release
    assert "no client needs generation 1" in stack.up()
    assert "generation 2, phase 'done'" in stack.up()
    assert stack.output("backup_password") == password
    list_drill_and_restore()
    assert voters(machines) == ["m1", "m2", "m3"]


@pytest.fixture
def third(machines: Machines, tmp_path: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    """An empty stack that runs the program of the third release."""
    stack = Stack("released-3", tmp_path, machines.config("test"))
    stack.secret("ssh.private_key", machines.key)
    stack.program = checkout(tmp_path_factory.mktemp("0.3.0"), V0_3_0)
    yield stack
    stack.forget()


def set_rebuild_of_m2(stack: Stack, machines: Machines, number: int) -> None:
    set_members(stack, machines, named(*NAMES) | {"m2": {"rebuild": number}})


def archives(machines: Machines) -> list[int]:
    """How often the data of each member were archived."""
    return [machines.run(name, "ls /opt/etcd/data").count("left-") for name in NAMES]


@pytest.mark.soak
def test_a_stack_of_the_third_release_keeps_its_members_until_rebuild_is_raised(
    third: Stack, machines: Machines
) -> None:
    lab("restic")
    login = {key: machines.config("test")["members"]["m4"][key] for key in ("address", "host_key")}
    app = {"access": {"write": ["/calico/"]}, "hosts": {"m4": login}, "directory": "/etc/app"}
    app["reload"] = "echo reloaded >>/root/reloads"
    state_of_app = "sha256sum /etc/app/{ca.crt,client.key,endpoints}"
    third.configure({"authentication": True, "clients": {"apiserver": {"access": "all"}, "app": app}, "backup": BACKUP})
    set_rebuild_of_m2(third, machines, 1)
    third.up()
    assert third.output("etcd_cluster_version") == "0.3.0"
    machines.run("m1", "etcdctl put written before-the-upgrade")
    stored = json.loads(third.operation("backup", "--json").stdout)["id"]
    members, client = ids(machines), machines.run("m4", state_of_app)

    upgrade(third, machines, *NAMES)
    running = processes(machines, *NAMES)
    assert archives(machines) == [0, 0, 0]
    assert machines.run("m4", state_of_app) == client
    assert stored in [one["id"] for one in json.loads(third.operation("backups", "--json").stdout)]

    set_rebuild_of_m2(third, machines, 2)
    third.up()
    third.pulumi("up", "--yes", "--skip-preview", "--expect-no-changes")
    assert [name for name, number in ids(machines).items() if number != members[name]] == ["m2"]
    assert (voters(machines), archives(machines)) == ([*NAMES], [0, 1, 0])
    assert processes(machines, "m1", "m3").items() <= running.items()
    assert etcdctl(machines, "m2", "get written")["count"] == 1
    assert rights_of(files_of(third, "app"), urls(machines)["m2"]) == "-w-"


@pytest.mark.soak
def test_a_stack_of_the_fourth_release_keeps_its_logins_and_names_and_gets_its_list_of_members(
    machines: Machines, tmp_path: Path, tmp_path_factory: pytest.TempPathFactory
) -> None:
    stack = Stack("released-4", tmp_path, machines.config("test", certificates={"names": ["etcd.example.org"]}))
    stack.secret("ssh.private_key", machines.key)
    own_keys = {"m1": {"proxy_command": PROXY}, "m2": {"endpoint_name": "etcd2.example.org"}}
    set_members(stack, machines, named(*NAMES) | own_keys)
    stack.program = checkout(tmp_path_factory.mktemp("0.4.0"), V0_4_0)
    stack.up()
    assert stack.output("etcd_cluster_version") == "0.4.0"
    served_names = "openssl x509 -noout -ext subjectAltName -in /opt/etcd/ssl/server.crt"
    before = machines.run("m2", served_names), stack.output("endpoints")

    upgrade(stack, machines, *NAMES)
    assert (machines.run("m2", served_names), stack.output("endpoints")) == before

    for name in NAMES:
        machines.run(name, "echo '127.0.0.1 localhost' >/etc/hosts")  # as cloud-init does at a boot
    hosts = json.loads(stack.operation("observe", "--json").stdout)["hosts"]
    assert [host["peers"] for host in hosts] == [[*NAMES]] * 3
    stack.remove()
    assert [machines.run(name, "ls /opt/etcd") for name in NAMES] == ["data\n"] * 3


@pytest.mark.soak
@pytest.mark.usefixtures("the_lab")
def test_a_stack_of_the_fifth_release_keeps_its_member_and_the_values_that_a_preview_compares(
    tmp_path: Path, tmp_path_factory: pytest.TempPathFactory
) -> None:
    with made("released", 1) as machines:
        stack = Stack("released-5", tmp_path, machines.config("test", settings={"quota": "256MiB"}))
        stack.secret("ssh.private_key", machines.key)
        stack.program = checkout(tmp_path_factory.mktemp("0.5.0"), V0_5_0)
        stack.up()
        assert stack.output("etcd_cluster_version") == "0.5.0"

        stack.program = PROJECT
        stack.configure({"settings": {"quota": "512MiB"}})
        assert re.search(r"settings\.quota +256MiB -> 512MiB", stack.pulumi("preview"))
        stack.configure({"settings": {"quota": "256MiB"}})
        upgrade(stack, machines, "m1")
        stack.forget()


@pytest.mark.soak
@pytest.mark.usefixtures("the_lab")
def test_a_stack_of_the_sixth_release_keeps_its_members_its_company_chain_and_its_extra_options(
    tmp_path: Path, tmp_path_factory: pytest.TempPathFactory
) -> None:
    lab("restic")
    issuing = root_ca(tmp_path).issue("issuing")
    settings = {"extra": {"max-learners": 2}}
    keys = {"settings": settings, "certificates": {"authority": {"company_folder": str(tmp_path / "requests")}}}
    with made("released") as machines:
        stack = Stack("released-6", tmp_path, machines.config("test", backup=BACKUP, **keys))
        stack.secret("ssh.private_key", machines.key)
        stack.program = checkout(tmp_path_factory.mktemp("0.6.0"), V0_6_0)
        assert "peer-g1.csr" in stack.failed_up()
        for request in (tmp_path / "requests").glob("*.csr"):
            request.with_suffix(".crt").write_text(issuing.sign(request.read_text(), LAST_CA) + issuing.chain)
        stack.up()
        before = stack.outputs()
        assert before["etcd_cluster_version"] == "0.6.0"
        assert issuing.certificate in before["ca_certificate"]
        stored = json.loads(stack.operation("backup", "--json").stdout)["id"]

        upgrade(stack, machines, *NAMES)
        assert "max-learners: 2" in machines.run("m1", "cat /opt/etcd/cfg/etcd.yml")
        assert " passed " in stack.operation("drill", stored).stdout
        stack.forget()


@pytest.mark.usefixtures("the_lab")
@pytest.mark.parametrize(
    "commit",
    [*(pytest.param(commit, marks=pytest.mark.soak) for commit in (V0_7_0, V0_8_0, V0_9_0)), V0_10_0],
    ids=VERSIONS.get,
)
def test_a_stack_of_a_recent_release_keeps_its_members_its_preflight_and_its_backup(
    commit: str, tmp_path: Path, tmp_path_factory: pytest.TempPathFactory
) -> None:
    lab("restic")
    settings = {"heartbeat_interval": "200ms", "election_timeout": "2s"}  # the preflight records the heartbeat
    with made("released") as machines:
        stack = Stack(f"released-{commit[:8]}", tmp_path, machines.config("test", backup=BACKUP, settings=settings))
        stack.secret("ssh.private_key", machines.key)
        stack.program = checkout(tmp_path_factory.mktemp("release"), commit)
        stack.up()
        assert stack.output("etcd_cluster_version") == VERSIONS[commit]
        stored = json.loads(stack.operation("backup", "--json").stdout)["id"]

        checks = [one for one in stack.resources() if one["urn"].endswith("-preflight") and one["custom"]]

        upgrade(stack, machines, *NAMES)
        modified = {one["urn"]: one.get("modified") for one in stack.resources()}
        assert [modified[check["urn"]] for check in checks] == [check["modified"] for check in checks] != []
        assert json.loads(stack.operation("clients", "--json").stdout)["authentication"] is False
        assert "auto-compaction-mode" not in machines.run("m1", "cat /opt/etcd/cfg/etcd.yml")
        assert " passed " in stack.operation("drill", stored).stdout
        stack.forget()


@pytest.mark.soak
@pytest.mark.usefixtures("the_lab")
@pytest.mark.parametrize("commit", [V0_7_0, V0_8_0, V0_9_0, V0_10_0], ids=VERSIONS.get)
def test_destroy_removes_a_cluster_of_a_recent_release_without_an_up(
    commit: str, tmp_path: Path, tmp_path_factory: pytest.TempPathFactory
) -> None:
    """The recorded commands run the current code. Those of 0.7.0 name modules that have moved since."""
    with made("released", 1) as machines:
        stack = Stack(f"released-{commit[:8]}", tmp_path, machines.config("test"))
        stack.secret("ssh.private_key", machines.key)
        stack.program = checkout(tmp_path_factory.mktemp("release"), commit)
        stack.up()
        stack.program = PROJECT
        stack.remove()
        assert machines.run("m1", "ls /opt/etcd") == "data\n"


@pytest.mark.soak
def test_a_rebuild_that_has_failed_with_the_third_release_is_finished(third: Stack, machines: Machines) -> None:
    set_members(third, machines, named(*NAMES))
    third.up()
    machines.run("m1", "etcdctl put written before-the-damage")
    members = ids(machines)
    machines.run("m2", f"systemctl stop etcd; {DAMAGE['log']}; systemctl start --no-block etcd")
    wait_until("etcd has failed again", lambda: machines.run("m2", "systemctl show etcd -P NRestarts") != "0\n")
    assert "`members.m2.rebuild`" in third.attempt_operation("status").stdout
    set_rebuild_of_m2(third, machines, 1)
    failed = third.failed_up()
    assert "remove m2 (its data were damaged while it joined)" in failed, failed  # the new learner, which has no data

    third.program = PROJECT
    third.up()
    third.pulumi("up", "--yes", "--skip-preview", "--expect-no-changes")
    third.operation("status")
    assert (voters(machines), archives(machines)) == ([*NAMES], [0, 1, 0])
    assert [name for name, number in ids(machines).items() if number != members[name]] == ["m2"]
    assert etcdctl(machines, "m2", "get written")["count"] == 1


@pytest.mark.soak
@pytest.mark.usefixtures("the_lab")
def test_a_stack_without_authentication_removes_a_client_only_with_the_printed_key(
    tmp_path: Path, tmp_path_factory: pytest.TempPathFactory
) -> None:
    with made("released", 1) as machines:
        stack = Stack("released-open", tmp_path, machines.config("test", clients={"app": {}}))
        stack.secret("ssh.private_key", machines.key)
        stack.program = checkout(tmp_path_factory.mktemp("release"), V0_10_0)
        stack.up()
        copies, url = stack.program / ".clients" / stack.name, urls(machines)["m1"]
        stack.program = PROJECT
        stack.configure({"clients": {"calico": {"access": {"write": ["/calico/"]}}}})
        state = stack.resources()
        refusal = stack.failed_up()
        assert "the removed client app would keep access to all keys, and calico would not be limited" in refusal
        assert stack.urns() == {one["urn"] for one in state}
        stack.set_key(*re.search(r"config set .*etcd-cluster:(\S+) (\S+)", refusal).groups())
        stack.up()
        folders = (copies / "app", copies / "apiserver", files_of(stack, "calico"))
        assert [rights_of(folder, url) for folder in folders] == ["---", "www", "-w-"]
        stack.forget()
