"""The non-secret files of a member, and the digests that identify them."""

import hashlib
from collections.abc import Mapping
from pathlib import Path

from etcd_cluster.etcd.members import Member
from etcd_cluster.etcd.render import render_config
from etcd_cluster.etcd.settings import Settings
from etcd_cluster.etcd.versions import Version
from etcd_cluster.shell import library

HERE = Path(__file__).parent
DIGITS = 16

CONFIG = "etcd.yml"
UNIT = "etcd.service"
GUARD = "guard"
STOP = "stop"
CHECKSUM = "checksum.sh"
ETCDCTL = "etcdctl"
CHECKS = sorted(path.name for path in (HERE / "check").iterdir())
EFFECTIVE_ON_RESTART = (CONFIG, UNIT)  # scripts are read at each run


def settings_files(
    settings: Settings, member: Member, version: Version, *, gateway: bool = False
) -> dict[str, str]:
    """Return the contents of the files in a member's settings directory, by name.

    Files that start with `#!` are executable.
    """
    return {
        CONFIG: render_config(settings, member, version, gateway=gateway),
        UNIT: (HERE / "etcd.service").read_text(),
        GUARD: (HERE / "guard.sh").read_text(),
        STOP: (HERE / "stop.sh").read_text(),
        ETCDCTL: (HERE / "etcdctl.sh").read_text(),
        CHECKSUM: library.with_parts(library.source_line("checksums")),
        **{f"check/{name}": library.program_text(HERE / "check" / name) for name in CHECKS},
    }


def settings_digest(plain: Mapping[str, str]) -> str:
    """Return 16 hex digits that identify the files from `settings_files` and name their folder."""
    return _digest(plain)


def restart_digest(
    release: str, plain: Mapping[str, str], trust: Mapping[str, str], gateway_name: str = ""
) -> str:
    """Return a digest of what requires a restart: release, etcd.yml, unit and trust bundles.

    `plain` is the result of `settings_files`. `gateway_name` is the common name with which etcd's
    gRPC gateway connects, if that is not the member's name. It is included because the gateway
    keeps its connection after a certificate renewal.
    """
    effective = {name: plain[name] for name in EFFECTIVE_ON_RESTART}
    if gateway_name:
        effective["gateway"] = gateway_name
    bundles = {f"trust/{name}": text for name, text in trust.items()}
    return _digest({"release": release, **effective, **bundles})


def trust_digest(bundles: Mapping[str, str]) -> str:
    """Return a digest of a member's trust bundles, given by the names of their files."""
    return _digest({name: text.strip() for name, text in bundles.items()})


def _digest(texts: Mapping[str, str]) -> str:
    sha256 = hashlib.sha256()
    for name, text in sorted(texts.items()):
        for part in (name.encode(), text.encode()):
            sha256.update(len(part).to_bytes(8, "big") + part)
    return sha256.hexdigest()[:DIGITS]
