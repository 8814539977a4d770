"""If a health check fails, only the changed member is rolled back, and only if it is unhealthy itself."""

from dataclasses import dataclass

import pytest

from etcd_cluster.advice.errors import NotHealthyError
from etcd_cluster.ssh.script import Script
from tests.helpers.desired_states import desired, file_set
from tests.helpers.runs import run
from tests.helpers.world import World, world


@dataclass
class Unlucky(World):
    """The host of m3 dies after the script `when` has run on any host."""

    when: str = ""

    async def run(self, name: str, script: Script, seconds: float | None = None) -> str:
        output = await super().run(name, script, seconds)
        if script.name == self.when:
            self.machines["m3"].reachable = False
            self.machines["m3"].running, self.machines["m3"].wanted = None, False
        return output


def unlucky(size: int, when: str, release: str = "3.6.16") -> Unlucky:
    """A cluster that is healthy until the script `when`."""
    before = world(size, file_set(release=release))
    place = Unlucky(wanted=before.wanted, machines=before.machines)
    run(place)
    place.when, place.done = when, []
    return place


def test_a_healthy_member_is_not_rolled_back_because_another_host_died() -> None:
    place = unlucky(3, "switch_file_set")
    place.wanted = desired(3, file_set("faster"))
    with pytest.raises(NotHealthyError, match="m3: the host is unreachable"):
        run(place)
    assert [script for script, _ in place.done if script in {"switch_file_set", "rollback"}] == ["switch_file_set"]
    assert place.machines["m2"].current == file_set("faster").id


def test_no_member_restarts_on_a_later_minor_if_a_host_died_during_the_snapshot() -> None:
    place = unlucky(3, "snapshot", "3.5.35")
    place.wanted = desired(3, file_set(release="3.6.16"))
    with pytest.raises(NotHealthyError, match="m3: the host is unreachable"):
        run(place)
    assert "switch_file_set" not in [script for script, _ in place.done]


def test_two_crashing_members_are_changed_one_at_a_time() -> None:
    place = unlucky(5, "")
    for name in ("m2", "m3"):
        place.bad_settings.add((name, "plain"))
        place.machines[name].running = None
    place.wanted = desired(5, file_set("other-port"))
    run(place)
    assert {machine.last_good for machine in place.machines.values()} == {file_set("other-port").id}
