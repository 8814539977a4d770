"""Judges from its inspection whether a single host can use the backup store. Pure."""

from etcd_cluster.state.observed import Observation

UNWRITABLE = (
    "root cannot write to the directory of the backup store. Mount it for writing on each host"
)
FORMER_PATH = (
    "an earlier release read backup.store as a URL, whose path ends before # or ?, and in which "
    "%XX is one character. The backups stay at that path. Write that path into backup.store"
)


def is_in_doubt(observation: Observation, name: str) -> bool:
    """Return whether the host's access to the backup store is unproven and must be tested."""
    report, inspection = observation[name].backups, observation.inspections.get(name)
    attempt = report.backup if report else None
    was_postponed = attempt is not None and attempt.ended == "skipped" and attempt.reason != ""
    return was_postponed or bool(inspection and inspection.store)


def store_warnings(observation: Observation) -> dict[str, str]:
    """Return warnings by member for a backup store that is readable, but unwritable or moved."""
    warnings = {}
    for name, inspection in observation.inspections.items():
        report = observation[name].backups
        if "former_path" in inspection.store:
            warnings[name] = FORMER_PATH
        elif "unwritable" in inspection.store and report and not report.read_only:
            warnings[name] = UNWRITABLE
    return warnings
