"""Works out the configuration of a new stack from its hosts. It changes nothing."""

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass, field, replace

from etcd_cluster.local.progress import print_progress
from etcd_cluster.plan.adoption.proposal import adoption_keys
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.preflight.finding import Finding
from etcd_cluster.project.init import members, software
from etcd_cluster.project.init.addresses import choose_addresses
from etcd_cluster.project.init.adoption import FoundCluster, find_cluster
from etcd_cluster.project.init.backups import backup_keys, backup_store, sftp_host
from etcd_cluster.project.init.checks import preflight_findings, valid_spec
from etcd_cluster.project.init.firewall import agrees_to_open
from etcd_cluster.project.init.identities import LoginKey, candidate_keys
from etcd_cluster.project.init.logins import (
    Secrets,
    key_choices,
    login_secrets,
    with_secrets,
)
from etcd_cluster.project.init.members import Keys, SurveyedHost
from etcd_cluster.project.init.passwords import read_password
from etcd_cluster.project.init.request import InitRequest
from etcd_cluster.project.init.stack_file import cluster_name
from etcd_cluster.project.init.survey import SECONDS, Survey, resolve_hosts
from etcd_cluster.ssh.openssh import Destination
from etcd_cluster.ssh.script import Script


@dataclass(frozen=True, kw_only=True)
class StackProposal:
    """The proposed configuration, and the problems found on its hosts."""

    config: Keys  # without the namespace, and without secrets
    hosts: dict[str, SurveyedHost]  # by the name of the member
    keys: Sequence[LoginKey]
    findings: Sequence[Finding]
    secrets: Secrets = field(default_factory=dict)
    cluster: FoundCluster | None = None  # a cluster already running on the hosts
    refusals: Sequence[Refusal] = ()  # reasons why it cannot be adopted yet
    vm_choices: Sequence[tuple[str, str]] = ()  # lines of the report, each with its label

    @property
    def machines(self) -> str:
        """The word for the user's machines in messages: "hosts" or "hypervisors"."""
        return "hypervisors" if "hypervisors" in self.config else "hosts"


def requested_hosts(request: InitRequest) -> list[Destination]:
    """Resolve the host arguments as ssh would, and validate the options without connecting."""
    hosts = resolve_hosts(request.typed_hosts)
    require_sources(request)
    return hosts


def require_sources(request: InitRequest) -> None:
    """Raise InvalidInputError if --release, --restic or --backup is invalid."""
    software.require_source(software.ETCD, request.release)
    software.require_source(software.RESTIC, request.restic)
    backup_store(request)


def propose_stack(request: InitRequest, stack: str, hosts: Sequence[Destination]) -> StackProposal:
    """Inspect the hosts and propose a configuration, asking the user where there is a choice."""
    store = backup_store(request)
    store_host = sftp_host(store, hosts[0].jump)
    store_jumps = [store_host.jump] if store_host and store_host.jump else []
    survey = Survey(
        candidate_keys(request.identity, hosts, further_jumps=store_jumps),
        yes=request.yes,
        sudo_password=read_password(request.sudo_password_file),
    )
    survey.trust_hosts(hosts, store_host)
    surveyed = survey.describe_hosts(hosts)
    cluster = find_cluster(surveyed, survey)
    by_name, addresses = _members(surveyed, cluster, request)
    architecture = members.common_architecture(list(by_name.values()))
    destinations = [host.destination for host in by_name.values()]
    member_keys = _member_keys(by_name, addresses, survey)
    secrets = _secrets(by_name, survey)

    def with_delivery(source: Keys) -> Keys:
        return asyncio.run(_with_delivery(source, survey, destinations))

    print_progress("reading the checksum of etcd")
    fitting = cluster.version if cluster else None
    release = software.find_etcd(request.release or fitting, architecture)
    config: Keys = {"name": cluster_name(stack), "release": with_delivery(release), **member_keys}
    if store:
        host_key = survey.trusted[store_host] if store_host else ""
        config["backup"] = backup_keys(request, architecture, with_delivery, host_key)
    if request.open_firewall:
        config["open_firewall"] = True
    if cluster:
        config = _for_adoption(config, cluster)
    spec = valid_spec(with_secrets(config, secrets))
    spec = replace(spec, adopt=cluster.cluster_id if cluster else None)
    print_progress("checking the hosts")
    findings = asyncio.run(preflight_findings(spec))
    if not request.open_firewall and agrees_to_open(findings, yes=request.yes):
        config["open_firewall"] = True
        findings = [finding for finding in findings if finding.check != "firewall"]
    keys = list(dict.fromkeys(_used_keys(by_name, survey).values()))
    return StackProposal(
        config=config,
        hosts=by_name,
        keys=keys,
        findings=findings,
        secrets=secrets,
        cluster=cluster,
        refusals=cluster.refusals(spec, has_backup=bool(store)) if cluster else (),
    )


def _members(
    surveyed: Sequence[SurveyedHost], cluster: FoundCluster | None, request: InitRequest
) -> tuple[dict[str, SurveyedHost], list[str]]:
    """Return the hosts by member name, and the member addresses in the same order."""
    if cluster:
        return cluster.hosts, list(cluster.addresses.values())
    members.require_usable_size(len(surveyed))
    hosts = dict(zip(members.member_names(surveyed), surveyed, strict=True))
    return hosts, choose_addresses(surveyed, request)


def _for_adoption(config: Keys, cluster: FoundCluster) -> Keys:
    """Return `config` with the running cluster's names and settings, but without `adopt`."""
    keys = adoption_keys(cluster.answering, config["members"])
    if backups := cluster.state.backups:
        keys["name"] = backups.cluster
    return config | keys


def _member_keys(hosts: dict[str, SurveyedHost], addresses: Sequence[str], survey: Survey) -> Keys:
    """Return the `members` configuration, with shared SSH settings moved to `ssh`."""
    used = _used_keys(hosts, survey)
    choices = key_choices(used, {})
    declared = {
        name: members.member_keys(hosts[name], address, choices)
        for name, address in zip(hosts, addresses, strict=True)
    }
    ssh = members.common_keys(declared) | survey.agent_keys(used)
    if ssh:
        return {"members": members.without_common(declared, ssh), "ssh": ssh}
    return {"members": declared}


def _used_keys(hosts: dict[str, SurveyedHost], survey: Survey) -> dict[Destination, LoginKey]:
    hops = [hop for host in hosts.values() for hop in reversed(host.destination.hops)]
    return {hop: survey.keys[hop] for hop in hops}


def _secrets(hosts: dict[str, SurveyedHost], survey: Survey) -> Secrets:
    passwords = {name: survey.passwords.get(host.destination) for name, host in hosts.items()}
    return login_secrets(survey.sudo_password, passwords)


async def _with_delivery(source: Keys, survey: Survey, hosts: Sequence[Destination]) -> Keys:
    """Return the release configuration, with `delivery: push` if a host cannot download its URL."""
    if "url" not in source:
        return source
    script = Script("try_download", {"URL": source["url"]})
    async with survey.connections(hosts) as connections:
        runs = [connections.run(name, script, SECONDS) for name in connections.names]
        answers = await asyncio.gather(*runs)
    can_download = all(answer.strip() == "yes" for answer in answers)
    return source if can_download else source | {"delivery": "push"}
