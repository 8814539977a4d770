"""VMs that are not where the state and the configuration expect them, with a fake virsh."""

import asyncio
import json
import re
import shlex
from dataclasses import dataclass, field
from functools import reduce
from pathlib import Path

import pulumi
import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.components.bridge import probe
from etcd_cluster.components.engine import stack_state
from etcd_cluster.components.hosts import hosts
from etcd_cluster.components.hosts.guards import urgent_vms
from etcd_cluster.components.hosts.libvirt.running_members import require_spare_member
from etcd_cluster.components.stack.recorded_keys import KEY
from etcd_cluster.config.parse import parse
from etcd_cluster.hypervisors import virsh
from etcd_cluster.stack import export
from etcd_cluster.state.observed import Observation, Unreachable
from etcd_cluster.state.recorded import LOCAL_COMMAND
from tests.components.hosts.libvirt.states import recorded_resources
from tests.components.stacks import VIRTUAL, recorded_state, virtual
from tests.config.fixtures import changed
from tests.helpers.desired_states import desired
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import without
from tests.helpers.wrapping import one_line

ALL = ("m1", "m2", "m3")
CONFIG = VIRTUAL | {"probe": False, "members": virtual(*ALL)}
OLD, NEW = VIRTUAL["hypervisors"]["hv"]["uri"], "qemu+ssh://hv2.example/system"
OTHER_URI = {"hypervisors": {"hv": {"uri": NEW}}}
RESIZED = {"machine": {"memory": "8GiB"}}
HEALTHY = confirmed()[0]


def unread(*names: str, **facts: object) -> Observation:
    unreachable = tuple(Unreachable(name=name, reason="off", **facts) for name in names)
    return copy_with(reduce(without, names, HEALTHY), unreachable=unreachable)


def healthy_state() -> dict:
    state = recorded_resources(parse(CONFIG))
    state["urn::c-operator-key"] = {"type": KEY, "outputs": {"publicKeyFingerprintSha256": "SHA256:abcdefgh"}}
    state["urn::c-hv"]["outputs"] = {"uri": OLD}
    for name in ALL:
        state[f"urn::c-{name}-domain"]["outputs"]["id"] = name
        state[f"urn::c-{name}-membership"] = command(stdin=desired(3).model_dump_json())
        state[f"urn::c-{name}-lifecycle-guard"] = command(stdout=json.dumps({"host_identity": name}))
    return state


def command(**outputs: str) -> dict:
    return {"type": LOCAL_COMMAND, "outputs": outputs}


@dataclass
class Site:
    """The state of a stack, its hypervisors and its cluster. The UUID of a VM is the name of its member."""

    state: dict = field(default_factory=healthy_state)
    vms: dict[str, tuple[str, ...]] = field(default_factory=lambda: {OLD: ALL, NEW: ()})  # by URI
    stopped: tuple[str, ...] = ()
    pending: tuple[str, ...] = ()  # URNs
    observation: Observation = HEALTHY
    calls: list[str] = field(default_factory=list)

    async def run_virsh(self, *argv: str, **_: object) -> tuple[int, str, str]:
        uri = argv[3].partition("?")[0]
        self.calls.append(uri)
        if uri not in self.vms:
            return 1, "", "error: failed to connect to the hypervisor"
        commands = " ".join(argv[4:]).split(" ; ")
        errors = f"error: {virsh.MARK}\n" * commands.count(f"echo --err {virsh.MARK}")
        return 0, "\n".join(self.output(uri, shlex.split(one)) for one in commands), errors

    def output(self, uri: str, words: list[str]) -> str:
        if words[0] == "list":
            names = [name for name in self.vms[uri] if "--all" in words or name not in self.stopped]
            return "\n".join(names if "--uuid" in words else [f"c-abcdefgh-{name}-vm" for name in names])
        if words[0] == "echo":
            return "" if "--err" in words else words[1]
        answers = {"dumpxml": "<domain/>", "domstate": "running", "pool-list": "default", "vol-path": "/pool/volume"}
        return answers.get(words[0], "")

    def exported(self, *_: object, **__: object) -> dict:
        self.calls.append("export")
        resources = [one | {"urn": urn, "pendingReplacement": urn in self.pending} for urn, one in self.state.items()]
        return {"deployment": {"resources": resources}}

    def forget(self, *names: str, parts: tuple[str, ...] = ("domain", "root", "data")) -> None:
        for name in names:
            for part in parts:
                del self.state[f"urn::c-{name}-{part}"]

    def refusal(self, edit: dict | None = None) -> str:
        spec = parse(changed(CONFIG, edit or {}))
        state = hosts.without_deleted_vms(spec, recorded_state(resources=self.state))
        try:
            asyncio.run(hosts.check_before_vms(spec, state))
        except pulumi.RunError as error:
            return one_line(str(error))
        return ""


@pytest.fixture
def site(monkeypatch: pytest.MonkeyPatch) -> Site:
    site = Site()
    monkeypatch.setattr(virsh, "run_detached", site.run_virsh)
    monkeypatch.setattr(export, "export_stack", site.exported)
    monkeypatch.setattr(probe, "observe_now", lambda _: asyncio.sleep(0, site.observation))
    monkeypatch.setattr(stack_state, "own_name", lambda: "organization/project/stack")
    monkeypatch.setattr(pulumi.log, "info", lambda _: None)
    monkeypatch.setattr(pulumi.log, "warn", lambda _: None)
    return site


def test_a_run_without_changes_asks_nobody(site: Site, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delattr(probe, "observe_now")
    assert (site.refusal(), site.calls) == ("", [])


def test_a_hypervisor_is_read_once_for_all_guards(site: Site) -> None:
    site.forget("m3", parts=("domain",))
    site.vms[OLD], site.observation = ("m1", "m2"), unread("m3", vote="down")
    assert (site.refusal(RESIZED), site.calls.count(OLD)) == ("", 1)


@pytest.mark.parametrize("observation", [HEALTHY, unread(*ALL, vote="down")], ids=["serving", "shut off"])
def test_a_wrong_uri_is_reverted(site: Site, observation: Observation) -> None:
    site.observation = observation
    refusal = site.refusal(OTHER_URI)
    assert re.search(rf"at the previous one.*hypervisors\.hv\.uri {OLD} && pulumi up.*one member at a time", refusal)
    assert "poweroff" not in refusal


def test_another_uri_of_the_same_hypervisor_is_accepted(site: Site) -> None:
    site.vms = {NEW: ALL}
    assert site.refusal(OTHER_URI) == ""


@pytest.mark.parametrize("observation", [HEALTHY, unread("m3", vote="votes", has_open_port=True)])
@pytest.mark.parametrize(("absent", "is_spare"), [(ALL, False), (("m2", "m3"), False), (("m3",), True)])
def test_only_spare_members_may_be_powered_off(site: Site, observation, absent: tuple, is_spare: bool) -> None:
    site.vms, site.observation = {NEW: tuple(set(ALL) - set(absent))}, observation
    refusal = site.refusal(OTHER_URI)
    assert re.search(rf"{', '.join(absent)} still answers.*hypervisors\.hv\.uri {OLD}", refusal)
    assert ("poweroff" in refusal) == is_spare


def test_a_member_is_not_spare_while_another_one_is_down(site: Site) -> None:
    site.vms, site.observation = {NEW: ("m1", "m2")}, unread("m1", vote="down")
    assert re.search(r"m3 still answers(?!.*poweroff)", site.refusal(OTHER_URI))


@pytest.mark.parametrize("pending", [(), ("urn::c-m3-domain",)], ids=["between two VMs", "during a replacement"])
def test_a_hypervisor_that_is_lost_during_a_change_needs_the_refresh_of_the_manual(site: Site, pending) -> None:
    site.vms, site.observation, site.pending = {NEW: ("m1", "m2")}, unread("m3", vote="down"), pending
    manual = (Path(__file__).parents[4] / "docs/vms.md").read_text()
    [refresh] = re.findall(r"^pulumi refresh .*", manual, re.MULTILINE)
    assert refresh in site.refusal(OTHER_URI | RESIZED)
    site.forget("m3", parts=("root", "data") if pending else ("domain", "root", "data"))
    assert site.refusal(OTHER_URI | RESIZED) == ""


def test_a_vm_whose_replacement_failed_is_created_first_and_needs_no_refresh(site: Site) -> None:
    site.vms[OLD], site.observation = ("m1", "m3"), unread("m2", vote="down")
    assert "pulumi refresh" in site.refusal(RESIZED), "somebody has deleted it"
    site.pending = ("urn::c-m2-domain",)
    assert site.refusal(RESIZED) == ""
    spec = parse(CONFIG | RESIZED)
    assert urgent_vms(spec, hosts.without_deleted_vms(spec, recorded_state(resources=site.state))) == ("m2",)


@pytest.mark.parametrize(("address", "is_refused"), [("192.0.2.99", False), (CONFIG["members"]["m3"]["address"], True)])
def test_a_member_moves_from_an_existing_host_to_a_vm_with_another_address(site: Site, address, is_refused) -> None:
    site.forget("m3")
    site.vms[OLD] = ("m1", "m2")
    site.state["urn::c-m3-vacate"] = command(stdin=json.dumps({"members": [{"name": "m3", "address": address}]}))
    assert bool(site.refusal()) == is_refused


@pytest.mark.parametrize("names", [ALL, ("m3",)])
def test_the_vms_of_a_hypervisor_that_returns_after_the_refresh_keep_their_disks(site: Site, names: tuple) -> None:
    site.forget(*names)
    refusal = site.refusal()
    assert "--remove-all-storage" not in refusal
    assert re.findall(r"undefine c-\w+-(m\d)-vm", refusal) == list(names)
    site.vms[OLD], site.observation = tuple(set(ALL) - set(names)), unread(*names, vote="down")
    assert site.refusal() == ""


def test_no_empty_vms_are_created_while_the_returned_hypervisor_has_the_data(site: Site) -> None:
    site.forget(*ALL)
    site.observation = unread(*ALL, vote="down")
    assert f"hypervisors.hv.uri {OLD}" in site.refusal(OTHER_URI)


@pytest.mark.parametrize("stopped", [(), ("m3",)])
def test_a_vm_that_is_newer_than_the_state_leaves_the_cluster_before_it_is_deleted(site: Site, stopped) -> None:
    site.forget("m3", parts=("domain", "root", "data", "membership"))
    site.stopped = stopped
    refusal = site.refusal()
    steps = r"stack import .* config rm \S+ \S+members.m3 .*pulumi up.* converge .* undefine .*--remove-all-storage"
    assert re.search(f"the VM of m3 exists.*{steps}", refusal)
    assert (" destroy " in refusal) == (not stopped)
    site.vms[OLD] = ("m1", "m2")
    assert site.refusal() == "", "a new member"


def test_the_vm_of_a_killed_run_is_powered_off_only_if_the_cluster_can_spare_it(site: Site) -> None:
    site.forget("m3", parts=("domain",))
    assert site.refusal() == ""
    arguments = ("m3", parse(CONFIG), recorded_state(resources=site.state))
    asyncio.run(require_spare_member(*arguments))
    site.observation = unread("m1", vote="down")
    with pytest.raises(virsh.HypervisorError, match=r"(?s)m3 cannot be stopped.*cluster converge.*virsh .* destroy"):
        asyncio.run(require_spare_member(*arguments))
