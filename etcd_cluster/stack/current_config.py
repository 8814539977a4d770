"""Reads a stack's current configuration, which can be newer than what its last run recorded.

It uses `pulumi config`, so secrets and values from Pulumi.yaml are the same as in `pulumi up`.
"""

import json
from collections.abc import Mapping

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.config.errors import InvalidConfigError
from etcd_cluster.config.namespace import NAMESPACE
from etcd_cluster.config.parse import decode_config, parse
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.stack.pulumi_cli import READ_CONFIG, run_pulumi
from etcd_cluster.stack.unreadable import unreadable_error

PREFIX = f"{NAMESPACE}:"


def read_spec(stack: str, cluster: str) -> ClusterSpec | None:
    """Return the stack's configuration, or None if unreadable, invalid or not for `cluster`."""
    try:
        return read_valid_spec(stack, cluster)
    except InvalidConfigError, OperationError:
        return None


def read_valid_spec(stack: str, cluster: str) -> ClusterSpec | None:
    """Return the configuration, or None if it is for another cluster.

    Raise OperationError if it cannot be read, and InvalidConfigError if it is invalid.
    """
    process = run_pulumi(*READ_CONFIG, stack=stack)
    if process.returncode != 0:
        raise _unreadable(stack, process.stderr.strip())
    try:
        return parse_spec(process.stdout, cluster, stack)
    except (OSError, json.JSONDecodeError) as error:
        raise _unreadable(stack, str(error)) from None


def _unreadable(stack: str, reason: str) -> OperationError:
    return unreadable_error(f"the configuration of {stack}", reason)


def read_without_secrets(stack: str, *, may_be_other_stack: bool = True) -> Mapping[str, object]:
    """Return the non-secret configuration, which needs no passphrase, or raise OperationError."""
    process = run_pulumi("config", "--json", stack=stack, may_be_other_stack=may_be_other_stack)
    if process.returncode != 0:
        raise _unreadable(stack, process.stderr.strip())
    texts = {}
    for key, entry in json.loads(process.stdout).items():
        if key.startswith(PREFIX) and entry.get("value") is not None:
            texts[key.removeprefix(PREFIX)] = entry["value"]
    return decode_config(texts)


def parse_spec(printed: str, cluster: str, stack: str = "dev") -> ClusterSpec | None:
    """Parse the output of `pulumi config --json`. Return None if it is for another cluster.

    Raise InvalidConfigError if it is invalid.
    """
    texts = {}
    secrets = []
    for full_key, entry in json.loads(printed).items():
        if not full_key.startswith(PREFIX):
            continue
        key = full_key.removeprefix(PREFIX)
        texts[key] = entry.get("value", "")
        if entry.get("secret"):
            secrets.append(key)
    if texts.get("name", "").strip() != cluster:
        return None
    return parse(decode_config(texts), stack=stack.rpartition("/")[2], secrets=secrets)
