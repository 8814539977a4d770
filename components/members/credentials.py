"""Keys, certificates and trust bundles of one member."""

import hashlib
from collections.abc import Mapping, Sequence

import pulumi

from etcd_cluster.components.common.base_component import Component
from etcd_cluster.components.pki.certificates import (
    CLIENT_ONLY,
    SERVER_AND_CLIENT,
    CertificateHolder,
    Issuer,
    Issuers,
    KeyPair,
    Leaf,
    bundle,
)
from etcd_cluster.components.remote.bundle import File, pack
from etcd_cluster.config.certificates import ADMIN, LeafLifetime
from etcd_cluster.config.served_names import is_address
from etcd_cluster.etcd import paths
from etcd_cluster.etcd.members import LOOPBACK
from etcd_cluster.state.accounts import ROOT, tools_user

FINGERPRINT_DIGITS = 16
MODES = {paths.TOOLS_KEY: "0640"}  # of keys that the group etcd can read


class Credentials(Component):
    """A member's three certificates: for its client port, its peer port and its local etcdctl.

    The name of their directory is the fingerprint of all public files.
    """

    fingerprint: pulumi.Output[str]
    trust: pulumi.Output[dict[str, str]]  # the trust bundles, by the names of their files
    not_after: dict[str, pulumi.Output[str]]
    stored: pulumi.Output[str]  # secret: the fingerprint, then the bundle of all files

    def __init__(
        self,
        name: str,
        member: str,
        address: pulumi.Input[str],
        issuers: Issuers,
        lifetime: LeafLifetime,
        *,
        further_names: Sequence[str],
        root_tools: bool,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        super().__init__("etcd:members:Credentials", name, opts)

        def issue(purpose: str, issuer: Issuer) -> KeyPair:
            holder = holders[purpose]
            leaf = Leaf(
                f"{name}-{purpose}", holder, issuer=issuer, lifetime=lifetime, opts=self.child()
            )
            return leaf.pair

        holders = member_holders(member, address, further_names, root_tools=root_tools)
        server = issue("server", issuers.client)
        peer = issue("peer", issuers.peer)
        tools = issue("tools", issuers.client)
        self.not_after = {
            f"{member}-server": server.not_after,
            f"{member}-peer": peer.not_after,
            f"{member}-tools": tools.not_after,
        }
        trust = {
            paths.PEER_AUTHORITIES: issuers.peer.trusted,
            paths.CLIENT_AUTHORITIES: issuers.client.trusted,
        }
        public = {
            **trust,
            paths.SERVER_CERTIFICATE: _with_chain(server.certificate, issuers.client),
            paths.PEER_CERTIFICATE: peer.certificate,
            paths.TOOLS_CERTIFICATE: tools.certificate,
        }
        keys = {paths.SERVER_KEY: server.key, paths.PEER_KEY: peer.key, paths.TOOLS_KEY: tools.key}
        self.trust = pulumi.Output.all(**trust)
        self.fingerprint = pulumi.Output.all(**public).apply(fingerprint)
        stored = pulumi.Output.all(public, keys).apply(lambda both: _stored_text(*both))
        self.stored = pulumi.Output.secret(stored)
        self.register_outputs({})


def served_name(member: str) -> str:
    """Return the common name of a member's server certificate: usually the member's name.

    etcd treats the common name as a user name, so it must not be that of a client. Validation
    ensures this except for root and admin, which always exist. A member with one of these names
    gets "member NAME", which is safe because client names cannot contain spaces.
    """
    return f"member {member}" if member in {ROOT, ADMIN} else member


def member_holders(
    member: str, address: pulumi.Input[str], further_names: Sequence[str], *, root_tools: bool
) -> dict[str, CertificateHolder]:
    """Return the subjects of the three certificates of a member, by their purpose."""
    return {
        "server": _server_holder(member, address, further_names),
        "peer": _peer_holder(member, address),
        "tools": _tools_holder(member, is_root=root_tools),
    }


def _server_holder(
    member: str, address: pulumi.Input[str], further: Sequence[str]
) -> CertificateHolder:
    return CertificateHolder(
        common_name=served_name(member),
        uses=SERVER_AND_CLIENT,
        names=["localhost", member, *(name for name in further if not is_address(name))],
        addresses=[LOOPBACK, address, *filter(is_address, further)],
    )


def _peer_holder(member: str, address: pulumi.Input[str]) -> CertificateHolder:
    return CertificateHolder(
        common_name=member,
        uses=SERVER_AND_CLIENT,
        names=[member],
        addresses=[address],
    )


def _tools_holder(member: str, *, is_root: bool) -> CertificateHolder:
    """Return the subject of the client certificate for the tools on a member's host.

    With `is_root`, the certificate is for the etcd user root, which exists in every etcd with
    authentication, even after a restore or an adoption. Otherwise it is for the member's own user.
    """
    name = ROOT if is_root else tools_user(member)
    return CertificateHolder(common_name=name, uses=CLIENT_ONLY)


def _with_chain(certificate: pulumi.Output[str], issuer: Issuer) -> pulumi.Output[str]:
    if not issuer.chain:
        return certificate
    return pulumi.Output.all(certificate, *issuer.chain).apply(bundle)


def fingerprint(public: Mapping[str, str]) -> str:
    """Return a short digest of a member's certificate files, given as contents by file name.

    A new private key also changes it, through its certificate.
    """
    text = "\n".join(f"{name}\n{content}" for name, content in sorted(public.items()))
    return hashlib.sha256(text.encode()).hexdigest()[:FINGERPRINT_DIGITS]


def _stored_text(public: Mapping[str, str], keys: Mapping[str, str]) -> str:
    files = {name: File(content=content) for name, content in public.items()}
    for name, content in keys.items():
        files[name] = File(content=content, mode=MODES.get(name, "0600"))
    return f"{fingerprint(public)}\n{pack(files)}"
