"""Describes what a run changes, in terms of configuration keys."""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace

from etcd_cluster.common.invocation import PROGRAM, manual_page
from etcd_cluster.common.quantities import parse_size
from etcd_cluster.common.urls import hide_url_secrets
from etcd_cluster.config.certificates import ADMIN
from etcd_cluster.config.namespace import Place, key_path
from etcd_cluster.config.values import UNSET, ConfiguredValue, Values
from etcd_cluster.environments.edits import Edit, outer_edits
from etcd_cluster.etcd.effects import Effect
from etcd_cluster.version import VERSION

UNKNOWN = "(not known yet)"
EMPTY: Mapping[Place, str] = {
    ("client_networks",): "(all)",
    ("metrics_networks",): "(none)",
    ("certificates", "clients"): "(none)",
}
DIGEST = re.compile(r"\b([0-9a-f]{12})[0-9a-f]{52}\b")
HOST_KEY = re.compile(r"\bAAAA[A-Za-z0-9+/]{40,}([A-Za-z0-9+/]{12}=*)")
NOT_COMPARED = (
    "The last run used an earlier release of this tool, so only the members, their addresses, the "
    "release, the networks and the recorded settings are compared. The next preview compares all."
)
DATA_DISK = ("machine", "data_disk")
SHORTEST_PART = 6  # a shorter secret could occur in any text by chance


@dataclass(frozen=True, kw_only=True)
class ChangeRow:
    """One row in the list of changes."""

    key: str
    text: str
    before: str | None = None  # None: a secret, or no single value
    after: str | None = None


@dataclass(frozen=True, kw_only=True)
class Changes:
    """The differences between this run and the last finished run."""

    values: Values = field(default_factory=dict)
    edits: Sequence[Edit] = ()
    is_first_run: bool = False
    is_whole: bool = True  # False if the last run recorded only some of its values
    previous_version: str = VERSION
    data_sizes: Mapping[str, int] = field(default_factory=dict)  # of the VMs' volumes, in bytes
    # Only a preview has the other fields.
    file_sets: Mapping[str, Mapping[str, str]] = field(default_factory=dict)  # of the last rollout
    rotation: str = ""  # the phase of this run
    renewed_clients: Sequence[str] = ()
    vm_cautions: Sequence[str] = ()  # from the comparison with the live domains
    restored: tuple[str, str] | None = None  # the recorded ID of the cluster, and the new one

    def text(self, *place: str | int) -> str:
        """Return the configured value at the path `place`, even a secret, or "" if unset."""
        return self.values.get(place, UNSET).text

    def previous_text(self, *place: str | int) -> str:
        """Return the value at the configuration path `place` in the last finished `pulumi up`."""
        edited = (edit.before.text for edit in self.edits if edit.place == place)
        return next(edited, self.text(*place))

    def keeps_data_size(self, member: str) -> bool:
        """Return whether the size of a VM's data volume is acceptable for `machine.data_disk`.

        The volume must have the configured size. A larger one, such as after a manual resize, is
        also accepted unless this run lowers `machine.data_disk`.
        """
        size = self.data_sizes.get(member, 0)
        wanted = parse_size(self.text(*DATA_DISK))
        return size == wanted or size > wanted >= parse_size(self.previous_text(*DATA_DISK))

    def shown(self, *place: str | int) -> str:
        """Return the value at the configuration path `place` for display, with secrets hidden."""
        return shown_text(place, self.values.get(place, UNSET))

    def names(self, key: str) -> list[str]:
        """Return the sorted entry names below a top-level key, such as `members` or `clients`."""
        return sorted({str(place[1]) for place in self.values if place[0] == key})

    @property
    def clients(self) -> list[str]:
        """The names of all clients."""
        listed = self.text("certificates", "clients").split(", ")
        return sorted({ADMIN, *listed, *self.names("clients")} - {""})

    @property
    def previous_clients(self) -> set[str]:
        """The names of all clients in the last finished run."""
        listed = self.previous_text("certificates", "clients").split(", ")
        places = {*self.values, *(edit.place for edit in self.edits)}
        entries = [place for place in places if place[:-1] == ("clients",)]
        declared = [str(place[-1]) for place in entries if self.previous_text(*place)]
        return {ADMIN, *listed, *declared} - {""}

    @property
    def removed_clients(self) -> list[str]:
        """The names of the clients that the last finished run had, and this one does not have."""
        return sorted(self.previous_clients.difference(self.clients))

    @property
    def reach_hosts(self) -> bool:
        """Whether any edited key affects more than this tool, so that a client may depend on it."""
        return any(edit.marks(Effect) != [Effect.RUNS] for edit in self.edits)

    def keys_below(self, *patterns: Place) -> list[str]:
        """Return the edited configuration keys at or below these paths."""
        return [edit.key for edit in outer_edits(self.edits) if edit.is_below(*patterns)]


def removal_note(changes: Changes) -> str:
    """Return a note that the private keys of removed members and clients still work, or ""."""
    members = (edit for edit in changes.edits if edit.place[:-1] == ("members",))
    removed = [str(edit.place[-1]) for edit in members if edit.before.is_group]
    if changes.text("authentication") != "true":
        removed += changes.removed_clients
    if not removed:
        return ""
    return (
        f"The private keys of {', '.join(sorted(removed))} work until the next "
        f"rotation. {manual_page('certificates')} shows how to start one."
    )


def with_secrets(values: Values, secrets: set[str]) -> dict[Place, ConfiguredValue]:
    """Return the values, marking as secret each that contains or is part of one of `secrets`."""
    parts = {secret.strip().casefold() for secret in secrets} - {""}

    def has_secret(text: str) -> bool:
        entries = {text, *text.split(", ")}
        long_parts = (part for part in parts if min(len(part), len(text)) >= SHORTEST_PART)
        return bool(entries & parts) or any(part in text or text in part for part in long_parts)

    marked = dict(values)
    for place, value in values.items():
        if not (value.is_default or value.is_group) and has_secret(value.text.casefold()):
            marked[place] = replace(value, is_secret=True)
    return marked


def change_rows(changes: Changes) -> tuple[ChangeRow, ...]:
    """Return the rows of the preview's list of changes, or a cluster summary for a new stack."""
    if changes.is_first_run:
        return tuple(_summary_rows(changes))
    edited = [_edit_row(edit, changes) for edit in outer_edits(changes.edits)]
    return (*edited, *_other_rows(changes))


def shown_text(place: Place, value: ConfiguredValue) -> str:
    """Format a configured value for display, with secrets hidden."""
    if value.is_unknown:
        return UNKNOWN
    if value.is_secret:
        return "(secret)"
    return hide_url_secrets(value.text) or EMPTY.get(place, "(not set)")


def _short_text(text: str) -> str:
    return HOST_KEY.sub(r"...\1", DIGEST.sub(r"\1...", text))


def _edit_row(edit: Edit, changes: Changes) -> ChangeRow:
    if edit.after.is_group:
        previous_clients = changes.previous_text("certificates", "clients")
        has_existed = edit.place[2:] == ("access",) or _is_listed(edit.place, previous_clients)
        verb = "set" if has_existed else "added"
        return ChangeRow(key=edit.key, text=", ".join([verb, *_details(edit.place, changes)]))
    if edit.before.is_group:
        stays = _is_listed(edit.place, changes.text("certificates", "clients"))
        return ChangeRow(key=edit.key, text="removed, but the client stays" if stays else "removed")
    before, after = shown_text(edit.place, edit.before), shown_text(edit.place, edit.after)
    if edit.is_secret or before == after:
        return ChangeRow(key=edit.key, text=_secret_change(edit))
    text = _short_text(f"{before} -> {after}")
    return ChangeRow(key=edit.key, text=text, before=before, after=after)


def _is_listed(place: Place, listed: str) -> bool:
    """Return whether the configuration path `place` is `clients.NAME` for admin or a listed name.

    `listed` contains client names, separated by ", ". These clients exist even without such a key.
    """
    return place[:-1] == ("clients",) and place[-1] in {ADMIN, *listed.split(", ")}


def _secret_change(edit: Edit) -> str:
    if edit.after.is_unknown:
        return UNKNOWN
    if not edit.before.text:
        return "set"
    return "changed" if edit.after.text else "removed"


def _details(group: Place, changes: Changes) -> Iterator[str]:
    """Yield descriptions of the non-default values in a newly added mapping."""
    access = (*group[:2], "access")
    if group[0] == "clients" and group == access[: len(group)]:
        yield _rights(str(group[1]), changes)
    for edit in changes.edits:
        if edit.is_below(group) and not (edit.after.is_group or edit.is_below(access)):
            key = key_path(edit.place[len(group) :])
            yield f"{key} {_short_text(shown_text(edit.place, edit.after))}"


def _rights(client: str, changes: Changes) -> str:
    access = ("clients", client, "access")
    if changes.text("authentication") != "true" or changes.text(*access, "all") == "true":
        return "may read and write all keys"
    rights = []
    for key, verb in (("read", "read"), ("write", "read and write")):
        if changes.text(*access, key):
            rights.append(f"may {verb} {changes.shown(*access, key)}")
    return ", ".join(rights) or "may read and write all keys"


def _other_rows(changes: Changes) -> Iterator[ChangeRow]:
    if changes.previous_version != VERSION:
        before = changes.previous_version
        yield ChangeRow(key=PROGRAM, text=f"{before} -> {VERSION}", before=before, after=VERSION)
    if changes.rotation:
        yield ChangeRow(key="certificates.authority", text=f"rotation: {changes.rotation}")
    has_other_cause = changes.rotation or changes.keys_below(("certificates",))
    for client in changes.renewed_clients:
        is_due = not (has_other_cause or changes.keys_below(("clients", client)))
        reason = ", because its renewal is due" if is_due else ""
        text = f'gets a new certificate{reason}. Pulumi shows this as "replace"'
        yield ChangeRow(key=key_path(("clients", client)), text=text)
    if changes.restored:
        before, after = changes.restored
        text = (
            f'{before} -> {after}, after a restore. Pulumi shows this as a "replace" of '
            f"{changes.shown('name')}-founded, which only stores the ID"
        )
        yield ChangeRow(key="cluster_id", text=text, before=before, after=after)


def _summary_rows(changes: Changes) -> Iterator[ChangeRow]:
    origin = "adopted" if changes.text("adopt") else "new"
    version = changes.shown("release", "version")
    yield ChangeRow(key="cluster", text=f"{origin}, with etcd {version}")
    members = [
        f"{name} ({changes.shown('members', name, 'address')})" for name in changes.names("members")
    ]
    yield ChangeRow(key="members", text=", ".join(members))
    rights = (
        "with their own permissions" if changes.text("authentication") == "true" else "for all keys"
    )
    networks = changes.shown("client_networks") if changes.text("client_networks") else "anywhere"
    yield ChangeRow(key="clients", text=f"{', '.join(changes.clients)}; {rights}, from {networks}")
    backups = "none"
    if changes.text("backup"):
        backups = f"every {changes.shown('backup', 'every')}, in {changes.shown('backup', 'store')}"
    yield ChangeRow(key="backup", text=backups)
