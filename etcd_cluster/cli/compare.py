"""`compare`: shows how the release, the settings and the VMs of two stacks differ."""

from argparse import ArgumentParser
from collections.abc import Mapping
from dataclasses import dataclass, replace

from etcd_cluster.advice.errors import InvalidInputError, OperationError
from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Scope,
    StackOption,
    Subcommand,
)
from etcd_cluster.common.command import Answer, CommandOptions
from etcd_cluster.common.stack_names import in_one_organization, is_outputs_file
from etcd_cluster.common.text_layout import wrap_text
from etcd_cluster.config.errors import InvalidConfigError
from etcd_cluster.config.parse import parse
from etcd_cluster.environments.history import running_values
from etcd_cluster.environments.profiles import effective_values
from etcd_cluster.environments.values import (
    comparable_values,
    differing_keys,
    effective_value,
    format_pair,
)
from etcd_cluster.local.progress import print_progress
from etcd_cluster.local.tables import draw_table
from etcd_cluster.stack.clusters import RecordedCluster
from etcd_cluster.stack.current_config import read_without_secrets
from etcd_cluster.stack.defaults import default_profile
from etcd_cluster.stack.histories import OTHER_STACK_HELP, required_history
from etcd_cluster.stack.other_stacks import read_counterpart, read_own_cluster

DIFFERENT = 4  # the exit code if the stacks differ


@dataclass(frozen=True, kw_only=True)
class CompareOptions(CommandOptions):
    """The options of `compare`."""

    other: str

    @classmethod
    def add_arguments(cls, parser: ArgumentParser) -> None:
        """Add the --with option."""
        parser.add_argument(
            "--with", dest="other", metavar="STACK", required=True, help=OTHER_STACK_HELP
        )


def compare_stacks(options: CompareOptions, _stdin: str) -> Answer:
    """Return the differences between two stacks as a table or JSON, with exit code 4 if any."""
    stack, other = in_one_organization(options.stack, options.other)
    if stack == other:
        raise InvalidInputError(f"--stack and --with name the same stack, {options.stack}")
    own = read_own_cluster(stack, options.cluster)
    counterpart = read_counterpart(other, own)
    values = effective_values(_read_values(stack, own))
    other_values = effective_values(_read_values(other, counterpart))
    keys = differing_keys(values, other_values)
    features = _differing_features({stack: own, other: counterpart})
    code = DIFFERENT if keys or features else 0
    names = options.stack, options.other
    if options.json:
        pairs = {
            key: (
                effective_value(key, values.get(key)),
                effective_value(key, other_values.get(key)),
            )
            for key in keys
        }
        differences = {
            key: dict(zip(names, pair, strict=True)) for key, pair in (pairs | features).items()
        }
        return Answer.of_json(differences, code)
    both = " and ".join(names)
    parts = [wrap_text(f"{both} have the same release and settings")]
    if keys:
        rows = [(key, *format_pair(key, values.get(key), other_values.get(key))) for key in keys]
        parts = [draw_table(f"{both} differ:", ("key", *names), rows)]
    if features:
        rows = [(key, *pair) for key, pair in features.items()]
        title = "These keys differ, and `promote` does not copy them:"
        parts.append(draw_table(title, ("key", *names), rows))
    return Answer("\n".join(parts), code)


def _differing_features(clusters: Mapping[str, RecordedCluster]) -> dict[str, tuple[str, str]]:
    first, second = (cluster.last_run.features for cluster in clusters.values())
    if first is None or second is None:
        unknown = [name for name, cluster in clusters.items() if cluster.last_run.features is None]
        print_progress(
            "authentication, the gateway and defrag are not compared, "
            f"because they are not recorded in {' and '.join(unknown)}"
        )
        return {}
    pairs = {key: (value, second.get(key, value)) for key, value in first.items()}
    return {key: pair for key, pair in pairs.items() if len(set(pair)) > 1}


def _read_values(stack: str, cluster: RecordedCluster) -> Mapping[str, str]:
    """Return the settings and versions that the cluster runs, for comparison with another stack.

    If the stack has not recorded them, use its configuration file where possible.
    """
    last = cluster.last_run
    if last.healthy_since is not None or is_outputs_file(stack) or cluster.is_in_program:
        return running_values(required_history(stack, cluster))
    print_progress(f"{stack} has not recorded what it runs, so its configuration is compared")
    try:
        spec = parse(read_without_secrets(stack), stack=stack)
    except InvalidConfigError as error:
        raise OperationError(str(error)) from None
    return comparable_values(replace(spec, profile=spec.profile or default_profile(last)))


COMMAND = Subcommand(
    name="compare",
    group=CommandGroup.ENVIRONMENTS,
    summary="show how the release, the settings and the VMs of two stacks differ",
    example="--stack production --with staging",
    changes=Scope.NOTHING,
    options=CompareOptions,
    action=compare_stacks,
    stack_option=StackOption(allows_stdin=False),
)
