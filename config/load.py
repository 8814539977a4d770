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
    """The cluster of the arguments, or of the stack's configuration; RunError with all errors."""
    if arguments is None:
        raw, secrets = _read_stack_config()
    else:
        _require_plain_values(arguments)
        raw = arguments
        secrets = ["ssh", "backup"]
    try:
        return parse(raw, stack=pulumi.get_stack(), secrets=secrets)
    except InvalidConfigError as error:
        # Of a RunError, only the message reaches the user, without a traceback.
        raise pulumi.RunError(str(error)) from error


def _read_stack_config() -> tuple[Mapping[str, object], list[str]]:
    """The keys of the stack's configuration, and which of them are secrets."""
    # pulumi.Config reads one key at a time. Only the whole map shows keys that are not valid.
    all_texts: Mapping[str, str] = source.CONFIG.get() or source.get_config_env()
    prefix = pulumi.Config(NAMESPACE).full_key("")
    texts = {
        key.removeprefix(prefix): text for key, text in all_texts.items() if key.startswith(prefix)
    }
    secrets = [key for key in texts if source.is_config_secret(prefix + key)]
    return decode_config(texts), secrets


def _require_plain_values(arguments: Mapping[str, object]) -> None:
    for key, value in arguments.items():
        try:
            json.dumps(value)
        except (TypeError, ValueError):
            raise pulumi.RunError(
                f"the argument {key} of EtcdCluster has a value "
                "that is no text, number, list or dict. If it is an Output, "
                "read the value with pulumi.Config().require(KEY), also if it is a secret"
            ) from None
