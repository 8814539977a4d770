"""Counts new SSH connections in the lab, with a counter of nftables."""

import re
import subprocess
from pathlib import Path

RULES = Path(__file__).parent / "connections.nft"


class Counter:
    """Counts from the first call of `read` while the lab runs."""

    def __init__(self, checkout: Path) -> None:
        self.run = checkout / "lab" / "run"

    def read(self) -> int:
        """The number of connections until now. 0 if there is no lab."""
        listing = self._nft("list", "counter", "inet", "bench", "ssh")
        if listing is None:
            self._nft("-f", str(RULES))
            return 0
        match = re.search(r"packets (\d+)", listing)
        return int(match[1]) if match else 0

    def _nft(self, *arguments: str) -> str | None:
        done = subprocess.run([self.run, "nft", *arguments], capture_output=True, text=True)
        return None if done.returncode else done.stdout
