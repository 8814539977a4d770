"""The changes that lose data, stop the service, lock a client out or replace a VM."""

from collections.abc import Collection, Iterator
from ipaddress import ip_network

from etcd_cluster.etcd.quantities import parse_duration
from etcd_cluster.operations.environments.edits import Edit
from etcd_cluster.operations.review.changes import Changes

LOCKOUTS = {  # by the key and its new value
    ("authentication", "true"): "only the configured clients can use keys from now on",
    ("open_firewall", "false"): "firewalld and ufw lose their rules for etcd, and can block it",
    ("adopted_certificates", "replace"): "clients with their former certificates are locked out",
    ("settings.tls_min_version", "TLS1.3"): "clients without TLS 1.3 are locked out",
    ("certificates.authority.revoke_former", "now"): (
        "clients with a certificate of the previous authority are locked out at once"
    ),
}
NO_BACKUPS = "the cluster makes no further backups"


def find_cautions(
    changes: Changes, recreated: Collection[str] = (), *, stops_service: bool = False
) -> tuple[str, ...]:
    """One sentence for each. Pulumi creates the machines of the `recreated` members."""
    if changes.is_first_run:
        return ()
    found = []
    for edit in changes.edits:
        found += [*_losses(edit, changes), *_lockouts(edit, changes)]
    for name in sorted(changes.file_sets.keys() & recreated):
        machine = "VM" if changes.text("members", name, "kind") == "libvirt" else "machine"
        found.append(f"the {machine} of {name} is replaced")
    if stops_service:
        found.append("clients cannot use the cluster while a member restarts")
    return tuple(dict.fromkeys(found))


def _losses(edit: Edit, changes: Changes) -> Iterator[str]:
    before, after = edit.before.text, edit.after.text
    match edit.place:
        case ("members", name, "kind") if before == "libvirt":
            yield f"the VM of {name} is deleted, with its data volume"
        case ("members", name) if before and changes.text("on_leave") == "delete_data":
            yield f"the data of {name} are deleted on its host"
        case ("backup",) if before:
            yield NO_BACKUPS
        case ("backup", "read_only") if after == "true":
            yield NO_BACKUPS
        case ("backup", "store") if before and after:
            yield "`restore` no longer finds the backups in the previous store"
        case ("backup", "keep", key) if changes.text("backup") and _keeps_less(str(key), edit):
            yield f"the next backup deletes the backups that {edit.key} no longer keeps"


def _keeps_less(key: str, edit: Edit) -> bool:
    if not edit.before.text:
        return False
    if not edit.after.text:
        return True
    if key == "within":
        return parse_duration(edit.after.text) < parse_duration(edit.before.text)
    return int(edit.after.text) < int(edit.before.text)


def _lockouts(edit: Edit, changes: Changes) -> Iterator[str]:
    if text := LOCKOUTS.get((edit.key, edit.after.text)):
        yield text
    removed = _entries(edit.before.text) - _entries(edit.after.text)
    match edit.place:
        case ("client_networks",) if _excludes_addresses(edit):
            yield f"clients outside of {changes.shown('client_networks')} are locked out"
        case ("settings", "cipher_suites") if edit.after.text and (removed or not edit.before.text):
            yield "clients of TLS 1.2 without one of settings.cipher_suites are locked out"
        case ("certificates", "names") | ("members", _, "names" | "endpoint_name") if removed:
            yield f"clients that use a name that {edit.key} no longer has are locked out"
        case ("certificates", "authority", "generation"):
            yield "clients without `hosts` are locked out unless they get new files in the rotation"
        case ("clients", name, *rest):
            yield from _client_lockouts(str(name), tuple(rest), edit, changes)


def _client_lockouts(
    name: str, below: tuple[str | int, ...], edit: Edit, changes: Changes
) -> Iterator[str]:
    has_rights = changes.text("authentication") == "true"
    if not changes.text("clients", name):
        if has_rights:
            yield f"the client {name} is locked out"
        return
    is_new = any(other.place == ("clients", name) for other in changes.edits)
    has_hosts = any(place[:3] == ("clients", name, "hosts") for place in changes.values)
    match below:
        case ("gateway" | "password",) if not (is_new or has_hosts):
            yield f"the client {name} is locked out until it gets its new files"
        case ("access", key) if has_rights and _loses_rights(name, str(key), edit, changes):
            yield f"the client {name} loses rights"


def _loses_rights(name: str, key: str, edit: Edit, changes: Changes) -> bool:
    access = ("clients", name, "access")
    if changes.text(*access, "all") == "true":
        return False
    if key == "all":
        return edit.before.text == "true"
    kept = tuple(_entries(edit.after.text) | _entries(changes.text(*access, "write")))
    return not all(prefix.startswith(kept) for prefix in _entries(edit.before.text))


def _excludes_addresses(edit: Edit) -> bool:
    if not edit.after.text:
        return False
    allowed = [ip_network(subnet) for subnet in _entries(edit.after.text)]
    for previous in map(ip_network, _entries(edit.before.text) or {"0.0.0.0/0", "::/0"}):
        if not any(previous[0] in subnet and previous[-1] in subnet for subnet in allowed):
            return True
    return False


def _entries(text: str) -> set[str]:
    return set(text.split(", ")) - {""}
