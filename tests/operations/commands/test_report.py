"""A bug report tells nothing of whose cluster it is."""

import asyncio
import json
from pathlib import Path

import pytest

from etcd_cluster.operations.commands.report.anonymous import anonymize_text
from etcd_cluster.operations.commands.report.command import report_text
from etcd_cluster.operations.ssh.script import Script
from tests.operations.world import World, world

TEXT = r"""
2026-12-22T10:00:00+0100 db-7 etcd[12]: {"peer":"https://192.0.2.11:2380","from":"https://[2001:db8::11]:2380","at":"10:00:00"}
2026-12-22T10:00:01+0100 db-7 etcd[12]: {"request":"put:<key:\"/registry/secrets/shop/card\" value_size:12 >"}
range key="/registry/secrets/shop/card" of m1, not of m10, on 127.0.0.1:2379; etcd 3.6.16
qemu+ssh://alice@hv1.example/system, /home/alice/image, 52:54:00:77:00:11, ssh-ed25519 AAAAC3NzaC1lZDI1
https://192.0.2.11:2379 -----BEGIN PRIVATE KEY-----
abc
-----END PRIVATE KEY-----
https://robot:pa55@hv2.example/etcd.tar.gz?token=t0ken
sftp:keeper@vault7:/backups sftp:keeper@vault8.example:2222:/backups s3:https://s3.vault9.example:9000/backups
"""
PRIVATE = (
    "db-7",
    "192.0.2.11",
    "2001:db8",
    "registry",
    "alice",
    "hv1",
    "52:54",
    "AAAA",
    "abc",
    "BEGIN",
    "robot",
    "pa55",
    "t0ken",
    "keeper",
    "vault",
)


def test_names_addresses_and_keys_get_the_same_standin_everywhere() -> None:
    text = anonymize_text(TEXT, ["m1", "m10"])
    assert not [word for word in PRIVATE if word in text]
    assert text.count("https://address-1:23") == 2
    assert text.count("etcd-key-1") == 2
    assert text.count("user-1") == 2
    assert "of name-1, not of name-2, on 127.0.0.1:2379; etcd 3.6.16" in text
    assert '"at":"10:00:00"' in text


class Talking(World):
    """Its members have a journal."""

    async def run(self, name: str, script: Script, seconds: float | None = None) -> str:
        if script.name in {"logs", "inspect", "rejected"}:
            return f"2026-12-22T10:00:00+0100 {name} etcd[1]: started" if script.name == "logs" else ""
        return await super().run(name, script, seconds)


def test_a_report_has_versions_configuration_status_and_journals(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    members = json.dumps({"m1": {"address": "192.0.2.1"}})
    value = json.dumps({"etcd-cluster:members": {"value": members}, "shop:greeting": {"value": "hello"}})
    (tmp_path / "pulumi").write_text(f"#!/bin/sh\n[ $1 = version ] && echo v3 || echo '{value}'\n")
    (tmp_path / "pulumi").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    before = world(3)
    place = Talking(wanted=before.wanted, machines=before.machines)
    text = asyncio.run(report_text("production", 10, place.wanted, place))
    for title in ("Versions", "Configuration", "Status", "Journal of name-"):
        assert f"## {title}" in text
    assert "Pulumi v3" in text
    assert "etcd[1]: started" in text
    assert not [word for word in ("192.0.2", "m1", "production", "hello") if word in text]


def test_a_report_has_no_host_path_or_command_of_a_client(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    client = {"hosts": {"berlin": None}, "check": 'curl -H "token: s3cret" x', "directory": "/etc/acme"}
    entry = {"value": json.dumps({"shop": client}), "objectValue": {"shop": client}}
    (tmp_path / "printed").write_text(json.dumps({"etcd-cluster:clients": entry}))
    (tmp_path / "pulumi").write_text(f"#!/bin/sh\n[ $1 = version ] && echo v3 || cat {tmp_path}/printed\n")
    (tmp_path / "pulumi").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    before = world(3)
    place = Talking(wanted=before.wanted, machines=before.machines)
    text = asyncio.run(report_text("production", 10, place.wanted, place))
    assert "etcd-cluster:clients" in text
    assert not [word for word in ("berlin", "s3cret", "acme", "shop") if word in text]
