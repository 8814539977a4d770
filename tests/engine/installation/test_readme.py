"""The commands of the README, and each way to install the tool. The installers need a package index."""

import os
import re
import shlex
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest
import yaml
from jsonschema import validate

from etcd_cluster.config.json_schema import SCHEMA_FILE, schema_text
from tests.engine.conftest import PROJECT, VERSION, Machines, made
from tests.engine.helpers import vault
from tests.engine.helpers.newcomer import prepare_logins
from tests.engine.helpers.project import PYTHON, copy_checkout
from tests.engine.helpers.stack import SECONDS
from tests.helpers import mirror
from tests.helpers.blocks import printed_blocks
from tests.helpers.wrapping import one_line

README = (PROJECT / "README.md").read_text()
IN_CHECKOUT, INSTALL, CREATE, USE, REMOVE = re.findall(r"```sh\n(.*?)```", README, re.DOTALL)
INSTALLERS = re.findall(r"^(?:uv tool|pipx) install .*", (PROJECT / "docs/install.md").read_text(), re.MULTILINE)
HOSTS = ("db1", "db2", "db3")
UP = "pulumi up --skip-preview --suppress-outputs"
# A prompt for a secret discards what was typed before it appeared, so the test cannot type the passphrase in advance.
PASSPHRASE = "export PULUMI_CONFIG_PASSPHRASE='a passphrase'\n"
IN_PROJECT = f"{PASSPHRASE}cd ~/etcd\n"


@dataclass(frozen=True)
class Reader:
    """A user who has a clone, Python, uv, pipx and Pulumi, but not the checkout's own etcd-cluster."""

    home: Path

    def run(self, commands: str, *, in_lab: bool = True, code: int = 0) -> str:
        """Run the commands in a terminal, starting in the clone."""
        script = f"""
            export HOME={shlex.quote(str(self.home))} PULUMI_SKIP_CONFIRMATIONS=true NO_COLOR=1
            export UV_PYTHON_DOWNLOADS=never
            export PATH=~/.local/bin:~/tools:/usr/bin:/bin PULUMI_BACKEND_URL=file://$HOME?metadata=skip
            unset PULUMI_STACK PULUMI_OPTION_CONFIG_FILE PULUMI_CONFIG_PASSPHRASE_FILE
            PATH+=:$(cat {shlex.quote(str(PROJECT))}/.lab/toolchain)
            stty cols 100 rows 30; cd ~/clone
            {commands}"""
        terminal = ["script", "--quiet", "--return", "--command", shlex.join(["bash", "-ec", script]), os.devnull]
        argv = [PROJECT / "lab/run", *terminal] if in_lab else terminal
        done = subprocess.run(argv, input="", capture_output=True, text=True, timeout=SECONDS)
        assert done.returncode == code, done.stdout + done.stderr
        return done.stdout


@pytest.fixture
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    with made("readme") as those:
        yield those


@pytest.fixture
def reader(machines: Machines, tmp_path: Path) -> Reader:
    copy_checkout(tmp_path / "clone")
    prepare_logins(tmp_path, machines, HOSTS)
    for folder in ("tools", "etcd"):
        (tmp_path / folder).mkdir()
    for tool in ("uv", "pipx"):
        (tmp_path / "tools" / tool).symlink_to(PROJECT / ".venv/bin" / tool)
    (tmp_path / "tools/python3").symlink_to(PYTHON)
    # The lab has no internet access, so `init` must find the release in its directory.
    mirror.pack_etcd(tmp_path / "etcd", PROJECT / ".cache/release" / VERSION)
    return Reader(tmp_path)


@pytest.mark.soak
def test_the_commands_of_the_readme_work_in_their_order(reader: Reader) -> None:
    reader.run(INSTALL, in_lab=False)
    # CI runs `make test`, and tests/vm runs `make up`. Here, they must only be in the right directory.
    dry_run = IN_CHECKOUT.replace("sudo ", "").replace("make ", "make --dry-run ")
    printed = reader.run("".join([dry_run, PASSPHRASE, CREATE, USE]))
    assert "3 of 3 members healthy" in printed
    assert "OK\ngreeting\nhello\n" in printed

    stack = (reader.home / "etcd/Pulumi.production.yaml").read_text()
    [link] = re.findall(r"^# yaml-language-server: \$schema=(.*)", stack, re.MULTILINE)
    schema = reader.home / "etcd" / link
    validate(yaml.safe_load(stack), yaml.safe_load(schema.read_text()))

    schema.write_text("{}")  # that of an earlier version
    reader.run(f"{IN_PROJECT}pulumi preview --expect-no-changes")
    assert schema.read_text() == "{}"
    assert f"updated {SCHEMA_FILE}" in reader.run(f"{IN_PROJECT}{UP}")
    assert schema.read_text() == schema_text()

    # The tutorial starts in another directory, with the same hosts and the same stack name.
    reader.run(f"{IN_PROJECT}{REMOVE}")
    tutorial = "mkdir ~/tutorial && cd ~/tutorial && etcd-cluster init --release ~/etcd root@db1 root@db2 root@db3"
    assert "etcd-cluster:adopt" not in reader.run(f"{PASSPHRASE}{tutorial}")


@pytest.mark.soak
@pytest.mark.parametrize("installer", INSTALLERS)
def test_each_installation_creates_a_bundle_and_a_cluster_without_a_passphrase(reader: Reader, installer: str) -> None:
    commit = "git init -q && git add . && git -c user.name=test -c user.email=test@example.org commit -qm test"
    if installer.startswith("pipx"):
        (reader.home / "tools/uv").unlink()  # pipx would use it instead of pip
    reader.run(f"{commit}\n{re.sub('https://.*', 'file://$PWD', installer)}", in_lab=False)

    shelf = reader.home / "shelf"
    shelf.mkdir()
    for name in (mirror.ETCD, mirror.RESTIC, mirror.pulumi_name(), *mirror.plugin_names().values()):
        mirror.pack(shelf / name, {"unused": b""})
    mirror.publish_checksums(shelf)
    reader.run("etcd-cluster bundle ~/bundle --release ~/shelf --restic ~/shelf --pulumi ~/shelf", in_lab=False)
    assert list(reader.home.glob("bundle/wheels/asyncssh-*.whl"))

    vault.start()
    init = f"cd ~/etcd; etcd-cluster init --secrets-provider {vault.PROVIDER} root@db1"
    before = set((reader.home / "etcd").iterdir())
    assert "nothing was written" in reader.run(f"export VAULT_ADDR=http://127.0.0.1:9; {init}", code=1)
    assert set((reader.home / "etcd").iterdir()) == before
    write = "printf piped | etcd-cluster etcdctl put key --stack production"
    printed = reader.run(f"{init}; {UP}; {write}; etcd-cluster etcdctl get key")
    assert printed.endswith("OK\nkey\npiped\n")
    assert "PASSPHRASE" not in printed
    assert f"secretsprovider: {vault.PROVIDER}" in (reader.home / "etcd/Pulumi.production.yaml").read_text()


@pytest.mark.soak
def test_a_project_survives_the_loss_of_its_stack_file_its_backend_and_its_installation(reader: Reader) -> None:
    reader.run("uv tool install .", in_lab=False)
    reader.run(f"{IN_PROJECT}etcd-cluster init root@db1 && {UP}")
    unchanged = f"{IN_PROJECT}pulumi preview --expect-no-changes"

    reader.run(f"{IN_PROJECT}rm Pulumi.production.yaml; pulumi preview", code=1)
    reader.run(f"{IN_PROJECT}pulumi config refresh --force; {unchanged}")
    refusal = reader.run(f"{IN_PROJECT}rm Pulumi.production.yaml; {UP} | cat; true")
    [commands] = printed_blocks(refusal, "pulumi config set --")
    reader.run(f"{IN_PROJECT}{commands}\n{unchanged}")

    elsewhere = (
        f"{IN_PROJECT}mkdir ~/other; PULUMI_BACKEND_URL=file://$HOME/other etcd-cluster status --stack production"
    )
    assert f"in the backend file://{reader.home}/other" in one_line(reader.run(elsewhere, code=1))

    reader.run("uv tool uninstall etcd-cluster; rm ~/tools/uv; pipx install .", in_lab=False)
    for command in ("pulumi preview", "etcd-cluster status", "pulumi destroy"):
        assert "etcd-cluster init --repair" in reader.run(f"{IN_PROJECT}{command} || true")
    repair = "ln -sf /gone/python3 .venv/bin/python; etcd-cluster init --repair"
    assert "plan: nothing to change" in reader.run(f"{IN_PROJECT}{repair}; pulumi preview")
    assert "--repair" not in reader.run(f"{IN_PROJECT}etcd-cluster status")
    reader.run(f"{IN_PROJECT}pulumi destroy --yes")
