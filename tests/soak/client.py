"""A client that writes during a whole walk. Unlike tests/writer, it outlives members, certificates and restores."""

import json
import re
import shutil
import subprocess
import time
from collections.abc import Collection, Iterable
from dataclasses import dataclass
from pathlib import Path

from tests.engine.conftest import VERSION
from tests.engine.helpers.stack import PROJECT

ETCDCTL = (
    f"{PROJECT}/.cache/release/{VERSION}/etcdctl --cacert ca.crt --cert client.crt --key client.key "
    "--dial-timeout 4s --command-timeout 4s --endpoints {endpoints}"
)
# A line on its standard input asks for a write at once. It ends when this input closes, also if the walk is killed.
WRITE = """
for ((number = 0; ; number++)); do
  began=$EPOCHREALTIME
  pause=1
  answer=$({etcdctl} --write-out json put soak/$number x 2>/dev/null) && echo "$number $began $answer" && pause=5
  read -rt $pause || (($? > 128)) || exit
done
"""
LOSS = re.compile(r"What is lost: all changes after revision (\d+)\.")
READS = 5  # a member that has just stopped, or a learner, can get a read


@dataclass(frozen=True)
class Write:
    """An acknowledged write."""

    key: str
    began: float
    cluster: int
    revision: int


def unannounced(writes: Iterable[Write], found: Collection[str], cluster: int, printed: str) -> list[Write]:
    """The writes that are lost, although no restore has said so. A restore that took place gives another cluster ID."""
    kept = min(map(int, LOSS.findall(printed)), default=None)
    lost = [write for write in writes if write.key not in found]
    return [write for write in lost if kept is None or write.revision <= kept or write.cluster == cluster]


class Client:
    """Writes a key every five seconds, with its own copy of the files of `admin`."""

    def __init__(self, folder: Path, addresses: Iterable[str]) -> None:
        self._folder, self._log = folder, folder / "acknowledged"
        self._etcdctl = ETCDCTL.format(endpoints=",".join(f"https://{address}:2379" for address in addresses))
        self._given_up: set[str] = set()
        folder.mkdir()
        with self._log.open("w") as log:
            argv = [PROJECT / "lab/run", "bash", "-c", WRITE.format(etcdctl=self._etcdctl)]
            self._process = subprocess.Popen(argv, cwd=folder, stdin=subprocess.PIPE, stdout=log, bufsize=0)

    def take_files(self, source: Path) -> None:
        """Copies the certificates and the key. A write never reads half a file."""
        for file in source.glob("*"):
            Path(shutil.copy(file, self._folder / "new")).replace(self._folder / file.name)

    def pause(self) -> None:
        """It cannot write until it takes its files again."""
        (self._folder / "client.key").unlink(missing_ok=True)

    def writes(self) -> list[Write]:
        """All acknowledged writes."""
        lines = [line.split(" ", 2) for line in self._log.read_text().split("\n")[:-1]]
        headers = [(number, began, json.loads(answer)["header"]) for number, began, answer in lines]
        return [
            Write(f"soak/{number}", float(began), header["cluster_id"], header["revision"])
            for number, began, header in headers
        ]

    def is_served(self, seconds: float) -> bool:
        """Whether a write that begins from now on is acknowledged in this time."""
        now = time.time()
        assert self._process.stdin is not None
        self._process.stdin.write(b"\n")
        while time.time() < now + seconds:
            if any(write.began > now for write in self.writes()[-1:]):
                return True
            time.sleep(0.3)
        return False

    def lost(self, printed: str) -> list[Write]:
        """The writes that were lost since the last call, and that the restores in this output have not announced."""
        writes = [write for write in self.writes() if write.key not in self._given_up]
        found = self._keys()
        self._given_up |= {write.key for write in writes} - found
        return unannounced(writes, found, writes[-1].cluster, printed)

    def stop(self) -> None:
        """Waits for the last write."""
        self._process.communicate()

    def _keys(self) -> set[str]:
        argv = [PROJECT / "lab/run", *self._etcdctl.split(), "get", "--prefix", "soak/", "--keys-only"]
        for _ in range(READS):
            done = subprocess.run(argv, cwd=self._folder, capture_output=True, text=True)
            if done.returncode == 0:
                break
        assert done.returncode == 0, done.stderr
        return set(done.stdout.split())
