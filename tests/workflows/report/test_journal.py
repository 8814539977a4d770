"""A report keeps what helps of a journal, and no etcd key, value or user name."""

import json
from pathlib import Path

import pytest

from etcd_cluster.etcd.settings import Settings
from etcd_cluster.workflows.report.journal import harmless_journal
from tests.engine.conftest import VERSION
from tests.engine.helpers.releases import FIRST, LAST
from tests.etcd.tls_member import running

PREFIX = "2026-12-22T10:00:00+0100 db1 etcd[12]: "
REQUESTS = (
    "put /registry/secrets/acme/1 acme-value",
    "put acme-key acme-value --lease 0",
    "get /registry/secrets/acme/ --prefix",
    "del /registry/secrets/acme/1",
    "get acme-key --rev 99",
    "user add acme-user:acme-password",
    "role add acme-role",
    "role grant-permission acme-role read /acme/",
    "user grant-role acme-user acme-role",
    "user grant-role acme-nobody acme-none",
    "user add root:acme-root",
    "user grant-role root root",
    "auth enable",
    "--user acme-user:acme-password put /acme/denied acme-value",
    "--user acme-user:acme-wrong get /acme/",
    "--user acme-nobody:acme-wrong get /acme/",
    "--user root:acme-root user delete acme-user",
    "get acme-key",
)


@pytest.mark.engine
@pytest.mark.parametrize("level", ["debug", "info", "warn", "error"])
@pytest.mark.parametrize("version", [FIRST, VERSION, LAST])
def test_a_real_journal_keeps_no_key_value_or_user(version: str, level: str, tmp_path: Path) -> None:
    all_are_slow = f"{'experimental-' * (version == FIRST)}warning-apply-duration: 1\nbcrypt-cost: 4\n"
    with running(version, Settings(log_level=level), tmp_path, further_lines=all_are_slow) as member:
        answers = [member.etcdctl(*request.split()).stderr for request in REQUESTS]
    assert any("permission denied" in answer for answer in answers)
    journal = "".join(f"{PREFIX}{line}\n" for line in (tmp_path / "log").read_text().splitlines())
    reduced = harmless_journal(journal)
    assert ("acme" in journal) == ("apply request took too long" in reduced) == (level != "error")
    assert "acme" not in reduced


def fields(**values: object) -> str:
    return json.dumps({"level": "warn", **values}, separators=(",", ":"))


@pytest.mark.parametrize(
    "line",
    [
        fields(msg="trace[1] range", detail="{range_begin:/acme; range_end:; }", steps=["acme"]),
        fields(msg='Putting key "acme"'),
        fields(msg="a field of a later release", anything={"name": "acme"}),
        fields(msg="failed", error="100: Key not found (/acme) [7]"),
        fields(msg="long", request="key:/acme")[:-3],
        'acme/1\\" value_size:12 >"}',
        "panic: key 'acme' is damaged",
    ],
)
def test_what_is_not_known_is_left_out(line: str) -> None:
    assert "acme" not in harmless_journal(f"{PREFIX}{line}\n{line}")


@pytest.mark.parametrize(
    "line",
    [
        fields(msg="failed", error="open /opt/etcd/data/member/snap/db: permission denied", took="1s", index=7),
        fields(error='tls: "192.0.2.1" does not match', **{"remote-addr": "192.0.2.1:5", "local-member-id": "a1"}),
        fields(error='Get "https://192.0.2.1:2380": dial tcp: i/o timeout'),
        "etcd.service: Main process exited, code=exited, status=1/FAILURE",
        "etcd.service: Failed with result 'exit-code'.",
        "panic: runtime error: index out of range [3]",
        "\tgo.etcd.io/bbolt@v1.4.0/db.go:1203 +0x1c",
    ],
)
def test_what_explains_a_fault_is_kept(line: str) -> None:
    assert harmless_journal(PREFIX + line) == PREFIX + line
