"""Classifies the options of a former etcd by how the takeover treats them. Pure."""

from collections.abc import Mapping

from etcd_cluster.etcd.options.names import NAMES_IN_3_5
from etcd_cluster.etcd.options.reserved import OWN_KEYS

Options = Mapping[str, str]

# The former etcd must first run without these, to prove that its members and data work that way.
BLOCKING = (
    "client-crl-file",
    "peer-crl-file",
    "crl-file",
    "cert-allowed-cn",
    "cert-allowed-hostname",
    "client-cert-allowed-hostname",
    "peer-cert-allowed-cn",
    "peer-cert-allowed-hostname",
    "client-cert-file",
    "client-key-file",
    "peer-client-cert-file",
    "peer-client-key-file",
    "listen-client-http-urls",
    "enable-v2",
    "force-new-cluster",
    "peer-skip-client-san-verification",
)
# This program sets these itself. They are either compared separately or invisible to clients.
REPLACED = {
    "name", "data-dir", "wal-dir", "config-file", "unsupported-arch",
    "listen-client-urls", "listen-peer-urls", "listen-metrics-urls", "advertise-client-urls",
    "cert-file", "key-file", "trusted-ca-file", "client-cert-auth", "auto-tls",
    "peer-cert-file", "peer-key-file", "peer-trusted-ca-file", "peer-client-cert-auth",
    "peer-auto-tls", "self-signed-cert-validity", "enable-grpc-gateway", "auto-compaction-mode",
    "compact-hash-check-enabled", "strict-reconfig-check", "pre-vote", "max-snapshots", "logger",
    "initial-corrupt-check",
}  # fmt: skip
# Prefixes of options that have no effect on a member that already has data.
WITHOUT_EFFECT = ("initial-advertise-", "initial-cluster", "discovery", "proxy")
# Setting an option to one of these values is the same as omitting it.
DEFAULTS = {
    "auth-token": {"simple"},
    "auth-token-ttl": {"300"},
    "auto-compaction-retention": {"0", "0s", "0m", "0h"},
    "backend-batch-interval": {"0", "0s"},
    "backend-batch-limit": {"0"},
    "backend-bbolt-freelist-type": {"map"},
    "bcrypt-cost": {"10"},
    "corrupt-check-time": {"0", "0s"},
    "cors": {"*"},
    "debug": {"false"},
    "enable-distributed-tracing": {"false"},
    "enable-log-rotation": {"false"},
    "enable-pprof": {"false"},
    "grpc-keepalive-interval": {"2h", "2h0m0s"},
    "grpc-keepalive-min-time": {"5s"},
    "grpc-keepalive-timeout": {"20s"},
    "host-whitelist": {"*"},
    "initial-election-tick-advance": {"true"},
    "log-output": {"default", "stderr", "stdout"},
    "log-outputs": {"default", "stderr", "stdout", "systemd/journal"},
    "quota-backend-bytes": {"0"},
    "snapshot-count": {"0"},
    "tls-max-version": {"tls1.3"},
    "unsafe-no-fsync": {"false"},
}


def is_on(text: str) -> bool:
    """Return whether this option value means "enabled"."""
    return text.lower() not in {"false", "f", "0", ""}


def chosen_options(options: Options) -> dict[str, str]:
    """Return the non-default options and feature gates, under version-independent names."""
    named = dict(options)
    for switch in filter(None, named.pop("feature-gates", "").split(",")):
        gate, _, value = switch.strip().partition("=")
        named[NAMES_IN_3_5.get(gate, gate) if gate in OWN_KEYS else gate] = value
    named = {name.removeprefix("experimental-"): value for name, value in named.items()}
    return {name: one for name, one in named.items() if one.lower() not in DEFAULTS.get(name, ())}


def blocking_options(options: Options) -> list[str]:
    """Return the etcd options in `options` that must be removed before a cluster is adopted."""
    chosen = chosen_options(options)
    return [name for name in BLOCKING if is_on(chosen.get(name, ""))]


def offered_options(options: Options) -> list[str]:
    """Return the options of an etcd being adopted that the user must either keep or waive.

    Unknown options are included.
    """
    names = chosen_options(options).keys() - {*BLOCKING, *REPLACED}
    return sorted(name for name in names if not name.startswith(WITHOUT_EFFECT))
