"""Changes a client's password in etcd and on its hosts, and rolls both back on failure."""

from dataclasses import dataclass, field

from pydantic import SecretStr

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.apply.accounts import apply_account_step, can_log_in
from etcd_cluster.apply.client_hosts.update import update_client
from etcd_cluster.common.copies import copy_with
from etcd_cluster.local.progress import print_progress
from etcd_cluster.observe.client_hosts.read import with_client_hosts
from etcd_cluster.plan.accounts.steps import ChangePassword
from etcd_cluster.plan.client_hosts.steps import UpdateClient
from etcd_cluster.ssh.client_script import client_script
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.client_hosts.hosts import client_targets
from etcd_cluster.state.client_hosts.texts import PASSWORD
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation


async def change_password(
    step: ChangePassword, observation: Observation, desired: Desired, hosts: Hosts
) -> None:
    """Set the password in etcd, then on each client host. Roll back if a host fails."""
    previous = await _previous_state(step, observation, desired, hosts)
    await apply_account_step(step, observation, desired, hosts)
    if previous is None:  # no host could log in, so the new password stays in any case
        for update in step.updates:
            await update_client(update, observation, desired, hosts)
        return
    rollback = _PasswordRollback(step, observation, previous, hosts)
    try:
        for update in step.updates:
            await update_client(update, observation, desired, hosts, rollback.apply)
            rollback.updated.append(update)
    except OperationError:
        await rollback.apply()
        raise


async def _previous_state(
    step: ChangePassword, observation: Observation, desired: Desired, hosts: Hosts
) -> Desired | None:
    """Return the desired state with the currently valid password, or None if no host has it."""
    targets = client_targets(desired)
    for update in step.updates:
        [name] = update.members
        words = (await hosts.run(name, client_script("password", targets[name]))).split()
        if len(words) != 1 or not words[0].isprintable():
            continue
        previous = _with_password(desired, step.user, SecretStr(words[0]))
        if await can_log_in(step.user, observation, previous, hosts):
            return previous
    return None


def _with_password(desired: Desired, name: str, password: SecretStr) -> Desired:
    """Return the desired state reduced to one client, with the given password."""
    [user] = [user for user in desired.users if user.name == name]
    [client] = [client for client in desired.declared if client.name == name]
    user = copy_with(user, password=password)
    client = copy_with(client, files={**client.files, PASSWORD: password})
    return copy_with(desired, users=(user,), declared=(client,))


@dataclass
class _PasswordRollback:
    """Restores the previous password in etcd and on the hosts that were already updated."""

    step: ChangePassword
    observation: Observation
    previous: Desired
    hosts: Hosts
    updated: list[UpdateClient] = field(default_factory=list)
    has_begun: bool = False

    async def apply(self) -> None:
        if self.has_begun:
            return
        self.has_begun = True
        await apply_account_step(self.step, self.observation, self.previous, self.hosts)
        print_progress(f"{self.step.user} has its previous password in etcd again")
        if not self.updated:
            return
        observation = await with_client_hosts(self.observation, self.previous, self.hosts)
        for update in self.updated:
            back = copy_with(update, files=(PASSWORD,), reason="the previous password")
            print_progress(str(back))
            try:
                await update_client(back, observation, self.previous, self.hosts)
            except OperationError as error:  # the other hosts still need it
                print_progress(error.problem)
