"""Combines typed actions into the fix for a problem, from which all advice is rendered.

A fix is a list of options (`FixOption`), the best one first. A person takes the first option that
is possible, and performs all its actions in order.

An option that can lose acknowledged writes comes after all others. An option that edits the
configuration ends with `pulumi up`, because commands read the configuration that it has recorded.
"""

from collections.abc import Iterable, Iterator, Sequence
from typing import Annotated, Literal

from pydantic import Field

from etcd_cluster.advice.action_layout import (
    step_texts,
)
from etcd_cluster.advice.actions import (
    AGAIN,
    REVOKE_FORMER,
    UP,
    Again,
    BringBack,
    ByHand,
    ChangeRelease,
    Command,
    CopyFile,
    FreeSpace,
    Local,
    Mount,
    MoveAway,
    OnHost,
    Pulumi,
    RaiseKey,
    RemoveKey,
    RemoveMembers,
    RepairClient,
    ReplaceHosts,
    RevertKeys,
    SetKey,
    SwitchOff,
    Wait,
    WriteHostKey,
)
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.invocation import (
    quoted_pulumi,
    typed_command,
)
from etcd_cluster.common.record import Record
from etcd_cluster.common.text_layout import (
    numbered_steps,
    paragraphs,
    sentence,
    with_period,
)


class Repair(Record):
    """Follow the fix that each of these unhealthy members has for its own problem.

    A message shows the steps of those fixes in its place.
    """

    action: Literal["repair"] = "repair"
    members: tuple[str, ...]
    issue_fixes: tuple[tuple[str, Fix], ...] = Field(default=(), exclude=True)  # by member

    def __str__(self) -> str:
        """Format this step of a fix whose `issue_fixes` are unknown."""
        return f"follow the fix for {', '.join(self.members)}"


Action = Annotated[
    Again
    | Pulumi
    | Command
    | OnHost
    | Local
    | MoveAway
    | CopyFile
    | BringBack
    | SwitchOff
    | Repair
    | RepairClient
    | Mount
    | FreeSpace
    | SetKey
    | RaiseKey
    | RemoveKey
    | RevertKeys
    | RemoveMembers
    | ReplaceHosts
    | ChangeRelease
    | WriteHostKey
    | Wait
    | ByHand,
    Field(discriminator="action"),
]


class FixOption(Record):
    """One option of a fix: actions that resolve the problem together."""

    when: str = ""  # the condition, for people
    actions: tuple[Action, ...]
    note: str = ""  # sentences about what the actions do, or what must not be done
    loses_data: bool = False  # acknowledged writes may be lost

    def __str__(self) -> str:
        """Format this option as if it were the only one."""
        return fix_text([self])


Fix = tuple[FixOption, ...]


def fix_option(
    *actions: Action, when: str = "", note: str = "", loses_data: bool = False
) -> FixOption:
    """Return one option of a fix, made of these actions in order."""
    return FixOption(when=when, actions=actions, note=note, loses_data=loses_data)


def revoke_option(when: str) -> FixOption:
    """Return the option that ends a CA rotation without waiting for clients."""
    return fix_option(REVOKE_FORMER, UP, when=when)


def mount_fix(member: str, path: str, then: Action) -> Fix:
    """Return the fix for a data file system that is not mounted."""
    return (
        fix_option(Mount(member=member, path=path), then),
        fix_option(Mount(member=member, path=path, empty=True), then, when="the disk is lost"),
    )


AFTER_THAT_RUN = fix_option(Wait(until="that run ends"), AGAIN)
CONTINUE_AFTER_PAUSE = fix_option(RemoveKey(key=("pause_after",)), UP, when="you want to continue")
SKIP_CLIENT_CHECK = revoke_option(
    "these clients may be locked out, or you have checked their files"
)
AFTER_FAILED_CHANGE = (
    fix_option(
        ByHand(task="correct_change", text="remove the cause in the configuration or on the host"),
        UP,
    ),
    fix_option(RevertKeys(), UP, when="you want to undo the change"),
)


def with_other_action(fix: Fix, previous: Action, other: Action) -> Fix:
    """Return the fix with `other` in place of each action that equals `previous`."""
    fix_options = []
    for advice in fix:
        actions = tuple(other if action == previous else action for action in advice.actions)
        fix_options.append(copy_with(advice, actions=actions))
    return tuple(fix_options)


def fix_text(fix: Iterable[FixOption]) -> str:
    """Return each option of the fix with its condition, its steps and its note."""
    options = dict.fromkeys(one for option in fix for one in _with_repair_steps(option))
    return paragraphs(_option_text(one, is_first=not number) for number, one in enumerate(options))


def _with_repair_steps(option: FixOption) -> Iterator[FixOption]:
    """Yield `option` with a leading `Repair` action replaced by the steps that repair each member.

    The first result uses each member's preferred fix. One more option follows for each alternative
    fix. An option that does not start with such a `Repair` is yielded unchanged.
    """
    repair = next(iter(option.actions), None)
    if not isinstance(repair, Repair) or not repair.issue_fixes:
        yield option
        return
    is_one_member = len(repair.members) == 1
    fixes = [
        fix if is_one_member else [_naming_members(one, repair) for one in fix]
        for _, fix in repair.issue_fixes
    ]
    afterwards = copy_with(option, actions=option.actions[1:])
    yield _combined([fix[0] for fix in fixes], afterwards)
    yield from (_combined([other], afterwards) for fix in fixes for other in fix[1:])


def _naming_members(option: FixOption, repair: Repair) -> FixOption:
    """Return the option with the members' names in the steps that only say "the host".

    Members with the same step share it, so it is printed once.
    """

    def named(action: ByHand) -> ByHand:
        names = dict.fromkeys(
            name
            for name, fix in repair.issue_fixes
            for other in fix
            if any(isinstance(one, ByHand) and one.text == action.text for one in other.actions)
        )
        return copy_with(action, text=f"for {', '.join(names)}: {action}", members=tuple(names))

    actions = (named(one) if isinstance(one, ByHand) else one for one in option.actions)
    return copy_with(option, actions=tuple(actions))


def _combined(repairs: Sequence[FixOption], afterwards: FixOption) -> FixOption:
    """Merge `repairs` into one fix option that ends with the actions of `afterwards`.

    Duplicate actions are dropped, so a single `pulumi up` follows all repairs.
    """
    options = [afterwards, *repairs]
    steps = [action for repair in repairs for action in repair.actions]
    steps.sort(key=lambda action: (action == AGAIN, action == UP))
    actions = dict.fromkeys([*steps, *afterwards.actions])
    if UP in actions and typed_command() == quoted_pulumi("up"):
        actions.pop(AGAIN, None)
    return FixOption(
        when=" and ".join(dict.fromkeys(option.when for option in options if option.when)),
        actions=tuple(actions),
        note=paragraphs(dict.fromkeys(option.note for option in options)),
    )


def _option_text(option: FixOption, *, is_first: bool) -> str:
    """Format a fix option as text: its condition, its steps and its note.

    Several steps form a numbered list. As an exception, one step followed by a rerun of the command
    or of `pulumi up` is written as "STEP, then run ...".
    """
    actions = [one for one in option.actions if not (isinstance(one, ByHand) and one.is_stated)]
    steps = step_texts(actions)
    lead = f"If {option.when}" if option.when else "" if is_first else "Alternatively"
    reruns = {str(UP): f"run {quoted_pulumi('up')}", str(AGAIN): str(AGAIN)}
    match steps:
        case [step, last] if last in reruns:
            first = f"{with_period(step.rstrip())}\nThen" if "\n" in step else f"{step}, then"
            steps = [f"{first} {reruns[last]}"]
        case [step] if len(actions) < len(option.actions):
            steps = [f"then {step}"]
    if len(steps) > 1:
        return paragraphs([numbered_steps(lead or "To fix this", steps), option.note])
    return paragraphs([sentence(", ".join(filter(None, [lead, *steps]))), option.note])
