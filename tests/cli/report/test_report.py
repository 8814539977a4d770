"""A bug report tells nothing of whose cluster it is."""

import asyncio
import json
from collections.abc import Callable
from pathlib import Path

import pytest

from etcd_cluster.cli.report import report_text
from etcd_cluster.cli.status.table import wide_table
from etcd_cluster.common.copies import copy_with
from etcd_cluster.ssh.script import Script
from etcd_cluster.stack.lock import run_signature
from etcd_cluster.state.accounts import READ, Accounts, ObservedAccounts, Permission
from etcd_cluster.state.backups.reports import HostBackups
from etcd_cluster.state.desired import DesiredUser
from etcd_cluster.state.inspection import Inspection, ProcessEnd, RecentPast
from etcd_cluster.workflows.report.anonymous import anonymize_text
from etcd_cluster.workflows.report.sections import read_sections
from tests.cli.calls import answer_on
from tests.helpers.generated_observations import confirmed
from tests.helpers.observations import changed
from tests.helpers.world import World, world

TEXT = r"""
2026-12-22T10:00:00+0100 db-7 etcd[12]: {"peer":"https://192.0.2.11:2380","from":"https://[2001:db8::11]:2380","at":"10:00:00"}
of m1, not of m10, on 127.0.0.1:2379; etcd 3.6.16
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
    assert text.count("user-1") == 2
    assert "of name-1, not of name-2, on 127.0.0.1:2379; etcd 3.6.16" in text
    assert '"at":"10:00:00"' in text


class Talking(World):
    """Its members have a journal."""

    async def run(self, name: str, script: Script, seconds: float | None = None) -> str:
        if script.name in {"logs", "inspect", "rejected"}:
            return f"2026-12-22T10:00:00+0100 {name} etcd[1]: Started etcd" if script.name == "logs" else ""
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
    text = report_text(asyncio.run(read_sections("production", 10, place.wanted, place, wide_table)))
    for title in ("Versions", "Configuration", "Status", "Journal of name-"):
        assert f"## {title}" in text
    assert "Pulumi v3" in text
    assert "etcd[1]: Started etcd" in text
    assert not [word for word in ("192.0.2", "m1", "production", "hello") if word in text]
    parts = json.loads(asyncio.run(answer_on(place, place.wanted, "report", "--json")).text)
    assert [*parts][:3] == ["Versions", "Configuration", "Status"]
    assert "Pulumi v3" in parts["Versions"]


@pytest.fixture
def report(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Callable[..., str]:
    """The report for these keys, and for these changes of the recorded state. None stands for a key with a secret."""
    (tmp_path / "pulumi").write_text(f"#!/bin/sh\n[ $1 = version ] && echo v3 || cat {tmp_path}/printed\n")
    (tmp_path / "pulumi").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")

    def report(keys: dict[str, object], **recorded: object) -> str:
        entries = {
            f"etcd-cluster:{key}": {"value": json.dumps(value), "objectValue": value} if value else {"secret": True}
            for key, value in keys.items()
        }
        (tmp_path / "printed").write_text(json.dumps(entries))
        before = world(3)
        place = Talking(wanted=before.wanted, machines=before.machines)
        desired = copy_with(confirmed()[1], **recorded)
        return report_text(asyncio.run(read_sections("production", 10, desired, place, wide_table)))

    return report


def test_a_report_has_no_host_path_or_command_of_a_client(report) -> None:
    client = {"hosts": {"berlin": None}, "check": 'curl -H "token: s3cret" x', "directory": "/etc/acme"}
    text = report({"clients": {"shop": client}})
    assert "etcd-cluster:clients" in text
    assert not [word for word in ("berlin", "s3cret", "acme", "shop") if word in text]


def test_a_report_shows_only_values_that_are_known_to_be_harmless(report) -> None:
    client = {"password": "acme1", "pasword": "acme2", "password:acme3": None, "access": {"write": ["/acme4/"]}}
    text = report(
        {
            "clients": {"shop": client | {"gateway": True}, "till": {"password": 86428642, "kind": "acme5"}},
            "backup": {"store": "/mnt/acme6", "credentials": "acme7", "every": "acme8", "keep": {"last": 5}},
            "settings": {"quota": "4GiB", "log_level": "warn", "max_wals": "acme9"},
            "release": {"version": "3.6.18"},
            "members": {"m1": {"kind": "ssh", "address": "192.0.2.1", "machine_id": "acme10"}},
            "acme11": {"token": 86428642},
        }
    )
    assert not [word for word in ("acme", "86428642", "shop", "till", "192.0.2") if word in text]
    for shown in ('"gateway": true', '"last": 5', '"4GiB"', '"warn"', '"3.6.18"', '"address": "address-'):
        assert shown in text


def test_status_and_plan_have_no_user_role_or_prefix(report, monkeypatch: pytest.MonkeyPatch) -> None:
    accounts = Accounts(
        users={"root": ("root",), "shop": ("auditors",), "carol": ()},
        roles={"auditors": (Permission.for_prefix(READ, "/payroll/"),)},
    )
    observed = ObservedAccounts(through="m1", accounts=accounts, is_enabled=True)
    monkeypatch.setattr("etcd_cluster.observe.findings.read_accounts", lambda *_: asyncio.sleep(0, observed))
    monkeypatch.setattr(
        "etcd_cluster.workflows.status.model.observe_with_clients", lambda *_: asyncio.sleep(0, confirmed()[0])
    )
    text = report({"clients": None}, authentication=True, users=(DesiredUser(name="shop", write=("/acme/",)),))
    assert not [word for word in ("shop", "acme", "carol", "auditors", "payroll") if word in text]
    assert "the permission to read text-" in text


def test_the_status_quotes_no_key_from_the_journal_of_an_unhealthy_member(report, monkeypatch) -> None:
    seen = changed(confirmed()[0], "m2", status=None, journal='error: cannot apply: key "/payroll/1"')
    monkeypatch.setattr("etcd_cluster.workflows.report.sections.observe_for_status", lambda *_: asyncio.sleep(0, seen))
    text = report({})
    assert "cannot apply" in text
    assert "payroll" not in text


def test_the_status_quotes_no_key_from_the_error_of_a_recent_crash(report, monkeypatch) -> None:
    seen = confirmed()[0]
    end = ProcessEnd(time=seen.clock, result="exit-code", status="2", error='panic: cannot apply: key "/payroll/1"')
    seen = copy_with(seen, inspections={"m2": Inspection(past=RecentPast(ends=(end,)))})
    monkeypatch.setattr("etcd_cluster.workflows.report.sections.observe_for_status", lambda *_: asyncio.sleep(0, seen))
    text = report({})
    assert "cannot apply" in text
    assert "payroll" not in text


def test_the_status_does_not_name_the_user_or_machine_that_has_locked_a_host(report, monkeypatch) -> None:
    monkeypatch.setattr("getpass.getuser", lambda: "carol")
    monkeypatch.setattr("socket.gethostname", lambda: "laptop.acme.example")
    seen = copy_with(confirmed()[0], inspections={"m2": Inspection(held=run_signature("converge", "acme/shop/eu"))})
    monkeypatch.setattr("etcd_cluster.workflows.report.sections.observe_for_status", lambda *_: asyncio.sleep(0, seen))
    text = report({})
    assert "locked by 'converge' of " in text
    assert not [word for word in ("carol", "laptop", "acme", "shop") if word in text]


def test_the_status_does_not_name_a_member_that_was_added_by_hand(report, monkeypatch) -> None:
    seen = confirmed()[0]
    added = copy_with(seen.member_list[0], id="f9", name="payroll-db", peer_url="https://192.0.2.9:2380")
    seen = seen.with_hosts(*(copy_with(host, entries=(*seen.member_list, added)) for host in seen.hosts))
    monkeypatch.setattr("etcd_cluster.workflows.report.sections.observe_for_status", lambda *_: asyncio.sleep(0, seen))
    assert "payroll" not in report({})


def test_the_status_has_only_the_known_cause_of_a_failed_backup(report, monkeypatch) -> None:
    reason = "Fatal: unable to open s3:https://vault.acme.example/payroll"
    failed = {"time": "1970-01-01T00:00:00Z", "ended": "failed", "reason": reason}
    backups = HostBackups.model_validate({"every": 1, "since": failed["time"], "backup": failed, "drill": failed})
    seen = confirmed()[0]
    seen = seen.with_hosts(*(copy_with(host, backups=backups) for host in seen.hosts))
    monkeypatch.setattr("etcd_cluster.workflows.report.sections.observe_for_status", lambda *_: asyncio.sleep(0, seen))
    text = report({})
    assert "failed" in text
    assert not [word for word in ("acme", "payroll") if word in text]
