"""An error that no code expects ends a command with a few lines, not with a traceback."""

import subprocess
import sys

from tests.engine.helpers.stack import CRASH

BROKEN = """
from etcd_cluster.cli import main

def read_arguments(_):
    open("/dev/full", "wb", buffering=0).write(b"x")

main.parse_arguments = read_arguments
main.main()
"""


def test_the_message_has_the_error_and_its_place() -> None:
    done = subprocess.run([sys.executable, "-c", BROKEN], capture_output=True, text=True)
    assert (done.returncode, "Traceback" in done.stderr) == (1, False)
    assert f"{CRASH}: OSError: [Errno 28] No space left on device" in done.stderr
    assert done.stderr.rstrip().endswith(":5 read_arguments")
