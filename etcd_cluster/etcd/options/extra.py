"""Parses `settings.extra`, the etcd options that have no configuration key of their own. Pure.

etcd ignores unknown keys in its configuration file, so every name and value is checked here.
"""

import difflib
import json
from collections.abc import Mapping
from typing import Annotated

from pydantic import ValidationError
from pydantic_core import InitErrorDetails

from etcd_cluster.common.config_model import Malformed, file_validator
from etcd_cluster.etcd.options import kinds
from etcd_cluster.etcd.options.names import GATES, gate_names, option_name
from etcd_cluster.etcd.options.reserved import reservation

# The types are those of embed/config.go. A feature gate is an option with true or false.
OPTIONS = {
    "FastLeaseKeepAlive": kinds.SWITCH,
    "LeaseCheckpoint": kinds.SWITCH,
    "LeaseCheckpointPersist": kinds.SWITCH,
    "PriorityRequest": kinds.SWITCH,
    "SetMemberLocalAddr": kinds.SWITCH,
    "TxnModeWriteWithSharedBuffer": kinds.SWITCH,
    "auth-token-ttl": kinds.SECONDS,
    "backend-batch-interval": kinds.DURATION_OR_ZERO,
    "backend-batch-limit": kinds.number(0),
    "backend-bbolt-freelist-type": kinds.matching("array|map", "array or map"),
    "bcrypt-cost": kinds.number(4, 14),  # each step doubles the time of a login, until it times out
    "bootstrap-defrag-threshold-megabytes": kinds.number(0),
    "compaction-batch-limit": kinds.number(0),
    "compaction-sleep-interval": kinds.DURATION_OR_ZERO,
    "cors": kinds.ORIGINS,
    "distributed-tracing-address": kinds.ADDRESS,
    "distributed-tracing-instance-id": kinds.LABEL,
    "distributed-tracing-sampling-rate": kinds.number(0, 1_000_000),
    "distributed-tracing-service-name": kinds.LABEL,
    "downgrade-check-time": kinds.DURATION,  # with zero, a downgrade never ends
    "enable-distributed-tracing": kinds.SWITCH,
    "enable-pprof": kinds.SWITCH,
    "grpc-keepalive-interval": kinds.DURATION_OR_ZERO,
    "grpc-keepalive-min-time": kinds.DURATION_OR_ZERO,
    "grpc-keepalive-timeout": kinds.DURATION_OR_ZERO,
    "initial-election-tick-advance": kinds.SWITCH,
    "max-learners": kinds.number(1),  # each new member joins as a learner
    "max-snapshots": kinds.number(1),  # with zero, snapshots fill the disk
    "pre-vote": kinds.SWITCH,
    "snapshot-catchup-entries": kinds.number(1),
    "warning-unary-request-duration": kinds.DURATION,
}


def parse_option(written: str, value: object) -> list[tuple[str, str]]:
    """Return [(canonical name, normalized value)] for an etcd option, or raise Malformed.

    The option `feature-gates` produces one pair for each gate.
    """
    name = option_name(written)
    if name == GATES:
        return _parse_gates(value)
    if name not in OPTIONS:
        raise reservation(name) or _unknown_option(name)
    return [(name, OPTIONS[name].normalize(_as_text(value)))]


def _unknown_option(name: str) -> Malformed:
    similar = difflib.get_close_matches(name, [*OPTIONS, GATES], n=1)
    fix = f"did you mean {similar[0]}?" if similar else f"valid options are {', '.join(OPTIONS)}"
    return Malformed("is not an option of a supported release of etcd", fix)


def _as_text(value: object) -> str:
    if value in (None, "", []):
        raise Malformed("has no value", "write a value, or remove this option")
    if isinstance(value, Mapping):
        raise Malformed("is a mapping", "write a single value")
    if isinstance(value, list):
        return ",".join(map(_as_text, value))
    return value.strip() if isinstance(value, str) else json.dumps(value)


def _parse_gates(value: object) -> list[tuple[str, str]]:
    if isinstance(value, Mapping):
        value = [f"{gate}={_as_text(is_on)}" for gate, is_on in value.items()]
    gates = []
    for switch in filter(str.strip, _as_text(value).split(",")):
        written, _, is_on = switch.partition("=")
        gate = option_name(written)
        if gate not in gate_names():
            valid = ", ".join(name for name in OPTIONS if name in gate_names())
            raise Malformed("has a name that is not a feature gate", f"valid names are {valid}")
        try:
            gates += parse_option(gate, is_on)
        except Malformed as error:
            raise Malformed(f"has {gate}, which {error.problem}", error.fix) from None
    return gates


def _parse_options(raw: object) -> dict[str, str]:
    """Parse `settings.extra` and sort it, so that reordering its options restarts no member."""
    if not isinstance(raw, Mapping):
        raise Malformed("is not a mapping", "write lines such as `max-learners: 2` below this key")
    options: dict[str, str] = {}
    errors: list[InitErrorDetails] = []
    for written, value in raw.items():
        try:
            _add_options(options, parse_option(written, value))
        except Malformed as error:
            errors.append(
                {"type": "value_error", "loc": (written,), "input": value, "ctx": {"error": error}}
            )
    if errors:
        raise ValidationError.from_exception_data(title="extra", line_errors=errors)
    return dict(sorted(options.items()))


def _add_options(options: dict[str, str], further: list[tuple[str, str]]) -> None:
    for name, text in further:
        if options.setdefault(name, text) != text:
            raise Malformed(f"gives {name} a second value", "remove one of the two")


def file_values(options: Mapping[str, str]) -> dict[str, kinds.Scalar]:
    """Convert the option values to the types that etcd.yml requires."""
    return {name: OPTIONS[name].for_file(text) for name, text in options.items()}


ExtraOptions = Annotated[dict[str, str], file_validator(_parse_options)]
