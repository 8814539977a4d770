"""What OpenSSH knows about a host. Its own programs read ~/.ssh/config and known_hosts."""

import os
import pwd
import re
import subprocess
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from etcd_cluster.operations.errors import InvalidInputError, OperationError, RefusalError
from etcd_cluster.operations.state.lines import values_by_word

SSH_PORT = 22
DESTINATION = re.compile(
    r"(?:ssh://)?(?:(?P<user>[\w.][\w.-]*)@)?"
    r"(?:(?:\[(?P<bracketed>\w?[\w.:-]+)\]|(?P<name>\w[\w.+-]*))(?::(?P<port>[0-9]{1,5}))?"
    r"|(?P<ipv6>[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*))"
)
Settings = Mapping[str, Sequence[str]]  # the lines of `ssh -G`, by their first word


@dataclass(frozen=True, kw_only=True)
class Destination:
    """Where and how `ssh` would log in."""

    typed: str
    alias: str  # the host in `typed`
    hostname: str  # a name or an address
    port: int
    user: str
    known_as: str  # its name in known_hosts
    known_hosts_files: tuple[Path, ...] = ()
    identity_files: tuple[Path, ...] = ()
    identities_only: bool = False
    jump: "Destination | None" = None

    @property
    def place(self) -> str:
        """The host and the port, for messages."""
        place = f"{self.hostname} port {self.port}"
        return f"{place}, behind {self.jump.typed}" if self.jump else place


@dataclass(frozen=True, kw_only=True)
class KnownKey:
    """A line of a known_hosts file."""

    key: str  # "ssh-ed25519 AAAA..."
    file: Path
    is_revoked: bool = False


def resolve_destination(typed: str) -> Destination:
    """The host with its jump host; OperationError if a stack cannot log in like this."""
    destination, jump_name = _resolve_hop(typed)
    if not jump_name:
        return destination
    if "," not in jump_name:
        jump, next_jump_name = _resolve_hop(jump_name)
        if not next_jump_name:
            return replace(destination, jump=jump)
    raise RefusalError(
        f"{typed} is behind several jump hosts, but a stack can use only one.\n"
        "Run the command on a machine that reaches the hosts through one jump host."
    )


def _resolve_hop(typed: str) -> tuple[Destination, str]:
    """The host without its jump host, and the name of the jump host."""
    parts = DESTINATION.fullmatch(typed)
    if parts is None:
        raise InvalidInputError(
            f"'{typed}' is not a host. Write [USER@]HOST[:PORT], for example root@192.0.2.11."
        )
    alias = parts["bracketed"] or parts["name"] or parts["ipv6"]
    options = ["-l", parts["user"]] if parts["user"] else []
    if parts["port"]:
        options += ["-p", parts["port"]]
    settings = _read_settings(alias, options)
    if settings["proxycommand"]:
        raise RefusalError(
            f"ssh reaches {typed} with ProxyCommand, which a stack cannot use.\n"
            "Name the jump host with ProxyJump in ~/.ssh/config."
        )
    return _destination(typed, alias, settings), "".join(settings["proxyjump"])


def _read_settings(alias: str, options: Sequence[str]) -> Settings:
    process = _run_openssh("ssh", "-G", *_config_options(), *options, "--", alias)
    if process.returncode != 0:
        raise InvalidInputError(f"ssh does not accept {alias}: {process.stderr.strip()}")
    return values_by_word(process.stdout)


def _destination(typed: str, alias: str, settings: Settings) -> Destination:
    hostname = settings["hostname"][0]
    port = int(settings["port"][0])
    user = settings["user"][0]
    tokens = {"h": hostname, "n": alias, "p": str(port), "r": user, "d": "~", "%": "%"}
    known_hosts = " ".join([*settings["userknownhostsfile"], *settings["globalknownhostsfile"]])
    return Destination(
        typed=typed,
        alias=alias,
        hostname=hostname,
        port=port,
        user=user,
        known_as="".join(settings["hostkeyalias"]) or known_hosts_name(hostname, port),
        known_hosts_files=tuple(_local_path(name, tokens) for name in known_hosts.split()),
        identity_files=tuple(_local_path(name, tokens) for name in settings["identityfile"]),
        identities_only="yes" in settings["identitiesonly"],
    )


def known_hosts_name(hostname: str, port: int) -> str:
    """The name under which ssh records a host."""
    return hostname if port == SSH_PORT else f"[{hostname}]:{port}"


def read_known_keys(name: str, files: Sequence[Path]) -> list[KnownKey]:
    """The keys that these files have for a host, without those of certificate authorities."""
    keys = []
    for file in filter(os.path.isfile, files):
        for line in _run_openssh("ssh-keygen", "-F", name, "-f", str(file)).stdout.splitlines():
            match line.split():
                case ["@revoked", _, kind, key, *_]:
                    keys.append(KnownKey(key=f"{kind} {key}", file=file, is_revoked=True))
                case [hosts, kind, key, *_] if not hosts.startswith(("#", "@")):
                    keys.append(KnownKey(key=f"{kind} {key}", file=file))
    return keys


def _moved_folders() -> tuple[Path, Path] | None:
    """The folder .ssh of the account and that of HOME, if HOME has another one.

    OpenSSH ignores HOME, but ~/.ssh means this folder in the shell of the user.
    """
    try:
        of_account = Path(pwd.getpwuid(os.getuid()).pw_dir, ".ssh")
    except KeyError:
        return None
    of_home = Path.home() / ".ssh"
    return (of_account, of_home) if of_home != of_account and os.path.isdir(of_home) else None


def _config_options() -> list[str]:
    folders = _moved_folders()
    if folders is None:
        return []
    config = folders[1] / "config"
    return ["-F", str(config) if os.path.isfile(config) else "none"]


def _local_path(name: str, tokens: Mapping[str, str]) -> Path:
    """`ssh -G` prints the names of keys as they are written, with ~ and tokens such as %h."""
    expanded = re.sub("%(.)", lambda token: tokens.get(token[1], token[0]), name)
    path = Path(os.path.expanduser(expanded))
    folders = _moved_folders()
    if folders and path.is_relative_to(folders[0]):
        return folders[1] / path.relative_to(folders[0])
    return path


def _run_openssh(*argv: str) -> subprocess.CompletedProcess[str]:
    try:
        return subprocess.run(
            argv, capture_output=True, text=True, errors="replace", stdin=subprocess.DEVNULL
        )
    except FileNotFoundError:
        raise OperationError(
            f"the program {argv[0]} is not on PATH. Install the package openssh-client."
        ) from None
