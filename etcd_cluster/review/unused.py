"""Reports configuration keys that are set but have no effect on this cluster."""

from collections import defaultdict

from etcd_cluster.config.namespace import Place, key_path
from etcd_cluster.environments.edits import Edit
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


def effective_edits(changes: Changes) -> list[Edit]:
    """Return the edits of the keys that have an effect on this cluster."""
    unused = _reasons(changes)
    return [edit for edit in changes.edits if not edit.is_below(*unused)]


def _reasons(changes: Changes) -> dict[Place, str]:
    """Return the configuration paths that have no effect, each with the reason."""
    members = changes.names("members")
    kinds = {changes.text("members", name, "kind") for name in members}
    hypervisors = {changes.text("members", name, "hypervisor") for name in members}
    with_hosts = {place[1] for place in changes.values if place[2:3] == ("hosts",)}
    reasons = IGNORED_BY_ETCD | _login_reasons(
        changes, has_hosts="ssh" in kinds or bool(with_hosts)
    )
    for name in set(changes.names("hypervisors")) - hypervisors:
        reasons["hypervisors", name] = "no member runs there"
    for name in set(changes.names("clients")) - with_hosts:
        for key in FOR_CLIENT_HOSTS:
            reasons["clients", name, key] = "the client has no `hosts`"
    if "libvirt" not in kinds:
        reasons |= dict.fromkeys(
            [("image",), ("machine",), ("limits", "boot")], "no member is a VM"
        )
    if "ssh" not in kinds:
        reasons[("on_leave",)] = "all members are VMs"
    if changes.text("backup", "read_only") == "true":
        reasons["backup", "every"] = reasons["backup", "keep"] = "`backup.read_only` is true"
    if changes.is_first_run:
        reasons[("restored_cluster",)] = "the stack is new"
    if not (changes.text("adopt") or changes.rotation):  # an adoption can go on without the key
        reasons[("adopt_without",)] = reasons[("adopted_certificates",)] = "`adopt` is not set"
    return reasons


def _login_reasons(changes: Changes, *, has_hosts: bool) -> dict[Place, str]:
    """Return the keys of `ssh` that no login uses. `has_hosts` means existing or client hosts."""
    written = {place: value.text for place, value in changes.values.items() if value.text}
    users = {text for place, text in written.items() if _is_host_user(place)}
    reasons: dict[Place, str] = {}
    if not any(place[-1] == "key" for place in written):
        reasons["ssh", "private_keys"] = "no host selects a key with `key`"
    if users <= {"root"}:
        reasons["ssh", "sudo_password"] = reasons["ssh", "sudo_passwords"] = "all logins are root"
    if not has_hosts:
        keys = ["jump", "proxy_command", "sudo_password", "sudo_passwords"]
        if not any(place[0] == "hypervisors" and "jump" in place for place in written):
            keys += ["private_key", "identity_file", "agent"]
        reasons |= {("ssh", key): "all members are VMs" for key in keys}
    return reasons


def _is_host_user(place: Place) -> bool:
    return place[0] in {"members", "clients"} and place[-1] == "user" and "jump" not in place
