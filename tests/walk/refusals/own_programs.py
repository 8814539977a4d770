"""Refusals of the ways in which a user's own program creates a cluster."""

from collections.abc import Iterator

from tests.walk.histories import cluster, configure
from tests.walk.refusals.case import User, case, new_stack
from tests.walk.world import World

PLAIN = "Cluster('c', **keys)"
BOTH = ("c = Cluster('c', **keys)", "d = Cluster('d', **clusters['d'])")


def add_neighbour(world: World) -> None:
    """Provide the host and the arguments of the cluster d. As in a real `pulumi up`, the preview comes first."""
    world.neighbour, world.checks_previews = new_stack(has_neighbour=True).neighbour, True
    configure(world, has_neighbour=True)


@case("common/spec_with_outputs.py:read_arguments", says="Write the value itself")
def pass_an_output_where_the_preview_needs_the_value(user: User) -> Iterator[World]:
    world = cluster(1, in_program=True)
    user.write_program("Cluster('c', **keys | {'probe': pulumi.Output.from_input(True)})")
    yield world
    user.write_program("Cluster('c', **keys | {'probe': True})")


@case("common/spec_with_outputs.py:_parse_or_refuse", says="Did you mean on_leave?")
def misspell_an_argument(user: User) -> Iterator[World]:
    world = cluster(1, in_program=True)
    user.remove("on_leave")
    user.set("on_laeve", "keep_data")
    yield world
    user.remove("on_laeve")
    user.set("on_leave", "keep_data")


@case("hosts/logins.py:text", says="Give it a value, or remove that argument")
def pass_an_empty_output_as_the_ssh_key(user: User) -> Iterator[World]:
    world = cluster(1, in_program=True)
    user.write_program("Cluster('c', **keys | {'ssh': {'private_key': pulumi.Output.secret(None)}})")
    yield world
    user.write_program(PLAIN)


@case("program.py:refuse_inside_apply", says="Create the cluster outside of apply")
def create_the_cluster_inside_apply(user: User) -> Iterator[World]:
    world = cluster(1, in_program=True)
    user.write_program(f"pulumi.Output.from_input(1).apply(lambda _: {PLAIN})")
    yield world
    user.write_program(PLAIN)


@case("stack_cluster.py:_read_plain_arguments", says="has no resource options, but Cluster has")
def pass_resource_options_to_the_cluster_of_the_stack(user: User) -> Iterator[World]:
    user.write_program("EtcdCluster(opts=pulumi.ResourceOptions(), **keys)")
    yield new_stack(in_program=True)
    user.write_program("Cluster('c', opts=pulumi.ResourceOptions(), **keys)")


@case("stack_cluster.py:_refuse_second_cluster", says="For a second cluster in this stack, use Cluster")
def create_two_clusters_of_the_stack(user: User) -> Iterator[World]:
    world = cluster(1)
    add_neighbour(world)
    user.write_program("EtcdCluster().export()", "EtcdCluster(**clusters['d'])")
    yield world
    user.write_program("EtcdCluster().export()", "Cluster('d', **clusters['d'])")


@case("stack/neighbours.py:add_cluster", says="Give each cluster its own name")
def give_two_clusters_one_name(user: User) -> Iterator[World]:
    world = cluster(1, in_program=True)
    add_neighbour(world)
    user.write_program(PLAIN, "Cluster('d', **clusters['d'] | {'name': 'c'})")
    yield world
    user.write_program(*BOTH)


@case("stack/neighbours.py:refuse_shared_hosts", says="Write another host")
def give_two_clusters_one_host(user: User) -> Iterator[World]:
    world = cluster(1, in_program=True)
    add_neighbour(world)
    user.write_program(PLAIN, "Cluster('d', **clusters['d'] | {'members': keys['members']})")
    yield world
    user.write_program(*BOTH)


@case("program.py:client_for_both", says="Add it to certificates.clients")
def share_a_client_that_does_not_exist(user: User) -> Iterator[World]:
    """Both clusters exist: without a preview, Pulumi would still create those that the program has declared."""
    world = cluster(1, in_program=True, has_neighbour=True)
    world.checks_previews = True
    user.write_program(*BOTH, "c.client_for_both('shared', d)")
    yield world
    user.set("certificates.clients", ["shared"])
