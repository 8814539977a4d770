"""Checks the new configuration and its hosts, as the first `pulumi up` will."""

from collections.abc import Mapping

from etcd_cluster.advice.errors import InvalidInputError
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.invocation import manual_page
from etcd_cluster.common.quantities import milliseconds
from etcd_cluster.config.errors import InvalidConfigError
from etcd_cluster.config.hosts import SshMember
from etcd_cluster.config.parse import parse
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.preflight.evaluate import all_findings
from etcd_cluster.preflight.finding import Finding, error
from etcd_cluster.preflight.gather import gather_facts
from etcd_cluster.preflight.uploads import Uploads
from etcd_cluster.stack.logins import host_access
from etcd_cluster.state.desired import Desired, DesiredMember, DesiredPreflight


def valid_spec(config: Mapping[str, object]) -> ClusterSpec:
    """Parse the configuration except `backup`, or raise InvalidInputError if it is invalid."""
    # The user sets the credentials for the backup store later.
    without_backup = {key: value for key, value in config.items() if key != "backup"}
    try:
        return parse(without_backup, secrets=["ssh"])
    except InvalidConfigError as invalid:
        lines = map(str, invalid.violations)
        raise InvalidInputError("\n".join(["the configuration is not valid.", *lines])) from None


async def preflight_findings(spec: ClusterSpec) -> list[Finding]:
    """Run the preflight on all hosts, using the SSH settings that the stack will contain."""
    desired = desired_state(spec)
    async with Uploads(desired.members, desired.limits, patience=0) as hosts:
        gathered = await gather_facts(desired, hosts)
        if spec.release.pushed:
            gathered = copy_with(gathered, failed_uploads=await hosts.failed(gathered.hosts))
    findings = list(all_findings(desired, gathered))
    occupied = error(
        "leftovers",
        "this host has a member of another stack",
        f"use that stack, or destroy it. If its state is lost, read {manual_page('recovery')}",
    )
    for name, facts in gathered.hosts.items():
        if (facts.is_running or facts.marks) and not spec.adopt:
            findings.append(copy_with(occupied, host=name))
    return findings


def desired_state(spec: ClusterSpec) -> Desired:
    """Return a minimal desired state: the hosts, their SSH access and the preflight settings."""
    members = []
    for name, member in spec.members.items():
        if isinstance(member, SshMember):
            login = host_access(spec.configuration.ssh, name, member, member.login_address)
            address = str(member.address)
            members.append(DesiredMember(name=name, address=address, host=login, host_identity=""))
    preflight = DesiredPreflight(
        quota=spec.settings.quota,
        max_wals=spec.settings.max_wals,
        heartbeat=milliseconds(spec.settings.heartbeat_interval),
        existing=tuple(spec.members),
        url="" if spec.release.pushed else str(spec.release.url),
    )
    return Desired(
        cluster=spec.name,
        stack=spec.name,
        members=tuple(members),
        preflight=preflight,
        open_firewall=spec.networks.opens_host,
        adopt=spec.adopt or "",
    )
