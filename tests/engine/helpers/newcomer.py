"""The SSH setup that the README and the tutorial assume."""

from pathlib import Path

from tests.engine.conftest import Machines


def prepare_logins(home: Path, machines: Machines, names: tuple[str, ...]) -> None:
    (home / ".ssh").mkdir()
    (home / ".ssh/id_ed25519").write_text(machines.key)
    (home / ".ssh/id_ed25519").chmod(0o600)
    hosts = zip(names, machines.machines, strict=True)
    config = "".join(f"Host {name}\n  HostName {machine['address']}\n" for name, machine in hosts)
    (home / ".ssh/config").write_text(f"{config}Host *\n  IdentityFile {home}/.ssh/id_ed25519\n")
    (home / ".ssh/known_hosts").write_text(
        "".join(f"{one['address']} {one['host_key']}\n" for one in machines.machines)
    )
