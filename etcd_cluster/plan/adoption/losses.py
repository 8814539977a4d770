"""Finds features that clients of a running cluster would lose in an adoption. Pure."""

from collections.abc import Iterable, Iterator, Mapping
from itertools import chain
from textwrap import indent
from typing import NamedTuple
from urllib.parse import urlsplit

from etcd_cluster.advice.actions import UP, ByHand, set_key_actions
from etcd_cluster.advice.fixes import Action, fix_option
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.quantities import format_size
from etcd_cluster.config.namespace import key_path
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.etcd.members import LOOPBACK, Member
from etcd_cluster.plan.adoption import settings
from etcd_cluster.plan.adoption.names import is_valid_name, name_owners, served_names
from etcd_cluster.plan.adoption.options import Options, is_on, offered_options
from etcd_cluster.plan.adoption.refusals import PAGE
from etcd_cluster.plan.refusals import refusal
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.adoption import urls
from etcd_cluster.state.adoption.cluster import FormerCluster
from etcd_cluster.state.adoption.former_etcd import FormerEtcd
from etcd_cluster.state.client_hosts.endpoints import has_name

ITEM_MARGIN = "    "


class Loss(NamedTuple):
    """One feature of the former cluster that the adoption would remove."""

    name: str  # for `adopt_without`
    meaning: str
    to_keep: tuple[Action, ...] = ()  # empty: no configuration keeps it

    def __str__(self) -> str:
        """Return a list item that names the feature an adoption would drop, and how to keep it."""
        advice = "It cannot be kept."
        if self.to_keep:
            advice = str(fix_option(*self.to_keep, when="you want to keep it"))
        return f"  - {self.name}: {self.meaning}. {indent(advice, ITEM_MARGIN).strip()}"


def _by_hand(text: str) -> ByHand:
    return ByHand(task="keep_feature", text=text)


GATEWAY = Loss(
    "gateway",
    "JSON over HTTP. Patroni and APISIX need it, Kubernetes and etcdctl do not",
    (_by_hand("write such a client into `clients`, with `gateway: true`"),),
)
MEANINGS = {
    "auth-token": "another kind of tokens. Clients with a password have to log in again",
    "cipher-suites": "a list of cipher suites. Members will accept all that etcd has by default",
}


def refuse_losses(spec: ClusterSpec, formers: Mapping[str, FormerEtcd]) -> Refusal | None:
    """Return a refusal if adopting these etcd processes would drop a feature that they have.

    Features that the configuration keeps, or waives in `adopt_without`, are accepted.
    """
    return _refuse(spec, _losses(spec, formers))


def refuse_lost_names(spec: ClusterSpec, cluster: FormerCluster) -> Refusal | None:
    """Return a refusal if new certificates would lack a name that the adopted ones contain.

    Names that are waived in `adopt_without` are accepted.
    """
    formers = {}
    for name, former in cluster.formers.items():
        if former.server:  # version 0.3.0 recorded no DNS names
            server = copy_with(
                former.server, names=former.server.names or cluster.observation[name].names
            )
            formers[name] = copy_with(former, server=server)
    of_members = (_name_losses(spec, former, formers) for former in formers.values())
    return _refuse(spec, chain.from_iterable(of_members))


def _refuse(spec: ClusterSpec, found: Iterable[Loss]) -> Refusal | None:
    waived = spec.configuration.adopt_without
    losses = {one.name: one for one in found if one.name not in waived}
    if not losses:
        return None
    lines = [
        "clients may use these features of the cluster, but the configuration does not keep them:",
        *map(str, losses.values()),
    ]
    decide = ByHand(task="keep_or_give_up", text="keep the features that clients need")
    waive = set_key_actions(("adopt_without",), [*waived, *losses])[len(waived) :]
    return refusal(
        "\n".join(lines),
        fix_option(decide, UP),
        fix_option(*waive, UP, when="no client needs any of them", note=f"See {PAGE}."),
    )


def _losses(spec: ClusterSpec, formers: Mapping[str, FormerEtcd]) -> Iterator[Loss]:
    for name, former in formers.items():
        options = former.process.options
        if is_on(options.get("enable-grpc-gateway", "true")) and not spec.gateway_clients:
            yield GATEWAY
        yield from _client_url_losses(former, spec.etcd_member(name))
        yield from _metrics_losses(spec, former, spec.etcd_member(name))
        yield from _name_losses(spec, former, formers)
        yield from _option_losses(spec, options)


def _client_url_losses(former: FormerEtcd, member: Member) -> Iterator[Loss]:
    advertised = urls.split_urls(former.process.options.get("advertise-client-urls", ""))
    for url in (*urls.listened_urls(former, "client"), *advertised):
        is_local = urls.host_of(url) in {LOOPBACK, "localhost"}
        if not url.startswith("https:"):
            yield Loss(url, "a URL for clients without TLS")
        elif not urls.has_port_of(url, member.client_url):
            yield Loss(url, "a URL for clients with an additional port")
        elif not (is_local or urls.leads_to(former, url, member.client_url)):
            yield Loss(url, f"a URL for clients at other addresses than `address` and {LOOPBACK}")


def _metrics_losses(spec: ClusterSpec, former: FormerEtcd, member: Member) -> Iterator[Loss]:
    for url in urls.listened_urls(former, "metrics"):
        host = urls.host_of(url)
        is_local = host in {LOOPBACK, "localhost"}
        is_own = is_local or host in {member.address, *urls.ALL_ADDRESSES}
        if not (is_own and url.startswith("http:")):
            yield Loss(url, "a URL for metrics")
            continue
        changes: list[Action] = []
        if urlsplit(url).port != member.ports.metrics:
            changes += set_key_actions(("ports", "metrics"), urlsplit(url).port)
        if not is_local and spec.settings.metrics_listen != "member":
            changes += set_key_actions(("settings", "metrics_listen"), "member")
            changes.append(_by_hand("write the networks of your scrapers into `metrics_networks`"))
        if changes:
            yield Loss(url, "a URL for metrics", tuple(changes))


def _name_losses(
    spec: ClusterSpec, former: FormerEtcd, formers: Mapping[str, FormerEtcd]
) -> Iterator[Loss]:
    """Yield a Loss for each name in `former`'s server certificate that new certificates lack.

    `former` is one member of the cluster to adopt. Members often share one certificate, so a host
    name or address that belongs to one member is required only in that member's new certificate.
    """
    owners = name_owners(former)
    for name in served_names(former):
        owner = owners.get(name)
        if owner and owner not in spec.members:
            continue  # it was removed, or `members` is refused
        lacking = {member for member, other in formers.items() if name not in served_names(other)}
        holders = {owner} if owner else spec.members.keys() - lacking
        if any(has_name(_next_names(spec, member), name) for member in holders):
            continue
        key = ("members", min(holders)) if len(holders) == 1 else ("certificates",)
        to_keep = (_by_hand(f"add it to {key_path(key)}.names"),) if is_valid_name(name) else ()
        yield Loss(name, "a name in the server certificate, until the phase 'sign'", to_keep)


def _next_names(spec: ClusterSpec, member: str) -> list[str]:
    return [member.lower(), spec.etcd_member(member).address, *spec.further_names(member)]


def _option_losses(spec: ClusterSpec, options: Options) -> Iterator[Loss]:
    """Yield the options of the etcd being adopted that the configuration does not keep.

    The values of unknown options are not printed, because they may be secret.
    """
    expressed = settings.former_settings(options)
    extra = settings.former_extra(options, spec.release.version.minor)
    differing = settings.differing_settings(options, spec.etcd_settings)
    # An explicit value is the user's decision, and a lower limit has its own refusal.
    settled = {*spec.settings.model_fields_set, *settings.LIMITS}
    for name in offered_options(options):
        if name in expressed:
            key, value = expressed[name]
            if key in differing and key not in settled:
                yield Loss(name, "an option of etcd", set_key_actions(("settings", key), value))
        elif name in extra:
            key, text = extra[name]
            if key not in spec.settings.extra:
                to_keep = set_key_actions(("settings", "extra", key), text)
                yield Loss(name, "an option of etcd", to_keep)
        elif name == settings.QUOTA and settings.has_no_quota(options):
            quota = format_size(spec.settings.quota)
            yield Loss(name, f"a database without a limit. It gets settings.quota, {quota}")
        else:
            yield Loss(
                name, MEANINGS.get(name, "an option or a value that `settings` does not have")
            )
