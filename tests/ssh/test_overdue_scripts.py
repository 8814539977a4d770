"""A script that has exceeded its time limit does not keep the next run out of its host."""

import os
import signal
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from etcd_cluster.ssh.script import LOCKED, Script
from tests.helpers.directory import Place

HANGING = "#!/bin/sh\necho hangs >&4\nexec sleep 600\n"
IMPATIENT_FLOCK = '#!/bin/bash\n[[ "$2" != 20 ]] || set -- -n 9\nexec /usr/bin/flock "$@"\n'


@contextmanager
def hanging_script(place: Place, seconds: float) -> Iterator[subprocess.Popen[str]]:
    """A script with this time limit that holds the lock, and waits for `systemctl`."""
    (place.bin / "flock").touch(0o755)
    (place.bin / "flock").write_text(IMPATIENT_FLOCK)
    systemctl = place.bin / "systemctl"
    working = systemctl.read_text()
    systemctl.write_text(HANGING)
    pipe = subprocess.PIPE
    argv = ["bash", "-c", "exec bash -s 4>&1 >/dev/null"]
    with subprocess.Popen(argv, stdin=pipe, stdout=pipe, text=True, env=place.environment, process_group=0) as shell:
        try:
            shell.stdin.write(Script("stop", place.values).with_signature("first", seconds).shell_input)
            shell.stdin.close()
            assert shell.stdout.readline() == "hangs\n"
            systemctl.unlink()
            systemctl.touch(0o755)
            systemctl.write_text(working)
            yield shell
        finally:
            with suppress(ProcessLookupError):
                os.killpg(shell.pid, signal.SIGKILL)


def test_the_next_script_kills_an_overdue_one_with_its_programs(tmp_path: Path) -> None:
    place = Place(tmp_path)
    with hanging_script(place, -1) as shell:
        done = place.run("stop")
        assert done.returncode == 0, done.stderr
        assert (shell.stdout.read(), shell.wait()) == ("", -signal.SIGKILL)


def test_a_script_within_its_time_limit_keeps_the_lock(tmp_path: Path) -> None:
    place = Place(tmp_path)
    with hanging_script(place, 600) as shell:
        assert (place.run("stop").returncode, shell.poll()) == (LOCKED, None)
