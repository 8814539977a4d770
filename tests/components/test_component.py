"""`Cluster` in a program that users write themselves, with Pulumi's mocks."""

import json
import re
from pathlib import Path
from typing import Any

import pytest

from etcd_cluster.state.recorded import COMPONENT
from tests.components.recorded import released, released_by_arguments
from tests.components.stacks import RELEASE, S3, existing, host_key, own_program
from tests.helpers.program import OUTPUTS, PUBLIC_KEY, Program, run

pytestmark = pytest.mark.slow

STATE = "pulumi:pulumi:readStackResourceOutputs"
PRIVATE_KEY = OUTPUTS["tls:index/privateKey:PrivateKey"]["private_key_openssh"]
HOSTS = existing("m1", "m2", "m3")
OTHER_HOSTS = {"e1": {"kind": "ssh", "address": "192.0.2.31", "host_key": host_key(31)}}
PRELUDE = (
    "import pulumi_command as command",
    f"RELEASE, HOSTS, OTHER_HOSTS, S3 = {RELEASE!r}, {HOSTS!r}, {OTHER_HOSTS!r}, {S3!r}",
    "made = lambda name, value: pulumi.Stash(name, input=value).input",
    "unknown = lambda name: command.local.Command(name, create='true').stderr",
    "cluster = lambda name='c', **keys: Cluster(name, **dict(release=RELEASE, members=HOSTS, probe=False) | keys)",
)


@pytest.fixture
def program(tmp_path: Path):
    def resources(*lines: str, state: dict[str, Any] | None = None, **outputs: Any) -> Program:
        answers = {STATE: {"outputs": state or {}}, **outputs}
        return run({}, answers, own_program(tmp_path, *PRELUDE, *lines))

    return resources


@pytest.fixture
def refusal(program):
    def text(*lines: str, **options: Any) -> str:
        with pytest.raises(AssertionError, match="RunError: ") as failure:
            program(*lines, **options)
        return str(failure.value).rpartition("RunError: ")[2]

    return text


def state_of(program: Program) -> dict[str, Any]:
    """The state after a run that has created these resources."""
    state = {}
    for name, one in program.items():
        outputs = {key: value["value"] if is_secret(value) else value for key, value in one.inputs.items()}
        outputs |= one.outputs | {"output": outputs.get("input")}
        parent = "etcd:hosts:Existing$" if name.endswith("-vacate") else ""
        urn = f"urn::{parent}{one.type}::{name.removesuffix(' component')}"
        state[urn] = {"type": one.type, "outputs": outputs}
    return state


def is_secret(value: Any) -> bool:
    return isinstance(value, dict) and "4dabf18193072939515e22adb298388d" in value


def test_outputs_as_people_get_them_give_the_same_inputs_as_written_values(program) -> None:
    written = f"ssh={{'private_key': {PRIVATE_KEY!r}}}, backup=S3 | {{'password': 'p' * 16}}"
    late = (
        "for name, host in HOSTS.items():",
        "    host['address'] = made(f'{name}-ip', f\"{host['address']}/24\\n\")",
        "    host['host_key'] = pulumi.Output.secret(made(f'{name}-key', f\"{host['host_key']} root@{name}\\n\"))",
        "backup = S3 | {'credentials': made('login', S3['credentials']), 'password': made('word', 'p' * 16 + '\\n')}",
        f"cluster(ssh={{'private_key': made('key', {PRIVATE_KEY.strip()!r})}}, backup=backup)",
    )
    plain, with_outputs = program(f"cluster({written})"), program(*late)
    # A new machine gets time to boot, and each run has its own mark.
    may_differ = re.compile(r'(connect|dialErrorLimit|existing|ETCD_CLUSTER_RUN)\\*": (\[.*?\]|"?[\d.]+)')
    for name in plain:
        first, second = (json.dumps(run[name].inputs, sort_keys=True) for run in (plain, with_outputs))
        assert may_differ.sub("", first) == may_differ.sub("", second), name


def test_a_replaced_machine_takes_only_the_commands_of_its_own_member_with_it(program) -> None:
    resources = program(
        "for name, host in HOSTS.items():", "    host['address'] = made(f'vm-{name}', host['address'])", "cluster()"
    )
    with_vm = {name for name, one in resources.items() if "vm-m1" in one.trigger_dependencies}
    nouns = ("vacate", "lifecycle-shutdown", "preflight", "install", "membership")
    assert with_vm == {f"c-m1-{noun}" for noun in nouns}


def test_with_a_machine_id_a_join_waits_for_no_other_machine(program) -> None:
    resources = program(
        "for name, host in HOSTS.items():", "    host['machine_id'] = made(f'vm-{name}', name)", "cluster()"
    )
    assert resources["c-m1-vacate"].inputs["triggers"] == ["m1"]
    for name in ("c-m1-membership", "c-m1-preflight", "c-m1-install"):
        assert {"vm-m1"} == {other for other in resources[name].depends_on if other.startswith("vm-")}


def test_a_first_preview_has_all_resources_and_no_stand_in(program) -> None:
    lines = (
        "hosts = {name: host | {'address': unknown(f'ip-{name}')} for name, host in HOSTS.items()}",
        "jump = {'address': unknown('jump-ip'), 'host_key': unknown('jump-key')}",
        "backup = S3 | {'credentials': unknown('login')}",
        "cluster(members=hosts, ssh={'private_key': unknown('key'), 'jump': jump}, backup=backup)",
    )
    resources = program(*lines)
    assert set(resources) >= set(program("cluster(backup=S3)"))
    assert not re.search("100::|STAND-IN|ID:SECRET", json.dumps([one.inputs for one in resources.values()]))


@pytest.mark.parametrize(
    ("arguments", "error"),
    [
        ("members=made('vms', HOSTS)", "members\n    is an Output, but every preview needs this value"),
        ("release=RELEASE | {'version': made('v', '3.6.18')}", "release.version\n    is an Output"),
        ("settings={'qouta': '8GiB'}", "settings.qouta\n    is not a valid key.\n    Did you mean quota?"),
        ("allow={'even_size'}", "allow\n    has a value of the type set"),
        (
            "members=HOSTS | {'m2': HOSTS['m2'] | {'address': made('ip', 'vm-2.example.org')}}",
            'members.m2.address: "vm-2.example.org"\n    is not an IP address',
        ),
        (
            "members=HOSTS | {'m2': HOSTS['m2'] | {'address': made('ip', HOSTS['m1']['address'])}}",
            'members.m2.address: "192.0.2.21"\n    is also the address of m1',
        ),
        (
            "members=HOSTS | {'m2': HOSTS['m2'] | {'host_key': pulumi.Output.secret('-----BEGIN secret')}}",
            "members.m2.host_key\n    is not an SSH host key",
        ),
        (f"ssh={{'private_key': made('key', {PUBLIC_KEY!r})}}", "ssh.private_key: [secret]\n    is a public key"),
    ],
)
def test_an_error_names_the_argument(refusal, arguments: str, error: str) -> None:
    assert refusal(f"cluster({arguments})").startswith(f"Cluster('c') has 1 error:\n  {error}")


def test_two_clusters_cannot_have_one_name(refusal) -> None:
    text = refusal("cluster()", "Cluster('other', name='c', release=RELEASE, members=OTHER_HOSTS)")
    assert text.startswith("name: the stack test has two clusters with the name 'c'")


@pytest.mark.parametrize("key", ["address", "host_key"])
def test_two_clusters_cannot_have_one_host(refusal, key: str) -> None:
    shared = f"OTHER_HOSTS['e1'][{key!r}] = made('vm', HOSTS['m2'][{key!r}])"
    text = refusal(shared, "cluster()", "cluster('events', members=OTHER_HOSTS)")
    assert text.startswith(
        f"Cluster('events') has 1 error:\n  members.e1.{key}\n    is also the host of m2 in the cluster c"
    )


def test_a_renamed_cluster_is_refused_with_its_previous_name(program, refusal) -> None:
    state = state_of(program("cluster()"))
    assert "If c is the previous name of this cluster, restore that name" in refusal("cluster('d')", state=state)
    renamed = "Cluster('c', name='d', release=RELEASE, members=HOSTS)"
    assert refusal(renamed, state=state).startswith("name: 'd' is not the name of this stack's cluster, 'c'")


def test_each_cluster_has_its_own_recorded_state_and_files(program) -> None:
    both = ("cluster(certificates={'authority': {'generation': 2}})", "cluster('events', members=OTHER_HOSTS)")
    first = program("cluster()", both[1])
    resources = program(*both, state=state_of(first))
    assert "c-client-authority-g2" in resources
    assert resources["c component"].outputs["authorities"]["phase"] == "trust"
    assert "authorities" not in resources["events component"].outputs
    assert json.loads(resources["events-client-files"].inputs["stdin"])["cluster"] == "events"


def test_a_cluster_changes_nothing_outside_of_itself(program) -> None:
    program(
        "import signal, sys",
        "signal.signal(signal.SIGINT, signal.default_int_handler)",
        "pulumi.runtime.set_config('etcd-cluster:members', 'not read')",
        "cluster()",
        "assert signal.getsignal(signal.SIGINT) is signal.default_int_handler",
        "assert not hasattr(sys, 'tracebacklimit')",
        "assert pulumi.runtime.get_root_resource().outputs == {}",
    )


def test_all_resources_are_below_the_component_which_has_its_parent_and_dependencies(program) -> None:
    parent = "team = pulumi.ComponentResource('my:index:Team', 'team')"
    network = "net = pulumi.Stash('net', input=1)"
    resources = program(parent, network, "cluster(opts=pulumi.ResourceOptions(parent=team, depends_on=[net]))")
    assert {name for name, one in resources.items() if one.parent == "etcd-cluster-test"} == {"team", "net"}
    assert (resources["c component"].parent, resources["c component"].depends_on) == ("team", ["net"])
    assert all(one.previous_parent == one.parent for one in resources.values())


def test_protect_stops_a_destroy_but_no_renewal_and_no_change_of_members(program) -> None:
    resources = program("cluster(opts=pulumi.ResourceOptions(protect=True))")
    assert {name for name, one in resources.items() if one.protect} == {"c component", "c-opts.protect"}


def test_a_resource_with_the_endpoints_waits_for_the_cluster(program) -> None:
    resources = program("pulumi.Stash('own', input=cluster().endpoints)", **{"c-founded": {"output": "c1"}})
    assert resources["own"].inputs["input"] == [f"https://192.0.2.{number}:2379" for number in (21, 22, 23)]
    assert resources["own"].depends_on == ["c-founded"]
    assert resources["c-founded"].depends_on == ["c-rollout"]


def test_a_cluster_inside_apply_is_refused_with_the_way_to_do_it(refusal) -> None:
    text = refusal("made('ip', '192.0.2.21').apply(lambda _: cluster())")
    assert re.match(r"Cluster\('c'\) is created inside apply\..* pass the Outputs to Cluster as they are", text)


LATE_ADDRESSES = (
    "for name, host in HOSTS.items():",
    "    host['address'] = unknown(name) if name in REPLACED else made(name, host['address'])",
)


TWO_REPLACED = re.compile(
    r"the change was refused\. No host was changed\.\n"
    r"Cause: c: this run may replace the machines of m1, m3\..*one machine in each run",
    re.DOTALL,
)


def test_a_preview_refuses_to_replace_two_machines_whose_addresses_it_does_not_know(program, refusal) -> None:
    state = state_of(program("cluster()"))
    text = refusal("REPLACED = {'m1', 'm3'}", *LATE_ADDRESSES, "cluster()", state=state)
    assert TWO_REPLACED.match(text)
    other_key = f"HOSTS['m2']['host_key'] = {host_key(9)!r}"
    assert "machines of m1, m2." in refusal("REPLACED = {'m1'}", *LATE_ADDRESSES, other_key, "cluster()", state=state)
    program("REPLACED = {'m1'}", *LATE_ADDRESSES, "cluster()", state=state)


def test_machines_with_ids_and_fixed_addresses_can_be_replaced_in_one_run(program) -> None:
    ids = ("for name, host in HOSTS.items():", "    host['machine_id'] = unknown(name)", "cluster()")
    assert program(*ids, state=state_of(program("cluster()")))["c-rollout"]


def test_in_the_plugin_only_one_machine_with_an_id_can_be_replaced_in_a_run(program, refusal) -> None:
    state = state_of(program("cluster()"))
    plugin = ("pulumi.runtime.settings.set_root_resource(None)", "HOSTS['m1']['machine_id'] = unknown('m1')")
    program(*plugin, "cluster()", state=state)
    text = refusal(*plugin, "HOSTS['m3']['machine_id'] = unknown('m3')", "cluster()", state=state)
    assert TWO_REPLACED.match(text)
    assert "machine_id" not in text


def test_cluster_goes_on_with_the_resources_and_the_files_of_an_etcd_cluster(tmp_path: Path, program) -> None:
    config = {"name": "c", "release": RELEASE, "members": HOSTS}
    before = run(config, program=own_program(tmp_path, "EtcdCluster().export()"))
    after = program("cluster()", state=state_of(before))
    assert released_by_arguments(after) == released(before)
    assert after["c component"].type == COMPONENT


def test_the_recorded_state_of_a_released_stack_moves_into_the_component(program) -> None:
    sentinel = {"urn::pulumi:index:Stash::sentinel": {"type": "pulumi:index:Stash", "outputs": {"output": "c"}}}
    last = {"outputs": {"cluster_id": "c1", "authorities": {"generation": 2, "phase": "trust"}}}
    resources = program(
        "cluster(certificates={'authority': {'generation': 2}})",
        "cluster('events', members=OTHER_HOSTS)",
        state=sentinel,
        **{"pulumi:pulumi:readStackOutputs": last},
    )
    assert resources["c component"].outputs["authorities"]["generation"] == 2
    assert "etcd_cluster_profile" not in resources["c component"].outputs
    assert resources["events component"].outputs["etcd_cluster_profile"] == "kubernetes"
    assert resources["c-pki"].previous_parent == "etcd-cluster-test"
    assert resources["events-pki"].previous_parent == "events"


def test_without_an_id_an_output_with_another_address_is_another_machine_once(program) -> None:
    def run_at(address: str, before: Program) -> Program:
        return program(f"HOSTS['m1']['address'] = made('vm', {address!r})", "cluster()", state=state_of(before))

    written = program("cluster()")
    same = run_at("192.0.2.21", written)
    moved = run_at("192.0.2.99", same)
    first, second, third, fourth = (
        run["c-m1-membership"].inputs["triggers"] for run in (written, same, moved, run_at("192.0.2.99", moved))
    )
    assert first == second != third == fourth


def test_an_asset_of_another_resource_that_has_lost_its_content_does_not_matter(program) -> None:
    asset = {"4dabf18193072939515e22adb298388d": "c44067f5952c0a294b673a41bacd8c17", "hash": "ab"}
    state = {"urn::own": {"type": "aws:s3:Object", "outputs": {"source": asset}}}
    assert program("cluster()", state=state)["c-rollout"]
