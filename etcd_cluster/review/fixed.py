"""Refuses edits of keys that cannot change in a running cluster."""

from etcd_cluster.advice.actions import UP, SetKey
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.invocation import manual_page
from etcd_cluster.etcd.effects import Effect
from etcd_cluster.review.changes import Changes, shown_text

# Some edits of these keys are harmless. Their components compare them with recorded resources.
CHECKED_ELSEWHERE = (("adopt",), ("members",), ("hypervisors",))


def fixed_keys_refusal(changes: Changes) -> str:
    """Return the refusal text and its fix if an immutable key was edited, otherwise ""."""
    edits = [
        edit
        for edit in changes.edits
        if Effect.FIXED in edit.marks(Effect) and not edit.is_below(*CHECKED_ELSEWHERE)
    ]
    if not edits:
        return ""
    keys = " and ".join(edit.key for edit in edits)
    problem = (
        f"{keys} cannot change in a running cluster, because members and clients use the "
        "previous value."
    )
    set_back = [SetKey(key=edit.place, value=shown_text(edit.place, edit.before)) for edit in edits]
    note = (
        "For another value, create a new cluster, and restore a snapshot of this one there "
        f"({manual_page('recovery')})."
    )
    return problem_with_fix(problem, (fix_option(*set_back, UP, note=note),))
