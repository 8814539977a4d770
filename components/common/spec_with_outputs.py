"""A cluster configuration in which some values are Outputs of other resources ("late" values)."""

import asyncio
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from inspect import isawaitable
from typing import Any

import pulumi

from etcd_cluster.common.copies import copy_with
from etcd_cluster.components.engine import messages
from etcd_cluster.config import late
from etcd_cluster.config.errors import InvalidConfigError, Violation
from etcd_cluster.config.load import READ_PLAIN
from etcd_cluster.config.namespace import Place, key_path
from etcd_cluster.config.spec import ClusterSpec

Known = dict[Place, object]

# This Output is awaited separately: it waits for its machine, and machines are replaced in turn.
AWAITED_ALONE = "machine_id"


@dataclass(kw_only=True)
class LateSpec:
    """A cluster configuration in which some values are Pulumi Outputs that resolve later.

    `spec` has a LateValue placeholder for each Output, and `value` resolves them.
    """

    spec: ClusterSpec
    title: str = ""  # names the source of the arguments in error messages
    arguments: Mapping[str, Any] = field(default_factory=dict)
    outputs: Mapping[Place, pulumi.Output[Any]] = field(default_factory=dict)
    _checked: asyncio.Future[tuple[Known, ClusterSpec]] | None = None

    def is_late(self, *prefixes: Place) -> bool:
        """Return whether a Pulumi Output is at or below one of the given configuration paths."""
        return bool(self._outputs_below(prefixes))

    def value[Value](
        self, read: Callable[[ClusterSpec], Value], *prefixes: Place
    ) -> pulumi.Output[Value]:
        """Return `read(spec)` once the Outputs under the given paths are resolved and validated.

        CRITICAL: pass only the configuration paths that `read` needs. The result depends on every
        resource that provides an Output under them. Before Pulumi replaces such a resource, it
        deletes each resource that uses the result as a trigger. For example, if a trigger depended
        on the addresses of all members, replacing one machine would remove every member from the
        cluster.
        """
        outputs = self._outputs_below(prefixes)
        if not outputs:
            return pulumi.Output.from_input(read(self.spec))

        async def read_checked(values: list[object]) -> Value:
            known, spec = await self._check_once()
            if outputs.keys() - known.keys():
                spec = await self._parse(known | dict(zip(outputs, values, strict=True)))
            return read(spec)

        plain = map(pulumi.Output.unsecret, outputs.values())
        result: pulumi.Output[Value] = pulumi.Output.all(*plain).apply(read_checked)
        has_secret = any(map(late.is_secret_place, outputs))
        return pulumi.Output.secret(result) if has_secret else result

    def with_addresses[Value](self, read: Callable[[ClusterSpec], Value]) -> pulumi.Output[Value]:
        """Return `read(spec)` once all member addresses are known. Never use it in a trigger."""
        return self.value(read, *self.address_places)

    @property
    def address_places(self) -> list[Place]:
        """The configuration paths of all member addresses."""
        return [("members", name, "address") for name in self.spec.members]

    async def checked(self) -> ClusterSpec:
        """Return the validated spec with known Outputs filled in, or raise RunError.

        It does not wait for any `machine_id`.
        """
        _, spec = await self._check_once()
        return spec

    async def with_known_values(self) -> ClusterSpec:
        """Return the spec with the values of all known Outputs, including each `machine_id`."""
        known, spec = await self._check_once()
        further = {
            place: await output.future()
            for place, output in self.outputs.items()
            if place not in known and await output.is_known()
        }
        return await self._parse(known | further) if further else spec

    def _outputs_below(self, prefixes: tuple[Place, ...]) -> dict[Place, pulumi.Output[Any]]:
        return {
            place: output
            for place, output in self.outputs.items()
            if any(place[: len(prefix)] == prefix for prefix in prefixes)
        }

    async def _check_once(self) -> tuple[Known, ClusterSpec]:
        if self._checked is None:
            self._checked = asyncio.ensure_future(self._check())
        return await self._checked

    async def _check(self) -> tuple[Known, ClusterSpec]:
        known: Known = {}
        for place, output in self.outputs.items():
            if place[-1] != AWAITED_ALONE and await output.is_known():
                known[place] = await output.future()
        return known, await self._parse(known) if known else self.spec

    async def _parse(self, known: Known) -> ClusterSpec:
        # An error must not print a secret, such as a private key in place of a host key.
        secrets = {str(place[0]) for place in known if await self.outputs[place].is_secret()}
        unknown = [place for place in self.outputs if place not in known]
        spec = _parse_or_refuse(self.title, self.arguments, known, unknown, secrets)
        settled = self.spec  # it has the defaults of the cluster
        authentication = settled.configuration.authentication
        return replace(
            spec,
            configuration=copy_with(spec.configuration, authentication=authentication),
            profile=settled.profile,
            has_safe_defaults=settled.has_safe_defaults,
            by_name=settled.by_name,
        )


def read_arguments(title: str, arguments: Mapping[str, Any]) -> LateSpec:
    """Parse the arguments of a cluster. Raise RunError if a plain value is invalid."""
    outputs = {}
    violations = []
    for place, value in _unusual_values(arguments, ()):
        if not is_output(value):
            violations.append(_unusable_value(place, value))
        elif late.may_be_late(place, arguments):
            outputs[place] = pulumi.Output.from_input(value)
        else:
            violations.append(_misplaced_output(place))
    if violations:
        raise messages.run_error(str(InvalidConfigError(title, violations)))
    spec = _parse_or_refuse(title, arguments, {}, list(outputs), set())
    return LateSpec(spec=spec, title=title, arguments=arguments, outputs=outputs)


def is_output(value: object) -> bool:
    """Return whether the value is an Output or an awaitable."""
    return isinstance(value, pulumi.Output) or isawaitable(value)


def _parse_or_refuse(
    title: str, arguments: Mapping[str, Any], known: Known, unknown: list[Place], secrets: set[str]
) -> ClusterSpec:
    try:
        spec = late.parse_arguments(title, arguments, known, unknown, secrets)
    except InvalidConfigError as error:
        # Of a RunError, only the message reaches the user, without a traceback.
        raise messages.run_error(str(error)) from None
    return replace(spec, from_arguments=True)


def _unusual_values(value: object, place: Place) -> Iterator[tuple[Place, object]]:
    """Yield the path and value of everything that JSON cannot represent."""
    if isinstance(value, Mapping):
        for key, inner in value.items():
            if isinstance(key, str | int):
                yield from _unusual_values(inner, (*place, key))
            else:
                yield place, key
    elif isinstance(value, list | tuple):
        for index, inner in enumerate(value):
            yield from _unusual_values(inner, (*place, index))
    elif not isinstance(value, str | int | float | None):
        yield place, value


def _unusable_value(place: Place, value: object) -> Violation:
    return Violation(
        key=key_path(place),
        value=None,
        problem=f"has a value of the type {type(value).__name__}",
        fix="write text, a number, a list or a dict",
    )


def _misplaced_output(place: Place) -> Violation:
    return Violation(
        key=key_path(place),
        value=None,
        problem="is an Output, but every preview needs this value to know the resources",
        fix=f"write the value itself, or {READ_PLAIN}. "
        f"Only these can be Outputs: {late.LATE_ARGUMENTS}",
    )
