"""Finds the actions of the fix that a failed Pulumi run has printed. Pulumi gets only their text."""

import re

from etcd_cluster.advice import fixes
from etcd_cluster.advice.actions import AGAIN, Pulumi
from etcd_cluster.advice.errors import OperationError, RefusalError
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.components.stack.review import show_review
from etcd_cluster.plan.preview.preview import Preview, preview
from etcd_cluster.review.review import Review
from etcd_cluster.state.health import health_issues
from tests.helpers.wrapping import one_line
from tests.simulated_pulumi.stack import Result

REFUSALS = ("the change was refused", "was not changed, because hosts belong to another stack")

reviews: list[Review] = []  # those of the run, in their order
_refused_plans: list[RefusalError] = []  # they also have the fixes of the members
_printed: dict[str, fixes.Fix] = {}


def forget() -> None:
    for notes in (reviews, _refused_plans, _printed):
        notes.clear()


def printed_fix(text: str) -> fixes.Fix:
    """Return the first fix in a message of the program."""
    line = one_line(text)
    found = [printed for printed in _printed if printed in line]
    return _printed[min(found, key=lambda printed: (line.index(printed), -len(printed)))] if found else ()


def first_error(result: Result) -> OperationError:
    """Return the first error that the user reads, with the actions of its fix."""
    cause = result.errors[0].__cause__
    if isinstance(cause, OperationError) and (cause.fix or not printed_fix(str(cause))):
        return cause
    text = next((one.text for one in result.messages if one.severity == "ERROR"), str(result.errors[0]))
    if protected := re.search(r'resource "(.*)".*: it is protected', text):  # Pulumi's own error names this command
        target = protected[1] if "replace" in text else "--all"
        return RefusalError(text, fixes.fix_option(Pulumi(arguments=("state", "unprotect", target)), AGAIN))
    if _refused_plans and one_line(_refused_plans[-1].problem) in one_line(text):
        return _refused_plans[-1]
    error = RefusalError("") if any(words in one_line(text) for words in REFUSALS) else OperationError("")
    error.explanation, error.fix = text, printed_fix(text)
    return error


def _fix_text(fix: fixes.Fix, fix_text=fixes.fix_text) -> str:
    if text := fix_text(fix):
        _printed[one_line(text)] = tuple(fix)
    return text


def _preview(seen, desired, *more: object) -> Preview:
    found = preview(seen, desired, *more)
    if found.refusal:
        problem = found.refusal.removesuffix(problem_with_fix("", found.fix)).rstrip()
        _refused_plans.append(RefusalError(problem, *found.fix, issues=health_issues(seen, desired)))
    return found


def _show_review(review: Review) -> None:
    reviews.append(review)
    show_review(review)


WATCHERS = {
    "etcd_cluster.advice.fixes:fix_text": _fix_text,
    "etcd_cluster.components.bridge.probe:preview": _preview,
    "etcd_cluster.components.bridge.probe:show_review": _show_review,
}
