"""The paths and API server flags that kubeadm uses for an external etcd."""

PKI = "/etc/kubernetes/pki"
CA_FILE = f"{PKI}/etcd/ca.crt"
CERT_FILE = f"{PKI}/apiserver-etcd-client.crt"
KEY_FILE = f"{PKI}/apiserver-etcd-client.key"
MANIFESTS = "/etc/kubernetes/manifests"
MANIFEST = f"{MANIFESTS}/kube-apiserver.yaml"
STOPPED_MANIFEST = "/etc/kubernetes/kube-apiserver.stopped-for-restore.yaml"
ADMIN_CONF = "/etc/kubernetes/admin.conf"
POD_LOGS = "/var/log/pods"
CONFIG_MAP = "kubeadm-config"
EDIT_CONFIG_MAP = f"kubectl --namespace kube-system edit configmap {CONFIG_MAP}"

SERVERS = "--etcd-servers"
OVERRIDES = "--etcd-servers-overrides"
CA_FLAG = "--etcd-cafile"
FILE_FLAGS = {CA_FLAG: CA_FILE, "--etcd-certfile": CERT_FILE, "--etcd-keyfile": KEY_FILE}
FILE_KEYS = {CA_FLAG: "caFile", "--etcd-certfile": "certFile", "--etcd-keyfile": "keyFile"}
