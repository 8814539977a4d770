"""The stages of `install`, and the shell lines that make it report the stage that failed."""

import re
import shlex
from collections.abc import Iterable
from pathlib import Path

from etcd_cluster.shell import library

SCRIPTS = Path(__file__).parent / "scripts"
# What each script does. shell/stages.sh prints it after "failed while".
ACTIVITIES = {
    "prepare.sh": "preparing the user etcd and /opt/etcd",
    "time.sh": "configuring the time servers",
    "release.sh": "unpacking the etcd release",
    "backup.sh": "setting up backups",
    "no_backup.sh": "removing the backup timers",
    "timers.sh": "setting up the timers",
    "store.sh": "storing the settings and certificates",
}
_STAGE_LINE = re.compile(r"^(INSTALL_MEMBER=|begin_stage |  resume_package ).*\n", re.MULTILINE)


def as_stages(names: Iterable[str]) -> str:
    """Join the named scripts and their library parts into one script that reports its failure."""
    texts = [library.source_line("for_install"), library.source_line("stages")]
    for name in names:
        texts += [f"begin_stage {shlex.quote(ACTIVITIES[name])}\n", (SCRIPTS / name).read_text()]
    return library.with_parts(library.without_comments("".join([*texts, "begin_stage done\n"])))


def without_stages(script: str) -> str:
    """Return the script without the lines that only report a failure, or recover from one.

    The result matches the form in which release 0.7.0 recorded the script.
    """
    for part in ("stages", "resume_package"):
        script = script.replace(library.script_text(part), "")
    return _STAGE_LINE.sub("", script)
