"""Lays out the actions of a fix as steps, with commands that can be pasted."""

from collections.abc import Iterable
from itertools import chain

from etcd_cluster.advice.actions import (
    IN_PROJECT,
    ByHand,
    Local,
    Pulumi,
    RaiseKey,
    RemoveKey,
    RemoveMembers,
    SetKey,
)
from etcd_cluster.common.invocation import SUBJECT, pulumi_line
from etcd_cluster.common.record import Record
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.config.namespace import config_command

ON_THIS_MACHINE = "on this machine, run"


def step_texts(actions: Iterable[Record]) -> list[str]:
    """Return the text of each step. Consecutive commands for one place share a block."""
    steps: list[tuple[str, list[str]]] = []  # each text, and the commands below it
    for action in chain.from_iterable(map(_as_key_edits, actions)):
        previous = steps[-1][0] if steps else ""
        if isinstance(action, Local):
            text, commands = ON_THIS_MACHINE, [action.command]
        elif isinstance(action, SetKey | RemoveKey) and _has_command(action):
            text, commands = IN_PROJECT, [_config_command(action)]
        elif isinstance(action, Pulumi) and previous == IN_PROJECT:
            text, commands = IN_PROJECT, [pulumi_line(*action.arguments)]
        else:
            text, commands = str(action), []
        if commands and text == previous:
            steps[-1][1].extend(commands)
        else:
            steps.append((text, commands))
    return [with_commands(text, *commands) if commands else text for text, commands in steps]


def _as_key_edits(action: Record) -> list[Record]:
    """Return `action` as SetKey or RemoveKey actions if that is possible, and else unchanged."""
    if isinstance(action, RemoveMembers):
        return [RemoveKey(key=("members", name)) for name in action.members]
    if isinstance(action, ByHand) and action.edit:
        return [action.edit]
    if isinstance(action, SetKey) and action.may_be_set:
        return [] if SUBJECT.get().read_value(action.key) == action.value else [action]
    if not isinstance(action, RaiseKey):
        return [action]
    if action.value:
        return [SetKey(key=action.key, value=action.value)]
    current = SUBJECT.get().read_value(action.key)
    return [SetKey(key=action.key, value=str(int(current) + 1)) if current.isdecimal() else action]


def _has_command(edit: SetKey | RemoveKey) -> bool:
    """Return whether `pulumi config` can make this edit, and changes no other value with it."""
    subject = SUBJECT.get()
    if subject.is_in_program:
        return False
    is_whole_key = isinstance(edit, SetKey) and len(edit.key) == 1
    return is_whole_key or edit.key[0] not in subject.read_files().shared_keys


def _config_command(edit: SetKey | RemoveKey) -> str:
    if isinstance(edit, RemoveKey):
        return config_command("rm", edit.key)
    return config_command("set", edit.key, edit.value)
