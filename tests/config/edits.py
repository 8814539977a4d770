"""Every key of the schema, and an example of an edit for each."""

from collections.abc import Iterator
from functools import reduce
from typing import Any, get_args, get_origin

from etcd_cluster.config.schema import Configuration
from etcd_cluster.config.schema_walk import bare_type, is_model, keys_of, marks_of, variants
from etcd_cluster.etcd.effects import Effect
from tests.components.stacks import RELEASE, S3, VIRTUAL, existing, host_key, virtual
from tests.config.fixtures import CERTIFICATE, changed


def schema_keys(annotation: object, path: str = "", effects: tuple[Effect, ...] = ()) -> Iterator[tuple[str, tuple]]:
    """Each key, with the effects that it and the mappings above it declare. A kind of member is its name."""
    annotation = bare_type(annotation)
    entry = bare_type(get_args(annotation)[1]) if get_origin(annotation) is dict else None
    is_repeated = path.endswith(".jump") and path != ".ssh.jump"
    if is_model(annotation) and not is_repeated:
        for key, field in keys_of(annotation).items():
            yield from schema_keys(field.annotation, f"{path}.{key}", (*effects, *marks_of(field, Effect)))
    elif is_model(entry):
        yield from schema_keys(entry, f"{path}.x", effects)
    elif models := variants(entry or annotation):
        for tag, model in models.items():
            yield from schema_keys(model, f"{path}.{tag}" if entry else path, effects)
    else:
        yield path[1:], effects


def with_values(config: dict[str, Any], values: dict[str, Any]) -> dict[str, Any]:
    for key, value in values.items():
        path = key.replace("members.ssh.", "members.m1.").replace("members.libvirt.", "members.m1.").split(".")
        config = changed(config, reduce(lambda inner, name: {name: inner}, reversed(path), value))
    return config


class Together(dict):
    """An edit that is valid only with those of other keys."""


DECLARED = dict(schema_keys(Configuration))
SHA = "12" * 32
URL = "https://example.org/other"
KEY = "-----BEGIN OPENSSH PRIVATE KEY-----\n{}\n-----END OPENSSH PRIVATE KEY-----\n".format
JUMP = {"address": "192.0.2.8", "host_key": host_key(8)}
LOGIN = {"port": 2222, "user": "other", "key": "second", "identity_file": "/other.pub", "proxy_command": "nc %h %p"}
HYPERVISOR = VIRTUAL["hypervisors"]["hv"]
VM = virtual("m1")["m1"] | {"hypervisor": "x"}
PLAIN = {"name": "c", "release": RELEASE, "members": existing("m1"), "certificates": {"clients": []}}
SSH = {"jump": JUMP | {"port": 23}, "private_keys": {"second": KEY("AAAA")}}
CLIENT = {"directory": "/etc/x", "hosts": {"x": {"address": "192.0.2.7", "host_key": host_key(7)}}}
BOOT = {"kernel": f"{URL}/k", "kernel_sha256": "01" * 32, "initrd": f"{URL}/i", "initrd_sha256": "02" * 32}


def below(outer: str, values: dict[str, Any]) -> dict[str, Any]:
    return {f"{outer}.{key}": value for key, value in values.items()}


SETTINGS = {
    "heartbeat_interval": "150ms",
    "election_timeout": "2s",
    "quota": "1GiB",
    "snapshot_count": 77,
    "max_wals": 3,
    "auto_compaction.mode": Together({"settings.auto_compaction": {"mode": "periodic", "retention": "1h"}}),
    "auto_compaction.retention": 6,
    "max_request_bytes": "1MiB",
    "max_txn_ops": 64,
    "max_concurrent_streams": 99,
    "initial_corrupt_check": False,
    "compact_hash_check": False,
    "compact_hash_check_time": "2m",
    "corrupt_check_time": "1h",
    "stop_grpc_service_on_defrag": True,
    "watch_progress_notify_interval": "7s",
    "warning_apply_duration": "1s",
    "extra": {"max-learners": "2"},
    "log_level": "warn",
    "metrics": "extensive",
    "metrics_listen": Together({"settings.metrics_listen": None, "metrics_networks": None}),
    "tls_min_version": "TLS1.3",
    "cipher_suites": ["TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"],
}
# What a running cluster has besides PLAIN, and the new value of each key that is edited there.
EXAMPLES: list[tuple[dict[str, Any], dict[str, Any]]] = [
    (
        {
            "settings": {"auto_compaction": {"mode": "revision", "retention": 5}, "metrics_listen": "member"},
            "metrics_networks": ["10.1.0.0/16"],
            "ssh": SSH,
            "members.m1.user": "admin",
        },
        {
            "name": "other",
            **below("settings", SETTINGS),
            **below("release", {"version": "3.6.17", "url": URL, "sha256": SHA, "downgrade": "3.6"}),
            **below("ports", {"client": 3379, "peer": 3380, "metrics": 3381}),
            **below("members.ssh", LOGIN | {"jump": JUMP, "ssh_address": "192.0.2.9", "rebuild": 1}),
            **below("members.ssh", {"host_key": host_key(9), "former_host_key": host_key(9), "machine_id": "vm-1"}),
            **below("members.ssh", {"names": ["a.example"], "endpoint_name": "a.example"}),
            "members.ssh.address": Together({"members.m1": {"address": "192.0.2.9", "host_key": host_key(9)}}),
            "members.ssh.kind": Together(VIRTUAL | {"members": None, "members.m1": virtual("m1")["m1"]}),
            **below("ssh.jump", LOGIN | {"address": "192.0.2.9", "host_key": host_key(9), "via": [JUMP]}),
            **below("ssh", {"private_key": KEY("BBBB"), "identity_file": "/other.pub", "agent": "/agent"}),
            **below("ssh", {"sudo_password": "open sesame", "sudo_passwords": {"m1": "open sesame"}}),
            **below("limits", dict.fromkeys(("connect", "observe", "bootstrap", "step", "whole"), "77s")),
            **below("certificates.authority", {"validity": "4000d", "renew": "100d", "generation": 2}),
            **below("certificates", {"leaf.validity": "400d", "leaf.renew": "30d"}),
            **below("certificates", {"clients": ["app"], "names": ["a.example"]}),
            "certificates.authority.revoke_former": Together(
                {"certificates.authority": {"generation": 2, "revoke_former": "now"}}
            ),
            "client_networks": ["10.2.0.0/16"],
            "metrics_networks": ["10.2.0.0/16"],
            "open_firewall": True,
            "metrics_textfile": "/metrics",
            "on_leave": "delete_data",
            "time.servers": ["ntp.example"],
            "profile": "etcd",
            "authentication": False,
            "preflight.skip": ["clock"],
            "promotion.from": "missing.json",
            "defrag": False,
            "restored_cluster": "c2",
            "adopt": "c2",
            "allow": ["no_backups"],
        },
    ),
    (
        {
            "backup": S3 | {"keep": {"within": "9d"}},
            "ssh.private_keys": SSH["private_keys"],
            "members.m1.key": "second",
        },
        {
            **below("backup", {"store": f"s3:{URL}", "credentials": "A:B", "password": "p" * 16, "ca": CERTIFICATE}),
            **below("backup", {"region": "eu", "bucket_lookup": "dns", "proxy": "http://proxy", "every": "1h"}),
            **below("backup", {"read_only": True, "before_destroy": "required"}),
            **below("backup.keep", {"last": 5, "within": "1d", "hourly": 1, "daily": 1, "weekly": 1}),
            **below("backup.restic", {"url": URL, "sha256": SHA}),
            "ssh.private_keys": {"second": KEY("BBBB")},
            "ssh.proxy_command": "nc %h %p",
        },
    ),
    (
        {
            "clients.x": CLIENT | {"access": {"read": ["/a/"]}},
            "authentication": True,
            "ssh": SSH,
            "release.version": "3.6.18",
        },
        {
            **below("clients.x.hosts.x", LOGIN | {"address": "192.0.2.9", "host_key": host_key(9), "jump": JUMP}),
            **below("clients.x", {"directory": "/y", "owner": "app", "reload": "true", "check": "true"}),
            **below("clients.x", {"timeout": "9s", "switch_to": "c1", "gateway": True}),
            **below("clients.x.access", {"read": ["/b/"], "write": ["/b/"]}),
            "clients.x.access.all": Together({"clients.x.access": "all"}),
        },
    ),
    (
        {
            "clients.x": {"kind": "kubeadm", "hosts": CLIENT["hosts"]},
            "members": existing("m1", "m2", "m3"),
        },
        {
            "clients.x.kind": Together({"clients.x": CLIENT | {"kind": "plain"}}),
            "clients.x.update_kubeadm_config": True,
            "pause_after": 1,
        },
    ),
    (
        {
            "clients.x": {"gateway": True, "access": "all"},
            "authentication": True,
            "backup": S3 | {"store": "sftp:me@store:/etcd", "credentials": KEY("AAAA"), "host_key": host_key(8)},
        },
        {"clients.x.password": "sesame", "backup.host_key": host_key(9)},
    ),
    (
        {
            "members": None,
            "members.m1": VM,
            "hypervisors": {"x": HYPERVISOR, "far": HYPERVISOR | {"uri": "qemu+ssh://far.example/system"}},
            "image": VIRTUAL["image"] | BOOT | {"cmdline": "rw"},
        },
        {
            **below("members.libvirt", {"hypervisor": "far", "mac": "52:54:00:00:00:09", "rebuild": 1, "vcpus": 3}),
            **below("members.libvirt", {"memory": "5GiB", "names": ["a.example"], "endpoint_name": "a.example"}),
            "members.libvirt.address": Together({"members.m1": {"address": "192.0.2.9", "rebuild": 1}}),
            "members.libvirt.kind": Together({"members": None, "members.m1": existing("m1")["m1"]}),
            **below("hypervisors.x", {"uri": "qemu+unix:///system", "accelerator": "qemu", "pool": "other"}),
            **below("hypervisors.x", {"network": "other", "subnet": "192.0.2.0/25", "gateway": "192.0.2.1"}),
            **below("hypervisors.x", {"nameservers": ["192.0.2.1"], "jump": JUMP, "proxy_command": "nc %h %p"}),
            "hypervisors.x.bridge": Together({"hypervisors.x": {"network": None, "bridge": "br0"}}),
            **below("image", {"sha256": SHA, "kernel_sha256": SHA, "initrd_sha256": SHA, "cmdline": "ro"}),
            "image.source": Together({"image": {"source": URL, "sha256": SHA}}),
            "image.kernel": Together({"image": {"kernel": URL, "kernel_sha256": SHA}}),
            "image.initrd": Together({"image": {"initrd": URL, "initrd_sha256": SHA}}),
            **below("machine", {"vcpus": 3, "memory": "5GiB", "root_disk": "11GiB", "data_disk": "11GiB"}),
            **below("machine", {"protect_data": False, "user": "other"}),
            "limits.boot": "77s",
        },
    ),
]

# What a running cluster has besides PLAIN, and the edits that cannot act on it.
IDLE_EXAMPLES: list[tuple[dict[str, Any], dict[str, Any]]] = [
    (
        {"clients.x": {}},
        {
            **below("ssh", {"sudo_password": "open sesame", "sudo_passwords": {"m1": "open sesame"}}),
            **below("clients.x", {"directory": "/y", "reload": "true"}),
            "ssh.private_keys": SSH["private_keys"],
            "limits.boot": "77s",
            "machine.protect_data": False,
            "adopt_without": ["backups"],
            "adopted_certificates": "replace",
            "certificates.authority.company_folder": "/company",
        },
    ),
    (
        EXAMPLES[-1][0] | {"backup": S3 | {"read_only": True}},
        {
            **below("ssh", {"private_key": KEY("BBBB"), "identity_file": "/other.pub", "agent": "/agent"}),
            **below("ssh", {"jump": JUMP, "proxy_command": "nc %h %p"}),
            **below("backup", {"every": "1h", "keep.last": 3}),
            "hypervisors.far.pool": "other",
            "on_leave": "delete_data",
        },
    ),
]
