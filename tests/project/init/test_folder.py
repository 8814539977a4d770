"""`init` overwrites nothing, and writes everything or nothing."""

import os
import subprocess
import sysconfig
from pathlib import Path

import pytest
import yaml

from etcd_cluster.advice.errors import OperationError, RefusalError
from etcd_cluster.config.json_schema import SCHEMA_FILE
from etcd_cluster.project.init import backend, installation
from etcd_cluster.project.init.backend import NewStack
from etcd_cluster.project.init.folder import plan_folder, write_folder
from etcd_cluster.project.init.private_releases import with_copied_releases
from etcd_cluster.project.init.stack_file import cluster_name, stack_text
from etcd_cluster.project.own_package import WHEEL
from etcd_cluster.version import VERSION
from tests.cli.calls import answer_of, options_of

PULUMI = """#!/bin/sh
echo "$*" >>"$0.log"
case "$*" in
  *"${FAILS:-never}"*) echo no >&2; exit 1;;
  whoami*) echo '{"url": "s3://states"}';;
esac
"""


@pytest.fixture(autouse=True)
def calls(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The log of a pulumi that fails if its arguments have the word FAILS."""
    pulumi = tmp_path / "pulumi"
    pulumi.write_text(PULUMI)
    pulumi.chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    return tmp_path / "pulumi.log"


def write(stack: str) -> None:
    write_folder(plan_folder(stack), "config: {}\n", NewStack(stack, "typed words"), {"ssh.private_key": "KEY"})


@pytest.mark.slow
def test_a_new_project_has_its_own_copy_of_this_program_without_a_download(calls: Path) -> None:
    write("prod")
    names = [".gitignore", ".venv", "Pulumi.prod.yaml", "Pulumi.yaml", "__main__.py", SCHEMA_FILE, "requirements.txt"]
    assert sorted(os.listdir()) == [*names, "wheels"]
    [link] = Path(".venv").rglob(installation.LINK)
    assert sysconfig.get_path("purelib") in link.read_text()
    assert installation.has_package(Path(".venv"))
    assert Path(Path("requirements.txt").read_text().splitlines()[0]) == WHEEL
    assert "# Create a cluster" in subprocess.check_output([".venv/bin/etcd-cluster", "help", "create"], text=True)
    listed = subprocess.check_output([".venv/bin/pip", "freeze", "--local"], text=True)
    assert listed == f"etcd-cluster=={VERSION}\n"
    assert "KEY" not in calls.read_text()


@pytest.mark.parametrize(("fails", "is_removed"), [("stack init", False), ("config set", True)])
def test_after_an_error_of_pulumi_nothing_is_left(calls: Path, monkeypatch, fails: str, is_removed: bool) -> None:
    monkeypatch.setenv("FAILS", fails)
    with pytest.raises(OperationError, match="nothing was written: no"):
        write("prod")
    assert os.listdir() == []
    assert ("stack rm" in calls.read_text()) == is_removed
    assert calls.read_text().splitlines()[-1].startswith("logout ")


@pytest.mark.needs("ssh")
def test_an_existing_project_gets_only_the_stack_and_only_once() -> None:
    Path("Pulumi.yaml").write_text("name: own\nstackConfigDir: stacks\nbackend: {url: 'file://.'}\n")
    write("prod")
    assert sorted(map(str, Path().rglob("*.yaml"))) == ["Pulumi.yaml", "stacks/Pulumi.prod.yaml"]
    assert Path("stacks", SCHEMA_FILE).exists()
    assert plan_folder("second").new_names == ["stacks/Pulumi.second.yaml"]
    with pytest.raises(RefusalError, match=r"has a stack prod already: stacks/Pulumi\.prod\.yaml"):
        answer_of("init", "--stack", "prod", "db1")


def test_files_of_the_user_stay() -> None:
    Path(".gitignore").write_text("own\n")
    Path(".venv").mkdir()
    assert plan_folder("prod").new_names == [
        "Pulumi.prod.yaml",
        "__main__.py",
        "requirements.txt",
        "Pulumi.yaml",
        str(WHEEL),
        SCHEMA_FILE,
    ]
    Path("__main__.py").write_text("own\n")
    with pytest.raises(RefusalError, match=r"has __main__\.py"):
        plan_folder("prod")


def test_a_user_without_a_login_is_logged_in_without_a_question_to_pulumi_cloud(calls: Path) -> None:
    write("prod")
    assert "backend" not in yaml.safe_load(Path("Pulumi.yaml").read_text())
    assert calls.read_text().startswith("login file://~?metadata=skip")


def test_an_encrypted_login_stays(tmp_path: Path, calls: Path) -> None:
    (tmp_path / ".pulumi").mkdir()
    (tmp_path / ".pulumi/credentials.json").write_text('{"$pulumiSecureStore": 1}')
    assert plan_folder("prod").backend_url == "s3://states"
    write("prod")
    assert "login" not in calls.read_text()


def test_only_a_release_in_the_home_of_the_user_is_copied_and_never_over_another_one(tmp_path: Path) -> None:
    (tmp_path / "e.tar.gz").write_text("etcd")
    config = {"release": {"archive": str(tmp_path / "e.tar.gz")}, "backup": {"restic": {"archive": "/srv/r.bz2"}}}
    copy = Path("releases/e.tar.gz")
    assert with_copied_releases(config) == (config | {"release": {"archive": str(copy)}}, {copy: b"etcd"})
    copy.parent.mkdir()
    copy.write_text("another")
    assert with_copied_releases(config) == (config, {})


@pytest.mark.needs("ssh")
def test_without_a_terminal_the_passphrase_must_be_set_before_any_login(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("PULUMI_CONFIG_PASSPHRASE")
    with pytest.raises(RefusalError, match="Set PULUMI_CONFIG_PASSPHRASE"):
        answer_of("init", "db1")
    assert not backend.needs_passphrase("https://app.pulumi.com/alice")


@pytest.mark.parametrize(("stack", "name"), [("acme/Prod_EU.1", "prod-eu-1"), ("2026", "etcd-2026")])
def test_the_cluster_is_named_after_its_stack(stack: str, name: str) -> None:
    assert cluster_name(stack) == name


def test_texts_of_hosts_and_users_stay_texts() -> None:
    config = {"members": {"no": {"address": "1:2:3:4:5:6:7:8"}}, "backup": {"store": "/a#b"}}
    assert yaml.safe_load(stack_text(config))["config"] == {f"etcd-cluster:{key}": config[key] for key in config}


def test_the_secrets_provider_decides_whether_a_passphrase_is_needed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("PULUMI_CONFIG_PASSPHRASE")
    assert not backend.needs_passphrase("file://~", "hashivault://etcd")
    for url, provider in (("https://app.pulumi.com/alice", "passphrase"), ("file://~", "default")):
        with pytest.raises(RefusalError, match="needs a passphrase"):
            backend.needs_passphrase(url, provider)


@pytest.mark.parametrize("variable", ["PULUMI_CONFIG_PASSPHRASE", "PULUMI_CONFIG_PASSPHRASE_FILE"])
def test_an_empty_passphrase_is_refused(monkeypatch: pytest.MonkeyPatch, variable: str) -> None:
    Path("empty").write_text("\n")
    monkeypatch.delenv("PULUMI_CONFIG_PASSPHRASE")
    monkeypatch.setenv(variable, "empty" if variable.endswith("FILE") else "")
    for provider in (None, "passphrase"):
        with pytest.raises(RefusalError, match=f"the passphrase in {variable} is empty"):
            backend.needs_passphrase("file://~", provider)
    assert not backend.needs_passphrase("file://~", "hashivault://etcd")
    monkeypatch.setenv("PULUMI_CONFIG_PASSPHRASE", "some words")  # Pulumi prefers it to the file
    assert not backend.needs_passphrase("file://~")


def test_pulumi_gets_the_secrets_provider_with_the_case_of_its_key(calls: Path) -> None:
    request = options_of("init", "db1", "--secrets-provider", " HashiVault://Etcd ")
    NewStack("prod", secrets_provider=request.secrets_provider).create()
    assert "stack init prod --secrets-provider hashivault://Etcd " in calls.read_text()


@pytest.mark.parametrize("typed", ["", "vault://etcd", "hashivault://", "awskms"])
def test_an_unknown_secrets_provider_is_refused_with_the_valid_ones(typed: str, capsys) -> None:
    with pytest.raises(SystemExit, match="2"):
        options_of("init", "db1", "--secrets-provider", typed)
    assert "hashivault://KEY" in capsys.readouterr().err
