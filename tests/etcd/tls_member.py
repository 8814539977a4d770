"""A real member of etcd with its rendered configuration and with TLS, on loopback."""

import json
import subprocess
import time
import urllib.error
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from etcd_cluster.etcd import paths
from etcd_cluster.etcd.members import Member
from etcd_cluster.etcd.render import render_config, render_initial
from etcd_cluster.etcd.settings import Settings
from etcd_cluster.etcd.versions import Version
from tests.etcd.authority import write_credentials
from tests.etcd.releases import clean, free_ports, release

ADDRESS = "127.0.0.2"  # the member's own address, beside 127.0.0.1

SECONDS = 30


@dataclass(frozen=True)
class Running:
    """A healthy member."""

    member: Member
    binaries: Path
    home: Path

    def etcdctl(self, *arguments: str, identified: bool = True) -> subprocess.CompletedProcess[str]:
        """etcdctl with the client's certificate, or without one."""
        ssl = self.home / "ssl"
        identity = [f"--cert={ssl}/server.crt", f"--key={ssl}/server.key"] if identified else []
        reached = [f"--endpoints={self.member.client_url}", f"--cacert={ssl}/client-ca.crt", "--command-timeout=3s"]
        command = [self.binaries / "etcdctl", *reached, *identity, *arguments]
        return subprocess.run(list(map(str, command)), capture_output=True, text=True, check=False, timeout=SECONDS)

    def logged(self) -> dict[str, Any]:
        """The configuration that etcd logged when it started."""
        lines = (json.loads(line) for line in (self.home / "log").read_text().splitlines() if line.startswith("{"))
        return next(line for line in lines if line["msg"] == "starting an etcd server")


@contextmanager
def running(
    version: str, settings: Settings, home: Path, *, gateway: bool = False, further_lines: str = ""
) -> Iterator[Running]:
    member = Member(name="y", address=ADDRESS, ports=free_ports())
    binaries = release(version)
    write_credentials(home / "ssl", [ADDRESS, "127.0.0.1"])
    text = render_config(settings, member, Version.parse(version), gateway=gateway) + render_initial(
        [member], member, state="new", token="t"
    )
    (home / "etcd.yml").write_text(text.replace(str(paths.ROOT), str(home)) + further_lines)
    with (home / "log").open("w") as log:
        process = subprocess.Popen([binaries / "etcd", "--config-file", home / "etcd.yml"], stderr=log, env=clean())
    try:
        wait_until_healthy(member, process, home / "log")
        yield Running(member, binaries, home)
    finally:
        process.terminate()
        process.wait(SECONDS)


def metrics(member: Member, path: str) -> str:
    with urllib.request.urlopen(f"http://127.0.0.1:{member.ports.metrics}{path}", timeout=2) as answer:
        return str(answer.read().decode())


def wait_until_healthy(member: Member, process: subprocess.Popen[bytes], log: Path) -> None:
    for _ in range(SECONDS * 5):
        assert process.poll() is None, log.read_text()
        try:
            if '"health":"true"' in metrics(member, "/health"):
                return
        except urllib.error.HTTPError as unhealthy:
            unhealthy.close()
        except OSError:
            pass
        time.sleep(0.2)
    raise AssertionError(f"not healthy within {SECONDS} s\n{log.read_text()}")
