"""What Kubernetes needs from a cluster, and what people must do when it changes."""

from pathlib import Path

import yaml

from etcd_cluster.components.common import output_formats as outputs
from etcd_cluster.etcd.members import Member

PROJECT = Path(__file__).parents[2]
MEMBERS = [Member(name=f"m{number}", address=f"192.0.2.{number}") for number in (1, 2)]
FILES = Path(".clients/prod/apiserver")
SERVERS = "https://192.0.2.1:2379,https://192.0.2.2:2379"


def test_kubeadm_can_read_its_output_and_the_comments_name_every_place_of_the_members() -> None:
    output = outputs.kubeadm_external_etcd(MEMBERS, FILES)
    assert yaml.safe_load(output)["etcd"]["external"]["endpoints"] == SERVERS.split(",")
    comments = [line for line in output.splitlines() if line.startswith("#")]
    assert f"#   --etcd-servers={SERVERS}" in comments
    assert "#   kubectl --namespace kube-system edit configmap kubeadm-config" in comments


def test_an_output_names_every_file_on_control_plane_nodes_because_pulumi_prints_no_comments_of_yaml() -> None:
    external = yaml.safe_load(outputs.kubeadm_external_etcd(MEMBERS, FILES))["etcd"]["external"]
    places = outputs.control_plane(MEMBERS, FILES, "2027-01-01T10:00:00Z")
    assert places[external["caFile"]] == f"copy of {FILES}/ca.crt"
    assert places[external["certFile"]] == f"copy of {FILES}/client.crt, valid until 2027-01-01"
    assert places[external["keyFile"]].startswith(f"copy of {FILES}/client.key")
    assert places["/etc/kubernetes/manifests/kube-apiserver.yaml"] == f"--etcd-servers={SERVERS}"


def test_the_stacks_to_copy_set_the_progress_notifications_that_kubeadm_sets() -> None:
    for name in ("Pulumi.dev.yaml", "Pulumi.hosts.yaml", "examples/project/Pulumi.production.yaml"):
        settings = yaml.safe_load((PROJECT / name).read_text())["config"]["etcd-cluster:settings"]
        assert settings["watch_progress_notify_interval"] == "5s"
