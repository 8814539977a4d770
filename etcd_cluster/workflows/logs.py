"""Reads a member's journal."""

from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.stack.diagnostics import warn
from etcd_cluster.state.causes import keep_journal_actions

DISCARDED = "discarded\n"  # printed by logs.sh


async def read_journal(name: str, lines: int, hosts: Hosts) -> str:
    """Return the last `lines` lines of the member's journal. Warn if journald stores nothing."""
    printed = await hosts.run(name, Script("logs", {"LINES_ASKED": str(lines)}))
    if printed.startswith(DISCARDED):
        problem = f"{name}: the journal gets no new lines, because journald has Storage=none"
        warn(problem_with_fix(problem, [fix_option(*keep_journal_actions(name))]))
    return printed.removeprefix(DISCARDED)
