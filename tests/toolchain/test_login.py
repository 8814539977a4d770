"""`init` asks the real pulumi for the login of the user, and replaces none."""

import json
import os
from pathlib import Path

import pytest

from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.project.init import backend
from etcd_cluster.stack.pulumi_cli import run_pulumi
from tests.toolchain.cloud import Cloud

# As Pulumi writes it with PULUMI_CREDENTIAL_STORE. A test has no key ring that could open it.
ENCRYPTED = {"$pulumiSecureStore": 1, "backend": "linux-secretservice", "algo": "aes-256-gcm", "nonce": "", "data": ""}


@pytest.fixture(autouse=True)
def credentials(binaries: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """The user has only these variables. The proxy keeps Pulumi from other machines."""
    for name in list(os.environ):
        monkeypatch.delenv(name)
    monkeypatch.setenv("PATH", f"{binaries}:/usr/bin:/bin")
    monkeypatch.setenv("PULUMI_HOME", str(tmp_path / ".pulumi"))
    monkeypatch.setenv("https_proxy", "http://127.0.0.1:9")
    monkeypatch.setattr(backend, "LOCAL_BACKEND", f"file://{tmp_path}?metadata=skip")  # `~` is the real home
    monkeypatch.chdir(tmp_path)
    return tmp_path / ".pulumi/credentials.json"


def test_a_login_is_found_until_the_user_logs_out() -> None:
    assert backend.current_backend({}) == ""
    backend.log_in()
    assert backend.current_backend({}) == backend.LOCAL_BACKEND
    backend.log_out()
    assert backend.current_backend({}) == ""


def test_a_login_to_a_service_of_the_company_stays_and_needs_no_passphrase() -> None:
    with Cloud() as cloud:
        service = cloud.environment["PULUMI_BACKEND_URL"]
        assert run_pulumi("login", service, variables={"PULUMI_ACCESS_TOKEN": "token-of-the-mock"}).returncode == 0
        url = backend.current_backend({})
    assert url
    assert not backend.needs_passphrase(url)


@pytest.mark.parametrize("content", [ENCRYPTED, {"current": "http://127.0.0.1:9"}], ids=["locked", "expired"])
def test_a_login_that_does_not_work_is_not_taken_for_none(credentials: Path, content: dict) -> None:
    credentials.parent.mkdir()
    credentials.write_text(json.dumps(content))
    with pytest.raises(RefusalError, match="Pulumi cannot use your login"):
        backend.current_backend({})
    assert json.loads(credentials.read_text()) == content
