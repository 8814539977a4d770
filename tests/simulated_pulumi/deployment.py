"""One run of Pulumi's engine: from the resources that a program registers to operations and a new state.

The rules are those of Pulumi 3.278. test_against_pulumi.py compares the two.
"""

import asyncio
from collections.abc import Awaitable, Callable, Collection, Iterator, Mapping
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Literal, NamedTuple

from tests.simulated_pulumi.operations import Operation, Operations
from tests.simulated_pulumi.providers import Change, OperationFailedError, Provider
from tests.simulated_pulumi.state import STACK, Resource, Resources, deletion_rounds, dependency_graph
from tests.simulated_pulumi.values import UNKNOWN, Properties, differs_at, has_unknown, is_secret, plain, secret

Verb = Literal["up", "refresh", "destroy"]


class StoppedError(Exception):
    """The run has failed, so it starts no further operation."""


class Goal(NamedTuple):
    """What a program registers."""

    resource: Resource
    aliases: tuple[str, ...] = ()
    deletes_first: bool | None = None


class Hook(NamedTuple):
    # It gets the old and the new resource, and an error hook also the error. It can raise OperationFailedError.
    call: Callable[[Resource | None, Resource | None, str], Awaitable[None]]
    runs_in_preview: bool = False


@dataclass(kw_only=True)
class Deployment:
    verb: Verb
    is_preview: bool
    forced: Collection[str]  # the URNs of --replace
    previous: Resources
    providers: Mapping[str, Provider]  # by the type of resource
    operations: Operations
    clock: Iterator[int]
    hooks: dict[str, Hook] = field(default_factory=dict)
    errors: list[Exception] = field(default_factory=list)
    is_stopped: bool = False
    steps: list[Operation] = field(default_factory=list)  # all changes, also those without an operation

    def __post_init__(self) -> None:
        self._olds = {one.urn: one for one in self.previous if not one.delete}
        self._remaining = {one: one for one in self.previous}  # the entries of `previous`, as they are now
        self._registered: dict[str, Resource] = {}
        self._renamed: dict[str, str] = {}  # new URNs, by old ones
        self._seen: set[str] = set()
        self._skipped: set[str] = set()  # they do not exist, and this run does not create them
        self._replaced: set[str] = set()
        self._deleted: set[str] = set()  # includes those whose deletion is only decided
        self._stack_outputs: Properties = {}
        self._running: set[asyncio.Task] = set()

    @property
    def state(self) -> Resources:
        """The state as it is saved at this moment."""
        resources = (*self._registered.values(), *self._remaining.values())
        urns = {one.urn: one.urn for one in resources}
        urns |= {old: new for old, new in self._renamed.items() if new in self._registered}
        unchanged = {urn for urn in urns if urns[urn] == urn}
        return tuple(one if one.references <= unchanged else one.with_references(urns) for one in resources)

    def former_urn(self, urn: str) -> str:
        """Return the URN under which the previous state has a resource that this run has found by an alias."""
        return next((old for old, new in self._renamed.items() if new == urn), "")

    def fail(self, error: Exception, *, goes_on: bool = False) -> None:
        self.errors.append(error)
        self.is_stopped |= not goes_on

    async def register(self, goal: Goal) -> Resource | None:
        """Bring a resource up to date, and return it, or None if it is skipped. Raise StoppedError on a failure."""
        self._running.add(task := asyncio.current_task())
        try:
            return await self._register(goal)
        except OperationFailedError as error:
            self.fail(error)
            raise StoppedError from error
        finally:
            self._running.remove(task)

    async def wait_for_steps(self) -> None:
        """Let the steps end that have begun. Pulumi does that even after a failure."""
        while self._running:
            await asyncio.wait(self._running)

    def register_outputs(self, urn: str, outputs: Properties) -> None:
        self._require_running()
        if urn in self._skipped:
            return
        if self._registered[urn].type == STACK:
            self._stack_outputs = outputs
        else:
            self._registered[urn] = replace(self._registered[urn], outputs=outputs)

    async def finish(self) -> None:
        """Deal with the resources that the program has not registered."""
        if self.is_stopped:
            return
        if self.verb == "refresh":
            for old in list(self._remaining):
                try:
                    self._refresh(old)
                except OperationFailedError as error:
                    self.fail(error, goes_on=True)
        else:
            await self._delete_all()

    def save_stack_outputs(self) -> None:
        """Record the outputs of the stack. A failed run adds to those of the last one."""
        for urn, stack in self._registered.items():
            if stack.type == STACK:
                kept = stack.outputs if self.errors else {}
                self._registered[urn] = replace(stack, outputs=kept | self._stack_outputs)

    def _require_running(self) -> None:
        if self.is_stopped:
            raise StoppedError

    async def _register(self, goal: Goal) -> Resource | None:
        self._require_running()
        new = goal.resource
        if new.urn in self._seen:
            raise OperationFailedError(f"Duplicate resource URN '{new.urn}'; try giving it a unique name")
        self._seen.add(new.urn)
        old = next((self._olds[urn] for urn in (new.urn, *goal.aliases) if urn in self._olds), None)
        if old and old.urn != new.urn:
            self._renamed[old.urn] = new.urn
            self._seen.add(old.urn)
        is_blocked = not self._skipped.isdisjoint({*new.needs, new.parent})
        if self.verb != "up" and (is_blocked or (new.custom and not new.is_provider)):
            return self._leave_alone(old, new)
        self._provider(new).check()
        if old is None:
            return await self._create(None, new)
        ignored = {key: old.inputs[key] for key in new.ignore_changes if key in old.inputs}
        own = {key: value for key, value in new.inputs.items() if key not in new.ignore_changes}
        updated = replace(new, inputs=own | ignored)
        if old.urn in self._deleted:  # together with a resource that it depends on
            self._deleted.remove(old.urn)
            self._replaced.add(new.urn)
            return await self._create(old, new)
        match self._change(old, updated):
            case Change.NONE:
                return self._keep(old, updated)
            case Change.UPDATE:
                return await self._update(old, updated)
            case Change.REPLACE:
                return await self._replace(old, goal)

    def _leave_alone(self, old: Resource | None, new: Resource) -> Resource | None:
        """Handle a resource whose inputs a refresh or a destroy with --run-program does not apply."""
        if old and self.verb == "destroy":
            return self._keep(old, replace(new, inputs=old.inputs))
        if old and (current := self._refresh(old)):
            del self._remaining[old]
            self._registered[new.urn] = current
            return current
        self._skipped.add(new.urn)
        return None

    def _refresh(self, old: Resource) -> Resource | None:
        if old.custom and not old.pending_replacement:
            outputs = self._provider(old).read(old)
            if outputs is None:
                del self._remaining[old]
                return None
            self._remaining[old] = replace(old, outputs=outputs)
        return self._remaining[old]

    def _provider(self, resource: Resource) -> Provider:
        """Return the provider of a resource. A new configuration updates a provider, and applies at once."""
        if not resource.custom or resource.is_provider:
            return Provider()
        if not resource.provider:
            return self.providers[resource.type]
        urn = self._renamed.get(resource.provider_urn, resource.provider_urn)
        explicit = self._registered.get(urn) or next(one for one in self.previous if one.urn == urn)
        return self.providers[resource.type].configured(plain(explicit.inputs))

    def _change(self, old: Resource, new: Resource) -> Change:
        triggers = plain([old.replacement_trigger, new.replacement_trigger])
        is_triggered = has_unknown(triggers) or (None not in triggers and triggers[0] != triggers[1])
        is_forced = new.urn in self.forced
        if old.pending_replacement or is_triggered or is_forced or new.deleted_with in self._replaced:
            return Change.REPLACE
        with_options = replace(old, ignore_changes=new.ignore_changes, replace_on_changes=new.replace_on_changes)
        return self._diff(with_options, new.inputs, new.replace_on_changes)

    def _diff(self, old: Resource, inputs: Properties, replace_on_changes: tuple[str, ...]) -> Change:
        change = self._provider(old).diff(old, inputs)
        return Change.REPLACE if change and differs_at(replace_on_changes, old.inputs, inputs) else change

    def _keep(self, old: Resource, new: Resource) -> Resource:
        del self._remaining[old]
        return self._record(new, id=old.id, outputs=old.outputs, created=old.created, modified=old.modified)

    def _record(self, new: Resource, *, outputs: Properties, **fields: object) -> Resource:
        secrets = {*new.secret_outputs, *(key for key, value in new.inputs.items() if is_secret(value))}
        outputs = {key: secret(value) if key in secrets else value for key, value in outputs.items()}
        self._registered[new.urn] = replace(new, outputs=outputs, **fields)
        return self._registered[new.urn]

    async def _create(self, old: Resource | None, new: Resource) -> Resource:
        outputs = await self._operate("create", None, new, partial(self._provider(new).create, new))
        if old and self._remaining[old].pending_replacement:
            del self._remaining[old]
        elif old:
            self._remaining[old] = replace(old, delete=True)
        now = next(self.clock)
        identifier = UNKNOWN if self.is_preview else outputs.get("id", f"{new.name}-{now}")
        created = self._record(new, outputs=outputs, id=identifier * new.custom, created=now, modified=now)
        await self._run_hooks_after("create", None, created)
        return created

    async def _update(self, old: Resource, new: Resource) -> Resource:
        outputs = await self._operate("update", old, new, partial(self._provider(new).update, old, new))
        del self._remaining[old]
        modified = next(self.clock) if new.custom else old.modified
        updated = self._record(new, outputs=outputs, id=old.id, created=old.created, modified=modified)
        await self._run_hooks_after("update", old, updated)
        return updated

    async def _replace(self, old: Resource, goal: Goal) -> Resource:
        """Replace a resource. Its successor gets all inputs of the program, even those in `ignore_changes`."""
        new = goal.resource
        if old.protect and new.protect:
            raise OperationFailedError(f'unable to replace resource "{new.urn}": it is protected')
        self._replaced.add(new.urn)
        if self._provider(new).deletes_first if goal.deletes_first is None else goal.deletes_first:
            dependents = [one for one in self._replaced_dependents(old) if not one.pending_replacement]
            for one in dependents:
                if one.protect and not one.delete:
                    raise OperationFailedError(f'unable to replace resource "{one.urn}": it is protected')
            condemned = [*reversed(dependents), *([] if old.pending_replacement else [old])]
            self._deleted |= {one.urn for one in condemned}
            for one in condemned:
                await self._delete(one, is_replaced=not one.delete)
        return await self._create(old, new)

    def _replaced_dependents(self, root: Resource) -> Iterator[Resource]:
        """Yield the resources that would be replaced if every output of `root` changed, and so on for theirs."""
        replaced = {root.urn}
        for one in self.previous:
            if one.custom and one.urn not in self._seen | self._deleted and not replaced.isdisjoint(one.needs):
                keys = [key for key, urns in one.property_dependencies.items() if not replaced.isdisjoint(urns)]
                inputs = one.inputs | {key: UNKNOWN for key in keys if key not in one.ignore_changes}
                follows = not replaced.isdisjoint({one.deleted_with, one.provider_urn})
                if follows or self._diff(one, inputs, one.replace_on_changes) is Change.REPLACE:
                    replaced.add(one.urn)
                    yield one

    async def _delete_all(self) -> None:
        if self.verb == "destroy":  # also those that --run-program has registered
            self._remaining = {one: one for one in self.state}
            self._registered, self.previous = {}, tuple(self._remaining)
        graph = dependency_graph(self.previous)
        self._deleted |= {one.urn for one in self._remaining}
        spared: set[Resource] = set()
        for group in deletion_rounds(tuple(self._remaining), graph):
            for old in group:
                if old.protect and not self._remaining[old].delete and old not in spared:
                    self.fail(
                        OperationFailedError(f'resource "{old.urn}" cannot be deleted: it is protected'), goes_on=True
                    )
                    spared |= _with_dependencies(old, graph)
            await asyncio.gather(*(self._try_delete(old) for old in group if old not in spared))

    async def _try_delete(self, old: Resource) -> None:
        try:
            await self._delete(old, is_replaced=False)
        except OperationFailedError as error:
            self.fail(error)
        except StoppedError:
            pass

    async def _delete(self, old: Resource, *, is_replaced: bool) -> None:
        self._require_running()
        if not self._remaining[old].pending_replacement:
            effect = None if old.deleted_with in self._deleted else partial(self._provider(old).delete, old)
            await self._operate("delete", old, None, effect)
        if is_replaced:
            self._remaining[old] = replace(old, pending_replacement=True)
        else:
            del self._remaining[old]
        await self._run_hooks_after("delete", old, None)

    async def _operate(
        self, verb: str, old: Resource | None, new: Resource | None, effect: Callable[[], Properties | None] | None
    ) -> Properties:
        """Run the hooks before an operation, then the operation itself, and return the outputs."""
        self._require_running()
        resource = new or old
        self.steps.append(operation := Operation(verb, resource.name))
        await self._run_hooks(f"before_{verb}", old, new)
        if not resource.custom or effect is None:
            return {}
        if self.is_preview:
            return self._provider(resource).predict(old, new) if new else {}
        try:
            return await self.operations.run(operation, effect)
        except OperationFailedError as error:
            await self._run_hooks("on_error", old, new, str(error))
            raise

    async def _run_hooks_after(self, verb: str, old: Resource | None, new: Resource | None) -> None:
        """If one fails, the run fails too, but the state keeps the result of the operation."""
        try:
            await self._run_hooks(f"after_{verb}", old, new)
        except OperationFailedError as error:
            self.fail(error)

    async def _run_hooks(self, kind: str, old: Resource | None, new: Resource | None, error: str = "") -> None:
        for name in (new or old).hooks.get(kind, ()):
            if name not in self.hooks:
                raise OperationFailedError(f'hook "{name}" was not registered')
            if self.hooks[name].runs_in_preview or not self.is_preview:
                await self.hooks[name].call(old, new, error)


def _with_dependencies(resource: Resource, graph: Mapping[Resource, set[Resource]]) -> set[Resource]:
    found = {resource}
    for one in reversed(graph):
        if one in found:
            found |= graph[one]
    return found
