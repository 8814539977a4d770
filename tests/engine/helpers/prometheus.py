"""Runs Prometheus on a machine, configured by the recipes of docs/alerts.md."""

import json
import os
import re
import shlex
import subprocess
from pathlib import Path
from typing import Any

import yaml

from tests.engine.conftest import Machines
from tests.engine.helpers.stack import PROJECT, Stack

FILES = PROJECT / "etcd_cluster/etcd/monitoring"
STUBS = 'helm() { :; }; kubectl() { [[ "$*" != *apply* ]] || cat >applied.yaml; }\n'


def follow_recipe(stack: Stack, heading: str, folder: Path) -> list[str]:
    """Run the section's first block in `folder`, which stands for /etc/prometheus. Return its other blocks."""
    section = (PROJECT / "docs/alerts.md").read_text().split(f"\n## {heading}\n")[1].split("\n## ")[0]
    commands, *others = re.findall(r"^```\w*\n(.*?)^```", section, re.MULTILINE | re.DOTALL)
    pulumi = f'pulumi() {{ command pulumi --cwd {PROJECT} "$@"; }}\n'
    script = f"cd {folder}\n{pulumi}{STUBS}{commands.replace('/etc/prometheus/', '')}"
    environment = stack.environment() | {"files": os.fspath(FILES)}
    subprocess.run([PROJECT / "lab/run", "bash", "-ec", script], env=environment, check=True)
    return others


def plain_files(stack: Stack, folder: Path) -> dict[str, Any]:
    [configuration] = follow_recipe(stack, "Prometheus", folder)
    files = {path.name: yaml.safe_load(path.read_text()) for path in folder.iterdir()}
    return files | {"prometheus.yml": yaml.safe_load(configuration)}


def operator_files(stack: Stack, folder: Path) -> dict[str, Any]:
    """What the Prometheus Operator makes of the applied resources."""
    follow_recipe(stack, "kube-prometheus-stack", folder)
    *scraped, rules = (one["spec"] for one in yaml.safe_load_all((folder / "applied.yaml").read_text()))
    jobs = list(map(_snake_case, scraped))
    return {"etcd-alerts.yaml": rules, "prometheus.yml": {"rule_files": ["etcd-alerts.yaml"], "scrape_configs": jobs}}


def _snake_case(job: dict[str, Any]) -> Any:
    text = json.dumps(job).replace('"relabelings"', '"relabel_configs"')
    return json.loads(re.sub(r'"([a-z]+)([A-Z]\w+)":', lambda key: f'"{key[1]}_{key[2].lower()}":', text))


def start(machines: Machines, name: str, port: int, files: dict[str, Any]) -> None:
    """Start Prometheus with short intervals, and alerts that fire at once. promtool tests their delays."""
    files["prometheus.yml"]["global"] = {"scrape_interval": "10s", "evaluation_interval": "5s"}
    for rule in files["etcd-alerts.yaml"]["groups"][0]["rules"]:
        del rule["for"]
    folder = f"/root/prometheus-{port}"
    for file, content in files.items():
        machines.run(name, f"mkdir -p {folder} && echo {shlex.quote(json.dumps(content))} >{folder}/{file}")
    options = f"--config.file={folder}/prometheus.yml --storage.tsdb.path={folder}/data --web.listen-address=:{port}"
    machines.run(name, f"systemd-run --quiet prometheus {options}")


def firing(machines: Machines, name: str, port: int) -> set[str]:
    """The names of the alerts that fire. A Prometheus that does not answer has the alert "down"."""
    done = machines.attempt(name, f"curl --silent --fail http://127.0.0.1:{port}/api/v1/alerts")
    if done.returncode:
        return {"down"}
    return {alert["labels"]["alertname"] for alert in json.loads(done.stdout)["data"]["alerts"]}
