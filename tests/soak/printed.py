"""Reads the advice of `pulumi up`, which has no JSON: the reverse of the texts in operations/state/fixes.py. Pure.

A sentence is a way only if all of it is understood. So a way with another task than `TASKS` is left out.
"""

import re
from typing import Any

from pydantic import TypeAdapter

from etcd_cluster.operations.state.fixes import Fix

NAMES = r"m\d(?:, m\d)*"
MEMBERS = rf"(?P<members>{NAMES})"
PATH = r"/[\w./-]*\w"
TASKS = {  # those that the administrator of a walk can do
    "stop the API servers": "stop_clients",
    "keep what a client needs, write the other names into `adopt_without`": "keep_or_give_up",
    "set backup.password to the password on the recovery page of that stack": "set_backup_password",
}
ADD_AGAIN = "add_former_members"  # also this one, whose words have names and values
TEXTS = {
    "again": r"run (?:the command|'pulumi up') again",
    "pulumi": r"run 'pulumi (?P<arguments>[^']+)'",
    "command": r"run <(?P<arguments>[^>]+) --stack (?P<stack>[^ >]+)>",
    "on_host": rf"run '(?P<command>[^']+)' on {MEMBERS}",
    "move_away": rf"move (?P<paths>{PATH}(?:(?:,| and) {PATH})*) away on {MEMBERS}",
    "bring_back": rf"make the hosts? of {MEMBERS} reachable",
    "switch_off": rf"keep the hosts? of {MEMBERS} switched off until a reinstallation",
    "repair": rf"repair {MEMBERS}",
    "set_key": r'set `?(?P<key>[\w.]+)`? to "(?P<value>[^"]*)"',
    "raise_key": r"raise `(?P<key>[\w.]+)`",
    "remove_key": r"remove `(?P<key>[\w.]+)`",
    "revert_keys": (
        r"restore the previous (?:(?P<keys>`[\w.]+`(?: and `[\w.]+`)*) in the )?configuration"
        r"(?: \((?P<values>[^)]+)\))?"
    ),
    "change_release": r"change `release` to etcd (?P<version>(?P<minor>\d+\.\d+)\.\d+)",
    "remove_members": rf"remove {MEMBERS} from the configuration",
    "replace_hosts": rf"write `address` and `host_key` of another host for (?:each of )?{MEMBERS}",
    "write_host_key": r"write the new host key into members\.(?P<member>m\d)\.host_key",
    "copy_file": r"copy (?P<path>\S+) from (?P<member>m\d) to (?P<to>\S+) on this machine",
    "by_hand": rf"(?P<words>{'|'.join(TASKS)}|add {MEMBERS} to the configuration again(?: \([^)]+\))?)",
    "wait": r"wait until (?P<until>[^,]+)",
}
LISTS = {"members": r"m\d", "paths": PATH, "arguments": r"\S+", "keys": r"`([\w.]+)`"}
COMMAND_LINE = re.compile(r"([Rr]un):\n *etcd-cluster (.+?) *\n\s*(?=(then |run\b|move |repair |copy |stop )?)")
OF_MEMBER = re.compile(r" *m\d: ")
CONDITION = re.compile(rf"If (?:{NAMES}|[^,])+, ")


def ways_in(output: str) -> Fix:
    """The ways that Pulumi prints at the end of a run, in their order. Those for single members come last."""
    text = f"{output.rpartition('Diagnostics:')[2]}\n"
    text = COMMAND_LINE.sub(lambda found: f"{found[1]} <{found[2]}>{', ' if found[3] else '. '}", text)
    text = "\n".join(sorted(text.splitlines(), key=lambda line: bool(OF_MEMBER.match(line)))) + "\n"
    ways = [actions for sentence in re.split(r"\. |\.?\n", text) if (actions := _actions(sentence.strip()))]
    return tuple(dict.fromkeys(TypeAdapter(Fix).validate_python([{"actions": actions} for actions in ways])))


def _actions(sentence: str) -> list[dict[str, Any]]:
    condition = CONDITION.match(sentence)
    rest = sentence[condition.end() :] if condition else sentence[:1].lower() + sentence[1:]
    actions = []
    while rest:
        matches = ((kind, re.match(f"{text}(?:, (?:then )?|$)", rest)) for kind, text in TEXTS.items())
        kind, found = next(((kind, found) for kind, found in matches if found), ("", None))
        if found is None:
            return []
        values = {key: _value(key, text) for key, text in found.groupdict("").items()}
        task = {"task": TASKS.get(found["words"], ADD_AGAIN)} if kind == "by_hand" else {}
        actions.append({"action": kind} | values | task)
        rest = rest[found.end() :]
    return actions


def _value(key: str, text: str) -> str | list[Any]:
    if key == "values":
        return [found.groupdict() for found in re.finditer(TEXTS["set_key"], text)]
    return re.findall(LISTS[key], text) if key in LISTS else text
