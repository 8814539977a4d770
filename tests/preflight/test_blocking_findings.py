"""Which findings stop a run, for which members, and the error text."""

from etcd_cluster.common.copies import copy_with
from etcd_cluster.preflight.evaluate import all_findings, blocking_errors, preflight_refusal
from etcd_cluster.preflight.facts import GatheredFacts
from tests.helpers.host_facts import bad, facts, look, unreachable, wanted


def stops(seen: GatheredFacts, member: str, existing: tuple[str, ...] = ("m1", "m2", "m3")) -> bool:
    asked = wanted(existing=existing)
    return bool(blocking_errors(all_findings(asked, seen), asked, seen, {member}))


def test_before_a_bootstrap_an_error_on_one_host_stops_all_members() -> None:
    assert stops(look(lacks=("nft",)), "m2")


def test_with_a_running_cluster_an_error_stops_only_its_own_member() -> None:
    seen = look(lacks=("nft",))
    seen = copy_with(seen, hosts={**seen.hosts, "m3": facts("m3", "ours 42")})
    assert stops(seen, "m1")
    assert not stops(seen, "m2")


def test_an_unreachable_host_is_a_finding() -> None:
    [found] = bad(unreachable())
    assert (found.host, found.check, found.level, found.found) == ("m1", "ssh", "error", "the host is unreachable")
    assert "ssh -v root@192.0.2.1 true" in found.fix


def test_after_a_passed_preflight_only_a_rejected_login_stops_a_member() -> None:
    def again(seen: GatheredFacts, member: str) -> bool:
        return bool(blocking_errors(all_findings(wanted(), seen), wanted(), seen, {member}, again=True))

    assert not again(unreachable(), "m1")
    assert again(unreachable(refuses=True), "m1")
    live = unreachable(refuses=True)
    live = copy_with(live, hosts={**live.hosts, "m3": facts("m3", "ours 42")})
    assert again(live, "m1")
    assert not again(live, "m2")


def test_only_the_member_that_gathered_the_facts_prints_the_list() -> None:
    def printed(seen: GatheredFacts, member: str) -> str:
        return str(preflight_refusal(all_findings(wanted(), seen), wanted(), seen, member))

    new = look(lacks=("nft",))
    assert "\nerror on m1 (check: programs):\n" in printed(new, "m1")
    assert printed(new, "m1").endswith("\nThen run the command again.")
    assert "ok on" not in printed(new, "m1")
    assert printed(new, "m2") == "see the errors of the preflight of m1."
    # With a running cluster m1 passes, so m1 does not print the errors of m3.
    live = {"m1": facts("m1", "ours 42"), "m2": facts("m2"), "m3": facts("m3", "foreign 7 /usr/bin/etcd")}
    assert "\nerror on m3 (check: leftovers):\n" in printed(copy_with(new, hosts=live), "m3")


def test_a_new_machine_that_still_boots_stops_only_its_own_member() -> None:
    seen = unreachable()
    seen = copy_with(seen, hosts={"m2": seen.hosts["m2"]})
    assert stops(seen, "m2")
    assert not stops(seen, "m2", existing=())
    assert stops(seen, "m1", existing=())
