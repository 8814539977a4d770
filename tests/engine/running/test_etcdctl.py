"""`etcd-cluster etcdctl` with the real etcdctl."""

import json

from tests.engine.conftest import Machines
from tests.engine.stack import PROJECT, Stack


def test_it_reaches_the_stack_although_variables_name_another_cluster(cluster: Stack) -> None:
    other = {"ETCDCTL_ENDPOINTS": "https://127.0.0.1:9", "ETCDCTL_CERT": "other.crt"}
    assert cluster.attempt_operation("etcdctl", "put", "a key", "$a b", **other).stdout == "OK\n"
    assert cluster.operation("etcdctl", "get", "a key").stdout == "a key\n$a b\n"
    assert json.loads(cluster.operation("etcdctl", "del", "a key", "--json").stdout)["deleted"] == 1


def test_typed_endpoints_replace_those_of_the_stack(cluster: Stack, machines: Machines) -> None:
    url = f"https://{machines.machines[1]['address']}:2379"
    status = ("etcdctl", "--endpoints", url, "endpoint", "status", "--json")
    assert [one["Endpoint"] for one in json.loads(cluster.operation(*status).stdout)] == [url]
    assert len(json.loads(cluster.operation(*status, "--cluster").stdout)) == 3


def test_the_printed_fix_brings_back_a_missing_admin_key(cluster: Stack) -> None:
    (PROJECT / ".clients" / cluster.name / "admin/client.key").unlink()
    failed = cluster.attempt_operation("etcdctl", "get", "a")
    assert failed.returncode == 1
    assert "admin/client.key is missing" in failed.stderr
    assert "run 'pulumi up'" in failed.stderr
    cluster.up()
    cluster.operation("etcdctl", "get", "a")
