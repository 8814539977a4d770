"""Delivers a release to a host, by upload or by download on the host.

The checksum is verified in both cases.
"""

import math
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

import pulumi

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.common.invocation import quoted_pulumi
from etcd_cluster.components.artifacts import artifacts
from etcd_cluster.components.artifacts.artifacts import Upload
from etcd_cluster.components.bridge.operation_input import resolve_member
from etcd_cluster.components.common.base_component import Component
from etcd_cluster.components.engine import messages
from etcd_cluster.components.hosts.installed import HostInstallation
from etcd_cluster.components.members import relayed
from etcd_cluster.components.members.deadline import Deadline
from etcd_cluster.components.remote import commands
from etcd_cluster.components.remote.host import SshTarget
from etcd_cluster.config.limits import Limits
from etcd_cluster.config.spec import ClusterSpec, ReleaseSpec, SoftwareSpec
from etcd_cluster.preflight.network_checks import sftp_error
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.desired import DesiredLimits, DesiredMember

CACHE = Path(".cache/uploads")  # relative, because the state outlives a checkout
MIB = 1024**2


class Software(Component):
    """Uploads etcd or restic to one host, unless the host downloads it itself."""

    uploaded: str  # the file on the host; empty if the host downloads the release
    sha256: str  # of the file that the host gets; empty if each binary in it has its own
    resources: list[pulumi.Input[pulumi.Resource]]  # they must exist before it is installed

    def __init__(
        self,
        name: str,
        host: SshTarget,
        software: SoftwareSpec,
        files: Mapping[str, Upload],
        installed: HostInstallation,
        *,
        limits: Limits,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        super().__init__("etcd:members:Software", name, opts)
        self._limits = limits
        self._directory = software.directory_name
        self.uploaded = ""
        self.sha256 = software.sha256 or ""
        self.resources = list(host.resources)
        if upload := files.get(self._directory):
            self.sha256 = upload.sha256
            self.resources = [self._upload(f"{name}-upload", host, upload.file, installed)]
        self.register_outputs({})

    def _upload(
        self, resource: str, host: SshTarget, file: Path, installed: HostInstallation
    ) -> pulumi.Input[pulumi.Resource]:
        remote_path = f".etcd-cluster-{self._directory}.archive"
        self.uploaded = f"~/{remote_path}"

        def register(is_relayed: bool) -> pulumi.Resource:
            deadline = Deadline(host, self._limits, upload=remote_path).hooks(resource)
            causes = upload_error_hooks(resource, host, file, remote_path)
            options = self.child(
                depends_on=list(host.resources),
                hooks=pulumi.ResourceHookBinding.merge(deadline, causes),
                transforms=installed.keep_if_left_out(),
            )
            trigger = installed.upload_trigger(resource, self._directory, remote_path)
            upload_file = relayed.upload_file if is_relayed else commands.upload_file
            return upload_file(resource, host, file, remote_path, trigger=trigger, opts=options)

        return installed.register(resource, register)


def files_to_upload(spec: ClusterSpec) -> dict[str, Upload]:
    """Fetch and verify the etcd and restic files to upload, by release directory name.

    Omit those that hosts download themselves. Raise RunError if a file is unavailable.
    """
    programs: list[SoftwareSpec] = [spec.release]
    if spec.backup:
        programs.append(spec.backup.restic)
    return {program.directory_name: _artifact(program) for program in programs if program.pushed}


def _artifact(release: SoftwareSpec) -> Upload:
    """Return the verified file to upload for a release. Raise RunError if it is unavailable."""
    target = CACHE / release.directory_name
    try:
        if isinstance(release, ReleaseSpec) and release.directory is not None:
            file = artifacts.pack_directory(Path(release.directory), release.checksums, target)
            return Upload(file, "")
        assert release.sha256 is not None  # noqa: S101  archives without a checksum are refused
        if release.archive is not None:
            file = artifacts.verify_file(Path(release.archive), release.sha256)
        else:
            file = artifacts.download_file(str(release.url), release.sha256, target)
        return artifacts.unpack_for_hosts(Upload(file, release.sha256), CACHE)
    except artifacts.ArtifactError as error:
        raise messages.run_error(str(error)) from error
    except OSError as error:
        problem = f"this machine cannot read {release.title}: {error}."
        fix = "Make the file readable for your user, or correct its path in the configuration"
        raise messages.run_error(f"{problem}\n{fix}") from error


def upload_error_hooks(
    name: str, host: SshTarget, file: Path, uploaded: str
) -> pulumi.ResourceHookBinding:
    """Return a hook that reports a full disk or a missing SFTP server after a failed upload."""
    size = file.stat().st_size

    async def report_cause(_: pulumi.ErrorHookArgs) -> bool:
        if target := await resolve_member(host):
            with suppress(OperationError):  # the upload itself reports an unreachable host
                if cause := await _remove_failed_upload(target, file, size, uploaded):
                    messages.report_error(f"{host.name}: {cause}")
        return False  # do not try again

    return pulumi.ResourceHookBinding(on_error=[pulumi.ErrorHook(name, report_cause)])


async def _remove_failed_upload(target: DesiredMember, file: Path, size: int, uploaded: str) -> str:
    """Remove the incomplete upload. Return the cause and the fix, or "" if the cause is unknown."""
    # Imported only after a failure, because the import of the SSH client takes long.
    from etcd_cluster.preflight.uploads import Uploads  # noqa: PLC0415

    script = Script("remove_upload", {"UPLOAD": uploaded})
    async with Uploads((target,), DesiredLimits(), patience=0) as hosts:
        space = await hosts.run(target.name, script, 20)
        for printed in (await hosts.failed([target.name])).values():
            return sftp_error(printed).text_with_fix
    reason = missing_space_text(space, size)
    return reason and f"could not upload {file} to {reason}"


def missing_space_text(space: str, size: int) -> str:
    """Return an error message if the disk report `space` shows under `size` free bytes, or ""."""
    _, _, place, free, mount = space.strip().split(" ", 4)
    if int(free) >= size:
        return ""
    needed_mib = math.ceil(size / MIB)
    free_mib = int(free) // MIB
    return (
        f"{place}: the file needs {needed_mib} MiB, but only {free_mib} MiB are free on {mount}. "
        f"No host was changed.\nFree some disk space there, then run {quoted_pulumi('up')} again"
    )
