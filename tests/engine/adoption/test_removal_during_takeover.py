"""A member is removed from the configuration after a run was killed in its takeover, which was the last."""

from pathlib import Path

import pytest

from tests.engine.conftest import Machines, made
from tests.engine.helpers import adoption_clusters as former
from tests.engine.helpers.members import etcdctl, named, set_members, voters, wait_until
from tests.engine.helpers.stack import Stack, kill_tree

pytestmark = [pytest.mark.soak, pytest.mark.usefixtures("the_lab")]
STAGE = "/opt/etcd/former/stage"
RUNS_WITH_OUR_UNIT = "test -e /opt/etcd/identity.json && pgrep -u etcd -x etcd"


def kill_up_in_the_last_takeover(stack: Stack, machines: Machines) -> str:
    """Return the member whose new etcd runs, but has not passed the health check."""
    names, shared = former.addresses(machines), former.shared_folder(machines)
    for name in names:
        watch = f"until {RUNS_WITH_OUR_UNIT}; do sleep 0.1; done; touch {former.SHARED}/{name}.started"
        machines.run(name, f"systemd-run sh -c '{watch}'")
    process = stack.start("up", "--yes", "--skip-preview")
    try:
        wait_until("all takeovers", lambda: all((shared / f"{name}.started").exists() for name in names), 300)
    finally:
        kill_tree(process)
    stack.run("cancel", "--yes")
    [last] = (name for name in names if machines.run(name, f"cat {STAGE}").startswith("begun "))
    return last


def test_the_member_leaves_and_the_adoption_ends(tmp_path: Path) -> None:
    with made("halfway") as machines:
        former.set_up_by_hand(machines)
        cluster_id, _ = former.former_members(machines)
        without = ["gateway", "election-timeout", "initial-election-tick-advance"]
        config = {"adopt": cluster_id, "adopt_without": without, "settings": {"quota": "3GiB"}}
        stack = former.new_stack("adoption-halfway", machines, tmp_path, allow=["even_size"], **config)
        removed = kill_up_in_the_last_takeover(stack, machines)
        staying = sorted(former.addresses(machines).keys() - {removed})
        set_members(stack, machines, named(*staying))
        stack.up()
        assert (stack.output("cluster_id"), voters(machines, staying[0])) == (cluster_id, staying)
        assert etcdctl(machines, staying[0], "get before")["count"] == 1
        assert machines.attempt(removed, "pgrep -x etcd").returncode == 1
        stack.pulumi("preview", "--expect-no-changes")
        stack.forget()
