"""Writes what one stack runs into the configuration file of another one."""

import difflib
import json
import re
import shlex
from collections.abc import Iterator, Mapping
from datetime import UTC, datetime
from pathlib import Path
from typing import NamedTuple

from pydantic import ValidationError

from etcd_cluster.advice.actions import Pulumi
from etcd_cluster.advice.errors import InvalidInputError, OperationError, RefusalError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.invocation import (
    CLUSTER_OPTION,
    SUBJECT,
    pulumi_line,
    quoted_pulumi,
)
from etcd_cluster.common.quantities import format_size, parse_size
from etcd_cluster.common.stack_names import in_one_organization, is_outputs_file
from etcd_cluster.config.files import LocalFiles
from etcd_cluster.config.namespace import NAMESPACE
from etcd_cluster.config.partial import parse_draft
from etcd_cluster.config.promotion import Promotion
from etcd_cluster.config.schema import Configuration
from etcd_cluster.config.spelling import normalize_mapping
from etcd_cluster.environments import config_changes, gate
from etcd_cluster.environments.argument_changes import argument_changes
from etcd_cluster.environments.history import History, running_values
from etcd_cluster.environments.values import DEFAULT, PROFILE, PROFILE_KEYS, release_version
from etcd_cluster.environments.yaml_editor import NotEditableError, edit_yaml
from etcd_cluster.etcd.settings import Settings
from etcd_cluster.local.progress import print_progress
from etcd_cluster.stack import text_file
from etcd_cluster.stack.clusters import RecordedCluster
from etcd_cluster.stack.current_config import read_without_secrets
from etcd_cluster.stack.defaults import default_profile
from etcd_cluster.stack.histories import required_history, whole_history
from etcd_cluster.stack.other_stacks import read_counterpart, read_own_cluster
from etcd_cluster.stack.project import configuration_file, read_yaml_mapping
from etcd_cluster.stack.stack_files import stack_subject

PROMOTED = ("release", "settings")
ENCRYPTED = re.compile(r"\b((?:secure|encryptedkey|encryptionsalt): +)[^\s,}]+")


class PromotedValues(NamedTuple):
    """The changes that a promotion has written, and a diff or a message that describes them."""

    changes: config_changes.ConfigChanges
    text: str


def promote(source: str, stack: str, cluster: str, *, image: bool) -> PromotedValues:
    """Write the release and the settings that `source` runs to the configuration of `stack`."""
    stack, source = in_one_organization(stack, source)
    SUBJECT.set(stack_subject(stack))  # it may have got the organization of --from
    if stack == source:
        raise InvalidInputError(f"--from and --to name the same stack, {stack}")
    own = _read_own_cluster(stack, cluster)
    other = read_counterpart(source, own)
    history = required_history(source, other)
    if own.is_in_program:
        return _advise_on_arguments(stack, own, history, image=image)
    path = _existing_file(stack)
    text, encoding = text_file.read_text_file(path)
    configuration = _read_configuration(stack)
    promotion = _parse_promotion(stack, configuration)
    written = read_yaml_mapping(path).get("config") or {}

    exceptions = promotion.exceptions if promotion else ()
    cluster_option = (CLUSTER_OPTION, own.name) if own.has_neighbours else ()
    compare_arguments = (*cluster_option, "--stack", stack, "--with", source)
    for key, place in _encrypted_places(written, image=image).items():
        print_progress(
            f"{path.name}: {place} is encrypted, so {key} was not changed.\n"
            "To see what differs, run in the project directory:\n"
            f"  etcd-cluster compare {shlex.join(compare_arguments)}\n"
            f"Then change {key} yourself"
        )
        exceptions = (*exceptions, key)

    running = running_values(history)
    has_file = not (is_outputs_file(source) or other.is_in_program)
    source_configuration = _read_configuration(source) if has_file else {}
    changes = _find_changes(
        own, configuration, source_configuration, running, exceptions, image=image
    )
    written_keys = {key.partition(":")[2] for key in written}
    changes = config_changes.with_inherited(changes, configuration, written_keys)
    new_text = _text_with_changes(path.name, text, changes)
    if new_text == text:
        return PromotedValues({}, f"nothing to promote: {path.name} was not changed")

    reasons_to_wait: list[str] = []
    if promotion and in_one_organization(promotion.source, stack)[0] == source:
        promotion = copy_with(promotion, exceptions=exceptions)  # type: ignore[call-arg]  # an alias
        reasons_to_wait = _reasons_to_wait(stack, own, promotion, history)
    text_file.replace_text_file(path, new_text, encoding)
    print_progress(
        f"{path.name} was changed.\n"
        "To see what this changes in the cluster, run in the project directory:\n"
        f"  {pulumi_line('preview')}"
    )
    _warn_of_lower_quota(configuration, changes)
    for reason in reasons_to_wait:
        print_progress(f"{stack} refuses this change for now. {reason}")
    return PromotedValues(changes, _difference(path.name, text, new_text))


def _warn_of_lower_quota(
    configuration: Mapping[str, object], changes: config_changes.ConfigChanges
) -> None:
    settings = parse_draft(configuration, files=LocalFiles(), secrets=frozenset()).settings
    before = getattr(settings, "quota", 0)  # a draft omits invalid values
    written = changes.get("settings.quota")
    after = parse_size(written) if written else Settings().quota
    if "settings.quota" in changes and after < before:
        print_progress(
            f"warning: this lowers settings.quota from {format_size(before)} to "
            f"{format_size(after)}. The preview refuses that if the database does not fit. "
            "To keep the quota, write it again, and add settings.quota to promotion.except"
        )


def _read_own_cluster(stack: str, typed: str) -> RecordedCluster:
    try:
        return read_own_cluster(stack, typed)
    except InvalidInputError, RefusalError:
        raise
    except OperationError:
        _existing_file(stack)  # raises a clearer error for a wrong stack name
        raise


def _existing_file(stack: str) -> Path:
    path = configuration_file(stack)
    if not path.exists():
        raise OperationError(
            f"{path} does not exist.\nCorrect --to, or create the stack in the project directory:\n"
            f"  pulumi stack init {shlex.quote(stack)}\n"
        )
    return path


def _advise_on_arguments(
    stack: str, own: RecordedCluster, source_history: History, *, image: bool
) -> PromotedValues:
    """Raise RefusalError with the edits that a promotion needs in the Pulumi program's code.

    Use this for a cluster that is configured by arguments in the program, where no stack file can
    be edited. If no edits are needed, return a result that says so.
    """
    running = running_values(required_history(stack, own))
    actions = argument_changes(running, running_values(source_history), image=image)
    if not actions:
        return PromotedValues({}, f"nothing to promote: {own.name} runs these values")
    preview = Pulumi(arguments=("preview",))
    SUBJECT.set(SUBJECT.get()._replace(is_in_program=True))
    raise RefusalError(
        f"no file was changed, because the keys of {own.name} are arguments in the program.",
        fix_option(*actions, preview, note="Skip the keys in promotion.except."),
    )


def _read_configuration(stack: str) -> Mapping[str, object]:
    return normalize_mapping(read_without_secrets(stack), Configuration)


def _parse_promotion(stack: str, configuration: Mapping[str, object]) -> Promotion | None:
    written = configuration.get("promotion")
    if not written:
        return None
    try:
        return Promotion.model_validate_json(json.dumps(written))
    except ValidationError:
        raise OperationError(
            f"promotion is not valid in the configuration of {stack}: "
            f"{quoted_pulumi('preview')} prints the errors"
        ) from None


def _next_profile(own: RecordedCluster, configuration: Mapping[str, object]) -> str | None:
    """Return the `profile` (set of default settings) that the stack's next `pulumi up` will use."""
    written = configuration.get(PROFILE)
    return str(written) if written else default_profile(own.last_run)


def _encrypted_places(written: Mapping[str, object], *, image: bool) -> dict[str, str]:
    """Map `release`, `settings` and optionally `image` to their first encrypted subkey, if any."""
    keys = (*PROMOTED, "image") if image else PROMOTED
    places = {key: next(_secure_places(key, written.get(f"{NAMESPACE}:{key}")), "") for key in keys}
    return {key: place for key, place in places.items() if place}


def _secure_places(key: str, value: object) -> Iterator[str]:
    if not isinstance(value, dict):
        return
    if "secure" in value:
        yield key
    for name, inner in value.items():
        yield from _secure_places(f"{key}.{name}", inner)


def _find_changes(
    own: RecordedCluster,
    configuration: Mapping[str, object],
    source_configuration: Mapping[str, object],
    running: Mapping[str, str],
    exceptions: tuple[str, ...],
    *,
    image: bool,
) -> config_changes.ConfigChanges:
    """Return the configuration changes that give this stack the `running` values of another one."""
    needs_profile = {PROFILE, *PROFILE_KEYS} & running.keys()
    profile = _next_profile(own, configuration) if needs_profile else None
    files = LocalFiles()
    draft = parse_draft(configuration, files=files, secrets=frozenset())
    source_draft = parse_draft(source_configuration, files=files, secrets=frozenset())
    changes = config_changes.settings_changes(draft, running, exceptions, profile)
    changes = config_changes.with_written_options(changes, configuration.get("settings"))
    has_version = str(getattr(draft.release, "version", "")) == release_version(running["release"])
    keeps_files = has_version and gate.has_own_files(exceptions)
    if not (gate.is_excepted("release", exceptions) or keeps_files):
        changes |= config_changes.release_changes(draft, source_draft, running, files)
    if image and not gate.is_excepted("image", exceptions):
        changes |= config_changes.image_changes(source_draft, running, files)
    return changes


def _text_with_changes(name: str, text: str, changes: config_changes.ConfigChanges) -> str:
    values = {_yaml_path(key): value for key, value in changes.items()}
    try:
        return edit_yaml(text, values)
    except NotEditableError:
        raise _write_yourself_error(name, changes) from None


def _yaml_path(key: str) -> tuple[str, ...]:
    first, *rest = key.split(".")
    return ("config", f"{NAMESPACE}:{first}", *rest)


def _write_yourself_error(name: str, changes: config_changes.ConfigChanges) -> OperationError:
    lines = ""
    for key, value in changes.items():
        lines += f"\n  {key}: {'(remove this key)' if value is None else value}"
    return OperationError(
        f"{name} was not changed: these values cannot be changed alone, for example because of "
        f"a YAML alias. Write them yourself:{lines}"
    )


def _difference(name: str, text: str, new_text: str) -> str:
    lines = difflib.unified_diff(text.splitlines(), new_text.splitlines(), name, name, lineterm="")
    return ENCRYPTED.sub(r"\1[secret]", "\n".join(lines))


def _reasons_to_wait(
    stack: str, own: RecordedCluster, promotion: Promotion, source_history: History
) -> list[str]:
    """Return a message for each promoted change that `pulumi preview` will not yet allow."""
    history = whole_history(stack, own.name, own.last_run.healthy_since or {})
    if not history:
        return []
    values = config_changes.promoted_values(running_values(source_history), promotion.exceptions)
    values[PROFILE] = running_values(history).get(PROFILE, DEFAULT)
    changes = gate.gated_changes(history, values, promotion.exceptions)
    return gate.reasons_to_wait(changes, promotion, source_history, datetime.now(UTC))
