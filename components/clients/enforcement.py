"""Refuses a limit or a removal of a client that would not work as the user expects."""

from etcd_cluster.advice.actions import GENERATION_KEY, UP, ByHand, RaiseKey, RevertKeys, SetKey
from etcd_cluster.advice.fixes import Fix, fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.components.engine import messages
from etcd_cluster.components.pki.removed_clients import accepted_clients
from etcd_cluster.config.rules.accounts import is_kubernetes, reserved_names
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.state.accounts import PAGE
from etcd_cluster.state.authorities import Rotation
from etcd_cluster.state.recorded import LastRun

TURN_ON = SetKey(key=("authentication",), value="true")
TURN_OFF = SetKey(key=("authentication",), value="false")
RENAME = fix_option(ByHand(task="rename_client", text="give the client another name"), UP)


def refuse_unenforced_access(spec: ClusterSpec, last: LastRun, phase: Rotation) -> None:
    """Raise RunError if a client would get more access than the configuration gives it.

    `authentication: false` accepts that every client certificate can use all keys.
    """
    authentication = spec.configuration.authentication
    configured = set(spec.certificates.client_names)
    accepted = accepted_clients(last, phase).keys()
    if authentication is None:
        removed = (accepted & last.client_copies.keys()) - configured
        _refuse_without_authentication(spec, sorted(removed))
    elif authentication:
        returning = (accepted & configured) - last.client_copies.keys()
        _refuse_taken_names(spec, sorted(returning))
        _refuse_without_compaction(spec)


def _refuse_without_authentication(spec: ClusterSpec, removed: list[str]) -> None:
    problems = [f"the removed client {name} would keep access to all keys" for name in removed]
    problems += [
        f"{name} would not be limited to its prefixes"
        for name, client in sorted(spec.clients.items())
        if client.access and client.access.prefixes
    ]
    if problems:
        problem = f"{', and '.join(problems)}, because `authentication` is not set ({PAGE})"
        raise messages.RefusedRunError(problem_with_fix(problem, _authentication_fix(spec)))


def _authentication_fix(spec: ClusterSpec) -> Fix:
    if spec.adopt:  # the clients of an adopted cluster can have any common name
        note = "Replace the certificates, and turn authentication on after the phase 'sign'."
        return (
            fix_option(TURN_ON, UP, when="the adopted cluster uses authentication"),
            fix_option(TURN_OFF, UP, when="it does not", note=note),
        )
    return (
        fix_option(TURN_ON, UP, note="A client without `access` keeps all keys."),
        fix_option(TURN_OFF, UP, when="every client may use all keys, even a removed one"),
    )


def _refuse_taken_names(spec: ClusterSpec, returning: list[str]) -> None:
    reserved = reserved_names(spec.members)
    for name in sorted(reserved.keys() & spec.certificates.client_names):
        problem = f"the name of the client {name} {reserved[name]}"
        raise messages.RefusedRunError(problem_with_fix(problem, [RENAME]))
    if returning:
        problem = (
            f"a removed client had this name: {', '.join(returning)}. Members still accept its "
            "certificate, so its private key would get the permissions of the new client"
        )
        note = "Repeat the run until the rotation reaches the phase 'done'. Then add the client."
        rotate = fix_option(
            RevertKeys(), RaiseKey(key=GENERATION_KEY), UP, when="the name must stay", note=note
        )
        raise messages.RefusedRunError(problem_with_fix(problem, [RENAME, rotate]))


def _refuse_without_compaction(spec: ClusterSpec) -> None:
    # Only the root role may compact. An API server without it keeps working, and only logs that.
    accesses = {name: one.access for name, one in spec.clients.items() if is_kubernetes(name, one)}
    are_limited = all(access and access.prefixes for access in accesses.values())
    if not accesses or not are_limited or spec.etcd_settings.auto_compaction:
        return
    name = min(accesses)
    problem = (
        f"`access` limits {name} to prefixes, so its API servers cannot compact, "
        "and the database would grow until it is full"
    )
    all_keys = SetKey(key=("clients", name, "access"), value="all")
    compact = (
        SetKey(key=("settings", "auto_compaction", key), value=value)
        for key, value in (("mode", "periodic"), ("retention", "8h"))
    )
    note = "Start the API servers with --etcd-compaction-interval=0."
    fix = [
        fix_option(all_keys, UP),
        fix_option(*compact, UP, when="the limit must stay", note=note),
    ]
    raise messages.RefusedRunError(problem_with_fix(problem, fix))
