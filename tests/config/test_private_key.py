"""The private key for existing hosts, in each format of ssh-keygen."""

import subprocess
from pathlib import Path

import pytest

from etcd_cluster.config.errors import InvalidConfigError
from etcd_cluster.config.parse import parse
from tests.config.fixtures import FakeFiles, base, changed
from tests.helpers import fido
from tests.helpers.needs import require_programs

FORMS: tuple[list[str], ...] = ([], ["-m", "PEM"], ["-m", "PKCS8"])


def configured(directory: Path, form: list[str], passphrase: str) -> None:
    file = directory / "key"
    require_programs("ssh-keygen")
    subprocess.run(["ssh-keygen", "-q", "-t", "ecdsa", "-N", passphrase, *form, "-f", file], check=True)
    parse(changed(base(), {"ssh": {"private_key": file.read_text()}}), secrets={"ssh"}, files=FakeFiles())


@pytest.mark.parametrize("form", FORMS)
def test_a_key_without_a_passphrase_is_accepted(tmp_path: Path, form: list[str]) -> None:
    configured(tmp_path, form, "")


@pytest.mark.parametrize("form", FORMS)
def test_a_key_with_a_passphrase_is_an_error_that_suggests_the_ssh_agent(tmp_path: Path, form: list[str]) -> None:
    with pytest.raises(InvalidConfigError, match=r"has a passphrase.*\n.*`ssh-add`"):
        configured(tmp_path, form, "open sesame")


def test_a_fido_key_is_an_error_that_suggests_the_ssh_agent() -> None:
    with pytest.raises(InvalidConfigError, match=r"is a FIDO key.*\n.*`ssh-add`"):
        parse(changed(base(), {"ssh": {"private_key": fido.private_key()}}), secrets={"ssh"}, files=FakeFiles())
