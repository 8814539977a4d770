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
    """The same error with typed advice in the place of the script's own. An unknown one stays as it is."""
    problem = ADVICE.sub("", error.stderr)
    if problem == error.stderr:
        return error
    return OperationError(
        f"{error.name}: {problem}", *_fix(error.name, error.stderr, other_sources)
    )


def _fix(name: str, text: str, other_sources: Fix) -> Fix:
    if found := SPACE.search(text):
        archives = "Archived data are in /opt/etcd/data/left-* and before-*."
        return (way(FreeSpace(member=name, path=found[1]), AGAIN, note=archives),)
    if found := MOUNT.search(text):
        empty = Mount(member=name, path=found[1], empty=True)
        return way(Mount(member=name, path=found[1]), AGAIN), way(
            empty, AGAIN, when="the disk is lost"
        )
    if found := HANGS.search(text):
        return (way(OnHost(members=(name,), command=found[1]), AGAIN, when="etcd hangs"),)
    if OTHER_SOURCE.search(text):
        return other_sources
    if "'pulumi up'" in text:
        upload = Pulumi(arguments=("up", "--skip-preview"))
        return (
            way(
                upload,
                AGAIN,
                note="Without quorum, Pulumi uploads the files and then refuses to go on.",
            ),
        )
    first: dict[str, Action] = {
        ". Wait ": Wait(until="that run ends"),
        ". Correct this": ByHand(task="correct", words="correct this"),
    }
    return (way(*(action for words, action in first.items() if words in text), AGAIN),)
