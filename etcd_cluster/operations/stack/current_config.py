"""The current configuration of a stack. The record of its last run can have older values.

`pulumi config` reads the files, so values from Pulumi.yaml and secrets are as in `pulumi up`.
"""

import json
import os
import subprocess
from collections.abc import Mapping

from etcd_cluster.config.errors import InvalidConfigError
from etcd_cluster.config.namespace import NAMESPACE
from etcd_cluster.config.parse import decode_config, parse
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.stack import export

PREFIX = f"{NAMESPACE}:"


def read_spec(stack: str, cluster: str) -> ClusterSpec | None:
    """The configuration; None if it cannot be read, is not valid, or is of another cluster.

    Secrets are read from a pipe: they are never in an argument, an environment variable or a file.
    """
    argv = ["pulumi", "config", "--json", "--show-secrets", "--non-interactive", "--stack", stack]
    try:
        process = subprocess.run(argv, capture_output=True, text=True, stdin=subprocess.DEVNULL)
        if process.returncode != 0:
            return None
        return parse_spec(process.stdout, cluster)
    except (OSError, ValueError, InvalidConfigError):
        return None


def read_without_secrets(stack: str) -> Mapping[str, object]:
    """The configuration without its secrets, which needs no passphrase; else OperationError."""
    argv = ["pulumi", "config", "--json", "--non-interactive", "--stack", stack]
    environment = dict(os.environ)
    # This variable names the file of one stack, and this may be another one.
    environment.pop("PULUMI_OPTION_CONFIG_FILE", None)
    try:
        process = subprocess.run(
            argv, capture_output=True, text=True, stdin=subprocess.DEVNULL, env=environment
        )
    except FileNotFoundError:
        raise OperationError(export.NO_PULUMI.format(stack)) from None
    if process.returncode != 0:
        reason = process.stderr.strip()
        raise OperationError(f"the configuration of {stack} cannot be read: {reason}")
    texts = {}
    for key, entry in json.loads(process.stdout).items():
        if key.startswith(PREFIX) and entry.get("value") is not None:
            texts[key.removeprefix(PREFIX)] = entry["value"]
    return decode_config(texts)


def parse_spec(printed: str, cluster: str) -> ClusterSpec | None:
    """The configuration that `pulumi config --json` printed; None if it is of another cluster.

    InvalidConfigError if it is not valid.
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
    return parse(decode_config(texts), secrets=secrets)
