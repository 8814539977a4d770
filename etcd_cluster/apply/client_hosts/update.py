"""Changes the files of a client on one host, and restores the previous ones if its check fails.

The host keeps the previous files in `pending/` until the check has passed, so the next run finds a
change that was never checked. Clients need no lock: those of the members keep other runs away.
"""

from collections.abc import Awaitable, Callable, Collection
from dataclasses import dataclass

from etcd_cluster.advice.actions import UP, ByHand, SetKey
from etcd_cluster.advice.errors import ClientUpdateError, ScriptError, UnreachableError
from etcd_cluster.advice.fixes import Fix, fix_option
from etcd_cluster.apply.client_hosts import checks
from etcd_cluster.apply.client_hosts.checks import ClientFailedError, ReloadFailedError
from etcd_cluster.apply.client_hosts.kubeadm_config import update_kubeadm_config
from etcd_cluster.apply.client_hosts.names import require_names
from etcd_cluster.config.namespace import key_path
from etcd_cluster.etcd import kubeadm
from etcd_cluster.local.progress import print_progress
from etcd_cluster.plan.client_hosts.passwords import previous_users
from etcd_cluster.plan.client_hosts.problems import (
    remove_host_option,
    repair_action,
    repair_options,
)
from etcd_cluster.plan.client_hosts.steps import (
    ClientStep,
    StartApiServers,
    StopApiServers,
    UpdateClient,
    UpdateKubeadmConfig,
)
from etcd_cluster.plan.refusals import PREVIOUS_MEMBERS
from etcd_cluster.ssh.client_script import client_script, file_lines
from etcd_cluster.ssh.interface import Hosts, run_on_hosts
from etcd_cluster.ssh.script import CHANGED, Script
from etcd_cluster.state.client_hosts.hosts import (
    ENDPOINTS,
    MANIFEST,
    ClientRecord,
    ClientTarget,
    ObservedClientHost,
    changed_texts,
    client_key,
    client_targets,
    dropped_files,
    has_other_password,
    has_other_user,
    text_digest,
    uses_other_etcd,
    with_only_endpoints,
)
from etcd_cluster.state.client_hosts.manifest import with_flags
from etcd_cluster.state.client_hosts.texts import CA, CERTIFICATE, PASSWORD
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation

# Seconds. A kubelet notices a manifest change within 20 s, and kills the pod 30 s later.
POD_GRACE = 30
KUBELET_GRACE = 60
RESTART_SECONDS = 120  # an API server uses the whole grace period, and then has to start
NO_OTHER = "No other host of a client was changed after it."
WHY_KEPT = {"revoked": "the others are revoked", "expired": "its previous certificate has expired"}


async def apply_client_step(
    step: ClientStep, observation: Observation, desired: Desired, hosts: Hosts
) -> None:
    """Apply a step that changes client hosts, or raise OperationError."""
    if isinstance(step, UpdateClient) and step.keeps_certificates:
        desired = with_only_endpoints(desired)
    targets = client_targets(desired)
    observed = {host.name: host for host in observation.known_client_hosts}
    match step:
        case UpdateClient():
            await update_client(step, observation, desired, hosts)
        case UpdateKubeadmConfig(members=[node]):
            await update_kubeadm_config(step, targets[node], observed[node], hosts)
        case StopApiServers():
            await run_on_hosts(hosts, step.members, lambda name: _stop_script(targets[name]), 120)
        case StartApiServers():
            await run_on_hosts(
                hosts, step.members, lambda name: _start_script(step, targets[name], observed[name])
            )


async def update_client(
    step: UpdateClient,
    observation: Observation,
    desired: Desired,
    hosts: Hosts,
    restore_password: Callable[[], Awaitable[None]] | None = None,
) -> None:
    """Update a client's files on one host. If its check fails, roll back and raise an error.

    `restore_password` is called before the rollback, to restore the previous password in etcd.
    """
    [host] = [host for host in observation.known_client_hosts if host.name in step.members]
    target = client_targets(desired)[host.name]
    drops_member = len(observation.member_list) > len(step.endpoints)
    is_enabled = observation.authentication is not None and observation.authentication.is_enabled
    logs_in = is_enabled and PASSWORD in target.texts and not uses_other_etcd(host, desired)
    # After a renaming, the previous password works until the previous user is deleted.
    accounts = observation.authentication.accounts if observation.authentication else None
    is_renamed = accounts and accounts.users.keys() & previous_users(target, host, desired)
    keeps_password = logs_in and restore_password is None and not is_renamed
    await _ClientChange(
        step, target, host, desired, hosts, drops_member, keeps_password, restore_password
    ).apply()
    if host.files and has_other_user(host, target) and not (step.reload or target.is_kubeadm):
        print_progress(f"{host.name} has no `reload`: restart it, so that it uses its new name")
    if target.client.name in desired.gateway_users and uses_other_etcd(host, desired):
        print_progress(f"{host.name} must log in again: restart it, if it ran before this switch")


def _stop_script(target: ClientTarget) -> Script:
    return client_script("stop", target, GRACE=str(KUBELET_GRACE))


def _start_script(step: StartApiServers, target: ClientTarget, host: ObservedClientHost) -> Script:
    server = host.api_server
    manifest = ""
    has_other_endpoints = step.endpoints and set(step.endpoints) != set(host.endpoints)
    if has_other_endpoints and server and not server.problem:
        manifest = with_flags(server.manifest, {kubeadm.SERVERS: ",".join(step.endpoints)})
    return client_script("start", target, NEW_MANIFEST=manifest)


@dataclass(frozen=True)
class _ClientChange:
    """An update of one client host in progress. `before` is the host's state before the update."""

    step: UpdateClient
    target: ClientTarget
    before: ObservedClientHost
    desired: Desired
    hosts: Hosts
    drops_member: bool  # a member leaves the cluster after this step
    keeps_password: bool  # keep the new password on failure, because etcd accepts no other
    restore_password: Callable[[], Awaitable[None]] | None

    async def apply(self) -> None:
        added = set(self.step.endpoints).difference(self.before.endpoints)
        await require_names(self.target, added, self.desired, self.hosts)
        if self.before.api_server and self.target.texts and self.step.files:
            await self._try_files()
        try:
            await self._write_and_check()
        except UnreachableError as error:
            # This is an error, not a warning: the change may have made the host unreachable.
            name = self.target.name
            outcome = f"The files of {name} may have changed, and were not checked."
            bring_back = fix_option(repair_action(self.target, "host"), UP)
            fix = (bring_back, remove_host_option(self.target))
            raise ClientUpdateError(name, str(error), *fix).with_outcome(
                outcome + self._others
            ) from None

    @property
    def _others(self) -> str:
        """The sentence on the other client hosts. A revocation continues with them."""
        return "" if self.desired.revokes_clients else f"\n{NO_OTHER}"

    @property
    def _unusable(self) -> str:
        """A key of WHY_KEPT if the files that a rollback would restore cannot work, else "".

        After an interrupted update, the host has the new files, and only its record shows this.
        """
        if self.desired.revokes_clients and CA in self.step.files:
            return "revoked"
        if self.before.has_expired and CERTIFICATE in self.step.files:
            return "expired"
        return self.before.record.previous if self.before.is_unchecked else ""

    async def _try_files(self) -> None:
        """Raise ClientUpdateError if no member accepts the client's new TLS certificates.

        The API server's /readyz cannot show this: it passes over an already open connection.
        """
        if errors := await checks.try_files(self.target, self.step.endpoints, self.hosts):
            reach = ByHand(
                task="reach_members",
                text=f"make sure that {self.target.host.name} can reach the client port of the "
                "members, that client_networks has its address, and that its clock is right",
            )
            raise ClientUpdateError(
                self.target.name,
                f"{self.target.name} was not changed, because no member accepts a connection "
                f"from there with the new files:\n{errors}",
                fix_option(reach, UP),
                remove_host_option(self.target, "you keep its files current yourself"),
            )

    async def _write_and_check(self) -> None:
        try:
            await self._run(self._write_script())
            await self._reload_and_check(self.step.files, self.before)
        except ScriptError as error:
            if error.code == CHANGED:
                raise
            raise await self._roll_back(f"its files cannot be written: {error.reason}") from None
        except ClientFailedError as failure:
            if why := WHY_KEPT.get(self._unusable):
                raise await self._keep_new_files(failure, why) from None
            raise await self._roll_back(str(failure)) from None
        await self._finish()

    async def _keep_new_files(self, failure: ClientFailedError, why: str) -> ClientUpdateError:
        """End a failed update without restoring unusable files, and return the error to raise."""
        name = self.target.name
        await checks.record_result(self.target, self.hosts, has_failed=not self.target.is_kubeadm)
        await self._finish()
        if isinstance(failure, ReloadFailedError):
            # The next run must repeat `reload`. It also keeps the new files if that fails.
            await self._run(self._write_script())
        outcome = f"{name} does not work. It keeps its new files, because {why}.{self._others}"
        return ClientUpdateError(name, f"{name}: {failure}", *self._fix()).with_outcome(outcome)

    async def _finish(self) -> None:
        if kept := (await self._run(client_script("finish", self.target))).strip():
            print_progress(f"{self.target.name}: its previous files are in {kept}")

    async def _reload_and_check(self, files: Collection[str], host: ObservedClientHost) -> None:
        """Reload and check the client. `host` was observed before `files` changed."""
        ending: tuple[str, ...] = ()
        if self.step.reload == "reload":
            await checks.reload_client(self.target, self.hosts)
        elif self.step.reload == "restart" and host.api_server and MANIFEST not in files:
            # If the manifest changed, the kubelet restarts the processes itself.
            ending = host.api_server.processes
            values = {"PROCESSES": " ".join(ending), "GRACE": str(POD_GRACE)}
            await self.hosts.run(host.name, client_script("restart", self.target, **values), 60)
        await checks.wait_until_working(self.target, host, self.desired, self.hosts, ending)

    async def _roll_back(self, reason: str) -> ClientUpdateError:
        """Restore the client's previous files on its host, and return the error to raise."""
        name = self.target.name
        print_progress(f"{name}: {reason}")
        if self.restore_password:
            await self.restore_password()
        staying = PASSWORD if self.keeps_password else ""
        now = await checks.observe_reachable(self.target, self.desired, self.hosts)
        files = (await self._run(client_script("undo", self.target, STAY=staying))).split()
        result = "Its files are the same as before."
        if files:
            print_progress(f"{name} has its previous files again")
            result = "It has its previous files again, and works with them."
            try:
                await self._reload_and_check(files, now)
            except ClientFailedError as failure:
                result = "It has its previous files again, but does not work with them either."
                reason = f"{reason}\nWith the previous files: {failure}"
        if (
            staying
            and has_other_password(self.before, self.target)
            and not has_other_password(now, self.target)
        ):
            result += (
                "\nOnly its password stays new, because etcd does not accept the previous one."
            )
        added = ", ".join(file for file in self._missing_files() if file in now.files)
        if added and self.before.files:
            result += f"\nIt keeps the new {added}, which it did not have."
        elif added:
            result = f"It had no files before, so it keeps the new ones: {added}."
        # Otherwise the next run must repeat `reload`, although no file changes then.
        if files or now.api_server or not now.needs_reload:
            await self._run(client_script("finish", self.target))
        outcome = f"The update of {name} has failed. {result}{self._others}"
        return ClientUpdateError(name, f"{name}: {reason}", *self._fix()).with_outcome(outcome)

    def _fix(self) -> Fix:
        client = self.target.client
        fix_options = list(repair_options(self.target, self.desired))
        if not self.target.is_kubeadm:
            correct = ByHand(
                task="correct_client", text=f"correct {key_path(client_key(client.name))}"
            )
            fix_options.append(
                fix_option(correct, UP, when="its owner, reload, check or timeout is wrong")
            )
        elif self.step.reload and client.timeout < RESTART_SECONDS:
            edit = SetKey(key=client_key(client.name, "timeout"), value=f"{RESTART_SECONDS}s")
            wait_longer = ByHand(
                task="correct_client", text=f"increase {key_path(edit.key)}", edit=edit
            )
            fix_options.append(
                fix_option(wait_longer, UP, when="the restart has only taken longer")
            )
        if self.drops_member and self.step.keeps_certificates:
            note = "That run installs them. Change the members after it."
            when = "it needs new certificates, which this step does not install"
            fix_options.append(fix_option(PREVIOUS_MEMBERS, UP, when=when, note=note))
        return (
            *fix_options,
            remove_host_option(self.target, "you keep its files current yourself"),
        )

    def _write_script(self) -> Script:
        texts = {**self.target.texts, ENDPOINTS: ",".join(self.step.endpoints) + "\n"}
        names = [name for name in self.step.files if name in texts]
        dropped = [name for name in self.step.files if name not in {*texts, MANIFEST}]
        server = self.before.api_server
        return client_script(
            "write",
            self.target,
            WRITE=file_lines(self.target, names),
            REMOVE=file_lines(self.target, dropped),
            OWNER=self.target.client.owner,
            RECORD=self._record().model_dump_json(),
            RELOAD=self.step.reload,
            KEEP="yes" if self._replaces_foreign_files() else "",
            MISSING=" ".join(self._missing_files()),
            OLD_MANIFEST=text_digest(server.manifest) if server else "",
            NEW_MANIFEST=self._new_manifest(),
            **{f"TEXT_{index}": texts[name] for index, name in enumerate(names)},
        )

    def _new_manifest(self) -> str:
        server = self.before.api_server
        if server is None or MANIFEST not in self.step.files:
            return ""
        flags = {kubeadm.SERVERS: ",".join(self.step.endpoints)}
        if self.target.texts:
            flags |= server.paths
        return with_flags(server.manifest, flags)

    def _record(self) -> ClientRecord:
        """Return the record to store on the client host: its files' digests after this update."""
        changed = set(changed_texts(self.before, self.target)).difference(self.step.files)
        texts = {name: text for name, text in self.target.texts.items() if name not in changed}
        digests = {name: text_digest(text) for name, text in texts.items()}
        recorded = dict(self.before.record.files)
        to_remove = set(dropped_files(self.before, self.target)).difference(self.step.files)
        if self.target.texts:
            for name in recorded.keys() - self.target.texts.keys() - to_remove:
                del recorded[name]
        return ClientRecord(
            stack=self.desired.token_prefix,
            check=text_digest(self.target.client.check),
            files={**recorded, **digests},
            previous=self._unusable,
        )

    def _missing_files(self) -> list[str]:
        """Return the files of this update that the client needs to start, but did not have before.

        A rollback keeps these files. For a Kubernetes API server or a client of another etcd
        cluster, a file counts as needed only if this stack had written it earlier.
        """
        before = self.before
        needed = set(self.target.paths)
        if before.api_server or uses_other_etcd(before, self.desired):
            is_own = before.record.stack == self.desired.token_prefix
            needed = {*before.record.files, ENDPOINTS} if is_own else set()
        return [name for name in self.step.files if name in needed and name not in before.files]

    def _replaces_foreign_files(self) -> bool:
        """Return whether the step overwrites files that this stack has no other copy of."""
        before = self.before
        replaced = set(changed_texts(before, self.target)).intersection(
            self.step.files, before.files
        )
        is_own = before.record.stack == self.desired.token_prefix
        recorded = before.record.files if is_own else {}
        return any(before.digest(name) != recorded.get(name) for name in replaced)

    async def _run(self, script: Script) -> str:
        return await self.hosts.run(self.target.name, script)
