"""Authorities whose certificates a company's own authority signs."""

import shlex
import subprocess
from pathlib import Path

import pulumi
import pytest

from etcd_cluster.components.pki import company
from tests.components.stacks import RELEASE, existing
from tests.needs import require_programs
from tests.program import Program, run

REQUEST = "tls:index/certRequest:CertRequest"
SUBJECT = "/O=etcd-cluster/CN=c etcd peer g2"
EXTENSIONS = {
    "short": ",pathlen:0",
    "long": ",pathlen:1",
    "signature": "\nkeyUsage=digitalSignature",
    "server": "\nextendedKeyUsage=serverAuth",
    "names": "\nnameConstraints=permitted;DNS:example.org,excluded;DNS:.lab.example.org,excluded;IP:10.0.0.0/255.0.0.0",
    "both": "\nkeyUsage=keyCertSign\nextendedKeyUsage=serverAuth,clientAuth",
}


def openssl(folder: Path, command: str) -> None:
    require_programs("openssl")
    subprocess.run(["openssl", *shlex.split(command)], cwd=folder, check=True, capture_output=True)


@pytest.fixture(scope="module")
def signed(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder with a request, and with certificates that a company could have made of it."""
    folder = tmp_path_factory.mktemp("company")
    curve = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
    openssl(folder, f"req -x509 {curve} -keyout root.key -out root.crt -subj /CN=company")
    openssl(folder, f"req -new {curve} -keyout own.key -out own.csr -subj '{SUBJECT}'")
    openssl(folder, f"req -new {curve} -keyout other.key -out other.csr -subj '{SUBJECT}'")
    openssl(folder, "req -new -key own.key -out renamed.csr -subj '/CN=renamed'")
    by_company = "-CA root.crt -CAkey root.key -CAcreateserial"
    (folder / "ca.ext").write_text("basicConstraints=critical,CA:TRUE\n")
    for name, options in {"own": "", "other": "", "renamed": "", "expired": "-days -1"}.items():
        csr = f"{name if name != 'expired' else 'own'}.csr"
        openssl(folder, f"x509 -req -in {csr} {by_company} {options} -extfile ca.ext -out {name}.crt")
    for name, extension in EXTENSIONS.items():
        (folder / f"{name}.ext").write_text(f"basicConstraints=critical,CA:TRUE{extension}\n")
        openssl(folder, f"x509 -req -in own.csr {by_company} -extfile {name}.ext -out {name}.crt")
    openssl(folder, f"x509 -req -in own.csr {by_company} -out leaf.crt")
    (folder / "chain.crt").write_text((folder / "own.crt").read_text() + (folder / "root.crt").read_text())
    (folder / "text.crt").write_text("no certificate")
    return folder


@pytest.mark.parametrize(
    ("name", "words"),
    [
        ("own", ""),
        ("other", "has another key than the request"),
        ("renamed", "has the subject 'CN=renamed' instead of 'CN=c etcd peer g2,O=etcd-cluster'"),
        ("expired", "has expired"),
        ("leaf", "cannot sign other certificates"),
        ("short", "cannot sign the next authority, because it has the path length 0"),
        ("signature", "has a key usage without the signing of certificates"),
        ("server", "cannot sign certificates for both servers and clients"),
        ("chain", "has 2 certificates, and members would trust all of them"),
        ("text", "is not a certificate in PEM format"),
    ],
)
def test_only_an_intermediate_authority_for_the_request_is_accepted(signed: Path, name: str, words: str) -> None:
    found = company.certificate_fault((signed / f"{name}.crt").read_text(), (signed / "own.csr").read_text())
    assert found.startswith(words)
    assert bool(found) == bool(words)


@pytest.mark.parametrize("name", ["own", *EXTENSIONS])
def test_clients_that_trust_an_accepted_authority_also_trust_members_of_the_next_one(
    signed: Path, tmp_path: Path, name: str
) -> None:
    """In a rotation without `revoke_former`, the previous authority signs the next one, and that one signs members."""
    curve = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
    for common_name in ("g3", "m1"):
        openssl(tmp_path, f"req -new {curve} -keyout {common_name}.key -out {common_name}.csr -subj /CN={common_name}")
    previous = f"-CA {signed / name}.crt -CAkey {signed / 'own.key'} -set_serial 1 -extfile {signed / 'ca.ext'}"
    openssl(tmp_path, f"x509 -req -in g3.csr {previous} -out g3.crt")
    openssl(tmp_path, "x509 -req -in m1.csr -CA g3.crt -CAkey g3.key -set_serial 1 -out m1.crt")
    verify = f"openssl verify -purpose sslclient -partial_chain -trusted {signed / name}.crt -untrusted g3.crt m1.crt"
    done = subprocess.run(shlex.split(verify), cwd=tmp_path, capture_output=True)
    fault = company.certificate_fault((signed / f"{name}.crt").read_text(), (signed / "own.csr").read_text())
    assert (done.returncode == 0) == (fault == ""), done.stderr


def program(folder: Path, request: str, **known: object) -> Program:
    authority = {"generation": 2, "company_folder": str(folder)}
    config = {"name": "c", "release": RELEASE, "members": existing("m1"), "certificates": {"authority": authority}}
    last = {"pulumi:pulumi:readStackOutputs": {"outputs": {"cluster_id": "c1", **known}}}
    return run(config, {**last, REQUEST: {"cert_request_pem": request}})


@pytest.mark.slow
def test_members_change_only_after_both_certificates_are_signed(signed: Path, tmp_path: Path) -> None:
    request, certificate = ((signed / f"own.{ending}").read_text() for ending in ("csr", "crt"))
    (tmp_path / "peer-g2.crt").write_text(certificate)
    waiting = program(tmp_path, request)
    assert {"c-peer-authority-g2-request", "c-client-authority-g2-request"} <= set(waiting)
    assert "renewal" not in waiting["c-rollout"].inputs["stdin"]["value"]
    assert certificate not in waiting["c-m1-install"].inputs["stdin"]["value"]
    (tmp_path / "client-g2.crt").write_text(f"{certificate.strip()}")
    begun = program(tmp_path, request)
    assert '"by_company": true' in begun["c-rollout"].inputs["stdin"]["value"]
    assert begun["c-m1-install"].inputs["stdin"]["value"].count(f"authority\n{certificate}") == 2
    assert "c-peer-authority-g2-certificate" not in begun


@pytest.mark.slow
def test_a_wrong_certificate_is_refused_with_the_name_of_its_file(signed: Path, tmp_path: Path) -> None:
    for plane in ("peer", "client"):
        (tmp_path / f"{plane}-g2.crt").write_text((signed / "other.crt").read_text())
    with pytest.raises(AssertionError, match=r"-g2\.crt has another key than the request beside it"):
        program(tmp_path, (signed / "own.csr").read_text())


@pytest.mark.slow
def test_a_cluster_does_not_change_to_other_authorities_if_the_certificates_of_the_company_are_lost(
    signed: Path, tmp_path: Path
) -> None:
    request, certificate = ((signed / f"own.{ending}").read_text() for ending in ("csr", "crt"))
    known = {"authorities": {"generation": 2, "by_company": True}}
    (tmp_path / "peer-g2.crt").write_text(certificate)
    with pytest.raises(AssertionError, match=r"needs to be the folder with peer-g2\.crt and client-g2\.crt"):
        program(tmp_path, request, **known)
    (tmp_path / "client-g2.crt").write_text(certificate)
    assert "c-peer-authority-g2-certificate" not in program(tmp_path, request, **known)


def test_a_folder_that_cannot_be_used_is_named_without_a_traceback(tmp_path: Path) -> None:
    (tmp_path / "file").touch()
    with pytest.raises(pulumi.RunError, match=r"company_folder: .*peer-g2\.csr cannot be written: Not a directory"):
        company.write_request(str(tmp_path / "file/folder"), "peer", 2, "request")
    (tmp_path / "peer-g2.crt").mkdir()
    with pytest.raises(pulumi.RunError, match=r"company_folder: .*peer-g2\.crt cannot be read: Is a directory"):
        company.has_signed(str(tmp_path), 2)


def test_names_that_the_constraints_of_the_company_do_not_allow_are_refused(signed: Path, tmp_path: Path) -> None:
    allowed = ["example.org", "*.etcd.example.org", "lab.example.org", "192.0.2.1", "2001:db8::1"]
    refused = ["badexample.org", "a.lab.example.org", "10.0.0.1"]
    certificate, request = (signed / "names.crt").read_text(), (signed / "own.csr").read_text()
    (tmp_path / "client-g2.crt").write_text(certificate)
    assert company.signature(str(tmp_path), "client", 2, allowed)(request) == certificate
    with pytest.raises(pulumi.RunError, match=f"do not allow {', '.join(refused)}, so"):
        company.signature(str(tmp_path), "client", 2, allowed + refused)(request)
    assert not company.names_fault((signed / "own.crt").read_text(), refused)
