"""Reports configuration keys that are set but have no effect on this cluster."""

from collections import defaultdict

from etcd_cluster.config.namespace import Place, key_path
from etcd_cluster.review.changes import Changes

FOR_CLIENT_HOSTS = {
    "directory",
    "owner",
    "reload",
    "check",
    "timeout",
    "switch_to",
    "update_kubeadm_config",
}
# There, Go's HTTP server owns the connections, and gRPC gets only the requests (embed/serve.go).
IGNORED_BY_ETCD: dict[Place, str] = {
    ("settings", "extra", f"grpc-keepalive-{name}"): "etcd ignores it on a port with TLS and HTTP"
    for name in ("interval", "min-time", "timeout")
}


def unused_notes(changes: Changes) -> list[str]:
    """Return notes on new or edited configuration keys that have no effect, one per reason."""
    written = {edit.place: edit.after for edit in changes.edits}
    if changes.is_first_run:
        written = dict(changes.values)
    reasons = _reasons(changes)
    keys = defaultdict(set)
    for place, value in written.items():
        for outer in (place[:1], place[:2], place[:3]):
            if outer in reasons and not value.is_default:
                keys[reasons[outer]].add(key_path(outer))
    return [f"No effect, because {why}: {', '.join(sorted(keys[why]))}" for why in keys]


def _reasons(changes: Changes) -> dict[Place, str]:
    """Return the configuration paths that have no effect, each with the reason."""
    members = changes.names("members")
    kinds = {changes.text("members", name, "kind") for name in members}
    hypervisors = {changes.text("members", name, "hypervisor") for name in members}
    with_hosts = {place[1] for place in changes.values if place[2:3] == ("hosts",)}
    reasons = dict(IGNORED_BY_ETCD)
    for name in set(changes.names("hypervisors")) - hypervisors:
        reasons["hypervisors", name] = "no member runs there"
    for name in set(changes.names("clients")) - with_hosts:
        for key in FOR_CLIENT_HOSTS:
            reasons["clients", name, key] = "the client has no `hosts`"
    if "libvirt" not in kinds:
        reasons[("image",)] = reasons[("machine",)] = "no member is a VM"
    if "ssh" not in kinds:
        reasons[("on_leave",)] = "all members are VMs"
    if "ssh" not in kinds and not with_hosts:
        for key in ("jump", "proxy_command", "sudo_password", "sudo_passwords"):
            reasons["ssh", key] = "all members are VMs"
    if changes.is_first_run:
        reasons[("restored_cluster",)] = "the stack is new"
    if changes.is_first_run and not changes.text("adopt"):
        reasons[("adopt_without",)] = reasons[("adopted_certificates",)] = "`adopt` is not set"
    return reasons
