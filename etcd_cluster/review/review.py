"""Renders the preview of one cluster as text, JSON or Markdown."""

import json
import re
from collections.abc import Iterator, Sequence
from dataclasses import asdict, dataclass, replace
from typing import Any, Self

from etcd_cluster.advice.problems import REFUSED, failure_text
from etcd_cluster.common.text_layout import paragraphs, wrap_for_pulumi, wrap_line, wrap_text
from etcd_cluster.plan.preview.plan_text import NOTHING_TO_CHANGE, PlanText
from etcd_cluster.review.changes import NOT_COMPARED, ChangeRow, Changes, change_rows, removal_note
from etcd_cluster.review.unused import unused_notes

# `etcd-cluster preview` sets it. Each cluster then writes its review there, and prints none.
FOLDER_VARIABLE = "ETCD_CLUSTER_REVIEWS"
WIDTH = 96  # Pulumi indents a message by four columns
LABEL = "changes: "
WIDEST_KEY = 36
MARKDOWN_SIGNS = re.compile(r"[\\`*_\[\]<>|&~#@]")


@dataclass(frozen=True, kw_only=True)
class Review:
    """The preview of one cluster: everything that a reviewer approves."""

    cluster: str
    state: str  # it begins with the name of the cluster
    changes: Sequence[ChangeRow] = ()
    remarks: Sequence[str] = ()
    plan: PlanText | None = None
    refusal: str = ""
    cautions: Sequence[str] = ()
    is_warning: bool = False  # the plan is uncertain

    def with_changes(self, changes: Changes, cautions: Sequence[str]) -> Self:
        """Return a copy of the review that lists `changes`, notes about them, and `cautions`."""
        gap = "" if changes.is_whole else NOT_COMPARED
        notes = filter(None, (gap, removal_note(changes), *unused_notes(changes)))
        remarks = (*(wrap_line(note, width=WIDTH) for note in notes), *self.remarks)
        return replace(self, changes=change_rows(changes), remarks=remarks, cautions=cautions)

    @property
    def text(self) -> str:
        """The review as text: cluster state, changes, remarks, then the plan or the refusal."""
        lines = [self.state, *_change_lines(self.changes), *map(wrap_for_pulumi, self.remarks)]
        if self.refusal:
            return wrap_for_pulumi(failure_text(REFUSED, paragraphs(lines), self.refusal))
        return paragraphs([*lines, *(self.plan.lines if self.plan else ())])

    @property
    def caution_text(self) -> str:
        """The cautions as text, or "" if there are none."""
        if not self.cautions:
            return ""
        lines = [wrap_text(f"! {caution.rstrip()}", WIDTH) for caution in self.cautions]
        return "\n".join([f"check this before you change {self.cluster}:", *lines])

    @property
    def as_json(self) -> dict[str, Any]:
        """The review as a JSON-serializable dictionary."""
        return {
            "cluster": self.cluster,
            "state": self.state,
            "changes": [asdict(row) for row in self.changes],
            "remarks": list(filter(None, self.remarks)),
            "plan": self.plan.entries if self.plan else [],
            "refusal": self.refusal,
            "cautions": self.cautions,
        }

    def stored(self) -> str:
        """Return the review as a JSON string that `Review.parse` can read.

        The CLI that reads it can be of a different version than the Pulumi program. Version 0.5.0
        accepts no additional keys, and prints `steps` as text.
        """
        fields = asdict(self)
        del fields["plan"]
        steps = ""
        if self.plan:
            steps = "\n".join(self.plan.steps) or NOTHING_TO_CHANGE
            steps += self.plan.effect and f"\n\n{self.plan.effect}"
        return json.dumps(fields | {"steps": steps})

    @classmethod
    def parse(cls, stored: str) -> Self:
        """Return the review in a JSON string that `Review.stored` produced."""
        fields = json.loads(stored)
        changes = [ChangeRow(**row) for row in fields.pop("changes")]
        steps, _, effect = fields.pop("steps").partition("\n\n")
        plan = PlanText(tuple(steps.splitlines()), effect) if steps else None
        return cls(**fields, changes=changes, plan=plan)

    @property
    def markdown(self) -> str:
        """The review as Markdown, for a pull request."""
        parts = [markdown_text(self.state)]
        if self.changes:
            rows = [f"| {_code_cell(row.key)} | {_code_cell(row.text)} |" for row in self.changes]
            parts.append("\n".join(["| key | change |", "| --- | --- |", *rows]))
        parts += [markdown_block(wrap_text(remark)) for remark in self.remarks if remark]
        if self.refusal:
            parts += ["**Refused**", markdown_block(wrap_text(self.refusal))]
        elif self.plan:
            items = [f"- {markdown_text(entry)}" for entry in self.plan.entries]
            parts += ["**Plan**", "\n".join(items)]
        if self.cautions:
            parts.append("\n".join(["> [!CAUTION]", *map(_caution_item, self.cautions)]))
        return "\n\n".join(parts)


def _change_lines(rows: Sequence[ChangeRow]) -> Iterator[str]:
    column = max((len(row.key) for row in rows if len(row.key) <= WIDEST_KEY), default=0) + 3
    for number, row in enumerate(rows):
        label = " " * len(LABEL) if number else LABEL
        first = f"{label}{row.key + '  ':{column}}"
        yield wrap_line(row.text, first, " " * (len(LABEL) + column), WIDTH)


def _caution_item(caution: str) -> str:
    """Return a quoted list item. Additional lines can be commands, so they form a code block."""
    first, *rest = caution.rstrip().split("\n")
    block = markdown_block("\n".join(rest)).splitlines() if rest else []
    return "\n>   ".join([f"> - {markdown_text(first)}", *block])


def markdown_text(text: str) -> str:
    """Return the text on one line, with Markdown special characters escaped."""
    return MARKDOWN_SIGNS.sub(r"\\\g<0>", " ".join(text.split()))


def markdown_block(text: str) -> str:
    """Return the text as a fenced Markdown code block."""
    fence = _fence(text, 3)
    return f"{fence}\n{text}\n{fence}"


def _code_cell(text: str) -> str:
    fence = _fence(text, 1)
    blank = " " if "`" in text else ""
    one_line = " ".join(text.split()).replace("|", r"\|")
    return f"{fence}{blank}{one_line}{blank}{fence}"


def _fence(text: str, shortest: int) -> str:
    longest = max(map(len, re.findall("`+", text)), default=0)
    return "`" * max(shortest, longest + 1)
