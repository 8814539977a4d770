"""Creates the cloud-init seed of a VM as a plain volume. A CloudInitDisk can hang a refresh."""

import hashlib
import shutil
from dataclasses import dataclass
from pathlib import Path

import pulumi
import pulumi_libvirt as libvirt

from etcd_cluster.common.invocation import pulumi_line
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.components.engine import messages
from etcd_cluster.components.hosts.libvirt.uploads import volume_source
from etcd_cluster.components.hosts.libvirt.volumes import private_mode_xml
from etcd_cluster.hypervisors.virsh import HypervisorError
from etcd_cluster.local.packages import install_advice
from etcd_cluster.local.processes import run_detached
from etcd_cluster.state.recorded import Resources

FOLDER = Path(".cache/seeds")  # relative, because the state outlives a checkout
ONLY_VMS = ("--target", "**libvirt:index/domain**", "--target", "**libvirt:index/volume**")
DIGITS = 8


@dataclass(frozen=True, kw_only=True)
class SeedDocuments:
    """The cloud-init documents. The user data contains the VM's private SSH host key."""

    digest: pulumi.Output[str]
    meta_data: str
    network_config: str
    user_data: pulumi.Output[str]


def digest(instance: str, keys: list[str]) -> str:
    """Return a digest of the instance ID and the SSH keys, for the name of the seed volume."""
    return hashlib.sha256("\n".join([instance, *keys]).encode()).hexdigest()[:DIGITS]


def create_volume(
    name: str,
    name_prefix: pulumi.Output[str],
    pool: str,
    documents: SeedDocuments,
    *,
    recorded: Resources,
    opts: pulumi.ResourceOptions,
) -> libvirt.Volume:
    """Create the cloud-init seed volume of the VM `name`. Its name starts with `name_prefix`."""
    image = FOLDER / pulumi.get_stack() / name / "seed.iso"  # exists during the upload only
    file = volume_source(recorded, f"{name}-seed", image)
    # libvirt reads the format from the content, and the provider would see `iso` as a change.
    seed_options = pulumi.ResourceOptions(
        ignore_changes=["format", *file.ignored, "xml"], hooks=_hooks(image, documents)
    )
    return libvirt.Volume(
        f"{name}-seed",
        name=pulumi.Output.concat(name_prefix, "-", documents.digest),
        pool=pool,
        source=file.path,
        format="raw",
        xml=private_mode_xml(),
        opts=pulumi.ResourceOptions.merge(opts, seed_options),
    )


def cloudinit_input(volume_id: str) -> str:
    """Return the domain's `cloudinit` input for a seed volume.

    The provider expects the ID of a CloudInitDisk, and uses the part before `;`.
    """
    return f"{volume_id};seed"


def is_attached(cloudinit: str) -> bool:
    """Return whether a domain's `cloudinit` value names a plain volume, not a CloudInitDisk."""
    return cloudinit.endswith(cloudinit_input(""))


def keep_previous_seed(
    name: str, pool: str, documents: SeedDocuments, opts: pulumi.ResourceOptions
) -> None:
    """Register the old CloudInitDisk, which the VM needs at every boot until it is replaced."""
    libvirt.CloudInitDisk(
        f"{name}-seed",
        pool=pool,
        meta_data=documents.meta_data,
        user_data=documents.user_data,
        network_config=documents.network_config,
        opts=opts,
    )


def _hooks(path: Path, documents: SeedDocuments) -> pulumi.ResourceHookBinding:
    """Return hooks that write the cloud-init image before its upload and remove it afterwards."""
    if not pulumi.runtime.is_dry_run():
        shutil.rmtree(path.parent, ignore_errors=True)  # left by a killed run

    async def write(_: pulumi.ResourceHookArgs) -> None:
        path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        # The private host key stays here if the upload fails or is interrupted.
        path.with_name(".gitignore").write_text("*\n")
        await _write_image(path, documents)

    def remove(_: pulumi.ResourceHookArgs) -> None:
        shutil.rmtree(path.parent, ignore_errors=True)

    return pulumi.ResourceHookBinding(before_create=[write], after_create=[remove])


async def _write_image(path: Path, documents: SeedDocuments) -> None:
    texts = {
        "meta-data": documents.meta_data,
        "network-config": documents.network_config,
        "user-data": str(await documents.user_data.future()),
    }
    for file, text in texts.items():
        (path.parent / file).write_text(text)
    arguments = ["-quiet", "-output", path.name, "-volid", "cidata", "-joliet", "-rock", *texts]
    try:
        failed, _, errors = await run_detached("mkisofs", *arguments, cwd=path.parent)
    except FileNotFoundError:
        raise HypervisorError(f"mkisofs is not on PATH: {install_advice(['mkisofs'])}") from None
    if failed:
        raise HypervisorError(f"mkisofs could not write {path}: {errors}")


def warn_of_refresh(members: list[str]) -> None:
    """Warn that `pulumi refresh` can hang on these members' VMs. Empty names are ignored."""
    previous = sorted(filter(None, members))
    if not previous:
        return
    verb = "has" if len(previous) == 1 else "have"
    messages.warn(
        f"A plain 'pulumi refresh' can hang, because {', '.join(previous)} {verb} "
        "a seed from an earlier release.\n"
        + with_commands(
            "Until these VMs are rebuilt, run in the project directory",
            pulumi_line("refresh", *ONLY_VMS),
        )
    )
