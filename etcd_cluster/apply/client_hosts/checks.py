"""Reloads a client and checks that it works."""

from collections.abc import Awaitable, Callable, Collection, Iterable, Sequence
from functools import partial
from math import ceil

from etcd_cluster.advice.errors import ScriptError, UnreachableError
from etcd_cluster.common.lines import values_by_word
from etcd_cluster.config.namespace import key_path
from etcd_cluster.etcd import kubeadm
from etcd_cluster.local.progress import print_progress
from etcd_cluster.observe.client_hosts.read import observe_client
from etcd_cluster.observe.wait import EVERY, QUIET, STABLE_SECONDS
from etcd_cluster.ssh.client_script import client_script
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.client_hosts.hosts import ClientTarget, ObservedClientHost, client_key
from etcd_cluster.state.client_hosts.texts import CA, CERTIFICATE, KEY
from etcd_cluster.state.desired import Desired

TRY_SECONDS = 5  # for each member
SPARE = 20  # seconds that a script may take in addition to its command
LONGEST_LOG_LINE = 400
TIMED_OUT = {"124", "137"}  # exit codes of `timeout`


class ClientFailedError(Exception):
    """A client failed its reload or its check."""


class ReloadFailedError(ClientFailedError):
    """A client's `reload` command failed, so the client may not have read its files."""


async def try_files(target: ClientTarget, endpoints: Sequence[str], hosts: Hosts) -> str:
    """Test the client's new TLS certificates from its host, and return the connection errors.

    The result is empty if at least one member accepts the connection.
    """
    texts = target.texts
    script = client_script(
        "try",
        target,
        CA=texts[CA],
        CERTIFICATE=texts[CERTIFICATE],
        KEY=texts[KEY],
        URLS=" ".join(endpoints),
        SECONDS_EACH=str(TRY_SECONDS),
    )
    printed = await hosts.run(target.name, script, TRY_SECONDS * len(endpoints) + SPARE)
    return "" if printed.strip() == "ok" else printed


async def try_client_port(
    target: ClientTarget, names: Sequence[str], desired: Desired, hosts: Hosts, seconds: int
) -> dict[str, str]:
    """Connect from a client's host to the client port at these DNS names or addresses.

    Return for each "open" or "closed", followed by the addresses to which it resolves there.
    """
    values = {"PORT": str(desired.client_port), "SECONDS_EACH": str(seconds)}
    script = client_script("names", target, NAMES=" ".join(names), **values)
    answers = values_by_word(await hosts.run(target.name, script, 2 * seconds + SPARE))
    return {name: "".join(answers[name]) for name in names}


async def run_check(target: ClientTarget, seconds: float, hosts: Hosts) -> str:
    """Run the client's `check` command once, and return its failure, or "" if it passes."""
    failure = await _run_command(target, target.client.check, seconds, hosts)
    return failure and f"{key_path(client_key(target.client.name))}.check {failure}"


async def record_result(target: ClientTarget, hosts: Hosts, *, has_failed: bool) -> None:
    """Record on the client's host whether its `check` has failed, for `status` to read."""
    await hosts.run(target.name, client_script("result", target, FAILED="yes" * has_failed))


async def reload_client(target: ClientTarget, hosts: Hosts) -> None:
    """Run the client's `reload` command once. Raise ReloadFailedError if it fails."""
    client = target.client
    if failure := await _run_command(target, client.reload, client.timeout, hosts):
        raise ReloadFailedError(f"{key_path(client_key(client.name))}.reload {failure}")


async def wait_until_working(
    target: ClientTarget,
    host: ObservedClientHost,
    desired: Desired,
    hosts: Hosts,
    ending: Collection[str] = (),
) -> None:
    """Wait until the API server is ready, or the client's `check` passes if it has one.

    `ending` lists API server processes that must exit first. Raise ClientFailedError on timeout.
    """
    if host.api_server:
        await wait_until_ready(target, desired, hosts, ending)
    elif target.client.check:
        await _wait_until_passed(partial(run_check, target, hosts=hosts), target, hosts)


async def wait_until_ready(
    target: ClientTarget, desired: Desired, hosts: Hosts, ending: Collection[str] = ()
) -> None:
    """Wait until the Kubernetes API server is ready and runs with the flags of its manifest.

    `ending` lists the old processes, which must exit first. Raise ClientFailedError on timeout.
    """

    async def ask_api_server(_seconds_left: float) -> str:
        return _why_not_ready(await observe_reachable(target, desired, hosts), ending)

    begun = hosts.clock()
    try:
        await _wait_until_passed(ask_api_server, target, hosts)
    except ClientFailedError as failure:
        log = await _read_log(target, hosts.clock() - begun, hosts)
        raise ClientFailedError(f"{failure}{log}") from None


async def _read_log(target: ClientTarget, seconds: float, hosts: Hosts) -> str:
    """Return the API server's log of the last `seconds`, or "". A rollback deletes that log."""
    script = client_script("log", target, POD_LOGS=kubeadm.POD_LOGS, AGE=str(ceil(seconds) + SPARE))
    try:
        printed = await hosts.run(target.name, script, SPARE)
    except ScriptError, UnreachableError:
        return ""  # the rollback must continue
    return "".join(f"\n  {line[:LONGEST_LOG_LINE]}" for line in printed.splitlines())


async def observe_reachable(
    target: ClientTarget, desired: Desired, hosts: Hosts
) -> ObservedClientHost:
    """Observe a client host. Raise UnreachableError if it does not answer."""
    host = await observe_client(target, hosts, desired.limits.observe)
    if host.unreachable:
        raise UnreachableError(target.name, host.unreachable)
    return host


def _why_not_ready(host: ObservedClientHost, ending: Iterable[str]) -> str:
    server = host.api_server
    if server is None:
        return "the manifest of the API server does not exist any more"
    if not server.processes:
        return "no API server runs ('journalctl -u kubelet' shows details)"
    has_previous_flags = bool(server.flags) and not server.runs_manifest
    if has_previous_flags or not set(ending).isdisjoint(server.processes):
        return "the kubelet has not restarted the API server"
    return "" if server.is_ready else f"the API server is not ready: {server.answer}"


async def _wait_until_passed(
    check: Callable[[float], Awaitable[str]], target: ClientTarget, hosts: Hosts
) -> None:
    """Wait until `check` returns no error twice in a row. Raise ClientFailedError on timeout.

    One pass is not enough, because a reload can take effect late.
    """
    limit = target.client.timeout
    end = hosts.clock() + limit
    report_at = hosts.clock() + QUIET
    has_passed = False
    while True:
        failure = await check(max(end - hosts.clock(), min(limit, TRY_SECONDS)))
        if has_passed and not failure:
            return
        has_passed = not failure
        if failure and hosts.clock() >= end:
            key = key_path(client_key(target.client.name, "timeout"))
            raise ClientFailedError(f"after {key}, {limit:g} s: {failure}")
        if failure and hosts.clock() >= report_at:
            print_progress(f"waiting: {target.name}: {failure.splitlines()[0]}")
            report_at = hosts.clock() + 2 * EVERY
        await hosts.sleep(STABLE_SECONDS)


async def _run_command(target: ClientTarget, command: str, seconds: float, hosts: Hosts) -> str:
    """Run a command on the client host, and return its failure, or "" on success."""
    limit = ceil(seconds)
    script = client_script("command", target, COMMAND=command, SECONDS_EACH=str(limit))
    code, _, output = (await hosts.run(target.name, script, limit + SPARE)).partition("\n")
    if code == "0":
        return ""
    ending = f"did not finish within {limit} s" if code in TIMED_OUT else f"exited with code {code}"
    lines = "".join(f"\n  {line}" for line in output.strip().splitlines())
    return f"{ending}{lines and ', with this output:'}{lines}"
