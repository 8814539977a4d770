"""Runs the real program with Pulumi's mocks, and records its resources with their inputs and dependencies."""

import asyncio
import gc
import json
import logging
import pkgutil
import runpy
import subprocess
import sys
import time
from collections.abc import Collection, Iterator
from contextlib import chdir, contextmanager
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any
from unittest.mock import patch

import pulumi
from pulumi.runtime import mocks

from etcd_cluster.components.bridge import local_commands
from etcd_cluster.components.remote.shell_input import readable_input
from etcd_cluster.state.recorded import COMPONENT
from tests.helpers import forks

SLOWLY = 1.0  # seconds: a resource that does not wait for a slow one is registered before it
PROJECT = Path(__file__).parents[2]
# The providers import the module of a resource only when a program uses it.
PRELOADED = (
    "etcd_cluster:EtcdCluster",
    "pulumi_command:local.Command",
    "pulumi_command:remote.Command",
    "pulumi_libvirt:Domain",
    "pulumi_tls:PrivateKey",
)
PUBLIC_KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIBG4dkYYbxd8TkYYBXb8RRW8yYZ+XkUhpGVBzxvBlpV9\n"
OUTPUTS: dict[str, dict[str, Any]] = {
    "tls:index/privateKey:PrivateKey": {
        "private_key_pem": "-----BEGIN PRIVATE KEY-----\nsecret\n-----END PRIVATE KEY-----\n",
        "private_key_openssh": "-----BEGIN OPENSSH PRIVATE KEY-----\nsecret\n-----END OPENSSH PRIVATE KEY-----\n",
        "public_key_openssh": PUBLIC_KEY,
        "public_key_fingerprint_sha256": "SHA256:Ab/Cd+EfGhIjKlMn",
    },
    "tls:index/selfSignedCert:SelfSignedCert": {"cert_pem": "authority\n", "validity_end_time": "2036-01-01T00:00:00Z"},
    "tls:index/certRequest:CertRequest": {"cert_request_pem": "request\n"},
    "tls:index/locallySignedCert:LocallySignedCert": {
        "cert_pem": "certificate\n",
        "validity_end_time": "2027-01-01T00:00:00Z",
    },
    "command:local:Command": {"stdout": json.dumps({"cluster_id": "c1"})},
}


@dataclass(frozen=True)
class Registered:
    """A registered resource: its inputs, options, and the names of its dependencies."""

    type: str
    inputs: dict[str, Any]
    depends_on: list[str]
    delete_before_replace: bool
    protect: bool
    deleted_with: str
    parent: str
    previous_parent: str  # by an alias; without one, the same
    trigger_dependencies: list[str]  # if one of them is replaced, Pulumi deletes this resource first
    outputs: dict[str, Any]  # that a component has registered

    @property
    def shell_input(self) -> str:
        """What `install` sends to the host, through pulumi-command or through `relay`."""
        stdin = self.inputs["stdin"]["value"]
        return json.loads(stdin)["shell_input"] if stdin.startswith("{") else stdin

    @property
    def script_arguments(self) -> str:
        """The line in which `install` sets them."""
        return readable_input(self.shell_input).partition("\n")[0]


Program = dict[str, Registered]


class Providers(mocks.Mocks):
    """Replaces every provider. A test can set the outputs for a type of resource, or for one by its name."""

    def __init__(self, outputs, slow: Collection[str]) -> None:
        self.outputs = OUTPUTS | outputs
        self.slow = slow

    def new_resource(self, args: mocks.MockResourceArgs) -> tuple[str | None, dict[str, Any]]:
        """Returns an ID and the outputs of the provider."""
        if args.name in self.slow:
            time.sleep(SLOWLY)
        outputs = self.outputs.get(args.name, self.outputs.get(args.typ, {}))
        return f"{args.name}-id", {**args.inputs, **outputs}

    def call(self, args: mocks.MockCallArgs) -> tuple[dict[str, Any], list[Any]]:
        """The outputs that the test has set for this function."""
        return self.outputs.get(args.token, {}), []


class Monitor(mocks.MockMonitor):
    """A mock monitor that records each request, because mocks do not receive dependencies."""

    def __init__(self, outputs, slow: Collection[str]) -> None:
        super().__init__(Providers(outputs, slow))
        self.program: Program = {}

    def RegisterResource(self, request: Any) -> Any:  # noqa: N802
        """Registers the resource and records it."""
        if request.type != "pulumi:pulumi:Stack":
            parent = request.parent.split("::")[-1]
            was_below_stack = any(alias.spec.noParent and not alias.spec.name for alias in request.aliases)
            name = f"{request.name} component" if request.type == COMPONENT else request.name
            self.program[name] = Registered(
                request.type,
                pulumi.runtime.rpc.deserialize_properties(request.object),
                sorted(urn.split("::")[-1] for urn in request.dependencies),
                request.deleteBeforeReplace,
                request.protect,
                request.deletedWith,
                parent,
                "etcd-cluster-test" if was_below_stack else parent,
                sorted(urn.split("::")[-1] for urn in request.propertyDependencies["triggers"].urns),
                {},
            )
        return super().RegisterResource(request)  # type: ignore[no-untyped-call]

    def RegisterResourceOutputs(self, request: Any) -> Any:  # noqa: N802
        """Records the outputs of a cluster's component."""
        *_, kind, name = request.urn.split("::")
        if kind.endswith(COMPONENT):
            outputs = pulumi.runtime.rpc.deserialize_properties(request.outputs)
            self.program[f"{name} component"].outputs.update(outputs)
        return super().RegisterResourceOutputs(request)


def run(
    config: dict[str, Any],
    outputs: dict[str, dict[str, Any]] | None = None,
    program: Path = PROJECT / "__main__.py",
    *,
    preview: bool = True,
    slow: Collection[str] = (),
) -> Program:
    """Return the resources that the program registers with this configuration.

    The program runs in a new process, because the SDK has global state. It connects to no host. `outputs` has the
    outputs of a provider by type or name of resource, if they differ from the usual ones. A test of the order names
    the `slow` resources that others must wait for.
    """
    return run_with_messages(config, outputs, program, preview=preview, slow=slow)[0]


def run_with_messages(
    config: dict[str, Any],
    outputs: dict[str, Any] | None,
    program: Path,
    *,
    preview: bool = True,
    slow: Collection[str] = (),
) -> tuple[Program, str]:
    """Return the registered resources, and the warnings and other messages that the program prints."""
    done = forks.call(__name__, {"probe": False, **config}, outputs or {}, str(program), preview, list(slow))
    return _registered(done), done.stderr


def run_release(checkout: Path, config: dict[str, Any]) -> Program:
    """Return the resources that the release in this folder registers in a preview, with its own mocks."""
    arguments = [{"probe": False, **config}, {}, str(checkout / "__main__.py"), True]
    module = __name__ if (checkout / "tests/helpers").is_dir() else "tests.program"  # its name until 0.7.0
    if any(checkout.glob("tests/**/forks.py")):  # since 0.7.0
        return _registered(forks.call(module, *arguments, [], checkout=checkout))
    argv = [sys.executable, "-m", module]
    return _registered(subprocess.run(argv, input=json.dumps(arguments), capture_output=True, text=True, cwd=checkout))


def _registered(done: subprocess.CompletedProcess[str]) -> Program:
    assert done.returncode == 0, done.stderr
    return {name: Registered(**fields) for name, fields in json.loads(done.stdout).items()}


async def _run(monitor: Monitor, config: dict[str, Any], program: str, preview: bool) -> None:
    mocks.set_mocks(monitor.mocks, project="etcd-cluster", stack="test", preview=preview, monitor=monitor)
    values = {f"etcd-cluster:{k}": v if isinstance(v, str) else json.dumps(v) for k, v in config.items()}
    pulumi.runtime.set_all_config(values, ["etcd-cluster:ssh"] if "private_key" in config.get("ssh", {}) else [])
    registered = asyncio.get_running_loop().create_future()
    registered.set_result(None)  # mocks have no callback server: hooks are registered, but never run
    hooks = "pulumi.resource_hooks.register"
    with (
        patch(f"{hooks}_resource_hook", return_value=registered),
        patch(f"{hooks}_error_hook", return_value=registered),
    ):
        await pulumi.runtime.stack.run_pulumi_func(lambda: runpy.run_path(program, run_name="__main__"))


@contextmanager
def _scratch_checkout() -> Iterator[None]:
    """Keep the program's files out of the real checkout, where root owns them after `sudo make up`."""
    assert local_commands.CHECKOUT.samefile(PROJECT)  # the patch must not hide a wrong value
    with TemporaryDirectory() as folder, chdir(folder), patch.object(local_commands, "CHECKOUT", Path.cwd()):
        Path("tests").symlink_to(PROJECT / "tests")  # configurations name their files by relative paths
        yield


def _print_resources(
    config: dict[str, Any], outputs: dict[str, Any], path: str, preview: bool, slow: list[str]
) -> None:
    monitor = Monitor(outputs, slow)
    with _scratch_checkout():
        asyncio.run(_run(monitor, config, path, preview))
    resources = {name: vars(resource) for name, resource in monitor.program.items()}
    sys.stdout.write(json.dumps(resources, default=str))


if __name__ == "__main__":
    logging.basicConfig(level=logging.INFO)
    gc.disable()  # each fork ends after one run
    for name in PRELOADED:
        pkgutil.resolve_name(name)
    forks.serve(_print_resources)
