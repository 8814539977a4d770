"""The hosts of clients in a walk: two API servers and a plain client, and what their scripts do."""

import base64
import hashlib
import json
import re
from dataclasses import dataclass

from etcd_cluster.advice.errors import ScriptError
from etcd_cluster.etcd import kubeadm
from etcd_cluster.ssh.script import CHANGED, Script
from tests.walk.certificates import CLOCK
from tests.walk.configuration import address, member_at
from tests.walk.connections import can_connect, is_allowed, reconnect, works
from tests.walk.world import Cluster, Node, World

READING = {
    "client_hosts_observe",
    "client_hosts_try",
    "client_hosts_names",
    "client_hosts_log",
    "client_hosts_password",
}
MANIFEST = """\
spec:
  containers:
  - command:
    - kube-apiserver
    - --etcd-cafile=/etc/kubernetes/pki/etcd/ca.crt
    - --etcd-certfile=/etc/kubernetes/pki/apiserver-etcd-client.crt
    - --etcd-keyfile=/etc/kubernetes/pki/apiserver-etcd-client.key
    - --etcd-servers={}
    name: kube-apiserver
    volumeMounts:
    - mountPath: /etc/kubernetes/pki
      name: k8s-certs
  volumes:
  - hostPath:
      path: /etc/kubernetes/pki
    name: k8s-certs
"""
CLUSTER_CONFIGURATION = """\
etcd:
  external:
    caFile: /etc/kubernetes/pki/etcd/ca.crt
    certFile: /etc/kubernetes/pki/apiserver-etcd-client.crt
    endpoints: {}
    keyFile: /etc/kubernetes/pki/apiserver-etcd-client.key
kind: ClusterConfiguration
"""


def url(member: str, key: int = 1) -> str:
    return f"https://{address(member, key)}:2379"


def host_of(name: str) -> str:
    """The host in `apiserver on cp1`; empty for a member."""
    return name.partition(" on ")[2]


def members_in(world: World, text: str) -> tuple[str, ...]:
    """Return the members whose present hosts have an endpoint in the text."""
    return tuple(name for name, one in world.machines.items() if url(name, one.key) in text or f"//{name}." in text)


def endpoints(world: World, node: Node) -> tuple[str, ...]:
    return members_in(world, node.manifest or node.files.get("endpoints", ""))


def start(world: World, node: Node) -> None:
    """A new process reads the authorities and the endpoints. It reads its certificate for each connection."""
    node.loaded = node.files.get("ca.crt", ""), endpoints(world, node)
    node.names = tuple(re.findall(r"//(m\d\.\w+)", node.manifest or node.files.get("endpoints", "")))
    node.process, node.connections = node.process + 1, {}
    reconnect(world)


def kubeadm_init(world: World) -> None:
    """Each control plane node that has its files gets an API server."""
    for name, node in world.nodes.items():
        if name.startswith("cp") and node.files and not node.manifest and name in world.configuration.clients:
            urls = [url(member.name, member.key) for member in world.configuration.members]
            node.manifest = MANIFEST.format(",".join(urls))
            start(world, node)
            if world.serving and not kubeadm_config(world):
                write_kubeadm_config(world, CLUSTER_CONFIGURATION.format(urls))


def kubeadm_config(world: World, member: str = "") -> str:
    return world.machines[member or world.serving[0]].data.kubeadm_config


def write_kubeadm_config(world: World, text: str, member: str = "") -> None:
    for name in world.cluster_of(member or world.serving[0]).joined:
        world.machines[name].data = world.machines[name].data._replace(kubeadm_config=text)


def working(world: World) -> list[str]:
    return [name for name, node in world.nodes.items() if works(world, name)]


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()


def _encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


@dataclass
class ClientShell:
    """One script on the host of a client. It fails the walk if it harms the client."""

    world: World
    name: str
    script: Script
    unreachable: set[str]  # the hosts that this run cannot log in to

    @property
    def host(self) -> str:
        return host_of(self.name)

    @property
    def node(self) -> Node:
        return self.world.nodes[self.host]

    def __getitem__(self, variable: str) -> str:
        return self.script.values[variable]

    def run(self) -> str:
        try:
            return getattr(self, self.script.name.removeprefix("client_hosts"))() or ""
        finally:
            reconnect(self.world)

    def _observe(self) -> str:
        node = self.node
        lines = [f"clock {int(CLOCK)}", f"record {_encoded(node.record)}"]
        for name, text in node.files.items():
            lines.append(f"file {name} {_digest(text)} {'600' if name in {'client.key', 'password'} else '644'} 0 root")
        for word, name in {"authorities": "ca.crt", "endpoints": "endpoints"}.items():
            lines.append(f"{word} {_encoded(node.files.get(name, ''))}")
        if certificate := node.files.get("client.crt"):
            lines.append(f"certificate {_encoded(certificate)}")
        lines += ["failed yes"] * node.has_failed_check
        lines += ["pending yes"] * (node.previous is not None) + ["reload yes"] * node.needs_reload
        if node.manifest:
            answer = "ok" if works(self.world, self.host) else "[-]etcd failed"
            if answer == "ok" and node.slow_answers:
                node.slow_answers -= 1
                answer = "[-]informer-sync failed"
            lines += [f"manifest {_encoded(node.manifest)}", "kubelet yes", f"readyz {_encoded(answer)}"]
            flags = "\0".join(word for word in node.manifest.split() if word.startswith("--"))
            lines.append("stopped yes" if node.is_stopped else f"process {node.process} {_encoded(flags)}")
            lines += [f"real {kubeadm.PKI}{below} {node.pki}{below}" for below in ("", "/etcd")]
            if answer == "ok":
                lines.append(f"kubeadm_config {_encoded(self._config_map())}")
        lines += [f"copy {kubeadm.MANIFEST}.bak"] * node.has_copy
        return "\n".join(lines)

    @property
    def member(self) -> str:
        """The one that answers the API server."""
        return next(filter(self.world.has_quorum, self.node.loaded[1]))

    def _config_map(self) -> str:
        text = kubeadm_config(self.world, self.member)
        config_map = {"metadata": {"uid": "u", "resourceVersion": "1"}, "data": {"ClusterConfiguration": text}}
        return json.dumps(config_map if text else {"code": 404})

    def _kubeadm_config(self) -> str:
        text = json.loads(self["PATCH"])["data"]["ClusterConfiguration"]
        voters = self.world.cluster_of(self.member).voters
        assert {*members_in(self.world, text)} <= {*voters}, "kubeadm-config has got an endpoint that is of no voter"
        write_kubeadm_config(self.world, text, self.member)
        return self._config_map()

    def _password(self) -> str:
        return self.node.files.get("password", "")

    def _log(self) -> str:
        return f"kube-apiserver: the log of process {self.node.process}"

    def _try(self) -> str:
        members = members_in(self.world, self["URLS"])
        is_ok = any(can_connect(self.world, self.host, one, self["CA"], self["CERTIFICATE"]) for one in members)
        return "ok" if is_ok else "refused"

    def _names(self) -> str:
        return "\n".join(f"{name} {'open' if self._is_open(name) else 'closed'} " for name in self["NAMES"].split())

    def _is_open(self, name: str) -> bool:
        if not name[0].isdecimal():
            return self.node.has_dns
        member = member_at(name)
        is_there = self.world.address(member) == name and bool(self.world.machines[member].running)
        return is_there and is_allowed(self.world, self.host, member)

    def _result(self) -> None:
        self.node.has_failed_check = bool(self["FAILED"])

    def _write(self) -> None:
        node, known = self.node, endpoints(self.world, self.node)
        if self["OLD_MANIFEST"] and node.is_stopped:
            raise ScriptError(self.name, self.script.name, CHANGED, f"{kubeadm.MANIFEST} has changed")
        if self["NEW_MANIFEST"] or self["RELOAD"] == "restart":
            self._require_other_api_server()
        texts = {line.split()[0]: self[f"TEXT_{index}"] for index, line in enumerate(self["WRITE"].splitlines())}
        files, manifest, record = node.previous or (node.files, node.manifest, node.record)
        node.previous = {name: texts[name] for name in self["MISSING"].split()} | files, manifest, record
        removed = [line.split()[0] for line in self["REMOVE"].splitlines()]
        node.files = {name: text for name, text in (node.files | texts).items() if name not in removed}
        node.record, node.needs_reload = self["RECORD"], node.needs_reload or bool(self["RELOAD"])
        self._set_manifest(self["NEW_MANIFEST"] or node.manifest)
        for member in {*endpoints(self.world, node)} - {*known}:
            cluster = self.world.cluster_of(member) or self._cluster_that_lists(member)
            assert cluster, f"{self.name} has got the endpoint of {member}, which is no member"
            assert member in cluster.voters, f"{self.name} has got the endpoint of the learner {member}"

    def _cluster_that_lists(self, member: str) -> Cluster | None:
        """No run can know that an unreachable voter has lost its data."""
        if self.world.machines[member].power == "on" and member not in self.unreachable:
            return None
        return next((one for one in self.world.clusters.values() if one.leader and member in one.entries), None)

    def _set_manifest(self, manifest: str) -> None:
        if manifest != self.node.manifest:
            assert not self.node.has_copy, f"{self.name} may run the copy of its manifest"
            self.node.manifest = manifest
            start(self.world, self.node)

    def _restart(self) -> None:
        if self["PROCESSES"] == str(self.node.process):
            start(self.world, self.node)

    def _require_other_api_server(self) -> None:
        servers = [name for name in self.world.configuration.clients if self.world.nodes[name].manifest]
        ready = [name for name in working(self.world) if self.world.nodes[name].manifest]
        assert ready != [host_of(self.name)] or len(servers) < 2, f"{self.name} is the last API server that is ready"

    def _command(self) -> str:
        if self["COMMAND"] == "reload":
            start(self.world, self.node)
            return "0\n"
        return "0\n" if self["COMMAND"] == "check" and works(self.world, self.host) else "1\nit does not work"

    def _undo(self) -> str:
        node = self.node
        if node.previous is None:
            return ""
        files, manifest, node.record = node.previous
        staying = self["STAY"].split()
        files = {name: text for name, text in files.items() if name not in staying}
        files |= {name: text for name, text in node.files.items() if name in staying}
        changed = [name for name in node.files | files if files.get(name) != node.files.get(name)]
        changed += ["kube-apiserver.yaml"] * (manifest != node.manifest)
        node.files = dict(files)
        self._set_manifest(manifest or node.manifest)
        return "\n".join(changed)

    def _finish(self) -> None:
        self.node.previous, self.node.needs_reload = None, False

    def _stop(self) -> None:
        assert not self.node.has_copy, f"{self.name} starts again from the copy of its manifest"
        self.node.is_stopped, self.node.loaded, self.node.connections = True, None, {}

    def _start(self) -> None:
        self.node.is_stopped, self.node.manifest = False, self["NEW_MANIFEST"] or self.node.manifest
        start(self.world, self.node)
