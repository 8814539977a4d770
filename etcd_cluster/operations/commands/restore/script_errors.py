"""Gives the faults of the scripts of a restore their fix. Pure."""

from etcd_cluster.operations.errors import OperationError, ScriptError
from etcd_cluster.operations.state.faults import Fault
from etcd_cluster.operations.state.fixes import (
    AGAIN,
    ByHand,
    Fix,
    FreeSpace,
    Mount,
    OnHost,
    Pulumi,
    Wait,
    way,
)


def with_fix(error: ScriptError, other_sources: Fix) -> OperationError:
    """The same error with a typed fix in the place of its advice, if its fault has one."""
    if error.fault is None:
        return error
    fix = _typed_fix(error.name, error.fault, other_sources)
    problem, advice, _ = error.stderr.rpartition(f". {error.fault.advice}")
    if fix is None or not advice:
        return error
    return OperationError(f"{error.name}: {problem}", *fix)


def _typed_fix(name: str, fault: Fault, other_sources: Fix) -> Fix | None:
    fix: Fix | None = None
    match fault.kind:
        case (
            "no_space_for_copy"
            | "no_space_for_defrag"
            | "no_space_for_restore"
            | "no_space_for_snapshot"
            | "no_space_for_upload"
        ):
            note = "Archived data are in /opt/etcd/data/left-* and before-*."
            fix = (way(FreeSpace(member=name, path=fault.values["path"]), AGAIN, note=note),)
        case "mount_failed" | "not_mounted":
            mount = Mount(member=name, path=fault.values["path"])
            mount_empty = Mount(member=name, path=fault.values["path"], empty=True)
            fix = way(mount, AGAIN), way(mount_empty, AGAIN, when="the disk is lost")
        case "etcd_may_serve":
            stop = OnHost(members=(name,), command="systemctl stop etcd")
            fix = (way(stop, AGAIN, when="etcd hangs"),)
        case (
            "copy_failed"
            | "copy_out_of_memory"
            | "copy_too_slow"
            | "data_damaged"
            | "no_data"
            | "no_namespaces"
            | "snapshot_damaged"
        ):
            fix = other_sources
        case "not_installed" | "not_uploaded":
            note = "Without quorum, Pulumi uploads the files and then refuses to go on."
            fix = (way(Pulumi(arguments=("up", "--skip-preview")), AGAIN, note=note),)
        case "directory_locked" | "host_locked":
            fix = (way(Wait(until="that run ends"), AGAIN),)
        case "etcdutl_failed":
            fix = (way(ByHand(task="correct", words="correct this"), AGAIN),)
        case "lock_lost" | "other_restore" | "other_snapshot" | "upload_damaged":
            fix = (way(AGAIN),)
    return fix
