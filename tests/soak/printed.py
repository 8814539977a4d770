"""Reads the advice of `pulumi up`, which has no JSON: the reverse of the texts in advice/fixes.py. Pure.

A sentence or a numbered list is a way only if all of it is understood.
So a way with another task than `TASKS` is left out.
"""

import re
from collections.abc import Iterator
from typing import Any

from pydantic import TypeAdapter

from etcd_cluster.advice.fixes import Fix

Actions = list[dict[str, Any]]
NAMES = r"m\d(?:, m\d)*"
MEMBERS = rf"(?P<members>{NAMES})"
PATH = r"/[\w./-]*\w"
TASKS = {  # those that the administrator of a walk can do
    "stop all clients of the cluster": "stop_clients",
    "keep the features that clients need": "keep_or_give_up",
    "set backup.password to the password on the recovery page of that stack": "set_backup_password",
}
ADD_AGAIN = "add_former_members"  # also this one, whose text has names and values
CONFIG = "(?:in the project directory, )?run «pulumi config"
TEXTS = {
    "again": r"run (?:the command|'pulumi up') again",
    "pulumi": r"(?:in the project directory, )?run ['«]pulumi (?!config)(?P<arguments>[^'»]+)['»]",
    "command": r"in the project directory, run «etcd-cluster (?P<arguments>[^»]+) --stack (?P<stack>[^ »]+)»",
    "on_host": rf"on {MEMBERS}, run as root «(?P<command>[^»]+)»",
    "move_away": (
        rf"on {MEMBERS}, move these files aside as root "
        r"«(?:mv --backup=numbered|[^»]+ \(for f in) (?P<paths>[^;»]+?)(?: /root/|; [^»]+)»"
    ),
    "bring_back": rf"make the hosts? of {MEMBERS} reachable",
    "switch_off": rf"keep the hosts? of {MEMBERS} switched off until a reinstallation",
    "free_space": rf"on (?P<member>m\d), free up space in the file system of (?P<path>{PATH})",
    "set_key": rf"{CONFIG} set --path etcd-cluster:(?P<key>[\w.]+) '?(?P<value>[^'»]*)'?»",
    "remove_key": rf"{CONFIG} rm --path etcd-cluster:(?P<key>[\w.]+)»",
    "revert_keys": (
        r"restore the previous (?:(?P<keys>`[\w.]+`(?: and `[\w.]+`)*) in the )?configuration"
        r"(?: \((?P<values>[^)]+)\))?"
    ),
    "change_release": r"change `release` to etcd (?P<version>(?P<minor>\d+\.\d+)\.\d+)",
    "replace_hosts": rf"write `address` and `host_key` of another host for (?:each of )?{MEMBERS}",
    "write_host_key": r"write the new host key into members\.(?P<member>m\d)\.host_key",
    "copy_file": r"copy (?P<path>\S+) from (?P<member>m\d) to (?P<to>\S+) on this machine",
    "by_hand": rf"(?P<text>{'|'.join(TASKS)}|add {MEMBERS} to the configuration again(?: \([^)]+\))?)",
    "wait": r"wait until (?P<until>[^,]+)",
}
LISTS = {"members": r"m\d", "paths": PATH, "arguments": r"\S+", "keys": r"`([\w.]+)`"}
PULUMI_STACK = re.compile(r"(\bpulumi [^\n]*?) --stack [\w./-]+")
NEXT_COMMAND = re.compile(r"» &&\n +(.+?)(?= &&$|$)", re.MULTILINE)
THEN = re.compile(r"»\n *Then (?=run (?:'pulumi up'|the command))")
PREVIOUS_VALUE = re.compile(r'(?P<key>[\w.]+) was "(?P<value>[^"]*)"')
COMMAND_LINE = re.compile(r"(run|as root):\n +(.+?)(?= &&$|$)", re.MULTILINE)
STEP = re.compile(r"\n +\d+\. ")
HEADING = re.compile(r"(?:To fix this|Alternatively|If .+):")
CONDITION = re.compile(rf"(?:Alternatively|If (?:{NAMES}|[^,])+), ")
SENTENCE_END = re.compile(r"\. (?![^«]*»)")


def ways_in(output: str) -> Fix:
    """The ways that Pulumi prints at the end of a run, in their order."""
    fix_options = [{"actions": actions} for line in _lines(output) for actions in _ways(line) if actions]
    return tuple(dict.fromkeys(TypeAdapter(Fix).validate_python(fix_options)))


def _lines(output: str) -> list[str]:
    """The lines under Diagnostics. A command joins its sentence as «COMMAND», and a step its heading after a tab."""
    text = COMMAND_LINE.sub(r"\1 «\2»", PULUMI_STACK.sub(r"\1", output.rpartition("Diagnostics:")[2]))
    while NEXT_COMMAND.search(text):
        text = NEXT_COMMAND.sub(r"», then run «\1»", text)
    text = THEN.sub("», then ", text)
    lines = [line.strip() for line in STEP.sub("\t", text).splitlines()]
    return [line for line in lines if not line.startswith("- ")]  # such a list belongs to the cause


def _ways(line: str) -> Iterator[Actions]:
    """The actions of a list, or of each sentence. They are empty if a part is not understood."""
    heading, *steps = line.split("\t")
    if not steps:
        yield from map(_actions, SENTENCE_END.split(line))
    elif HEADING.fullmatch(heading) and all(parts := [_actions(step) for step in steps]):
        yield [action for part in parts for action in part]


def _actions(sentence: str) -> Actions:
    sentence = sentence.removesuffix(".")
    condition = CONDITION.match(sentence)
    rest = sentence[condition.end() :] if condition else sentence[:1].lower() + sentence[1:]
    actions = []
    while rest:
        matches = ((kind, re.match(f"{text}(?:, (?:then )?|$)", rest)) for kind, text in TEXTS.items())
        kind, found = next(((kind, found) for kind, found in matches if found), ("", None))
        if found is None:
            return []
        values = {key: _value(key, text) for key, text in found.groupdict("").items()}
        task = {"task": TASKS.get(found["text"], ADD_AGAIN)} if kind == "by_hand" else {}
        actions.append({"action": kind} | values | task)
        rest = rest[found.end() :]
    return actions


def _value(key: str, text: str) -> str | list[Any]:
    if key == "values":
        return [found.groupdict() for found in PREVIOUS_VALUE.finditer(text)]
    return re.findall(LISTS[key], text) if key in LISTS else text
