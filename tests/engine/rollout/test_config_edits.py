"""Edits of a running cluster: those that hurt, and the keys that no other test changes on machines."""

import json
import re
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from etcd_cluster.components.artifacts.artifacts import file_sha256
from etcd_cluster.config.lengths import MOST_CLIENTS
from tests.config.fixtures import changed
from tests.engine.conftest import VERSION, Machines, lab
from tests.engine.helpers.members import processes
from tests.engine.helpers.s3_store import start_s3
from tests.engine.helpers.sftp_store import CREATE_USER
from tests.engine.helpers.stack import PROJECT, Stack
from tests.helpers import mirror

pytestmark = pytest.mark.soak

MEMBERS = ("m1", "m2", "m3")
FILL = "for n in $(seq 30); do head -c 1000000 /dev/zero | tr '\\0' x | etcdctl put filling-$n; done"
# The lab has pinned the first key, so that one stays too.
NEW_HOST_KEY = """
key=/etc/ssh/ssh_host_ecdsa_key
printf 'HostKey %s\\n' /etc/ssh/ssh_host_ed25519_key $key >/etc/ssh/sshd_config.d/keys.conf
ssh-keygen -q -t ecdsa -N '' -f $key && systemctl reload ssh && cut -d' ' -f1,2 $key.pub
"""
START_PROXY = r"""
cat >/root/proxy <<'END'
while read -r line && ((${#line} > 1)); do echo "$line" >>/root/proxied; done
exec 3<>/dev/tcp/127.0.0.1/9000
printf 'HTTP/1.1 200 OK\r\n\r\n'
cat <&3 &
cat >&3
END
systemd-run --quiet systemd-socket-activate --listen 3128 --accept --inetd bash /root/proxy
"""
SUITE = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"
SETTINGS = {  # the new value, and what etcd.yml has then
    "snapshot_count": (5000, "snapshot-count: 5000"),
    "auto_compaction": ({"mode": "revision", "retention": 1000}, "auto-compaction-mode: revision"),
    "max_request_bytes": ("1MiB", "max-request-bytes: 1048576"),
    "max_txn_ops": (64, "max-txn-ops: 64"),
    "max_concurrent_streams": (100, "max-concurrent-streams: 100"),
    "initial_corrupt_check": (False, "InitialCorruptCheck=false"),
    "compact_hash_check": (False, "CompactHashCheck=false"),
    "compact_hash_check_time": ("2m", "compact-hash-check-time: 120000000000"),
    "corrupt_check_time": ("1h", "corrupt-check-time: 3600000000000"),
    "stop_grpc_service_on_defrag": (True, "StopGRPCServiceOnDefrag=true"),
    "watch_progress_notify_interval": ("7s", "watch-progress-notify-interval: 7000000000"),
    "warning_apply_duration": ("1s", "warning-apply-duration: 1000000000"),
    "metrics_listen": ("member", "listen-metrics-urls"),
    "cipher_suites": ([SUITE], SUITE),
}


@pytest.fixture(scope="module")
def cluster(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    settings = {"heartbeat_interval": "400ms", "election_timeout": "4s"}  # load starts no election
    stack = Stack("edits", tmp_path_factory.mktemp("edits"), machines.config("edits", settings=settings))
    stack.secret("ssh.private_key", machines.key)
    stack.up()
    yield stack
    stack.forget()


def edit(stack: Stack, **change: Any) -> None:
    config = {f"etcd-cluster:{key}": value for key, value in change.items()}
    stack.file.write_text(yaml.safe_dump(changed(yaml.safe_load(stack.file.read_text()), {"config": config})))


def review(stack: Stack, code: int, **change: Any) -> dict[str, Any]:
    """The preview of an edit, which is taken back."""
    written = stack.file.read_text()
    edit(stack, **change)
    done = stack.attempt_operation("preview", "--json")
    stack.file.write_text(written)
    assert done.returncode == code, done.stdout + done.stderr
    return json.loads(done.stdout)["clusters"][0]


def test_a_quota_below_the_data_is_refused_until_they_fit(cluster: Stack, machines: Machines) -> None:
    machines.run("m1", FILL)
    before = processes(machines, *MEMBERS)
    edit(cluster, settings={"quota": "16MiB"})
    assert "but settings.quota is 16 MiB" in review(cluster, 3)["refusal"]
    assert "etcd-cluster free-space" in cluster.failed_up()
    cluster.operation("converge")  # the refused quota was not stored, so there is nothing to apply
    assert processes(machines, *MEMBERS) == before
    machines.run("m1", "etcdctl put still writable && etcdctl del --prefix filling-")
    cluster.operation("free-space")
    assert "reaches the lower quota" in cluster.pulumi("up", "--yes")
    machines.run("m1", "grep 'quota-backend-bytes: 16777216' /opt/etcd/cfg/etcd.yml && etcdctl put still writable")


def test_other_ports_are_refused_also_without_a_preview(cluster: Stack) -> None:
    edit(cluster, ports={"client": 2479, "peer": 2480})
    output = cluster.failed_up()
    edit(cluster, ports=None)
    assert re.findall(r"pulumi config set --path etcd-cluster:(\S+ \d+)", output) == [
        "ports.client 2379",
        "ports.peer 2380",
    ]
    cluster.pulumi("preview", "--expect-no-changes")


def test_a_port_for_metrics_that_another_program_has_is_refused(cluster: Stack, machines: Machines) -> None:
    for address in ("9100", "127.0.0.9:9101"):
        machines.run("m2", f"systemd-run --socket-property=ListenStream={address} true")
    assert "this port is used by systemd on m2." in review(cluster, 3, ports={"metrics": 9100})["refusal"]
    assert "restart m2 (because of ports.metrics)" in review(cluster, 0, ports={"metrics": 9101})["plan"]


def test_fewer_members_a_rebuild_and_a_downgrade_have_cautions(cluster: Stack) -> None:
    lab("release", "3.5.37")
    older = {"version": "3.5.37", "directory": ".cache/release/3.5.37", "downgrade": "3.5"}
    assert "3 members become 1" in review(cluster, 0, members={"m2": None, "m3": None})["cautions"][0]
    assert review(cluster, 0, members={"m2": {"rebuild": 1}})["cautions"][0].endswith("fewer during the rebuild: m2")
    assert "downgrade" in review(cluster, 0, release=older)["cautions"][0]


def test_a_change_that_waits_for_staging_is_a_refusal(cluster: Stack, tmp_path: Path) -> None:
    staging = tmp_path / "staging.json"
    staging.write_text(cluster.pulumi("stack", "output", "--json"))
    promotion = {"from": str(staging), "healthy_for": "1h", "except": ["settings.max_wals"]}
    refused = review(cluster, 3, promotion=promotion, settings={"log_level": "warn", "max_wals": 6})
    assert {row["key"] for row in refused["changes"]} == {"promotion", "settings.log_level", "settings.max_wals"}
    assert ("settings.log_level" in refused["refusal"], "max_wals" in refused["refusal"]) == (True, False)


def test_a_preview_answers_with_the_most_clients_and_refuses_more(cluster: Stack) -> None:
    written = cluster.file.read_text()
    edit(cluster, clients={f"app{number}": {} for number in range(MOST_CLIENTS + 1)})
    refused = cluster.run("preview")
    cluster.file.write_text(written)
    assert f"Write at most {MOST_CLIENTS}" in refused.text
    clients = {f"app{number}": {} for number in range(MOST_CLIENTS)}
    assert len(review(cluster, 0, clients=clients)["changes"]) == MOST_CLIENTS


def test_many_keys_change_without_a_restart(cluster: Stack, machines: Machines) -> None:
    lab("restic")
    machines.run("m2", "mkdir /srv/metrics")
    machines.run("m3", CREATE_USER)
    host = machines.machines[2]
    store = {"store": f"sftp:keeper@{host['address']}:/home/keeper/etcd", "host_key": host["host_key"]}
    cluster.secret("backup.credentials", machines.run("m3", "cat /root/keeper"))
    before = processes(machines, *MEMBERS)
    edit(
        cluster,
        backup=store | {"restic": {"archive": ".cache/restic/restic.deb"}},
        clients={"app": {"hosts": {"m1": {}}, "directory": "/etc/app"}},
    )
    cluster.up()
    new_key = machines.run("m2", NEW_HOST_KEY).strip()
    restic = PROJECT / ".cache/restic/restic"
    keep = {"last": 4, "within": "2d", "hourly": 5, "daily": 6, "weekly": 7}
    edit(
        cluster,
        backup={"restic": {"archive": str(restic), "sha256": file_sha256(restic)}, "keep": keep},
        clients={"app": {"directory": "/etc/moved", "owner": "nobody", "reload": "touch /run/seen", "timeout": "2m"}},
        members={"m2": {"host_key": new_key, "former_host_key": machines.machines[1]["host_key"]}},
        certificates={"leaf": {"renew": "30d"}, "authority": {"renew": "100d"}},
        limits=dict.fromkeys(("connect", "observe", "boot", "bootstrap", "step", "whole"), "10m"),
        metrics_textfile="/srv/metrics",
        client_networks=["10.77.0.0/16", *(f"2001:db8:aaaa:bbbb:cccc:dddd:{n:x}:0/112" for n in range(1, 1000))],
    )
    cluster.up()
    assert processes(machines, *MEMBERS) == before
    assert machines.run("m1", "test -e /run/seen && stat -Lc %U /etc/moved/client.key").strip() == "nobody"
    machines.run("m2", "grep 'KEEP_WEEKLY=.*7' /opt/etcd/backup/settings")
    machines.run("m2", "systemctl start etcd-metrics && ls /srv/metrics/*.prom")
    assert "dddd:3e7:" in machines.run("m3", "nft list ruleset")


def test_backups_follow_a_new_region_and_a_new_proxy(cluster: Stack, machines: Machines) -> None:
    lab("restic")
    address = machines.machines[2]["address"]
    store = start_s3(machines, "m3", address) | {"restic": {"archive": ".cache/restic/restic.deb"}}
    cluster.configure({"backup": store})
    cluster.secret("backup.credentials", "key:secret")
    cluster.up()
    machines.run("m3", START_PROXY)
    edit(cluster, backup={"region": "eu-central-1", "bucket_lookup": "path", "proxy": f"http://{address}:3128"})
    cluster.up()
    machines.run("m3", "rm /root/proxied")
    cluster.operation("backup")
    assert f"CONNECT {address}:9000" in machines.run("m3", "cat /root/proxied")
    machines.run("m1", "grep eu-central-1 /opt/etcd/backup/options && grep =path /opt/etcd/backup/options")
    edit(cluster, backup=None)


def test_many_keys_change_with_one_restart(cluster: Stack, machines: Machines, tmp_path: Path) -> None:
    copies = shutil.copytree(PROJECT / ".clients/edits/admin", tmp_path / "copies")
    archive, _ = mirror.pack_etcd(tmp_path, PROJECT / ".cache/release" / VERSION)
    edit(
        cluster,
        settings={key: value for key, (value, _) in SETTINGS.items()},
        profile="etcd",
        ports={"metrics": 2481},
        metrics_networks=["10.77.0.0/16"],
        certificates={"authority": {"validity": "4000d"}},
        release={"directory": None, "archive": str(archive)},
    )
    cluster.up()
    written = machines.run("m3", "cat /opt/etcd/cfg/etcd.yml").replace('"', "")
    assert [line for _, line in SETTINGS.values() if line not in written] == []
    address = machines.machines[2]["address"]
    curl = ("run", "curl", "--noproxy", "*", "--silent", "--show-error")
    assert '"health":"true"' in lab(*curl, f"http://{address}:2481/health")
    files = ("--cacert", f"{copies}/ca.crt", "--cert", f"{copies}/client.crt", "--key", f"{copies}/client.key")
    assert '"health":"true"' in lab(*curl, *files, f"https://{address}:2379/health")

    edit(cluster, settings={"cipher_suites": None, "tls_min_version": "TLS1.3"})
    cluster.up()
    machines.run("m1", "etcdctl put still writable")
    with pytest.raises(AssertionError, match="protocol version"):
        lab(*curl, *files, "--tls-max", "1.2", f"https://{address}:2379/health")
