"""Refusals of edits of the stack's configuration, and of the operator's machine."""

import re
from collections.abc import Iterator
from hashlib import sha256
from pathlib import Path

from etcd_cluster.components.engine import sdk
from etcd_cluster.components.hosts import departures, installed
from etcd_cluster.stack import version
from tests.walk.commands import UP
from tests.walk.configuration import Declared, Hardware
from tests.walk.histories import cluster, configure, killed_when, previewed
from tests.walk.laws import DESTROY
from tests.walk.program.stack_file import KEY
from tests.walk.refusals.case import User, case, new_stack, run
from tests.walk.world import World


@case("stack/review.py:show_review", says="only one minor version at a time")
def skip_a_minor_release(user: User) -> Iterator[World]:
    world = cluster(1, version="3.5.40")
    configure(world, version="3.7.3")
    yield world
    user.lead_out()


@case("stack/applied.py:refuse_fixed_keys", says="cannot change in a running cluster")
def change_a_port(user: User) -> Iterator[World]:
    world = cluster(1)
    user.set("ports.client", 2479)
    yield world
    user.follow(0)


@case("stack/recorded_state.py:_refuse_other_name", says="Restore the name")
def rename_the_cluster(user: User) -> Iterator[World]:
    world = cluster(1)
    user.set("name", "renamed")
    yield world
    user.set("name", "c")


@case("stack/lost_file.py:refuse_lost_file", says="Set each of these secrets again")
def lose_the_stack_file(user: User) -> Iterator[World]:
    world = cluster(1)
    user.edit(dict.clear)
    yield world
    *set_keys, set_secrets, _preview = user.refusal.fix[-1].actions  # without a copy of the file
    for action in set_keys:
        user.do(action)
    assert set_secrets.text.endswith(": ssh.private_key, clients.other.password")
    user.set("ssh.private_key", KEY)
    user.set("clients.other.password", "secret")
    assert "restart" not in previewed(world)


@case(
    "cluster/promotion.py:check_changes",
    "cluster/promotion.py:_stack_outputs",
    "engine/stack_state.py:_read_outputs",
    says="write the reason into promotion.override",
)
def promote_from_a_stack_that_does_not_exist(user: User) -> Iterator[World]:
    world = cluster(1)
    user.set("promotion.from", "staging")
    configure(world, settings="faster")
    yield world
    user.set("promotion.override", "staging is not created yet")


@case("clients/enforcement.py:_refuse_without_authentication", says="would keep access to all keys")
def remove_a_client_without_authentication(user: User) -> Iterator[World]:
    world = cluster(1)
    configure(world, other_client="")
    yield world
    user.lead_out()


@case("clients/enforcement.py:_refuse_taken_names", says="a removed client had this name")
def reuse_the_name_of_a_removed_client(user: User) -> Iterator[World]:
    world = cluster(1, authentication=True)
    configure(world, other_client="")
    run(world, *UP)
    configure(world, other_client="read")
    yield world
    user.lead_out()


@case("clients/enforcement.py:_refuse_without_compaction", says="cannot compact")
def limit_an_api_server_without_compaction(user: User) -> Iterator[World]:
    world = cluster(1, authentication=True)
    user.remove("settings.auto_compaction")
    user.set("clients.apiserver.access.write", ["/registry/"])
    yield world
    user.follow(1)


@case("stack/applied.py:refuse_new_limits", says="Write /oth/ in `clients.new.access`")
def limit_a_client_to_a_prefix_without_a_slash(user: User) -> Iterator[World]:
    world = cluster(1, authentication=True)
    user.set("clients.new.access.read", ["/oth"])
    yield world
    user.set("clients.new.access.read", ["/oth/"])


@case("hosts/departures.py:check", says="host_key is not a key of this host")
def write_a_wrong_host_key(user: User) -> Iterator[World]:
    world = cluster(1)
    configure(world, members=(Declared("m1", key=2),))
    yield world
    user.lead_out()


@case("hosts/departures.py:_require_known_cluster", says="with the previous hosts")
def replace_a_host_after_an_interrupted_destroy(user: User) -> Iterator[World]:
    """This also needs a run that cannot leave a note for its commands."""
    world = killed_when(lambda now: not now.stack.members["m1"].membership, cluster(1), DESTROY)
    user.patch.setattr(departures, "is_cluster_kept", lambda _: False)
    user.line, previous = (*UP, "--skip-preview"), world.configuration
    world.configuration = previous.with_member(Declared("m1", key=2))
    yield world
    world.configuration = previous


@case("hosts/permanent_keys.py:refuse", says="the members would keep the previous key")
def replace_the_ssh_key(user: User) -> Iterator[World]:
    world = cluster(1)
    [key] = (one for one in world.stack.pulumi.resources if one.name == "c-operator-key")
    user.line, world.checks_previews = (*UP, "--replace", key.urn), True
    yield world
    user.lead_out()


@case("hosts/parallelism.py:_refuse_blocked_run", says="too low to replace a machine")
def replace_a_vm_with_one_operation_at_a_time(user: User) -> Iterator[World]:
    world = cluster(1, vms=Hardware())
    configure(world, vms=Hardware(memory=2))
    user.patch.setattr(sdk, "parallel_operations", lambda: 1)  # the simulated engine has no --parallel
    yield world
    [advised] = re.findall(r"again\s+with\s+--parallel\s+(\d+)", user.refusal.message)
    user.patch.setattr(sdk, "parallel_operations", lambda: int(advised))


@case("stack/protection.py:record_version", says="or later")
def run_an_earlier_version(user: User) -> Iterator[World]:
    world = cluster(1)
    user.patch.setattr(version, "VERSION", "0.1.0")
    yield world
    [advised] = re.findall(r"Install\s+etcd-cluster\s+(\S+)", user.refusal.message)
    user.patch.setattr(version, "VERSION", advised)


@case("hosts/installed.py:refuse_csh", says="usermod --shell /bin/bash root", is_late=True)
def change_the_login_shell_to_tcsh(user: User) -> Iterator[World]:
    world, check = cluster(1), installed.login_shell_error
    configure(world, settings="faster")
    with user.patch.context() as patch:  # every simulated host has bash
        patch.setattr(installed, "login_shell_error", lambda _, login: check("/usr/bin/tcsh", login))
        yield world


@case(
    "members/release.py:_artifact",
    "artifacts/artifacts.py:unpack_for_hosts",
    says="configure an intact file and its checksum",
)
def configure_an_archive_that_is_corrupt(user: User) -> Iterator[World]:
    world, content = cluster(1), b"BZh9 and nothing else"
    Path("restic.bz2").write_bytes(content)
    user.set("backup.restic", {"archive": "restic.bz2", "sha256": sha256(content).hexdigest()})
    yield world
    user.edits.clear()  # the simulation uploads nothing, so the intact file is the one from before


@case("remote/commands.py:refuse", says="unset SSH_AUTH_SOCK", is_late=True)
def keep_the_variable_of_a_stopped_ssh_agent(user: User) -> Iterator[World]:
    user.patch.setenv("SSH_AUTH_SOCK", "no-agent")
    yield new_stack()
    user.patch.delenv("SSH_AUTH_SOCK")


@case("common/private_files.py:explained_errors", says="Check its permissions and the free space", is_late=True)
def block_the_directory_of_the_client_files(user: User) -> Iterator[World]:
    """A file is in the way, because permissions do not stop root."""
    world = cluster(1)
    Path("elsewhere").mkdir()
    user.patch.chdir("elsewhere")  # the first run can have written its files
    Path(".clients").touch()
    yield world
    Path(".clients").unlink()
