"""How Kubernetes stores its objects, and which of them can do harm when they come back. Pure.

Values are never decoded from protobuf: only their beginning, and JSON, are read.
"""

import json
import re
from collections.abc import Collection, Iterator
from typing import NamedTuple

from etcd_cluster.operations.state.keys import KeyValue

REGISTRY = b"/registry/"
NAMESPACES = b"/registry/namespaces/"
DEFINITIONS = b"/registry/apiextensions.k8s.io/customresourcedefinitions/"
OWN_GROUPS = (b"/registry/apiextensions.k8s.io/", b"/registry/apiregistration.k8s.io/")
# `services` and the groups of custom resources have one more folder.
KEY = re.compile(
    rb"(/registry/(?:(?:services|[^/]*\.[^/]*)/)?[^/]+/)(?:([^/]+)/)?([^/]+)", re.DOTALL
)
ENCRYPTION = re.compile(rb"k8s:enc:[^:]+:v\d+:[^:]*:")
TERMINATING = b"\x0a\x0bTerminating"  # the field `phase` of a namespace, in protobuf
MADE_ANEW = (b"/registry/pods/", b"/registry/services/endpoints/", b"/registry/endpointslices/")
OWNERS = tuple(
    REGISTRY + kind + b"/"
    for kind in (b"deployments", b"statefulsets", b"daemonsets", b"cronjobs", b"services/specs")
)
NOTES = {
    b"/registry/services/specs/": (
        "A newer Service can have the address or the node port of a restored one. "
        "Look for the event ClusterIPAlreadyAllocated."
    ),
    b"/registry/persistentvolumeclaims/": "A claim whose volume is gone gets the phase Lost.",
    b"/registry/serviceaccounts/": "Tokens of the restored service accounts work again.",
}
FOR_ALL_OBJECTS = (
    "Kubernetes deletes an object again if its owner is missing, or if its deletion had begun.",
    "Afterwards, restart kube-controller-manager: its garbage collector remembers deleted owners.",
)
LEFT_OUT = (
    "Pods, Endpoints and EndpointSlices are left out, because controllers create them again. "
    "If one has no controller, name its key as a PREFIX."
)


class ObjectKey(NamedTuple):
    """The parts of the key of an object."""

    resource: bytes  # the prefix of all keys of its kind
    namespace: bytes  # empty if it has none
    name: bytes

    @property
    def kind(self) -> bytes:
        """The resource for people."""
        return self.resource.removeprefix(REGISTRY).removesuffix(b"/").removesuffix(b"/specs")

    @property
    def definition(self) -> bytes:
        """The key of its CustomResourceDefinition; empty if Kubernetes itself has this kind."""
        group, _, plural = self.kind.partition(b"/")
        if b"." not in group or not plural or self.resource.startswith(OWN_GROUPS):
            return b""
        return DEFINITIONS + plural + b"." + group


class StoredForm(NamedTuple):
    """What an API server needs to read some objects. If one is unreadable, their list fails."""

    resource: bytes
    encryption: bytes  # the provider and the name of the key; empty: they are not encrypted
    definition: bytes
    version: str  # of a custom resource that is not encrypted


def parse_object_key(key: bytes) -> ObjectKey | None:
    """None if this is no key of Kubernetes."""
    parts = KEY.fullmatch(key)
    return ObjectKey(parts[1], parts[2] or b"", parts[3]) if parts else None


def encryption_of(value: bytes) -> bytes:
    """The beginning that names the provider and the key; empty for a plain value."""
    beginning = ENCRYPTION.match(value)
    return beginning[0] if beginning else b""


def stored_form(parts: ObjectKey, value: bytes) -> StoredForm:
    """The form of this object."""
    version = ""
    if parts.definition:
        version = str(_json_field(value, "apiVersion") or "").rpartition("/")[2]
    return StoredForm(parts.resource, encryption_of(value), parts.definition, version)


def defined_versions(definition: KeyValue) -> set[str] | None:
    """The versions that a CustomResourceDefinition has; None if it cannot be read."""
    match _json_field(definition.value, "spec"):
        case {"versions": [*versions]}:
            return {str(version.get("name")) for version in versions if isinstance(version, dict)}
    return None


def _json_field(value: bytes, name: str) -> object:
    try:
        return json.loads(value).get(name)
    except (ValueError, AttributeError, RecursionError):
        return None


def is_terminating(namespace: KeyValue) -> bool:
    """Whether Kubernetes deletes all objects in it."""
    if TERMINATING in namespace.value:
        return True
    match _json_field(namespace.value, "status"):
        case {"phase": "Terminating"}:
            return True
    return False


def write_order(key: bytes) -> tuple[int, bytes]:
    """Owners come first: the garbage collector deletes an object whose owner is missing."""
    parts = parse_object_key(key)
    ranks = (
        key.startswith((NAMESPACES, DEFINITIONS)),
        bool(parts and parts.definition),
        key.startswith(OWNERS),
        not key.startswith(MADE_ANEW),
        True,
    )
    return ranks.index(True), key


def object_notes(forms: Collection[StoredForm]) -> Iterator[str]:
    """What a person has to know before these objects come back."""
    resources = {form.resource for form in forms}
    yield from (note for resource, note in NOTES.items() if resource in resources)
    if any(form.definition and not form.version for form in forms):
        yield "The versions of encrypted custom resources are not checked."
    if forms:
        yield from FOR_ALL_OBJECTS
