"""The authorities, certificates and trust bundles that the program registers in each phase of a rotation."""

import json
from typing import Any

import pulumi
import pytest
from cryptography import x509

from etcd_cluster.components.cluster.phase import RolloutResult, phase_after_run
from etcd_cluster.components.pki.authority import authority_name
from etcd_cluster.components.pki.certificates import bundle
from etcd_cluster.components.pki.pki import expiry_warning
from etcd_cluster.components.stack.recorded_keys import KEY
from etcd_cluster.config.parse import parse
from etcd_cluster.config.values import configured_values
from etcd_cluster.environments.edits import configuration_record
from etcd_cluster.plan.rotation.phases import refuse_idle_revocation
from etcd_cluster.state.authorities import Rotation, RotationPhases
from tests.components.stacks import RELEASE, existing
from tests.helpers.forged import forged, stranger
from tests.helpers.program import Program, run

LEAF = "tls:index/locallySignedCert:LocallySignedCert"


def program(
    generation: int = 2, last: dict[str, Any] | None = None, keys: dict | None = None, **outputs: dict[str, Any]
) -> Program:
    """The program of a stack with a cluster, whose last completed phase is this one."""
    config = {
        "name": "c",
        "release": RELEASE,
        "members": existing("m1"),
        "certificates": {"authority": {"generation": generation}},
    }
    known = {"cluster_id": "c1"} | ({"authorities": last} if last else {})
    return run(config | (keys or {}), {"pulumi:pulumi:readStackOutputs": {"outputs": known}, **outputs})


def authorities(found: Program) -> set[str]:
    return {name.partition("authority-")[2].partition("-")[0] for name in found if "-peer-authority-" in name}


def rollout(found: Program) -> dict[str, Any]:
    return json.loads(found["c-rollout"].inputs["stdin"]["value"])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("last", "phase", "generations"),
    [
        (None, "trust", {"g1", "g2"}),
        ({"generation": 2.0, "phase": "trust"}, "sign", {"g1", "g2"}),
        ({"generation": 2, "phase": "sign"}, "check", {"g1", "g2"}),
        ({"generation": 2, "phase": "check", "attempt": 1, "refused": []}, "check", {"g1", "g2"}),  # of version 0.2.0
        ({"generation": 2, "phase": "check", "attempt": 1, "refused": [], "accepted": []}, "", {"g2"}),
        ({"generation": 2, "phase": "done"}, "", {"g2"}),
    ],
)
def test_each_run_does_the_phase_after_the_last_completed_one(
    last: dict[str, Any] | None, phase: str, generations: set[str]
) -> None:
    found = program(last=last)
    assert authorities(found) == generations
    assert (rollout(found).get("renewal") or {"phase": ""})["phase"] == phase
    assert "renewal" not in json.loads(found["c-m1-membership"].inputs["stdin"]["value"])


@pytest.mark.slow
def test_a_chain_to_the_previous_authority_exists_only_while_clients_may_need_it() -> None:
    chains = [
        [name for name in program(last={"generation": 2, "phase": phase}) if name.endswith("-chain")]
        for phase in ("trust", "sign", "done")
    ]
    assert chains == [["c-client-authority-g2-chain"], ["c-client-authority-g2-chain"], []]


@pytest.mark.slow
@pytest.mark.parametrize(("last", "ending"), [(None, "-key"), ({"generation": 2, "phase": "trust"}, "-key-g2")])
def test_keys_are_other_resources_as_soon_as_another_generation_signs(last: dict[str, Any] | None, ending: str) -> None:
    owners = (
        "c-client-admin",
        "c-client-apiserver",
        *(f"c-m1-credentials-{one}" for one in ("server", "peer", "tools")),
    )
    keys = {name for name, one in program(last=last).items() if one.type == KEY and one.parent in owners}
    assert keys == {f"{owner}{ending}" for owner in owners}


@pytest.mark.slow
def test_a_new_cluster_begins_with_the_configured_generation() -> None:
    config = {"name": "c", "release": RELEASE, "members": existing("m1")}
    found = run(config | {"certificates": {"authority": {"generation": 3}}})
    assert authorities(found) == {"g3"}


@pytest.mark.slow
def test_a_rotation_cannot_be_cancelled_after_an_interrupted_run_has_signed_certificates() -> None:
    last, read = {"generation": 2, "phase": "trust"}, "pulumi:pulumi:readStackResourceOutputs"
    for generation in (1, 2):
        signer = {"peer": stranger(authority_name("c", "peer", generation))}
        leaf = {"type": LEAF, "outputs": {"certPem": forged(signer, "192.0.2.1", "peer")["peer.crt"]}}
        state = {read: {"outputs": {"urn::c-m1-credentials-peer-certificate": leaf}}}
        if generation == 1:
            assert authorities(program(1, last, **state)) == {"g1"}
        else:
            with pytest.raises(AssertionError, match="certificates are already signed by generation 2"):
                program(1, last, **state)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("begun", "phase"),
    [
        ({"generation": 2.0, "phase": "trust"}, "sign"),
        ({"generation": 2, "phase": "sign"}, "sign"),
        (None, "trust"),
        ({"generation": 2, "phase": "trust", "attempt": 1}, "trust"),
    ],
)
def test_members_trust_both_authorities_again_after_an_unfinished_run_that_cancelled_the_rotation(
    begun: dict[str, Any] | None, phase: str
) -> None:
    """In the third case the last run has begun to cancel it, in the fourth one to trust both again."""
    pki = {"type": "etcd:pki:Pki", "outputs": {"renewal": begun} if begun else {}}
    state = {"pulumi:pulumi:readStackResourceOutputs": {"outputs": {"urn::c-pki": pki}}}
    rotation = rollout(program(last={"generation": 2, "phase": "trust"}, **state))["renewal"]
    assert (rotation["phase"], rotation["attempt"]) == (phase, int(phase == "trust"))


@pytest.mark.slow
def test_a_run_that_may_pause_in_the_last_phase_keeps_the_previous_authorities() -> None:
    paused = {"members": existing("m1", "m2", "m3"), "pause_after": 1}
    passed = {"generation": 2, "phase": "check", "attempt": 1, "refused": [], "accepted": []}
    assert authorities(program(last=passed, keys=paused)) == {"g1", "g2"}
    assert authorities(program(last={"generation": 2, "phase": "done"}, keys=paused)) == {"g2"}


@pytest.mark.slow
def test_a_revocation_that_a_failed_run_has_begun_is_not_reverted() -> None:
    pki = {"type": "etcd:pki:Pki", "outputs": {"renewal": {"generation": 2, "phase": "trust", "revoked": True}}}
    state = {"pulumi:pulumi:readStackResourceOutputs": {"outputs": {"urn::c-pki": pki}}}
    assert rollout(program(**state))["renewal"]["revoked"]
    with pytest.raises(AssertionError, match="has begun to revoke"):
        program(1, **state)


@pytest.mark.parametrize("result", [{"applied": False}, {"waiting": ["m2"]}, {}])
def test_an_incomplete_phase_is_not_recorded(result: dict[str, Any]) -> None:
    """The last case is a search for clients that did not take place."""
    last = Rotation(generation=2, phase="sign")
    assert phase_after_run(last, Rotation(generation=2, phase="check", attempt=1), RolloutResult(**result)) == last


def test_a_completed_phase_is_recorded_with_the_clients_that_it_found() -> None:
    now = Rotation(generation=2, phase="check", attempt=1)
    assert phase_after_run(Rotation(), now, RolloutResult(refused=["192.0.2.9: x"])).refused == ("192.0.2.9: x",)
    assert phase_after_run(Rotation(), now, RolloutResult(refused=[], accepted=[])).has_passed_check
    assert not phase_after_run(Rotation(), now, RolloutResult(refused=[])).has_passed_check, (
        "a rollout of version 0.2.0"
    )
    assert phase_after_run(Rotation(), Rotation(generation=2, phase="trust"), RolloutResult()).phase == "trust"


@pytest.mark.parametrize("end", ["", "\n", "\n\n", " \r\n"])
def test_a_bundle_has_every_certificate_whatever_its_last_characters_are(end: str) -> None:
    """etcd stops reading at the first line that it does not understand, and then refuses every client."""
    pems = [stranger().certificate.strip() + end for _ in range(2)]
    joined = bundle(pems)
    assert "-----END CERTIFICATE-----\n-----BEGIN CERTIFICATE-----\n" in joined
    assert joined.endswith("-----END CERTIFICATE-----\n")
    assert len(x509.load_pem_x509_certificates(joined.encode())) == 2
    assert bundle(pems[:1]) == pems[0], "another text restarts every member"


def test_a_bundle_does_not_need_a_certificate_that_a_run_with_other_targets_has_left_out() -> None:
    assert bundle(["previous\n", None]) == "previous\n"
    with pytest.raises(pulumi.RunError, match="Run 'pulumi up' without --target first"):
        bundle([None])


def test_the_warning_before_an_authority_expires_names_the_next_generation() -> None:
    soon = expiry_warning("peer", "2036-01-01T00:00:00Z", 2, outlived=True)
    assert "the peer CA expires on 2036-01-01" in soon
    assert "certificates.authority.generation 2 &&\n  pulumi up" in soon
    assert "also stop working on this date" in soon
    assert "also stop working" not in expiry_warning("peer", "2036-01-01T00:00:00Z", 2, outlived=False)


@pytest.mark.slow
def test_a_run_that_adds_revoke_former_without_a_new_generation_is_refused() -> None:
    revoking = {"certificates": {"authority": {"generation": 2, "revoke_former": "now"}}}
    assert rollout(program(keys=revoking))["revokes_clients"]
    applied = configuration_record(
        configured_values(parse({"name": "c", "release": RELEASE, "members": existing("m1")}))
    )
    last = {"cluster_id": "c1", "authorities": {"generation": 2}, "applied_configuration": applied}
    with pytest.raises(AssertionError, match=r"(?s)revokes nothing, because generation 2\s+stays in use.*generation 3"):
        program(keys=revoking, **{"pulumi:pulumi:readStackOutputs": {"outputs": last}})


@pytest.mark.parametrize(
    ("now", "generation", "cause"),
    [
        (Rotation(), 2, "your company has not signed the CAs of generation 2 yet"),
        (Rotation(phase="trust", adopted=True), 1, "`adopted_certificates` keeps the former CAs"),
    ],
)
def test_a_revocation_that_would_wait_says_for_what(now: Rotation, generation: int, cause: str) -> None:
    assert cause in refuse_idle_revocation(RotationPhases(completed=now, now=now), generation).problem


def test_a_revocation_that_has_skipped_a_member_fails() -> None:
    revoking = Rotation(generation=2, phase="trust", revoked=True)
    with pytest.raises(pulumi.RunError, match="the revocation cannot finish without m2"):
        phase_after_run(Rotation(), revoking, RolloutResult(left_out=["m2"]))
