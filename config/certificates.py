"""Schema for certificates and their certificate authorities (CAs)."""

import re
from collections.abc import Iterable
from datetime import timedelta
from typing import Annotated, Literal

from pydantic import AfterValidator, Field

from etcd_cluster.common.config_model import Kind, Malformed, Strict
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.quantities import Days
from etcd_cluster.config.served_names import ServedName
from etcd_cluster.config.types import ClientName
from etcd_cluster.etcd.effects import Caution, Effect

ADMIN = "admin"
VALIDITY = timedelta(days=3650)
MONTHS = ("Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec")


def parse_day(text: str) -> str:
    """Return the date as YYYY-MM-DD, or raise Malformed.

    The output of `openssl x509 -enddate` is accepted too. So is a date with a time, because Pulumi
    appends a time to an unquoted date.
    """
    text = text.removeprefix("notAfter=")
    if printed := re.fullmatch(rf"({'|'.join(MONTHS)}) +(\d\d?) [\d:]+ (\d{{4}})( GMT)?", text):
        return f"{printed[3]}-{MONTHS.index(printed[1]) + 1:02}-{int(printed[2]):02}"
    if not re.fullmatch(r"\d{4}-\d\d-\d\d( [\d:]{8}(Z| \+0000 UTC))?", text):
        raise Malformed(
            "is not a date", "write the date that 'pulumi up' prints, for example \"2027-12-23\""
        )
    return text[:10]


Day = Annotated[str, AfterValidator(parse_day)]


class Lifetime(Strict):
    """How long certificates are valid, and when they are due for renewal."""

    validity: Days
    renew: Days

    @property
    def validity_days(self) -> int:
        """Days from issue to expiry."""
        return self.validity.days

    @property
    def renew_days(self) -> int:
        """The number of days before expiry at which renewal becomes due."""
        return self.renew.days


class LeafLifetime(Lifetime):
    """The lifetime of member and client certificates."""

    validity: Days = Field(
        default=VALIDITY,
        description="How long a new certificate is valid. It cannot exceed "
        "`certificates.authority.validity`, which is also the default.",
    )
    renew: Days = Field(
        default=timedelta(days=60),
        description="The period before expiry during which any `pulumi up` renews the certificate.",
    )


class AuthorityLifetime(Lifetime):
    """The two certificate authorities, one for peers and one for clients."""

    validity: Annotated[
        Days,
        Effect.RESTART,
        Caution("clients without `hosts` need the new ca.crt before their copy expires"),
    ] = Field(
        default=VALIDITY,
        description="How long a certificate authority (CA) is valid.",
    )
    renew: Annotated[Days, Effect.RUNS] = Field(
        default=timedelta(days=365),
        description="The period before expiry during which every `pulumi up` prints a warning. "
        "CAs are not rotated automatically.",
    )
    generation: Annotated[
        int,
        Effect.RESTART,
        Caution(
            "clients without `hosts` are locked out unless they get new files during the rotation"
        ),
    ] = Field(
        default=1,
        ge=1,
        description="The generation number of the CAs. To rotate both CAs while the cluster runs, "
        "increment it by one and repeat `pulumi up` until it announces no further phase "
        "([certificates.md](certificates.md)).",
    )
    revoke_former: Annotated[
        Literal["now"] | None,
        Effect.RESTART,
        Caution("clients with a certificate from the previous CA are locked out at once", to="now"),
    ] = Field(
        default=None,
        description="`now` makes the rotation proceed without waiting for clients, for example "
        "after a private key was stolen. Clients with a certificate from the previous CA are "
        "rejected starting with the first `pulumi up`. It needs a new `generation`, or a rotation "
        "that has begun.",
    )
    company_folder: Annotated[str | None, Effect.RUNS] = Field(
        default=None,
        description="A local directory for having your company's certificate authority (CA) sign "
        "the CAs of a new cluster or of the next generation. `pulumi up` writes the signing "
        "requests there, and you add the signed certificates with their chains "
        "([certificates.md](certificates.md#a-company-authority)).",
        examples=["company-ca"],
    )


class Certificates(Strict):
    """Certificates and their lifetimes."""

    authority: AuthorityLifetime = Field(
        default=AuthorityLifetime(), description="The certificate authorities."
    )
    leaf: Annotated[LeafLifetime, Effect.LIVE] = Field(
        default=LeafLifetime(), description="The certificates of members and clients."
    )
    clients: Annotated[tuple[ClientName, ...], Effect.LIVE] = Field(
        default=("apiserver",),
        description="The clients that get their own certificate. `admin` always gets one.",
    )
    names: Annotated[tuple[ServedName, ...], Effect.LIVE] = Field(
        default=(),
        description="Additional DNS names and IP addresses for the server certificates of all "
        "members, for example those of a load balancer ([names.md](names.md)).",
        examples=[["etcd.example.org", "192.0.2.100"]],
    )
    copied: Annotated[dict[ClientName, Day], Kind("mapping of dates"), Effect.LIVE] = Field(
        default={},
        description="The expiry date of the current certificate, for each client. Setting it "
        "confirms that you have replaced all copies of the previous certificate, which clears the "
        "warning and the alert "
        "([certificates.md](certificates.md#copies-of-client-certificates)).",
        examples=[{"apiserver": "2027-12-23"}],
    )

    def with_leaf_validity(self) -> Certificates:
        """Return a copy in which certificates last as long as the CAs, unless configured."""
        if "validity" in self.leaf.model_fields_set:
            return self
        return copy_with(self, leaf=copy_with(self.leaf, validity=self.authority.validity))

    def with_clients(self, names: Iterable[str]) -> Certificates:
        """Return a copy whose `clients` also contains these names."""
        clients = tuple(dict.fromkeys((*self.clients, *names)))
        return copy_with(self, clients=clients)

    @property
    def client_names(self) -> tuple[str, ...]:
        """The names of all clients, with admin first."""
        return (ADMIN, *(name for name in self.clients if name != ADMIN))
