"""Prints what a run will do to the cluster in a preview, and what it has done in `pulumi up`."""

from collections.abc import Mapping
from dataclasses import replace

import pulumi

from etcd_cluster.common.invocation import command_line
from etcd_cluster.components.cluster.rollout import BootstrapAndRollout
from etcd_cluster.components.engine import messages
from etcd_cluster.components.engine.saved_plans import unknown_in_preview
from etcd_cluster.components.members.member import MemberFiles
from etcd_cluster.components.pki.pki import Pki
from etcd_cluster.components.prechecks import PreparedRun
from etcd_cluster.components.stack.applied import read_changes
from etcd_cluster.review.changes import Changes
from etcd_cluster.review.result import result_lines, result_text
from etcd_cluster.stack.pulumi_run import current_run
from etcd_cluster.state.recorded import RolloutOutput


def print_preview(
    run: PreparedRun, rollout: BootstrapAndRollout, pki: Pki, members: Mapping[str, MemberFiles]
) -> None:
    """Print the cluster's state, the changes and the plan, if this run is a preview."""

    async def print_review(_: object) -> None:
        joining = {name: run.departures.leaves_first(name) for name in rollout.joining}
        installing = [name for name, files in members.items() if files.installed.is_repeated]
        changes = await _changes_in_preview(run, rollout, pki)
        await rollout.check.print_preview(joining, installing, changes)

    if pulumi.runtime.is_dry_run() and current_run().applies_configuration:
        # Hooks and triggers find these members. They have run when the rollout is registered.
        _: pulumi.Output[None] = rollout.resource.urn.apply(print_review)


async def _changes_in_preview(run: PreparedRun, rollout: BootstrapAndRollout, pki: Pki) -> Changes:
    changes = await read_changes(run.late, run.state)
    renewed = [
        name
        for name, pair in pki.clients.items()
        if name in run.state.last.client_copies and not await pair.certificate.is_known()
    ]
    ids = rollout.recorded_id, await rollout.check.expected_cluster(rollout.recorded_id)
    return replace(
        changes,
        rotation="" if pki.rotation.phase == "done" else str(pki.rotation),
        renewed_clients=renewed,
        vm_cautions=run.departures.vm_cautions,
        restored=ids if rollout.recorded_id and len(set(ids)) > 1 else None,
    )


def print_result(run: PreparedRun, rollout: BootstrapAndRollout) -> pulumi.Output[list[str]]:
    """Print and return a summary of this run and of the cluster's state; unknown in a preview."""

    async def print_lines(output: RolloutOutput, is_applied: bool) -> list[str]:
        spec = run.late.spec
        changes = await read_changes(run.late, run.state) if is_applied else Changes()
        output = rollout.check.finish_run(output)
        output = replace(output, warnings=output.warnings or int(messages.has_warned()))
        lines = result_lines(spec.name, changes, output, command_line("status", pulumi.get_stack()))
        messages.inform(result_text(spec.name, lines))
        return lines

    if pulumi.runtime.is_dry_run():
        return unknown_in_preview([])
    return pulumi.Output.all(rollout.output, rollout.applied).apply(lambda both: print_lines(*both))
