"""Outputs for Prometheus, if members serve metrics on their addresses. Pure."""

import json
import re
from collections.abc import Sequence
from typing import Any

from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.etcd.members import Member, url

VALUES = """\
# Values for the Helm chart kube-prometheus-stack, from version 81.2.4 on: \
earlier ones send the token of Prometheus to
# every member, without TLS.
kubeEtcd:
  endpoints: {addresses}
  service: {{port: {port}, targetPort: {port}}}
  serviceMonitor:
    bearerTokenFile: ""
    authorization: null  # from version 90 on
    relabelings:
      - {{targetLabel: cluster, replacement: {cluster}}}
{instances}
defaultRules:
  rules: {{etcd: false}}
"""


def prometheus_outputs(spec: ClusterSpec) -> dict[str, Any]:
    """Return the Prometheus outputs by name, or nothing unless `metrics_listen` is `member`."""
    if spec.settings.metrics_listen != "member":
        return {}
    return {
        "prometheus_targets": [_scrape_target(spec.name, member) for member in spec.etcd_members],
        "kube_prometheus_stack": _helm_values(spec.name, spec.etcd_members),
    }


def _metrics_address(member: Member) -> str:
    return url("http", member.address, member.ports.metrics).removeprefix("http://")


def _scrape_target(cluster: str, member: Member) -> dict[str, Any]:
    """Return the member's entry for `file_sd_configs`."""
    return {
        "targets": [_metrics_address(member)],
        "labels": {"cluster": cluster, "instance": member.name},
    }


def _helm_values(cluster: str, members: Sequence[Member]) -> str:
    """Return the Helm values, with strings quoted so that YAML does not read `on` as a boolean."""
    return VALUES.format(
        addresses=json.dumps([member.address for member in members]),
        port=members[0].ports.metrics,
        cluster=json.dumps(cluster),
        instances="\n".join(map(_instance_relabeling, members)),
    )


def _instance_relabeling(member: Member) -> str:
    pattern = re.escape(_metrics_address(member))
    return (
        f"      - {{sourceLabels: [__address__], regex: {json.dumps(pattern)}, "
        f"targetLabel: instance, replacement: {json.dumps(member.name)}}}"
    )
