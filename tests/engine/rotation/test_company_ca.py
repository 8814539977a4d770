"""Clusters under the root and the issuing CA of a company, with clients in Go, C and Python."""

import shutil
import subprocess
import sys
from collections.abc import Iterator
from datetime import timedelta
from pathlib import Path

import pytest

from tests.engine.conftest import VERSION, Machines, made
from tests.engine.helpers.members import etcdctl, processes, wait_until
from tests.engine.helpers.stack import PROJECT, Stack, kill_up_at
from tests.helpers.company_ca import CA, LAST_CA, as_pkcs7, root_ca
from tests.helpers.released import V0_5_0, checkout
from tests.helpers.wrapping import one_line

# In every version of Python, this context refuses a partial chain. pip has a copy of urllib3.
URLLIB3 = """
import ssl, sys
from pip._vendor import urllib3
url, ca, certificate, key = sys.argv[1:]
context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
context.check_hostname = False  # urllib3 does that
pool = urllib3.PoolManager(ssl_context=context, ca_certs=ca, cert_file=certificate, key_file=key, retries=False)
assert pool.request("GET", url + "/health").status == 200
"""
FAILED_HANDSHAKE = 35  # an exit code of curl
CURL = ("curl", "--disable", "--silent", "--show-error", "--fail", "--noproxy", "*")


def run(*command: object) -> subprocess.CompletedProcess[str]:
    return subprocess.run(["./lab/run", *map(str, command)], cwd=PROJECT, capture_output=True, text=True, timeout=120)


class Site:
    """A stack, its machines, and the CAs of its company."""

    def __init__(self, machines: Machines, folder: Path) -> None:
        self.machines = machines
        self.addresses = {machine["name"]: machine["address"] for machine in machines.machines}
        self.folder = folder
        self.requests = folder / "requests"
        self.root = root_ca(folder)
        self.issuing = self.root.issue("issuing", f"{CA},pathlen:1")
        self.stack = Stack("company", folder, machines.config("test", allow=["no_backups"], limits={"quiet": "10s"}))
        self.stack.secret("ssh.private_key", machines.key)
        self.configure(1)

    @property
    def files(self) -> Path:
        return self.stack.program / ".clients/company/admin"

    @property
    def processes(self) -> dict[str, str]:
        return processes(self.machines, *self.addresses)

    def configure(self, generation: int, **keys: str) -> None:
        authority = {"generation": generation, "company_folder": str(self.requests), **keys}
        self.stack.configure({"certificates": {"authority": authority}})

    def sign(self, generation: int, extensions: str = LAST_CA) -> None:
        """Answers one request with PEM in a wrong order, and the other with PKCS #7."""
        for plane in ("peer", "client"):
            request = self.requests / f"{plane}-g{generation}.csr"
            text = f"{self.issuing.chain}Yours:\n{self.issuing.sign(request.read_text(), extensions)}"
            request.with_suffix(".crt").write_bytes(text.encode() if plane == "peer" else as_pkcs7(self.folder, text))

    def sign_for(self, lifetime: timedelta) -> None:
        for request in self.requests.glob("*-g1.csr"):
            signed = self.issuing.with_lifetime(self.issuing.sign(request.read_text(), LAST_CA), lifetime)
            request.with_suffix(".crt").write_text(signed + self.issuing.chain)

    def errors(self, certificate: Path, ca: Path) -> dict[str, str]:
        """By the name of each client that cannot use every member."""
        key = certificate.with_suffix(".key")
        files = ("--cacert", ca, "--cert", certificate, "--key", key)
        etcdctl = (f".cache/release/{VERSION}/etcdctl", "--dial-timeout=30s", "--command-timeout=30s")
        errors = {}
        for address in self.addresses.values():
            url = f"https://{address}:2379"
            results = {
                "etcdctl": run(*etcdctl, *files, "--endpoints", url, "put", "a", "b"),
                "curl": run(*CURL, *files, f"{url}/health"),
                "urllib3": run(sys.executable, "-c", URLLIB3, url, ca, certificate, key),
            }
            errors |= {client: done.stderr for client, done in results.items() if done.returncode}
        return errors

    def assert_clients_work(self, *previous: Path) -> None:
        for files in (self.files, *previous):
            assert self.errors(files / "client.crt", files / "ca.crt") == {}
        assert self.errors(self.files / "client.crt", self.root.file) == {}


@pytest.fixture
def site(the_lab: None, tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[Site]:  # noqa: ARG001
    with made("company", getattr(request, "param", 3)) as machines:
        created = Site(machines, tmp_path)
        yield created
        created.stack.forget()


def assert_strangers_are_refused(site: Site) -> None:
    named_root = site.issuing.issue("root", f"subjectAltName=IP:{site.addresses['m1']}")
    key = named_root.file.with_suffix(".key").read_text()
    site.machines.run("m1", f"cat >/root/stranger.pem <<'END'\n{named_root.chain}{key}END")
    for port, plane, own in ((2379, "client", "tools"), (2380, "peer", "peer")):
        # In TLS 1.2, a refusal is part of the handshake. The firewall lets only members reach the peer port.
        url = f"https://{site.addresses['m1']}:{port}/version"
        curl = f"cd /opt/etcd/ssl && curl -sS --noproxy '*' --http1.1 --tls-max 1.2 --cacert {plane}-ca.crt {url}"
        assert "etcdserver" in site.machines.run("m1", f"{curl} --cert {own}.crt --key {own}.key")
        assert site.machines.attempt("m1", f"{curl} --cert /root/stranger.pem").returncode == FAILED_HANDSHAKE


def create(site: Site) -> None:
    asked = site.stack.run("up", "--yes")
    assert asked.code != 0
    assert f"Hand {site.requests}/peer-g1.csr and {site.requests}/client-g1.csr to" in asked.text
    assert "Traceback" not in asked.text
    site.sign(1)
    shutil.copy(site.requests / "peer-g1.crt", site.requests / "client-g1.crt")
    refused = site.stack.run("preview")
    assert refused.code != 0
    assert "client-g1.crt has no certificate for the key" in refused.text
    for name in site.addresses:
        site.machines.run(name, "test ! -e /opt/etcd")
    site.sign(1)
    site.stack.up()
    site.assert_clients_work()
    assert_strangers_are_refused(site)


@pytest.mark.parametrize("site", [1], indirect=True)
def test_a_new_cluster_serves_its_clients_and_no_other_certificate_of_the_company(site: Site) -> None:
    create(site)
    assert site.stack.output("ca_certificate") == (site.files / "ca.crt").read_text()


@pytest.mark.soak
def test_clients_work_in_every_phase_of_a_rotation_with_pathlen_0(site: Site) -> None:
    create(site)
    site.stack.pulumi("preview", "--expect-no-changes")
    previous = shutil.copytree(site.files, site.folder / "previous")
    site.configure(2)
    assert "need certificates from your company" in site.stack.up()
    site.sign(2)
    for phase in ("trust", "sign"):
        assert f"generation 2, phase '{phase}'" in site.stack.up()
        site.assert_clients_work(previous)
        assert_strangers_are_refused(site)
    site.stack.set_key("limits.quiet", "10m")
    kill_up_at(site.stack, "has refused no client yet")  # one member stays without generation 1
    site.assert_clients_work()
    site.stack.set_key("limits.quiet", "10s")
    assert "the check passed" in site.stack.up()
    site.assert_clients_work(previous)
    assert "generation 2, phase 'done'" in site.stack.up()
    site.assert_clients_work()
    assert_strangers_are_refused(site)
    site.stack.operation("status")


@pytest.mark.soak
@pytest.mark.parametrize("site", [1], indirect=True)
def test_the_revert_of_a_revocation_that_failed_at_a_client_does_not_bring_the_stolen_key_back(site: Site) -> None:
    check = "test ! -e /root/only.crt || cmp ca.crt /root/only.crt"
    app = {"hosts": {"m1": None}, "directory": "/etc/app", "check": check, "timeout": "2s"}
    site.stack.configure({"clients": {"app": app}})
    site.stack.failed_up()
    site.sign(1)
    site.stack.up()
    stolen = shutil.copytree(site.files, site.folder / "stolen") / "client.crt"
    assert site.errors(stolen, site.root.file) == {}

    def is_stolen_key_refused() -> bool:
        files = ("--insecure", "--cert", stolen, "--key", stolen.with_suffix(".key"))
        site.machines.run("m1", "systemctl is-active etcd")
        return run(*CURL, *files, f"https://{site.addresses['m1']}:2379/health").returncode != 0

    assert not is_stolen_key_refused()
    site.machines.run("m1", "cp /etc/app/ca.crt /root/only.crt")
    site.stack.configure({"certificates": {"authority": {"generation": 2, "revoke_former": "now"}}})
    assert "app on m1" in site.stack.failed_up()
    assert is_stolen_key_refused()

    site.machines.run("m1", "rm /root/only.crt")
    site.configure(1)
    assert "certificates.authority.generation 2" in site.stack.failed_up()
    site.configure(2)
    for _ in range(2):
        site.stack.run("up", "--yes")
        assert is_stolen_key_refused()


@pytest.mark.soak
def test_expired_cas_that_are_signed_again_keep_the_data_and_are_reported_until_they_are_out_of_use(site: Site) -> None:
    site.stack.failed_up()
    site.sign_for(timedelta(minutes=3))
    site.stack.up()
    etcdctl(site.machines, "m1", "put kept yes")
    is_valid = (
        "cd /opt/etcd/ssl && openssl x509 -checkend 0 -in peer-ca.crt || openssl x509 -checkend 0 -in client-ca.crt"
    )
    wait_until("the CAs have expired", lambda: site.machines.attempt("m1", is_valid).returncode != 0, 240)
    wait_until("no member answers", lambda: "0 of 3" in site.stack.attempt_operation("status").stdout)
    assert "restore" not in site.stack.attempt_operation("status").stdout

    site.sign_for(timedelta(days=100))
    site.stack.configure({"settings": {"log_level": "warn"}})
    repaired = site.stack.pulumi("up", "--yes")
    assert "renew the certificates of m1, m2, m3, and restart them together" in one_line(repaired)
    assert etcdctl(site.machines, "m2", "get kept")["count"] == 1
    site.assert_clients_work()

    site.configure(2)
    site.stack.up()
    site.sign(2)
    assert "phase 'trust'" in site.stack.up()
    strict = site.stack.attempt_operation("status", "--strict")
    assert (strict.returncode != 0, "a CA is valid only until" in one_line(strict.stdout)) == (True, True)


@pytest.mark.soak
@pytest.mark.parametrize("site", [1], indirect=True)
def test_a_released_stack_that_has_ignored_the_folder_stays_until_it_rotates(site: Site, tmp_path_factory) -> None:
    site.stack.program = checkout(tmp_path_factory.mktemp("released"), V0_5_0)
    site.stack.up()
    previous = site.files
    site.stack.program = PROJECT
    assert "company_folder has no effect" in site.stack.up()
    assert (site.files / "ca.crt").read_text() == (previous / "ca.crt").read_text()
    site.configure(2)
    site.stack.up()
    site.sign(2)
    for phase in ("trust", "sign", "check"):
        assert f"generation 2, phase '{phase}'" in site.stack.up()
        for files in (previous, site.files):
            assert site.errors(files / "client.crt", files / "ca.crt") == {}
    site.stack.up()
    site.assert_clients_work()


@pytest.mark.soak
def test_a_released_stack_with_only_the_intermediate_gets_its_chain_without_a_restart(
    site: Site, tmp_path_factory
) -> None:
    site.stack.program = checkout(tmp_path_factory.mktemp("released"), V0_5_0)
    site.stack.up()
    site.configure(2, revoke_former="now")
    site.stack.up()
    for request in site.requests.glob("*.csr"):
        request.with_suffix(".crt").write_text(site.issuing.sign(request.read_text(), options="-days 3650 -text"))
    for _ in range(3):
        site.stack.up()
    site.configure(2)
    site.stack.program = PROJECT
    assert "client-g2.crt has no chain" in site.stack.up()
    before = site.processes
    assert "has no chain" in one_line(site.stack.operation("status").stdout)
    assert set(site.errors(site.files / "client.crt", site.files / "ca.crt")) == {"urllib3"}
    answer = site.requests / "client-g2.crt"
    answer.write_text(answer.read_text() + site.issuing.chain)
    assert "has no chain" not in site.stack.up()
    site.assert_clients_work()
    assert site.processes == before
