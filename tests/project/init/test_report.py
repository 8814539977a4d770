"""What `init` prints in the end fits 100 columns, and ends with the next commands."""

from dataclasses import replace
from pathlib import Path

import pytest

from etcd_cluster.common.invocation import SUBJECT, Subject
from etcd_cluster.preflight.finding import Finding
from etcd_cluster.project.init.folder import ProjectFolder
from etcd_cluster.project.init.identities import OWN_KEYS
from etcd_cluster.project.init.proposal import StackProposal
from etcd_cluster.project.init.report import InitResult, result_json, result_text

ADVICE = f"install the package nftables, {'and then ' * 4}read 'etcd-cluster help preflight'"
SOURCE = {"url": "https://example.org/file?token=secret", "delivery": "push"}
RESULT = InitResult(
    stack="prod",
    is_selected=False,
    proposal=StackProposal(
        config={"release": SOURCE | {"version": "3.6.18"}, "backup": {"store": "s3:https://s3/b", "restic": SOURCE}},
        hosts={},
        keys=[OWN_KEYS],
        findings=[Finding(host=name, check="programs", level="error", found="no nft", fix=ADVICE) for name in "ab"],
    ),
    folder=ProjectFolder(
        stack_file=Path("Pulumi.prod.yaml"),
        project_files={},
        backend_url="postgres://me:password@db/states",
        needs_environment=False,
    ),
    needs_export=False,
    needs_install=True,
    missing_plugins=["tls"],
)
COMMANDS = [
    "pulumi install",
    "pulumi config set --secret --path etcd-cluster:backup.credentials --stack prod < FILE",
    "pulumi up --suppress-outputs --stack prod",
]


@pytest.fixture(autouse=True)
def _for_prod() -> None:
    SUBJECT.set(Subject(stack="prod"))


def test_each_advice_is_printed_once_and_its_command_stays_on_one_line() -> None:
    text = result_text(RESULT)
    assert max(map(len, text.splitlines())) <= 100
    assert "error    a, b: no nft.\n" in text
    assert text.count("'etcd-cluster help preflight'") == 1


def test_it_ends_with_all_that_is_left_to_do() -> None:
    assert result_text(RESULT).endswith(":\n  " + " &&\n  ".join(COMMANDS))
    assert result_json(RESULT)["next"] == COMMANDS
    assert RESULT.has_errors


def test_it_shows_no_secret_of_a_url() -> None:
    assert "token" not in result_text(RESULT)
    assert "password" not in result_text(RESULT)


def test_it_warns_that_the_stack_file_has_the_query_of_a_url_in_plain_text() -> None:
    assert "has the query of release.url and backup.restic.url in plain text" in " ".join(result_text(RESULT).split())
    config = {"release": {"version": "3.6.18", "url": "https://example.org/file"}}
    assert "plain text" not in result_text(replace(RESULT, proposal=replace(RESULT.proposal, config=config)))


def test_behind_a_proxy_it_prints_the_variable_that_pulumi_needs() -> None:
    behind_proxy = replace(RESULT, is_loopback_proxied=True)
    assert result_json(behind_proxy)["next"] == ["export no_grpc_proxy=127.0.0.1", *COMMANDS]
