"""An adoption is refused if it would lock out a client, stop the backups, or leave a member unable to start."""

from datetime import timedelta
from typing import Any

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.config.parse import parse
from etcd_cluster.plan.adoption.judge import judge_adoption
from etcd_cluster.state.accounts import Accounts, ObservedAccounts
from etcd_cluster.state.adoption.cluster import FormerBackups, FormerCluster
from etcd_cluster.state.adoption.stages import former_etcds
from etcd_cluster.state.desired import DesiredUser
from etcd_cluster.state.observed import Observation
from tests.components.stacks import RELEASE, RESTIC, existing
from tests.helpers.adoptions import TLS, foreign, stopped_in, with_certificates, with_former, with_process
from tests.helpers.observations import refusal_message
from tests.helpers.wrapping import one_line

SEEN, WANTED = foreign()
BACKUPS = FormerBackups(cluster="test", store="/srv/backups", password="p", every=timedelta(days=9), keep={})
STORE = {"store": BACKUPS.store, "restic": RESTIC | {"url": "https://example.org/restic.bz2"}}
CIPHERS = {"cipher_suites": ["TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"]}


def refusals(observation: Observation, backups: FormerBackups | None = None, **keys: Any) -> str:
    cluster = FormerCluster(observation=observation, formers=former_etcds(observation), backups=backups)
    spec = parse({"name": "test", "release": RELEASE, "members": existing("m1", "m2", "m3"), **keys})
    return one_line(" ".join(refusal.message for refusal in judge_adoption(cluster, WANTED, spec)))


def test_cipher_suites_that_exclude_the_key_of_a_member_are_refused() -> None:
    problem = "has a certificate with an RSA key, which settings.cipher_suites excludes"
    without_rsa = SEEN
    for name in WANTED.names:
        without_rsa = with_certificates(without_rsa, name, is_rsa=False)
    assert problem in refusals(SEEN, settings=CIPHERS)
    assert problem not in refusals(without_rsa, settings=CIPHERS)


@pytest.mark.parametrize(("version", "is_refused"), [("3.4.23", True), ("3.6.16", False)])
def test_tls_1_3_is_not_required_while_a_member_may_lack_it(version: str, is_refused: bool) -> None:
    text = refusals(foreign(version)[0], settings={"tls_min_version": "TLS1.3"})
    assert ("may not support TLS 1.3" in text) == is_refused


def test_the_backups_of_the_hosts_do_not_end_with_the_adoption() -> None:
    assert "this run would stop them, and delete their password" in refusals(SEEN, BACKUPS)
    assert "this run would stop them" not in refusals(SEEN, BACKUPS, backup=STORE)


def test_the_cluster_keeps_the_name_under_which_the_store_has_its_backups() -> None:
    text = refusals(SEEN, BACKUPS, backup=STORE, name="other")
    assert "a cluster with the name other would not find them" in text
    assert "etcd-cluster:name test" in text


@pytest.mark.parametrize(
    ("observed", "problem"),
    [
        (ObservedAccounts(complaint="no leader"), "the users of the cluster cannot be read: no leader"),
        (
            ObservedAccounts(is_enabled=True, accounts=Accounts(), wrong_passwords=("db",)),
            "the adoption would change the password of db, and so lock out a client",
        ),
    ],
    ids=["unread users", "another password"],
)
def test_no_member_is_taken_over_unless_the_clients_keep_their_access(observed: ObservedAccounts, problem: str) -> None:
    text = refusal_message(copy_with(SEEN, authentication=observed), copy_with(WANTED, authentication=True))
    assert problem in one_line(text)


@pytest.mark.parametrize(
    ("common_name", "checks_certificates", "advice"),
    [
        ("", "true", "etcdctl auth disable"),
        ("node 1", "true", "the common name 'node 1' does not have the role root"),
        ("node", "false", "it was not checked whether the common name node has the role root"),
    ],
)
def test_a_member_whose_certificate_is_denied_is_not_taken_over(
    common_name: str, checks_certificates: str, advice: str
) -> None:
    denied = with_former(with_certificates(SEEN, "m2", common_name=common_name), "m2", is_denied=True)
    denied = with_process(denied, "m2", options=TLS | {"client-cert-auth": checks_certificates})
    assert advice in one_line(refusal_message(denied, WANTED))


def test_the_id_of_another_cluster_is_suggested_only_if_all_hosts_have_it() -> None:
    one = with_former(SEEN, "m3", cluster_id="c2")
    everyone = with_former(with_former(one, "m1", cluster_id="c2"), "m2", cluster_id="c2")
    assert "but these hosts have another one" in one_line(refusal_message(one, WANTED))
    assert "etcd-cluster:adopt c2" not in refusal_message(one, WANTED)
    assert "etcd-cluster:adopt c2" in refusal_message(everyone, WANTED)


def test_a_stack_that_has_a_cluster_is_not_advised_to_adopt_another_etcd() -> None:
    text = one_line(refusal_message(SEEN, copy_with(WANTED, adopt="", known_cluster="c9")))
    assert "this program did not start it. These hosts are not changed." in text
    assert "This configuration adopts" not in text


def test_the_lines_for_an_adoption_come_with_what_prevents_it() -> None:
    text = one_line(refusal_message(with_process(SEEN, "m2", etcdctl=""), copy_with(WANTED, adopt="")))
    assert "This configuration adopts the cluster while it runs" in text
    assert "the host has no etcdctl" in text.partition("But ")[2]


def test_a_member_that_a_killed_run_has_stopped_does_not_start_with_an_earlier_release() -> None:
    observation, desired = foreign("3.6.16", release="3.5.37")
    assert "cannot be taken over with etcd 3.5.37" in refusal_message(stopped_in(observation, "m2", "begun"), desired)


def test_authentication_is_not_turned_on_while_clients_have_their_former_certificates() -> None:
    observation = copy_with(SEEN, authentication=ObservedAccounts(accounts=Accounts()))
    assert "authentication is not turned on, because" in refusal_message(
        observation, copy_with(WANTED, authentication=True)
    )


def test_the_gateway_is_not_turned_on_if_it_would_act_as_a_user_that_clients_need() -> None:
    observed = ObservedAccounts(is_enabled=True, accounts=Accounts(users={"shared": ("root",)}), served=("shared",))
    observation = with_certificates(SEEN, "m1", common_name="shared")
    desired = copy_with(WANTED, authentication=True, users=(DesiredUser(name="db", gateway=True, password="p"),))
    text = one_line(refusal_message(copy_with(observation, authentication=observed), desired))
    assert "its clients would get the permissions of shared without a password" in text
    assert "give each member a server certificate with its own name" in text
