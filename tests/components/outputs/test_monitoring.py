"""The outputs for Prometheus."""

import re

import yaml

from etcd_cluster.components.outputs.monitoring import prometheus_outputs
from etcd_cluster.config.parse import parse
from tests.components.stacks import RELEASE, existing

MEMBERS = existing("m1", "on")
CONFIG = {"name": "prod", "release": RELEASE, "members": MEMBERS, "allow": ["even_size"]}
OPEN = {"settings": {"metrics_listen": "member"}, "metrics_networks": ["192.0.2.0/24"]}


def test_a_stack_whose_metrics_nobody_can_reach_has_no_new_outputs() -> None:
    assert prometheus_outputs(parse(CONFIG)) == {}


def test_prometheus_gets_each_member_by_name() -> None:
    assert prometheus_outputs(parse(CONFIG | OPEN))["prometheus_targets"] == [
        {"targets": ["192.0.2.21:2381"], "labels": {"cluster": "prod", "instance": "m1"}},
        {"targets": ["192.0.2.22:2381"], "labels": {"cluster": "prod", "instance": "on"}},
    ]


def test_the_values_for_helm_name_each_member_and_send_no_token() -> None:
    members = {"m1": MEMBERS["m1"] | {"address": "2001:db8::1"}, "on": MEMBERS["on"] | {"address": "2001:db8::2"}}
    values = yaml.safe_load(prometheus_outputs(parse(CONFIG | OPEN | {"members": members}))["kube_prometheus_stack"])
    etcd = values["kubeEtcd"]
    assert etcd["endpoints"] == ["2001:db8::1", "2001:db8::2"]
    assert (etcd["serviceMonitor"]["bearerTokenFile"], etcd["serviceMonitor"]["authorization"]) == ("", None)
    cluster, *instances = etcd["serviceMonitor"]["relabelings"]
    assert cluster == {"targetLabel": "cluster", "replacement": "prod"}
    addresses = ("[2001:db8::1]:2381", "[2001:db8::2]:2381")
    found = [[one["replacement"] for one in instances if re.fullmatch(one["regex"], at)] for at in addresses]
    assert found == [["m1"], ["on"]]
