"""A renewal does not end the warning and the alert about a client certificate: its copies still expire."""

from datetime import datetime, timedelta
from typing import Any

import pytest

from etcd_cluster.advice.actions import UP
from etcd_cluster.components.pki import copies
from etcd_cluster.components.pki.removed_clients import record_removed_clients
from etcd_cluster.components.remote.shell_input import readable_input
from etcd_cluster.config.parse import parse
from etcd_cluster.observe.certificates import parse_certificates
from etcd_cluster.state.authorities import Rotation
from etcd_cluster.state.client_copies import COPIES_OUTPUT, expiry_warnings
from etcd_cluster.state.recorded import LastRun
from tests.components.stacks import RELEASE, existing, recorded_state
from tests.helpers.desired_states import desired, with_last_run
from tests.helpers.forged import stranger
from tests.helpers.program import run

FIRST, SECOND, THIRD = (f"{year}-01-01T00:00:00+00:00" for year in (2026, 2027, 2028))
CONFIG = {"name": "c", "release": RELEASE, "members": existing("m1")}
EARLIER_VERSION = {"certificates": {"client-apiserver": FIRST, "client-admin": FIRST}}


def up(last: dict[str, Any], end: str, phase: Rotation | None = None, **certificates: object) -> dict[str, Any]:
    """The outputs after a run in which all clients have certificates with this end."""
    spec = parse(CONFIG | {"certificates": certificates})
    current = dict.fromkeys(spec.certificates.client_names, end)
    last_run, phase = LastRun.parse(last), phase or Rotation()
    recorded = recorded_state(last)
    record_removed_clients(spec, recorded, phase)
    in_use = copies.in_use_after_run(spec, last_run, phase, current)
    return {COPIES_OUTPUT: copies.copies_output(in_use), **recorded.outputs}


def test_every_run_warns_until_the_copies_are_confirmed(capsys: pytest.CaptureFixture[str]) -> None:
    last = up({}, FIRST)
    assert not capsys.readouterr().err
    for _ in range(2):
        last = up(last, SECOND)
        assert last[COPIES_OUTPUT] == {"admin": {"1": SECOND}, "apiserver": {"1": FIRST}}
        assert "etcd-cluster:certificates.copied.apiserver 2027-01-01" in capsys.readouterr().err
    last = up(last, SECOND, copied={"apiserver": "2027-01-01"})
    assert up(last, SECOND)[COPIES_OUTPUT]["apiserver"] == {"1": SECOND}
    assert not capsys.readouterr().err


@pytest.mark.parametrize("day", ["2027-01-01", "2099-01-01"])
def test_a_confirmation_of_another_certificate_does_not_count(day: str) -> None:
    assert up(up({}, SECOND), THIRD, copied={"apiserver": day})[COPIES_OUTPUT]["apiserver"] == {"1": SECOND}


def test_a_date_without_quotes_confirms_although_pulumi_adds_a_time() -> None:
    copied = {"apiserver": "2027-01-01 00:00:00 +0000 UTC"}
    assert up(up({}, FIRST), SECOND, copied=copied)[COPIES_OUTPUT]["apiserver"] == {"1": SECOND}


def test_admin_has_copies_if_it_is_the_client_of_kubernetes() -> None:
    assert up(EARLIER_VERSION, SECOND, clients=[])[COPIES_OUTPUT] == {"admin": {"1": FIRST}}


def test_copies_of_the_previous_authority_count_until_members_refuse_them() -> None:
    signed = up(up({}, FIRST), SECOND, Rotation(generation=2, phase="sign"))
    assert signed[COPIES_OUTPUT]["apiserver"] == {"1": FIRST, "2": SECOND}
    assert up(signed, SECOND, Rotation(generation=2))[COPIES_OUTPUT]["apiserver"] == {"2": SECOND}


def test_copies_still_count_if_their_client_was_removed_and_returns(capsys: pytest.CaptureFixture[str]) -> None:
    last = up({}, FIRST)
    for _ in range(2):  # this list replaces the default, which has apiserver
        last = up(last, FIRST, clients=["calico"])
    assert "apiserver" not in last[COPIES_OUTPUT]
    assert "removed_clients" not in up(last, SECOND, Rotation(generation=2), clients=["calico"])
    assert not capsys.readouterr().err
    last = up(last, SECOND)
    assert (last[COPIES_OUTPUT]["apiserver"], "apiserver" in last["removed_clients"]) == ({"1": FIRST}, False)
    assert "copies of the previous one are valid only until 2026-01-01" in capsys.readouterr().err


@pytest.mark.slow
def test_a_run_records_the_copies_of_a_removed_client() -> None:
    ends = {"calico": {"1": FIRST}}
    program = run(CONFIG, {"pulumi:pulumi:readStackOutputs": {"outputs": {COPIES_OUTPUT: ends}}})
    assert [one.outputs["removed_clients"] for one in program.values() if COPIES_OUTPUT in one.outputs] == [ends]


@pytest.mark.slow
def test_hosts_report_the_date_of_the_copies_and_the_confirmation_changes_only_their_installation() -> None:
    config = CONFIG | {"metrics_textfile": "/var/lib/metrics"}
    outputs = {"pulumi:pulumi:readStackOutputs": {"outputs": EARLIER_VERSION}}
    renewed = run(config, outputs)
    confirmed = run(config | {"certificates": {"copied": {"apiserver": "2027-01-01"}}}, outputs)
    for program, end in ((renewed, FIRST), (confirmed, SECOND)):
        script = readable_input(program["c-m1-install"].shell_input)
        assert f"apiserver={datetime.fromisoformat(end).timestamp():.0f}" in script
    assert renewed["c-rollout"].inputs["stdin"] == confirmed["c-rollout"].inputs["stdin"]


def test_status_warns_before_the_renewal_and_after_it() -> None:
    first, second = map(datetime.fromisoformat, (FIRST, SECOND))
    known = {"clients": {"a": first}, "client_copies": {"a": first}, "renew_clients": timedelta(days=60)}
    before = with_last_run(desired(3), **known)
    due = (first - timedelta(days=60)).timestamp()
    assert expiry_warnings(before, due - 1) == ()
    assert [one.fix[0].actions for one in expiry_warnings(before, due)] == [(UP,)]
    [previous] = expiry_warnings(with_last_run(before, clients={"a": second}), due)
    assert "copies of the previous one are valid only until 2026-01-01" in previous.message


def test_copies_count_again_if_the_hosts_of_their_client_are_added_and_reverted() -> None:
    spec = parse(CONFIG | {"clients": {"apiserver": {"directory": "/etc/x", "hosts": {"m1": {}}}}})
    recorded = recorded_state(up({}, FIRST))
    record_removed_clients(spec, recorded, Rotation())
    with_hosts = {COPIES_OUTPUT: {"admin": {"1": SECOND}, "apiserver": {"1": SECOND}}, **recorded.outputs}
    assert up(with_hosts, SECOND)[COPIES_OUTPUT]["apiserver"] == {"1": FIRST}


def test_copies_expire_with_their_ca_certificate_if_a_company_signs_that_ca_again() -> None:
    previous, signed_again = stranger().certificate, stranger().certificate
    [parsed] = parse_certificates(previous.encode())
    last = LastRun(ca_certificate=previous, client_copies={"apiserver": {"1": "2099-01-01T00:00:00+00:00"}})
    assert copies.with_replaced_ca(last, Rotation(), signer=previous) == last
    assert copies.with_replaced_ca(last, Rotation(generation=2, phase="sign"), signer=signed_again) == last
    ends = copies.with_replaced_ca(last, Rotation(), signer=signed_again).client_copies
    assert ends == {"apiserver": {"1": parsed.expires.isoformat()}}


def test_copies_expire_with_the_issuing_ca_in_their_ca_crt_if_a_company_renews_it() -> None:
    previous, renewed = stranger().certificate, stranger().certificate
    [parsed] = parse_certificates(previous.encode())
    last = LastRun(company_certificates=[previous], client_copies={"apiserver": {"1": "2099-01-01T00:00:00+00:00"}})
    for unchanged in ([previous], [previous, renewed], []):
        assert copies.with_replaced_issuers(last, unchanged) == last
    ends = copies.with_replaced_issuers(last, [renewed]).client_copies
    assert ends == {"apiserver": {"1": parsed.expires.isoformat()}}
