"""The certificate chain from a cluster CA up to a company's root CA. Pure."""

import math
from collections.abc import Sequence
from dataclasses import dataclass

# In the phase `check`, drop_previous.sh keeps the certificates after this line.
LASTING = "# chain of the company\n"


@dataclass(frozen=True, kw_only=True)
class CompanyChain:
    """A cluster CA that a company has signed. All certificates are in PEM format."""

    certificate: str  # members trust only this one
    issuers: tuple[str, ...] = ()  # the root last. Releases before 0.6.0 have accepted none
    root: bytes = b""  # its subject and key, which stay when the company renews it
    not_after: str = ""  # the earliest expiry in the chain, in the tls provider's format
    # How many levels of CAs the path lengths allow below this one: for verifiers that trust it
    # directly, and for those that follow the chain to the root.
    own_levels: float = math.inf
    levels: float = math.inf
    # The company has changed the encoding of the subject, for example to UTF8String. Go compares
    # names byte by byte, so it cannot use a cross-certificate, which has the original encoding.
    is_reencoded: bool = False

    @property
    def below_root(self) -> tuple[str, ...]:
        """This CA's certificate and its issuers, without the root; empty without issuers."""
        return (self.certificate, *self.issuers)[:-1]


REENCODED = (
    "your company's CA has changed the encoding of its subject from PrintableString to another "
    "type, such as UTF8String. Go compares names byte by byte"
)
UNSIGNED = CompanyChain(certificate="")


def has_bridge(previous: CompanyChain | None, new: CompanyChain | None) -> bool:
    """Return whether clients with the previous ca.crt can verify certificates of the new CA.

    That requires a cross-certificate or a common root. None stands for a self-signed CA.
    """
    may_cross_sign = previous is None or previous.levels > 0
    if may_cross_sign and not (new and new.is_reencoded):
        return True
    return bool(previous and new and new.root and new.root == previous.root)


def served_chain[Text](
    signer: CompanyChain | None, previous: CompanyChain | None = None, cross: Text | None = None
) -> Sequence[str | Text]:
    """Return the intermediate CA certificates that members send with their server certificate.

    `signer` is the chain of the CA that signs the server certificate. During a CA rotation,
    `previous` is the chain of the previous CA, and `cross` is the signing CA's certificate as
    cross-signed by the previous CA. The order matters: Go tries every path to a root, but OpenSSL
    follows only the first, which must therefore be valid for clients with the previous ca.crt.
    """
    lasting = [LASTING + certificate for certificate in signer.below_root] if signer else []
    if cross is None:
        return lasting
    if previous is None:
        return [cross, *lasting]
    if previous.levels > 0:
        return [cross, *previous.below_root, *lasting]
    return [*lasting, cross]
