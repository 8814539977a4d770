"""Reads the cluster to adopt from all its hosts."""

import asyncio
import shlex
from collections.abc import Mapping
from datetime import timedelta

from etcd_cluster.observe.accounts import observe_with_accounts
from etcd_cluster.observe.adoption.former_etcd import read_values
from etcd_cluster.ssh.connections import Connections
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.adoption.cluster import FormerBackups, FormerCluster
from etcd_cluster.state.adoption.former_etcd import FormerEtcd
from etcd_cluster.state.adoption.stages import former_etcds, own_takeover
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.observed import Observation

Records = Mapping[str, Mapping[str, str]]  # the values of adoption_record.sh, by member


async def read_former_cluster(desired: Desired) -> FormerCluster:
    """Read the cluster to adopt without changing it. Raise OperationError if a script fails."""
    async with Connections(desired.members, desired.limits, patience=0) as hosts:
        observation = await observe_with_accounts(desired, hosts)
        script = Script("adoption_record")
        values = await asyncio.gather(
            *(read_values(name, script, desired, hosts) for name in observation.reached)
        )
    records = dict(zip(observation.reached, values, strict=True))
    formers = _recorded_formers(observation, desired, records) | former_etcds(observation)
    return FormerCluster(
        observation=observation, formers=formers, backups=_former_backups(formers, records)
    )


def _recorded_formers(
    observation: Observation, desired: Desired, records: Records
) -> dict[str, FormerEtcd]:
    """Return the pre-adoption etcd as saved on each host whose takeover this stack has started."""
    return {
        host.name: FormerEtcd.model_validate_json(records[host.name]["member.json"])
        for host in observation.hosts
        if own_takeover(host, desired) and records[host.name]["member.json"]
    }


def _former_backups(formers: Mapping[str, FormerEtcd], records: Records) -> FormerBackups | None:
    for name, former in formers.items():
        values = records[name]
        if former.process.starter == "stack" and values["password"]:
            settings = dict(line.split("=", 1) for line in shlex.split(values["settings"]))
            return FormerBackups(
                cluster=settings["CLUSTER"],
                store=values["repository"],
                password=values["password"],
                every=timedelta(seconds=int(settings["EVERY"])),
                keep={
                    key.removeprefix("KEEP_").lower(): int(value.removesuffix("h"))
                    for key, value in settings.items()
                    if key.startswith("KEEP_")
                },
            )
    return None
