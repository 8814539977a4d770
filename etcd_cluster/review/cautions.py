"""Warns about changes that lose data, interrupt service, lock out a client or replace a VM."""

from collections.abc import Callable, Collection, Iterator
from ipaddress import ip_network

from etcd_cluster.common.quantities import parse_duration, parse_size
from etcd_cluster.config.namespace import Place
from etcd_cluster.environments.edits import Edit
from etcd_cluster.etcd.effects import Caution, Effect
from etcd_cluster.etcd.firewall import excludes
from etcd_cluster.etcd.versions import Version
from etcd_cluster.review.changes import DATA_DISK, Changes
from etcd_cluster.review.unused import effective_edits
from etcd_cluster.state.client_hosts.hosts import client_host_name

MACHINE_KEYS = ("machine_id", "former_host_key", "host_key")  # the first that is set is used
NO_BACKUPS = "the cluster makes no more backups"


def find_cautions(
    changes: Changes, recreated: Collection[str] = (), *, stops_service: bool = False
) -> tuple[str, ...]:
    """Return a warning for each risky change. `recreated` lists members with a new machine."""
    if changes.is_first_run:
        return tuple(changes.vm_cautions)
    found = [*_fewer_members(changes), *_rebuilds(changes), *changes.vm_cautions]
    for edit in effective_edits(changes):
        found += [
            *_declared_cautions(edit, changes),
            *_losses(edit, changes),
            *_lockouts(edit, changes),
        ]
    if changes.text("authentication") == "true":
        found += [f"the client {name} is locked out" for name in changes.removed_clients]
    for name in sorted(changes.file_sets.keys() & recreated):
        machine = "VM" if changes.text("members", name, "kind") == "libvirt" else "machine"
        found.append(f"the {machine} of {name} is replaced")
    if stops_service:
        found.append("clients cannot use the cluster while a member restarts")
    return tuple(dict.fromkeys(found))


def _declared_cautions(edit: Edit, changes: Changes) -> Iterator[str]:
    for caution in edit.marks(Caution):
        if caution.to not in {"", edit.after.text} or _is_added_or_removed(edit.place[:2], changes):
            continue
        if not caution.if_lower or _amount(edit.after.text) < _amount(edit.before.text):
            yield caution.message


def _is_added_or_removed(place: Place, changes: Changes) -> bool:
    edits = (edit for edit in changes.edits if edit.place == place)
    return any(edit.before.is_group or edit.after.is_group for edit in edits)


def _amount(text: str) -> int:
    return int(text) if text.isdecimal() else parse_size(text)


def _fewer_members(changes: Changes) -> Iterator[str]:
    entries = [edit for edit in changes.edits if edit.place[:-1] == ("members",)]
    after = len(changes.names("members"))
    before = after + sum(edit.before.is_group - edit.after.is_group for edit in entries)
    survived = (after - 1) // 2
    if after < before and survived == 0:
        yield f"{before} members become {after}: each failure or restart stops the cluster"
    elif after < before and survived < (before - 1) // 2:
        yield f"{before} members become {after}: the cluster stops if {survived + 1} of them fail"


def _rebuilds(changes: Changes) -> Iterator[str]:
    names = [name for name in changes.names("members") if _is_rebuilt(name, changes)]
    if names:
        yield (
            "these members leave, and join again without their data, so the cluster has one "
            f"member fewer during the rebuild: {', '.join(names)}"
        )


def _is_rebuilt(name: str, changes: Changes) -> bool:
    member = ("members", name)
    if _is_added_or_removed(member, changes):
        return False
    if changes.keys_below((*member, "rebuild"), (*member, "kind")):
        return True
    if changes.text(*member, "kind") == "libvirt":
        # Another source of the same image changes nothing.
        disks = [edit for edit in changes.edits if edit.is_below(("image", "sha256"), ("machine",))]
        disks = [
            one for one in disks if one.place != DATA_DISK or not changes.keeps_data_size(name)
        ]
        is_renamed = bool(changes.keys_below((*member, "hypervisor")))
        return is_renamed or any(Effect.REBUILD in edit.marks(Effect) for edit in disks)
    places = [(*member, key) for key in MACHINE_KEYS]
    if any(edit.after.is_unknown for edit in changes.edits if edit.place in places):
        return False  # only `pulumi up` knows
    before = filter(None, (changes.previous_text(*place) for place in places))
    after = filter(None, (changes.text(*place) for place in places))
    return next(before, "") != next(after, "")


def _deletes_data(changes: Changes) -> bool:
    return changes.text("on_leave") == changes.previous_text("on_leave") == "delete_data"


def _losses(edit: Edit, changes: Changes) -> Iterator[str]:
    before, after = edit.before.text, edit.after.text
    match edit.place:
        case ("members", name, "kind") if before == "libvirt":
            yield f"the VM of {name} is deleted, with its data volume"
        case ("members", name) if before and _deletes_data(changes):
            yield f"the data of {name} is deleted on its host"
        case ("release", "version") if Version.parse(after) < Version.parse(before):
            yield "this is a downgrade: etcd loses the fixes and features of the newer release"
        case ("backup", "password") if not changes.keys_below(("backup", "store")):
            if changes.text("backup") and changes.previous_text("backup"):
                yield (
                    "a backup store keeps its password, so 'pulumi up' fails unless this one "
                    "opens it. For a new password, also set a new backup.store"
                )
        case ("backup",) if before:
            yield NO_BACKUPS
        case ("backup", "read_only") if after == "true":
            yield NO_BACKUPS
        case ("backup", "store") if before and after:
            yield "`restore` no longer finds the backups in the previous backup store"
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
    removed = _entries(edit.before.text) - _entries(edit.after.text)
    match edit.place:
        case ("client_networks",) if _excludes_addresses(edit):
            yield f"clients outside of {changes.shown('client_networks')} are locked out"
            yield from _excluded_hosts(edit, changes)
        case ("settings", "cipher_suites") if edit.after.text and (removed or not edit.before.text):
            yield "clients of TLS 1.2 without one of settings.cipher_suites are locked out"
        case ("certificates", "names") | ("members", _, "names" | "endpoint_name") if removed:
            yield f"clients that use a name that {edit.key} no longer has are locked out"
        case ("clients", name, *rest):
            yield from _client_lockouts(str(name), tuple(rest), changes)


def _client_lockouts(name: str, below: tuple[str | int, ...], changes: Changes) -> Iterator[str]:
    if name not in changes.clients:
        return
    is_new = any(other.place == ("clients", name) for other in changes.edits)
    has_hosts = any(place[:3] == ("clients", name, "hosts") for place in changes.values)
    match below:
        case ("gateway" | "password",) if not (is_new or has_hosts):
            yield f"the client {name} is locked out until it gets its new files"
        case ("access", _) if _loses_rights(name, changes):
            yield f"the client {name} loses permissions"
        case ("access",) if _loses_limit(name, changes):
            yield f"the client {name} has no `access` any more, so it gets all permissions"


def _loses_limit(name: str, changes: Changes) -> bool:
    access = ("clients", name, "access")
    had_prefixes = any(changes.previous_text(*access, key) for key in ("read", "write"))
    return had_prefixes and not changes.text(*access)


def _loses_rights(name: str, changes: Changes) -> bool:
    def prefixes(read: Callable[..., str], *keys: str) -> tuple[str, ...]:
        """Return the prefixes of these lists. A client without any has the empty prefix."""
        lists = {key: _entries(read("clients", name, "access", key)) for key in ("read", "write")}
        if not any(lists.values()):
            return ("",)
        return tuple(prefix for key in keys for prefix in lists[key])

    if changes.text("authentication") != "true" or name not in changes.previous_clients:
        return False
    return any(
        not prefix.startswith(prefixes(changes.text, *keys))
        for keys in (("read", "write"), ("write",))
        for prefix in prefixes(changes.previous_text, *keys)
    )


def _excludes_addresses(edit: Edit) -> bool:
    if not edit.after.text:
        return False
    allowed = [ip_network(subnet) for subnet in _entries(edit.after.text)]
    for previous in map(ip_network, _entries(edit.before.text) or {"0.0.0.0/0", "::/0"}):
        if not any(previous[0] in subnet and previous[-1] in subnet for subnet in allowed):
            return True
    return False


def _excluded_hosts(edit: Edit, changes: Changes) -> Iterator[str]:
    """Yield a caution for each client host whose SSH address `client_networks` loses."""
    before, after = _entries(edit.before.text), _entries(edit.after.text)
    members = {changes.text("members", name, "address") for name in changes.names("members")}
    for place, value in changes.values.items():
        match place:
            case ("clients", client, "hosts", host, "address") if value.text not in members:
                if excludes(after, value.text) and not excludes(before, value.text):
                    yield (
                        f"{client_host_name(str(client), str(host))} is probably locked out: "
                        f"client_networks does not include {changes.shown(*place)}"
                    )


def _entries(text: str) -> set[str]:
    return set(text.split(", ")) - {""}
