"""Test-restores a backup immediately, with the same script as the timers on the hosts."""

from pydantic import ValidationError

from etcd_cluster.local.progress import print_progress
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.backups.reports import Drill
from etcd_cluster.state.desired import Desired
from etcd_cluster.workflows.backups.program import ProgramResult, program_error, run_program
from etcd_cluster.workflows.backups.store import observe_with_backups


async def run_drill(
    backup: str, desired: Desired, hosts: Hosts
) -> tuple[str, Drill, ProgramResult]:
    """Test-restore `backup`, or the newest. Return the host, its report and the script's result."""
    _, names = await observe_with_backups(desired, hosts)
    name = names[0]
    print_progress(f"{name} restores a backup in a sandbox")
    result = await run_program(name, "drill", hosts, backup)
    try:
        drill = Drill.model_validate_json(result.output)
    except ValidationError:
        raise program_error(f"{name}: no backup was tested", result) from None
    return name, drill, result
