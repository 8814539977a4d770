"""Prints the review of a preview, or hands it to `etcd-cluster preview`."""

import os
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

import pulumi

from etcd_cluster.components.engine import messages
from etcd_cluster.config.errors import InvalidConfigError
from etcd_cluster.review.changes import Changes
from etcd_cluster.review.review import FOLDER_VARIABLE, Review


def show_review(review: Review) -> None:
    """Print a change summary, or save it for `etcd-cluster preview`. Raise RunError if refused."""
    if folder := os.environ.get(FOLDER_VARIABLE):
        Path(folder, review.cluster).write_text(review.stored())
        if review.refusal:
            raise messages.run_error(f"the change of {review.cluster} is refused")
    elif review.refusal:
        raise messages.run_error(review.text)
    elif review.changes or review.remarks or review.plan:
        log = messages.warn if review.is_warning else messages.inform
        log(review.text)
        if review.cautions:
            messages.warn(review.caution_text)


@contextmanager
def reviewed_refusals(cluster: str, read_changes: Callable[[], Changes]) -> Iterator[None]:
    """Pass a RunError from this context to `etcd-cluster preview`, if in use, and still fail."""
    try:
        yield
    except pulumi.RunError as error:
        is_unreadable = isinstance(error.__context__, InvalidConfigError)
        if os.environ.get(FOLDER_VARIABLE) and not is_unreadable:
            state = f"{cluster}: its health was not checked"
            refusal = error.refusal if isinstance(error, messages.RefusedRunError) else str(error)
            review = Review(cluster=cluster, state=state, refusal=refusal)
            show_review(review.with_changes(read_changes(), ()))
        raise
