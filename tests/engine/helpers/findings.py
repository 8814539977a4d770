"""Reads the findings of `status`, and the list of findings in the output of a run."""

import json
import re

from tests.engine.conftest import Machines
from tests.engine.helpers.stack import Stack
from tests.helpers.wrapping import one_line

# A heading, and the lines below it that are indented further.
ENTRY = re.compile(
    r"^(?P<margin> *)(?P<level>error|warning|ok) on (?P<hosts>.+) \(check: (?P<check>\w+)\):\n"
    r"(?P<text>(?:(?P=margin)  .*\n)+)",
    re.MULTILINE,
)
OF_HOSTS = re.compile(r"^ *(?P<hosts>m\d(?:, m\d)*): (?P<problem>(?s:.*?)\.\n)", re.MULTILINE)


def rows(text: str) -> list[list[str]]:
    """Each distinct finding, sorted by host: the host, the check, the level, what was found, and the fix.

    What was found ends with the first line that ends a sentence, and is returned without its period.
    """
    found: list[list[str]] = []
    for entry in ENTRY.finditer(f"{text}\n"):
        for host in entry["hosts"].split(", "):
            problem, _, fix = _text_for(host, entry["text"]).partition(".\n")
            row = [host, entry["check"], entry["level"], one_line(problem), one_line(fix)]
            if row not in found:
                found.append(row)
    return sorted(found, key=lambda row: row[0])


def _text_for(host: str, text: str) -> str:
    """The text of an entry without the problems of other hosts, which share only its fix."""
    return OF_HOSTS.sub(lambda own: own["problem"] if host in own["hosts"].split(", ") else "", text)


def has_finding(text: str, host: str, check: str, level: str, problem: str) -> bool:
    """Whether the list has this finding. `problem` can be a part of its text."""
    return any(row[:3] == [host, check, level] and problem in ". ".join(row[3:]) for row in rows(text))


def status(stack: Stack) -> tuple[int, dict[tuple[str, str], dict]]:
    """The exit code, and the findings by their kind and their members."""
    done = stack.attempt_operation("status", "--json")
    findings = json.loads(done.stdout)["findings"]
    return done.returncode, {(one["kind"], ",".join(one["members"])): one for one in findings}


def follow(machines: Machines, finding: dict) -> None:
    """Runs the commands on hosts in the first way of this finding."""
    for action in finding["fix"][0]["actions"]:
        if action["action"] == "on_host":
            machines.run(action["members"][0], action["command"])
