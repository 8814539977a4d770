"""Configurations for tests: files with changes to a base, and a fake file system."""

import base64
import hashlib
import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import yaml

HERE = Path(__file__).parent
ROOT = HERE.parent.parent
EXAMPLES = ROOT / "examples"
STACKS = sorted(
    [
        *(HERE / "accepted").glob("*.yaml"),
        *(path for path in EXAMPLES.rglob("*.yaml") if path.name != "Pulumi.yaml"),
        ROOT / "Pulumi.dev.yaml",
        ROOT / "Pulumi.hosts.yaml",
        ROOT / "Pulumi.kubernetes.yaml",
    ]
)
SHA256 = "a" * 64
CERTIFICATE = "-----BEGIN CERTIFICATE-----\nabc\n-----END CERTIFICATE-----\n"
IMAGES = ("debian-12.qcow2", "debian-12-genericcloud-amd64.qcow2", "vmlinuz", "initrd.img")
SUMS = dict.fromkeys(("etcd", "etcdctl", "etcdutl", "restic.bz2", *IMAGES), SHA256)


@dataclass(frozen=True)
class FakeFiles:
    """All files exist and have checksums, except those that are named."""

    absent: frozenset[str] = frozenset()
    sums: Mapping[str, Mapping[str, str] | None] = field(default_factory=dict)

    def exists(self, path: str) -> bool:
        return path not in self.absent

    def text(self, path: str) -> str:
        return "" if path in self.absent else CERTIFICATE

    def checksums(self, directory: str, names: Collection[str]) -> Mapping[str, str] | None:
        sums = self.sums.get(directory, SUMS)
        return None if sums is None else {name: sums[name] for name in names if name in sums}


def base() -> dict[str, Any]:
    return read(HERE / "base.yaml")


def read(path: Path) -> dict[str, Any]:
    loaded: dict[str, Any] = yaml.safe_load(path.read_text())
    return loaded


def changed(raw: Mapping[str, Any], change: Mapping[str, Any]) -> dict[str, Any]:
    """Mappings are merged, `null` removes a key, everything else replaces."""
    merged = dict(raw)
    for key, value in change.items():
        if value is None:
            merged.pop(key, None)
        elif isinstance(value, dict) and isinstance(merged.get(key), dict):
            merged[key] = changed(merged[key], value)
        else:
            merged[key] = value
    return merged


def stack_file(path: Path) -> dict[str, Any]:
    """The keys of a stack's file, without the namespace."""
    return {key.partition(":")[2]: value for key, value in read(path).get("config", {}).items()}


def filled_in(example: str) -> str:
    """The text with a valid value for each <placeholder>. The same description gives the same value."""

    def value(placeholder: re.Match[str]) -> str:
        key, description = placeholder.groups()
        digest = hashlib.sha256(description.encode()).digest()
        host_key = base64.b64encode(b"\0\0\0\x0bssh-ed25519\0\0\0\x20" + digest).decode()
        values = {"sha256": digest.hex(), "host_key": f"ssh-ed25519 {host_key}", "address": f"192.0.2.{digest[0]}"}
        return f"{key}: {values[key]}"

    return re.sub(r"(sha256|host_key|address): <([^>]+)>", value, example)
