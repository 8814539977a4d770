"""A host with a real restic and a directory as its store. etcd is a stand-in that saves the data of the test."""

import base64
import hashlib
import json
import subprocess
from functools import cache
from pathlib import Path

from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.poly1305 import Poly1305

from tests.etcd.backup_host import Host

PROJECT = Path(__file__).parents[2]
RESTICS = {"0.14": "12", "0.18": "13", "0.19": "14"}  # with the Debian release that has it


@cache
def restic_program(version: str) -> str:
    done = subprocess.run([PROJECT / "lab/restic", RESTICS[version]], check=True, stdout=subprocess.PIPE, text=True)
    return done.stdout.strip()


def data(seed: int, mebibytes: int) -> bytes:
    """Pages that restic cannot compress."""
    return hashlib.shake_128(bytes([seed])).digest(mebibytes << 20)


def flip_a_bit_at(file: Path, place: int) -> None:
    content = bytearray(file.read_bytes())
    content[place] ^= 1
    file.chmod(0o600)
    file.write_bytes(content)


class RealStore(Host):
    def __init__(self, path: Path, version: str, place: Path | None = None) -> None:
        super().__init__(path)
        self.place = place or path / "repository"
        (path / "backup/restic").unlink()
        (path / "backup/restic").symlink_to(restic_program(version))
        (path / "backup/repository").write_text(str(self.place))
        self.restic("init")
        self._make_key_cheap()

    def restic(self, *arguments: str) -> bytes:
        backup = self.root / "backup"
        options = ["--quiet", "--no-cache", "--repo", self.place, "--password-file", backup / "password"]
        return subprocess.run([backup / "restic", *options, *arguments], check=True, stdout=subprocess.PIPE).stdout

    def _make_key_cheap(self) -> None:
        """restic spends half a second on the password in each call. This key file asks for almost no work."""
        [file] = (self.place / "keys").iterdir()
        salt, nonce = b"s" * 64, b"n" * 16
        derived = hashlib.scrypt((self.root / "backup/password").read_bytes(), salt=salt, n=2, r=1, p=1, dklen=64)
        secret = (
            Cipher(algorithms.AES(derived[:32]), modes.CTR(nonce)).encryptor().update(self.restic("cat", "masterkey"))
        )
        pad = Cipher(algorithms.AES(derived[32:48]), modes.CTR(nonce)).encryptor().update(bytes(16))
        sealed = nonce + secret + Poly1305.generate_tag(derived[48:] + pad, secret)
        cheap = {
            "N": 2,
            "r": 1,
            "p": 1,
            "salt": base64.b64encode(salt).decode(),
            "data": base64.b64encode(sealed).decode(),
        }
        text = json.dumps(json.loads(file.read_text()) | cheap).encode()
        file.unlink()
        file.with_name(hashlib.sha256(text).hexdigest()).write_bytes(text)

    def holds(self, pages: bytes) -> None:
        """Sets the data of the cluster."""
        (self.bin / "given").write_bytes(pages + hashlib.sha256(pages).digest())

    def back_up(self, pages: bytes) -> str:
        """The ID of a new backup of these data."""
        self.holds(pages)
        done = self.run("backup", "now")
        assert done.returncode == 0, done.stderr
        return str(json.loads(done.stdout)["id"])

    def has_whole(self, backup: str, pages: bytes) -> bool:
        """Whether a machine without a cache gets these data from the backup."""
        return self.restic("--no-lock", "dump", backup, f"{self.root}/backup/snapshot/etcd.db")[:-32] == pages

    def ids(self) -> list[str]:
        return [backup["id"] for backup in json.loads(self.run("list").stdout)]

    def reason(self) -> str:
        return str(self.state()["backup"]["reason"])

    def files(self, folder: str) -> list[Path]:
        """The files in this folder of the store, the largest one first."""
        found = [path for path in (self.place / folder).rglob("*") if path.is_file()]
        return sorted(found, key=lambda path: -path.stat().st_size)
