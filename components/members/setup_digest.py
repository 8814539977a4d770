"""Computes the digest of what `install` sets up on every host, apart from the member's file set.

Each host records the digest of its last `install`. So `status` can tell that one has missed a run.
tests/components/test_effects.py checks for every key that the digest or the file set covers it.
"""

import hashlib
import json
from typing import Any

import pulumi

from etcd_cluster.components.common.spec_with_outputs import LateSpec
from etcd_cluster.components.members import backup, timers
from etcd_cluster.components.remote.bundle import pack
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.etcd.members import LOOPBACK, Member
from etcd_cluster.state.client_copies import ExpiryByClient


def setup_digest(
    late: LateSpec, password: pulumi.Output[str], expiry: pulumi.Input[ExpiryByClient]
) -> pulumi.Output[str]:
    """Return the digest of the time servers, timers and backups. It is the same for all members.

    It depends on no value that `install` does not need, so that a preview knows it just as often.
    """

    def digest(values: list[Any]) -> str:
        return hashlib.sha256(json.dumps(_setup(*values)).encode()).hexdigest()[:16]

    known = late.value(lambda spec: spec, ("backup",))
    return pulumi.Output.all(known, password if late.spec.backup else "", expiry).apply(digest)


def _setup(spec: ClusterSpec, password: str, expiry: ExpiryByClient) -> list[object]:
    anyone = Member(name="", address=LOOPBACK, ports=spec.ports)
    parts: list[object] = [
        spec.configuration.time.servers,
        timers.timer_bundles(spec, anyone, expiry),
    ]
    if not spec.backup:
        return parts
    files = backup.script_files(spec.backup, drill_at="")
    files |= backup.plain_files(spec, spec.backup, anyone)
    files |= backup.secret_files(spec.backup, password)
    return [*parts, spec.backup.restic.directory_name, pack(files)]
