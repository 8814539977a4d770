"""A mix-up of two hosts that accept different SSH keys, so that no login shows whose host it is."""

import subprocess
from pathlib import Path

import pytest

from tests.engine.conftest import Machines
from tests.engine.helpers.mixups import swap_forwarded_ports, swap_ssh_settings
from tests.engine.helpers.stack import Stack

pytestmark = pytest.mark.soak


def test_a_mix_up_is_reported_with_one_ssh_key_for_each_host(stack: Stack, machines: Machines, tmp_path: Path) -> None:
    for name in ("m1", "m2", "m3"):
        key = tmp_path / name
        subprocess.run(["ssh-keygen", "-qN", "", "-t", "ed25519", "-f", key], check=True)
        machines.run(name, f"echo '{key.with_suffix('.pub').read_text().strip()}' >>/root/.ssh/authorized_keys")
        stack.secret(f"ssh.private_keys.{name}", key.read_text())
        stack.set_key(f"members.{name}.key", name)
    stack.up()
    swap_ssh_settings(stack, machines)
    swap_forwarded_ports(stack, machines)
