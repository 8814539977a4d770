"""The plugin for other languages, installed with the newest packages that pyproject.toml allows.

The programs in Python call the plugin as a generated SDK does. So CI needs no other language host.
"""

import json
import re
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from importlib import metadata
from pathlib import Path

import pytest

from tests.components.stacks import host_key
from tests.engine.conftest import PROJECT, VERSION, Machines, made
from tests.engine.helpers.project import PIP, Project, copy_checkout

PROVIDERS = ("pulumi-command", "pulumi-libvirt", "pulumi-tls")  # the toolchain has one version of their plugins
PROJECT_FILE = """\
name: plugin
runtime: {name: python, options: {toolchain: pip, virtualenv: .venv}}
packages: {etcd-cluster: ../../plugin}
"""
PRELUDE = f"""\
import pulumi
from pulumi_command import local

RELEASE = dict(version={VERSION!r}, directory={str(PROJECT / ".cache/release" / VERSION)!r})

def machine(name, address, host_key):
    vm = local.Command(f"vm-{{name}}", create=f"echo {{address}}")
    return dict(kind="ssh", address=vm.stdout, host_key=host_key)

def cluster(**arguments):
    arguments |= dict(release=RELEASE, endpoints=None)
    return pulumi.ComponentResource("etcd-cluster:index:Cluster", "main", arguments, remote=True)
"""
UP = "pulumi up --yes --skip-preview"


@pytest.fixture(scope="module")
def clone(the_lab: None, tmp_path_factory: pytest.TempPathFactory) -> Path:  # noqa: ARG001
    """A copy of the checkout, with the environment of the plugin as `pulumi install` creates it."""
    clone = copy_checkout(tmp_path_factory.mktemp("plugin"))
    uv = [sys.executable, "-m", "uv", "--quiet"]
    pins = [f"{name}=={metadata.version(name)}" for name in PROVIDERS]
    install = ["pip", "install", "--python", ".venv", "--upgrade", "--requirement", "requirements.txt", *pins]
    for arguments in (["venv", "--seed", "--python", sys.executable, ".venv"], install):
        subprocess.run([*uv, *arguments], cwd=clone / "plugin", check=True)
    return clone


@contextmanager
def with_stack(folder: Path) -> Iterator[Project]:
    """The project in this folder of the clone, with a new stack, and the environment of the plugin."""
    (folder / ".venv").symlink_to("../../plugin/.venv")
    project = Project(folder)
    project.succeed("pulumi stack rm --force --yes plugin; pulumi stack init plugin")  # a killed run leaves it
    yield project
    project.succeed("pulumi stack rm --force --yes plugin")


@pytest.fixture(scope="module")
def project(clone: Path) -> Iterator[Project]:
    folder = clone / "examples/python"
    folder.mkdir()
    (folder / "Pulumi.yaml").write_text(PROJECT_FILE)
    with with_stack(folder) as project:
        yield project


def write_program(project: Project, *lines: str) -> None:
    (project.folder / "__main__.py").write_text("\n".join([PRELUDE, *lines, ""]))


def refusal(project: Project) -> str:
    refused = project.run("pulumi preview")
    assert refused.code != 0, refused.text
    # If a plugin refuses, the SDK of the calling program prints a traceback of its own.
    assert not re.search(r'File "\S*/(etcd_cluster|pulumi/provider)/', refused.text), refused.text
    return refused.text


def test_the_newest_sdk_refuses_a_cluster_inside_apply(project: Project) -> None:
    inside_apply = "pulumi.Output.from_input({}).apply(lambda hosts: Cluster('main', release=RELEASE, members=hosts))"
    write_program(project, "from etcd_cluster import Cluster", inside_apply)
    assert "Cluster('main') is created inside apply" in refusal(project)


def test_through_the_plugin_a_machine_takes_only_its_own_member_with_it(project: Project) -> None:
    members = [f"m{n}=machine('m{n}', '192.0.2.{n}', {host_key(n)!r})" for n in (1, 2, 3)]
    write_program(project, f"cluster(members=dict({', '.join(members)}))")
    printed = project.succeed("pulumi preview --json")
    preview, _ = json.JSONDecoder().raw_decode(printed, printed.index("{\n"))
    machines_of_triggers = {}
    for step in preview["steps"]:
        urns = step.get("newState", {}).get("propertyDependencies", {}).get("triggers") or []
        machines_of_triggers[step["urn"].rpartition("::")[2]] = re.findall(r"::vm-(m\d)", " ".join(urns))
    for member in ("m1", "m2", "m3"):
        assert machines_of_triggers[f"main-{member}-membership"] == [member]


def test_the_plugin_creates_a_cluster_reports_a_refusal_of_the_preview_and_destroys_it(project: Project) -> None:
    with made("plugin", 1) as machines:
        [host] = machines.machines
        project.succeed("pulumi config set --secret key", machines.key)
        write_program(
            project,
            f"members = dict(m1=machine('m1', {host['address']!r}, {host['host_key']!r}))",
            "ssh = dict(private_key=pulumi.Config().require_secret('key'))",
            "main = cluster(members=members, ssh=ssh, ports=dict(client=12379))",
            "pulumi.export('endpoints', main.endpoints)",
        )
        assert f"https://{host['address']}:12379" in project.succeed(UP)
        assert (project.folder / ".clients/plugin/main/admin").is_dir()
        assert machines.key.splitlines()[1] not in project.succeed("pulumi stack export")
        assert "1 of 1 members healthy" in project.succeed("pulumi preview --expect-no-changes")

        # No resource and no output waits for this refusal.
        machines.run("m1", "systemctl stop etcd; rm -r /opt/etcd/data/member /opt/etcd/identity.json")
        assert "was refused" in refusal(project)

        project.succeed("pulumi destroy --yes --skip-preview")
        assert machines.attempt("m1", "systemctl cat etcd").returncode != 0


def fill_in_example(folder: Path, machines: Machines) -> None:
    (folder / "releases").symlink_to(PROJECT / ".cache/release")
    text = (folder / "Pulumi.yaml").read_text()
    for machine in machines.machines:
        text = text.replace(f"<address of {machine['name']}>", machine["address"])
        text = text.replace(f"<host key of {machine['name']}>", machine["host_key"])
    (folder / "Pulumi.yaml").write_text(text)


@pytest.mark.soak
def test_the_example_in_yaml_creates_a_cluster(clone: Path) -> None:
    language_host = subprocess.check_output([PROJECT / "toolchain/yaml/build"], text=True).strip()
    pulumi = f"PATH=$PATH:{language_host} PULUMI_IGNORE_AMBIENT_PLUGINS=false pulumi"
    with made("yaml") as machines, with_stack(clone / "examples/yaml") as project:
        fill_in_example(project.folder, machines)
        wheels = clone / "wheels"  # Pulumi installs the plugin again, and the lab reaches no index
        subprocess.run([*PIP, "download", "--dest", wheels, "pip", "setuptools", "wheel"], check=True)
        project.succeed(f"PIP_NO_INDEX=1 PIP_FIND_LINKS={wheels} {pulumi} package add ../../plugin")
        project.succeed(f"{pulumi} config set --secret private_key", machines.key)
        assert f"https://{machines.machines[2]['address']}:2379" in project.succeed(f"{pulumi} up --yes")
        project.succeed(f"{pulumi} preview --expect-no-changes")
        assert "3 of 3 members healthy" in project.succeed("etcd-cluster status --stack plugin")
        project.succeed(f"{pulumi} destroy --yes --skip-preview")
        assert machines.attempt("m1", "systemctl cat etcd").returncode != 0
