"""Decides when the program checks the running cluster.

A preview prints the cluster's state and the plan, and `pulumi up` also repairs the cluster. The
check itself is in bridge/probe.py. That is slow to import, so it is imported only if a host exists.
"""

import asyncio
import hashlib
import json
import time
from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any

import pulumi

from etcd_cluster.components.bridge.operation_input import DesiredInput
from etcd_cluster.components.common.base_component import gather
from etcd_cluster.components.engine.placeholders import has_placeholder, with_placeholders
from etcd_cluster.components.engine.saved_plans import unknown_in_preview
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.components.stack.review import show_review
from etcd_cluster.plan.preview.plan_text import with_first_files
from etcd_cluster.review.cautions import find_cautions
from etcd_cluster.review.changes import Changes
from etcd_cluster.review.review import Review
from etcd_cluster.state.recorded import ROLLOUT, RecordedMember, RolloutOutput

if TYPE_CHECKING:
    from etcd_cluster.components.bridge.probe import ProbeResult

# Environment variables of the rollout. Nothing reads them, but a new value makes it run.
MARK = "ETCD_CLUSTER_RUN"
STAMPS = "ETCD_CLUSTER_STAMPS"
ADDED_BY_RUN = frozenset({"stamps", "known_cluster"})  # only the input of the rollout has them

Recorded = Mapping[str, RecordedMember]  # members on existing hosts, from the last run


class ClusterCheck:
    """A lazy check of all hosts that runs at most once, and never with `probe: false`."""

    def __init__(
        self,
        desired: DesiredInput,
        recorded: Recorded,
        state: RecordedState,
        *,
        probe: bool,
        urgent_vms: tuple[str, ...] = (),
    ) -> None:
        self._desired = desired
        self._recorded = recorded
        self._state = state
        self._cluster_id = state.cluster_id
        self._has_left_out = bool(state.rollout.left_out)
        self._mark = state.command(ROLLOUT).outputs.get("environment", {}).get(MARK)
        self.first_stamps = state.recorded_input(ROLLOUT).stamps
        self._probe = probe
        self._urgent_vms = urgent_vms
        self._result: asyncio.Future[ProbeResult | None] | None = None
        self._future_hosts: list[str] = []  # all members, if none of their hosts can be checked
        self.has_changed_membership = False  # then this run also changes the input of the rollout
        self.has_rolled_out = False

    async def result(self) -> ProbeResult | None:
        """Return what the hosts report, or None if no host exists yet or none was checked."""
        if self._result is None:
            self._result = asyncio.ensure_future(self._probe_existing_hosts())
        return await self._result

    async def _probe_existing_hosts(self) -> ProbeResult | None:
        resolved, existing, recreated = await _resolve_hosts(self._desired, self._recorded)
        if not existing:
            self._future_hosts = sorted(recreated)
            return None
        from etcd_cluster.components.bridge.probe import desired_state, probe_hosts  # noqa: PLC0415

        _mark_future_client_hosts(resolved, recreated)
        desired = desired_state(resolved | {"urgent_vms": self._urgent_vms}, self._state)
        return await probe_hosts(desired, existing, recreated)

    async def is_recorded(self) -> bool:
        """Return whether the desired state is the same as in the last successful rollout."""
        resolved, *_ = await _resolve_hosts(self._desired, self._recorded)
        recorded = json.loads(self._state.command(ROLLOUT).stdin or "{}")
        return resolved == {key: recorded[key] for key in recorded.keys() - ADDED_BY_RUN}

    async def print_preview(
        self,
        leaves_first: Mapping[str, bool],
        installing: Collection[str],
        changes: Changes,
    ) -> None:
        """Print the state, the changes and the plan. Raise RunError if the change is refused.

        `leaves_first` maps each member whose membership is created to whether it leaves first.
        """
        if self._probe and (result := await self.result()):
            from etcd_cluster.components.bridge.probe import print_preview  # noqa: PLC0415

            print_preview(result, result.joining(leaves_first), installing, changes)
            return
        name = self._desired.cluster
        review = Review(cluster=name, state=f"{name}: the hosts were not checked")
        if self._future_hosts:
            review = _future_review(self._desired, self._future_hosts, is_new=not self._cluster_id)
        *_, recreated = await _resolve_hosts(self._desired, self._recorded)
        show_review(review.with_changes(changes, find_cautions(changes, recreated)))

    def finish_run(self, output: RolloutOutput) -> RolloutOutput:
        """Return the rollout's output. If it did not run, replace its outdated health data."""
        if self.has_rolled_out:
            return output
        output = replace(output, done=None, state=None, warnings=None, problems=None)
        result = self._result.result() if self._result and self._result.done() else None
        if result is None:
            return output
        from etcd_cluster.components.bridge.probe import print_warnings, with_state  # noqa: PLC0415

        print_warnings(result)
        return with_state(output, result)

    def rollout_environment(
        self, stdin: pulumi.Output[str], stamps: pulumi.Output[str], *, tries_clients: bool
    ) -> pulumi.Output[Any]:
        """Return environment variables that change whenever the rollout must run again.

        Pulumi reruns a command whose environment has changed, even if its stdin has not. The
        variable MARK changes when the cluster needs a repair, or with `tries_clients`. STAMPS
        changes when a member's `join` command has run, which shows in `stamps`.
        """

        async def environment() -> pulumi.Input[dict[str, str]] | None:
            await stdin.future()
            current_stamps = await stamps.future()  # then the memberships have run
            variables = {MARK: self._mark} if self._mark else {}
            if current_stamps and self.first_stamps not in {None, current_stamps}:
                variables[STAMPS] = hashlib.sha256(current_stamps.encode()).hexdigest()[:16]
            if tries_clients or await self._must_repair():
                return unknown_in_preview(variables | {MARK: str(time.time_ns())})
            if current_stamps is None:
                return unknown_in_preview(variables)
            return variables or None

        return pulumi.Output.from_input(environment())

    async def _must_repair(self) -> bool:
        if not self._probe:
            return self._has_left_out
        if self.has_changed_membership and not pulumi.runtime.is_dry_run():
            return False  # the rollout runs anyway, and checks the hosts itself
        result = await self.result()
        if result is None:  # then only the rollout can show that the cluster serves
            return not pulumi.runtime.is_dry_run()
        from etcd_cluster.components.bridge.probe import is_repair_needed  # noqa: PLC0415

        is_back = self._has_left_out and not result.observation.unreachable
        return is_back or is_repair_needed(result)

    async def expected_cluster(self, known: str) -> str:
        """Return the cluster ID that the hosts agree on, else the recorded one, else `known`."""
        result = await self.result() if self._probe else None
        match result.observation.cluster_ids if result else ():
            case [only]:
                return str(only)
        return self._cluster_id or known

    def rollout_options(self, name: str) -> pulumi.ResourceOptions:
        """Return resource options with a hook that records whether the rollout runs."""

        def note_rollout(_: pulumi.ResourceHookArgs) -> None:
            self.has_rolled_out = True

        hook = pulumi.ResourceHook(f"{name}-rollout-runs", note_rollout)
        return pulumi.ResourceOptions(
            hooks=pulumi.ResourceHookBinding(before_create=[hook], before_update=[hook]),
        )


async def _resolve_hosts(
    desired: DesiredInput, recorded: Recorded
) -> tuple[dict[str, Any], set[str], set[str]]:
    """Return the desired state, the members whose hosts exist, and those that get a new machine."""
    resolved = await gather(with_placeholders(desired.as_dict())).future() or {}
    existing: set[str] = set()
    recreated: set[str] = set()
    for member in resolved.get("members", ()):
        name = member["name"]
        if name in recorded and has_placeholder([member["host"], member["address"]]):
            # The member is still on its previous machine, where the old credentials work.
            member.update(host=recorded[name].host, address=recorded[name].address)
        has_login = not has_placeholder(member["host"])
        if has_login:
            existing.add(name)
        if not has_login or has_placeholder(member["host_identity"]):
            recreated.add(name)
    return resolved, existing, recreated


def _mark_future_client_hosts(resolved: Mapping[str, Any], recreated: Collection[str]) -> None:
    new_logins = [member["host"] for member in resolved["members"] if member["name"] in recreated]
    for client in resolved.get("declared", ()):
        for host in client["hosts"]:
            host["is_future"] = has_placeholder(host["login"]) or host["login"] in new_logins


def _future_review(desired: DesiredInput, members: Sequence[str], *, is_new: bool) -> Review:
    names = ", ".join(members)
    bootstrap = (f"wait for the hosts of {names}", "bootstrap a new cluster on them")
    clients = [client.name for client in desired.declared or ()]
    return Review(
        cluster=desired.cluster,
        state=f"{desired.cluster}: this preview cannot check the hosts of {names}.",
        remarks=(
            "This run creates them or their SSH credentials, and checks them before installing.",
        ),
        plan=with_first_files(bootstrap, clients) if is_new else None,
    )
