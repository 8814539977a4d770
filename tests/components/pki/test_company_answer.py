"""The file that a company returns, and the chain that members make of it."""

import base64
import json
import ssl
import subprocess
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, load_pem_private_key
from cryptography.x509.name import _ASN1Type

from etcd_cluster.components.pki.company_answer import AnswerError, checked_chain
from etcd_cluster.components.pki.company_chain import CompanyChain, has_bridge, served_chain
from tests.helpers.company_ca import CA, LAST_CA, Holder, as_pkcs7, openssl, root_ca

NAMES = f"{CA}\nnameConstraints=permitted;DNS:example.org,excluded;DNS:.lab.example.org,excluded;IP:10.0.0.0/255.0.0.0"


def read(own: Holder, answer: str | bytes | None = None, names=(), days: int = 2) -> CompanyChain:
    """The chain, judged this many days from now."""
    answer = own.chain if answer is None else answer
    content = answer.encode() if isinstance(answer, str) else answer
    return checked_chain(content, own.request, names, datetime.now(UTC) + timedelta(days=days), needs_root=True)


def test_every_usual_form_gives_the_same_chain(tmp_path: Path) -> None:
    root = root_ca(tmp_path)
    issuing = root.issue("issuing")
    own = issuing.issue("own", LAST_CA)
    texts = [root.certificate, own.certificate, issuing.certificate]
    packed = as_pkcs7(tmp_path, "".join(texts))
    needless = root.sign(issuing.request, options="-days 1") + root_ca(tmp_path, "other").certificate
    answers: list[str | bytes] = [
        own.chain,
        "Grüße\nsubject=CN = x\n".join(["", *texts, ""]),
        "".join(map(str.strip, texts)),
        needless + own.chain * 2,
        own.chain.replace("\n", "\r\n").encode("utf-16"),
        json.dumps({"ca_chain": texts}),
        b"".join(map(ssl.PEM_cert_to_DER_cert, texts)),
        packed,
        base64.encodebytes(packed),
        ssl.DER_cert_to_PEM_cert(packed),
        as_pkcs7(tmp_path, own.chain, "PEM"),
        ssl.PEM_cert_to_DER_cert(own.certificate) + own.above.encode(),
        own.certificate.encode() + as_pkcs7(tmp_path, own.above),
    ]
    [chain] = {read(own, answer) for answer in answers}
    assert (chain.certificate, chain.issuers) == (own.certificate, (issuing.certificate, root.certificate))


def test_a_file_without_a_whole_chain_for_the_request_is_refused_with_the_cause(tmp_path: Path) -> None:
    root = root_ca(tmp_path)
    issuing = root.issue("issuing")
    own = issuing.issue("own")
    renamed = openssl(tmp_path, "req -new -key own.key -subj /CN=renamed").decode()
    causes = {
        "": "has no certificates",
        "0 certificates": "has no certificates",
        own.request: "has no certificates",
        own.chain[:100] + own.chain[200:]: "a damaged one",
        issuing.issue("other").chain: "no certificate for the key of 'CN=own'",
        issuing.sign(renamed) + own.above: "has the subject 'CN=renamed' instead of 'CN=own'",
        own.certificate: "lacks the certificate of 'CN=issuing'",
        own.certificate + root.certificate: "lacks the certificate of 'CN=issuing'",
        own.certificate + issuing.certificate: "lacks the certificate of 'CN=company'",
        own.certificate + root.issue("issuing").chain: "lacks the certificate of 'CN=issuing'",
    }
    for answer, cause in causes.items():
        with pytest.raises(AnswerError, match=cause):
            read(own, answer)
    with pytest.raises(AnswerError, match="is not valid before"):
        read(own, days=-1)


@pytest.mark.parametrize(
    ("extensions", "options", "cause"),
    [
        (CA, "-days 1", "has expired"),
        (CA, "-sha1", "is signed with SHA-1"),
        ("basicConstraints=CA:FALSE", "", "cannot sign other certificates"),
        ("basicConstraints=CA:TRUE\nkeyUsage=digitalSignature", "", "has a key usage that does not allow signing"),
        (f"{CA}\nextendedKeyUsage=serverAuth", "", "cannot sign for both"),
        (NAMES, "", "has name constraints"),
    ],
)
def test_a_fault_is_named_with_its_place_in_the_chain(
    tmp_path: Path, extensions: str, options: str, cause: str
) -> None:
    faulty = root_ca(tmp_path).issue("faulty", extensions, options)
    for own in (faulty, faulty.issue("own")):
        with pytest.raises(AnswerError, match=f"'CN=faulty', which {cause}"):
            read(own, names=["m1"])


def test_a_ca_with_pathlen_0_cannot_sign_an_authority(tmp_path: Path) -> None:
    with pytest.raises(AnswerError, match=r"'CN=issuing', which has pathlen:0.*for example the root"):
        read(root_ca(tmp_path).issue("issuing", LAST_CA).issue("own"))


def test_only_names_outside_of_the_constraints_are_refused(tmp_path: Path) -> None:
    allowed = ["example.org", "*.etcd.example.org", "lab.example.org", "192.0.2.1", "2001:db8::1"]
    refused = ["badexample.org", "a.lab.example.org", "10.0.0.1"]
    with pytest.raises(AnswerError, match=f"members: {', '.join(refused)}. Sign"):
        read(root_ca(tmp_path).issue("own", NAMES), names=allowed + refused)


def test_an_authority_ends_with_the_first_certificate_of_its_chain(tmp_path: Path) -> None:
    issuing = root_ca(tmp_path).issue("issuing", options="-days 9")
    assert read(issuing.issue("own")).not_after == read(issuing).not_after


@pytest.mark.parametrize("has_same_root", [True, False])
@pytest.mark.parametrize(("of_issuing", "of_previous"), [(CA, CA), (CA, LAST_CA), (f"{CA},pathlen:1", CA)])
def test_a_rotation_is_allowed_exactly_if_openssl_accepts_new_members_with_previous_files(
    tmp_path: Path, of_issuing: str, of_previous: str, *, has_same_root: bool
) -> None:
    root = root_ca(tmp_path)
    previous = root.issue("issuing", of_issuing).issue("g1", of_previous)
    new = (root if has_same_root else root_ca(tmp_path, "other")).issue("next").issue("g2", LAST_CA)
    new.issue("m1", "basicConstraints=CA:FALSE")
    (tmp_path / "sent").write_text("".join(served_chain(read(new), read(previous), previous.sign(new.request))))
    for trusted in (previous.chain, root.certificate):
        (tmp_path / "trusted").write_text(trusted)
        verify = ["openssl", "verify", "-trusted", "trusted", "-untrusted", "sent", "m1.crt"]
        done = subprocess.run(verify, cwd=tmp_path, capture_output=True)
        assert (done.returncode == 0) == has_bridge(read(previous), read(new)), done.stderr


DIRECTORY = "permitted;dirName:company\n[company]\nO=company"


@pytest.mark.parametrize(
    ("extension", "named"),
    [
        (f"nameConstraints=critical,{DIRECTORY}", "2.5.29.30 (name constraints with a directory name"),
        ("1.2.3.4=critical,ASN1:NULL", "1.2.3.4,"),
        ("subjectAltName=critical,RID:1.2.3", "2.5.29.17 (SubjectAlternativeName)"),
        ("issuerAltName=critical,DNS:ca.example.org", "2.5.29.18 (IssuerAlternativeName)"),
    ],
)
def test_a_critical_extension_that_go_does_not_know_is_refused(tmp_path: Path, extension: str, named: str) -> None:
    root = root_ca(tmp_path)
    with pytest.raises(AnswerError) as refused:
        read(root.issue("own", f"{CA}\n{extension}"))
    assert f"has the critical extension {named}" in str(refused.value)
    assert read(root.issue("own", f"{CA}\n{extension.replace('critical,', '')}"))


def test_critical_extensions_that_go_knows_are_accepted(tmp_path: Path) -> None:
    known = "nameConstraints=critical,permitted;DNS:example.org\ncertificatePolicies=critical,1.2.3"
    assert read(root_ca(tmp_path).issue("own", f"{CA}\n{known}"))


def test_a_subject_in_another_encoding_is_accepted_but_cannot_be_cross_signed(tmp_path: Path) -> None:
    root = root_ca(tmp_path)
    own = root.issue("own")
    as_utf8 = openssl(tmp_path, "req -new -key own.key -subj /CN=own").decode()
    same, reencoded = read(own), read(own, root.sign(as_utf8) + own.above)
    assert (same.is_reencoded, reencoded.is_reencoded) == (False, True)
    assert (has_bridge(None, same), has_bridge(None, reencoded)) == (True, False)
    assert has_bridge(read(root.issue("previous")), reencoded), "clients have the same root"


@pytest.mark.parametrize(
    ("extension", "options", "part"),
    [
        ("", "-set_serial -5", "a negative serial number"),
        ("authorityInfoAccess=critical,OCSP;URI:http://ca.test", "", "the extension AuthorityInformationAccess marked"),
        ("authorityKeyIdentifier=critical,keyid:always", "", "the extension AuthorityKeyIdentifier marked"),
        ("subjectKeyIdentifier=critical,hash", "", "the extension SubjectKeyIdentifier marked"),
        ("nameConstraints=permitted;DNS:example.org.", "", "the name constraint 'example.org.'"),
        ("nameConstraints=excluded;DNS:a..org", "", "the name constraint 'a..org'"),
        ("nameConstraints=permitted;email:@example.org", "", "the name constraint '@example.org'"),
        ("nameConstraints=permitted;URI:10.0.0.1", "", "the name constraint '10.0.0.1'"),
        ("subjectAltName=DNS:größe.test", "", "the alternative name 'größe.test'"),
        ("subjectAltName=URI:http://ca.test./", "", "the alternative name 'http://ca.test./'"),
        ("certificatePolicies=1.2.3,1.2.3", "", "the same certificate policy twice"),
        ("crlDistributionPoints=point\n[point]\nrelativename=name\n[name]\nCN=x", "", "a CRL distribution point"),
    ],
)
def test_what_go_cannot_parse_is_refused_in_every_certificate_of_the_path(
    tmp_path: Path, extension: str, options: str, part: str
) -> None:
    faulty = root_ca(tmp_path).issue("faulty", f"{CA}\n{extension}", options)
    for own, fix in ((faulty, "Sign the request next to it"), (faulty.issue("own"), "Have that certificate reissued")):
        with pytest.raises(AnswerError, match=f"'CN=faulty', which has {part}.* cannot parse that. {fix}"):
            read(own)


@pytest.mark.parametrize(
    ("curve", "part"),
    [("brainpoolP256r1", "on the curve brainpoolP256r1"), ("P-256 -pkeyopt ec_param_enc:explicit", "with explicit")],
)
def test_a_key_that_go_cannot_parse_is_refused(tmp_path: Path, curve: str, part: str) -> None:
    with pytest.raises(AnswerError, match=f"'CN=company', which has a key {part}"):
        read(root_ca(tmp_path, curve=curve).issue("own"))


def test_a_subject_that_go_cannot_parse_is_refused(tmp_path: Path) -> None:
    root = root_ca(tmp_path)
    issuing = root.issue("issuing")
    key = load_pem_private_key((tmp_path / "issuing.key").read_bytes(), None)
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, "issuing", _ASN1Type.UniversalString)])
    request = x509.CertificateSigningRequestBuilder().subject_name(name).sign(key, SHA256())
    issuing.file.write_text(root.sign(request.public_bytes(Encoding.PEM).decode()))
    with pytest.raises(AnswerError, match="UniversalString in its subject"):
        read(issuing.issue("own"))


def test_unusual_certificates_that_go_can_parse_are_accepted(tmp_path: Path) -> None:
    extensions = [
        CA,
        "1.2.3=critical,ASN1:NULL",
        "authorityInfoAccess=OCSP;URI:http://ca.test",
        "nameConstraints=excluded;DNS:.a.test,excluded;email:a.b@a.test,excluded;email:.a.test,excluded;URI:a.test",
        "subjectAltName=URI:ldap:///CN=a b,URI:urn:a:b,URI:https://ca.test/a.,DNS:ca.test.,email:ca@a.test",
        "certificatePolicies=1.2.3,1.2.4",
        "crlDistributionPoints=URI:http://ca.test/crl",
    ]
    root = root_ca(tmp_path, extensions="\n".join(extensions), options="-set_serial 0", curve="P-384")
    assert read(root.issue("own")).issuers == (root.certificate,)
