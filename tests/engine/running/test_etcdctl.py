"""`etcd-cluster etcdctl` with the real etcdctl."""

import json
import os
import re
from pathlib import Path

from tests.engine.conftest import VERSION, Machines
from tests.engine.helpers.members import voters
from tests.engine.helpers.stack import PROJECT, Stack

# Like etcdctl 3.3, this speaks API v2 unless the variable is set.
OLD_ETCDCTL = f"""#!/bin/sh
[ "$ETCDCTL_API" = 3 ] && unset ETCDCTL_API && exec {PROJECT}/.cache/release/{VERSION}/etcdctl "$@"
[ "$1" = --version ] && exec printf 'etcdctl version: 3.3.15\\nAPI version: 2\\n'
echo 'flag provided but not defined: -cacert' >&2; exit 1
"""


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


def test_defrag_blocks_only_one_member_and_names_the_command_for_all(cluster: Stack) -> None:
    done = cluster.operation("etcdctl", "defrag")
    assert done.stdout.count("Finished defragmenting") == 1
    assert re.search(r"only the endpoint of m\d", done.stderr)
    assert f"\n  etcd-cluster defrag --stack {cluster.name}\n" in done.stderr


def test_a_snapshot_is_saved_while_the_first_member_is_down(cluster: Stack, machines: Machines, tmp_path: Path) -> None:
    machines.run("m1", "systemctl stop etcd")
    try:
        done = cluster.operation("etcdctl", "snapshot", "save", str(tmp_path / "etcd.db"))
    finally:
        machines.run("m1", "systemctl start etcd")
    assert re.search("only the endpoint of m[23]", done.stderr)
    assert (tmp_path / "etcd.db").stat().st_size
    assert voters(machines) == ["m1", "m2", "m3"]


def test_every_etcdctl_speaks_api_v3_without_a_warning(cluster: Stack, tmp_path: Path) -> None:
    done = cluster.attempt_operation("etcdctl", "put", "api", "3", ETCDCTL_API="2")
    assert (done.stdout, done.stderr) == ("OK\n", "")
    (tmp_path / "etcdctl").write_text(OLD_ETCDCTL)
    (tmp_path / "etcdctl").chmod(0o755)
    done = cluster.attempt_operation("etcdctl", "del", "api", PATH=f"{tmp_path}:{os.environ['PATH']}")
    assert done.stdout == "1\n", done.stderr


def test_a_missing_admin_key_comes_back_from_the_state(cluster: Stack) -> None:
    key = PROJECT / ".clients" / cluster.name / "admin/client.key"
    content = key.read_text()
    key.unlink()
    cluster.operation("etcdctl", "get", "a")
    assert (key.read_text(), key.stat().st_mode & 0o777) == (content, 0o600)
