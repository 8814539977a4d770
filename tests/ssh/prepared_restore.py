"""Prepares a restore on a directory."""

import json
import subprocess
from hashlib import sha256

from tests.etcd.releases import release
from tests.helpers.directory import Place
from tests.ssh.real_member import PEER_URL

OTHER_URL = "http://127.0.0.1:2"


def prepare(
    place: Place, snapshot: bytes, version: str = "", restore: str = "t2", **values: str
) -> subprocess.CompletedProcess[str]:
    place.upload("restore/etcd.db", "")
    (place.root / "restore/etcd.db").write_bytes(snapshot)
    if version and not (place.root / "releases" / version).exists():
        (place.root / "releases" / version).symlink_to(release(version))
    (place.bin / "chown").write_text("#!/bin/bash\n")  # there is no user etcd
    (place.bin / "chown").chmod(0o755)
    given = {"RELEASE": version or "1", "SHA256": sha256(snapshot).hexdigest(), "TOKEN": restore, "BUMP": "1000"}
    given |= {"NAME": "m1", "PEER_URL": PEER_URL, "MEMBERS": f"m2={OTHER_URL},m1={PEER_URL}"}
    given |= {"SETTINGS": "s", "CREDENTIALS": "c", "AUTH_SWITCH": "0"}
    place.settings("s")
    return place.run("prepare_restore", RECORD=json.dumps({"token": restore, "backup": "b1"}), **given | values)
