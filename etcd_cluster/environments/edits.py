"""Finds the configuration keys that were edited since the last completed `pulumi up`. Pure."""

import json
from collections.abc import Iterable, Iterator
from dataclasses import asdict, dataclass

from etcd_cluster.config.namespace import Place, key_path
from etcd_cluster.config.schema import Configuration
from etcd_cluster.config.schema_walk import marks_at
from etcd_cluster.config.values import GROUP, UNSET, ConfiguredValue, Values, model_values
from etcd_cluster.environments.history import History, running_values
from etcd_cluster.environments.values import NOT_SET, PROFILE_KEYS, SETTINGS, release_version
from etcd_cluster.etcd.settings import Settings
from etcd_cluster.state.recorded import LastRun, RecordedInput

# CRITICAL: this component output must be a secret. It contains decrypted values, and
# digests of passwords and keys.
APPLIED = "applied_configuration"


@dataclass(frozen=True, kw_only=True)
class Edit:
    """A configuration key whose value has changed."""

    place: Place
    before: ConfiguredValue
    after: ConfiguredValue

    @property
    def key(self) -> str:
        """The key's path, as written in the configuration."""
        return key_path(self.place)

    @property
    def is_secret(self) -> bool:
        """Whether the old or the new value is a secret, so that neither may be shown."""
        return self.before.is_secret or self.after.is_secret

    def marks[Mark](self, kind: type[Mark]) -> list[Mark]:
        """Return the schema's annotations of this kind for the key, such as its effect."""
        return marks_at(Configuration, self.place, kind)

    def is_below(self, *patterns: Place) -> bool:
        """Return whether the key is at or below one of `patterns`, where `*` matches any name."""
        return any(
            len(self.place) >= len(pattern)
            and all(wanted in {"*", own} for wanted, own in zip(pattern, self.place, strict=False))
            for pattern in patterns
        )


def find_edits(before: Values, after: Values) -> tuple[Edit, ...]:
    """Return the differences between two configurations. A value not yet known counts as one.

    A key that exists on only one side counts as unset on the other, so it is not an edit if it has
    its default value. The order is that of the schema, with removed keys last.
    """
    edits = []
    for place in {**after, **before}:
        old, new = before.get(place, UNSET), after.get(place, UNSET)
        is_on_both_sides = place in before and place in after
        if old.is_default and new.is_default and not is_on_both_sides:
            continue
        if old.text != new.text or new.is_unknown:
            edits.append(Edit(place=place, before=old, after=new))
    return tuple(edits)


def outer_edits(edits: Iterable[Edit]) -> Iterator[Edit]:
    """Yield the edits, except those inside a mapping that was added or removed."""
    edits = list(edits)
    groups = {edit.place for edit in edits if edit.before.is_group or edit.after.is_group}
    for edit in edits:
        if not any(edit.place[:length] in groups for length in range(len(edit.place))):
            yield edit


def configuration_record(values: Values) -> str:
    """Serialize configuration values as JSON for the `applied_configuration` output."""
    entries = []
    for place, value in values.items():
        fields = {name: field for name, field in asdict(value).items() if field}
        entries.append([place, fields])
    return json.dumps({"values": entries}, separators=(",", ":"))


def recorded_values(last: LastRun) -> Values | None:
    """Return the configuration that the last `pulumi up` recorded (None before release 0.5.0)."""
    entries = json.loads(last.applied_configuration or "{}").get("values")
    if entries is None:
        return None
    return {tuple(place): ConfiguredValue(**fields) for place, fields in entries}


def applied_values(last: LastRun, rollout: RecordedInput, now: Values) -> Values:
    """Return the configuration of the last `pulumi up`, using `now` for unrecorded values."""
    if (recorded := recorded_values(last)) is not None:
        return recorded
    return with_rollout_values(_with_recorded_settings(now, last.healthy_since or {}), rollout)


def _with_recorded_settings(values: Values, history: History) -> Values:
    if not history:
        return values
    result = {place: value for place, value in values.items() if place[0] != "settings"}
    for place, default in model_values(Settings(), ("settings",)):
        # Version 0.2.0 has not recorded all of PROFILE_KEYS.
        result[place] = values[place] if key_path(place) in PROFILE_KEYS else default
    for key, text in running_values(history).items():
        if key.startswith(SETTINGS):
            place = tuple(key.split("."))
            result[place] = UNSET if text == NOT_SET else ConfiguredValue(text=text)
            if place[:-1] in result:
                result[place[:-1]] = GROUP
    return result


def with_rollout_values(values: Values, rollout: RecordedInput) -> Values:
    """Return `values` with the members, version, ports and networks that `rollout` records.

    Every release of this tool records these, even in a failed run.
    """
    if not rollout.members:
        return values
    names = {member.name for member in rollout.members}
    result = {
        place: value
        for place, value in values.items()
        if place[0] != "members" or place[1] in names
    }
    for member in rollout.members:
        result["members", member.name] = GROUP
        result["members", member.name, "address"] = ConfiguredValue(text=member.address)
        if release := member.revision.get("release"):
            result["release", "version"] = ConfiguredValue(text=release_version(release))
    for key, port in (("client", rollout.client_port), ("peer", rollout.peer_port)):
        if port:
            result["ports", key] = ConfiguredValue(text=str(port))
    networks = {
        "client_networks": rollout.client_networks,
        "metrics_networks": rollout.metrics_networks,
    }
    for key, subnets in networks.items():
        text = ", ".join(sorted(set(subnets)))
        result[(key,)] = ConfiguredValue(text=text, is_default=not text)
    return result
