"""What an adoption does about kubeadm, units outside of /etc, and the names of users."""

from collections import defaultdict

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.observe.adoption.process import parse_process
from etcd_cluster.plan.findings.findings import findings
from etcd_cluster.state.accounts import Accounts, ObservedAccounts
from etcd_cluster.state.adoption.former_etcd import FormerProcess
from tests.helpers.adoptions import foreign, with_process
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import changed, refusal_message


def test_a_copy_of_the_manifest_is_named_before_the_first_stop() -> None:
    seen, wanted = foreign()
    copy = "/etc/kubernetes/manifests/etcd.yaml.bak"
    assert f"the kubelet also starts etcd from {copy}" in refusal_message(
        with_process(seen, "m1", manifest_copies=(copy,)), wanted
    )


def test_a_run_names_the_members_whose_data_kubeadm_can_delete_and_the_flag() -> None:
    seen, wanted = confirmed(3)
    [warning] = map(str, findings(changed(seen, "m2", reset_directory="/var/lib/etcd"), wanted))
    assert "the data of m2, because it empties /var/lib/etcd" in warning
    assert "--skip-phases=remove-etcd-member" in warning


def process_of(unit: str, drop_ins: str = "") -> FormerProcess:
    shown = f"MainPID=7\nFragmentPath={unit}\nDropInPaths={drop_ins}"
    values = defaultdict(str, pid="7", unit=shown, mounts="/\n/\n/\n/", owner="0:0 root", cgroup="0::/etcd.service")
    return parse_process(values, is_of_stack=False)


@pytest.mark.parametrize("place", ["/usr/lib", "/lib", "/usr/local/lib"])
def test_a_unit_outside_of_etc_moves_away_with_its_own_drop_ins(place: str) -> None:
    unit = f"{place}/systemd/system/etcd.service"
    process = process_of(unit, f"{unit}.d/a.conf {unit}.d/b.conf {place}/systemd/system/service.d/all.conf")
    assert (process.starter, process.files) == ("unit", (f"{unit}.d", unit))


def test_a_drop_in_whose_name_systemctl_quotes_is_found() -> None:
    unit = "/usr/lib/systemd/system/etcd.service"
    assert process_of(unit, f'"{unit}.d/my limits.conf"').files == (f"{unit}.d", unit)


def test_a_generated_unit_is_not_taken_over() -> None:
    assert process_of("/run/systemd/generator/etcd.service").starter == "unknown"


@pytest.mark.parametrize(
    ("user", "problem"),
    [("pg_main", "are not in the configuration: pg_main"), ("system:db", "cannot be clients in the configuration")],
)
def test_only_a_user_with_a_valid_name_has_to_be_written_as_a_client(user: str, problem: str) -> None:
    seen, wanted = foreign()
    observed = ObservedAccounts(is_enabled=True, accounts=Accounts(users={user: ("root",)}))
    assert problem in refusal_message(copy_with(seen, authentication=observed), copy_with(wanted, authentication=True))
