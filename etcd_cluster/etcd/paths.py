"""All paths on a host."""

from pathlib import PurePosixPath

ROOT = PurePosixPath("/opt/etcd")

RELEASES = ROOT / "releases"  # <version>/{etcd,etcdctl,etcdutl}: immutable, checksum verified
SETTINGS = ROOT / "settings"  # <digest>/{etcd.yml,etcd.service}: plain, without any `initial-*`
CREDENTIALS = ROOT / "credentials"  # <fingerprint>/: keys 0600 etcd
REVISIONS = (
    ROOT / "revisions"
)  # <id>/{bin -> release, ssl -> credentials, settings -> settings, cfg/etcd.yml composed}
CURRENT = ROOT / "current"  # -> revisions/<id>, flipped by an atomic rename

BIN = CURRENT / "bin"
CFG = ROOT / "cfg"  # -> current/cfg
SSL = ROOT / "ssl"  # -> current/ssl
DATA = ROOT / "data"
CHECK = ROOT / "check"  # -> current/settings/check

INSTALLED = ROOT / "installed"  # the other files that `install` has written, one on each line
IDENTITY = ROOT / "identity.json"  # cluster ID, member ID, token: written when first healthy
INITIAL = (
    ROOT / "initial.yml"
)  # the `initial-*` settings: written by operations, never part of the settings' digest
FIREWALL = ROOT / "firewall.nft"  # written by operations, as is `endpoints` in the same directory

CONFIG_FILE = CFG / "etcd.yml"
UNIT = PurePosixPath("/etc/systemd/system/etcd.service")
FIREWALL_UNIT = PurePosixPath("/etc/systemd/system/etcd-firewall.service")
AFTER_FLUSH = PurePosixPath(
    "/etc/systemd/system/nftables.service.d/etcd-cluster.conf"
)  # loads the etcd table again
WRAPPER = PurePosixPath(
    "/usr/local/bin/etcdctl"
)  # -> current/settings/etcdctl, unless the host has its own etcdctl
TIME_SOURCES = PurePosixPath("/etc/chrony/sources.d/etcd-cluster.sources")
HOSTS = PurePosixPath("/etc/hosts")

# In a credentials directory. A trust bundle has all trusted authorities, also the issuing one.
PEER_AUTHORITIES = "peer-ca.crt"
CLIENT_AUTHORITIES = "client-ca.crt"
PEER_CERTIFICATE, PEER_KEY = "peer.crt", "peer.key"
SERVER_CERTIFICATE, SERVER_KEY = "server.crt", "server.key"
TOOLS_CERTIFICATE, TOOLS_KEY = (
    "tools.crt",
    "tools.key",
)  # for etcdctl on the host, for root and the group etcd
