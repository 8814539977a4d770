"""Reads the stack configuration in the Pulumi program. No other module uses `pulumi.Config`."""

from collections.abc import Callable, Mapping

import pulumi

from etcd_cluster.common.sdk_parts import SdkPart
from etcd_cluster.common.text_layout import wrap_for_pulumi
from etcd_cluster.config.command_line import misplaced_key_warnings
from etcd_cluster.config.errors import InvalidConfigError
from etcd_cluster.config.namespace import NAMESPACE
from etcd_cluster.config.parse import decode_config, decode_value, parse
from etcd_cluster.config.schema import Configuration
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.config.spelling import normalize_mapping

READ_PLAIN = "read it with pulumi.Config().require(KEY), also if it is a secret"


def load_spec(warn: Callable[[str], None] = pulumi.log.warn) -> ClusterSpec:
    """Parse the stack configuration into a ClusterSpec, or raise RunError with all errors."""
    raw, secrets = _read_stack_config()
    for warning in misplaced_key_warnings(_all_texts(), pulumi.get_project()):
        warn(warning)
    try:
        return parse(raw, stack=pulumi.get_stack(), secrets=secrets)
    except InvalidConfigError as error:
        # Of a RunError, only the message reaches the user, without a traceback.
        raise pulumi.RunError(wrap_for_pulumi(str(error), "error: ")) from error


def has_name_and_members() -> bool:
    """Return whether the configuration describes a cluster. Pulumi.yaml may share only its name."""
    return {"name", "members"} <= _read_stack_config()[0].keys()


def hidden_keys(arguments: Mapping[str, object]) -> list[str]:
    """Return the top-level keys of the stack file that `arguments` omits or sets differently."""
    raw, _ = _read_stack_config()
    configured = normalize_mapping(raw, Configuration)
    passed = normalize_mapping(arguments, Configuration)
    return sorted(key for key, value in configured.items() if passed.get(key) != value)


def encrypted_values() -> list[object]:
    """Return the values of all configuration keys that contain a secret, in any namespace."""
    texts = _all_texts().items()
    return [decode_value(text) for key, text in texts if _is_secret(key)]


def _all_texts() -> Mapping[str, str]:
    # pulumi.Config reads one key at a time. Only the whole map shows keys that are not valid.
    texts: Mapping[str, str] = SdkPart.CONFIG.required().get()
    return texts or SdkPart.CONFIG_VARIABLE.required()()


def _is_secret(key: str) -> bool:
    return bool(SdkPart.IS_SECRET.required()(key))


def _read_stack_config() -> tuple[Mapping[str, object], list[str]]:
    """Return the stack's `etcd-cluster:*` values by key, and the keys that are secrets."""
    all_texts = _all_texts()
    prefix = pulumi.Config(NAMESPACE).full_key("")
    texts = {
        key.removeprefix(prefix): text for key, text in all_texts.items() if key.startswith(prefix)
    }
    secrets = [key for key in texts if _is_secret(prefix + key)]
    return decode_config(texts), secrets
