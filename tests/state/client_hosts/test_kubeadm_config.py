"""The part `etcd` changes in kubeadm's ClusterConfiguration, and nothing else does."""

import json

import pytest

from etcd_cluster.etcd.kubeadm import FILE_FLAGS
from etcd_cluster.state.client_hosts.hosts import KubeadmConfig
from etcd_cluster.state.client_hosts.kubeadm_config import parse_kubeadm_config, with_external_etcd

URLS = ("https://192.0.2.1:2379", "https://[2001:db8::2]:2379")
BEFORE = "# für 東京\napiServer:\n  extraArgs: {etcd: 'yes', token: 0777}\n"
AFTER = "\n\n# stays\nkind:   ClusterConfiguration\n"


def parsed(text: str) -> KubeadmConfig:
    return parse_kubeadm_config(json.dumps({"metadata": {"uid": "u"}, "data": {"ClusterConfiguration": text}}))


@pytest.mark.parametrize(
    ("before", "etcd", "after"),
    [
        (BEFORE, "etcd:\n  local:\n    dataDir: /var/lib/etcd", AFTER),
        (BEFORE, "etcd:\n  local: {}\n  external:\n    endpoints:\n    - https://old", AFTER),
        (BEFORE, "etcd:\n  external:\n    caFile: >-\n      /old", AFTER),
        (BEFORE, "etcd: {}", ""),
        (BEFORE, "etcd:", AFTER),
        (BEFORE, "", ""),
        ('{"a": 1, ', '"etcd": {"local": {}}', ', "z": 2}'),
    ],
)
def test_the_text_around_etcd_stays(before: str, etcd: str, after: str) -> None:
    text = with_external_etcd(before + etcd + after, URLS, FILE_FLAGS)
    config = parsed(text)
    assert (config.is_local, config.endpoints, config.paths) == (False, URLS, FILE_FLAGS)
    assert text.startswith(before)
    assert text.endswith(after)
    assert "token" not in config.model_dump_json()


def test_endpoints_for_http_follow_and_unknown_keys_stay() -> None:
    text = with_external_etcd("etcd: {external: {httpEndpoints: [old], later: 1}}", URLS, FILE_FLAGS)
    assert parsed(text).http_endpoints == URLS
    assert "later: 1" in text


def test_a_text_whose_other_parts_need_etcd_is_not_changed() -> None:
    assert with_external_etcd("etcd: {local: {imageTag: &a x}}\ndns: {imageTag: *a}", URLS, FILE_FLAGS) is None


@pytest.mark.parametrize("text", ["", "[", "- a", "etcd: 1", "etcd: {external: {endpoints: 1}}"])
def test_an_invalid_text_is_a_problem(text: str) -> None:
    assert parsed(text).problem == "it has no valid ClusterConfiguration"


def test_the_error_of_curl_has_no_part_of_the_config_map() -> None:
    assert parse_kubeadm_config('{"data": "secretcurl: (28) timeout\n').problem == "curl: (28) timeout"
