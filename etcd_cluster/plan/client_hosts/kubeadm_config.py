"""Compares the ConfigMap kubeadm-config with what the API servers use. Pure.

`kubeadm upgrade` and `kubeadm join` regenerate the API server manifests from this ConfigMap.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass

from etcd_cluster.advice.actions import UP, ByHand, RemoveKey, SetKey
from etcd_cluster.advice.fixes import Fix, fix_option
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.config.namespace import key_path
from etcd_cluster.etcd import kubeadm
from etcd_cluster.plan.client_hosts.problems import ClientProblem
from etcd_cluster.plan.client_hosts.steps import UpdateClient, UpdateKubeadmConfig
from etcd_cluster.plan.client_hosts.updates import (
    configured_urls,
    endpoint_changes,
    observed_pairs,
    plan_updates,
)
from etcd_cluster.plan.steps import Plan, Step
from etcd_cluster.state.adoption.stages import members_to_take_over
from etcd_cluster.state.client_hosts.endpoints import named_endpoints
from etcd_cluster.state.client_hosts.hosts import (
    MANIFEST,
    ClientTarget,
    KubeadmConfig,
    client_key,
    has_other_paths,
    uses_this_cluster,
)
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation


@dataclass(frozen=True, kw_only=True)
class ComparedConfig:
    """kubeadm's ConfigMap as read on one Kubernetes node, and the etcd settings it should have."""

    target: ClientTarget
    config: KubeadmConfig
    endpoints: tuple[str, ...]
    paths: Mapping[str, str]
    difference: str  # empty if it is current, or was not read
    is_early: bool  # the node or the members must be changed first


def compare_configs(observation: Observation, desired: Desired) -> list[ComparedConfig]:
    """Compare each Kubernetes cluster's kubeadm-config ConfigMap with its API servers.

    Return one result per ConfigMap. API servers can use different paths and DNS names for etcd, so
    the ConfigMap is up to date if it matches any one of them. If no node of a configured client can
    read the ConfigMap, that client gets one result with the error.
    """
    nodes = sorted(_compare_on_nodes(observation, desired), key=_rank)
    readers = {node.target.client.name for node in nodes if not node.config.problem}
    chosen: dict[str, ComparedConfig] = {}
    for node in nodes:
        client = node.target.client.name
        if not node.config.problem or client not in readers:
            chosen.setdefault(node.config.uid or client, node)
    return list(chosen.values())


def _rank(node: ComparedConfig) -> tuple[bool, bool]:
    return bool(node.difference), not node.target.client.update_kubeadm_config


def _compare_on_nodes(observation: Observation, desired: Desired) -> Iterator[ComparedConfig]:
    """Compare kubeadm's ConfigMap with each API server that uses, or will use, this cluster."""
    urls = configured_urls(desired)
    steps = plan_updates(observation, desired, urls).steps
    restarting = {step.members[0] for step in steps if step.reload and not step.keeps_certificates}
    for target, host in observed_pairs(observation, desired):
        server = host.api_server
        if server is None or server.config is None or kubeadm.OVERRIDES in server.flags:
            continue
        has_step = host.name in restarting
        if not has_step and (has_other_paths(server) or not uses_this_cluster(host, desired)):
            continue
        endpoints = named_endpoints(urls, host.endpoints, observation, desired, adds_names=has_step)
        yield ComparedConfig(
            target=target,
            config=server.config,
            endpoints=endpoints,
            paths=server.paths,
            difference=_difference(server.config, endpoints, server.paths, observation, desired),
            is_early=has_step or bool(members_to_take_over(observation, desired)),
        )


def _difference(
    config: KubeadmConfig,
    endpoints: Sequence[str],
    paths: Mapping[str, str],
    observation: Observation,
    desired: Desired,
) -> str:
    if config.problem:
        return ""
    if config.is_local:
        return "etcd.external in place of etcd.local"
    parts = [key for flag, key in kubeadm.FILE_KEYS.items() if config.paths[flag] != paths[flag]]
    if set(config.endpoints) != set(endpoints):
        parts += endpoint_changes(config.endpoints, endpoints, observation, desired)
    elif not set(config.http_endpoints).issubset(endpoints):
        parts.append("httpEndpoints")
    return ", ".join(parts)


def plan_kubeadm_configs(observation: Observation, desired: Desired) -> Plan:
    """Plan to update outdated kubeadm-config ConfigMaps, where `update_kubeadm_config` is set."""
    return tuple(
        UpdateKubeadmConfig(
            members=(node.target.name,), endpoints=node.endpoints, reason=node.difference
        )
        for node in compare_configs(observation, desired)
        if node.difference and node.target.client.update_kubeadm_config
    )


def config_problem(node: ComparedConfig) -> ClientProblem | None:
    """Return the problem if kubeadm's ConfigMap needs manual editing or repair, else None."""
    client = node.target.client
    if client.update_kubeadm_config and node.config.problem:
        message = f"this ConfigMap cannot be read on {node.target.host.name}: {node.config.problem}"
        return ClientProblem(name=kubeadm.CONFIG_MAP, message=message, fix=config_fix(node.target))
    if client.update_kubeadm_config or node.is_early or not node.difference:
        return None
    enable = SetKey(key=client_key(client.name, "update_kubeadm_config"), value="true")
    allow = ByHand(
        task="allow_kubeadm_config", text=f"set {key_path(enable.key)} to true", edit=enable
    )
    edit = ByHand(task="edit_kubeadm_config", text=_edit_text(node.endpoints, node.paths))
    return ClientProblem(
        name=kubeadm.CONFIG_MAP,
        kind="by_hand",
        message=f"this ConfigMap is outdated ({node.difference}), "
        "and 'kubeadm upgrade' and 'kubeadm join' write manifests from it",
        fix=(fix_option(allow, UP), fix_option(edit, when="you keep it current yourself")),
    )


def config_problems(observation: Observation, desired: Desired) -> list[ClientProblem]:
    """Return the problems with kubeadm-config ConfigMaps that the user must fix."""
    return list(filter(None, map(config_problem, compare_configs(observation, desired))))


def config_fix(target: ClientTarget) -> Fix:
    """Return the fix options for a node that cannot access the kubeadm-config ConfigMap."""
    repair = ByHand(
        task="repair_node", text=f"on {target.host.name}, remove the cause of this error"
    )
    remove = RemoveKey(key=client_key(target.client.name, "update_kubeadm_config"))
    return fix_option(repair, UP), fix_option(
        remove, UP, when="you keep the ConfigMap current yourself"
    )


def config_map_reminders(
    done: Collection[Step], observation: Observation, desired: Desired
) -> list[str]:
    """Return reminders to check kubeadm's ConfigMap if `done` changed an API server's flags.

    There is no reminder for a ConfigMap that this run has already compared.
    """
    updates = [step for step in done if isinstance(step, UpdateClient)]
    changed = [step.members[0] for step in updates if MANIFEST in step.files]
    return uncompared_reminders(changed, observation, desired)


def uncompared_reminders(
    names: Collection[str], observation: Observation, desired: Desired
) -> list[str]:
    """Return reminders to edit kubeadm's ConfigMap for these API servers, if it was not read."""
    compared = compare_configs(observation, desired)
    readers = {node.target.client.name for node in compared if not node.config.problem}
    reminders = {}
    for target, host in observed_pairs(observation, desired):
        if host.name in names and host.api_server and target.client.name not in readers:
            reminders[target.client.name] = (
                f"The ConfigMap {kubeadm.CONFIG_MAP} was not checked. Before the next "
                "'kubeadm upgrade' or 'kubeadm join', "
                f"{_edit_text(host.endpoints, host.api_server.flags).rstrip()}"
            )
    return list(reminders.values())


def _edit_text(endpoints: Sequence[str], paths: Mapping[str, str]) -> str:
    urls = ", ".join(f'"{url}"' for url in endpoints)  # an IPv6 address has brackets
    files = [f"      {key}: {paths.get(flag, '')}\n" for flag, key in kubeadm.FILE_KEYS.items()]
    return (
        with_commands("run on a control plane node", kubeadm.EDIT_CONFIG_MAP)
        + "In the editor, replace `etcd` in ClusterConfiguration with:\n"
        f"  etcd:\n    external:\n      endpoints: [{urls}]\n{''.join(files)}"
    )
