"""Both authorities of a living cluster are replaced, while clients with files of either generation write."""

import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.x509.oid import NameOID

from tests.engine.conftest import Machines
from tests.engine.members import processes, voters
from tests.engine.stack import PROJECT, Stack, kill_up_at
from tests.engine.writes import Client, writing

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


@pytest.fixture(scope="module")
def stack(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stack]:
    """One cluster for both tests."""
    made = Stack("authorities", tmp_path_factory.mktemp("authorities"), machines.config("test"))
    made.configure({"limits": {"quiet": "10s"}})
    made.secret("ssh.private_key", machines.key)
    made.up()
    yield made
    made.forget()


def test_both_authorities_are_replaced_and_a_client_that_needs_the_former_one_is_named(
    machines: Machines, stack: Stack
) -> None:
    stack.configure({"certificates": {"authority": {"generation": 2}}})
    files = PROJECT / ".clients" / stack.name / "admin"
    key = (files / "client.key").read_text()
    with writing(stack, rate=5) as former:
        assert "generation 2, phase 'trust'" in stack.up()
        assert trusted(machines) == {("g1+g2", "g1+g2")}
        before = processes(machines, *NAMES)
        assert "generation 2, phase 'sign'" in stack.up()
        assert processes(machines, *NAMES) == before
        assert generation(x509.load_pem_x509_certificate((files / "client.crt").read_bytes()).issuer) == "g2"
        assert (files / "client.key").read_text() != key
        assert {"peer-authority", "peer-authority-g1", "phase"} <= stack.output("certificates").keys()
        with writing(stack, rate=5) as current:
            # m1 then refuses clients of generation 1 until the next run.
            kill_up_at(stack, "without the former authority")
            output = stack.up()
            writer = machines.machines[0]["address"].rpartition(".")[0] + ".1"
            assert f"these clients need them: {writer}" in output
            assert trusted(machines) == {("g1+g2", "g1+g2")}
            old = former.finish()
            assert without_certificate_faults(old.everyone), old

            assert "no client needs generation 1" in stack.up()
            kill_up_at(stack, "restart m2", 2)  # the first time in the plan
            assert "generation 2, phase 'done'" in stack.up()
            new = current.finish()
            assert without_certificate_faults(new.everyone, *new.pinned.values()), new
    assert trusted(machines) == {("g2", "g2")}
    assert authorities((files / "ca.crt").read_text()) == "g2"
    assert voters(machines) == [*NAMES]
    stack.pulumi("preview", "--expect-no-changes")
    print(old, new)  # noqa: T201  the effect on clients


def sign(folder: Path, request: Path) -> None:
    """Signs the request with the authority of a company, which is in `folder`."""
    key, root = folder / "root.key", folder / "root.crt"
    if not root.exists():
        options = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=company"
        run("openssl", "req", "-x509", *options.split(), "-keyout", str(key), "-out", str(root))
    (folder / "ca.ext").write_text("basicConstraints=critical,CA:TRUE\n")
    signing = ["-CA", str(root), "-CAkey", str(key), "-CAcreateserial", "-extfile", str(folder / "ca.ext")]
    run("openssl", "x509", "-req", "-in", str(request), *signing, "-out", str(request.with_suffix(".crt")))


def run(*command: str) -> int:
    """The exit code of a command in the lab."""
    return subprocess.run(["./lab/run", *command], cwd=PROJECT, capture_output=True, timeout=60).returncode


def test_a_stolen_key_is_useless_for_clients_after_one_run_and_a_company_can_sign_the_next_authorities(
    machines: Machines, stack: Stack, tmp_path: Path
) -> None:
    files, company = PROJECT / ".clients" / stack.name / "admin", tmp_path / "requests"
    copy = shutil.copytree(files, tmp_path / "former")
    etcdctl = stack.output("etcdctl").split()
    former = [word.replace(str(files.relative_to(PROJECT)), str(copy)) for word in etcdctl]
    authority = {"generation": 3, "revoke_former": "now", "company_folder": str(company)}
    stack.configure({"certificates": {"authority": authority}})
    assert "need certificates from your company" in stack.up()
    assert trusted(machines) == {("g2", "g2")}
    for request in company.glob("*.csr"):
        sign(tmp_path, request)
    for phase, peers in {"trust": "g2+g3", "sign": "g2+g3", "done": "g3"}.items():
        assert f"generation 3, phase '{phase}'" in stack.up()
        assert trusted(machines) == {(peers, "g3")}
        assert run(*etcdctl, "endpoint", "health") == 0
        assert run(*former, "endpoint", "health") != 0
