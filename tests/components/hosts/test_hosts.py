"""The hosts of the program with mocks: VMs, existing hosts, and both."""

import json

import pytest

from etcd_cluster.hypervisors.domains import has_same_owner
from tests.components.stacks import PREVIOUS, RELEASE, STORED_KEY, VIRTUAL, existing, host_key, virtual
from tests.helpers.program import PUBLIC_KEY, Program, run


@pytest.mark.slow
def test_a_cluster_can_have_vms_and_existing_hosts() -> None:
    mixed = run(VIRTUAL | {"members": virtual("m1", "m2") | existing("m3")})
    assert {"c-m1-domain", "c-m2-domain", "c-m3-vacate"} <= set(mixed)
    assert not {"c-m1-vacate", "c-m2-vacate", "c-m3-domain"} & set(mixed)
    # Only the user and the data volume depend on the kind of a host.
    target = json.loads(mixed["c-rollout"].inputs["stdin"]["value"])
    assert [(one["name"], one["host"]["user"], one["data_volume"]) for one in target["members"]] == [
        ("m1", "etcd-admin", True),
        ("m2", "etcd-admin", True),
        ("m3", "root", False),
    ]
    assert {f"c-m{n}-membership" for n in (1, 2, 3)} <= set(mixed["c-rollout"].depends_on)
    preflight = json.loads(mixed["c-m3-preflight"].inputs["stdin"]["value"])
    assert preflight["preflight"]["existing"] == ["m3"]
    assert "c-m3-preflight" in mixed["c-m3-install"].depends_on
    # A VM is replaced only after the member before it is healthy, on a VM or an existing host.
    assert list(mixed).index("c-m1-lifecycle-guard") < list(mixed).index("c-m2-data")
    names = {name.replace("-m1-", "-m3-") for name in mixed if name.startswith("c-m1-") and "-lifecycle" not in name}
    uploads = {name for name in names if name.startswith(("c-m3-software", "c-m3-settings", "c-m3-credentials"))}
    assert uploads
    assert uploads <= set(mixed)


@pytest.mark.slow
def test_another_host_key_means_another_machine_unless_former_host_key_is_set() -> None:
    def identities(**declared: str) -> list[object]:
        members = existing("m1", "m2", "m3")
        members["m2"] |= declared
        program = run({"name": "c", "release": RELEASE, "members": members, "ssh": STORED_KEY})
        assert declared.get("host_key", host_key(2)) in str(program["c-m2-install"].inputs["connection"])
        return [program[f"c-m2-{noun}"].inputs["triggers"] for noun in ("vacate", "lifecycle-shutdown", "membership")]

    before = identities()
    assert identities(host_key=host_key(9)) != before
    assert identities(host_key=host_key(9), former_host_key=host_key(2)) == before


@pytest.mark.slow
def test_another_network_configuration_gives_a_vm_another_instance_id_and_replaces_it() -> None:
    def instance(**network: object) -> tuple[str, str]:
        hypervisors = {"hv": VIRTUAL["hypervisors"]["hv"] | network}
        program = run(VIRTUAL | {"members": virtual("m1", "m2", "m3"), "hypervisors": hypervisors})
        return program["c-m1-seed"].inputs["name"], program["c-m1-domain"].inputs["description"]

    before, after = instance(), instance(nameservers=["192.0.2.1"])
    assert before[0] != after[0]
    assert before[1] != after[1]
    assert has_same_owner(before[1], after[1])


@pytest.mark.slow
def test_the_preflight_of_a_host_does_not_wait_for_other_machines(on_vms: Program) -> None:
    preflight = on_vms["c-m1-preflight"]
    assert not {"c-m2-domain", "c-m3-domain", "c-m1-lifecycle-guard"} & set(preflight.depends_on)
    given = json.loads(preflight.inputs["stdin"]["value"])
    assert [member["host_identity"] for member in given["members"]] == ["", "", ""]
    assert (given["preflight"]["existing"], given["limits"]["connect"]) == ([], 300)


def test_a_machine_waits_for_the_guard_of_the_machine_before_it(on_vms: Program) -> None:
    order = list(on_vms)  # the order of registration: each resource after those that it waits for
    for noun in ("data", "root", "seed", "domain"):
        assert order.index("c-m1-lifecycle-guard") < order.index(f"c-m2-{noun}")
        assert order.index("c-m2-lifecycle-guard") < order.index(f"c-m3-{noun}")


@pytest.mark.slow
def test_a_vm_also_waits_for_the_guards_of_existing_hosts_before_it() -> None:
    members = virtual("m1") | existing("m2") | {"m3": virtual("m2", "m3")["m3"]}
    mixed = list(run(VIRTUAL | {"members": members}, slow=["c-m2-vacate"]))
    for guard in ("c-m1-lifecycle-guard", "c-m2-lifecycle-guard"):
        assert mixed.index(guard) < mixed.index("c-m3-data")


def test_a_destroy_that_fails_because_of_protected_data_deletes_nothing(on_vms: Program) -> None:
    """Pulumi continues after a protected resource. It keeps only what that depends on, and their parents."""
    kept = {"c-machine.protect_data", "c component"}
    for name in reversed(on_vms):
        if name in kept:
            kept |= {*on_vms[name].depends_on, on_vms[name].parent}
    assert on_vms.keys() - kept == set()


@pytest.mark.slow
def test_the_graph_has_few_enough_paths_for_pulumi() -> None:
    """When a delete fails, Pulumi follows every path, about a million a second (`markAsDependency`, 3.250)."""
    five = run(VIRTUAL | {"members": virtual("m1", "m2", "m3", "m4", "m5")})
    fix_options: dict[str, int] = {}
    for name, one in five.items():  # in the order of registration
        fix_options[name] = 1 + sum(fix_options.get(other, 1) for other in one.depends_on)
    assert fix_options["c-machine.protect_data"] < 100_000


@pytest.mark.slow
def test_another_image_is_another_volume_so_that_vms_are_still_replaced_one_at_a_time(
    on_vms: Program,
) -> None:
    other = run(VIRTUAL | {"members": virtual("m1", "m2", "m3"), "image": VIRTUAL["image"] | {"sha256": "ab" * 32}})
    [previous] = {name for name in on_vms if "-image-" in name}
    assert previous not in other
    assert previous in on_vms["c-m1-root"].depends_on


def test_shutdown_depends_on_the_machine_and_membership_on_its_data(on_vms: Program) -> None:
    assert on_vms["c-m1-lifecycle-shutdown"].inputs["triggers"] == ["c-m1-domain-id"]
    assert on_vms["c-m1-membership"].inputs["triggers"] == ["c-m1-data-id c-m1-root-id cdcdcdcd-10-0"]


def test_the_input_of_guard_and_shutdown_has_only_their_own_host(on_hosts: Program) -> None:
    for noun in ("guard", "shutdown"):
        target = json.loads(on_hosts[f"c-m1-lifecycle-{noun}"].inputs["stdin"]["value"])
        assert [member["name"] for member in target["members"]] == ["m1"]
        assert "revision" not in target["members"][0]


def test_a_guard_stores_the_machine_that_it_was_created_for(on_hosts: Program, on_vms: Program) -> None:
    for program, machine in ((on_hosts, host_key(1)), (on_vms, "c-m1-domain-id")):
        guard = program["c-m1-lifecycle-guard"].inputs
        assert guard["create"] == f"""echo '{{"host_identity": "{machine}"}}'"""
        assert guard["addPreviousOutputInEnv"] is True


def test_etcd_is_uninstalled_from_an_existing_host_after_all_other_steps(on_hosts: Program) -> None:
    vacate = on_hosts["c-m1-vacate"]
    assert vacate.inputs["delete"].endswith("operations vacate m1")
    assert not vacate.deleted_with
    for name in ("c-m1-lifecycle-shutdown", "c-m1-membership", "c-m1-install"):
        assert "c-m1-vacate" in on_hosts[name].depends_on
        assert on_hosts[name].inputs["triggers"] == [host_key(1)]


@pytest.mark.slow
def test_time_servers_are_arguments_of_the_installation_also_when_there_are_none(on_hosts: Program) -> None:
    served = run({"name": "c", "release": RELEASE, "members": existing("m1"), "time": {"servers": ["ntp.example.org"]}})
    with_servers, without = (program["c-m1-install"].script_arguments for program in (served, on_hosts))
    assert "set -- '' ntp.example.org /opt/etcd/releases/" in with_servers
    assert "set -- '' '' /opt/etcd/releases/" in without
    assert served["c-m1-install"].inputs["logging"] == "stderr"  # for the warning about a server
    assert "c-m1-install" in on_hosts["c-m1-membership"].depends_on


def test_etcd_is_not_uninstalled_from_a_vm(on_vms: Program) -> None:
    assert not [name for name in on_vms if name.endswith("vacate")]


def test_every_connection_pins_the_host_key(on_vms: Program) -> None:
    connections = [one.inputs["connection"]["value"] for one in on_vms.values() if "connection" in one.inputs]
    assert connections
    assert {connection["hostKey"] for connection in connections} == {PUBLIC_KEY.strip()}


@pytest.mark.slow
def test_uploads_and_operations_use_the_same_jump_host() -> None:
    jump = {"address": "198.51.100.9", "port": 2222, "user": "hop", "host_key": host_key(9)}
    members = existing("m1", "m2", "m3")
    members["m3"]["jump"] = jump | {"address": "198.51.100.10"}
    program = run({"name": "c", "release": RELEASE, "members": members, "ssh": STORED_KEY | {"jump": jump}})
    proxies = {
        name: one.inputs["connection"]["value"]["proxy"] for name, one in program.items() if "connection" in one.inputs
    }
    assert {(name[:4], one["host"], one["hostKey"]) for name, one in proxies.items()} == {
        ("c-m1", "198.51.100.9", host_key(9)),
        ("c-m2", "198.51.100.9", host_key(9)),
        ("c-m3", "198.51.100.10", host_key(9)),
    }
    target = json.loads(program["c-rollout"].inputs["stdin"]["value"])
    assert [member["host"]["jump"]["address"] for member in target["members"]] == [
        "198.51.100.9",
        "198.51.100.9",
        "198.51.100.10",
    ]


@pytest.mark.slow
def test_an_address_for_ssh_changes_only_the_connections(on_hosts: Program) -> None:
    members = existing("m1", "m2", "m3")
    members["m2"]["ssh_address"] = "198.51.100.22"
    program = run({"name": "c", "release": RELEASE, "members": members, "ssh": STORED_KEY})
    assert program["c-m2-install"].inputs["connection"]["value"]["host"] == "198.51.100.22"
    target = json.loads(program["c-rollout"].inputs["stdin"]["value"])["members"][1]
    assert (target["address"], target["host"]["address"]) == ("192.0.2.22", "198.51.100.22")
    inputs = [
        {name: json.dumps({**one.inputs, "environment": ""}, sort_keys=True) for name, one in of.items()}
        for of in (program, on_hosts)
    ]
    assert {name: text.replace("198.51.100.22", "192.0.2.22") for name, text in inputs[0].items()} == inputs[1]


@pytest.mark.slow
def test_a_vm_without_a_gateway_and_a_boot_loader_needs_neither(on_vms: Program) -> None:
    previous = run(VIRTUAL | {"members": virtual("m1")}, PREVIOUS)
    assert "routes" not in previous["c-m1-seed"].inputs["networkConfig"]
    assert "kernel" not in on_vms["c-m1-domain"].inputs


def test_data_volumes_are_protected_by_default(on_vms: Program) -> None:
    assert all(on_vms[f"c-m{n}-data"].protect for n in (1, 2, 3))
    assert not on_vms["c-m1-root"].protect
