"""The paths of files and directories on a member's host."""

from pathlib import PurePosixPath

ROOT = PurePosixPath("/opt/etcd")

RELEASES = ROOT / "releases"  # <version>/{etcd,etcdctl,etcdutl}: immutable, checksum verified
SETTINGS = ROOT / "settings"  # <digest>/{etcd.yml,etcd.service}: plain, without any `initial-*`
CREDENTIALS = ROOT / "credentials"  # <fingerprint>/: keys 0600 etcd
# revisions/<id>/ is a file set: bin -> release, ssl -> credentials, settings, cfg/etcd.yml
CURRENT = ROOT / "current"  # -> revisions/<id>, flipped by an atomic rename

BIN = CURRENT / "bin"
CFG = ROOT / "cfg"  # -> current/cfg
SSL = ROOT / "ssl"  # -> current/ssl
DATA = ROOT / "data"
CHECK = ROOT / "check"  # -> current/settings/check

INSTALLED = ROOT / "installed"  # the other files that `install` has written, one on each line
IDENTITY = ROOT / "identity.json"  # cluster ID, member ID, token: written when first healthy
# The `initial-*` settings: written by apply/, never part of the settings' digest.
INITIAL = ROOT / "initial.yml"

CONFIG_FILE = CFG / "etcd.yml"
UNIT = PurePosixPath("/etc/systemd/system/etcd.service")
FIREWALL_UNIT = PurePosixPath("/etc/systemd/system/etcd-firewall.service")
# A drop-in that reloads the etcd table after nftables.service has flushed the ruleset.
AFTER_FLUSH = PurePosixPath("/etc/systemd/system/nftables.service.d/etcd-cluster.conf")
ETCDCTL = CURRENT / "settings/etcdctl"  # with the endpoints and the certificate of the host
# -> ETCDCTL, unless the host has its own etcdctl, or a read-only /usr
WRAPPER = PurePosixPath("/usr/local/bin/etcdctl")
TIME_SOURCES = PurePosixPath("/etc/chrony/sources.d/etcd-cluster.sources")
HOSTS = PurePosixPath("/etc/hosts")

# In a credentials directory. A trust bundle contains all trusted CAs, including the issuing one.
PEER_AUTHORITIES = "peer-ca.crt"
CLIENT_AUTHORITIES = "client-ca.crt"
PEER_CERTIFICATE = "peer.crt"
PEER_KEY = "peer.key"
SERVER_CERTIFICATE = "server.crt"
SERVER_KEY = "server.key"
TOOLS_CERTIFICATE = "tools.crt"  # for etcdctl on the host, for root and the group etcd
TOOLS_KEY = "tools.key"
