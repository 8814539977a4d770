"""The only reader of Pulumi's configuration."""

import json
from collections.abc import Mapping

import pulumi
from pulumi.runtime import config as source

from etcd_cluster.config.errors import InvalidConfigError
from etcd_cluster.config.parse import decode_config, parse
from etcd_cluster.config.schema import NAMESPACE
from etcd_cluster.config.spec import ClusterSpec


def load_spec(arguments: Mapping[str, object] | None = None) -> ClusterSpec:
    """The cluster that the arguments describe, or the stack's configuration; RunError with all errors in it."""
    raw, secrets = _configured() if arguments is None else (_plain(arguments), ["ssh", "backup"])
    try:
        return parse(raw, stack=pulumi.get_stack(), secrets=secrets)
    except InvalidConfigError as refused:
        raise pulumi.RunError(
            str(refused)
        ) from refused  # its message alone reaches the user, without a traceback


def _configured() -> tuple[Mapping[str, object], list[str]]:
    """The keys of the stack's configuration, and which of them are secrets."""
    # pulumi.Config reads one key at a time. Only the whole map shows keys that are not valid.
    written: Mapping[str, str] = source.CONFIG.get() or source.get_config_env()
    prefix = pulumi.Config(NAMESPACE).full_key("")
    ours = {
        key.removeprefix(prefix): value for key, value in written.items() if key.startswith(prefix)
    }
    return decode_config(ours), [key for key in ours if source.is_config_secret(prefix + key)]


def _plain(arguments: Mapping[str, object]) -> Mapping[str, object]:
    for key, value in arguments.items():
        try:
            json.dumps(value)
        except (TypeError, ValueError):
            raise pulumi.RunError(
                f"the argument {key} of EtcdCluster has a value that is no text, number, list or dict. If it is an "
                "Output, read the value with pulumi.Config().require(KEY), also if it is a secret"
            ) from None
    return arguments
