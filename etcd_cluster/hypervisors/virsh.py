"""Runs virsh for the queries that the libvirt provider does not support."""

import shlex
import sys
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from urllib.parse import parse_qs, unquote, urlsplit

from etcd_cluster.advice.failure import Failure
from etcd_cluster.common.invocation import manual_page
from etcd_cluster.common.text_layout import numbered_steps, sentence, with_commands, with_period
from etcd_cluster.local.packages import install_advice
from etcd_cluster.local.processes import run_detached

SECONDS = 60
# virsh does not pass these parameters of a URI to ssh. So it can fail where the provider does not.
PROVIDER_PARAMETERS = frozenset({"knownhosts", "known_hosts_verify", "sshauth"})
NO_ANSWER = (
    "No route to host",
    "Network is unreachable",
    "Connection refused",
    "timed out",
    "Could not resolve hostname",
)
COMPARE_KEY = with_commands(
    "accept the key only if this command shows the same fingerprint on the hypervisor's console",
    "ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub",
)
MARK = "etcd-cluster-next-command"
THIS_MACHINE = ("localhost", "127.0.0.1", "::1")
# virsh translates its output. In the locale C, its tables also garble all non-ASCII characters.
LOCALE = {"LC_ALL": "en_US.UTF-8" if sys.platform == "darwin" else "C.UTF-8", "LANGUAGE": ""}

VirshCommand = tuple[str, ...]


class HypervisorError(Exception):
    """A request to a hypervisor failed."""

    def __init__(self, message: str, *, is_timeout: bool = False) -> None:
        super().__init__(message)
        self.is_timeout = is_timeout


def virsh_error(uri: str, stage: str, errors: str) -> HypervisorError:
    """Return the error for a failed `stage`, such as "listing the domains", with virsh's output."""
    return HypervisorError(Failure(uri, stage, output=errors).text(""))


def is_over_ssh(uri: str) -> bool:
    """Return whether this libvirt URI connects over SSH."""
    return uri.startswith("qemu+ssh:")


def remote_host(uri: str) -> str:
    """Return the host in a libvirt URI, or an empty string if it is this machine."""
    host = urlsplit(uri).hostname or ""
    return "" if host in THIS_MACHINE else host


def virsh_line(uri: str, command: VirshCommand) -> str:
    """Return the virsh command line as a user would type it."""
    return shlex.join(["virsh", "--connect", uri, *command])


def _without_questions(uri: str) -> str:
    """Add `no_tty=1` to an SSH URI, so that ssh cannot prompt on Pulumi's terminal."""
    if not is_over_ssh(uri):
        return uri
    return f"{uri}{'&' if '?' in uri else '?'}no_tty=1"


async def virsh(uri: str, *arguments: str, seconds: int = SECONDS) -> tuple[int, str, str]:
    """Run virsh and return its exit code, stdout and stderr.

    stderr can contain warnings on success. Raise HypervisorError if virsh is missing or times out.
    """
    argv = ["virsh", "--quiet", "--connect", _without_questions(uri), *arguments]
    try:
        return await run_detached(*argv, seconds=seconds, variables=LOCALE)
    except FileNotFoundError:
        raise HypervisorError(
            f"virsh is not on PATH.\n{sentence(install_advice(['virsh']))}"
        ) from None
    except TimeoutError:
        verb = arguments[0].partition(" ")[0]
        problem = f"{uri} did not answer 'virsh {verb}' within {seconds} s"
        raise HypervisorError(problem, is_timeout=True) from None


def output_lines(printed: str) -> list[str]:
    """Return the non-empty lines that virsh has printed, without their padding.

    Names can contain blanks, and other characters at which `split` and `splitlines` would split.
    """
    return [text for line in printed.split("\n") if (text := line.strip(" "))]


@dataclass(frozen=True)
class VirshReplies:
    """The output and the errors of each command in a virsh batch."""

    outputs: Mapping[VirshCommand, str]
    errors: Mapping[VirshCommand, str]  # empty if the command has succeeded

    def output(self, command: VirshCommand) -> str:
        """Return the command's output, or raise HypervisorError if the command failed."""
        if self.errors[command]:
            raise virsh_error("", f"'virsh {shlex.join(command)}'", self.errors[command])
        return self.outputs[command]

    def lines(self, command: VirshCommand) -> list[str]:
        """Return the non-empty lines of the command's output, raising as `output` does."""
        return output_lines(self.output(command))


async def virsh_batch(uri: str, commands: Sequence[VirshCommand]) -> VirshReplies:
    """Run all commands over one connection, continuing after a command fails.

    Raise HypervisorError if the connection fails.
    """
    if not commands:
        return VirshReplies({}, {})
    lines = [f"{shlex.join(command)} ; echo {MARK} ; echo --err {MARK}" for command in commands]
    code, output, errors = await virsh(uri, " ; ".join(lines))
    outputs = output.split(MARK)[:-1]
    messages = errors.split(f"error: {MARK}")[:-1]
    if not len(outputs) == len(messages) == len(commands):
        raise _connection_failure(uri, code, errors.replace(f"error: {MARK}", ""))
    return VirshReplies(
        outputs=dict(zip(commands, (text.strip(" \n") for text in outputs), strict=True)),
        errors=dict(zip(commands, map(_error_text, messages), strict=True)),
    )


def _error_text(printed: str) -> str:
    """Join virsh's error lines into one line, dropping warnings."""
    lines = [line for line in output_lines(printed) if line.startswith("error: ")]
    return "; ".join(line.removeprefix("error: ") for line in lines)


def connection_problem(name: str, uri: str, error: HypervisorError) -> str:
    """Explain virsh's connection errors, or return an empty string if the cause is unknown."""
    cause, host = _connection_cause(uri, error), urlsplit(uri).hostname
    place = f"{name} ({host})" if host else name
    return with_period(f"the hypervisor {place} {cause}") if cause else ""


def _connection_cause(uri: str, error: HypervisorError) -> str:
    """Return the cause and fix of a libvirt connection error, or "" if the cause is unknown.

    SSH login errors also give "" if the URI has SSH parameters that virsh ignores.
    """
    place, errors = urlsplit(uri), str(error)
    hostname = place.hostname or ""
    login = f"{unquote(place.username)}@{hostname}" if place.username else hostname
    if not is_over_ssh(uri):
        return _cause_without_ssh(errors, is_timeout=error.is_timeout)
    if "virt-ssh-helper: cannot connect" in errors:
        return with_commands(
            "accepts the SSH connection, but libvirt does not answer.\n"
            "Start libvirt there, and make sure that this command works on this machine",
            shlex.join(["ssh", login, "virsh", "--connect", f"qemu://{place.path}", "list"]),
        )
    timeout = "did not answer" if error.is_timeout else ""
    if reason := next((message for message in NO_ANSWER if message in errors), timeout):
        return (
            f"is unreachable: {reason}.\nStart the hypervisor, or correct its `uri`. "
            f'If it does not come back, see "If a hypervisor is lost" in {manual_page("vms")}'
        )
    if PROVIDER_PARAMETERS.intersection(parse_qs(place.query)):
        return ""
    connect = shlex.join(["ssh", login, "true"])
    if "IDENTIFICATION HAS CHANGED" in errors:
        renew = with_commands(
            "on this machine, run", f"ssh-keygen -R {shlex.quote(hostname)}", connect
        )
        return (
            "has another SSH host key than known_hosts lists. Either it was reinstalled, "
            "or another machine answers in its place, which may be an attack.\n"
        ) + numbered_steps("If it has a new key", [renew, COMPARE_KEY])
    if "Host key verification failed" in errors:
        steps = [with_commands("on this machine, run", connect), COMPARE_KEY]
        return "has an unknown SSH host key.\n" + numbered_steps("To fix this", steps)
    if "Permission denied (" in errors:
        return with_commands(
            "refuses the SSH credentials.\n"
            "Add your key to the hypervisor with ssh-copy-id, and to your agent with ssh-add. "
            "On this machine, this command must then work without a prompt",
            connect,
        )
    return ""


def _cause_without_ssh(errors: str, *, is_timeout: bool) -> str:
    has_no_socket = "Failed to connect socket" in errors
    if (has_no_socket and "Permission denied" in errors) or "polkit" in errors:
        return with_commands(
            "refuses this user.\nOn this machine, run this command, then log in again",
            "sudo usermod -aG libvirt $USER",
        )
    if has_no_socket or is_timeout:
        advice = ".\nStart libvirt" if has_no_socket else ""
        return f"does not answer: {output_lines(errors)[-1]}{advice}"
    return ""


async def connection_error(uri: str) -> HypervisorError | None:
    """Try to connect with virsh, and return its error, or None on success."""
    try:
        failed, _, errors = await virsh(uri, "uri")
    except HypervisorError as error:
        return error
    return _connection_failure(uri, failed, errors) if failed else None


def _connection_failure(uri: str, code: int, errors: str) -> HypervisorError:
    """Return the error of a virsh that could not connect. Its callers name the hypervisor."""
    problem = "" if errors else f"virsh exited with code {code}"
    return HypervisorError(Failure(uri, "virsh", problem, errors).evidence)
