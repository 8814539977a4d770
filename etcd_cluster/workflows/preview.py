"""Runs `pulumi preview`, and collects the reviews that the program writes."""

import json
import tempfile
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from etcd_cluster.advice.errors import InvalidInputError, OperationError, RefusalError
from etcd_cluster.common.names import known_spelling
from etcd_cluster.local.progress import print_progress
from etcd_cluster.local.terminal import is_terminal
from etcd_cluster.review.review import FOLDER_VARIABLE, Review, markdown_block, markdown_text
from etcd_cluster.stack.export import export_stack
from etcd_cluster.stack.pulumi_cli import pulumi_failure, run_pulumi
from etcd_cluster.stack.unreadable import unreadable_error


@dataclass(frozen=True, kw_only=True)
class StackReview:
    """The reviews of a stack's clusters, with Pulumi's warnings, errors and resource counts."""

    stack: str
    reviews: Sequence[Review]
    warnings: Sequence[str]
    errors: Sequence[str]
    resources: Mapping[str, int]  # the number of resources per operation

    @property
    def text(self) -> str:
        """The review as plain text for a terminal."""
        parts = [f"warning: {warning}" for warning in self.warnings]
        parts += [review.text for review in self.reviews]
        parts += [review.caution_text for review in self.reviews if review.cautions]
        parts += [f"error: {error}" for error in self.errors]
        return "\n\n".join(parts) or f"the stack {self.stack} has no cluster"

    @property
    def as_json(self) -> dict[str, object]:
        """The review as JSON values."""
        return {
            "stack": self.stack,
            "clusters": [review.as_json for review in self.reviews],
            "warnings": self.warnings,
            "errors": self.errors,
            "resources": self.resources,
        }

    @property
    def markdown(self) -> str:
        """The review as Markdown for a pull request."""
        parts = [f"### Stack {markdown_text(self.stack)}"]
        if self.warnings:
            parts += ["**Warnings**", *map(markdown_block, self.warnings)]
        if counts := ", ".join(f"{count} {kind}" for kind, count in self.resources.items()):
            parts.append(f"Resources of Pulumi: {counts}")
        parts += [review.markdown for review in self.reviews]
        if self.errors:
            parts += ["**The preview has failed**", *map(markdown_block, self.errors)]
        return "\n\n".join(parts) + "\n"


def review_stack(stack: str, cluster: str) -> tuple[StackReview, int]:
    """Run `pulumi preview`. Return its review of `cluster` (empty: all), and an exit code."""
    if is_terminal():
        # Check a typed passphrase against the state first. If the stack file has no salt, a preview
        # would record a mistyped passphrase as the new one.
        export_stack(stack, secrets=True)
    print_progress(f"running 'pulumi preview' for {stack}")
    with tempfile.TemporaryDirectory() as folder:
        variables = {FOLDER_VARIABLE: folder, "PULUMI_ENABLE_STREAMING_JSON_PREVIEW": "false"}
        process = run_pulumi("preview", "--json", stack=stack, variables=variables)
        reviews = [Review.parse(file.read_text()) for file in sorted(Path(folder).iterdir())]
    try:
        printed = json.loads(process.stdout)
    except ValueError:
        raise unreadable_error(f"the stack {stack}", process.stderr) from None
    diagnostics = printed.get("diagnostics", ())
    errors = _messages(diagnostics, "error")
    if process.returncode != 0 and not errors:
        errors = [pulumi_failure(process.stderr).evidence]
    result = StackReview(
        stack=stack,
        reviews=reviews if errors else _chosen(reviews, stack, cluster),
        warnings=_messages(diagnostics, "warning"),
        errors=errors,
        resources=printed.get("changeSummary", {}),
    )
    code = 0
    if process.returncode != 0:
        is_refused = any(review.refusal for review in reviews)
        code = RefusalError.exit_code if is_refused else OperationError.exit_code
    return result, code


def _messages(diagnostics: Sequence[Mapping[str, str]], severity: str) -> list[str]:
    messages = [one.get("message", "") for one in diagnostics if one.get("severity") == severity]
    return list(dict.fromkeys(text.strip().removeprefix(f"{severity}: ") for text in messages))


def _chosen(reviews: Sequence[Review], stack: str, cluster: str) -> Sequence[Review]:
    if not cluster:
        return reviews
    names = [review.cluster for review in reviews]
    name = known_spelling(cluster, names)
    if name not in names:
        raise InvalidInputError(
            f"{stack} has no cluster {name}. Use one of these names: {', '.join(names)}"
        )
    return [reviews[names.index(name)]]
