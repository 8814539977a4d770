"""The files of a member without its secrets, and the digests that identify them."""

import hashlib
from collections.abc import Mapping
from pathlib import Path

from etcd_cluster.etcd.members import Member
from etcd_cluster.etcd.render import render_config
from etcd_cluster.etcd.settings import Settings
from etcd_cluster.etcd.versions import Version

HERE = Path(__file__).parent
DIGITS = 16

CONFIG, UNIT, GUARD, STOP, CHECKSUM = "etcd.yml", "etcd.service", "guard", "stop", "checksum.sh"
ETCDCTL, CHECKS = "etcdctl", sorted(path.name for path in (HERE / "check").iterdir())
EFFECTIVE_ON_RESTART = (CONFIG, UNIT)  # scripts are read at each run


def settings_files(settings: Settings, member: Member, version: Version) -> dict[str, str]:
    """The files in the settings directory of a member, by name. Files that begin with `#!` are executable."""
    return {
        CONFIG: render_config(settings, member, version),
        UNIT: (HERE / "etcd.service").read_text(),
        GUARD: (HERE / "guard.sh").read_text(),
        STOP: (HERE / "stop.sh").read_text(),
        ETCDCTL: (HERE / "etcdctl.sh").read_text(),
        CHECKSUM: (HERE / CHECKSUM).read_text(),
        **{f"check/{name}": (HERE / "check" / name).read_text() for name in CHECKS},
    }


def settings_digest(plain: Mapping[str, str]) -> str:
    """The name of the directory with exactly these files: 16 hexadecimal digits."""
    return _digest(plain)


def restart_digest(release: str, plain: Mapping[str, str], trust: Mapping[str, str]) -> str:
    """Changes if a member must restart: for another release, etcd.yml, unit or trust bundle."""
    effective = {name: plain[name] for name in EFFECTIVE_ON_RESTART}
    return _digest(
        {"release": release, **effective, **{f"trust/{name}": text for name, text in trust.items()}}
    )


def _digest(texts: Mapping[str, str]) -> str:
    whole = hashlib.sha256()
    for name, text in sorted(texts.items()):
        for part in (name, text):
            whole.update(len(part.encode()).to_bytes(8, "big") + part.encode())
    return whole.hexdigest()[:DIGITS]
