"""The page with which a backup can be restored without this program."""

import re
import subprocess
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from etcd_cluster.components.members import recovery_sheet
from etcd_cluster.config.parse import parse
from tests.components.stacks import RELEASE, existing, host_key
from tests.config.fixtures import FakeFiles

RESTIC = {"url": "https://example.org/restic.bz2", "sha256": "ab" * 32}
S3 = {"store": "s3:https://s3.example.org:9000/backups", "credentials": "ID:SECRET", "restic": RESTIC}
KEY = "\n".join(
    [
        "-----BEGIN OPENSSH PRIVATE KEY-----",
        "b3BlbnNzaC1rZXktdjEAAAAABG5vbmUAAAAEbm9uZQ==",
        "-----END OPENSSH PRIVATE KEY-----",
    ]
)
SFTP = {"store": "sftp:backup@store:2222:/data", "credentials": KEY, "host_key": host_key(9), "restic": RESTIC}


def page(backup: dict[str, Any]) -> str:
    raw = {"name": "prod", "release": RELEASE, "members": existing("m1"), "backup": backup}
    spec = parse(raw, secrets=["backup"], files=FakeFiles())
    assert spec.backup is not None
    return recovery_sheet.page_text(spec, spec.backup, "production", "pa55")


@pytest.mark.parametrize("backup", [S3, SFTP], ids=["S3", "SFTP"])
def test_the_page_has_all_that_restic_needs(backup: dict[str, Any]) -> None:
    text = page(backup)
    assert "The password of the backups:\n```\npa55\n```" in text
    # Without --path, the latest snapshot in the store can be the result of a drill.
    assert "--host prod --path /opt/etcd/backup/snapshot latest /opt/etcd/backup/snapshot/etcd.db >etcd.db" in text
    assert "Use etcd 3.6." in text


def test_the_page_has_the_login_to_the_store() -> None:
    assert "export AWS_ACCESS_KEY_ID=ID AWS_SECRET_ACCESS_KEY=SECRET" in page(S3)
    assert KEY in page(SFTP)
    assert "-r sftp://backup@store:2222//data " in page(SFTP)


def test_the_commands_on_the_page_pass_each_character_of_a_secret_and_a_path() -> None:
    [export] = re.findall("^export .*", page(S3 | {"credentials": "I'D:a'b$c\\d"}), re.MULTILINE)
    [command, _] = re.findall("^restic -r .*", page({"store": "/srv/it's$here", "restic": RESTIC}), re.MULTILINE)
    script = f'restic() {{ echo "$2"; }}\n{export}\nprintenv AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY\n{command}'
    printed = subprocess.run(["bash", "-c", script], capture_output=True, text=True).stdout
    assert printed.splitlines() == ["I'D", "a'b$c\\d", "/srv/it's$here"]


@pytest.mark.parametrize("previous", ["| password of the backups | `{}` |\n", "```\n{}\n```\n"], ids=["0.2.0", "now"])
def test_only_a_page_with_another_password_is_kept_under_a_dated_name(tmp_path, monkeypatch, previous) -> None:
    monkeypatch.chdir(tmp_path)
    folder = tmp_path / ".recovery/prod"
    recovery_sheet.write_page(Path(".recovery/prod"), previous.format("first"), "first")
    recovery_sheet.write_page(Path(".recovery/prod"), previous.format("first") + "another member", "first")
    assert [path.name for path in folder.iterdir()] == ["recovery.md"]
    for password in ("second", "third"):
        recovery_sheet.write_page(Path(".recovery/prod"), previous.format(password), password)
    kept = [path.read_text() for path in sorted(folder.glob("recovery-2*.md"))]
    assert kept == [previous.format("first") + "another member", previous.format("second")]
    assert (folder / "recovery.md").read_text() == previous.format("third")


def test_the_page_has_region_bucket_lookup_and_proxy() -> None:
    text = page(S3 | {"region": "eu-1", "bucket_lookup": "dns", "proxy": "http://proxy:3128"})
    assert text.count("restic -o s3.region=eu-1 -o s3.bucket-lookup=dns -r ") == 2
    assert "export HTTPS_PROXY=http://proxy:3128 HTTP_PROXY=http://proxy:3128\n" in text


def test_the_page_has_both_places_of_a_path_that_an_earlier_release_read_as_a_url() -> None:
    text = page(SFTP | {"store": "sftp:backup@store:/data#1"})
    assert "restic -r sftp://backup@store//data%231 snapshots" in text
    assert "still at their former place: `-r 'sftp://backup@store//data#1'`" in text
    assert "former place" not in page(SFTP)


def test_the_page_of_a_cluster_in_a_program_names_it_and_its_arguments() -> None:
    raw = {"name": "events", "release": RELEASE, "members": existing("m1"), "backup": S3}
    spec = replace(parse(raw, secrets=["backup"], files=FakeFiles()), by_name=True, from_arguments=True)
    text = recovery_sheet.page_text(spec, spec.backup, "production", "pa55")
    assert "`etcd-cluster restore --cluster events --stack production`" in text
    assert "pulumi config set" not in text
    assert "`etcd-cluster restore --stack production`" in page(S3)


def test_the_page_of_the_previous_store_is_kept(tmp_path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)
    folder = Path(".recovery/prod")
    for backup in (S3, S3 | {"credentials": "ID:NEW"}, SFTP):
        recovery_sheet.write_page(folder, page(backup), "pa55")
    assert [path.read_text() for path in folder.glob("recovery-2*.md")] == [page(S3 | {"credentials": "ID:NEW"})]
    assert (folder / "recovery.md").read_text() == page(SFTP)
