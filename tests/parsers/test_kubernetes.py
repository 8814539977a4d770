"""No damaged Kubernetes object or manifest causes a traceback."""

import json

import pytest

from etcd_cluster.etcd.kubeadm import FILE_FLAGS, SERVERS
from etcd_cluster.keys import kubernetes
from etcd_cluster.state.client_hosts.kubeadm_config import parse_kubeadm_config, with_external_etcd
from etcd_cluster.state.client_hosts.manifest import ManifestError, paths_in_pod, with_flags
from etcd_cluster.state.keys import KeyValue
from tests.helpers.kubernetes_objects import built_in, custom, field
from tests.parsers.mutations import assert_no_traceback

pytestmark = pytest.mark.slow

URL = "https://192.0.2.1:2379"
JOB = built_in(
    "uid",
    "CronJob/nightly",
    metadata=field(17, field(1, "kubectl")),
    rest=field(2, field(8, 60)) + field(3, field(1, field(1, "Complete") + field(2, "True"))),
)
THING = json.loads(custom("uid", "Shop/a")) | {"spec": {"versions": [{"name": "v1"}]}, "status": {"phase": "Active"}}
MANIFEST = """\
spec:
  containers:
  - name: kube-apiserver
    command:
    - --etcd-cafile=/etc/kubernetes/pki/etcd/ca.crt
    - --etcd-servers=https://old
    volumeMounts:
    - {name: certs, mountPath: /etc/kubernetes/pki}
  volumes:
  - name: certs
    hostPath: {path: /etc/kubernetes/pki}
"""
CLUSTER_CONFIGURATION = """\
etcd:
  external:
    endpoints:
    - https://old
    httpEndpoints: [https://old]
    caFile: /ca.crt
kind: ClusterConfiguration
"""


def read_object(value: bytes) -> bool:
    stored = KeyValue(key=b"", value=value, mod_revision=1, lease=0)
    kubernetes.defined_versions(stored)
    kubernetes.is_terminating(stored)
    for key in (b"/registry/jobs/shop/a", b"/registry/example.org/things/shop/a"):
        parts = kubernetes.parse_object_key(key, [b"/registry/"])
        found = kubernetes.stored_object(parts, value, stored)
        for owner in found.metadata.owners:
            kubernetes.possible_owner_keys(owner, parts, [parts])
    return found.is_readable


def test_an_object_in_protobuf() -> None:
    assert_no_traceback(read_object, JOB, count=1000)


def test_an_object_in_json() -> None:
    assert_no_traceback(lambda text: read_object(text.encode()), json.dumps(THING, indent=1), count=1000)


def test_the_manifest_of_an_api_server() -> None:
    def edit(manifest: str) -> object:
        return with_flags(manifest, {SERVERS: URL, **FILE_FLAGS}) and paths_in_pod(manifest, {})

    assert_no_traceback(edit, MANIFEST, ManifestError)


def test_the_configuration_of_kubeadm() -> None:
    def edit(text: str) -> object:
        config = parse_kubeadm_config(json.dumps({"metadata": {"uid": "u"}, "data": {"ClusterConfiguration": text}}))
        return not config.problem and with_external_etcd(config.text, [URL], FILE_FLAGS)

    assert_no_traceback(edit, CLUSTER_CONFIGURATION)
