"""A simulated virsh: its command line, its connection, and the commands about the hypervisor itself."""

import shlex
from collections.abc import Iterator, Mapping, Sequence
from itertools import groupby
from urllib.parse import urlsplit

from tests.simulated_libvirt import domain_commands, network_commands, storage_commands
from tests.simulated_libvirt.hypervisor import Guests, Hypervisor
from tests.simulated_libvirt.objects import LibvirtError
from tests.simulated_libvirt.request import Commands, Request

CAPABILITIES = (
    "<capabilities><host><cpu><arch>x86_64</arch></cpu></host><guest><os_type>hvm</os_type>"
    "<arch name='x86_64'><domain type='qemu'/><domain type='kvm'/></arch></guest></capabilities>"
)


def run_virsh(argv: Sequence[str], hypervisors: Mapping[str, Hypervisor], guests: Guests) -> tuple[int, str, str]:
    """Run `virsh [--quiet] --connect URI ...`, and return its exit code, stdout and stderr.

    The output is always that of --quiet. A batch continues after a failure, and exits with the code of its last
    command. An unknown command raises NotImplementedError.
    """
    _, option, uri, *arguments = (word for word in argv if word != "--quiet")
    assert option == "--connect", argv
    uri = uri.removesuffix("?no_tty=1").removesuffix("&no_tty=1")
    if uri not in hypervisors or not hypervisors[uri].is_reachable:
        return 1, "", f"error: failed to connect to the hypervisor\nerror: {_connection_error(uri)}\n"
    code, output, errors = 0, "", ""
    for verb, *words in _split_batch(arguments[0]) if len(arguments) == 1 else [arguments]:
        if verb not in COMMANDS:
            raise NotImplementedError(f"virsh {verb}")
        request = Request(uri, hypervisors[uri], guests)
        request.parse(words)
        try:
            code, output = 0, f"{output}{COMMANDS[verb](request) or ''}\n"
        except LibvirtError as error:
            code, errors = int(verb != "echo"), f"{errors}error: {error}\n"
    return code, output, errors


def _split_batch(text: str) -> Iterator[list[str]]:
    words = shlex.shlex(text, posix=True, punctuation_chars=";")
    words.whitespace_split, words.commenters = True, ""
    return (list(group) for is_separator, group in groupby(words, ";".__eq__) if not is_separator)


def _connection_error(uri: str) -> str:
    if host := urlsplit(uri).hostname:
        return f"Cannot recv data: ssh: connect to host {host} port 22: No route to host: Connection reset by peer"
    return "Failed to connect socket to '/var/run/libvirt/libvirt-sock': No such file or directory"


def _echo(request: Request) -> str:
    if "--err" in request.options:
        raise LibvirtError(" ".join(request.words))
    return " ".join(request.words)


def _nodememstats(request: Request) -> str:
    total = request.hypervisor.memory // 1024
    used = sum(one.memory * 1024 for one in request.hypervisor.domains.values() if one.is_active)
    sizes = {"total": total, "free": max(total - used, 0), "buffers": 0, "cached": 0}
    return "\n".join(f"{name:<7}: {size:>20} KiB" for name, size in sizes.items())


COMMANDS: Commands = {
    "echo": _echo,
    "uri": lambda request: request.uri,
    "capabilities": lambda _: CAPABILITIES,
    "version": lambda _: "Using library: libvirt 9.0.0\nRunning against daemon: 9.0.0",
    "nodememstats": _nodememstats,
    **domain_commands.COMMANDS,
    **network_commands.COMMANDS,
    **storage_commands.COMMANDS,
}
