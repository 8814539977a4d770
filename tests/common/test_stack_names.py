"""The names under which backends and people find a stack."""

import pytest

from etcd_cluster.common.invocation import command_line
from etcd_cluster.common.stack_names import backend_name, in_one_organization


@pytest.mark.parametrize(
    ("name", "full"),
    [("staging", "acme/etcd/staging"), ("trials/staging", "trials/etcd/staging"), ("a/b/staging", "a/b/staging")],
)
def test_pulumi_cloud_gets_the_full_name(name: str, full: str) -> None:
    assert backend_name(name, "acme/etcd/production") == full


@pytest.mark.parametrize("name", ["staging", "organization/other/staging"])
def test_a_self_managed_backend_gets_the_name_as_it_was_written(name: str) -> None:
    assert backend_name(name, "organization/etcd/production") == name


@pytest.mark.parametrize(
    ("stack", "typed"), [("acme/etcd/live", "acme/live"), ("organization/etcd/live", "live"), ("live", "live")]
)
def test_a_printed_command_selects_the_stack_whatever_the_default_organization_is(stack: str, typed: str) -> None:
    assert command_line("restore", stack).endswith(f" restore --stack {typed}")


@pytest.mark.parametrize(
    ("name", "other", "meant"),
    [
        ("staging", "acme/production", "acme/staging"),
        ("trials/staging", "acme/production", "trials/staging"),
        ("staging", "production", "staging"),
        ("staging", "outputs/production.json", "staging"),
        ("staging.json", "acme/production", "staging.json"),
        ("staging", "organization/etcd/production", "staging"),
    ],
)
def test_a_name_without_an_organization_gets_that_of_the_other_name(name: str, other: str, meant: str) -> None:
    assert in_one_organization(name, other) == (meant, other)
    assert in_one_organization(other, name) == (other, meant)
