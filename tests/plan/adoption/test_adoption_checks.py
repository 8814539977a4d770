"""All that a running cluster offers is kept or given up by name, and all obstacles are named at once."""

import re
import textwrap
from typing import Any

import pytest
import yaml

from etcd_cluster.common.copies import copy_with
from etcd_cluster.components.members.backup import plain_files
from etcd_cluster.config.parse import parse
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.etcd.render import render_config
from etcd_cluster.etcd.versions import Version
from etcd_cluster.observe.adoption.cluster import _former_backups
from etcd_cluster.observe.adoption.process import options_in_file
from etcd_cluster.plan.adoption.judge import judge_adoption
from etcd_cluster.plan.adoption.losses import refuse_lost_names
from etcd_cluster.plan.adoption.proposal import adoption_keys, configuration_lines
from etcd_cluster.plan.planner import plan
from etcd_cluster.ssh.library import asyncssh
from etcd_cluster.state.adoption.cluster import FormerCluster
from etcd_cluster.state.adoption.stages import former_etcds
from etcd_cluster.state.observed import Observation
from tests.helpers.adoptions import foreign, taken, with_certificates, with_former, with_process
from tests.helpers.observations import changed, refusal_message

SEEN, WANTED = foreign()
RELEASE = {"version": "3.6.18", "url": "https://example.org/etcd.tar.gz", "sha256": "ab" * 32}
MEMBERS = {
    member.name: {
        "kind": "ssh",
        "address": member.address,
        "host_key": asyncssh.generate_private_key("ssh-ed25519").export_public_key().decode().strip(),
    }
    for member in WANTED.voters
}
PLAIN = "http://127.0.0.1:2379"
TICKS = "initial-election-tick-advance"
CHECKPOINTS = {"settings": {"extra": {"feature-gates": "LeaseCheckpoint=true"}}}
METRICS = {"settings": {"metrics_listen": "member"}, "metrics_networks": ["192.0.2.0/24"]}


def configured(**keys: Any) -> ClusterSpec:
    return parse({"name": "test", "release": RELEASE, "members": MEMBERS, "profile": "kubernetes", **keys})


def running(options: dict[str, str] | None = None) -> Observation:
    """A cluster that offers nothing more than a stack, but m3 has these options."""
    seen = SEEN
    for member in WANTED.voters:
        own = {
            "listen-client-urls": member.client_url,
            "listen-peer-urls": member.peer_url,
            "enable-grpc-gateway": "false",
        }
        seen = with_process(seen, member.name, options=own)
    return with_process(seen, "m3", options=own | (options or {}))


def with_dns_names(*further: str) -> Observation:
    """All URLs have names, and the members share one certificate."""
    seen = running()
    resolved = {f"{one.name}.db.test": (one.address,) for one in WANTED.voters}
    members = tuple((one, f"https://{one}.db.test:2380", f"https://{one}.db.test:2379") for one in WANTED.names)
    addresses = ("127.0.0.1", "::1", *(one.address for one in WANTED.voters))
    for name in WANTED.names:
        seen = with_former(seen, name, members=members, resolved=resolved)
        seen = with_certificates(seen, name, names=("localhost", *resolved, *further), addresses=addresses)
    return seen


def judged(seen: Observation, **keys: Any) -> str:
    cluster = FormerCluster(observation=seen, formers=former_etcds(seen))
    return "\n".join(map(str, judge_adoption(cluster, WANTED, configured(**keys))))


def losses(seen: Observation, **keys: Any) -> list[str]:
    """The value of `adopt_without` after the printed commands."""
    names = dict(enumerate(keys.get("adopt_without", ())))
    for index, name in re.findall(r"'etcd-cluster:adopt_without\[(\d+)\]' '?([^' ]+)", judged(seen, **keys)):
        names[int(index)] = name
    return [names[index] for index in range(len(names))]


def proposed(seen: Observation) -> dict[str, Any]:
    return adoption_keys(former_etcds(seen).values(), MEMBERS)


@pytest.mark.parametrize(
    ("option", "value", "name", "keeping"),
    [
        ("enable-grpc-gateway", "true", "gateway", {"clients": {"patroni": {"gateway": True}}}),
        ("listen-client-urls", f"https://192.0.2.3:2379,{PLAIN}", PLAIN, None),
        ("listen-client-urls", "https://192.0.2.3:2379,https://192.0.2.3:4001", "https://192.0.2.3:4001", None),
        ("listen-client-urls", "https://0.0.0.0:2379", "https://0.0.0.0:2379", None),
        ("advertise-client-urls", "https://198.51.100.3:2379", "https://198.51.100.3:2379", None),
        ("listen-metrics-urls", "http://0.0.0.0:2381", "http://0.0.0.0:2381", METRICS),
        ("listen-metrics-urls", "http://localhost:9379", "http://localhost:9379", {"ports": {"metrics": 9379}}),
        ("election-timeout", "5000", "election-timeout", {"settings": {"election_timeout": "2s"}}),
        ("quota-backend-bytes", "-1", "quota-backend-bytes", None),
        ("max-wals", "0", "max-wals", None),
        ("auth-token", "jwt,priv-key=/key", "auth-token", None),
        ("cipher-suites", "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "cipher-suites", None),
        ("feature-gates", "InitialCorruptCheck=true,LeaseCheckpoint=true", "LeaseCheckpoint", CHECKPOINTS),
        ("experimental-enable-lease-checkpoint", "true", "enable-lease-checkpoint", CHECKPOINTS),
        (TICKS, "false", TICKS, {"settings": {"extra": {TICKS: False}}}),
        ("unsafe-no-fsync", "true", "unsafe-no-fsync", None),
        ("of-a-later-release", "false", "of-a-later-release", None),
    ],
)
def test_an_offer_is_refused_until_it_is_kept_or_given_up(option: str, value: str, name: str, keeping: Any) -> None:
    seen = running({option: value})
    assert losses(seen, adopt_without=["other"]) == ["other", name]
    assert judged(seen, adopt_without=[name]) == ""
    assert ("It cannot be kept" in judged(seen)) == (keeping is None)
    assert keeping is None or judged(seen, **keeping) == ""


def test_the_gateway_is_on_without_an_option() -> None:
    assert "gateway" in losses(SEEN)


def test_the_value_of_an_unknown_option_is_not_printed() -> None:
    assert "s3cret" not in judged(running({"backup-token": "s3cret"}))


@pytest.mark.parametrize("version", ["3.5.37", "3.6.18", "3.7.5"])
def test_the_proposal_keeps_all_options_of_a_member_of_this_program(version: str) -> None:
    settings = {
        "quota": "9GiB",
        "corrupt_check_time": "12h",
        "stop_grpc_service_on_defrag": True,
        "auto_compaction": {"mode": "revision", "retention": 9},
        "extra": {
            TICKS: False,
            "LeaseCheckpoint": True,
            "auth-token-ttl": "10m",
            "compaction-sleep-interval": "20ms",
            "grpc-keepalive-timeout": 0,
            "snapshot-catchup-entries": 9000,
        },
    }
    spec = configured(settings=settings, allow=["large_quota"], profile="etcd")
    seen = running(options_in_file(render_config(spec.settings, spec.etcd_member("m3"), Version.parse(version))))
    assert judged(seen, **proposed(seen)) == ""
    assert dict(configured(**proposed(seen)).settings) == dict(spec.settings)


def test_an_option_that_the_release_ignores_is_not_proposed() -> None:
    seen = with_former(running({"max-learners": "2", "grpc-keepalive-interval": "1h0m0s"}), "m3", version="3.5.37")
    assert proposed(seen)["settings"]["extra"] == {"grpc-keepalive-interval": "1h"}


def test_the_highest_limit_of_all_members_is_proposed() -> None:
    seen = running({"quota-backend-bytes": str(1 << 30)})
    assert judged(seen, **proposed(seen)) == ""


def test_a_database_without_a_limit_gets_no_quota_that_it_has_reached() -> None:
    seen = running({"quota-backend-bytes": "-1"})
    seen = changed(seen, "m3", status=copy_with(seen["m3"].status, db_size=3 << 30))
    assert "etcd-cluster:settings.quota 4GiB" in judged(seen, adopt_without=["quota-backend-bytes"])
    assert judged(seen, adopt_without=["quota-backend-bytes"], settings={"quota": "4GiB"}) == ""


def test_each_name_of_a_shared_certificate_is_kept_where_it_leads() -> None:
    seen = with_dns_names("etcd.db.test")
    assert losses(seen) == ["etcd.db.test", "m1.db.test", "m2.db.test", "m3.db.test"]
    keys = proposed(seen)
    assert configured(**keys).further_names("m2") == ["etcd.db.test", "m2.db.test"]
    assert judged(seen, **keys) == judged(taken(seen, "m2"), **keys) == ""
    assert judged(seen, certificates={"names": ["*.db.test"]}) == ""
    assert "m2.db.test" in losses(seen, members=MEMBERS | {"m1": MEMBERS["m1"] | {"names": ["m2.db.test"]}})


def test_a_name_that_no_configuration_can_have_is_not_proposed() -> None:
    seen = with_dns_names("my_etcd")
    assert losses(seen, **proposed(seen)) == ["my_etcd"]


def test_the_printed_configuration_has_addresses_where_the_urls_have_names() -> None:
    lines = configuration_lines(former_etcds(with_dns_names()).values(), WANTED)
    member = yaml.safe_load(textwrap.dedent("\n".join(lines)))["etcd-cluster:members"]["m2"]
    assert (member["address"], member["endpoint_name"]) == ("192.0.2.2", "m2.db.test")


def test_peer_urls_get_addresses_before_the_first_stop_unless_a_name_leads_elsewhere_on_one_host() -> None:
    seen = with_dns_names()
    assert str(plan(seen, WANTED)[0]) == "write addresses into the peer URLs of m1, m2, m3"
    seen = with_former(seen, "m3", resolved=seen["m3"].former.resolved | {"m1.db.test": ("198.51.100.1",)})
    assert "does not lead to that address on every host" in refusal_message(seen, WANTED)


def test_a_member_name_that_is_no_host_name_is_changed_in_etcd() -> None:
    seen = with_former(running(), "m1", members=(("etcd_1", "https://192.0.2.1:2380", ""),))
    assert "cannot have these names: etcd_1.\nWrite a host name" in judged(seen)


def test_independent_obstacles_are_named_together() -> None:
    seen = running({"enable-v2": "true", "max-txn-ops": "999", "cors": "a"})
    seen = with_process(seen, "m3", dependent_units=("api.service",))
    text = judged(with_former(seen, "m2", version="3.6.17", has_authentication=True))
    for reason in ("enable-v2", "api.service", "3.6.17", "`authentication`", "max_txn_ops", "cors"):
        assert reason in text


def test_a_takeover_that_has_recorded_no_names_keeps_those_that_the_members_serve() -> None:
    seen = changed(taken(SEEN, *WANTED.names), "m2", names=("localhost", "m2", "db2.test"))
    cluster = FormerCluster(observation=seen, formers=former_etcds(SEEN))
    assert "add it to members.m2.names" in str(refuse_lost_names(configured(), cluster))
    members = MEMBERS | {"m2": MEMBERS["m2"] | {"names": ["db2.test"]}}
    assert refuse_lost_names(configured(members=members), cluster) is None


def with_backups(**keys: Any) -> ClusterSpec:
    restic = {"url": "https://example.org/restic.bz2", "sha256": "ab" * 32}
    return configured(backup={"store": "/mnt/backups", "restic": restic, **keys})


def keep_to_set(former: dict[str, Any], **keys: Any) -> dict[str, str]:
    """The printed values of backup.keep, if the hosts have the `backup` of a lost stack."""
    lost = with_backups(**former)
    files = {name: file.content for name, file in plain_files(lost, lost.backup, lost.etcd_members[0]).items()}
    formers = former_etcds(with_process(running(), "m1", starter="stack"))
    backups = _former_backups(formers, {"m1": files | {"password": "secret"}})
    cluster = FormerCluster(observation=running(), formers=formers, backups=backups)
    text = "\n".join(map(str, judge_adoption(cluster, WANTED, with_backups(**keys))))
    return dict(re.findall(r"backup\.keep\.(\w+)'? (\w+)", text))


@pytest.mark.parametrize("keep", [{"within": "365d"}, {"last": 500}, {"within": "6h", "hourly": 48, "weekly": 52}])
def test_the_default_retention_deletes_no_backups_of_a_lost_stack(keep: dict[str, Any]) -> None:
    printed = keep_to_set({"keep": keep})
    assert printed.items() >= {key: str(value) for key, value in keep.items()}.items()
    fixed = {key: int(value) if value.isdecimal() else value for key, value in printed.items()}
    assert not keep_to_set({"keep": keep}, keep=fixed)


@pytest.mark.parametrize(
    ("keep", "keys"),
    [
        ({}, {}),
        ({"last": 20, "within": "6h", "daily": 14}, {}),
        ({"within": "365d"}, {"keep": {"within": "30d"}}),
        ({"within": "365d"}, {"store": "/mnt/other"}),
        ({"within": "365d"}, {"read_only": True}),
    ],
)
def test_a_retention_that_is_written_or_deletes_nothing_is_accepted(keep: dict[str, Any], keys: dict[str, Any]) -> None:
    assert not keep_to_set({"keep": keep}, **keys)
