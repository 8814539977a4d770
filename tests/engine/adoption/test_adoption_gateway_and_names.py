"""An adoption keeps what clients use: the gateway for real Patroni, and DNS names."""

import json
import shutil
from pathlib import Path

import pytest
import yaml

from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers import access, patroni
from tests.engine.helpers import adoption_clusters as former
from tests.engine.helpers.members import listed
from tests.engine.helpers.releases import FIRST, release
from tests.engine.helpers.stack import PROJECT
from tests.helpers.wrapping import one_line

pytestmark = [pytest.mark.soak, pytest.mark.usefixtures("the_lab")]
NAMES = {member: f"{member}.db.test" for member in ("m1", "m2", "m3")}
URLS = [f"https://{name}:2379" for name in NAMES.values()]
FOR_ALL = "etcd.db.test"
PLAIN = "http://127.0.0.1:2379"
START = "EnvironmentFile=/etc/etcd.env\nExecStart=/usr/bin/etcd --quota-backend-bytes -1"
HOSTS = f"{former.SHARED}/hosts"


def start_cluster(machines: Machines, scheme: str) -> None:
    """With DNS names in all URLs that can have one, and with a URL without TLS on loopback."""
    former.on_all(machines, "systemctl stop etcd; rm -rf /var/lib/etcd")
    for member, address in former.addresses(machines).items():
        options = {
            "data-dir": "/var/lib/etcd",
            "listen-client-urls": f"https://{address}:2379,{PLAIN}",
            "advertise-client-urls": f"https://{NAMES[member]}:2379",
            "initial-advertise-peer-urls": f"https://{NAMES[member]}:2380",
            "initial-cluster": ",".join(f"{one}=https://{name}:2380" for one, name in NAMES.items()),
        }
        variables = former.variables(machines, member, former.PKI, **options)
        former.write(machines, member, "/etc/etcd.env", variables.replace("https:", f"{scheme}:"))
        former.write(machines, member, "/etc/systemd/system/etcd.service", former.UNIT.format(START))
    former.on_all(machines, "systemctl daemon-reload && systemctl enable --now etcd")


def install(machines: Machines) -> None:
    former.fetch_programs(machines)
    former.make_one_certificate(machines, FOR_ALL, *NAMES.values(), authority="one that OpenSSL accepts")
    lab("release", FIRST)
    shutil.copytree(PROJECT / release(FIRST)["directory"], former.shared_folder(machines) / "release")
    lines = [f"{address} {NAMES[member]} {FOR_ALL}\n" for member, address in former.addresses(machines).items()]
    former.write(machines, "m1", HOSTS, "".join(["127.0.0.1 localhost\n", *lines]))
    former.on_all(machines, f"cp {former.SHARED}/release/etcd* /usr/bin && cat {HOSTS} >>/etc/hosts")


def follow_the_advice_on_authentication(machines: Machines, folder: Path) -> None:
    for arguments in ("user add root:secret", "user grant-role root root", "auth enable"):
        former.former_etcdctl(machines, arguments)
    advice = former.init(machines, folder / "denied", "m1")[0].text
    assert "set client-cert-auth to true" in advice
    assert "it was not checked whether the common name" in one_line(advice)
    for member in NAMES:
        machines.run(member, "echo ETCD_CLIENT_CERT_AUTH=true >>/etc/etcd.env && systemctl restart etcd")
    for arguments in former.printed_user_commands(advice):
        former.former_etcdctl(machines, f"--user root:secret {arguments}")
    former.init(machines, folder / "granted", "m1")
    [written] = (folder / "granted").glob("Pulumi.*.yaml")
    assert yaml.safe_load(written.read_text())["config"]["etcd-cluster:authentication"] == "true"
    former.former_etcdctl(machines, "auth disable")


def patroni_command(machines: Machines, folder: Path) -> list[object]:
    """It finds the names in a file that only its own mount namespace has."""
    shared = former.shared_folder(machines)
    with_names = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', shared / "hosts"]
    return [*with_names, *patroni.patroni_command(URLS, shared / "client", folder)]


def leader_key(machines: Machines) -> dict[str, object]:
    return json.loads(former.former_etcdctl(machines, f"get {patroni.LEADER_KEY} -w json"))["kvs"][0]


def test_patroni_stays_primary_and_names_stay_valid_in_a_cluster_with_dns_names_and_a_plain_url(tmp_path: Path) -> None:
    with made("offers") as machines:
        install(machines)
        start_cluster(machines, "http")
        look, written = former.init(machines, tmp_path / "plain", "m1", "m2")
        assert (look.code, written) == (3, {})
        assert "Change the cluster to TLS" in look.text

        start_cluster(machines, "https")
        follow_the_advice_on_authentication(machines, tmp_path)
        look, written = former.init(machines, tmp_path / "init", "m1", "m3")
        assert former.printed_losses(look.text) == ["gateway", PLAIN, "quota-backend-bytes"]
        stack = former.new_stack("adoption-offers", machines, tmp_path, adopt_without=[])
        stack.configure(former.printed_configuration(former.refused_preview(stack)))
        assert former.printed_losses(stack.failed_up()) == former.printed_losses(look.text)
        clients = {"patroni": {"gateway": True}}
        stack.configure(written | {"clients": clients, "adopt_without": [PLAIN, "quota-backend-bytes"]})
        assert "write addresses into the peer URLs of m1, m2, m3" in stack.pulumi("preview")

        log = tmp_path / "patroni.log"
        with patroni.started(log, *patroni_command(machines, tmp_path)):
            patroni.wait_for(patroni.is_primary, log)
            patroni.wait_for(lambda: "the leader with the lock" in log.read_text(), log)
            leader = leader_key(machines)
            stack.up()
            machines.run("m2", "bash /opt/etcd/former/give-back")
            former.wait_until_former_is_healthy(machines)
            assert "take over m2" in stack.up()
            renewals = log.read_text().count("the leader with the lock")
            patroni.wait_for(lambda: log.read_text().count("the leader with the lock") > renewals + 1, log)
            assert (patroni.is_primary(), leader_key(machines)) == (True, leader)
            assert "demot" not in log.read_text().lower()
        peer_urls = {one["name"]: one["peerURLs"] for one in listed(machines)}
        assert peer_urls == {name: [f"https://{at}:2380"] for name, at in former.addresses(machines).items()}

        at_once = {"authority": {"revoke_former": "now"}}
        stack.configure({"adopted_certificates": "replace", "certificates": at_once})
        assert former.printed_losses(stack.failed_up())[-1] == FOR_ALL
        stack.configure({"certificates": written["certificates"] | at_once})
        assert "phase 'sign'" in stack.up()
        assert stack.output("endpoints") == URLS
        shutil.copytree(access.files_of(stack, "admin"), former.shared_folder(machines) / "new")
        endpoints = ",".join([*URLS, f"https://{FOR_ALL}:2379"])
        options = f"--cacert ca.crt --cert client.crt --key client.key --endpoints {endpoints}"
        machines.run("m1", f"cd {former.SHARED}/new && /usr/bin/etcdctl {options} endpoint health")
        stack.forget()
