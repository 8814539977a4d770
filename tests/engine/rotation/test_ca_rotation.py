"""Both authorities of a living cluster are rotated, while clients with files of either generation write."""

import re
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.x509.oid import NameOID

from tests.engine.conftest import Machines, made
from tests.engine.helpers.members import processes, voters
from tests.engine.helpers.stack import PROJECT, Stack, kill_up_at
from tests.engine.helpers.writes import Client, writing
from tests.helpers.company_ca import root_ca
from tests.helpers.released import checkout

NAMES = ("m1", "m2", "m3")


def generation(name: x509.Name) -> str:
    """The last word in the name of an authority."""
    return str(name.get_attributes_for_oid(NameOID.COMMON_NAME)[0].value).split()[-1]


def authorities(bundle: str) -> str:
    """The generations in a trust bundle."""
    return "+".join(generation(one.subject) for one in x509.load_pem_x509_certificates(bundle.encode()))


def trusted(machines: Machines) -> set[tuple[str, ...]]:
    """The generations that members trust, for peers and for clients."""
    places = [f"/opt/etcd/ssl/{plane}-ca.crt" for plane in ("peer", "client")]
    return {tuple(authorities(machines.run(name, f"cat {place}")) for place in places) for name in NAMES}


def without_certificate_faults(*clients: Client) -> bool:
    return not [fault for client in clients for fault in client.faults if "certificate" in fault or "tls" in fault]


def run(*command: str) -> int:
    """The exit code of a command in the lab."""
    return subprocess.run(["./lab/run", *command], cwd=PROJECT, capture_output=True, timeout=60).returncode


def member_keys(machines: Machines) -> set[str]:
    """The checksums of all private keys that members use."""
    return {word for name in NAMES for word in machines.run(name, "sha256sum /opt/etcd/ssl/*.key | cut -c-64").split()}


def give_files(machines: Machines, host: str, files: Path) -> None:
    """Copies the files of a client to this host."""
    machines.run(host, "mkdir -p /root/client")
    for file in files.iterdir():
        machines.run(host, f"cat >/root/client/{file.name} <<'END'\n{file.read_text()}\nEND")


def start_client(machines: Machines, host: str) -> None:
    """Starts a client that knows only m3. Like an API server, it reads new certificates, but ca.crt only once."""
    m3 = machines.machines[2]["address"]
    files = "--cacert=/root/client/ca.crt --cert=/root/client/client.crt --key=/root/client/client.key"
    machines.run(host, "cp /opt/etcd/current/bin/etcdctl /root/apiserver")
    machines.run(host, f"systemd-run --unit=client /root/apiserver --endpoints=https://{m3}:2379 {files} watch a")


def preview_with_client(machines: Machines, stack: Stack, files: Path) -> str:
    """The diagnostics of a preview, while a client with these files runs on the host of m2."""
    give_files(machines, "m2", files)
    start_client(machines, "m2")
    output = stack.pulumi("preview")
    machines.run("m2", "systemctl stop client")
    return diagnostics(output)


def diagnostics(output: str) -> str:
    """What Pulumi prints at the end of a run."""
    return output.partition("\nDiagnostics:")[2].partition("\nOutputs:")[0]


@pytest.fixture
def released(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The program of the first release."""
    return checkout(tmp_path_factory.mktemp("released"))


@pytest.fixture
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    """New machines for each test."""
    with made("authorit") as those:
        yield those


@pytest.fixture
def stack(machines: Machines, released: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    """A cluster that the first release has created."""
    stack = Stack("authorities", tmp_path_factory.mktemp("authorities"), machines.config("test"))
    stack.secret("ssh.private_key", machines.key)
    stack.program = released
    stack.up()
    stack.program = PROJECT
    stack.configure({"allow": ["no_backups"]})
    yield stack
    stack.forget()


def revoke_stolen_keys_at_once(machines: Machines, stack: Stack, released: Path) -> None:
    folder = Path(".clients", stack.name, "admin")
    stolen, stolen_keys = released / folder, member_keys(machines)
    stack.configure({"certificates": {"authority": {"generation": 2, "revoke_former": "now"}}})
    for phase, peers, kept in (("trust", "g1+g2", len(NAMES)), ("sign", "g1+g2", 0), ("done", "g2", 0)):
        output = stack.up()
        assert f"generation 2, phase '{phase}'" in output
        assert "an earlier version of this program" not in output
        assert (PROJECT / folder / "client.key").read_text() != (stolen / "client.key").read_text()
        assert len(member_keys(machines) & stolen_keys) == kept, "only the peer keys wait for the second run"
        assert trusted(machines) == {(peers, "g2")}
        etcdctl = stack.output("etcdctl").split()
        assert run(*etcdctl, "endpoint", "health") == 0
        assert run(*(word.replace(str(folder), str(stolen)) for word in etcdctl), "endpoint", "health") != 0


def rotate_to_authorities_of_a_company(machines: Machines, stack: Stack, tmp_path: Path) -> None:
    files, company = PROJECT / ".clients" / stack.name / "admin", tmp_path / "requests"
    previous_files, key = shutil.copytree(files, tmp_path / "previous"), (files / "client.key").read_text()
    m1, m2, _ = (machine["address"] for machine in machines.machines)
    writer = m1.rpartition(".")[0] + ".1"
    authority = {"generation": 3, "company_folder": str(company)}
    stack.configure({"certificates": {"authority": authority}, "limits": {"quiet": "10s"}})
    assert "need certificates from your company" in stack.up()
    assert trusted(machines) == {("g2", "g2")}
    root = root_ca(tmp_path)
    for request in company.glob("*.csr"):
        request.with_suffix(".crt").write_text(root.sign(request.read_text()) + root.chain)
    stack.configure({"settings": {"log_level": "error"}})
    give_files(machines, "m1", files)
    start_client(machines, "m1")

    with writing(stack, rate=5) as previous:
        assert "generation 3, phase 'trust'" in stack.up()
        assert trusted(machines) == {("g2+g3", "g2+g3")}
        before = processes(machines, *NAMES)
        assert "generation 3, phase 'sign'" in stack.up()
        assert processes(machines, *NAMES) == before
        assert generation(x509.load_pem_x509_certificate((files / "client.crt").read_bytes()).issuer) == "g3"
        assert (files / "client.key").read_text() != key
        assert {"peer-authority", "peer-authority-g2", "phase"} <= stack.output("certificates").keys()
        give_files(machines, "m1", files)
        with writing(stack, rate=5) as current:
            # One member then refuses clients of generation 2 until the next run.
            kill_up_at(stack, "without the previous CA")
            failed = diagnostics(stack.up())
            assert "warning: the check failed" in failed
            assert re.search(rf"{writer}, at m[12]: .*sends no certificate.*Give it its new files", failed), failed
            assert f"{m1}, at m3: it has its new certificate, but does not trust generation 3 yet. Restart it" in failed
            assert trusted(machines) == {("g2+g3", "g2+g3")}
            old = previous.finish()
            assert without_certificate_faults(old.everyone), old

            machines.run("m1", "systemctl restart client")
            passed = diagnostics(stack.up())
            assert "the check passed: no client needs generation 2" in passed
            assert f"These clients connected: {writer}, {m1}." in passed
            assert "warning" not in passed

            late = preview_with_client(machines, stack, previous_files)
            assert f"repeats the phase 'check', because these clients have connected since the last check: {m2}" in late
            assert "generation 3, phase 'check'" in late

            kill_up_at(stack, "restart m2", 2)  # the first time in the plan
            assert "generation 3, phase 'done'" in stack.up()
            new = current.finish()
            assert without_certificate_faults(new.everyone, *new.pinned.values()), new
    assert trusted(machines) == {("g3", "g3")}
    assert authorities((files / "ca.crt").read_text()) == "g3+company"
    assert machines.run("m1", "grep log-level /opt/etcd/cfg/etcd.yml") == 'log-level: "error"\n'
    assert voters(machines) == [*NAMES]
    stack.pulumi("preview", "--expect-no-changes")
    print(old, new)  # noqa: T201  the effect on clients


@pytest.mark.soak
def test_stolen_keys_are_useless_for_clients_after_the_first_run_of_this_program(
    machines: Machines, stack: Stack, released: Path
) -> None:
    revoke_stolen_keys_at_once(machines, stack, released)


@pytest.mark.soak
def test_a_company_signs_the_next_authorities_and_each_client_that_needs_the_previous_one_is_named(
    machines: Machines, stack: Stack, released: Path, tmp_path: Path
) -> None:
    revoke_stolen_keys_at_once(machines, stack, released)
    rotate_to_authorities_of_a_company(machines, stack, tmp_path)
