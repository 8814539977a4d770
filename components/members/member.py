"""Installs the files of a member on its host. The running member does not change."""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import pulumi

from etcd_cluster.components import operation
from etcd_cluster.components.component import Component
from etcd_cluster.components.hosts.installed import HostInstallation
from etcd_cluster.components.members import backup, timers
from etcd_cluster.components.members.credentials import Credentials
from etcd_cluster.components.members.release import Software, files_to_upload
from etcd_cluster.components.pki.certificates import Issuers
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.etcd import files, paths
from etcd_cluster.etcd.members import Member
from etcd_cluster.operations.state.client_copies import ExpiryByClient
from etcd_cluster.remote import commands
from etcd_cluster.remote.bundle import pack_public
from etcd_cluster.remote.commands import InstallScript
from etcd_cluster.remote.host import SshTarget


@dataclass(frozen=True)
class SharedInputs:
    """What is the same for all members."""

    issuers: Issuers
    password: pulumi.Output[str]  # of the backups
    clients: pulumi.Output[ExpiryByClient]
    local: Mapping[str, Path]  # the files to upload. Each one is read once, to check it


class MemberFiles(Component):
    """The release, settings and credentials of a member, which together are a revision."""

    target: dict[str, Any]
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
        name, issuers, local = f"{spec.name}-{member.name}", shared.issuers, shared.local
        super().__init__("etcd:members:MemberFiles", f"{name}-files", opts)
        plain = files.settings_files(spec.etcd_settings, member, spec.version)
        digest = files.settings_digest(plain)
        credentials = Credentials(
            f"{name}-credentials", member, issuers, spec.certificates.leaf, opts=self.child()
        )
        software = Software(
            f"{name}-software", host, spec.release.store, local, installed, opts=self.child()
        )
        restic = spec.backup and Software(
            f"{name}-restic", host, spec.backup.restic.store, local, installed, opts=self.child()
        )
        uploads = [*software.resources, *(restic.resources if restic else ())]
        backups = backup.backup_installation(
            spec, member, restic.uploaded if restic else "", shared.password
        )
        shell = pulumi.ResourceHook(f"{name}-shell", installed.refuse_csh)
        install = commands.run_script(
            f"{name}-install",
            replace(host, before_write=(*host.before_write, shell)),
            install_script(
                spec,
                host,
                member,
                software.uploaded,
                plain,
                credentials.stored,
                backups,
                shared.clients,
            ),
            trigger=installed.install_trigger(),
            shown=spec.backup is not None,
            opts=self.child(depends_on=uploads),
        )
        self.not_after, self.installed = credentials.not_after, installed
        self.resources = [*uploads, install]
        self.target = operation.target(host) | {
            "revision": {
                "release": spec.release.store,
                "settings": digest,
                "credentials": credentials.fingerprint,
                "restart": credentials.trust.apply(
                    lambda trust: files.restart_digest(spec.release.store, plain, trust)
                ),
            }
        }
        self.register_outputs({})


def member_files(
    spec: ClusterSpec,
    hosts: Mapping[str, SshTarget],
    issuers: Issuers,
    password: pulumi.Output[str],
    clients: pulumi.Output[ExpiryByClient],
    installed: Mapping[str, HostInstallation],
) -> dict[str, MemberFiles]:
    """The files of all members, by name."""
    shared = SharedInputs(issuers, password, clients, files_to_upload(spec))
    return {
        one.name: MemberFiles(spec, one, hosts[one.name], shared, installed[one.name])
        for one in spec.etcd_members
    }


def install_script(
    spec: ClusterSpec,
    host: SshTarget,
    member: Member,
    uploaded: str,
    plain: Mapping[str, str],
    credentials: pulumi.Input[str],
    backups: backup.BackupInstallation,
    clients: pulumi.Output[ExpiryByClient],
) -> InstallScript:
    """The script that installs everything at once: user, directories, data volume, time servers, backups, three stores.

    The name of a store is a digest of its content. So changed files are added, and the files of the running member
    stay.
    """
    release = spec.release

    def text(ends: ExpiryByClient) -> str:
        return commands.script_text(
            *("prepare.sh", "time.sh", "release.sh", backups.script, "timers.sh", "store.sh"),
            COMMON=pack_public(
                {name: text for name, text in plain.items() if name != files.CONFIG}
            ),
            **timers.timer_bundles(spec, member, ends),
            **backups.variables,
        )

    return InstallScript(
        text=clients.apply(text) if spec.metrics_textfile else text({}),
        arguments=[
            host.data_device,
            " ".join(spec.time_servers),
            str(paths.RELEASES / release.store),
            uploaded,
            release.sha256 or "",
            str(release.version),
            "".join(
                f"{sha256}  {binary}\n" for binary, sha256 in sorted(release.checksums.items())
            ).rstrip("\n"),
            *backups.arguments,
            str(paths.SETTINGS / files.settings_digest(plain)),
            pack_public({files.CONFIG: plain[files.CONFIG]}),
            str(paths.CREDENTIALS),
        ],
        # The URL may have a token. On standard input it is in no argument, and it is encrypted in the state.
        stdin=pulumi.Output.concat(
            "" if uploaded else str(release.url), "\n", backups.stdin, credentials
        ),
    )
