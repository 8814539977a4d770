"""Installs a member's files and systemd units on its host, without changing the running member.

The upload and script resources themselves are created by remote/commands.py.
"""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from operator import attrgetter

import pulumi

from etcd_cluster.components.artifacts.artifacts import Upload
from etcd_cluster.components.bridge.operation_input import FileSetInput, MemberInput, member_input
from etcd_cluster.components.common.base_component import Component
from etcd_cluster.components.common.spec_with_outputs import LateSpec
from etcd_cluster.components.hosts.installed import HostInstallation
from etcd_cluster.components.members import backup, relayed, timers
from etcd_cluster.components.members.credentials import Credentials, served_name
from etcd_cluster.components.members.deadline import Deadline
from etcd_cluster.components.members.install_warnings import InstallWarnings
from etcd_cluster.components.members.release import Software
from etcd_cluster.components.pki.certificates import Issuers
from etcd_cluster.components.remote import commands
from etcd_cluster.components.remote.bundle import pack_public
from etcd_cluster.components.remote.commands import InstallScript
from etcd_cluster.components.remote.host import SshTarget
from etcd_cluster.config.spec import ClusterSpec, SoftwareSpec
from etcd_cluster.etcd import files, paths
from etcd_cluster.etcd.members import Member
from etcd_cluster.state.client_copies import ExpiryByClient

SettingsFiles = pulumi.Output[dict[str, str]]  # the files in the settings directory of a member


@dataclass(frozen=True, kw_only=True)
class SharedInputs:
    """The inputs that are the same for all members."""

    issuers: Issuers
    password: pulumi.Output[str]  # of the backups
    client_expiry: pulumi.Input[ExpiryByClient]  # empty unless the hosts write metrics
    setup_digest: pulumi.Output[str]
    is_store_known: bool  # the backup store has had a repository, so none is created
    uploads: Mapping[str, Upload]  # shared, so that each file is verified only once


class MemberFiles(Component):
    """The release, settings and credentials of a member, which together are a file set."""

    desired: MemberInput  # with this file set
    not_after: dict[str, pulumi.Output[str]]
    resources: list[pulumi.Input[pulumi.Resource]]
    installed: HostInstallation
    warnings: InstallWarnings
    has_installed: pulumi.Output[object]  # resolves when `install` has succeeded or was skipped

    def __init__(
        self,
        late: LateSpec,
        host: SshTarget,
        shared: SharedInputs,
        installed: HostInstallation,
        *,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        spec = late.spec
        member = spec.member_on_its_host(host.name)
        name = f"{spec.name}-{member.name}"
        settings = settings_files(late, host.name)
        # Not in the command line of `install`: Pulumi prints that line above every error.
        shown = {files.CONFIG: settings.apply(lambda own: own[files.CONFIG])}
        super().__init__("etcd:members:MemberFiles", f"{name}-files", opts, shown=shown)

        def upload(part: str, software: SoftwareSpec) -> Software:
            return Software(
                f"{name}-{part}",
                host,
                software,
                shared.uploads,
                installed,
                limits=spec.limits,
                opts=self.child(),
            )

        credentials = Credentials(
            f"{name}-credentials",
            host.name,
            member_input(host).address,
            shared.issuers,
            spec.certificates.leaf,
            further_names=spec.further_names(host.name),
            root_tools=spec.root_tools,
            opts=self.child(),
        )
        etcd = upload("software", spec.release)
        uploads = list(etcd.resources)
        restic = None
        if spec.backup:
            restic = upload("restic", spec.backup.restic)
            uploads += restic.resources
        script = install_script(
            spec,
            host,
            member,
            etcd=etcd,
            settings=settings,
            credentials=credentials.stored,
            backups=backup.backup_installation(late, member, restic, shared.password),
            shared=shared,
        )
        refuse_csh = pulumi.ResourceHook(f"{name}-shell", installed.refuse_csh)
        self.warnings = InstallWarnings(name, host.name)

        def register(is_relayed: bool) -> pulumi.Resource:
            run_script = relayed.run_script if is_relayed else commands.run_script
            trigger = installed.install_trigger()
            install = run_script(
                f"{name}-install",
                replace(host, before_write=(*host.before_write, refuse_csh, self.warnings.hook)),
                script,
                trigger=trigger,
                recorded_input=installed.reusable_input(trigger),
                shown=spec.backup is not None or bool(spec.configuration.time.servers),
                opts=self.child(
                    depends_on=uploads,
                    hooks=Deadline(host, spec.limits).hooks(f"{name}-install"),
                    transforms=installed.keep_if_left_out(),
                ),
            )
            self.warnings.watch(install.stderr)
            return install

        install = installed.register(f"{name}-install", register)
        self.desired = member_with_files(
            spec, host, settings, credentials.fingerprint, credentials.trust
        )
        self.not_after = credentials.not_after
        self.resources = [*uploads, install]
        self.installed = installed
        self.has_installed = pulumi.Output.from_input(install).apply(attrgetter("id"))
        self.register_outputs({})


def settings_files(late: LateSpec, member: str) -> SettingsFiles:
    """Render the files in the settings directory of this member."""
    spec = late.spec

    def render(known: ClusterSpec) -> dict[str, str]:
        gateway = bool(spec.gateway_clients)
        etcd_member = known.etcd_member(member)
        return files.settings_files(spec.etcd_settings, etcd_member, spec.version, gateway=gateway)

    return late.value(render, ("members", member, "address"))


def member_with_files(
    spec: ClusterSpec,
    host: SshTarget,
    settings: SettingsFiles,
    fingerprint: pulumi.Input[str],
    trust: pulumi.Output[dict[str, str]],
) -> MemberInput:
    """Return the member with the directory names of its release, settings and certificates.

    The result also has a digest of the contents whose change requires a restart of etcd.
    """
    release = spec.release.directory_name
    served = served_name(host.name)
    alias = served if spec.gateway_clients and served != host.name else ""
    with_trust = pulumi.Output.all(settings, trust)
    file_set = FileSetInput(
        release=release,
        settings=settings.apply(files.settings_digest),
        credentials=fingerprint,
        restart=with_trust.apply(
            lambda both: files.restart_digest(release, both[0], both[1], alias)
        ),
    )
    return replace(member_input(host), revision=file_set, trust=trust.apply(files.trust_digest))


def member_files(
    late: LateSpec,
    hosts: Mapping[str, SshTarget],
    shared: SharedInputs,
    installed: Mapping[str, HostInstallation],
    opts: pulumi.ResourceOptions,
) -> dict[str, MemberFiles]:
    """Create the `MemberFiles` of all members, and return them by name."""
    return {
        name: MemberFiles(late, hosts[name], shared, installed[name], opts=opts)
        for name in sorted(hosts)
    }


def install_script(
    spec: ClusterSpec,
    host: SshTarget,
    member: Member,
    *,
    etcd: Software,
    settings: SettingsFiles,
    credentials: pulumi.Input[str],
    backups: backup.BackupInstallation,
    shared: SharedInputs,
) -> InstallScript:
    """Return the script that installs everything on a host in one SSH session.

    It sets up the user, directories, data volume, time servers and backups, and stores the release,
    settings and credentials. Their directories are named after a digest of their content, so
    changed files are added next to those of the running member.
    """
    release = spec.release
    parts = ("prepare.sh", "time.sh", "release.sh", backups.script, "timers.sh", "store.sh")
    checksums = [f"{sha256}  {binary}" for binary, sha256 in sorted(release.checksums.items())]
    # The URL may have a token. Standard input is in no argument, and is encrypted in the state.
    download_url = "" if etcd.uploaded else str(release.url)

    def text(own_files: Mapping[str, str], expiry: ExpiryByClient, digest: str) -> str:
        return commands.script_text(
            *parts,
            INSTALL_MEMBER=member.name,
            SETUP_DIGEST=digest,
            KNOWN_STORE="yes" if shared.is_store_known else "",
            BINARY_SUMS="\n".join(checksums),
            SETTINGS_BUNDLE=pack_public(own_files),
            **timers.timer_bundles(spec, member, expiry),
            **backups.variables,
        )

    values = pulumi.Output.all(settings, shared.client_expiry, shared.setup_digest)
    return InstallScript(
        text=values.apply(lambda known: text(*known)),
        arguments=[
            host.data_device,
            " ".join(spec.configuration.time.servers),
            str(paths.RELEASES / release.directory_name),
            etcd.uploaded,
            etcd.sha256,
            str(release.version),
            *backups.arguments,
            settings.apply(lambda own: str(paths.SETTINGS / files.settings_digest(own))),
            str(paths.CREDENTIALS),
        ],
        stdin=pulumi.Output.concat(download_url, "\n", backups.stdin, credentials),
    )
