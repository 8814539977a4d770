"""Pulumi commands that would cost a cluster on VMs a member. An ordinary user follows what is printed."""

import json
import re
from collections.abc import Iterator
from ipaddress import ip_address

import pytest

from tests.engine.helpers.workstations import UP, Workstation
from tests.helpers.blocks import printed_blocks
from tests.helpers.wrapping import one_line
from tests.vm.touched import STATUS, cluster_on_vms, follow_commands, run_on

pytestmark = [pytest.mark.vm, pytest.mark.soak]
ETCDCTL = "etcdctl --dial-timeout 120s --command-timeout 120s"  # the VMs are emulated


@pytest.fixture(scope="module")
def user(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Workstation]:
    """Three members with protected volumes. old.json is an export from when m1 was the only one."""
    with cluster_on_vms(tmp_path_factory.mktemp("risky"), hypervisor=6, members=1) as user:
        run_on(user, "m1", f"{ETCDCTL} put greeting hello")
        user.succeed("pulumi stack export --file old.json")
        with user.edited() as config:
            config["machine"]["protect_data"] = True
            config["allow"].append("even_size")
        add_members(user, "m2", "m3")
        yield user


def add_members(user: Workstation, *names: str) -> None:
    with user.edited() as config:
        first = config["members"]["m1"]
        for name in names:
            config["members"][name] = first | {"address": str(ip_address(first["address"]) + int(name[1:]))}
    user.succeed(UP)


def member_ids(user: Workstation) -> dict[str, int]:
    listed = json.loads(run_on(user, "m1", f"{ETCDCTL} member list -w json"))
    return {member["name"]: member["ID"] for member in listed["members"]}


def refusal_of(user: Workstation, command: str) -> str:
    """The output of a command that must fail, and leave the VMs running and the members as they are."""

    def machines_and_members() -> tuple:
        return user.hypervisor.virsh("list"), user.hypervisor.belongings(), member_ids(user)

    before = machines_and_members()
    refused = user.run(command)
    assert refused.code != 0
    assert "Traceback" not in refused.text
    assert machines_and_members() == before
    return refused.text


def follow_pulumi_commands(user: Workstation, output: str, start: str) -> None:
    [block] = printed_blocks(output, start)
    user.succeed(f"export PULUMI_OPTION_YES=true PULUMI_OPTION_SKIP_PREVIEW=true\n{block}")


def assert_healthy(user: Workstation, *names: str) -> None:
    assert f"{len(names)} of {len(names)} members healthy" in user.succeed(STATUS)
    assert sorted(member_ids(user)) == list(names)
    assert "hello" in run_on(user, "m1", f"{ETCDCTL} get greeting")


def test_a_rebuild_with_parallel_1_is_refused_and_works_with_the_printed_value(user: Workstation) -> None:
    before = member_ids(user)
    with user.edited() as config:
        config["members"]["m2"]["rebuild"] = 1
    [option] = re.findall(r"again with (--parallel \d+)", one_line(refusal_of(user, f"{UP} --parallel 1")))
    user.succeed(f"{UP} {option}")
    assert [name for name, member_id in member_ids(user).items() if member_id != before[name]] == ["m2"]
    assert_healthy(user, "m1", "m2", "m3")


def refuse_new_keys(user: Workstation) -> None:
    for key in ("login-key", "m2-host-key", "operator-key"):
        assert f"{key} cannot be replaced" in one_line(refusal_of(user, f"{UP} --replace '**::production-{key}'"))


def refuse_an_old_state_until_the_newer_one_is_imported(user: Workstation) -> None:
    user.succeed("pulumi stack export --file COPY && pulumi stack import --file old.json")
    refusal = refusal_of(user, UP)
    assert "the VM of m2, m3 exists" in one_line(refusal)
    follow_pulumi_commands(user, refusal, "pulumi stack import ")
    assert_healthy(user, "m1", "m2", "m3")


def remove_a_member_only_after_its_volume_is_unprotected(user: Workstation) -> None:
    with user.edited() as config:
        del config["members"]["m3"]
    refusal = refusal_of(user, UP)
    assert "the protected data volume of m3" in one_line(refusal)
    follow_pulumi_commands(user, refusal, "pulumi state unprotect ")
    user.succeed(UP)
    assert_healthy(user, "m1", "m2")
    resources = json.loads(user.succeed("pulumi stack export"))["deployment"]["resources"]
    protected = {one["urn"].rpartition("::")[2] for one in resources if one.get("protect")}
    assert {"production-m1-data", "production-m2-data"} <= protected


def recreate_a_member_that_an_old_state_does_not_have(user: Workstation) -> None:
    user.succeed("pulumi stack import --file old.json")
    refusal = refusal_of(user, UP)
    follow_pulumi_commands(user, refusal, "pulumi config rm ")
    follow_commands(user, refusal)
    assert_healthy(user, "m1")
    assert [name for name in user.hypervisor.belongings() if "-m2-" in name] == []
    add_members(user, "m2")
    assert_healthy(user, "m1", "m2")


def test_new_keys_an_old_state_and_a_protected_volume_are_refused_with_fixes_that_work(user: Workstation) -> None:
    refuse_new_keys(user)
    refuse_an_old_state_until_the_newer_one_is_imported(user)
    remove_a_member_only_after_its_volume_is_unprotected(user)
    recreate_a_member_that_an_old_state_does_not_have(user)
