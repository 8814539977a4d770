"""Clients keep working files and a working endpoint if their hosts, or the ConfigMap, do not take a change."""

import json

import pytest

from tests.helpers.wrapping import one_line
from tests.walk.client_histories import ALL, up, with_clients
from tests.walk.client_hosts import ClientShell, endpoints, kubeadm_config, members_in, working, write_kubeadm_config
from tests.walk.commands import UP, command
from tests.walk.configuration import CLIENT_HOSTS, Hardware
from tests.walk.etcd import settle
from tests.walk.histories import add_m4, cluster, configure, lose_host, rebuild_m1
from tests.walk.script_faults import intercept, once_before, stops


def test_an_api_server_does_not_get_files_that_no_member_accepts_from_its_host(monkeypatch) -> None:
    world = with_clients()
    configure(world, leaf=2)
    before = world.copy()
    intercept(monkeypatch, "client_hosts_try", lambda *_: "tls: certificate is not yet valid")

    failed = command(world, *UP)

    assert "was not changed, because no member accepts a connection from there" in one_line(failed.message)
    assert (failed.code, working(world)) == (1, ALL)
    assert [world.nodes[name].files for name in ("cp1", "cp2")] == [before.nodes[name].files for name in ("cp1", "cp2")]


def test_the_config_map_is_read_again_if_another_program_has_just_changed_it(monkeypatch) -> None:
    world = with_clients()
    add_m4(world)
    conflicts = [json.dumps({"code": 409, "message": "the object has been modified"})]
    intercept(monkeypatch, "client_hosts_kubeadm_config", lambda *_: conflicts.pop() if conflicts else None)

    assert "another program has just changed the ConfigMap" in up(world)
    assert members_in(world, kubeadm_config(world)) == ("m1", "m2", "m3", "m4")


def test_a_run_fails_if_the_api_server_rejects_the_config_map(monkeypatch) -> None:
    world = with_clients()
    add_m4(world)
    forbidden = json.dumps({"code": 403, "message": "configmaps is forbidden"})
    intercept(monkeypatch, "client_hosts_kubeadm_config", lambda *_: forbidden)

    failed = command(world, *UP)

    assert (failed.code, working(world)) == (1, ALL)
    assert "configmaps is forbidden" in one_line(failed.message)


def test_clients_lose_the_endpoint_of_a_vm_before_it_is_rebuilt_and_get_it_back(monkeypatch) -> None:
    world = cluster(vms=Hardware(), clients=CLIENT_HOSTS)
    rebuild_m1(world)
    at_stop = []
    once_before(monkeypatch, "stop", lambda _: at_stop.extend(endpoints(world, one) for one in world.nodes.values()))

    up(world)

    assert at_stop == [("m2", "m3")] * 3
    assert [endpoints(world, node) for node in world.nodes.values()] == [("m1", "m2", "m3")] * 3


@pytest.mark.parametrize("line", [UP, ("leave", "m1")], ids=["up", "leave"])
def test_a_member_does_not_leave_if_an_unreachable_client_has_no_other_endpoint(line: tuple[str, ...]) -> None:
    world = cluster(1, vms=Hardware(), clients=("db1",))
    world.nodes["db1"].power = "silent"
    configure(world, members=cluster(3).configuration.members)
    command(world, *UP)
    assert (len(world.serving), endpoints(world, world.nodes["db1"])) == (3, ("m1",))
    rebuild_m1(world)
    before = stops(world)

    refused = command(world, *line)

    assert (refused.code, stops(world), working(world)) == (3, before, ["db1"])
    assert "m1 cannot leave: db on db1 knows no other member" in one_line(refused.message)


def test_clients_that_may_not_start_again_are_not_restarted_to_drop_an_endpoint() -> None:
    world = cluster(vms=Hardware(), clients=CLIENT_HOSTS)
    world.nodes["db1"].files["client.key"] = "edited"
    world.nodes["cp1"].is_broken = True
    before = world.copy()

    assert command(world, "leave", "m1").code == 0

    assert (world.nodes, working(world)) == (before.nodes, ["cp2", "db1"])


def test_a_config_map_stays_as_it_is_if_new_endpoints_would_change_other_keys() -> None:
    world = with_clients()
    text = kubeadm_config(world).replace("external:", "external: &shared") + "copy: *shared\n"
    write_kubeadm_config(world, text)
    add_m4(world)

    outcome = command(world, *UP)

    assert "is not plain YAML, such as kubeadm writes" in one_line(outcome.message)
    assert kubeadm_config(world) == text


def test_no_other_api_server_is_changed_after_a_host_has_stopped_answering_during_its_update(monkeypatch) -> None:
    world = with_clients()
    add_m4(world)
    before = world.copy()
    write = ClientShell._write

    def write_and_vanish(shell: ClientShell) -> None:
        write(shell)
        shell.node.power = "silent"

    monkeypatch.setattr(ClientShell, "_write", write_and_vanish)

    failed = command(world, *UP)

    assert "The files of apiserver on cp1 may have changed, and were not checked" in one_line(failed.message)
    assert "manifest of the API server does not exist" not in one_line(failed.progress)
    assert (failed.code, world.nodes["cp2"]) == (1, before.nodes["cp2"])


def test_an_update_is_rolled_back_if_the_manifest_disappears(monkeypatch) -> None:
    world = with_clients()
    add_m4(world)
    before = world.copy()
    write = ClientShell._write

    def write_and_lose_manifest(shell: ClientShell) -> None:
        write(shell)
        shell.node.manifest = ""

    monkeypatch.setattr(ClientShell, "_write", write_and_lose_manifest)

    failed = command(world, *UP)

    assert "the manifest of the API server does not exist any more" in one_line(failed.message)
    assert (failed.code, world.nodes["cp1"].manifest) == (1, before.nodes["cp1"].manifest)
    assert world.nodes["cp2"] == before.nodes["cp2"]


def test_an_api_server_that_was_not_restarted_does_not_count_as_trusting_a_new_ca(monkeypatch) -> None:
    world = with_clients()
    configure(world, generation=2)
    before = world.copy()
    intercept(monkeypatch, "client_hosts_restart", lambda *_: "")

    failed = command(world, *UP)

    assert "the kubelet has not restarted the API server" in one_line(failed.message)
    assert (failed.code, working(world)) == (1, ALL)
    assert [node.files for node in world.nodes.values()] == [node.files for node in before.nodes.values()]


def test_a_client_without_its_endpoints_is_not_reloaded_for_a_renewal_while_a_member_is_away() -> None:
    world = with_clients()
    lose_host(world, "m3")
    del world.nodes["db1"].files["endpoints"]
    configure(world, leaf=2, settings="other")  # the members cannot restart without m3
    before = world.copy()

    command(world, *UP)

    assert world.nodes["cp1"].certificate == "1g1 2 apiserver"
    assert (world.nodes["db1"], working(world)) == (before.nodes["db1"], ALL)


def test_a_learner_is_removed_although_an_unreachable_client_has_only_its_endpoint() -> None:
    world = cluster(1, vms=Hardware(), clients=("db1",))
    world.nodes["db1"].power = "silent"
    configure(world, members=cluster(3).configuration.members)
    up(world)
    world.cluster_of("m1").entries["m1"].learner = True  # it was rebuilt, and serves no client yet
    settle(world)

    assert command(world, "leave", "m1").code == 0
    assert list(world.cluster_of("m2").entries) == ["m2", "m3"]


def test_rules_that_are_only_loaded_again_are_not_blamed_for_a_client_that_cannot_connect(monkeypatch) -> None:
    world = with_clients()
    rules = world.machines["m1"].files
    world.machines["m1"].files = rules.replace("m2", "edited")
    once_before(
        monkeypatch, "update_firewall", lambda _: monkeypatch.setattr(ClientShell, "_is_open", lambda *_: False)
    )

    assert "update the firewall" in up(world)
    assert world.machines["m1"].files == rules
