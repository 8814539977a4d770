"""The usual mistakes with `pulumi config set` get the commands that correct them."""

import pytest

from etcd_cluster.config.command_line import misplaced_key_warnings
from etcd_cluster.config.errors import InvalidConfigError
from etcd_cluster.config.parse import parse
from tests.config.fixtures import FakeFiles, base, changed


def error_of(change: dict, secrets=()) -> str:
    with pytest.raises(InvalidConfigError) as refused:
        parse(changed(base(), change), files=FakeFiles(), secrets=secrets)
    return str(refused.value)


@pytest.mark.parametrize(
    ("key", "value", "command"),
    [
        ("settings.log_level", "warn", "--path etcd-cluster:settings.log_level warn"),
        ("machine.protect_data", False, "--path etcd-cluster:machine.protect_data false"),
        ("client_networks[0]", "10.0.0.0/8", "--path 'etcd-cluster:client_networks[0]' 10.0.0.0/8"),
        ("members.m1.proxy_command", "nc $h", "--path etcd-cluster:members.m1.proxy_command 'nc $h'"),
        ("release.url", "https://mirror/etcd?HUSH", "--path etcd-cluster:release.url"),
        ("ssh.private_key", "HUSH", "--secret --path etcd-cluster:ssh.private_key"),
        ("clients.app.password", "HUSH", "--secret --path etcd-cluster:clients.app.password"),
        ("backup.store", "s3:HUSH", "--path etcd-cluster:backup.store"),
    ],
)
def test_a_key_that_was_set_without_path_gets_two_commands(key: str, value: object, command: str) -> None:
    title, _, problem, _, lead, remove, write = map(str.strip, error_of({key: value}).splitlines())
    assert title.endswith("has 1 error:")
    assert problem.startswith("was set without --path")
    assert lead == "In the project directory, run:"
    assert remove.replace("'", "") == f"pulumi config rm etcd-cluster:{key} &&"
    assert write == f"pulumi config set {command}"


def test_an_encrypted_value_is_not_printed() -> None:
    assert "HUSH" not in error_of({"release.url": "HUSH"}, secrets=["release.url"])


@pytest.mark.parametrize(
    ("change", "fix"),
    [
        ({"etcd-cluster": {"probe": False}}, "Write a colon after the namespace"),
        ({"probe=false": ""}, "write a space between the key and its value"),
        ({"members": {"db1": {"example": {"org": {"rebuild": 1}}}}}, "put the whole name in brackets and quotes"),
        ({"machine": {"user": 1000}}, "add `--type string`"),
    ],
)
def test_other_mistakes_are_explained(change: dict, fix: str) -> None:
    assert fix in error_of(change)


def test_a_key_in_another_namespace_gets_a_warning_unless_a_program_may_own_it() -> None:
    ignored = ["etcd-cluster:settings", "shop:name", "shop:image", "aws:region", "other:settings", "etcd:url"]
    misplaced = ["etcd:name", "etcd_cluster:probe", "shop:settings.quota"]
    warnings = list(misplaced_key_warnings([*ignored, *misplaced], project="shop"))
    assert [warning.split()[2] for warning in warnings] == misplaced
    assert warnings[0].endswith("Did you mean etcd-cluster:name?")
