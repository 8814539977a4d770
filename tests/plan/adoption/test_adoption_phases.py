"""An adopted cluster gets the certificates of its stack, and keeps the settings that matter."""

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.etcd.settings import Settings
from etcd_cluster.observe.adoption.process import options_in_arguments, options_in_file, options_in_variables
from etcd_cluster.plan.adoption.phases import next_adoption_phase
from etcd_cluster.plan.adoption.settings import differing_settings, lowered_limits
from etcd_cluster.state.authorities import Rotation

TRUST = Rotation(phase="trust", adopted=True)
PASSED = Rotation(phase="check", adopted=True, attempt=1, accepted=())
FAILED = copy_with(PASSED, refused=("10.0.0.9",))
SIGN = Rotation(phase="sign", adopted=True)


@pytest.mark.parametrize("last", [TRUST, PASSED, FAILED, SIGN], ids=str)
def test_without_the_consent_every_run_has_the_first_phase(last: Rotation) -> None:
    assert next_adoption_phase(last, replace=False, revoked=True) == TRUST


@pytest.mark.parametrize(
    ("last", "more", "phase"),
    [
        (TRUST, {}, "check"),
        (FAILED, {}, "check"),
        (PASSED, {"new_clients": True}, "check"),
        (PASSED, {}, "sign"),
        (FAILED, {"revoked": True}, "sign"),
        (SIGN, {}, "done"),
    ],
)
def test_members_get_new_certificates_only_after_a_check_has_passed(last: Rotation, more: dict, phase: str) -> None:
    assert next_adoption_phase(last, replace=True, **{"revoked": False, **more}).phase == phase


def test_revoked_clients_are_not_trusted_again_but_peers_are_until_the_end() -> None:
    revoked = next_adoption_phase(TRUST, replace=True, revoked=True)
    assert (revoked.trusts_adopted("client"), revoked.trusts_adopted("peer")) == (False, True)
    assert next_adoption_phase(revoked, replace=False, revoked=False) == Rotation()


def test_flags_variables_and_a_file_give_the_same_options() -> None:
    options = {"name": "a b", "peer-cert-allowed-cn": "x", "enable-v2": "true", "max-wals": "9"}
    flags = ["--name", "a b", "--enable-v2", "-peer-cert-allowed-cn=x", "--max-wals", "9", ""]
    variables = ["ETCD_NAME=a b", "ETCD_PEER_CERT_ALLOWED_CN=x", "ETCD_ENABLE_V2=true", "ETCD_MAX_WALS=9", ""]
    file = "name: a b\nenable-v2: true\nmax-wals: 9\npeer-transport-security:\n  allowed-cn: x\n"
    assert options_in_arguments(flags) == options_in_variables(variables) == options_in_file(file) == options


def test_a_negative_number_is_a_value_and_no_flag() -> None:
    assert options_in_arguments(["--quota-backend-bytes", "-1"]) == {"quota-backend-bytes": "-1"}


def test_only_settings_that_differ_are_named_and_0_is_the_default_of_etcd() -> None:
    options = {
        "election-timeout": "5000",
        "heartbeat-interval": "100",
        "quota-backend-bytes": "0",
        "auto-compaction-retention": "8",
        "experimental-watch-progress-notify-interval": "5s",
    }
    assert differing_settings(options, Settings()) == {
        "election_timeout": "5000ms",
        "auto_compaction": {"mode": "periodic", "retention": "8h"},
        "watch_progress_notify_interval": "5s",
    }


def test_a_limit_is_too_low_also_if_the_former_etcd_has_its_default() -> None:
    settings = Settings.model_validate_json('{"quota": "1GiB", "max_txn_ops": 500}')
    assert lowered_limits({"max-request-bytes": str(4 << 20), "max-txn-ops": "256"}, settings) == {
        "quota": "2GiB",
        "max_request_bytes": "4MiB",
    }
