"""Finds the current Pulumi project and reads the configuration files of its stacks.

`current_config.py` asks Pulumi for values. This module reads files for what Pulumi does not print:
the path of a stack file, and which keys are set there rather than in Pulumi.yaml. The check for
promotion cycles also reads files, because it is part of every preview and would otherwise start
Pulumi once per stack.
"""

import os
from pathlib import Path
from typing import Any

import yaml

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.common.decoding import MALFORMED, read_user_text
from etcd_cluster.common.stack_names import full_name
from etcd_cluster.stack.pulumi_arguments import CONFIG_FILE
from etcd_cluster.stack.pulumi_run import current_run

PROJECT_FILES = ("Pulumi.yaml", "Pulumi.yml")


def configuration_file(stack: str) -> Path:
    """Return the path of the stack's configuration file, which need not exist."""
    project = project_file()
    settings = read_yaml_mapping(project)
    *qualifiers, name = stack.split("/")  # organization/project/stack, organization/stack or stack
    if len(qualifiers) > 1 and qualifiers[-1] != settings.get("name"):
        raise OperationError(
            f"{stack} is not a stack of the project in {project.parent}: "
            "change to the folder of that project"
        )
    folder = project.parent / str(settings.get("stackConfigDir") or "")
    return folder / f"Pulumi.{name}{project.suffix}"


def chosen_configuration_file() -> Path | None:
    """Return the file that --config-file or its variable selects instead of the stack file."""
    inherited = Path(os.environ[CONFIG_FILE]) if os.environ.get(CONFIG_FILE) else None
    return current_run().config_file or inherited


def project_file() -> Path:
    """Return the path of Pulumi.yaml, or raise OperationError outside a project."""
    here = Path.cwd()
    for folder in (here, *here.parents):
        for name in PROJECT_FILES:
            if (folder / name).is_file():
                return folder / name
    raise OperationError(f"{here} is not in a Pulumi project: change to the folder of Pulumi.yaml")


def promotion_circle(own: str, source: str) -> tuple[str, ...]:
    """Return the stacks in a cycle of `promotion.from` settings, or () if there is none.

    `own` is the full name of a stack that is promoted from `source`.
    """
    chain = [own]
    while source:
        stack = full_name(source, chain[-1])
        if stack in chain:
            prefix = f"{_project_of(own)}/"
            return tuple(name.removeprefix(prefix) for name in [*chain, stack])
        chain.append(stack)
        source = _promotion_source(stack, own)
    return ()


def _project_of(stack: str) -> str:
    """Return the `organization/project` part of a full stack name."""
    return stack.rpartition("/")[0]


def _promotion_source(stack: str, own: str) -> str:
    """Return the stack's `promotion.from`, or "" if this project's files do not show it."""
    if _project_of(stack) != _project_of(own):
        return ""  # a local file with this name would describe a stack of our own project
    try:
        path = configuration_file(stack)
    except OperationError:
        return ""
    match read_yaml_mapping(path):
        case {"config": {"etcd-cluster:promotion": {"from": source}}} if source:
            return str(source).strip()
        case _:
            return ""


def read_yaml_mapping(path: Path) -> dict[str, Any]:
    """Return the mapping in a YAML file, or {} if it cannot be read. Pulumi reports the error."""
    try:
        content = yaml.safe_load(read_user_text(path))
    except (OSError, *MALFORMED, yaml.YAMLError):
        return {}
    return content if isinstance(content, dict) else {}
