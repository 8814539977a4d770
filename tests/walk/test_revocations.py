"""What a run has begun to revoke stays revoked, and the output says which keys still work."""

import pytest

from tests.helpers.wrapping import one_line
from tests.walk.administrator import lead_out
from tests.walk.certificates import authorities_in
from tests.walk.commands import STATUS, UP, command
from tests.walk.histories import cluster, configure, killed_when
from tests.walk.program.providers import run_command
from tests.walk.world import World

pytestmark = pytest.mark.slow


def accepting_stolen_key(world: World) -> list[str]:
    trusted = {name: authorities_in(world.machines[name].running.files["client-ca"]) for name in world.serving}
    return [name for name in trusted if "1g1" in trusted[name]]


def killed_revocation(**keys: object) -> World:
    world = cluster(**keys)
    assert command(world, "backup").code == 0
    configure(world, generation=2, revoke=True, company=False)
    return killed_when(lambda later: len(accepting_stolen_key(later)) < 3, world)


def test_the_revert_of_a_revocation_without_the_company_does_not_bring_the_stolen_key_back() -> None:
    world = killed_revocation(company=True)
    configure(world, generation=1, revoke=False, company=True)
    lead_out(world, UP)
    assert (accepting_stolen_key(world), len(world.serving)) == ([], 3)


def test_a_restore_during_a_revocation_starts_no_member_that_accepts_the_stolen_key() -> None:
    world = killed_revocation()
    assert command(world, "restore", "--yes").code == 0
    assert (accepting_stolen_key(world), len(world.serving)) == ([], 3)
    lead_out(world, UP)


def test_status_names_the_members_that_still_accept_the_stolen_key() -> None:
    world = killed_revocation()
    findings = one_line(run_command("status", "--json", "--stack", "s").text) if command(world, *STATUS).code else ""
    assert f"{', '.join(accepting_stolen_key(world))}: clients with a revoked key can still connect" in findings


def test_a_second_revoke_former_names_the_keys_that_work() -> None:
    world = cluster()
    configure(world, generation=2, revoke=True)
    for _ in range(3):
        assert command(world, *UP).code == 0
    configure(world, revoke=False)
    assert command(world, *UP).code == 0
    configure(world, revoke=True)
    refused = one_line(command(world, *UP).message)
    assert "All private keys of generation 2 keep working, and earlier ones are refused" in refused
    configure(world, generation=1, revoke=False)
    assert "would accept a stolen key again" in one_line(command(world, *UP).message)
