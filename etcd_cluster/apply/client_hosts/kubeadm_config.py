"""Updates the `etcd` section of the kubeadm-config ConfigMap through one node's API server."""

import json
from http import HTTPStatus

from etcd_cluster.advice.errors import ChangedError, OperationError
from etcd_cluster.etcd import kubeadm
from etcd_cluster.local.progress import print_progress
from etcd_cluster.plan.client_hosts.kubeadm_config import config_fix
from etcd_cluster.plan.client_hosts.steps import UpdateKubeadmConfig
from etcd_cluster.ssh.client_script import client_script
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.client_hosts.hosts import ClientTarget, ObservedClientHost
from etcd_cluster.state.client_hosts.kubeadm_config import KEY, parse_answer, with_external_etcd

SECONDS = 40  # an API server waits up to 30 for a webhook


async def update_kubeadm_config(
    step: UpdateKubeadmConfig, target: ClientTarget, host: ObservedClientHost, hosts: Hosts
) -> None:
    """Write the endpoints and certificate paths to the kubeadm-config ConfigMap.

    Raise ChangedError if the ConfigMap has changed since it was observed.
    """
    server = host.api_server
    if server is None or server.config is None:
        raise _not_updated(target, "it was not read")
    config = server.config
    text = with_external_etcd(config.text, step.endpoints, server.paths)
    if text is None:
        raise _not_updated(target, f"`etcd` in its {KEY} is not plain YAML, such as kubeadm writes")
    copy = f"{target.records}/{KEY}-{host.clock:.0f}.yaml" if config.is_local else ""
    script = client_script(
        "kubeadm_config",
        target,
        PATCH=json.dumps({"metadata": {"resourceVersion": config.version}, "data": {KEY: text}}),
        PREVIOUS=config.text,
        COPY=copy,
        SECONDS_EACH=str(SECONDS),
    )
    answer = parse_answer(await hosts.run(target.name, script, 2 * SECONDS))
    if answer.code == HTTPStatus.CONFLICT:
        raise ChangedError(f"another program has just changed the ConfigMap {kubeadm.CONFIG_MAP}")
    if answer.error:
        raise _not_updated(target, answer.error)
    if copy:
        print_progress(f"{target.name}: the previous {KEY}, with etcd.local, is in {copy}")


def _not_updated(target: ClientTarget, reason: str) -> OperationError:
    problem = f"{target.name}: the ConfigMap {kubeadm.CONFIG_MAP} cannot be updated: {reason}"
    return OperationError(problem, *config_fix(target))
