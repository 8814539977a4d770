"""The namespace `shop` on a real node: about 400 objects, with owners, and with pods that keep a file on a volume."""

import json
import time
from dataclasses import dataclass
from typing import Any

from tests.engine.conftest import Machines
from tests.engine.helpers import nodes
from tests.engine.helpers.members import wait_until
from tests.engine.helpers.stack import PROJECT

Object = dict[str, Any]

PATIENCE = 600  # seconds. On a busy machine, a controller can lose its Lease, and start again much later
APPS = [f"app{number}" for number in range(12)]
PODS = ("db-0", "db-1", "db-2")
CHAIN = ("Certificate", "Request", "Order")  # each owns the next, so the order of the keys is wrong
KINDS = (
    "serviceaccounts,persistentvolumeclaims,configmaps,secrets,services,roles,rolebindings,ingresses,deployments,"
    "replicasets,statefulsets,controllerrevisions,jobs,cronjobs,certificates.example.org,requests,orders"
)
KEEP_A_FILE = "test -e /data/word || cat /proc/sys/kernel/random/uuid >/data/word; cat /data/word; exec pause"
RBAC = "rbac.authorization.k8s.io"


def item(version: str, kind: str, name: str, owner: Object | None = None, **fields: Any) -> Object:
    metadata: Object = {"name": name, "labels": {"app": name.partition("-")[0]}}
    if owner:
        reference = {key: owner[key] for key in ("apiVersion", "kind")}
        reference |= {key: owner["metadata"][key] for key in ("name", "uid")}
        metadata["ownerReferences"] = [reference | {"controller": True}]
    return {"apiVersion": version, "kind": kind, "metadata": metadata, **fields}


def pod(name: str, container: Object, **fields: Any) -> Object:
    spec = {"containers": [{"name": "main", **container}], "tolerations": [{"operator": "Exists"}], **fields}
    return {"metadata": {"labels": {"app": name}}, "spec": spec}


def replicas(count: int, template: Object) -> Object:
    return {"replicas": count, "selector": {"matchLabels": template["metadata"]["labels"]}, "template": template}


def definition(kind: str) -> Object:
    plural = f"{kind.lower()}s"
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
    names = {"kind": kind, "plural": plural}
    spec = {"group": "example.org", "scope": "Namespaced", "names": names, "versions": [version]}
    return item("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"{plural}.example.org", spec=spec)


def volume(number: int) -> Object:
    spec = {
        "accessModes": ["ReadWriteOnce"],
        "capacity": {"storage": "1Mi"},
        "hostPath": {"path": f"/var/volumes/{number}", "type": "DirectoryOrCreate"},
        "persistentVolumeReclaimPolicy": "Retain",
    }
    return item("v1", "PersistentVolume", f"volume-{number}", spec=spec)


def database(image: str) -> Object:
    """The images of the lab have no shell, so the pods get that of the node."""
    mounts = [{"name": name, "mountPath": f"/{name}", "readOnly": name != "data"} for name in ("bin", "lib", "data")]
    container = {
        "image": image,
        "command": ["/bin/sh", "-c", f"PATH=$PATH:/bin; {KEEP_A_FILE}"],
        "volumeMounts": mounts,
    }
    programs = [{"name": name, "hostPath": {"path": f"/usr/{name}"}} for name in ("bin", "lib")]
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
    spec = replicas(len(PODS), pod("db", container, volumes=programs, terminationGracePeriodSeconds=1))
    spec |= {"podManagementPolicy": "Parallel", "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": claim}]}
    return item("apps/v1", "StatefulSet", "db", spec=spec)


def jobs(image: str) -> list[Object]:
    job = {"template": pod("job", {"image": image, "args": ["-v"]}, restartPolicy="OnFailure")}
    never = {"schedule": "0 0 1 1 *", "suspend": True, "jobTemplate": {"spec": job}}
    return [
        item("batch/v1", "Job", "finished", spec=job),
        item("batch/v1", "Job", "waiting", spec=job | {"suspend": True}),
        item("batch/v1", "CronJob", "report", spec=never),
    ]


def passive_objects(app: str) -> list[Object]:
    sizes = [270_000 if app in APPS[:6] else 100, *[100] * 6]
    return [
        item("v1", "ServiceAccount", app),
        item("v1", "Service", app, spec={"selector": {"app": app}, "ports": [{"port": 80}]}),
        item(f"{RBAC}/v1", "Role", app),
        item(f"{RBAC}/v1", "RoleBinding", app, roleRef={"apiGroup": RBAC, "kind": "Role", "name": app}),
        *(item("v1", "ConfigMap", f"{app}-{number}", data={"text": "x" * size}) for number, size in enumerate(sizes)),
        *(item("v1", "Secret", f"{app}-{number}", stringData={"release": "x" * 5000}) for number in range(7)),
    ]


@dataclass(frozen=True)
class Contents:
    uids: dict[str, str]  # by kind and name
    files: list[str]  # what each pod has read from its volume


@dataclass(frozen=True)
class Shop:
    machines: Machines
    node: str

    def kubectl(self, arguments: str) -> str:
        return nodes.run(self.machines, self.node, f"kubectl --namespace shop {arguments}", PATIENCE)

    def wait_for(self, condition: str, objects: str) -> None:
        self.kubectl(f"wait --for '{condition}' --timeout {PATIENCE}s {objects}")

    def add(self, items: list[Object]) -> list[Object]:
        """Creates the objects, and returns them with their UIDs."""
        file = PROJECT / ".lab/machines" / self.machines.name / "shared/objects.json"
        file.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": items}))
        uids = self.kubectl("create -f /srv/shared/objects.json -o 'jsonpath={.metadata.uid} '").split()
        return [one | {"metadata": one["metadata"] | {"uid": uid}} for one, uid in zip(items, uids, strict=True)]

    def create(self) -> Contents:
        """Spare volumes stand for a provisioner: a new claim gets an empty one."""
        image = self.machines.run(self.node, "ctr --namespace k8s.io images list --quiet | grep /pause:").strip()
        self.add([*map(definition, CHAIN), *map(volume, range(9)), item("v1", "Namespace", "shop")])
        self.add([database(image), *jobs(image), *(one for app in APPS for one in passive_objects(app))])
        self._add_deployments(image)
        self._add_chains()
        self.wait_for("create", "serviceaccount/default")
        self.wait_for("create", "configmap/kube-root-ca.crt")
        self.kubectl("""patch serviceaccount default --patch '{"imagePullSecrets": [{"name": "app0-0"}]}'""")
        self.wait_for("condition=Complete", "job/finished")
        wait_until("each Deployment has its seventh ReplicaSet", self._has_all_replica_sets, PATIENCE)
        files = self.files()
        return Contents(self.uids(), files)

    def _add_deployments(self, image: str) -> None:
        """Only the first one has a pod: each costs the node seconds."""
        specs = {app: replicas(int(app == APPS[0]), pod(app, {"image": image})) for app in APPS}
        owners = self.add([item("apps/v1", "Deployment", app, spec=specs[app]) for app in APPS])
        earlier = [
            item("apps/v1", "ReplicaSet", f"{app}-{tag}", owner, spec=replicas(0, pod(app, {"image": f"app:{tag}"})))
            for app, owner in zip(APPS, owners, strict=True)
            for tag in range(6)
        ]
        self.add(earlier)

    def _add_chains(self) -> None:
        self.wait_for("condition=Established", "customresourcedefinitions --all")
        spec = {"defaultBackend": {"service": {"name": APPS[0], "port": {"number": 80}}}}
        owners = self.add([item("networking.k8s.io/v1", "Ingress", app, spec=spec) for app in APPS])
        for version, kind in (*(("example.org/v1", kind) for kind in CHAIN), ("v1", "Secret")):
            owners = self.add([item(version, kind, owner["metadata"]["name"], owner) for owner in owners])

    def _has_all_replica_sets(self) -> bool:
        return len(self.kubectl("get replicasets -o name").split()) == 7 * len(APPS)

    def delete(self) -> None:
        self.kubectl("delete namespace shop")

    def uids(self) -> dict[str, str]:
        fields = "{.kind}/{.metadata.name}={.metadata.uid} "
        printed = self.kubectl(f"get namespace shop -o 'jsonpath={fields}'")
        printed += self.kubectl(f"get {KINDS} -o 'jsonpath={{range .items[*]}}{fields}{{end}}'")
        return dict(entry.split("=") for entry in printed.split())

    def files(self) -> list[str]:
        wait = "until kubectl --namespace shop logs {} 2>/dev/null | grep -xE '[0-9a-f-]{{36}}'; do sleep 2; done"
        return [nodes.run(self.machines, self.node, wait.format(name), PATIENCE) for name in PODS]

    def contents_a_minute_later(self) -> Contents:
        """Later still, if the pods do not run by then, or the garbage collector has not shown that it works."""
        end = time.monotonic() + 60
        gone = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "gone", "uid": "gone"}}
        self.add([item("v1", "ConfigMap", "orphan", gone)])
        self.wait_for("delete", "configmap/orphan")
        files = self.files()
        time.sleep(max(0, end - time.monotonic()))
        return Contents(self.uids(), files)
