"""The stack file of a walk, as the real program reads it."""

from typing import Any

from tests.walk.stack import LIMITS, Configuration, written
from tests.walk.users import CLIENT

# The settings of the walk differ in `snapshot_count`, by which simulated hosts tell them apart.
SNAPSHOT_COUNTS = {
    name: 10_000 + number for number, name in enumerate(("plain", "faster", "slower", "refused", "fragile"))
}
KEY = "-----BEGIN OPENSSH PRIVATE KEY-----\nof the walk\n-----END OPENSSH PRIVATE KEY-----\n"
RESTIC = {"url": "https://example.org/restic.bz2", "sha256": "b" * 64}


def stack_file(configuration: Configuration) -> dict[str, Any]:
    assert not any((configuration.vms, configuration.clients, configuration.adopt)), "not simulated for the program"
    keys = written(configuration)
    for member in configuration.members:
        keys["members"][member.name] |= {"user": "root", "rebuild": member.rebuild}
    keys["release"] |= {"downgrade": configuration.downgrade} if configuration.downgrade else {}
    revocation = {"revoke_former": "now"} if configuration.revoke else {}
    optional = {
        "authentication": configuration.authentication,
        "pause_after": configuration.pause_after or None,
        "client_networks": list(configuration.networks) or None,
        "backup": _backup(configuration) if configuration.backup else None,
    }
    return keys | {
        "allow": ["even_size", "no_backups"],
        "ssh": {"private_key": KEY},
        "limits": {name: f"{seconds}s" for name, seconds in LIMITS.items()} | {"quiet": "1s"},
        "settings": {"quota": f"{configuration.quota}GiB", "snapshot_count": SNAPSHOT_COUNTS[configuration.settings]},
        "certificates": {"clients": [], "authority": {"generation": configuration.generation, **revocation}},
        "clients": {CLIENT: {}, "other": {"gateway": True}},  # the releases of the walk would refuse prefixes
        **{key: value for key, value in optional.items() if value is not None},
    }


def _backup(configuration: Configuration) -> dict[str, Any]:
    keep = {"last": configuration.keep}
    return {"store": "/srv/backups", "restic": RESTIC, "keep": keep, "before_destroy": configuration.before_destroy}
