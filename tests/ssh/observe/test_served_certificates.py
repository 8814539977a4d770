"""The script that reads the certificates of a member's ports, on loopback."""

import socket
import ssl
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from threading import Thread

import pytest

from etcd_cluster.etcd.members import LOOPBACK
from etcd_cluster.shell.library import FOLDER
from etcd_cluster.state.observed import ServedCertificate
from tests.helpers.forged import Authority, forged, of_company, stranger

AUTHORITIES = {"client": stranger(), "peer": stranger()}
FILES = {"server": "client-ca.crt", "peer": "peer-ca.crt"}

pytestmark = pytest.mark.needs("openssl")


@contextmanager
def serving(folder: Path, name: str) -> Iterator[int]:
    """A port that serves the certificate in this directory, like etcd."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / f"{name}.crt", folder / f"{name}.key")
    with socket.create_server((LOOPBACK, 0)) as listener:

        def answer() -> None:
            while True:
                try:
                    with context.wrap_socket(listener.accept()[0], server_side=True):
                        pass
                except ssl.SSLError:
                    continue
                except OSError:
                    return

        Thread(target=answer, daemon=True).start()
        yield listener.getsockname()[1]


class Place:
    """The directory of a member with its last good file set and its current one."""

    def __init__(self, root: Path) -> None:
        self.root = root
        for credentials in ("previous", "current"):
            (self.credentials(credentials)).mkdir(parents=True)
            (root / "revisions" / credentials).mkdir(parents=True)
            (root / "revisions" / credentials / "ssl").symlink_to(f"../../credentials/{credentials}")
        (root / "proved").symlink_to("revisions/previous")
        (root / "current").symlink_to("revisions/current")

    def credentials(self, which: str) -> Path:
        return self.root / "credentials" / which

    def write(self, which: str, name: str, authorities: dict[str, Authority], *, expired: bool = False) -> None:
        trusted = {FILES[name]: AUTHORITIES["client" if name == "server" else name].certificate}
        for file, content in (forged(authorities, LOOPBACK, name, expired=expired) | trusted).items():
            (self.credentials(which) / file).write_text(content)

    def told(self, *, served: str = "current") -> list[tuple[str, bool, str]]:
        """For each port: its name, whether it serves the expected certificate, and the verification error."""
        with ExitStack() as stack:
            folder = self.credentials(served)
            ports = [stack.enter_context(serving(folder, name)) for name in FILES]
            values = {
                "SECONDS_EACH": 9,
                "ROOT": self.root,
                "CLIENT": f"{LOOPBACK}:{ports[0]}",
                "PEER": f"{LOOPBACK}:{ports[1]}",
            }
            text = "\n".join(
                [
                    "set -euo pipefail",
                    *(f"{name}='{value}'" for name, value in values.items()),
                    (FOLDER / "served_certificates.sh").read_text(),
                    "served_certificates",
                ]
            )
            done = subprocess.run(["bash", "-s"], input=text, capture_output=True, text=True, check=True, timeout=60)
            assert done.stderr == ""
        return [
            (one.port, one.serial == one.wanted, one.complaint)
            for one in map(ServedCertificate.read, done.stdout.splitlines())
        ]


@pytest.fixture
def place(tmp_path: Path) -> Place:
    """A member with good renewed certificates."""
    made = Place(tmp_path)
    for which in ("previous", "current"):
        for name in FILES:
            made.write(which, name, AUTHORITIES)
    return made


def test_served_renewed_certificates_are_recognised(place: Place) -> None:
    assert place.told() == [("client", True, ""), ("peer", True, "")]


def test_served_previous_certificates_are_recognised(place: Place) -> None:
    assert place.told(served="previous") == [("client", False, ""), ("peer", False, "")]


def test_expired_and_untrusted_certificates_have_an_error_text(place: Place) -> None:
    place.write("current", "server", AUTHORITIES, expired=True)
    place.write("current", "peer", {"peer": stranger()})
    [client, peer] = place.told()
    assert client == ("client", True, "certificate has expired")
    assert peer[:2] == ("peer", True)
    assert "certificate" in peer[2]


def test_an_authority_of_a_company_is_trusted_without_the_authority_that_signed_it(tmp_path: Path) -> None:
    place, own = Place(tmp_path), of_company()
    for name, file in FILES.items():
        place.write("current", name, {"client": own, "peer": own})
        (place.credentials("current") / file).write_text(own.certificate)
    assert place.told() == [("client", True, ""), ("peer", True, "")]
