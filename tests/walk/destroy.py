"""`pulumi destroy`: which resource is deleted when, as docs/architecture.md describes it.

The commands of the resources are the real ones. As in a stack of 0.9.0 with plain SSH keys, `check-logins` runs only
after an adoption, so the other steps must notice a login that fails.
"""

from collections.abc import Iterator
from functools import partial

from etcd_cluster.advice.actions import AGAIN, Pulumi
from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.version import VERSION
from tests.walk.edges import with_confirmations
from tests.walk.engine import Task, operation, side_by_side
from tests.walk.etcd import settle
from tests.walk.hosts import Run
from tests.walk.stack import STACK, Stack
from tests.walk.world import Machine


class Destroy:
    """One run. It raises OperationError if it fails, and can be killed before each deletion."""

    def __init__(self, run: Run) -> None:
        self.run, self.world, self.stack = run, run.world, run.world.stack

    def delete_all(self) -> None:
        with with_confirmations(self.world):
            self._delete_in_order()

    def _delete_in_order(self) -> None:
        self.world.is_destroy_wanted = True
        if self.stack.has_protected_marker or any(vm.is_protected for vm in self.stack.vms.values()):
            unprotect = Pulumi(arguments=("state", "unprotect", "--all"))  # Pulumi's own error names this command
            raise RefusalError("a resource is protected.", fix_option(unprotect, AGAIN))
        self._delete_safeguards()
        self._delete_rollout()
        self._delete_members()
        self._delete_authorities()
        side_by_side([self._machine(name) for name in self.stack.vms or self.stack.members])
        self.run.change()
        self.world.stack, self.world.previous = Stack(self.stack.authority + 1), None
        self.world.is_destroyed = True

    def _delete_safeguards(self) -> None:
        if self.stack.last_backup:
            options, stdin = self.stack.last_backup
            operation("last-backup", *options, stdin=stdin)
            self._forget(self.stack, "last_backup")
        if self.stack.client_files:
            operation("pre-destroy", STACK, VERSION, stdin=self.stack.client_files)
            self._forget(self.stack, "client_files")

    def _delete_rollout(self) -> None:
        self._forget(self.stack, "rollout")
        self._forget(self.stack, "bootstrap")
        if self.stack.adoption_check:  # like these two, it depends only on the memberships
            operation("check-logins", stdin=self.stack.adoption_check)
            self._forget(self.stack, "adoption_check")

    def _delete_members(self) -> None:
        """`membership` and `shutdown` are deleted with the sentinel, so their commands do not run."""
        for resources in self.stack.members.values():
            self._forget(resources, "membership")
        for resources in self.stack.members.values():
            self._forget(resources, "installed")
            resources.checked = resources.has_shutdown = False

    def _delete_authorities(self) -> None:
        if self.stack.has_authorities:
            self.run.change()
            self.stack.has_authorities = False
            self.stack.lost_authorities += 1

    def _machine(self, name: str) -> Iterator[Task]:
        if name in self.stack.vms:
            yield self.run.change
            self.world.machines[name] = Machine(power="lost")
            del self.stack.vms[name]
            settle(self.world)
        else:
            yield partial(operation, "vacate", name, stdin=self.stack.members[name].own)
            yield self.run.change
        self.stack.members.pop(name, None)

    def _forget(self, holder: object, resource: str) -> None:
        """Remove a resource from the state, if it is there."""
        if getattr(holder, resource):
            self.run.change()
            setattr(holder, resource, None)
