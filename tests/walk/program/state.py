"""The stack of a walk. It answers the walk's questions from the state that the real program has left."""

import json
from collections import Counter
from collections.abc import Callable
from copy import deepcopy
from dataclasses import dataclass, field, replace
from operator import attrgetter
from typing import Any, NamedTuple

from etcd_cluster.state.authorities import Rotation
from etcd_cluster.state.desired import FileSet
from etcd_cluster.state.recorded import COMPONENT
from tests.simulated_pulumi import stack as engine
from tests.simulated_pulumi.state import Resource
from tests.simulated_pulumi.values import Properties, plain
from tests.walk.configuration import NAMES, Configuration
from tests.walk.periods import Periods
from tests.walk.program.images import MEMORY_UNIT


class Command(NamedTuple):
    """A local command in the state."""

    stdin: str
    stdout: str


class RecordedMember(NamedTuple):
    address: str
    host_key: str
    installed: bool
    membership: Command | None
    has_left: bool  # the membership is deleted, and waits for its replacement


class RecordedVm(NamedTuple):
    """The resources that only a member on a VM has. There is one for each recorded data volume."""

    domain: str  # its ID, which is the identity of the machine; empty if it was deleted
    memory: int
    has_root: bool
    guarded: str  # the domain in the output of `guard`
    joined: str  # the domain in the output of the membership
    is_protected: bool  # its data volume


def per_state[Value](read: Callable[[Stack], Value]) -> property:
    """Make a property that is read only once for each state."""

    def cached(stack: Stack) -> Value:
        if stack.answers.get("state") is not stack.pulumi.resources:
            stack.answers = {"state": stack.pulumi.resources}
        if read.__name__ not in stack.answers:
            stack.answers[read.__name__] = read(stack)
        return stack.answers[read.__name__]

    return property(cached, doc=read.__doc__)


@dataclass(eq=False)
class Stack:
    number: int = 1  # a stack that replaces a lost one has the next
    pulumi: engine.Stack = field(default_factory=lambda: engine.Stack("p", "s"))
    applied: Configuration | None = None  # by the last run that has succeeded
    periods: Periods = field(default_factory=Periods)
    created_keys: Counter[str] = field(default_factory=Counter)  # how often, by the name of the resource
    unprotected_by_hand: frozenset[str] = frozenset()  # members whose data volumes were, since the last `pulumi up`
    answers: dict[str, Any] = field(default_factory=dict, repr=False)

    __hash__ = None

    def __eq__(self, other: object) -> bool:
        """Stacks are equal if they have the same resources, and none was updated."""
        return isinstance(other, Stack) and self._entries() == other._entries()

    def _entries(self) -> dict[str, object]:
        flags = ("id", "modified", "outputs", "protect", "delete", "pending_replacement")
        return {one.urn: attrgetter(*flags)(one) for one in self.pulumi.resources}

    def copy(self) -> Stack:
        """Resources never change, so the copy shares them."""
        own = {"periods": deepcopy(self.periods), "created_keys": self.created_keys.copy()}
        return replace(self, pulumi=replace(self.pulumi), **own)

    def exported(self) -> dict[str, Any]:
        return self.pulumi.export()

    @per_state
    def export_text(self) -> str:
        return json.dumps(self.exported())

    @per_state
    def export_text_without_secrets(self) -> str:
        return json.dumps(self.pulumi.export(show_secrets=False))

    @property
    def records(self) -> dict[str, Properties]:
        """The outputs from which later runs learn what has happened. Those of VMs only follow libvirt."""
        of_vms = {"libvirt", "Hypervisor", "Machine"}
        own = (one for one in self.pulumi.resources if of_vms.isdisjoint(one.type.split(":")))
        return {one.urn: one.outputs for one in own if one.outputs}

    @per_state
    def resources(self) -> dict[str, Resource]:
        """The resources of providers, by their names without that of the cluster."""
        own = (one for one in self.pulumi.resources if one.custom and one.name.startswith("c-") and not one.delete)
        return {one.name.removeprefix("c-"): one for one in own}

    def command(self, name: str) -> Command | None:
        resource = self.resources.get(name)
        return resource and Command(plain(resource.outputs["stdin"]), plain(resource.outputs["stdout"]))

    def _json(self, name: str, stream: str) -> Properties:
        command = self.command(name)
        return json.loads(getattr(command, stream) or "{}") if command else {}

    @per_state
    def outputs(self) -> Properties:
        """Those of the last run that has finished."""
        components = (plain(one.outputs) for one in self.pulumi.resources if one.type == COMPONENT)
        return next((outputs for outputs in components if outputs.get("name") == "c"), {})

    @per_state
    def begun_run(self) -> Properties:
        """What the latest run has recorded at its start."""
        return next((plain(one.outputs) for one in self.pulumi.resources if one.name == "c-run"), {})

    @per_state
    def members(self) -> dict[str, RecordedMember]:
        found = {}
        for name in NAMES:
            if own := self._json(f"{name}-vacate", "stdin") or self._json(f"{name}-lifecycle-shutdown", "stdin"):
                [member], membership = own["members"], self.resources.get(f"{name}-membership")
                found[name] = RecordedMember(
                    address=member["address"],
                    host_key=member["host"]["host_key"],
                    installed=f"{name}-install" in self.resources,
                    membership=self.command(f"{name}-membership"),
                    has_left=bool(membership and membership.pending_replacement),
                )
        return found

    @per_state
    def vms(self) -> dict[str, RecordedVm]:
        def recorded(name: str) -> RecordedVm:
            domain, root = (self.resources.get(f"{name}-{part}") for part in ("domain", "root"))
            exists = domain is not None and not domain.pending_replacement
            return RecordedVm(
                domain=domain.id if exists else "",
                memory=int(domain.outputs["memory"]) // MEMORY_UNIT if exists else 0,
                has_root=root is not None and not root.pending_replacement,
                guarded=self._json(f"{name}-lifecycle-guard", "stdout").get("host_identity", ""),
                joined=self._json(f"{name}-membership", "stdout").get("machine", ""),
                is_protected=self.resources[f"{name}-data"].protect,
            )

        return {name: recorded(name) for name in NAMES if f"{name}-data" in self.resources}

    @per_state
    def desired(self) -> Properties:
        """The input of the newest membership, which a run records before its rollout."""
        memberships = [name for name in self.resources if name.endswith("-membership")]
        return self._json(max(memberships, key=lambda name: self.resources[name].modified, default=""), "stdin")

    @per_state
    def file_sets(self) -> dict[str, FileSet]:
        return {one["name"]: FileSet(**one["revision"]) for one in self.desired.get("members", ())}

    @per_state
    def prefix(self) -> str:
        """The start of its cluster tokens, which every host's first resource records."""
        inputs = (self._json(name, "stdin") for name in self.resources if name.endswith(("-vacate", "-shutdown")))
        return next((one["founder"] for one in inputs), "no stack")

    @property
    def rollout(self) -> Command | None:
        return self.command("rollout")

    @property
    def client_files(self) -> bool:
        return "client-files" in self.resources

    @property
    def last_backup(self) -> bool:
        return "last-backup" in self.resources

    @property
    def has_last_backup(self) -> bool:
        return bool(self.outputs.get("has_last_backup"))

    @property
    def has_authorities(self) -> bool:
        return any("-authority-" in f"-{name}" and name.endswith("-key") for name in self.resources)

    @property
    def root_tools(self) -> bool:
        return bool(self.desired.get("root_tools"))

    @property
    def is_revoking(self) -> bool:
        """Whether the latest run that has reached the members revokes the previous client CA."""
        return bool(self.desired.get("revokes_clients"))

    @property
    def last_cluster_id(self) -> str:
        return self.outputs.get("cluster_id", "")

    @per_state
    def cluster_id(self) -> str:
        printed = self._json("rollout", "stdout") or self._json("bootstrap", "stdout")
        return printed.get("cluster_id") or self.last_cluster_id

    @per_state
    def completed(self) -> Rotation:
        return Rotation.model_validate(self.outputs.get("authorities", {}))
