"""Gives the errors of the scripts that prepare a restore their fix. Pure."""

import re

from etcd_cluster.operations.errors import OperationError, ScriptError
from etcd_cluster.operations.state.fixes import (
    AGAIN,
    Action,
    ByHand,
    Fix,
    FreeSpace,
    Mount,
    OnHost,
    Pulumi,
    Wait,
    way,
)

SPACE = re.compile(r"MiB in (\S+), but only")
MOUNT = re.compile(r"(\S+) cannot be mounted")
HANGS = re.compile(r"If it hangs, run '(.+?)'")
OTHER_SOURCE = re.compile(r"\. (Use|Choose) another ")
ADVICE = re.compile(
    r"\. (Use another|Choose another|Run |Free up|Attach |If it hangs|Wait |Correct this).*",
    re.DOTALL,
)


def with_fix(error: ScriptError, other_sources: Fix) -> OperationError:
    """The same error with typed advice in the place of the script's own, if that is known."""
    problem = ADVICE.sub("", error.stderr)
    if problem == error.stderr:
        return error
    fix = _typed_fix(error.name, error.stderr, other_sources)
    return OperationError(f"{error.name}: {problem}", *fix)


def _typed_fix(name: str, text: str, other_sources: Fix) -> Fix:
    if match := SPACE.search(text):
        note = "Archived data are in /opt/etcd/data/left-* and before-*."
        return (way(FreeSpace(member=name, path=match[1]), AGAIN, note=note),)
    if match := MOUNT.search(text):
        mount = Mount(member=name, path=match[1])
        mount_empty = Mount(member=name, path=match[1], empty=True)
        return way(mount, AGAIN), way(mount_empty, AGAIN, when="the disk is lost")
    if match := HANGS.search(text):
        return (way(OnHost(members=(name,), command=match[1]), AGAIN, when="etcd hangs"),)
    if OTHER_SOURCE.search(text):
        return other_sources
    if "'pulumi up'" in text:
        note = "Without quorum, Pulumi uploads the files and then refuses to go on."
        return (way(Pulumi(arguments=("up", "--skip-preview")), AGAIN, note=note),)
    actions: list[Action] = []
    if ". Wait " in text:
        actions.append(Wait(until="that run ends"))
    if ". Correct this" in text:
        actions.append(ByHand(task="correct", words="correct this"))
    return (way(*actions, AGAIN),)
