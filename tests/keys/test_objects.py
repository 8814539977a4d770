"""The order in which objects of Kubernetes come back, the races that it leaves, and what a person reads."""

import pytest

from etcd_cluster.keys.differences import Difference, KeyComparison, objects_of, request_size
from etcd_cluster.keys.kubernetes import parse_object_key
from etcd_cluster.keys.metadata import read_metadata
from etcd_cluster.keys.notes import object_notes
from etcd_cluster.keys.order import plan_transactions, writes_of
from etcd_cluster.keys.outcome import KeyOutcome, doomed_keys, is_transient, outcome_lines
from etcd_cluster.keys.races import find_races, takeover_seconds
from etcd_cluster.keys.refusals import refuse_replaced_claims
from etcd_cluster.state.keys import KeyValue
from tests.helpers.kubernetes_objects import ENCRYPTED, below, built_in, custom, field

Objects = dict[str, bytes]

LARGE = field(2, bytes(600_000))
CLAIM = "persistentvolumeclaims/shop/data-db-1"
WEB = {"deployments/shop/web": built_in("Deployment/web"), "replicasets/shop/web": built_in("set", "Deployment/web")}
CHAIN = {
    "ingress/shop/z": built_in("Ingress/z"),
    "example.org/things/shop/b": custom("Thing/b", "Ingress/z"),
    "example.org/things/shop/a": custom("Thing/a", "Thing/b"),
    "secrets/shop/tls": built_in("tls", "Thing/a"),
}


def compared(objects: Objects, live: Objects | None = None) -> KeyComparison:
    comparison = KeyComparison()
    entries = {key: KeyValue(key=key, value=value) for key, value in below("/prod/", live or {}).items()}
    for key, value in sorted(below("/prod/", objects).items()):
        comparison.add(KeyValue(key=key, value=value), entries.get(key), parse_object_key(key, [b"/prod/"]))
    return comparison


def missing(objects: Objects) -> list[Difference]:
    return compared(objects).differences


def turns(objects: Objects) -> dict[str, int]:
    """The number of the transaction of each object, in the order of the writes."""
    numbers = {}
    for number, transaction in enumerate(plan_transactions(missing(objects))):
        writes = writes_of([transaction])
        assert len(writes) <= 128
        assert request_size(writes) <= 1 << 20
        numbers |= {write.key.decode().removeprefix("/prod/"): number for write in writes}
    assert numbers.keys() == objects.keys()
    return numbers


def many(folder: str, count: int, *owners: str) -> Objects:
    return {f"{folder}/shop/{number}": built_in(f"{folder}{number}", *owners) for number in range(count)}


def test_what_controllers_would_create_comes_first_then_owners_and_workloads_last() -> None:
    first = ("namespaces/shop", "serviceaccounts/shop/web", CLAIM, "secrets/shop/db", "roles/shop/web")
    objects = {key: built_in(key) for key in first} | CHAIN | WEB
    assert list(turns(objects)) == list(objects)


@pytest.mark.parametrize("others", range(116, 130))
def test_no_transaction_ends_within_a_family(others: int) -> None:
    keys = ("namespaces/shop", "serviceaccounts/shop/default", "configmaps/shop/kube-root-ca.crt")
    namespace = {key: built_in(key) for key in keys}
    numbers = turns(namespace | many("serviceaccounts", others) | CHAIN | WEB)
    for family in (namespace, CHAIN, WEB):
        assert len({numbers[key] for key in family}) == 1


def test_a_workload_of_the_namespace_itself_still_waits_for_the_claims() -> None:
    objects = {
        "namespaces/shop": built_in("Namespace/shop"),
        CLAIM: built_in("claim"),
        "statefulsets/shop/db": built_in("db", "Namespace/shop"),
    }
    assert list(turns(objects)) == list(objects)


@pytest.mark.parametrize(
    ("objects", "reason"),
    [
        (CHAIN, "chain of owners"),
        ({"roles/shop/a": built_in("Role/a", "Role/b"), "roles/shop/b": built_in("Role/b", "Role/a")}, "chain"),
        (WEB | many("replicasets", 130, "Deployment/web"), "does not fit"),
        (WEB | {"secrets/shop/db": ENCRYPTED}, "is encrypted"),
        (many("roles", 130) | {"secrets/shop/db": ENCRYPTED}, "is encrypted"),
        (
            {
                "persistentvolumes/one": built_in("volume", rest=LARGE),
                CLAIM: built_in("claim", "StatefulSet/db"),
                "statefulsets/shop/db": built_in("StatefulSet/db", rest=LARGE),
            },
            "before the claim data-db-1",
        ),
    ],
)
def test_controllers_must_stop_where_no_order_is_safe(objects: Objects, reason: str) -> None:
    races = find_races(plan_transactions(missing(objects)))
    assert reason in races[b"/prod/leases/kube-system/kube-controller-manager"]


@pytest.mark.parametrize(
    "objects",
    [
        WEB | many("secrets", 300) | {CLAIM: built_in("claim"), "statefulsets/shop/db": built_in("db")},
        {"ingress/shop/z": built_in("Ingress/z")} | many("configmaps", 300, "Ingress/z"),
        {"secrets/shop/db": ENCRYPTED},
    ],
)
def test_controllers_may_run_where_the_order_is_safe(objects: Objects) -> None:
    assert find_races(plan_transactions(missing(objects))) == {}


def test_a_longer_lease_is_watched_longer() -> None:
    values = (built_in("lease", rest=field(2, field(2, 137))), ENCRYPTED)
    assert [takeover_seconds(KeyValue(key=b"", value=value)) for value in values] == [147, 25]


@pytest.mark.parametrize("value", [b"", b"[]", b'{"metadata": 1}', b"k8s\0\xff", built_in("cut")[:-1], ENCRYPTED])
def test_a_damaged_value_has_no_metadata(value: bytes) -> None:
    assert read_metadata(value) is None


def test_a_missing_owner_or_a_begun_deletion_dooms_the_whole_chain() -> None:
    dependents = objects_of(missing({key: value for key, value in CHAIN.items() if key != "ingress/shop/z"}))
    assert (doomed_keys(dependents, ()), doomed_keys(dependents, {"Ingress/z"})) == (list(dependents), [])
    deleting = built_in("Ingress/z", metadata=field(9, field(1, 1_800_000_000)))
    assert len(doomed_keys(objects_of(missing(CHAIN | {"ingress/shop/z": deleting})), ())) == 4
    assert doomed_keys(objects_of(missing(CHAIN | {"ingress/shop/z": ENCRYPTED})), ()) == []


def test_only_what_kubernetes_renews_by_itself_may_vanish() -> None:
    renewed = {
        "configmaps/shop/kube-root-ca.crt": built_in("a"),
        "jobs/shop/expiring": built_in("b", rest=field(2, field(8, 0))),
        "jobs/shop/report-1": built_in("c", "CronJob/report"),
        "persistentvolumeclaims/shop/scratch": built_in("d", "Pod/web"),
    }
    lasting = {key: built_in(key) for key in (CLAIM, "jobs/shop/once", "serviceaccounts/shop/default", "pods/shop/a")}
    assert [one.key for one in missing(renewed | lasting) if is_transient(one)] == list(below("/prod/", renewed))


def test_the_notes_name_jobs_that_run_again_operators_and_an_unchecked_kms_key() -> None:
    complete = field(3, field(1, field(1, "Complete") + field(2, "True")))
    objects = CHAIN | {
        "jobs/shop/done": built_in("a", rest=complete, metadata=field(17, field(1, "kubectl-create"))),
        "jobs/shop/running": built_in("b", metadata=field(17, field(1, "argocd"))),
        "cronjobs/shop/report": built_in("c"),
        "secrets/shop/db": b"k8s:enc:kms:v2:vault:x",
    }
    notes = "\n".join(object_notes(missing(objects), ()))
    assert "skip one:\n  /prod/cronjobs/shop/report\n  /prod/jobs/shop/running\nPause" in notes
    assert "have written the objects: argocd, thing-operator." in notes
    assert "the ID of the KMS key is not checked" in notes
    assert "KMS" not in "".join(object_notes(missing({"secrets/shop/db": ENCRYPTED}), ()))


def test_only_a_claim_with_another_uid_is_refused_and_no_advice_leaves_out_its_neighbour() -> None:
    old = {CLAIM: built_in("old")}
    new = {CLAIM: built_in("new")}
    assert refuse_replaced_claims(compared(old, {CLAIM: built_in("old", rest=LARGE)}).differences) is None
    assert f"--without=/prod/{CLAIM}" in str(refuse_replaced_claims(compared(old, new).differences).error())
    with_tenth = compared(old | {f"{CLAIM}0": built_in("tenth")}, new)
    assert "--without" not in str(refuse_replaced_claims(with_tenth.differences).error())


@pytest.mark.parametrize(("count", "keys", "verb"), [(1, "1 key", "was"), (2, "2 keys", "were")])
def test_the_result_counts_one_key_in_the_singular(count: int, keys: str, verb: str) -> None:
    outcome = KeyOutcome(written=count, losses=dict.fromkeys([b"/a", b"/b"][:count], "vanished"))
    assert list(outcome_lines(outcome, compared({}), overwrites=False))[:4] == [
        f"{keys} {verb} written, and read back.",
        f"The restore is not complete: {keys} {verb} not restored.",
        f"Deleted again ({keys}):",
        "  /a",
    ]


def test_a_claim_that_was_created_during_the_run_gets_no_hint_to_overwrite_it() -> None:
    outcome = KeyOutcome(written=1, losses={f"/prod/{CLAIM}".encode(): "created"})
    text = "\n".join(outcome_lines(outcome, compared({CLAIM: built_in("old")}), overwrites=False))
    assert (CLAIM in text, "delete the new claims" in text, "--overwrite" in text) == (True, True, False)
