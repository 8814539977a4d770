"""The Pulumi project of this folder: the configuration files of its stacks."""

from pathlib import Path
from typing import Any

import yaml

from etcd_cluster.config.stack_names import full_name
from etcd_cluster.operations.errors import OperationError

NAMES = ("Pulumi.yaml", "Pulumi.yml")


def configuration_file(stack: str) -> Path:
    """The path of the stack's configuration file, which need not exist."""
    here = Path.cwd()
    found = (
        folder / name
        for folder in (here, *here.parents)
        for name in NAMES
        if (folder / name).is_file()
    )
    project = next(found, None)
    if project is None:
        raise OperationError(
            f"{here} is not in a Pulumi project: change to the folder of Pulumi.yaml"
        )
    settings = read_yaml_mapping(project)
    *qualifiers, name = stack.split("/")  # organization/project/stack, organization/stack or stack
    if len(qualifiers) > 1 and qualifiers[-1] != settings.get("name"):
        raise OperationError(
            f"{stack} is no stack of the project in {project.parent}: change to the folder of that project"
        )
    return (
        project.parent
        / str(settings.get("stackConfigDir") or "")
        / f"Pulumi.{name}{project.suffix}"
    )


def promotion_circle(own: str, source: str) -> tuple[str, ...]:
    """The stacks that follow each other in a circle, if the stack with the full name `own` follows `source`.

    Empty if there is no circle.
    """
    seen = [own]
    while source:
        stack = full_name(source, seen[-1])
        if stack in seen:
            neighbours = f"{own.rpartition('/')[0]}/"
            return tuple(name.removeprefix(neighbours) for name in [*seen, stack])
        seen.append(stack)
        source = _followed(stack, own)
    return ()


def _followed(stack: str, own: str) -> str:
    """What this stack follows, as the files of this project have it; empty if they do not show it."""
    if stack.rpartition("/")[0] != own.rpartition("/")[0]:
        return ""  # a file with the name of this stack belongs to the own organization and project
    try:
        configuration = read_yaml_mapping(configuration_file(stack)).get("config")
    except OperationError:
        return ""
    promotion = (
        configuration.get("etcd-cluster:promotion") if isinstance(configuration, dict) else None
    )
    return str(promotion.get("from") or "").strip() if isinstance(promotion, dict) else ""


def read_yaml_mapping(path: Path) -> dict[str, Any]:
    """The content of a YAML file; empty if it cannot be read. Pulumi itself reports what is wrong with it."""
    try:
        content = yaml.safe_load(path.read_bytes())
    except (OSError, yaml.YAMLError):
        return {}
    return content if isinstance(content, dict) else {}
