"""The steps on client hosts. In these steps, `members` contains the names of those hosts."""

from typing import Literal

from etcd_cluster.plan.steps import Step

Reload = Literal["", "reload", "restart"]


class UpdateClient(Step):
    """Writes files on one host and checks the client. Restores the previous files on failure."""

    files: tuple[str, ...]
    endpoints: tuple[str, ...]  # of the client after this step
    reload: Reload
    keeps_certificates: bool = False  # members may not accept the desired ones yet

    @property
    def action(self) -> str:
        """The description of the step, without the reason."""
        [name] = self.members
        if self.reload:
            return f"update {name} with a {self.reload}"
        return f"update {name}" if self.files else f"check {name}"


class StopApiServers(Step):
    """Moves the manifests of API servers away, and waits until their processes have exited."""

    template = "stop {names}"


class StartApiServers(Step):
    """Moves the manifests of API servers back, without waiting until they are ready."""

    template = "start {names}"
    endpoints: tuple[str, ...] = ()  # none: each API server keeps its own


class UpdateKubeadmConfig(Step):
    """Writes these endpoints and this node's file paths to kubeadm's ConfigMap."""

    template = "update the ConfigMap kubeadm-config through {names}"
    endpoints: tuple[str, ...]


ClientStep = UpdateClient | StopApiServers | StartApiServers | UpdateKubeadmConfig
