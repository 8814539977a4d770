"""The configuration namespace, and commands that edit its keys. The schema is slow to import."""

import json
import re

from etcd_cluster.common.invocation import SUBJECT, pulumi_line

NAMESPACE = "etcd-cluster"
Place = tuple[str | int, ...]  # a configuration key: the names and list indexes that lead to it
STEP = re.compile(r'\[(\d+|"(?:\\.|[^"])*")\]|([^.\[]+)')


def key_path(place: Place) -> str:
    """Format a key path as `pulumi config set --path` expects it, without the namespace."""
    text = ""
    for step in place:
        if isinstance(step, int) or "." in step:
            text += f"[{json.dumps(step)}]"
        else:
            text += f".{step}"
    return text.removeprefix(".")


def parse_key_path(text: str) -> Place:
    """Convert a result of `key_path` back, as it appears in JSON and in the stack's records."""
    return tuple(name or json.loads(quoted) for quoted, name in STEP.findall(text))


def config_command(verb: str, key: Place, *value: str, is_secret: bool = False) -> str:
    """Return the `pulumi config` command for one key. Without a value, `set` asks for it."""
    options = ("--secret", "--path") if is_secret else ("--path",)
    dashes = ("--",) if any(text.startswith("-") for text in value) else ()
    return pulumi_line("config", verb, *options, f"{NAMESPACE}:{key_path(key)}", *dashes, *value)


def set_secret_command(*key: str | int) -> str:
    """Return the `pulumi config set` command that stores this key as a secret."""
    return config_command("set", key, is_secret=True)


def copy_shared_text(key: Place) -> str:
    """Return how to make a nested key editable for one stack, or "" if it already is.

    Pulumi does not merge files: setting one key below a shared key would hide all others.
    """
    files = SUBJECT.get().read_files()
    if len(key) < 2 or key[0] not in files.shared_keys:
        return ""
    return f"copy `{NAMESPACE}:{key[0]}` with all its values from {files.project} into {files.own}"
