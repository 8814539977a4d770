"""Builds clusters with client hosts by hand, and reads what commands did to them."""

from tests.helpers.wrapping import one_line
from tests.walk.client_hosts import working
from tests.walk.commands import UP, command
from tests.walk.configuration import CLIENT_HOSTS
from tests.walk.histories import cluster
from tests.walk.world import World

ALL = list(CLIENT_HOSTS)


def with_clients(size: int = 3) -> World:
    world = cluster(size, clients=CLIENT_HOSTS)
    assert working(world) == ALL
    return world


def up(world: World) -> str:
    """The progress of a run that succeeds."""
    done = command(world, *UP)
    assert done.code == 0, done.message
    return done.progress


def steps(progress: str) -> list[str]:
    texts = [line.partition("s  ")[2] for line in progress.splitlines()]
    verbs = ("update api", "update db", "check ", "remove ", "promote ", "restart ", "stop ", "start api", "open ")
    return [text for text in texts if text.startswith((*verbs, "close ", "replace "))]


def processes(world: World) -> list[int]:
    return [node.process for node in world.nodes.values()]


def status_of(world: World) -> tuple[int, str]:
    done = command(world, "status")
    return done.code, one_line(done.message)
