"""Checks whether this stack may apply its configuration, before any resource changes."""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from functools import partial

import pulumi

from etcd_cluster.components.adoption.adoption import Adoption
from etcd_cluster.components.artifacts.artifacts import Upload
from etcd_cluster.components.clients import accounts
from etcd_cluster.components.clients.enforcement import refuse_unenforced_access
from etcd_cluster.components.clients.moved_hosts import refuse_moved_clients
from etcd_cluster.components.cluster import promotion
from etcd_cluster.components.cluster.early_check import refuse_like_preview
from etcd_cluster.components.common.spec_with_outputs import LateSpec
from etcd_cluster.components.engine import long_output, messages, saved_plans
from etcd_cluster.components.hosts.departures import Departures
from etcd_cluster.components.hosts.guards import refuse_unreadable_state
from etcd_cluster.components.hosts.hosts import check_before_vms, without_deleted_vms
from etcd_cluster.components.hosts.parallelism import handle_low_parallelism
from etcd_cluster.components.hosts.replacements import refuse_blocked_replacements
from etcd_cluster.components.members.release import files_to_upload
from etcd_cluster.components.pki.company import Signatures, read_signatures
from etcd_cluster.components.pki.expected import ExpectedPki
from etcd_cluster.components.pki.rotation import check_revocation
from etcd_cluster.components.stack import neighbours, protection
from etcd_cluster.components.stack.applied import (
    known_changes,
    refuse_fixed_keys,
    refuse_new_limits,
)
from etcd_cluster.components.stack.defaults import with_recorded_defaults
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.components.stack.review import reviewed_refusals
from etcd_cluster.config.rules.accounts import access_warnings
from etcd_cluster.config.rules.risks import risk_warnings
from etcd_cluster.stack.pulumi_run import current_run
from etcd_cluster.state.authorities import RotationPhases


@dataclass(frozen=True, kw_only=True)
class PreparedRun:
    """Everything that the stages need to know before the first resource is registered."""

    late: LateSpec
    state: RecordedState
    adoption: Adoption
    phases: RotationPhases
    signatures: Signatures
    uploads: Mapping[str, Upload]
    departures: Departures
    earlier: list[LateSpec]  # the clusters that the program has created before this one


def prepare_run(late: LateSpec, state: RecordedState) -> PreparedRun:
    """Run the checks that need no Outputs, and fetch the releases. Raise RunError on a refusal."""
    earlier = neighbours.add_cluster(late)  # first: a duplicate name reads another's state
    with reviewed_refusals(late.spec.name, partial(known_changes, late, state)):
        adoption, phases = _settle_configuration(late, state)
    state = without_deleted_vms(late.spec, state)
    return PreparedRun(
        late=late,
        state=state,
        adoption=adoption,
        phases=phases,
        signatures=read_signatures(late.spec, state, phases),
        uploads=files_to_upload(late.spec),
        departures=Departures(late, state, is_revoking=phases.now.revoked),
        earlier=earlier,
    )


def _settle_configuration(late: LateSpec, state: RecordedState) -> tuple[Adoption, RotationPhases]:
    """Apply the stack's recorded state to `late.spec`, and return the adoption and the CA phases.

    Raise RunError if the configuration may not be applied.
    """
    protection.record_version(state)
    protection.refuse_after_destroy(state)
    spec = with_recorded_defaults(late.spec, state)
    spec = replace(spec, by_name=not state.is_stack_cluster)
    late.spec = spec = accounts.with_root_tools(spec, state)
    for warning in (*access_warnings(spec), *risk_warnings(spec)):
        messages.warn(warning)
    refuse_fixed_keys(spec, state)
    promotion.check_changes(spec, state)
    adoption = Adoption(late, state)
    phases = adoption.phases(spec)
    check_revocation(spec, state, phases)
    late.spec = adoption.effective(spec, phases.now)
    if current_run().applies_configuration:
        refuse_unenforced_access(late.spec, state.last, phases.now)
        refuse_new_limits(spec, state)
    return adoption, phases


def options_after_checks(run: PreparedRun, opts: pulumi.ResourceOptions) -> pulumi.ResourceOptions:
    """Start the checks that need Outputs, and return `opts` extended to wait for them.

    Every resource waits for its parent, so nothing changes if a check fails. The state records no
    dependency for this.
    """
    late, state, adoption, departures = run.late, run.state, run.adoption, run.departures
    expected_pki = ExpectedPki(
        configured=late.spec.certificates,
        state=state,
        rotation=run.phases.now,
        signatures=run.signatures,
        adopted=adoption.authorities,
    )

    async def check() -> list[pulumi.Resource]:
        neighbours.warn_of_hidden_keys(late)
        await neighbours.refuse_shared_hosts(late, run.earlier, state)
        with reviewed_refusals(late.spec.name, partial(known_changes, late, state)):
            await refuse_blocked_replacements(late, state)
            await handle_low_parallelism(late, state)
            await refuse_unreadable_state(late, state)
            departures.vm_cautions = await check_before_vms(late.spec, state)
            await adoption.check()
            await departures.check()
            # A machine that the program creates takes its clients with it.
            moved = [name for name in departures.replaced if not late.is_late(("members", name))]
            refuse_moved_clients(late.spec, state, moved)
            if current_run().applies_configuration:
                await refuse_like_preview(late, state, departures, expected_pki)
        return []

    own_options = pulumi.ResourceOptions(
        depends_on=pulumi.Output.from_input(check()),
        transforms=long_output.transforms(state.resources),
        transformations=[saved_plans.show_unknown_inputs],
    )
    return pulumi.ResourceOptions.merge(opts, own_options)
