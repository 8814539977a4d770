"""Reads a host's settings from ~/.ssh/config and known_hosts, using OpenSSH's own tools."""

import os
import pwd
import re
import socket
import subprocess
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path

from etcd_cluster.advice.errors import InvalidInputError, OperationError, RefusalError
from etcd_cluster.common.lines import values_by_word
from etcd_cluster.common.text_layout import sentence
from etcd_cluster.local.packages import install_advice
from etcd_cluster.state.desired import SSH_PORT

MOST_JUMPS = 8
SECONDS = 30  # ssh runs the commands of `Match exec`
DESTINATION = re.compile(
    r"(?:ssh://)?(?:(?P<user>[\w.][\w.@\\+-]*)@)?"
    r"(?:(?:\[(?P<bracketed>\w?[\w.:-]+)\]|(?P<name>\w[\w.+-]*))(?::(?P<port>[0-9]{1,5}))?"
    r"|(?P<ipv6>[0-9A-Fa-f]*:[0-9A-Fa-f]*:[0-9A-Fa-f:.]*))"
)
Settings = Mapping[str, Sequence[str]]  # the lines of `ssh -G`, by their first word


@dataclass(frozen=True, kw_only=True)
class Destination:
    """The host, port, user and other settings with which `ssh` would connect."""

    typed: str
    alias: str  # the host in `typed`
    hostname: str  # a name or an address
    port: int
    user: str
    known_as: str  # its name in known_hosts
    known_hosts_files: tuple[Path, ...] = ()
    identity_files: tuple[Path, ...] = ()
    identities_only: bool = False
    certificate_files: tuple[Path, ...] = ()
    agent: str | None = None  # its socket, if that is not SSH_AUTH_SOCK
    key_alias: str = ""
    has_revocation_list: bool = False
    proxy_command: str | None = None  # only with tokens that `ssh.proxy_command` supports
    jump: Destination | None = None

    @property
    def hops(self) -> tuple[Destination, ...]:
        """This host's jump hosts in connection order, followed by the host itself."""
        return (*self.jump.hops, self) if self.jump else (self,)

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
    is_authority: bool = False


def resolve_destination(typed: str) -> Destination:
    """Resolve `[USER@]HOST[:PORT]` and its jump hosts as ssh would.

    Raise OperationError if a stack cannot connect with these settings.
    """
    return _resolve_chain([typed], MOST_JUMPS)


def _resolve_chain(names: Sequence[str], jumps_left: int) -> Destination:
    """Resolve the last host of a jump chain.

    As in ssh, only the first host uses its own ProxyJump or ProxyCommand.
    """
    *before, last = names
    host, own_jumps = resolve_hop(last)
    if not before and not own_jumps:
        return host
    if not jumps_left:
        raise InvalidInputError(
            f"the jump hosts of {last} form a loop. Correct ProxyJump in ~/.ssh/config."
        )
    jump = _resolve_chain(before or own_jumps.split(","), jumps_left - 1)
    return replace(host, jump=jump, proxy_command=None)


def with_tokens(text: str, tokens: Mapping[str, str]) -> str:
    """Expand the given ssh tokens, such as %h, and leave other tokens unchanged."""
    return re.sub("%(.)", lambda token: tokens.get(token[1], token[0]), text)


def resolve_hop(typed: str) -> tuple[Destination, str]:
    """Return the destination without jump hosts, and its ProxyJump setting."""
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
    if settings["proxycommand"] and "yes" in settings["proxyusefdpass"]:
        raise RefusalError(
            f"ssh reaches {typed} with ProxyUseFdpass, which a stack cannot use.\n"
            "Write a ProxyCommand that uses its standard input and output."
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
    tokens = {"h": hostname, "p": str(port), "r": user, "d": "~", "%": "%"}
    key_alias = "".join(settings["hostkeyalias"])
    names = {"n": alias, "k": key_alias or alias}
    tokens |= names | _local_tokens()
    known_hosts = [*settings["userknownhostsfile"], *settings["globalknownhostsfile"]]
    return Destination(
        typed=typed,
        alias=alias,
        hostname=hostname,
        port=port,
        user=user,
        known_as=key_alias or known_hosts_name(hostname, port),
        known_hosts_files=tuple(
            file for line in known_hosts for file in _listed_files(line, tokens)
        ),
        identity_files=tuple(_local_path(name, tokens) for name in settings["identityfile"]),
        identities_only="yes" in settings["identitiesonly"],
        certificate_files=tuple(_local_path(name, tokens) for name in settings["certificatefile"]),
        agent=_agent_socket("".join(settings["identityagent"])),
        key_alias=key_alias,
        has_revocation_list=bool(settings["revokedhostkeys"]),
        proxy_command=with_tokens("".join(settings["proxycommand"]), names) or None,
    )


def _listed_files(line: str, tokens: Mapping[str, str]) -> Iterator[Path]:
    """Yield the existing files in a line of `ssh -G`, which joins paths with blanks.

    ssh does not quote blanks within a path, so take the longest path that exists. Each path is
    tried with and without expanding `tokens` such as %h, because whether ssh has already expanded
    them depends on the setting and on the version of OpenSSH.
    """
    words = line.split(" ")
    while words:
        for count in range(len(words), 0, -1):
            paths = [_local_path(" ".join(words[:count]), known) for known in (tokens, {})]
            if file := next(filter(os.path.isfile, paths), None):
                yield file
                break
        del words[:count]


def _local_tokens() -> dict[str, str]:
    machine = socket.gethostname()
    tokens = {"i": str(os.getuid()), "l": machine, "L": machine.partition(".")[0]}
    with suppress(KeyError):
        tokens["u"] = pwd.getpwuid(os.getuid()).pw_name
    return tokens


def _agent_socket(setting: str) -> str | None:
    if setting in ("", "none", "SSH_AUTH_SOCK"):
        return None
    return setting if setting.startswith("$") else short_path(_local_path(setting, {}))


def short_path(path: Path) -> str:
    """Return the path with the home directory abbreviated to ~."""
    home = Path.home()
    return f"~/{path.relative_to(home)}" if path.is_relative_to(home) else str(path)


def known_hosts_name(hostname: str, port: int) -> str:
    """Return the name under which ssh records a host in known_hosts."""
    return hostname if port == SSH_PORT else f"[{hostname}]:{port}"


def read_known_keys(name: str, files: Sequence[Path]) -> list[KnownKey]:
    """Return a host's entries in these known_hosts files, including CAs and revoked keys."""
    keys = []
    for file in filter(os.path.isfile, files):
        for line in _run_openssh("ssh-keygen", "-F", name, "-f", str(file)).stdout.split("\n"):
            match line.split():
                case ["@revoked", _, kind, key, *_]:
                    keys.append(KnownKey(key=f"{kind} {key}", file=file, is_revoked=True))
                case ["@cert-authority", _, kind, key, *_]:
                    keys.append(KnownKey(key=f"{kind} {key}", file=file, is_authority=True))
                case [hosts, kind, key, *_] if not hosts.startswith(("#", "@")):
                    keys.append(KnownKey(key=f"{kind} {key}", file=file))
    return keys


def _moved_folders() -> tuple[Path, Path] | None:
    """Return the .ssh directories in the home from /etc/passwd and in $HOME, if they differ.

    Return None if $HOME/.ssh is the same or missing. OpenSSH ignores HOME, but the shell does not.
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
    """Expand ~, variables and tokens such as %h in a path, because `ssh -G` does not."""
    expanded = os.path.expandvars(with_tokens(name, tokens))
    path = Path(os.path.expanduser(expanded))
    folders = _moved_folders()
    if folders and path.is_relative_to(folders[0]):
        return folders[1] / path.relative_to(folders[0])
    return path


def _run_openssh(*argv: str) -> subprocess.CompletedProcess[str]:
    try:
        return subprocess.run(
            argv,
            capture_output=True,
            text=True,
            errors="surrogateescape",  # a path can be in any encoding
            stdin=subprocess.DEVNULL,
            start_new_session=True,
            timeout=SECONDS,
        )
    except subprocess.TimeoutExpired:
        raise OperationError(
            f"{argv[0]} did not finish within {SECONDS} s. Check `Match exec` in ~/.ssh/config."
        ) from None
    except FileNotFoundError:
        raise OperationError(
            f"{argv[0]} is not on PATH.\n{sentence(install_advice(['ssh']))}"
        ) from None
