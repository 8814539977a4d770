"""Connections that a member has rejected because of a certificate, from its journal. Pure."""

import json
from contextlib import suppress
from dataclasses import dataclass

from etcd_cluster.etcd.members import LOOPBACK

DISTRUST = "remote error: tls: "  # etcd's words if the client ended the handshake
NO_CERTIFICATE = "didn't provide a certificate"
OWN_TEST = f"{DISTRUST}access denied"  # the error that fail_handshake.sh causes


@dataclass(frozen=True)
class Rejection:
    """One rejected connection from the journal."""

    source: str  # address and port
    error: str

    @property
    def address(self) -> str:
        """The address of the client."""
        return self.source.rpartition(":")[0]

    @property
    def is_own_test(self) -> bool:
        """Whether etcd-cluster made this rejected connection itself, to test that etcd logs it."""
        return self.address == LOOPBACK and self.error == OWN_TEST

    @property
    def is_distrust(self) -> bool:
        """Whether the client has rejected the certificate of the member."""
        return DISTRUST in self.error

    @property
    def is_anonymous(self) -> bool:
        """Whether the client sent no certificate.

        Probes have none, and Go clients do not send a certificate from a CA that the member does
        not trust.
        """
        return NO_CERTIFICATE in self.error

    @property
    def is_about_authority(self) -> bool:
        """Whether a CA mismatch can be the cause, as opposed to an expired certificate."""
        return self.is_distrust or self.is_anonymous or "unknown authority" in self.error

    @property
    def reason(self) -> str:
        """The error for display, which is the same for every attempt of a client."""
        if self.is_distrust:
            alert = self.error.partition(DISTRUST)[2]
            return f"the client rejects the certificate of the member ({alert})"
        if self.is_anonymous:
            return "the client sends no certificate that the member accepts"
        x509_error = self.error.partition("x509: ")[2]
        return x509_error.partition(": current time ")[0]


def parse_rejections(journal: str) -> set[Rejection]:
    """Parse etcd's JSON journal lines about rejected connections, skipping all other lines."""
    rejections = set()
    for line in journal.splitlines():
        with suppress(ValueError, KeyError, TypeError):
            entry = json.loads(line)
            rejections.add(Rejection(source=entry["remote-addr"], error=entry["error"]))
    return rejections


def client_name(source: str, member: str) -> str:
    """Return the address of `source` (ADDRESS:PORT), naming `member`'s host if it is loopback."""
    address = source.rpartition(":")[0]
    if address == LOOPBACK:  # each host has its own
        return f"{address} on the host of {member}"
    return address
