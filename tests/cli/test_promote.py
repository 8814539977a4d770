"""The command `promote` on a configuration file, with the outputs of the other stack in a file."""

import hashlib
import json
from pathlib import Path
from typing import Any

import pytest
import yaml

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.config.parse import decode_config
from etcd_cluster.stack import export
from etcd_cluster.workflows import promote
from tests.cli.calls import answer_of
from tests.stack.two_clusters import stack as exported

OLD, NEW = "ab" * 32, "cd" * 32
RUNS = {
    "release": f"3.6.17-{hashlib.sha256(NEW.encode()).hexdigest()[:8]}",
    "release.sha256": NEW,
    "settings.metrics": "extensive",
}
RELEASE = f"{{version: 3.6.16, url: 'https://mirror/3.6.16/etcd.tar.gz', sha256: {OLD}}}"


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A project with the outputs of staging. Instead of `pulumi config`, the file itself is read."""
    (tmp_path / "Pulumi.yaml").write_text("name: etcd\n")
    history = {key: {"2026-12-01T08:00:00Z": value} for key, value in RUNS.items()}
    (tmp_path / "staging.json").write_text(json.dumps({"healthy_since": history}))
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(promote, "read_without_secrets", lambda stack: readable(tmp_path / f"Pulumi.{stack}.yaml"))
    monkeypatch.setattr(export, "export_stack", lambda *_, **__: exported())
    return tmp_path


def readable(path: Path) -> Any:
    """What `pulumi config` prints without --show-secrets: no key that has a secret anywhere."""
    written = yaml.safe_load(path.read_text())["config"]
    return decode_config(
        {key.partition(":")[2]: json.dumps(value) for key, value in written.items() if "secure" not in str(value)}
    )


def promoted(project: Path, text: str, *options: str) -> str:
    (project / "Pulumi.production.yaml").write_text(text)
    answer_of("promote", "--from", "staging.json", "--to", "production", *options)
    return (project / "Pulumi.production.yaml").read_text()


def test_release_and_settings_become_those_of_the_other_stack(project: Path) -> None:
    text = f"config:\n  etcd-cluster:release: {RELEASE}\n  etcd-cluster:settings:\n    metrics: basic # few\n"
    new = text.replace("3.6.16", "3.6.17").replace(OLD, NEW).replace("basic", "extensive")
    assert promoted(project, text) == new
    assert promoted(project, new) == new


def test_an_exception_for_the_url_copies_a_new_version_but_no_other_files_of_the_same_one(project: Path) -> None:
    text = f"config:\n  etcd-cluster:release: {RELEASE}\n  etcd-cluster:settings: {{metrics: extensive}}\n"
    text += "  etcd-cluster:promotion: {from: staging.json, except: [release.url]}\n"
    own_files = text.replace("3.6.16", "3.6.17")
    assert promoted(project, text) == own_files.replace(OLD, NEW)
    assert promoted(project, own_files) == own_files


@pytest.mark.parametrize(
    ("release", "place"),
    [("{secure: v1:abc}", "release"), ("{version: 3.6.16, url: {secure: v1:abc}}", "release.url")],
)
def test_an_encrypted_release_stays_and_the_settings_change(
    project: Path, capsys: pytest.CaptureFixture[str], release: str, place: str
) -> None:
    text = f"config:\n  etcd-cluster:release: {release}\n  etcd-cluster:settings: {{metrics: basic}}\n"
    assert promoted(project, text) == text.replace("basic", "extensive")
    assert f"Pulumi.production.yaml: {place} is encrypted, so release was not changed" in capsys.readouterr().err


@pytest.mark.parametrize(("quota", "warns"), [("8GiB", True), ("1GiB", False)])
def test_a_lower_quota_has_a_warning(
    project: Path, capsys: pytest.CaptureFixture[str], quota: str, warns: bool
) -> None:
    promoted(project, f"config:\n  etcd-cluster:release: {RELEASE}\n  etcd-cluster:settings:\n    quota: {quota}\n")
    assert (f"lowers settings.quota from {quota} to 2GiB" in capsys.readouterr().err) == warns


def test_an_encrypted_image_stays(project: Path, capsys: pytest.CaptureFixture[str]) -> None:
    text = f"config:\n  etcd-cluster:release: {RELEASE}\n  etcd-cluster:image: {{source: {{secure: v1:abc}}}}\n"
    assert "{source: {secure: v1:abc}}" in promoted(project, text, "--image")
    assert "image.source is encrypted, so image was not changed" in capsys.readouterr().err


def test_a_key_that_was_not_copied_is_not_refused(
    project: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    own = {"healthy_since": {"release": {"2026-12-01T08:00:00Z": "3.6.16-aaaaaaaa"}}}
    monkeypatch.setattr(export, "export_stack", lambda *_, **__: exported(**own))
    promotion = "etcd-cluster:promotion: {from: staging.json, healthy_for: 9999d}"
    promoted(project, f"config:\n  etcd-cluster:release: {{secure: v1:abc}}\n  {promotion}\n")
    printed = capsys.readouterr().err
    assert "production refuses this change for now. settings.metrics: default (basic) -> extensive" in printed
    assert "release: 3.6.16 -> 3.6.17" not in printed


@pytest.mark.usefixtures("project")
def test_a_stack_without_a_file_is_named() -> None:
    with pytest.raises(
        OperationError, match=r"Pulumi.prodution.yaml does not exist.\nCorrect --to, or create the stack"
    ):
        answer_of("promote", "--from", "staging.json", "--to", "prodution")


def test_the_difference_shows_no_encrypted_value_beside_a_change(project: Path) -> None:
    text = (
        f"config:\n  etcd-cluster:release: {RELEASE}\n  etcd-cluster:ssh:\n    private_key: {{secure: v1:AAA=:BBB}}\n"
    )
    (project / "Pulumi.production.yaml").write_text(text)
    printed = answer_of("promote", "--from", "staging.json", "--to", "production").text
    assert "private_key: {secure: [secret]}" in printed


def test_the_printed_preview_keeps_the_organization(project: Path, capsys: pytest.CaptureFixture[str]) -> None:
    (project / "Pulumi.production.yaml").write_text(f"config:\n  etcd-cluster:release: {RELEASE}\n")
    (project / "Pulumi.acme").mkdir()  # for the stand-in of `pulumi config`
    (project / "Pulumi.acme/production.yaml").symlink_to(project / "Pulumi.production.yaml")
    answer_of("promote", "--from", "staging.json", "--to", "acme/production")
    assert "pulumi preview --stack acme/production" in capsys.readouterr().err
