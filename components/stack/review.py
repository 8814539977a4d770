"""Prints the review of a preview, or hands it to `etcd-cluster preview`."""

import os
from pathlib import Path

import pulumi

from etcd_cluster.operations.review.review import FOLDER_VARIABLE, Review


def show_review(review: Review) -> None:
    """RunError if the change is refused."""
    if folder := os.environ.get(FOLDER_VARIABLE):
        Path(folder, review.cluster).write_text(review.stored())
        if review.refusal:
            raise pulumi.RunError(f"the change of {review.cluster} is refused")
    elif review.refusal:
        raise pulumi.RunError(review.text)
    elif review.changes or review.remarks or review.steps:
        log = pulumi.log.warn if review.is_warning else pulumi.log.info
        log(review.text)
        if review.cautions:
            pulumi.log.warn(review.caution_text)
