"""The program with the real command line and a mock of Pulumi Cloud. The stacks are not in the default organization.

No test contacts a host: `probe` is off, and a preview runs no command.
"""

import json
import subprocess
import sys
from base64 import b64encode
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import yaml
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from etcd_cluster.config.parse import parse
from etcd_cluster.environments.values import comparable_values
from tests.components.stacks import RELEASE, existing
from tests.toolchain.cloud import USER, Cloud
from tests.toolchain.stack import CHECKOUT, PROJECT, SECONDS, Run

CONFIG = {"name": "c", "release": RELEASE, "members": existing("m1"), "probe": False}
CHANGED = CONFIG | {"settings": {"max_wals": 6}}
FOLLOWING = CHANGED | {"promotion": {"from": "staging"}}
PRODUCTION = "acme/test/production"
STAGING = "acme/test/staging"


@dataclass(frozen=True)
class Project:
    """A Pulumi project whose backend is the mock."""

    folder: Path
    cloud: Cloud
    environment: dict[str, str]

    def run(self, *argv: str) -> Run:
        done = subprocess.run(
            argv,
            cwd=self.folder,
            env=self.environment,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=SECONDS,
        )
        assert "Traceback" not in done.stdout
        return Run(done.returncode, done.stdout)

    def configure(self, stack: str, config: dict[str, Any]) -> None:
        key = Ed25519PrivateKey.generate().private_bytes(Encoding.PEM, PrivateFormat.OpenSSH, NoEncryption())
        secret = {"ssh": {"private_key": {"secure": b64encode(key).decode()}}}
        written = {f"etcd-cluster:{name}": value for name, value in (config | secret).items()}
        (self.folder / f"Pulumi.{stack}.yaml").write_text(yaml.safe_dump({"config": written}))

    def preview(self, config: dict[str, Any]) -> Run:
        """The preview of production with this configuration."""
        self.configure("production", config)
        return self.run("pulumi", "preview", "--non-interactive", "--stack", "acme/production")

    def operate(self, *arguments: str) -> Run:
        return self.run(sys.executable, "-m", "etcd_cluster.operations", *arguments)

    def has_run(self, stack: str, config: dict[str, Any], **outputs: Any) -> None:
        """Gives the stack the outputs of a cluster that has run this configuration for years."""
        history = {key: {"2020-01-01T00:00:00Z": value} for key, value in comparable_values(parse(config)).items()}
        name = stack.rpartition("/")[2]
        root = {
            "urn": f"urn:pulumi:{name}::test::pulumi:pulumi:Stack::test-{name}",
            "type": "pulumi:pulumi:Stack",
            "outputs": {"cluster_id": "c1", "healthy_since": history, **outputs},
        }
        self.cloud.deployments[stack] = {"resources": [root]}


@pytest.fixture
def project(binaries: Path, tmp_path: Path) -> Iterator[Project]:
    """A project with the new stack production. A command gets no variable from the user who runs the tests."""
    folder = tmp_path / "project"
    folder.mkdir()
    (folder / "Pulumi.yaml").write_text(PROJECT)
    (folder / "__main__.py").write_text("from etcd_cluster import EtcdCluster\n\nEtcdCluster().export()\n")
    (tmp_path / "plugins").symlink_to(binaries.parent / "plugins")
    environment = {
        "HOME": str(tmp_path),
        "PATH": f"{binaries}:/usr/bin:/bin",
        "PULUMI_HOME": str(tmp_path),
        "PULUMI_IGNORE_AMBIENT_PLUGINS": "true",
        "PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION": "true",
        "PYTHONPATH": str(CHECKOUT),
    }
    with Cloud() as cloud:
        cloud.deployments[PRODUCTION] = {}
        yield Project(folder, cloud, environment | cloud.environment)
    assert not cloud.elsewhere
    assert not [stack for stack in cloud.asked if stack.startswith(f"{USER}/")], "a stack of the default organization"


def test_a_new_cluster_has_a_preview(project: Project) -> None:
    done = project.preview(CONFIG)
    assert done.code == 0, done.text
    assert "c-rollout" in done.text


def test_a_rotation_of_authorities_reads_the_state_of_its_own_stack(project: Project) -> None:
    project.has_run(PRODUCTION, CONFIG, authorities={"generation": 2, "phase": "trust"})
    done = project.preview(CONFIG | {"certificates": {"authority": {"generation": 2}}})
    assert done.code == 0, done.text


def test_a_change_waits_for_the_stack_in_the_same_organization(project: Project) -> None:
    project.has_run(PRODUCTION, CONFIG)
    assert f"the stack {STAGING} does not exist; correct promotion.from" in project.preview(FOLLOWING).text
    project.has_run(STAGING, CONFIG)
    assert "staging runs default (5), and has never run the new value" in project.preview(FOLLOWING).text
    project.has_run(STAGING, CHANGED)
    done = project.preview(FOLLOWING)
    assert done.code == 0, done.text


def test_a_stack_can_follow_one_with_the_same_name_in_another_organization(project: Project) -> None:
    project.has_run(PRODUCTION, CONFIG)
    project.has_run("trials/test/production", CHANGED)
    done = project.preview(CHANGED | {"promotion": {"from": "trials/production"}})
    assert done.code == 0, done.text


def test_a_stack_that_may_not_be_read_is_named(project: Project) -> None:
    project.has_run(PRODUCTION, CONFIG)
    project.has_run(STAGING, CHANGED)
    project.cloud.forbidden.add(STAGING)
    refused = project.preview(FOLLOWING)
    assert f"the stack {STAGING} cannot be read from the backend: [403] no permission" in refused.text


def test_compare_and_promote_take_the_other_stack_from_the_same_organization(project: Project) -> None:
    for stack, config in {PRODUCTION: CONFIG, STAGING: CHANGED}.items():
        project.has_run(stack, config)
        project.configure(stack.rpartition("/")[2], config)
    compared = project.operate("compare", "--stack", "acme/production", "--with", "staging", "--json")
    result = compared.text[compared.text.index("\n{") :]  # a message before it says what these stacks have not recorded
    assert json.loads(result) == {"settings.max_wals": {"acme/production": "5", "staging": "6"}}
    promoted = project.operate("promote", "--from", "staging", "--to", "acme/production")
    assert promoted.code == 0, promoted.text
    assert "max_wals: 6" in (project.folder / "Pulumi.production.yaml").read_text()
