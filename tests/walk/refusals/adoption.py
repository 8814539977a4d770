"""Refusals of an adoption, and of hosts that belong to another stack."""

from collections.abc import Iterator

from tests.walk.commands import UP
from tests.walk.configuration import Declared, Hardware
from tests.walk.events import lose_state
from tests.walk.histories import cluster, configure
from tests.walk.refusals.case import User, case, run
from tests.walk.world import World


def to_adopt(**keys: object) -> World:
    world = cluster(1, **keys)
    cluster_id = world.stack.cluster_id
    lose_state(world)
    configure(world, adopt=cluster_id)
    return world


def adopted(**keys: object) -> World:
    world = to_adopt(**keys)
    run(world, *UP)
    return world


@case("adoption/adoption.py:_refuse_configuration", says="write these members with kind ssh")
def adopt_members_of_kind_libvirt(_: User) -> Iterator[World]:
    world = to_adopt()
    configure(world, vms=Hardware())
    yield world
    configure(world, vms=None)


@case("adoption/adoption.py:_refuse_other_generation", says="still trust the CAs of the adopted cluster")
def rotate_the_adopted_cas(user: User) -> Iterator[World]:
    world = adopted()
    configure(world, generation=2)
    yield world
    user.follow(1)


@case("adoption/adoption.py:_refuse_other_cluster", says="this stack has a cluster already")
def adopt_a_second_cluster(user: User) -> Iterator[World]:
    world = cluster(1)
    configure(world, adopt="abcdef0123456789")
    yield world
    user.lead_out()


@case("adoption/adoption.py:_refuse_new_members", says="m2 cannot join")
def add_a_member_before_the_certificates_are_replaced(user: User) -> Iterator[World]:
    world = adopted()
    world.configuration = world.configuration.with_member(Declared("m2"))
    yield world
    user.lead_out()


@case("adoption/look.py:look", says="these hosts have another one")
def adopt_with_a_wrong_cluster_id(user: User) -> Iterator[World]:
    world = to_adopt()
    configure(world, adopt="abcdef0123456789")
    yield world
    user.lead_out()


@case("adoption/look.py:check_names", says="add it to members.m1.names")
def drop_a_name_of_the_adopted_certificates(_: User) -> Iterator[World]:
    world = adopted(domain="a")
    configure(world, domain="", replace=True)
    yield world
    configure(world, kept_domain="a")


@case(
    "hosts/ownership.py:_check_hosts",
    "hosts/ownership.py:_refuse_write",
    says="another stack",
    is_late=True,
)
def use_the_host_of_a_lost_stack_without_a_probe(user: User) -> Iterator[World]:
    world = cluster(1)
    lose_state(world)
    configure(world, probe=False)
    yield world
    user.lead_out()
