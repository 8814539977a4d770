"""Downloads of `init`, `bundle` and `pulumi up` in a company whose proxy opens TLS with its own CA."""

import hashlib
import ssl
from collections.abc import Iterator
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.components.artifacts.artifacts import ArtifactError, download_file
from etcd_cluster.local import web_trust
from etcd_cluster.project.bundle import archives, wheels
from etcd_cluster.project.init import software
from tests.helpers.company_proxy import ISSUER, CompanyProxy
from tests.helpers.mirror import ETCD, PULUMI_VERSION, RESTIC, publish_checksums, pulumi_name, write_empty_wheel

RELEASE = f"https://github.com/etcd-io/etcd/releases/download/v{software.ETCD_VERSION}"
PULUMI = f"https://github.com/pulumi/pulumi/releases/download/v{PULUMI_VERSION}"
SHA256 = hashlib.sha256(b"program").hexdigest()
OTHER_SETTINGS = ("no_proxy", "NO_PROXY", "PIP_CERT", "PIP_FIND_LINKS", "REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE")


@pytest.fixture(autouse=True)
def proxy(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[CompanyProxy]:
    shelf = tmp_path / "shelf"
    shelf.mkdir()
    for name in (ETCD, RESTIC, pulumi_name()):
        (shelf / name).write_bytes(b"program")
    publish_checksums(shelf)
    monkeypatch.chdir(tmp_path)
    with CompanyProxy(tmp_path) as proxy:
        proxy.publish(RELEASE, shelf / ETCD, shelf / "SHA256SUMS")
        proxy.publish(PULUMI, *shelf.glob("pulumi-*"))
        for name in OTHER_SETTINGS:
            monkeypatch.delenv(name, raising=False)
        for name, value in proxy.environment.items():
            monkeypatch.setenv(name, value)
        yield proxy


def as_init() -> str:
    return software.find_etcd(None, "amd64")["sha256"]


def as_bundle() -> str:
    archive = archives.pulumi_archive(None, "linux-amd64")
    archives.fetch_archive(archive, Path("bundle"))
    return hashlib.sha256(Path("bundle", archive.name).read_bytes()).hexdigest()


def as_up() -> str:
    return hashlib.sha256(download_file(f"{RELEASE}/{ETCD}", SHA256, Path("upload")).read_bytes()).hexdigest()


every_command = pytest.mark.parametrize("download", [as_init, as_bundle, as_up])


@every_command
def test_the_ca_of_the_company_can_be_in_ssl_cert_file(download) -> None:
    assert download() == SHA256


def test_the_ca_can_be_in_a_store_of_the_system_that_this_python_does_not_know(proxy, monkeypatch) -> None:
    monkeypatch.delenv("SSL_CERT_FILE")
    monkeypatch.setattr(web_trust, "SYSTEM_STORES", ("/of/another/system", str(proxy.authority)))
    assert as_init() == SHA256


def test_basic_constraints_that_are_not_critical_are_accepted_with_the_defaults_of_python_3_13(monkeypatch) -> None:
    strict = ssl.create_default_context()
    strict.verify_flags |= ssl.VERIFY_X509_STRICT
    monkeypatch.setattr(ssl, "create_default_context", lambda: strict)
    assert as_init() == SHA256


@every_command
def test_an_unknown_ca_is_refused_with_its_name_and_the_variable(download, proxy, monkeypatch) -> None:
    monkeypatch.delenv("SSL_CERT_FILE")
    with pytest.raises((OperationError, ArtifactError), match=f"(?s)is from '{ISSUER}'.* set SSL_CERT_FILE"):
        download()
    assert proxy.requests == []


@pytest.mark.parametrize(("exists", "advice"), [(True, "add this CA .* to ca.cer"), (False, "ca.cer cannot be read")])
def test_a_file_without_the_ca_is_named(monkeypatch, exists: bool, advice: str) -> None:
    monkeypatch.setenv("SSL_CERT_FILE", "ca.cer")
    if exists:
        Path("ca.cer").write_bytes(b"\x30\x82 no PEM")
    with pytest.raises(OperationError, match=advice):
        as_init()


def test_a_certificate_for_another_name_is_refused_without_the_advice_to_trust_it(proxy) -> None:
    proxy.name_in_certificates = "blocked.example.org"
    with pytest.raises(OperationError, match=f"Hostname mismatch.*issuer is '{ISSUER}'") as refused:
        as_init()
    assert "SSL_CERT_FILE" not in str(refused.value)
    assert proxy.requests == []


def test_a_proxy_that_does_not_answer_is_named_without_its_password(monkeypatch) -> None:
    monkeypatch.setenv("https_proxy", "http://me:s3cret@127.0.0.1:9/")
    with pytest.raises(OperationError, match=r"refused \(through the proxy 127\.0\.0\.1:9, from https_proxy\)"):
        as_init()


@pytest.mark.slow
def test_pip_gets_the_ca_for_the_packages_of_a_bundle(proxy, tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setenv("PIP_CONFIG_FILE", "/dev/null")
    monkeypatch.setenv("PIP_NO_CACHE_DIR", "1")
    monkeypatch.setattr(wheels, "TOOLS", ("tool",))
    monkeypatch.setattr(wheels.own_package, "requirements_text", lambda: "")
    wheel = write_empty_wheel(tmp_path, "tool", "1")
    (tmp_path / "index.html").write_text(f'<!DOCTYPE html><a href="{wheel.name}">{wheel.name}</a>')
    proxy.publish("https://index.example.org/tool", wheel)
    proxy.published["https://index.example.org/tool/"] = tmp_path / "index.html"
    fetched = wheels.fetch_wheels(tmp_path, "linux-amd64", "3.15", "https://index.example.org")
    assert f"wheels/{wheel.name}" in fetched
