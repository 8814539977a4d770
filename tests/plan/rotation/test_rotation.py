"""The phases of a rotation of the authorities: every order of runs, failures and changes of the configuration."""

from itertools import product

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.plan.rotation.phases import describe_phase, next_phase
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.authorities import Plane, Rotation, Trust

PLANES: tuple[Plane, ...] = ("peer", "client")
FIRST, REFUSED = Rotation(), ("192.0.2.9: certificate signed by unknown authority",)
PASSED = {"accepted": ("192.0.2.8",)}
RESULTS = (PASSED, PASSED | {"refused": REFUSED}, {})  # of a check; the last one is of version 0.2.0


def states() -> list[tuple[Rotation, Rotation]]:
    """Every last completed phase, and each phase that can follow it."""
    found: dict[tuple[Rotation, Rotation], None] = {}
    waiting = [FIRST]
    while waiting:
        last = waiting.pop()
        for generation, revoked in product(range(1, 4), (False, True)):
            now = next_phase(last, generation, revoked=revoked)
            if isinstance(now, Refusal) or now.attempt > 2 or (last, now) in found:
                continue
            found[last, now] = None
            waiting += [copy_with(now, **result) for result in RESULTS] if now.phase == "check" else [now]
    return list(found)


def trusts(one: Trust, other: Trust) -> bool:
    """Whether a member with the first bundles accepts the certificates of the second member."""
    return other.signs in one.trusted


def test_members_of_two_phases_always_accept_each_other() -> None:
    """A run can be killed between any two members."""
    for last, now in states():
        before, after = last.trust("peer"), now.trust("peer")
        assert trusts(before, after), (last, now)
        assert trusts(after, before), (last, now)
        for one in (before, after):
            assert trusts(one, one)


def test_clients_have_time_for_their_new_files_unless_a_key_was_stolen() -> None:
    """A client with the files of the last phase can connect to members of this phase, until the search for it ended."""
    for last, now in states():
        if not now.revoked and now.phase != "done":
            assert trusts(now.trust("client"), last.trust("client")), (last, now)
        if now.revoked:
            assert now.trust("client") == Trust(signs=now.generation, trusted=(now.generation,))


def test_no_edit_after_a_revoking_run_makes_members_trust_the_revoked_authority_again() -> None:
    """That run may have failed, so that its phase is not recorded as completed."""
    for last, begun in states():
        for completed, generation, revoked in product((last, begun), range(1, 4), (False, True)):
            now = next_phase(completed, generation, revoked=revoked, revoked_before=begun.generation * begun.revoked)
            if begun.revoked and isinstance(now, Rotation):
                assert min(now.trust("client").trusted) >= begun.generation, (completed, begun, now)


def test_the_previous_authority_is_dropped_only_after_a_search_that_found_no_client() -> None:
    for last in {last for last, _ in states() if not last.revoked}:
        now = next_phase(last, last.generation, revoked=False)
        assert isinstance(now, Rotation)
        if now.phase == "done" != last.phase:
            assert last.phase == "check"
            assert not last.refused
            assert last.accepted is not None
            assert next_phase(last, last.generation, revoked=False, new_clients=True) == Rotation(
                generation=last.generation, phase="check", attempt=last.attempt + 1
            )


def test_the_key_for_stolen_keys_also_ends_a_search_that_found_clients() -> None:
    found = Rotation(generation=2, phase="check", attempt=1, refused=REFUSED)
    assert next_phase(found, 2, revoked=True) == Rotation(generation=2, revoked=True)


@pytest.mark.parametrize("revoked", [False, True])
def test_runs_without_another_change_finish_the_renewal(revoked: bool) -> None:
    last, phases = FIRST, []
    while not phases or last.phase != "done":
        last = next_phase(last, 2, revoked=revoked)
        assert isinstance(last, Rotation)
        phases.append(last.phase)
        last = copy_with(last, **PASSED)
    assert phases == (["trust", "sign", "done"] if revoked else ["trust", "sign", "check", "done"])
    assert last.generations == (2,)


def test_a_revoked_authority_is_not_trusted_again_if_revoke_former_is_removed_too_early() -> None:
    for phase in ("trust", "sign"):
        now = next_phase(Rotation(generation=2, phase=phase, revoked=True), 2, revoked=False)
        assert isinstance(now, Rotation)
        assert now.trust("client") == Trust(signs=2, trusted=(2,))
        assert now.phase == {"trust": "sign", "sign": "done"}[phase]


def test_a_search_that_found_clients_runs_again() -> None:
    found = Rotation(generation=2, phase="check", attempt=1, refused=REFUSED)
    again = next_phase(found, 2, revoked=False)
    assert again == Rotation(generation=2, phase="check", attempt=2), "Pulumi needs another input to run it again"


@pytest.mark.parametrize(
    ("last", "generation", "possible"),
    [
        (FIRST, 3, {"keep them": 1, "replace them": 2}),
        (Rotation(generation=2), 1, {"keep them": 2, "replace them": 3}),
        (Rotation(generation=2, phase="trust"), 3, {"continue the rotation": 2, "cancel it": 1}),
        (Rotation(generation=2, phase="sign"), 1, {"finish the rotation": 2}),
        (Rotation(generation=2, phase="check"), 3, {"finish the rotation": 2}),
    ],
)
def test_another_generation_is_refused_with_the_possible_ones(last: Rotation, generation: int, possible) -> None:
    refused = next_phase(last, generation, revoked=False)
    assert isinstance(refused, Refusal)
    reasons = {"done": "the CAs have", "trust": "generation 1 is being replaced by"}
    reason = reasons.get(last.phase, "certificates are already signed by")
    assert refused.problem.endswith(f"{generation} is not possible, because {reason} generation {last.generation}.")
    for option, (purpose, value) in zip(refused.fix, possible.items(), strict=True):
        assert str(option).startswith(f"If you want to {purpose}, ")
        assert f"etcd-cluster:certificates.authority.generation {value} &&" in str(option)
        assert isinstance(next_phase(last, value, revoked=False), Rotation)


def test_a_renewal_can_be_cancelled_before_certificates_are_signed() -> None:
    assert next_phase(Rotation(generation=2, phase="trust"), 1, revoked=False) == FIRST


def test_every_phase_is_described_and_names_both_generations() -> None:
    for last, now in states():
        message = describe_phase(last, now, "10m")
        assert bool(message) == (now.phase != "done" or last.phase != "done")
        assert not message or "generation 2" in message or "generation 3" in message or "cancelled" in message


def test_every_run_that_gives_clients_new_certificates_or_restarts_members_says_so() -> None:
    for last, now in states():
        message = describe_phase(last, now, "10m")
        before, after = last.trust("client"), now.trust("client")
        assert ("give every client its new files" in message) == (after.signs > before.signs and now.phase != "done")
        restarts = (before.trusted, last.trust("peer").trusted) != (after.trusted, now.trust("peer").trusted)
        assert (" restarts " in message.replace("No member restarts", "")) == restarts or now.phase == "check"
