"""The configuration of certificates and their certificate authorities (CAs)."""

import re
from collections.abc import Iterable
from datetime import timedelta
from typing import Annotated, Literal

from pydantic import AfterValidator, Field

from etcd_cluster.config.served_names import ServedName
from etcd_cluster.config.types import ClientName
from etcd_cluster.etcd.copies import copy_with
from etcd_cluster.etcd.effects import Caution, Effect
from etcd_cluster.etcd.model import Kind, Malformed, Strict
from etcd_cluster.etcd.quantities import Days

ADMIN = "admin"
MONTHS = ("Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec")


def parse_day(text: str) -> str:
    """A date, also as `openssl x509 -enddate` prints it; Malformed for anything else.

    Pulumi adds a time to a date without quotes.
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
        """Days before expiry from which renewal is due."""
        return self.renew.days


class LeafLifetime(Lifetime):
    """Certificates of members and clients."""

    validity: Days = Field(
        default=timedelta(days=365),
        description="How long a new certificate is valid: "
        "at most as long as an authority. `init` writes 3650d.",
    )
    renew: Days = Field(
        default=timedelta(days=60),
        description="The time before expiry in which any `pulumi up` renews the certificate.",
    )


class AuthorityLifetime(Lifetime):
    """The two certificate authorities, one for peers and one for clients."""

    validity: Annotated[
        Days,
        Effect.RESTART,
        Caution("clients without `hosts` need the new ca.crt before their copy expires"),
    ] = Field(
        default=timedelta(days=3650),
        description="How long a certificate authority (CA) is valid.",
    )
    renew: Annotated[Days, Effect.RUNS] = Field(
        default=timedelta(days=365),
        description="The time before expiry in which every `pulumi up` prints a warning. "
        "Authorities are not rotated automatically.",
    )
    generation: Annotated[
        int,
        Effect.RESTART,
        Caution("clients without `hosts` are locked out unless they get new files in the rotation"),
    ] = Field(
        default=1,
        ge=1,
        description="To rotate both authorities while the cluster runs, "
        "raise this number by one, and run `pulumi up` until it prints no further phase "
        "([certificates.md](certificates.md)).",
    )
    revoke_former: Annotated[
        Literal["now"] | None,
        Effect.RESTART,
        Caution(
            "clients with a certificate of the previous authority are locked out at once", to="now"
        ),
    ] = Field(
        default=None,
        description="`now`: "
        "the rotation does not wait for clients, for example because a key was stolen. Clients "
        "with a certificate of the previous authority are refused from the first `pulumi up` on.",
    )
    company_folder: Annotated[str | None, Effect.RUNS] = Field(
        default=None,
        description="If your company's certificate authority (CA) has to sign the authorities "
        "of a new cluster, or of the next generation: a local folder, "
        "into which `pulumi up` writes the requests, and you write the signed certificates "
        "with their chains ([certificates.md](certificates.md#a-company-authority)).",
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
        description="Further DNS names and IP addresses in the server certificates of all members, "
        "for example of a load balancer ([names.md](names.md)).",
        examples=[["etcd.example.org", "192.0.2.100"]],
    )
    copied: Annotated[dict[ClientName, Day], Kind("mapping of dates"), Effect.LIVE] = Field(
        default={},
        description="For each client, the last day of its current certificate. "
        "This confirms that you have replaced all copies of the previous one. It ends the warning "
        "and the alert ([certificates.md](certificates.md#copies-of-client-certificates)).",
        examples=[{"apiserver": "2027-12-23"}],
    )

    def with_clients(self, names: Iterable[str]) -> "Certificates":
        """The same, with a certificate for each of these clients too."""
        clients = tuple(dict.fromkeys((*self.clients, *names)))
        return copy_with(self, clients=clients)

    @property
    def client_names(self) -> tuple[str, ...]:
        """All clients, admin first."""
        return (ADMIN, *(name for name in self.clients if name != ADMIN))
