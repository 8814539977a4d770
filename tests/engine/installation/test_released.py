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
from tests.helpers.company_ca import LAST_CA, root_ca
from tests.helpers.released import V0_2_0, V0_3_0, V0_4_0, V0_5_0, V0_6_0, V0_7_0, V0_8_0, V0_9_0, VERSIONS, checkout
from tests.soak.events import DAMAGE

ELSEWHERE = ("/usr/local/bin", "/etc/systemd/system", "/etc/chrony", "/root")
# The resources that record the text of the recovery page, and the scripts of the installations.
PAGE_AND_SCRIPTS = {"test-last-backup", *(f"test-{name}-install" for name in NAMES)}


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
def test_a_cluster_of_the_first_release_needs_no_restart(cluster: Stack, machines: Machines) -> None:
    before = processes(machines, "m1", "m2", "m3")
    preview = cluster.pulumi("preview")
    assert "restart m" not in preview  # changed scripts update each member without a restart
    assert "replace" not in preview
    kill_up_at(cluster, "-install updating")  # only some resources have moved below the component
    assert not re.search(r"replace|delete\b", cluster.pulumi("preview"))
    cluster.up()
    assert processes(machines, "m1", "m2", "m3") == before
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
def test_a_stack_of_the_second_release_keeps_its_members_and_its_backup(second: Stack) -> None:
    stored = json.loads(second.operation("backup", "--json").stdout)["id"]
    second.program = PROJECT
    assert not re.search("(restart|remove) m| (replaced|deleted)", second.up())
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
    state_of_app = "cat /root/reloads; sha256sum /etc/app/*"
    third.configure({"authentication": True, "clients": {"apiserver": {"access": "all"}, "app": app}, "backup": BACKUP})
    set_rebuild_of_m2(third, machines, 1)
    third.up()
    assert third.output("etcd_cluster_version") == "0.3.0"
    machines.run("m1", "etcdctl put written before-the-upgrade")
    stored = json.loads(third.operation("backup", "--json").stdout)["id"]
    running, members, client = processes(machines, *NAMES), ids(machines), machines.run("m4", state_of_app)

    third.program = PROJECT
    third.operation("status")
    assert not re.search("(restart|remove) m|to (replace|delete)", third.pulumi("preview"))
    third.up()
    assert third.output("etcd_cluster_version") == VERSION
    third.pulumi("preview", "--expect-no-changes")
    assert (processes(machines, *NAMES), ids(machines), archives(machines)) == (running, members, [0, 0, 0])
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
    certificate = "cat /opt/etcd/ssl/server.crt"
    before = processes(machines, *NAMES), machines.run("m2", certificate), stack.output("endpoints")

    stack.program = PROJECT
    stack.operation("status")
    assert not re.search("(restart|remove) m|to (replace|delete)", stack.pulumi("preview"))
    stack.up()
    stack.pulumi("preview", "--expect-no-changes")
    assert (processes(machines, *NAMES), machines.run("m2", certificate), stack.output("endpoints")) == before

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
        running = processes(machines, "m1")

        stack.program = PROJECT
        stack.operation("status")
        stack.configure({"settings": {"quota": "512MiB"}})
        assert re.search(r"settings\.quota +256MiB -> 512MiB", stack.pulumi("preview"))
        stack.configure({"settings": {"quota": "256MiB"}})
        assert not re.search(r"(restart|remove) m|\d (replaced|deleted)", stack.up())
        stack.pulumi("preview", "--expect-no-changes")
        assert processes(machines, "m1") == running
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
        before, running = stack.outputs(), processes(machines, *NAMES)
        assert before["etcd_cluster_version"] == "0.6.0"
        assert issuing.certificate in before["ca_certificate"]
        stored = json.loads(stack.operation("backup", "--json").stdout)["id"]

        stack.program = PROJECT
        stack.operation("status")
        assert not re.search("(restart|remove) m|to (replace|delete)", stack.pulumi("preview"))
        stack.up()
        stack.pulumi("preview", "--expect-no-changes")
        after = stack.outputs()
        assert after["etcd_cluster_version"] == VERSION
        assert [key for key in ("cluster_id", "ca_certificate", "clients") if after[key] != before[key]] == []
        assert processes(machines, *NAMES) == running
        assert "max-learners: 2" in machines.run("m1", "cat /opt/etcd/cfg/etcd.yml")
        assert " passed " in stack.operation("drill", stored).stdout
        stack.forget()


@pytest.mark.usefixtures("the_lab")
@pytest.mark.parametrize(
    "commit",
    [pytest.param(V0_7_0, marks=pytest.mark.soak), pytest.param(V0_8_0, marks=pytest.mark.soak), V0_9_0],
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
        before, running = stack.outputs(), processes(machines, *NAMES)
        assert before["etcd_cluster_version"] == VERSIONS[commit]
        stored = json.loads(stack.operation("backup", "--json").stdout)["id"]

        stack.program = PROJECT
        stack.operation("status")
        preview = stack.pulumi("preview")
        assert not re.search("(restart|remove) m|to (replace|delete)", preview)
        created = re.findall(r"^ \+ +\S+ (\S+) create", preview, re.MULTILINE)
        assert sorted(created) == ["test-logins", "test-run"]
        expected = {"test-client-files", *PAGE_AND_SCRIPTS}  # the first records the version of the program
        assert set(re.findall(r"^ ~ +\S+ (\S+) update", preview, re.MULTILINE)) == expected
        stack.up()
        stack.pulumi("preview", "--expect-no-changes")
        after = stack.outputs()
        assert after["etcd_cluster_version"] == VERSION
        assert [key for key in ("cluster_id", "ca_certificate", "clients") if after[key] != before[key]] == []
        assert processes(machines, *NAMES) == running
        assert " passed " in stack.operation("drill", stored).stdout
        stack.forget()


@pytest.mark.soak
@pytest.mark.usefixtures("the_lab")
@pytest.mark.parametrize("commit", [V0_7_0, V0_8_0, V0_9_0], ids=VERSIONS.get)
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
    running = processes(machines, "m1", "m3")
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
    assert processes(machines, "m1", "m3") == running
    assert etcdctl(machines, "m2", "get written")["count"] == 1
