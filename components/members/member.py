"""Installs the files of a member on its host. The running member does not change."""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

import pulumi

from etcd_cluster.components.component import Component
from etcd_cluster.components.hosts.installed import HostInstallation
from etcd_cluster.components.members import backup, timers
from etcd_cluster.components.members.credentials import Credentials
from etcd_cluster.components.members.release import Software, files_to_upload
from etcd_cluster.components.operation_input import MemberInput, RevisionInput, member_input
from etcd_cluster.components.pki.certificates import Issuers
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.etcd import files, paths
from etcd_cluster.etcd.members import Member
from etcd_cluster.operations.state.client_copies import ExpiryByClient
from etcd_cluster.remote import commands
from etcd_cluster.remote.bundle import pack_public
from etcd_cluster.remote.commands import InstallScript
from etcd_cluster.remote.host import SshTarget


@dataclass(frozen=True, kw_only=True)
class SharedInputs:
    """What is the same for all members."""

    issuers: Issuers
    password: pulumi.Output[str]  # of the backups
    client_expiry: pulumi.Output[ExpiryByClient]
    uploads: Mapping[str, Path]  # each file is read only once, to check it


class MemberFiles(Component):
    """The release, settings and credentials of a member, which together are a revision."""

    desired: MemberInput  # with this revision
    not_after: dict[str, pulumi.Output[str]]
    resources: list[pulumi.Resource]
    installed: HostInstallation

    def __init__(
        self,
        spec: ClusterSpec,
        member: Member,
        host: SshTarget,
        shared: SharedInputs,
        installed: HostInstallation,
        *,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        name = f"{spec.name}-{member.name}"
        super().__init__("etcd:members:MemberFiles", f"{name}-files", opts)

        def upload(part: str, store: str) -> Software:
            return Software(
                f"{name}-{part}", host, store, shared.uploads, installed, opts=self.child()
            )

        settings = files.settings_files(spec.etcd_settings, member, spec.version)
        credentials = Credentials(
            f"{name}-credentials", member, shared.issuers, spec.certificates.leaf, opts=self.child()
        )
        etcd = upload("software", spec.release.store)
        uploads = list(etcd.resources)
        restic_archive = ""
        if spec.backup:
            restic = upload("restic", spec.backup.restic.store)
            uploads += restic.resources
            restic_archive = restic.uploaded
        script = install_script(
            spec,
            host,
            member,
            uploaded=etcd.uploaded,
            settings=settings,
            credentials=credentials.stored,
            backups=backup.backup_installation(spec, member, restic_archive, shared.password),
            client_expiry=shared.client_expiry,
        )
        refuse_csh = pulumi.ResourceHook(f"{name}-shell", installed.refuse_csh)
        install = commands.run_script(
            f"{name}-install",
            replace(host, before_write=(*host.before_write, refuse_csh)),
            script,
            trigger=installed.install_trigger(),
            recorded_input=installed.recorded_input,
            shown=spec.backup is not None,
            opts=self.child(depends_on=uploads),
        )
        revision = _revision(spec.release.store, settings, credentials)
        self.desired = replace(member_input(host), revision=revision)
        self.not_after = credentials.not_after
        self.resources = [*uploads, install]
        self.installed = installed
        self.register_outputs({})


def _revision(release: str, settings: Mapping[str, str], credentials: Credentials) -> RevisionInput:
    return RevisionInput(
        release=release,
        settings=files.settings_digest(settings),
        credentials=credentials.fingerprint,
        restart=credentials.trust.apply(partial(files.restart_digest, release, settings)),
    )


def member_files(
    spec: ClusterSpec,
    hosts: Mapping[str, SshTarget],
    issuers: Issuers,
    password: pulumi.Output[str],
    client_expiry: pulumi.Output[ExpiryByClient],
    installed: Mapping[str, HostInstallation],
) -> dict[str, MemberFiles]:
    """The files of all members, by name."""
    shared = SharedInputs(
        issuers=issuers,
        password=password,
        client_expiry=client_expiry,
        uploads=files_to_upload(spec),
    )
    return {
        member.name: MemberFiles(spec, member, hosts[member.name], shared, installed[member.name])
        for member in spec.etcd_members
    }


def install_script(
    spec: ClusterSpec,
    host: SshTarget,
    member: Member,
    *,
    uploaded: str,
    settings: Mapping[str, str],
    credentials: pulumi.Input[str],
    backups: backup.BackupInstallation,
    client_expiry: pulumi.Output[ExpiryByClient],
) -> InstallScript:
    """The script that installs everything at once.

    That is the user, directories, the data volume, time servers, backups and the three stores. The
    name of a store is a digest of its content. So changed files are added, and the files of the
    running member stay.
    """
    release = spec.release
    parts = ("prepare.sh", "time.sh", "release.sh", backups.script, "timers.sh", "store.sh")
    common_files = {name: text for name, text in settings.items() if name != files.CONFIG}
    checksums = [f"{sha256}  {binary}" for binary, sha256 in sorted(release.checksums.items())]
    # The URL may have a token. Standard input is in no argument, and is encrypted in the state.
    download_url = "" if uploaded else str(release.url)

    def text(expiry: ExpiryByClient) -> str:
        return commands.script_text(
            *parts,
            COMMON=pack_public(common_files),
            **timers.timer_bundles(spec, member, expiry),
            **backups.variables,
        )

    return InstallScript(
        text=client_expiry.apply(text) if spec.metrics_textfile else text({}),
        arguments=[
            host.data_device,
            " ".join(spec.time_servers),
            str(paths.RELEASES / release.store),
            uploaded,
            release.sha256 or "",
            str(release.version),
            "\n".join(checksums),
            *backups.arguments,
            str(paths.SETTINGS / files.settings_digest(settings)),
            pack_public({files.CONFIG: settings[files.CONFIG]}),
            str(paths.CREDENTIALS),
        ],
        stdin=pulumi.Output.concat(download_url, "\n", backups.stdin, credentials),
    )
