"""The note that a stack has no cluster yet."""

import json
import time
from pathlib import Path

import pytest

from etcd_cluster.stack import no_cluster

HOSTS = {"m1": "ssh-ed25519 A", "m2": "ssh-ed25519 B"}


@pytest.fixture(autouse=True)
def _own_state(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path))
    (tmp_path / "etcd-cluster/locks").mkdir(parents=True)


def wanted(stack: str = "s", **hosts: str) -> str:
    return json.dumps({"stack": stack, "members": [{"name": n, "host": {"host_key": key}} for n, key in hosts.items()]})


def test_the_note_is_valid_until_the_bootstrap() -> None:
    assert not no_cluster.has_no_cluster_note(wanted(**HOSTS))
    no_cluster.note_no_cluster("s", HOSTS)
    assert no_cluster.has_no_cluster_note(wanted(**HOSTS))
    no_cluster.forget_no_cluster("s")
    no_cluster.forget_no_cluster("s")
    assert not no_cluster.has_no_cluster_note(wanted(**HOSTS))


def test_the_note_is_not_valid_for_other_stacks_other_hosts_or_later_times(monkeypatch: pytest.MonkeyPatch) -> None:
    no_cluster.note_no_cluster("s", HOSTS)
    assert not no_cluster.has_no_cluster_note(wanted("t", **HOSTS))
    assert not no_cluster.has_no_cluster_note(wanted(**HOSTS, m3="ssh-ed25519 C"))
    assert not no_cluster.has_no_cluster_note(wanted(**HOSTS | {"m2": "ssh-ed25519 C"}))
    monkeypatch.setattr(time, "time", lambda: float("inf"))
    assert not no_cluster.has_no_cluster_note(wanted(**HOSTS))
