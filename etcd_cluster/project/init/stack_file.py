"""Generates the configuration file of a new stack. Pure."""

import math
import re
import textwrap
from collections.abc import Mapping

import yaml

from etcd_cluster.common.invocation import manual_page
from etcd_cluster.config.json_schema import SCHEMA_FILE
from etcd_cluster.config.namespace import NAMESPACE
from etcd_cluster.project.init.members import Keys

SCHEMA_LINK = f"# yaml-language-server: $schema=./{SCHEMA_FILE}\n"
HEADING = f"# 'pulumi up' applies each edit. {manual_page('configuration')} has every key.\n"
COMMENTS = {
    "limits": "Emulated VMs are slow, and their clocks drift.",
}
LONGEST_NAME = 32


def cluster_name(stack: str) -> str:
    """Derive a valid cluster name from a stack name."""
    name = re.sub("[^a-z0-9]+", "-", stack.rpartition("/")[2].lower()).strip("-")
    if not name[:1].isalpha():
        name = f"etcd-{name}"
    return name[:LONGEST_NAME].rstrip("-")


def stack_text(config: Mapping[str, object]) -> str:
    """Return the text of Pulumi.<stack>.yaml for a secret-free `config` with unprefixed keys."""
    parts = [SCHEMA_LINK, HEADING, "config:\n"]
    for key, value in config.items():
        if key in COMMENTS:
            parts.append(f"  # {COMMENTS[key]}\n")
        parts.append(_indented_yaml({f"{NAMESPACE}:{key}": value}, "  "))
    return "".join(parts)


def members_text(members: Mapping[str, Keys]) -> str:
    """Return the entries as YAML, indented for pasting below `members` or `hypervisors`."""
    return _indented_yaml(dict(members), "    ").rstrip("\n")


def _indented_yaml(mapping: Mapping[str, object], indent: str) -> str:
    text = yaml.safe_dump(mapping, sort_keys=False, width=math.inf, allow_unicode=True)
    return textwrap.indent(text, indent)
