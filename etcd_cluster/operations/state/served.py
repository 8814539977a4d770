"""The certificates that the ports of a member serve."""

from etcd_cluster.operations.state.desired import Strict

EARLY = "certificate is not yet valid"  # text of openssl


class Served(Strict):
    """The certificate that one port of a member serves, and the one that it must serve."""

    port: str  # "client" or "peer"
    serial: str  # of the served certificate, hexadecimal; empty if the handshake failed
    wanted: str  # serial of the certificate in the file
    complaint: str = ""  # why a client rejects the served certificate

    @classmethod
    def read(cls, line: str) -> "Served":
        """Parses one output line of the script."""
        port, serial, wanted, complaint = [*line.split(" ", 3), ""][:4]
        return cls(port=port, serial=serial.strip("-"), wanted=wanted, complaint=complaint)

    @property
    def wrong(self) -> bool:
        """Whether waiting does not help. It helps if the certificate is not yet valid: a clock is late."""
        return self.serial != "" and (self.complaint not in {"", EARLY} or self.serial != self.wanted)
