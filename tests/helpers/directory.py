"""A directory that replaces a host in tests of the scripts of ssh/scripts/."""

import subprocess
from pathlib import Path

from etcd_cluster.advice.faults import reported_fault, with_sentences
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.ssh.script import BEGUN, Script

SYSTEMCTL = """#!/bin/bash
echo "$*" >>"$0.log"
case "$*" in *LoadState*) echo not-found ;; *NeedDaemonReload*) echo no ;; *MainPID*) cat "$0.pid" ;; esac
"""


NFT = """#!/bin/bash
echo "$*" >>"$0.log"
case "$*" in *list*) echo 'table inet etcd {}' ;; esac
"""
GETENT = """#!/bin/bash
[[ "$*" != 'passwd root' ]] || exec echo "root:x:0:0::${0%/*}/home:/bin/bash"
exit 2
"""
# Few machines have the translations of coreutils.
GERMAN_SHA256SUM = """#!/bin/bash
set -o pipefail
/usr/bin/sha256sum "$@" | if [[ "${LC_ALL:-}" == C ]]; then cat; else sed s/FAILED/FEHLSCHLAG/; fi
"""
CLUSTER_FILES = {
    "HOSTS_BLOCK": "# BEGIN etcd-cluster\n192.0.2.1 m1\n# END etcd-cluster",
    "ENDPOINTS": "https://192.0.2.1:2379",
    "FIREWALL": "table inet etcd {}",
    "FIREWALL_SERVICE": "[Service]",
}


class Place:
    """A directory in place of a host, with fake users, and a systemctl and an nft that only log their arguments."""

    def __init__(self, path: Path) -> None:
        self.root, self.bin = path / "opt", path / "bin"
        self.bin.mkdir()
        for name, text in {"systemctl": SYSTEMCTL, "nft": NFT, "getent": GETENT}.items():
            (self.bin / name).write_text(text)
            (self.bin / name).chmod(0o755)
        self.main = self.bin / "systemctl.pid"
        self.main.write_text("0")
        self.environment = {"PATH": f"{self.bin}:/usr/bin:/bin"}
        self.hosts = path / "hosts"
        self.hosts.write_text("127.0.0.1 localhost\n")
        self.values = {
            "ROOT": str(self.root),
            "UNIT": str(path / "etcd.service"),
            "FIREWALL_UNIT": str(path / "etcd-firewall.service"),
            "AFTER_FLUSH": str(path / "nftables.service.d/etcd-cluster.conf"),
            "WRAPPER": str(path / "etcdctl"),
            "TIME_SOURCES": str(path / "etcd-cluster.sources"),
            "HOSTS": str(self.hosts),
            "LOCK": str(path / "lock"),
            "HELD": str(path / "held"),
        }
        for name in ("releases/1/etcd", "releases/1/etcdctl", "credentials/c/server.crt", "data/.keep"):
            self.upload(name, name)

    def upload(self, name: str, text: str) -> None:
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def settings(self, digest: str) -> None:
        self.upload(f"settings/{digest}/etcd.yml", f"settings: {digest}\n")
        self.upload(f"settings/{digest}/etcd.service", "[Service]\n")

    def run(self, name: str, requests: str = "", **values: str) -> subprocess.CompletedProcess[str]:
        text = Script(name, self.values | values).shell_input + requests
        done = subprocess.run(["bash", "-s"], input=text, capture_output=True, text=True, env=self.environment)
        done.stdout = done.stdout.removeprefix(BEGUN)
        done.stderr = as_printed(done.stderr.removeprefix(BEGUN))
        return done

    def bootstrap(self, file_set: str, settings: str, release: str = "1") -> subprocess.CompletedProcess[str]:
        made = {"REVISION": file_set, "SETTINGS": settings, "CREDENTIALS": "c", "RELEASE": release, "RESTART": "r"}
        return self.run("bootstrap", INITIAL="initial: it's new\n", **CLUSTER_FILES, **made)

    def start_learner(self, file_set: str, settings: str) -> subprocess.CompletedProcess[str]:
        made = {"REVISION": file_set, "SETTINGS": settings, "CREDENTIALS": "c", "RELEASE": "1", "RESTART": "r"}
        return self.run("start_learner", INITIAL="initial: existing\n", **made)

    def update_firewall(self, **values: str) -> subprocess.CompletedProcess[str]:
        return self.run("update_firewall", **CLUSTER_FILES | values)


def as_printed(stderr: str) -> str:
    """Return a script's error output as the user reads it, with the fix for m1 below its fault."""
    fault, text = reported_fault(stderr), with_sentences(stderr)
    fix = fault.fix("m1") if fault else ()
    return f"{problem_with_fix(text.rstrip(), fix)}\n" if fix else text
