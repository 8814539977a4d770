"""`keys`: lists the keys of a backup, file or revision that the cluster lacks or has changed."""

from etcd_cluster.cli.keys.options import KeyOptions
from etcd_cluster.cli.shared.declaration import (
    CommandGroup,
    Scope,
    Subcommand,
)
from etcd_cluster.cli.shared.on_hosts import OnHosts
from etcd_cluster.common.command import Answer
from etcd_cluster.common.text_layout import count_text, wrap_text
from etcd_cluster.keys.differences import KeyComparison
from etcd_cluster.keys.earlier import earlier_option
from etcd_cluster.keys.summary import differing
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.keys import SAMPLE_LINES, more_lines, printable_key
from etcd_cluster.workflows.keys.comparison import compare_keys, summary_table
from etcd_cluster.workflows.keys.source import open_source


async def list_keys(options: KeyOptions, desired: Desired, hosts: Hosts) -> Answer:
    """List the etcd keys that differ between the --from snapshot or revision and the cluster."""
    async with open_source(options, desired, hosts) as source:
        comparison = await compare_keys(options, source, desired)
    if options.json:
        return Answer.of_json(_comparison_json(source.description, comparison))
    sample = comparison.differences[:SAMPLE_LINES]
    lines = [f"{one.state}  {printable_key(one.key)}" for one in sample]
    lines += more_lines(len(comparison.differences) - len(sample), "--json lists all")
    lines.append(
        summary_table(f"{desired.cluster}, compared with {source.description}:", comparison)
    )
    totals = comparison.totals
    summary = (
        f"{count_text(sum(totals.values()), 'key')}: {totals['missing']} missing, "
        f"{totals['changed']} changed, {totals['same']} the same, "
        f"{totals['leased']} skipped because of a lease."
    )
    if not totals["missing"]:
        summary += f"\n{earlier_option(source.earlier, options.choice, desired.stack)}"
    return Answer("\n".join([*lines, wrap_text(summary)]))


def _comparison_json(source: str, comparison: KeyComparison) -> dict[str, object]:
    groups = [group._asdict() | counts for group, counts in differing(comparison.counts).items()]
    keys = [{"key": printable_key(one.key), "state": one.state} for one in comparison.differences]
    return {"source": source, "counts": comparison.totals, "groups": groups, "keys": keys}


COMMAND = Subcommand(
    name="keys",
    group=CommandGroup.BACKUPS,
    summary="list the keys of a backup that are missing or changed in the cluster; changes nothing",
    example="--from latest --namespace shop --stack production",
    changes=Scope.NOTHING,
    options=KeyOptions,
    action=OnHosts(list_keys),
)
