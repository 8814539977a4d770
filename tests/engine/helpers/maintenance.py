"""A cluster with a small quota, and the writes that fill its database."""

from tests.engine.helpers.members import etcdctl

MIB = 1 << 20
# 1 MB in small values. With large ones, the size of a database jumps, and differs between members.
PUT = r"""{ echo; printf "put /registry/secrets/$n-%s $(printf %010000d)\n" {1..100}; echo; echo; } | etcdctl txn"""
SETTINGS = {"quota": "24MiB", "heartbeat_interval": "400ms", "election_timeout": "4s"}  # load starts no election


def status(machines, name):
    return etcdctl(machines, name, "endpoint status")[0]["Status"]
