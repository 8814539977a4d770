"""The rights of clients: their spellings, the warnings, and the examples of the manual."""

import re
from typing import Any

import pytest
import yaml

from etcd_cluster.config.parse import parse
from etcd_cluster.config.rules.accounts import access_warnings
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.state.accounts import READ_AND_WRITE, Permission, desired_permissions
from etcd_cluster.state.desired import DesiredUser
from tests.config.fixtures import HERE, FakeFiles, base


def spec_with(clients: dict[str, Any], **keys: Any) -> ClusterSpec:
    all_clients = {"apiserver": {"access": "all"}} | {name: {"access": one} for name, one in clients.items()}
    return parse(base() | {"authentication": True, "clients": all_clients} | keys, files=FakeFiles())


def test_other_spellings_mean_the_same() -> None:
    typed = spec_with({"a": " ALL ", "b": {"read": "/a/,b/", "write": " /c/"}}, authentication="Yes")
    assert typed == spec_with({"a": {"all": True}, "b": {"read": ["/a/,b/"], "write": ["/c/"]}})


def test_kubernetes_can_have_a_prefix_if_etcd_compacts() -> None:
    compaction = {"auto_compaction": {"mode": "periodic", "retention": "1h"}}
    assert not access_warnings(spec_with({"apiserver": {"write": ["/registry/"]}}, settings=compaction))


@pytest.mark.parametrize(
    ("clients", "warning"),
    [
        ({"a": {"write": ["/a"]}}, "the prefix /a does not end with /, so it also covers keys such as /a-other/"),
        ({"a": {"write": ["/a/"]}, "b": {"read": ["/a/b/"]}}, "/a/ of a overlaps the prefix /a/b/ of b"),
        ({"a": {"write": ["/a/"]}, "b": {"write": ["/a/"]}}, "/a/ of a overlaps the prefix /a/ of b"),
        ({"a": {"read": ["/"]}}, "/ of a overlaps the prefix /registry/ of apiserver"),
    ],
)
def test_a_prefix_that_opens_more_than_it_seems_gets_one_warning(clients: dict[str, Any], warning: str) -> None:
    [printed] = access_warnings(spec_with(clients))
    assert warning in printed


def test_a_run_without_authentication_says_what_that_costs() -> None:
    [printed] = access_warnings(spec_with({}, authentication=False))
    assert "lets every client read, write and delete all etcd keys" in printed


def test_a_client_without_access_gets_all_keys() -> None:
    spec = parse(base() | {"authentication": True, "clients": {"app": {}}}, files=FakeFiles())
    assert [spec.access_of(name).all for name in spec.certificates.client_names] == [True] * 3


def manual_examples() -> list[str]:
    return re.findall(r"```yaml\n(.*?)```", (HERE.parents[1] / "docs/access.md").read_text(), re.DOTALL)


def spec_of(example: str) -> ClusterSpec:
    keys = {key.partition(":")[2]: value for key, value in yaml.safe_load(example).items()}
    return parse(base() | keys, files=FakeFiles())


def test_the_examples_of_the_manual_are_accepted_without_a_warning() -> None:
    examples = [example for example in manual_examples() if example.startswith("  etcd-cluster:")]
    assert len(examples) >= 2
    for example in examples:
        assert access_warnings(spec_of(example)) == []


def test_the_apisix_entry_of_the_manual_gets_its_prefix_without_a_slash() -> None:
    """The manual tells the reader to put this entry in place of Patroni's, and to expect a warning."""
    [entry] = [example for example in manual_examples() if example.startswith("    apisix:")]
    [patroni] = [example for example in manual_examples() if "    patroni:" in example]
    spec = spec_of(re.sub(r"    patroni:.*\n", entry, patroni))
    assert list(spec.clients) == ["apisix"]
    client = spec.clients["apisix"]
    assert client.gateway
    assert client.access
    user = DesiredUser(name="apisix", read=client.access.read, write=client.access.write)
    assert desired_permissions(user) == [Permission(kind=READ_AND_WRITE, key="/apisix", end="/apisiy")]
    [warning] = access_warnings(spec)
    assert "the prefix /apisix does not end with /" in warning
