"""`init` offers to open the firewall."""

import io

import pytest

from etcd_cluster.preflight.finding import error
from etcd_cluster.project.init import firewall

CLOSED = [error("firewall", "ufw has no rule", "")]


def test_only_a_typed_yes_opens_the_firewall(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("sys.stdin", io.StringIO("Yes\n\n"))
    assert not firewall.agrees_to_open(CLOSED, yes=False)
    monkeypatch.setattr(firewall, "is_terminal", lambda: True)
    assert not firewall.agrees_to_open(CLOSED, yes=True)
    assert not firewall.agrees_to_open([error("reach", "", "")], yes=False)
    assert [firewall.agrees_to_open(CLOSED, yes=False) for _ in range(2)] == [True, False]
