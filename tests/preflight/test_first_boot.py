"""The preflight of a new VM waits for cloud-init, which restarts sshd."""

import subprocess
from pathlib import Path

from etcd_cluster.ssh.script import Script

# Lists the job until the script has slept twice.
SYSTEMCTL = '#!/bin/bash\n[[ $(<"${0%/*}/slept") == .. ]] || echo "7 ${*: -1} start running"\n'
SLEEP = '#!/bin/bash\nprintf . >>"${0%/*}/slept"\n'


def pauses(place: Path, seconds: int) -> int:
    (place / "slept").touch()
    for name, text in {"systemctl": SYSTEMCTL, "sleep": SLEEP}.items():
        (place / name).write_text(text)
        (place / name).chmod(0o755)
    script = Script("first_boot", {"STAGE": "cloud-config.service", "WAIT_SECONDS": str(seconds)}).text
    subprocess.run(["bash", "-s"], input=script, text=True, check=True, env={"PATH": f"{place}:/usr/bin:/bin"})
    return len((place / "slept").read_text())


def test_the_script_ends_when_cloud_init_has_configured_the_vm(tmp_path: Path) -> None:
    assert pauses(tmp_path, 60) == 2


def test_the_script_does_not_wait_longer_than_its_limit(tmp_path: Path) -> None:
    assert pauses(tmp_path, 0) == 0
