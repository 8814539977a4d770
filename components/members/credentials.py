"""Keys, certificates and trust bundles of one member."""

import hashlib
from collections.abc import Mapping

import pulumi

from etcd_cluster.components.component import Component
from etcd_cluster.components.pki.certificates import (
    CLIENT_ONLY,
    SERVER_AND_CLIENT,
    CertificateHolder,
    Issuers,
    KeyPair,
    Leaf,
    bundle,
)
from etcd_cluster.config.certificates import LeafLifetime
from etcd_cluster.etcd import paths
from etcd_cluster.etcd.members import LOOPBACK, Member
from etcd_cluster.remote.bundle import File, pack

FINGERPRINT_DIGITS = 16
FILES = {
    "server": (paths.SERVER_CERTIFICATE, paths.SERVER_KEY),
    "peer": (paths.PEER_CERTIFICATE, paths.PEER_KEY),
    "tools": (paths.TOOLS_CERTIFICATE, paths.TOOLS_KEY),
}
MODES = {paths.TOOLS_KEY: "0640"}  # of keys that the group etcd can read


class Credentials(Component):
    """A server, a peer and a tools certificate. Their directory has the fingerprint of all public files as its name."""

    fingerprint: pulumi.Output[str]
    trust: pulumi.Output[dict[str, str]]
    not_after: dict[str, pulumi.Output[str]]
    stored: pulumi.Output[str]  # secret: the fingerprint, then the bundle of all files

    def __init__(
        self,
        name: str,
        member: Member,
        issuers: Issuers,
        lifetime: LeafLifetime,
        *,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        super().__init__("etcd:members:Credentials", name, opts)
        pairs = self._pairs(name, member, issuers, lifetime)
        self.not_after = {f"{member.name}-{which}": pair.not_after for which, pair in pairs.items()}
        self.trust = _named(
            {
                paths.PEER_AUTHORITIES: issuers.peer.trusted,
                paths.CLIENT_AUTHORITIES: issuers.client.trusted,
            }
        )
        certificates = {FILES[which][0]: pair.certificate for which, pair in pairs.items()}
        if chain := issuers.client.chain:
            served = pulumi.Output.all(certificates[paths.SERVER_CERTIFICATE], chain)
            certificates[paths.SERVER_CERTIFICATE] = served.apply(bundle)
        public = _named(certificates)
        keys = _named({FILES[which][1]: pair.key for which, pair in pairs.items()})
        self.fingerprint = pulumi.Output.all(self.trust, public).apply(
            lambda both: fingerprint(both[0] | both[1])
        )
        self.stored = pulumi.Output.secret(
            pulumi.Output.all(self.trust, public, keys).apply(_stored)
        )
        self.register_outputs({})

    def _pairs(
        self, name: str, member: Member, issuers: Issuers, lifetime: LeafLifetime
    ) -> dict[str, KeyPair]:
        server = CertificateHolder(
            common_name=member.name,
            uses=SERVER_AND_CLIENT,
            names=["localhost", member.name],
            addresses=[LOOPBACK, member.address],
        )
        peer = CertificateHolder(
            common_name=member.name,
            uses=SERVER_AND_CLIENT,
            names=[member.name],
            addresses=[member.address],
        )
        tools = CertificateHolder(common_name=f"{member.name}-tools", uses=CLIENT_ONLY)
        wanted = {
            "server": (server, issuers.client),
            "peer": (peer, issuers.peer),
            "tools": (tools, issuers.client),
        }
        return {
            which: Leaf(
                f"{name}-{which}", holder, issuer=issuer, lifetime=lifetime, opts=self.child()
            ).pair
            for which, (holder, issuer) in wanted.items()
        }


def _named(contents: Mapping[str, pulumi.Output[str]]) -> pulumi.Output[dict[str, str]]:
    return pulumi.Output.all(*contents.values()).apply(
        lambda known: dict(zip(contents, known, strict=True))
    )


def fingerprint(public: Mapping[str, str]) -> str:
    """The fingerprint of certificates and trust bundles. A new key changes it, because its certificate is new."""
    text = "\n".join(f"{name}\n{content}" for name, content in sorted(public.items()))
    return hashlib.sha256(text.encode()).hexdigest()[:FINGERPRINT_DIGITS]


def _stored(parts: list[dict[str, str]]) -> str:
    trust, public, keys = parts
    files = {name: File(content=content) for name, content in (trust | public).items()}
    files |= {
        name: File(content=content, mode=MODES.get(name, "0600")) for name, content in keys.items()
    }
    return f"{fingerprint(trust | public)}\n{pack(files)}"
