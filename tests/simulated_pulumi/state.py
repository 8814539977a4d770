"""The state of a stack, and the dependency graph in it."""

import json
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from functools import cached_property
from typing import Any, Self

from tests.simulated_pulumi.values import Properties, is_secret, plain

STACK = "pulumi:pulumi:Stack"
PROVIDER = "pulumi:providers:"


@dataclass(frozen=True, kw_only=True, eq=False)
class Resource:
    """One entry of the state. A URN can have two while a replaced resource waits for its deletion."""

    urn: str
    type: str
    custom: bool = False
    id: str = ""
    inputs: Properties = field(default_factory=dict)
    outputs: Properties = field(default_factory=dict)
    parent: str = ""
    provider: str = ""  # URN::ID of an explicit provider
    dependencies: tuple[str, ...] = ()
    property_dependencies: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    protect: bool = False
    deleted_with: str = ""
    ignore_changes: tuple[str, ...] = ()
    replace_on_changes: tuple[str, ...] = ()
    replacement_trigger: object = None
    secret_outputs: tuple[str, ...] = ()
    hooks: Mapping[str, tuple[str, ...]] = field(default_factory=dict)  # their names, by kind
    created: int = 0  # on the clock of the stack
    modified: int = 0
    delete: bool = False  # it was replaced, and waits for its deletion
    pending_replacement: bool = False  # it was deleted, and waits for its replacement

    @cached_property
    def name(self) -> str:
        return self.urn.rpartition("::")[2]

    @property
    def is_provider(self) -> bool:
        return self.type.startswith(PROVIDER)

    @property
    def provider_urn(self) -> str:
        return self.provider.rpartition("::")[0]

    @cached_property
    def needs(self) -> set[str]:
        """The URNs that it depends on, other than by being a child."""
        of_properties = (urn for urns in self.property_dependencies.values() for urn in urns)
        return {*self.dependencies, *of_properties, self.deleted_with, self.provider_urn} - {""}

    @cached_property
    def references(self) -> set[str]:
        """All URNs that it contains."""
        return {self.urn, self.parent, *self.needs} - {""}

    def with_references(self, urns: Mapping[str, str]) -> Self:
        """Return it with each URN replaced by its value in `urns`. Dependencies that are not there are dropped."""

        def kept(references: Iterable[str]) -> tuple[str, ...]:
            return tuple(urns[urn] for urn in references if urn in urns)

        return replace(
            self,
            urn=urns[self.urn],
            parent=urns.get(self.parent, ""),
            provider=self.provider.replace(self.provider_urn, urns.get(self.provider_urn, self.provider_urn), 1),
            deleted_with=urns.get(self.deleted_with, ""),
            dependencies=kept(self.dependencies),
            property_dependencies={key: kept(one) for key, one in self.property_dependencies.items()},
        )


Resources = tuple[Resource, ...]


def child_urn(stack_and_project: str, parent: str, kind: str, name: str) -> str:
    """Return the URN of a resource. It has the types of all its parents, except that of the stack."""
    types = parent.split("::")[2] if parent else STACK
    return f"urn:pulumi:{stack_and_project}::{kind if types == STACK else f'{types}${kind}'}::{name}"


def dependency_graph(resources: Resources) -> dict[Resource, set[Resource]]:
    """Return what must outlive each resource. To depend on a component is to depend on its earlier descendants."""
    graph: dict[Resource, set[Resource]] = {}
    entries: dict[str, list[Resource]] = {}
    descendants: dict[str, list[Resource]] = {}
    for resource in resources:
        needed = [one for urn in resource.needs for one in entries.get(urn, ())]
        inside = [child for one in needed if not one.custom for child in descendants.get(one.urn, ())]
        graph[resource] = {*needed, *inside, *entries.get(resource.parent, ())}
        entries.setdefault(resource.urn, []).append(resource)
        ancestor = resource.parent
        while ancestor in entries:
            descendants.setdefault(ancestor, []).append(resource)
            ancestor = entries[ancestor][0].parent
    return graph


def deletion_rounds(condemned: Resources, graph: Mapping[Resource, set[Resource]]) -> list[list[Resource]]:
    """Return the groups in which Pulumi deletes resources. Each group ends before the next one starts.

    The groups are counted from the resources without dependencies, so each resource is deleted as late as possible.
    """
    depths: dict[Resource, int] = {}
    for resource in condemned:
        depths[resource] = 1 + max((depths[one] for one in graph[resource] if one in depths), default=0)
    return [[one for one in condemned if depths[one] == depth] for depth in sorted({*depths.values()}, reverse=True)]


def exported(resources: Resources, *, show_secrets: bool) -> dict[str, Any]:
    """Return the output of `pulumi stack export`."""
    return {"version": 3, "deployment": {"resources": [_entry(one, show_secrets) for one in resources]}}


def _entry(resource: Resource, show_secrets: bool) -> dict[str, Any]:
    entry = {
        "id": resource.id,
        "inputs": _stored(resource.inputs, show_secrets),
        "outputs": _stored(resource.outputs, show_secrets),
        "parent": resource.parent,
        "provider": resource.provider,
        "protect": resource.protect,
        "dependencies": list(resource.dependencies),
        "propertyDependencies": {key: list(urns) for key, urns in resource.property_dependencies.items()},
        "deletedWith": resource.deleted_with,
        "delete": resource.delete,
        "pendingReplacement": resource.pending_replacement,
    }
    times = {key: datetime.fromtimestamp(getattr(resource, key), UTC).isoformat() for key in ("created", "modified")}
    required = {"urn": resource.urn, "type": resource.type, "custom": resource.custom, **times}
    return required | {key: value for key, value in entry.items() if value}


def _stored(value: Any, show_secrets: bool) -> Any:
    if is_secret(value):
        content = {"plaintext": json.dumps(plain(value))} if show_secrets else {"ciphertext": "v1:"}
        return {key: marker for key, marker in value.items() if key != "value"} | content
    if isinstance(value, dict):
        return {key: _stored(item, show_secrets) for key, item in value.items()}
    return [_stored(item, show_secrets) for item in value] if isinstance(value, list) else value
