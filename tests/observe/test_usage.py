"""Which keys fill a database, read from a real member of each minor version."""

import asyncio
import subprocess
import time

import pytest

from etcd_cluster.observe import usage
from tests.etcd.cases import RELEASES
from tests.etcd.releases import release
from tests.helpers.directory import Place
from tests.ssh.real_member import clean, running


class Host(Place):
    clock = staticmethod(time.monotonic)

    async def run(self, _, script):
        done = super().run(script.name, **script.values)
        assert not done.returncode, done.stderr
        return done.stdout


@pytest.mark.parametrize(
    ("key", "prefix"),
    [
        (b"/registry/pods/default/web", b"/registry/pods/"),
        (b"/registry/example.org/widgets/default/one", b"/registry/example.org/widgets/"),
        (b"/registry/health", b"/registry/"),
        (b"a/b/c/d", b"a/b/"),
        (b"compact_rev_key", b""),
    ],
)
def test_each_kind_of_object_of_kubernetes_has_its_own_prefix(key, prefix):
    assert usage.key_prefix(key) == prefix


@pytest.mark.engine
@pytest.mark.parametrize("version", RELEASES)
def test_all_keys_are_counted_and_the_size_of_very_many_is_estimated(version, tmp_path, monkeypatch):
    monkeypatch.setattr(usage, "PAGE", 4)
    monkeypatch.setattr(usage, "ENOUGH", 6)
    host, etcdctl = Host(tmp_path), release(version) / "etcdctl"
    host.upload("current/bin/etcdctl", f'#!/bin/bash\nexec {etcdctl} "$1" "${{@:6}}"\n')  # without certificates
    (host.root / "current/bin/etcdctl").chmod(0o755)
    puts = [f"/a/many/{n:02} {'x' * 90}" for n in range(30)]
    puts += ["/a/z/1 x", "/a/z/2 xx", '/a/z/3 ""', r'"\x1b $(id)/\x00\xff" xxx', "plain x"]
    with running(version, tmp_path / "data") as member:
        assert asyncio.run(usage.read_usage("m1", member.endpoint, host)) == usage.Usage({}, 0)
        written = "\n" + "".join(f"put {one}\n" for one in puts) + "\n\n"
        subprocess.run(
            [etcdctl, "--endpoints", member.endpoint, "txn"], input=written.encode(), env=clean(), check=True
        )
        found = asyncio.run(usage.read_usage("m1", member.endpoint, host))
        monkeypatch.setattr(usage, "SECONDS", 0)
        assert asyncio.run(usage.read_usage("m1", member.endpoint, host)).unread == len(puts) - 4
    assert [(prefix, one.keys, one.size, bool(one.skipped)) for prefix, one in found.shares.items()] == [
        ("/a/many/", 30, 3000, True),
        ("/a/z/", 3, 21, False),
        (r"\x1b $(id)/", 1, 13, False),
        ("", 1, 6, False),
    ]
