"""Two API servers and a plain client follow their cluster. Each command also passes the laws of the walk."""

import json
import re
from collections.abc import Callable

import pytest

from tests.helpers.bounds import KILL_STEP
from tests.walk.certificates import authorities_in
from tests.walk.client_histories import ALL, processes, status_of, steps, up, with_clients
from tests.walk.client_hosts import MANIFEST, endpoints, kubeadm_config, members_in, url, working, write_kubeadm_config
from tests.walk.commands import KILLED, STATUS, UP, command
from tests.walk.configuration import CLIENT_HOSTS, Configuration, Declared
from tests.walk.etcd import settle
from tests.walk.events import lose_state
from tests.walk.histories import (
    add_m4,
    assert_leads_out,
    cluster,
    configure,
    delete_data,
    killed_when,
    lose_host,
    previewed,
    rebuild_m1,
    reinstall_and_write_key,
    remove_m1,
)
from tests.walk.program.company import root_certificate
from tests.walk.world import Machine, World

RESTORE = ("restore", "--yes", "--from", "m1")


def known_members(world: World) -> set[tuple[str, ...]]:
    return {endpoints(world, node) for node in world.nodes.values()}


def test_a_second_run_changes_nothing() -> None:
    world = with_clients()
    before = world.copy()
    assert steps(up(world)) == []
    assert world.nodes == before.nodes
    assert command(world, *STATUS).code == 0


def test_a_renewal_restarts_no_api_server_and_reloads_a_plain_client() -> None:
    world = with_clients()
    configure(world, leaf=2)
    assert steps(up(world)) == [
        "update apiserver on cp1 (client.crt)",
        "update apiserver on cp2 (client.crt)",
        "update db on db1 with a reload (client.crt)",
    ]
    assert processes(world) == [1, 1, 2]


def test_a_rotation_restarts_each_api_server_twice() -> None:
    world = with_clients()
    configure(world, generation=2)
    for phase in ("trust", "sign", "check", "done"):
        up(world)
        assert (world.stack.completed.phase, working(world)) == (phase, ALL)
    assert processes(world)[:2] == [3, 3]
    assert {authorities_in(node.loaded[0]) for node in world.nodes.values()} == {("1g2",)}


def test_a_new_member_reaches_clients_after_it_votes_and_a_removed_one_leaves_them_before_it_stops() -> None:
    world = with_clients()
    add_m4(world)
    remove_m1(world)
    progress = up(world)
    assert steps(progress)[:6] == [
        "promote m4 to a voter",
        "update apiserver on cp1 with a restart (endpoints with m4 and without m1)",
        "update apiserver on cp2 with a restart (endpoints with m4 and without m1)",
        "update db on db1 with a reload (endpoints with m4 and without m1)",
        "remove m1 (it is not in the configuration)",
        "stop m1",
    ]
    assert members_in(world, kubeadm_config(world)) == ("m2", "m3", "m4")
    assert "edit configmap" not in progress


def test_a_healthy_member_that_is_rebuilt_leaves_the_clients_first_and_returns_to_them() -> None:
    world = with_clients()
    rebuild_m1(world)
    done = [step for step in steps(up(world)) if "cp1" in step or step.startswith(("remove m", "promote"))]
    assert done == [
        "update apiserver on cp1 with a restart (endpoints without m1)",
        "remove m1 (its `rebuild` has changed)",
        "promote m1 to a voter",
        "update apiserver on cp1 with a restart (endpoints with m1)",
    ]


@pytest.mark.parametrize("fault", ["power", "is_broken"])
def test_no_client_delays_or_blocks_the_repair_of_a_member(fault: str) -> None:
    world = with_clients()
    setattr(world.nodes["cp1"], fault, "silent")
    delete_data(world)
    assert not [step for step in steps(up(world)) if " on " in step]
    assert world.serving == ["m1", "m2", "m3"]


def test_a_check_that_fails_brings_the_previous_files_back_and_ends_the_run() -> None:
    world = with_clients()
    before = world.copy()
    world.nodes["cp1"].is_broken = True
    configure(world, generation=2)
    failed = command(world, *UP)
    assert "apiserver on cp1: after clients.apiserver.timeout, 2 s: the API server is not ready" in failed.message
    assert "the log of process 2\nWith the previous files" in failed.message, "the log is from before the rollback"
    assert "etcd-cluster:clients.apiserver.timeout 120s" in failed.message
    assert [node.files for node in world.nodes.values()] == [node.files for node in before.nodes.values()]
    assert processes(world)[1:] == processes(before)[1:]
    assert_leads_out(world)


def test_the_last_ready_api_server_gets_a_renewal_but_no_restart() -> None:
    world = with_clients()
    world.nodes["cp2"].power = "lost"
    add_m4(world)
    configure(world, leaf=2)
    progress = up(world)
    assert "apiserver on cp1: it needs a restart for its CAs, name or endpoints, but it is the last" in progress
    assert (world.nodes["cp1"].process, world.nodes["cp1"].certificate) == (1, "1g1 2 apiserver")
    assert_leads_out(world)


def test_the_only_api_server_is_restarted() -> None:
    world = cluster(clients=("cp1",))
    add_m4(world)
    up(world)
    assert world.nodes["cp1"].loaded[1] == ("m1", "m2", "m3", "m4")


def test_an_unreachable_client_stops_a_rotation_before_done_unless_it_is_revoked() -> None:
    world = with_clients()
    world.nodes["db1"].power = "silent"
    configure(world, generation=2)
    progress = [up(world) for _ in range(5)][-1]
    assert (world.stack.completed.phase, working(world)) == ("check", ALL)
    assert "the check has not started" in progress
    assert steps(progress) == []
    assert_leads_out(world)
    configure(world, revoke=True)
    up(world)
    assert (world.stack.completed.phase, working(world)) == ("done", ["cp1", "cp2"])


def test_with_a_revoked_authority_clients_get_their_files_after_the_members() -> None:
    world = with_clients()
    configure(world, generation=2, revoke=True)
    assert [step.split()[0] for step in steps(up(world))] == ["restart"] * 3 + ["update"] * 3
    assert working(world) == ALL


def test_a_member_that_leaves_in_the_run_that_revokes_takes_only_its_endpoint() -> None:
    world = with_clients()
    remove_m1(world)
    configure(world, generation=2, revoke=True)
    assert steps(up(world))[0] == "update apiserver on cp1 with a restart (endpoints without m1)"
    assert working(world) == ALL


def test_an_api_server_whose_file_was_deleted_is_not_restarted_before_it_gets_the_file() -> None:
    world = with_clients()
    del world.nodes["cp2"].files["ca.crt"]
    rebuild_m1(world)
    assert [step for step in steps(up(world)) if "cp2" in step] == [
        "update apiserver on cp2 with a restart (ca.crt, endpoints without m1)",
        "update apiserver on cp2 with a restart (endpoints with m1)",
    ]


@pytest.mark.parametrize("options", [(), ("--skip-preview",)])
@pytest.mark.parametrize("change", [remove_m1, rebuild_m1])
def test_a_member_cannot_leave_if_an_unreachable_client_knows_no_other(
    change: Callable[[World], None], options: tuple[str, ...]
) -> None:
    world = with_clients(1)
    world.nodes["db1"].power = "silent"
    configure(world, members=tuple(map(Declared, ("m1", "m2", "m3"))))
    assert "db on db1: the host is unreachable" in up(world)
    change(world)
    assert "m1 cannot leave: db on db1 knows no other member" in command(world, *UP, *options).message
    assert "m1" in world.serving
    assert_leads_out(world)


def test_clients_get_a_renewal_while_the_host_of_a_member_is_away() -> None:
    world = with_clients()
    lose_host(world, "m3")
    configure(world, leaf=2)
    assert command(world, *UP).code == 0
    assert {node.certificate for node in world.nodes.values()} == {"1g1 2 apiserver", "1g1 2 db"}


def test_an_api_server_of_another_etcd_is_switched_only_to_the_cluster_that_is_named() -> None:
    world = World(Configuration((Declared("m1"),), clients=("cp1",)))
    node = world.nodes["cp1"]
    node.files, node.manifest = {"ca.crt": root_certificate()}, MANIFEST.format(url("m1"))
    for other in ("", "abc"):
        configure(world, switch_to=other)
        progress = up(world)
        assert f"etcd-cluster:clients.apiserver.switch_to {world.stack.cluster_id}" in progress
        assert command(world, *RESTORE, "--again").code == 0
        assert (node.process, node.record) == (0, "")
    configure(world, switch_to=re.search(r"switch_to (\w+)", command(world, "status").message.replace("\n", " "))[1])
    up(world)
    assert working(world) == ["cp1"]
    assert "clients.apiserver.switch_to is still set" in command(world, "status").message
    configure(world, switch_to="")
    up(world)
    assert "switch_to" not in command(world, "status").message


def test_the_clients_of_a_lost_stack_do_not_get_its_new_empty_cluster() -> None:
    world = with_clients()
    before = world.copy()
    lose_state(world)
    world.machines = {name: Machine() for name in world.machines}
    assert "apiserver on cp1: it uses another etcd" in up(world)
    assert world.nodes == before.nodes


def test_after_an_adoption_the_clients_follow_through_all_phases() -> None:
    world = with_clients()
    cluster_id = world.stack.cluster_id
    lose_state(world)
    configure(world, adopt=cluster_id, replace=True)
    for phase in ("trust", "check", "sign", "done"):
        up(world)
        assert (world.stack.completed.phase, working(world)) == (phase, ALL)
    assert {authorities_in(node.loaded[0]) for node in world.nodes.values()} == {("2g1",)}


def test_a_restore_stops_the_api_servers_and_starts_them_without_the_lost_member() -> None:
    world = with_clients()
    lose_host(world, "m3")
    done = command(world, *RESTORE, "--lost", "m3", "--json")
    assert [step.split(" on ")[0] for step in steps(done.progress)] == [
        "close the client port and stop etcd",
        "stop apiserver",
        "replace the data of m1, m2, and keep the previous data next to it",
        "start apiserver",
        "open the client port",
        "update db",
    ]
    assert "API servers: apiserver on cp1, apiserver on cp2 stop now" in done.progress
    assert (known_members(world), working(world)) == ({("m1", "m2")}, ALL)
    assert json.loads(done.message)["api_servers"]["apiserver on cp2"] == {"ready": True, "problem": ""}


def killed_restore() -> World:
    world = with_clients()
    for changes in range(99):
        copy = world.copy()
        command(copy, *RESTORE, killed_after=changes)
        if copy.nodes["cp2"].is_stopped:
            return copy
    raise AssertionError("no API server is stopped")


@pytest.mark.parametrize("ending", [("restore",), ("restore", "--abort")])
def test_both_ends_of_a_restore_start_the_api_servers_also_if_they_left_the_configuration(ending: tuple[str]) -> None:
    world = killed_restore()
    configure(world, clients=())
    assert command(world, *UP, "--skip-preview").code == 3
    assert "These API servers are ready again: apiserver on cp1, apiserver on cp2" in command(world, *ending).message
    assert working(world) == ALL


def test_an_api_server_that_the_end_of_a_restore_has_not_reached_is_started_by_the_next_run() -> None:
    world = killed_restore()
    world.nodes["cp2"].power = "silent"
    assert "These hosts are unreachable: apiserver on cp2" in command(world, "restore").message
    world.nodes["cp2"].power = "on"
    assert steps(up(world)) == ["start apiserver on cp2"]
    assert working(world) == ALL


@pytest.mark.parametrize("change", [remove_m1, rebuild_m1])
def test_a_client_with_a_revoked_certificate_does_not_stop_a_member_from_leaving_for_ever(
    change: Callable[[World], None],
) -> None:
    world = with_clients()
    configure(world, generation=2, revoke=True)
    world = killed_when(lambda later: working(later) == ["cp1"], world)
    change(world)
    assert_leads_out(world)


def test_api_servers_that_a_lost_stack_has_stopped_start_when_they_switch_to_the_new_cluster() -> None:
    world = killed_restore()
    lose_state(world)
    assert_leads_out(world)


def test_a_restore_fails_if_no_api_server_becomes_ready() -> None:
    world = with_clients()
    world.nodes["cp1"].is_broken = world.nodes["cp2"].is_broken = True
    done = command(world, *RESTORE)
    assert done.code == 1
    assert "apiserver on cp1 was started, but is not ready" in done.message


def rotate(world: World) -> None:
    configure(world, generation=2)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("change", "line"), [(rotate, UP), (remove_m1, UP), (rebuild_m1, UP), (lambda _: None, RESTORE)]
)
def test_a_run_that_is_killed_anywhere_is_finished(change: Callable[[World], None], line: tuple[str, ...]) -> None:
    first = with_clients()
    change(first)
    for changes in range(0, 99, KILL_STEP):
        world = first.copy()
        if command(world, *line, killed_after=changes).code != KILLED:
            break
        assert_leads_out(world)
    assert changes > 12


def test_a_client_that_has_lost_its_endpoints_is_not_reloaded_for_a_certificate_alone() -> None:
    world = with_clients()
    del world.nodes["db1"].files["endpoints"]
    lose_host(world, "m3")
    configure(world, leaf=2)
    command(world, *UP)
    assert "db1" in working(world)


def test_a_member_stays_until_the_new_endpoints_of_a_killed_run_have_passed_their_check() -> None:
    world = with_clients()
    remove_m1(world)
    world = killed_when(lambda later: "m1" not in endpoints(later, later.nodes["db1"]), world)
    configure(world, check="false")
    assert "has its previous files again" in command(world, *UP).message
    assert "m1" in world.serving


def with_snapshot_before_m4() -> World:
    world = with_clients()
    old = kubeadm_config(world)
    add_m4(world)
    up(world)
    write_kubeadm_config(world, old)
    return world


def test_status_reports_an_outdated_config_map_and_up_repairs_it_without_a_restart() -> None:
    world = with_snapshot_before_m4()
    before = processes(world)
    code, message = status_of(world)
    assert (code, message.count("kubeadm-config: OUTDATED (endpoints with m4)")) == (4, 1)
    up(world)
    code, message = status_of(world)
    assert (code, message.count("kubeadm-config: current"), processes(world)) == (0, 1, before)


def test_a_restore_gives_the_config_map_of_the_snapshot_the_members_that_are_left() -> None:
    world = with_snapshot_before_m4()
    lose_host(world, "m3")
    assert "edit configmap" not in command(world, *RESTORE, "--lost", "m3").message
    assert members_in(world, kubeadm_config(world)) == ("m1", "m2", "m4")


def test_the_run_that_starts_the_api_servers_after_a_restore_also_updates_the_config_map() -> None:
    world = with_snapshot_before_m4()
    for node in (world.nodes["cp1"], world.nodes["cp2"]):
        node.is_stopped, node.loaded, node.slow_answers = True, None, 1
    up(world)
    assert "m4" in members_in(world, kubeadm_config(world))


def test_without_the_key_each_command_prints_the_lines_and_none_writes_the_config_map() -> None:
    world = cluster(clients=CLIENT_HOSTS, update_kubeadm_config=False)
    before = kubeadm_config(world)
    add_m4(world)
    for message in (up(world), command(world, *RESTORE).message, status_of(world)[1]):
        assert "this ConfigMap is outdated (endpoints with m4)" in message
        assert f'"{url("m4")}"]' in message
    assert (status_of(world)[0], kubeadm_config(world)) == (4, before)
    assert_leads_out(world)


def test_a_config_map_that_was_not_read_is_named_after_a_change_and_after_a_restore() -> None:
    world = with_clients()
    write_kubeadm_config(world, "")
    add_m4(world)
    for message in (up(world), command(world, *RESTORE).message):
        assert message.count("The ConfigMap kubeadm-config was not checked") == 1


@pytest.mark.parametrize(("updates", "code"), [(True, 4), (False, 0)])
def test_a_config_map_that_cannot_be_read_is_a_problem_only_with_the_key(updates: bool, code: int) -> None:
    world = cluster(clients=CLIENT_HOSTS, update_kubeadm_config=updates)
    write_kubeadm_config(world, "[")
    assert "kubeadm-config: not checked (it has no valid ClusterConfiguration)" in status_of(world)[1]
    assert status_of(world)[0] == code


def test_the_config_map_follows_also_if_the_last_api_server_cannot_restart() -> None:
    world = with_clients()
    world.nodes["cp2"].power = "lost"
    remove_m1(world)
    up(world)
    assert members_in(world, kubeadm_config(world)) == ("m2", "m3")


def test_before_an_adoption_no_client_is_said_to_use_another_etcd_and_after_it_etcd_is_external() -> None:
    world = with_clients()
    write_kubeadm_config(world, "etcd:\n  local: {}\n")
    cluster_id = world.stack.cluster_id
    lose_state(world)
    assert command(world, *UP).code == 3
    warned = previewed(world)
    configure(world, adopt=cluster_id)
    warned += previewed(world) + up(world)
    assert "another etcd" not in warned
    assert "local" not in kubeadm_config(world)
    assert members_in(world, kubeadm_config(world)) == ("m1", "m2", "m3")


def with_mount_of_ssl(world: World, pki: str) -> None:
    for node in (world.nodes["cp1"], world.nodes["cp2"]):
        node.manifest = node.manifest.replace("/pki", "/ssl").replace("apiserver-etcd-client", "node")
        node.pki = pki


def test_in_the_layout_of_kubespray_flags_and_config_map_get_the_paths_that_the_pod_sees() -> None:
    world = with_clients()
    with_mount_of_ssl(world, "/etc/kubernetes/ssl")
    up(world)
    for text in (world.nodes["cp1"].manifest, kubeadm_config(world)):
        assert "/etc/kubernetes/ssl/apiserver-etcd-client.key" in text
    assert (working(world), status_of(world)[0]) == (ALL, 0)


def test_a_pod_that_does_not_mount_the_files_is_not_restarted() -> None:
    world = with_clients()
    with_mount_of_ssl(world, "/etc/kubernetes/pki")
    add_m4(world)
    assert "Add a hostPath volume for the directory /etc/kubernetes/pki" in up(world)
    assert processes(world)[:2] == [1, 1]


def test_a_copy_of_a_manifest_is_named_by_status_and_before_a_restore_stops_anything() -> None:
    world = with_clients()
    world.nodes["cp2"].has_copy = True
    refused = command(world, *RESTORE)
    for message in (refused.message, status_of(world)[1]):
        assert "apiserver on cp2: the kubelet can also start the API server from /etc/kubernetes/manifests/" in message
    assert (refused.code, working(world)) == (3, ALL)
    assert "stop now" not in refused.progress
    assert_leads_out(world)


def test_a_copy_that_is_made_during_a_restore_is_named_before_the_data_are_replaced() -> None:
    world = killed_restore()
    world.nodes["cp2"].has_copy, world.nodes["cp2"].is_stopped = True, False
    assert "kube-apiserver.yaml.bak" in command(world, "restore").message
    assert_leads_out(world)


def test_a_node_with_a_copy_of_its_manifest_gets_a_renewal_but_no_other_flags() -> None:
    world = with_clients()
    world.nodes["cp1"].has_copy = True
    add_m4(world)
    configure(world, leaf=2)
    assert "kube-apiserver.yaml.bak" in up(world)
    assert (world.nodes["cp1"].process, world.nodes["cp1"].certificate) == (1, "1g1 2 apiserver")
    assert_leads_out(world)


def test_converge_gives_clients_the_endpoint_of_a_voter_whose_new_host_key_is_not_recorded_yet() -> None:
    world = with_clients()
    world.nodes["db1"].files.clear()
    reinstall_and_write_key(world, "m1")
    settle(world)
    assert "m1: the host has another SSH host key" in command(world, "converge").message
    assert known_members(world) == {("m1", "m2", "m3")}
    assert_leads_out(world)
