"""The steps on the hosts of clients. Their `members` are names of these hosts."""

from typing import Literal

from etcd_cluster.operations.plan.steps import Step

Reload = Literal["", "reload", "restart"]


class UpdateClient(Step):
    """Writes files on one host, and checks the client. If that fails, the previous files return."""

    files: tuple[str, ...]
    endpoints: tuple[str, ...]  # of the client after this step
    reload: Reload
    keeps_certificates: bool = False  # members may not accept the desired ones yet

    @property
    def action(self) -> str:
        """The text without the reason."""
        [name] = self.members
        if self.reload:
            return f"update {name} with a {self.reload}"
        return f"update {name}" if self.files else f"check {name}"


class StopApiServers(Step):
    """Moves the manifests of API servers away, and waits until their processes have ended."""

    template = "stop {names}"


class StartApiServers(Step):
    """Moves these manifests back, and does not wait until the API servers are ready."""

    template = "start {names}"
    endpoints: tuple[str, ...] = ()  # none: each API server keeps its own


class UpdateKubeadmConfig(Step):
    """Gives kubeadm's ConfigMap these endpoints, and the paths of this node."""

    template = "update the ConfigMap kubeadm-config through {names}"
    endpoints: tuple[str, ...]


ClientStep = UpdateClient | StopApiServers | StartApiServers | UpdateKubeadmConfig
