"""The stack of a walk that runs the real program. It answers the walk's questions from Pulumi's state."""

import json
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from etcd_cluster.state.authorities import Rotation
from etcd_cluster.state.recorded import COMPONENT
from tests.simulated_pulumi import stack as engine
from tests.simulated_pulumi.state import Resource
from tests.simulated_pulumi.values import Properties, plain
from tests.walk.stack import NAMES, Configuration, Declared, key_number
from tests.walk.staging import Staging


class RecordedMember(NamedTuple):
    declared: Declared
    installed: bool
    membership: bool
    has_left: bool  # the membership is deleted, and waits for its replacement


@dataclass
class ProgramStack:
    number: int = 1  # a stack that replaces a lost one has the next
    pulumi: engine.Stack = field(default_factory=lambda: engine.Stack("p", "s"))
    applied: Configuration | None = None  # by the last run that has succeeded
    prefix: str = "no stack"  # of its cluster tokens. A destroy leaves it, for the laws
    # These stay empty. The walks with the real program have no VMs, client hosts, adoptions or promotions.
    vms: dict[str, Any] = field(default_factory=dict)
    staging: Staging = field(default_factory=Staging)
    adopted = bootstrap = None
    has_protected_marker = False

    def exported(self) -> dict[str, Any]:
        return self.pulumi.export()

    @property
    def records(self) -> dict[str, Properties]:
        """The outputs of each resource, from which later runs learn what has happened."""
        return {one.urn: one.outputs for one in self.pulumi.resources if one.outputs}

    def _resource(self, name: str) -> Resource | None:
        return next((one for one in self.pulumi.resources if one.name == f"c-{name}" and one.custom), None)

    def _json(self, name: str, stream: str) -> Properties:
        resource = self._resource(name)
        return json.loads(plain(resource.outputs[stream])) if resource else {}

    @property
    def _outputs(self) -> Properties:
        return next((plain(one.outputs) for one in self.pulumi.resources if one.type == COMPONENT), {})

    @property
    def members(self) -> dict[str, RecordedMember]:
        found = {}
        for name in NAMES:
            if own := self._json(f"{name}-vacate", "stdin"):
                membership = self._resource(f"{name}-membership")
                found[name] = RecordedMember(
                    declared=Declared(name, key_number(name, own["members"][0]["host"]["host_key"])),
                    installed=bool(self._resource(f"{name}-install")),
                    membership=bool(membership),
                    has_left=bool(membership and membership.pending_replacement),
                )
        return found

    @property
    def authority(self) -> int:
        return self.number

    @property
    def rollout(self) -> bool:
        return bool(self._resource("rollout"))

    @property
    def client_files(self) -> bool:
        return bool(self._resource("client-files"))

    @property
    def last_backup(self) -> bool:
        return bool(self._resource("last-backup"))

    @property
    def has_last_backup(self) -> bool:
        return bool(self._outputs.get("has_last_backup"))

    @property
    def has_authorities(self) -> bool:
        return any("-peer-authority-" in one.name and one.name.endswith("-key") for one in self.pulumi.resources)

    @property
    def root_tools(self) -> bool:
        return any(self._json(f"{name}-membership", "stdin").get("root_tools") for name in NAMES)

    @property
    def last_cluster_id(self) -> str:
        return self._outputs.get("cluster_id", "")

    @property
    def cluster_id(self) -> str:
        return self._json("rollout", "stdout").get("cluster_id") or self.last_cluster_id

    @property
    def completed(self) -> Rotation:
        return Rotation.model_validate(self._outputs.get("authorities", {}))

    @property
    def begun(self) -> Rotation:
        """The phase of the last rollout that has succeeded."""
        renewal = self._json("rollout", "stdin").get("renewal")
        return Rotation.model_validate(renewal) if renewal else self.completed
