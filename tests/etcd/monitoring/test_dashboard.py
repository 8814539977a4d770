"""The dashboard, and the metrics that it and the alert rules read."""

import json
import re
import subprocess
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.etcd.cases import RELEASES
from tests.ssh.real_member import running

PROJECT = Path(__file__).parents[3]
DASHBOARD = json.loads((PROJECT / "etcd_cluster/etcd/monitoring/dashboard.json").read_text())
RULES = yaml.safe_load((PROJECT / "etcd_cluster/etcd/monitoring/alerts.yaml").read_text())["groups"][0]["rules"]
TEXTFILE = (PROJECT / "etcd_cluster/etcd/textfile/write").read_text()
OF_ETCD = re.compile(r"\b(?:etcd|grpc_server|process)_\w+")
ONLY_WITH_PEERS = "etcd_network_peer_round_trip_time_seconds"
VALUES = {"$__rate_interval": "5m", "$cluster": "c"}


def queries() -> Iterator[str]:
    """The queries of the dashboard, as Grafana sends them."""
    for panel in DASHBOARD["panels"]:
        for target in panel["targets"]:
            expression = target["expr"]
            for name, value in VALUES.items():
                expression = expression.replace(name, value)
            yield expression


def read(pattern: re.Pattern[str]) -> set[str]:
    """The metrics with such a name that rules and dashboard read."""
    return set(pattern.findall("\n".join([*queries(), *(rule["expr"] for rule in RULES)])))


def test_grafana_can_load_the_dashboard_as_a_file() -> None:
    panels = DASHBOARD["panels"]
    assert DASHBOARD["id"] is None
    assert DASHBOARD["uid"]
    assert "__inputs" not in DASHBOARD, "a file cannot ask for a data source"
    assert len({panel["id"] for panel in panels}) == len(panels)
    assert {panel["datasource"]["uid"] for panel in panels} == {"${datasource}"}
    assert [one["type"] for one in DASHBOARD["templating"]["list"]] == ["datasource", "query"]


def test_hosts_write_every_metric_that_etcd_does_not_have() -> None:
    names = {name.removeprefix("etcdcluster_") for name in read(re.compile(r"\betcdcluster_\w+"))}
    assert len(names) > 5
    assert {name for name in names if f"gauge {name} " not in TEXTFILE} == set()


@pytest.mark.engine
def test_prometheus_can_read_every_query(tmp_path: Path) -> None:
    subprocess.run([PROJECT / "lab/promtool"], check=True)
    rules: list[dict[str, Any]] = [{"record": f"q{number}", "expr": one} for number, one in enumerate(queries())]
    (tmp_path / "rules.yaml").write_text(yaml.safe_dump({"groups": [{"name": "dashboard", "rules": rules}]}))
    command = [PROJECT / ".cache/promtool/promtool", "check", "rules", tmp_path / "rules.yaml"]
    done = subprocess.run(command, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr


@pytest.mark.engine
@pytest.mark.parametrize("version", RELEASES)
def test_every_minor_version_serves_the_metrics(version: str, tmp_path: Path) -> None:
    with running(version, tmp_path / "data") as member:
        member.etcdctl("put", "a", "b")
        directly = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        served = directly.open(f"{member.endpoint}/metrics").read().decode()
    names = set(re.findall(r"^([a-z]\w*)", served, re.MULTILINE))
    assert len(read(OF_ETCD)) > 10
    assert read(OF_ETCD) - names == {f"{ONLY_WITH_PEERS}_bucket"}
