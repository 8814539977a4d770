"""Detects keys written by a mistyped `pulumi config` command, and suggests the right command."""

import re
from collections.abc import Collection, Iterator, Mapping

from etcd_cluster.common.invocation import pulumi_line
from etcd_cluster.common.urls import hide_url_secrets
from etcd_cluster.config.errors import Violation
from etcd_cluster.config.namespace import (
    NAMESPACE,
    config_command,
    parse_key_path,
    set_secret_command,
)
from etcd_cluster.config.schema import Configuration

KEYS = frozenset(field.alias or name for name, field in Configuration.model_fields.items())
SECRET_KEY = re.compile(r"password|private_key|credentials")
HOW = "remove the key and set it again"


def is_flat_path(key: str) -> bool:
    """Return whether a top-level key is a nested key set without --path, such as `ssh.agent`."""
    first, *rest = re.split(r"[.\[]", key, maxsplit=1)
    return bool(rest) and first in KEYS and "=" not in key


def flat_path_violations(
    raw: Mapping[str, object], secrets: Collection[str]
) -> Iterator[Violation]:
    """Yield an error for each nested key that `pulumi config set` wrote without --path."""
    for key in filter(is_flat_path, raw):
        place, value = parse_key_path(key), raw[key]
        text = str(value).lower() if isinstance(value, bool) else str(value)
        is_plain = isinstance(value, str | int | float) and hide_url_secrets(text) == text
        write = config_command("set", place)  # Pulumi asks for the value
        if key in secrets or SECRET_KEY.search(key):
            write = set_secret_command(*place)
        elif is_plain and text.isprintable() and not key.startswith(("ssh", "backup")):
            write = config_command("set", place, text)
        commands = (pulumi_line("config", "rm", f"{NAMESPACE}:{key}"), write)
        problem = "was set without --path"
        yield Violation(key=key, value=None, problem=problem, fix=HOW, commands=commands)


def unknown_key_hint(place: tuple[str | int, ...]) -> str:
    """Return the fix if a common typing mistake explains this unknown key, or an empty string."""
    match place:
        case [str(key)] if key == NAMESPACE:
            return f"write a colon after the namespace, not a dot: {NAMESPACE}:KEY"
        case [str(key)] if "=" in key and re.split(r"[.\[=]", key)[0] in KEYS:
            return "remove this key, and write a space between the key and its value, not `=`"
    return ""


def split_name_violations(raw: Mapping[str, object]) -> Iterator[Violation]:
    """Yield an error for each dotted member name that Pulumi has split into nested keys."""
    members = raw.get("members")
    for name, member in members.items() if isinstance(members, Mapping) else ():
        if isinstance(member, Mapping) and len(member) == 1 and "kind" not in member:
            [(label, below)] = member.items()
            if isinstance(below, Mapping) and label != "jump":
                yield Violation(
                    key=f"members.{name}.{label}",
                    value=None,
                    problem="looks like a name that --path has split at its dots",
                    fix="remove it, and put the whole name in brackets and quotes: "
                    f"'{NAMESPACE}:members[\"NAME\"].KEY'",
                    commands=(config_command("rm", ("members", name)),),
                )


def misplaced_key_warnings(quoted_keys: Collection[str], project: str) -> Iterator[str]:
    """Yield a warning for each etcd-cluster key in a misspelled or the project's namespace.

    A key without a namespace gets the project name from Pulumi. A program may have its own `name`
    or `image` there, so in that namespace only keys that are specific to etcd-cluster are reported.
    """
    distinct = {"settings", "members", "hypervisors", "pause_after", "client_networks", "backup"}
    for quoted_key in sorted(quoted_keys):
        namespace, _, key = quoted_key.partition(":")
        first = re.split(r"[.\[]", key)[0]
        is_misspelt = re.fullmatch(r"etcd[-_]?(cluster)?", namespace.lower()) and first in KEYS
        if namespace != NAMESPACE and (is_misspelt or (namespace == project and first in distinct)):
            yield f"the key {quoted_key} has no effect. Did you mean {NAMESPACE}:{key}?"
