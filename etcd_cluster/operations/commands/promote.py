"""`promote`: writes what one stack runs into the configuration file of another one."""

import difflib
import json
from collections.abc import Iterable, Iterator, Mapping
from datetime import UTC, datetime

from pydantic import ValidationError

from etcd_cluster.config.files import LocalFiles
from etcd_cluster.config.partial import parse_draft
from etcd_cluster.config.promotion import Promotion
from etcd_cluster.config.schema import NAMESPACE, Configuration
from etcd_cluster.config.spelling import normalize_mapping
from etcd_cluster.config.stack_names import in_one_organization, is_outputs_file
from etcd_cluster.operations.commands.shared.arguments import Answer, Arguments
from etcd_cluster.operations.commands.shared.histories import whole_history
from etcd_cluster.operations.environments import config_changes, gate
from etcd_cluster.operations.environments.edit import NotEditableError, edit_yaml
from etcd_cluster.operations.environments.history import (
    OUTPUT,
    History,
    history_from_outputs,
    running_values,
)
from etcd_cluster.operations.environments.values import DEFAULT, PROFILE, PROFILE_KEYS
from etcd_cluster.operations.errors import InvalidInputError, OperationError
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.stack import text_file
from etcd_cluster.operations.stack.current_config import read_without_secrets
from etcd_cluster.operations.stack.default_profile import default_profile
from etcd_cluster.operations.stack.outputs import read_outputs
from etcd_cluster.operations.stack.project import configuration_file, read_yaml_mapping

PROMOTED = ("release", "settings")


def answer(asked: Arguments) -> Answer:
    """Changes the file, and returns its difference."""
    stack, other = in_one_organization(asked.stack or "", asked.other)
    if stack == other:
        raise InvalidInputError(f"--from and --to name the same stack, {stack}")
    path = configuration_file(stack)
    history = whole_history(other, history_from_outputs(other, read_outputs(other)))
    if not path.exists():
        raise OperationError(
            f"{path} does not exist. Correct --to, or create the stack: pulumi stack init {stack}"
        )
    text, encoding = text_file.read_text_file(path)
    configuration = normalize_mapping(read_without_secrets(stack), Configuration)
    promotion = _promotion(stack, configuration)
    written = read_yaml_mapping(path).get("config") or {}
    exceptions = promotion.exceptions if promotion else ()
    promoted = (*PROMOTED, "image") if asked.image else PROMOTED
    for key, place in _encrypted(written, promoted).items():
        print_progress(
            f"{path.name}: {place} is encrypted, so {key} was not changed. To see what differs, run "
            f"'etcd-cluster compare --stack {stack} --with {other}'. Then change {key} yourself"
        )
        exceptions = (*exceptions, key)
    runs = running_values(history)
    profile = _profile(stack, configuration) if {PROFILE, *PROFILE_KEYS} & runs.keys() else None
    changes = _changes(configuration, other, runs, exceptions, profile=profile, image=asked.image)
    changes = config_changes.with_inherited(
        changes, configuration, {key.partition(":")[2] for key in written}
    )
    new = _edited(path.name, text, changes)
    if new == text:
        return Answer("{}" if asked.json else f"nothing to promote: {path.name} was not changed")
    waiting: list[str] = []
    if promotion and in_one_organization(promotion.source, stack)[0] == other:
        waiting = _waiting(stack, promotion.model_copy(update={"exceptions": exceptions}), history)
    text_file.replace_text_file(path, new, encoding)
    print_progress(
        f"{path.name} was changed. 'pulumi preview --stack {stack}' shows what this changes in the cluster"
    )
    for change in waiting:
        print_progress(f"{stack} refuses this change for now. {change}")
    if asked.json:
        return Answer(json.dumps(changes, indent=2))
    return Answer(
        "\n".join(
            difflib.unified_diff(
                text.splitlines(), new.splitlines(), path.name, path.name, lineterm=""
            )
        )
    )


def _promotion(stack: str, configuration: Mapping[str, object]) -> Promotion | None:
    written = configuration.get("promotion")
    try:
        return Promotion.model_validate_json(json.dumps(written)) if written else None
    except ValidationError:
        raise OperationError(
            f"promotion is not valid in the configuration of {stack}: 'pulumi preview' prints the errors"
        ) from None


def _profile(stack: str, configuration: Mapping[str, object]) -> str | None:
    """The profile that the next run of the stack has."""
    written = configuration.get(PROFILE)
    return str(written) if written else default_profile(read_outputs(stack))


def _encrypted(written: Mapping[str, object], keys: Iterable[str]) -> dict[str, str]:
    """Those of the keys that have an encrypted value, each with the place of this value."""
    places = {key: next(_secure(key, written.get(f"{NAMESPACE}:{key}")), "") for key in keys}
    return {key: place for key, place in places.items() if place}


def _secure(key: str, value: object) -> Iterator[str]:
    if isinstance(value, dict):
        yield from [key] if "secure" in value else []
        for name, one in value.items():
            yield from _secure(f"{key}.{name}", one)


def _changes(
    configuration: Mapping[str, object],
    other: str,
    runs: Mapping[str, str],
    exceptions: tuple[str, ...],
    *,
    profile: str | None,
    image: bool,
) -> config_changes.ConfigChanges:
    files = LocalFiles()
    theirs = (
        {}
        if is_outputs_file(other)
        else normalize_mapping(read_without_secrets(other), Configuration)
    )
    now, there = (
        parse_draft(one, files=files, secrets=frozenset()) for one in (configuration, theirs)
    )
    changes = config_changes.settings_changes(now, runs, exceptions, profile)
    if not gate.is_excepted("release", exceptions):
        changes |= config_changes.release_changes(now, there, runs, files)
    if image and not gate.is_excepted("image", exceptions):
        changes |= config_changes.image_changes(there, runs, files)
    return changes


def _edited(name: str, text: str, changes: config_changes.ConfigChanges) -> str:
    places = {key: key.split(".") for key in changes}
    try:
        return edit_yaml(
            text,
            {
                ("config", f"{NAMESPACE}:{at[0]}", *at[1:]): changes[key]
                for key, at in places.items()
            },
        )
    except NotEditableError:
        lines = "".join(
            f"\n  {key}: {'(remove this key)' if value is None else value}"
            for key, value in changes.items()
        )
        raise OperationError(
            f"{name} was not changed: these values cannot be changed alone, for example because of a YAML alias. "
            f"Write them yourself:{lines}"
        ) from None


def _waiting(stack: str, promotion: Promotion, history: History) -> list[str]:
    """The changes that `pulumi preview` will refuse, and until when."""
    own = whole_history(stack, read_outputs(stack).get(OUTPUT) or {})
    if not own:
        return []
    wanted = config_changes.promoted_values(running_values(history), promotion.exceptions)
    wanted[PROFILE] = running_values(own).get(PROFILE, DEFAULT)
    changes = gate.gated_changes(own, wanted, promotion.exceptions)
    return gate.reasons_to_wait(changes, promotion, history, datetime.now(UTC))
