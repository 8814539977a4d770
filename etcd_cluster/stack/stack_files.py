"""Tells advice which stack it is about, and which files contain that stack's configuration."""

from functools import cache, partial

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.common.invocation import StackFiles, Subject
from etcd_cluster.config.namespace import NAMESPACE
from etcd_cluster.stack.pulumi_run import current_run


def stack_subject(stack: str) -> Subject:
    """Return the subject for advice about `stack`. It reads the files only if advice needs them."""
    return Subject(stack=stack, read_files=cache(partial(_read_files, stack)))


def _read_files(stack: str) -> StackFiles:
    from etcd_cluster.stack import project  # noqa: PLC0415  slow to import

    chosen = project.chosen_configuration_file()
    try:
        shared, own = project.project_file(), chosen or project.configuration_file(stack)
    except OperationError:
        return StackFiles()
    shared_keys, own_keys = (_top_keys(project.read_yaml_mapping(file)) for file in (shared, own))
    return StackFiles(
        own=str(own.relative_to(shared.parent) if own.is_relative_to(shared.parent) else own),
        is_chosen=bool(current_run().config_file),
        project=shared.name,
        shared_keys=frozenset(shared_keys - own_keys),
    )


def _top_keys(content: dict[str, object]) -> set[str]:
    keys, prefix = content.get("config"), f"{NAMESPACE}:"
    names = map(str, keys if isinstance(keys, dict) else ())
    return {name.removeprefix(prefix) for name in names if name.startswith(prefix)}
