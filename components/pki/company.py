"""Supports cluster CAs that are intermediates of a company's own CA.

Members trust only the cluster's peer and client CAs, never the company's CA.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from pathlib import Path

import pulumi

from etcd_cluster.advice.actions import (
    COMPANY_FOLDER_KEY,
    UP,
    RemoveKey,
    RevertKeys,
    generation_action,
)
from etcd_cluster.advice.fixes import fix_option, revoke_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.decoding import read_user_file
from etcd_cluster.common.invocation import manual_page, quoted_pulumi
from etcd_cluster.components.engine import messages
from etcd_cluster.components.pki.authority import authority_suffix
from etcd_cluster.components.pki.company_chain import REENCODED, UNSIGNED, CompanyChain, has_bridge
from etcd_cluster.components.pki.revocations import revoked_before
from etcd_cluster.components.stack.recorded_keys import REQUEST, SELF_SIGNED
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.late import LateValue
from etcd_cluster.config.namespace import key_path
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.etcd.members import LOOPBACK
from etcd_cluster.state.authorities import PLANES, Plane, Rotation, RotationPhases
from etcd_cluster.state.recorded import AUTHORITY

LOCK_OUT = "clients may be locked out until they have their new files"
PAGE = manual_page("certificates")

Chains = Mapping[tuple[Plane, int], CompanyChain | None]  # by generation. None: self-signed


@dataclass(frozen=True, kw_only=True)
class Signatures:
    """The company-signed chains of the CAs in this run, with any warnings about them."""

    chains: Chains
    warnings: tuple[str, ...] = ()

    @property
    def is_awaited(self) -> bool:
        """Whether the cluster cannot be created until the user's company CA has signed its CAs."""
        return UNSIGNED in self.chains.values()


def read_signatures(spec: ClusterSpec, state: RecordedState, phases: RotationPhases) -> Signatures:
    """Read the CA chains in `company_folder` and print warnings. Raise RunError if one is bad."""
    now = phases.now
    chains = {
        (plane, generation): _chain(spec, state, plane, generation, now)
        for plane in PLANES
        for generation in phases.generations(may_pause=bool(spec.configuration.pause_after))
    }
    trusted = [chains["client", generation] for generation in now.trust("client").trusted]
    if len(trusted) > 1 and not has_bridge(*trusted):
        is_reencoded = trusted[1] is not None and trusted[1].is_reencoded
        explain = _reencoded_error if is_reencoded else _no_bridge_error
        raise messages.RefusedRunError(explain(now.generation))
    warnings = tuple(_warnings(spec, chains, now))
    for warning in warnings:
        messages.warn(warning)
    return Signatures(chains=chains, warnings=warnings)


def has_signed(spec: ClusterSpec, state: RecordedState, now: Rotation) -> bool:
    """Return whether the user's company CA has signed the newest peer CA and client CA."""
    chains = {_chain(spec, state, plane, now.generation, now) for plane in PLANES}
    return chains.isdisjoint({None, UNSIGNED})


def _chain(
    spec: ClusterSpec, state: RecordedState, plane: Plane, generation: int, now: Rotation
) -> CompanyChain | None:
    """Return a CA's chain, UNSIGNED if it awaits a signature, or None if it is self-signed."""
    folder = spec.certificates.authority.company_folder
    suffix = authority_suffix(plane, generation)
    recorded, recorded_text = _recorded_chain(state, suffix)
    is_in_use = _is_in_use(state, generation)
    if is_in_use and not recorded and _self_signed_text(state, suffix):
        return None
    request = _recorded_request(state, plane, generation)
    path = authority_file(folder or "", plane, generation, "crt")
    answer = _read_answer(path) if folder and request else None
    if answer is not None:
        from etcd_cluster.components.pki import company_answer  # noqa: PLC0415  slow to import

        names = _member_names(spec, plane) if generation >= now.trust(plane).signs else []
        needs_root = plane == "client" and (recorded is None or bool(recorded.issuers))
        unread = _unread_issuers(recorded, plane) if recorded and is_in_use else ()
        try:
            chain = company_answer.checked_chain(
                answer, request, names, datetime.now(UTC), needs_root=needs_root, unread=unread
            )
        except company_answer.AnswerError as error:
            write_request(str(folder), plane, generation, request)
            raise messages.RefusedRunError(f"{path} {error}.") from None
    elif not (is_in_use and recorded):
        # A revocation that has begun cannot wait for the company.
        return UNSIGNED if folder and generation > revoked_before(state) else None
    elif generation == now.generation:
        for one in PLANES if folder else ():  # the error asks for both
            write_request(str(folder), one, generation, _recorded_request(state, one, generation))
        raise messages.RefusedRunError(_lost_files_error(generation, has_folder=bool(folder)))
    elif datetime.fromisoformat(recorded.not_after) < datetime.now(UTC):
        return None  # recover without the company: self-sign with the same key
    else:
        chain = recorded
    if recorded and chain.certificate == recorded.certificate:
        # CRITICAL: earlier releases gave members the whole file. A new text restarts them.
        return replace(chain, certificate=recorded_text)
    return chain


def _unread_issuers(chain: CompanyChain, plane: Plane) -> tuple[str, ...]:
    """Return the company CA certificates that etcd never parses: it neither trusts nor sends them.

    A cluster works even if Go cannot parse them, and releases before 0.8.0 accepted them.
    """
    return chain.issuers if plane == "peer" else chain.issuers[-1:]


def _recorded_request(state: RecordedState, plane: Plane, generation: int) -> str:
    request = state.recorded(REQUEST, f"{authority_suffix(plane, generation)}-request")
    return str(request.outputs.get("certRequestPem") or "")


def _recorded_chain(state: RecordedState, suffix: str) -> tuple[CompanyChain | None, str]:
    """Return a CA's recorded company chain (None if self-signed or new), and its own PEM."""
    outputs = state.recorded(AUTHORITY, suffix).outputs
    text = outputs.get("certificate", "")
    if text in {"", _self_signed_text(state, suffix)}:
        return None, text
    from etcd_cluster.components.pki import company_answer  # noqa: PLC0415  slow to import

    return company_answer.recorded_chain([text, *outputs.get("issuers", ())]), text


def _self_signed_text(state: RecordedState, suffix: str) -> str:
    return str(state.recorded(SELF_SIGNED, f"{suffix}-certificate").outputs.get("certPem", ""))


def _is_in_use(state: RecordedState, generation: int) -> bool:
    """Return whether running members trust the CAs of this generation."""
    if state.last.cluster_id or state.last.healthy_since:
        completed = Rotation.model_validate(state.last.authorities)
        return generation <= max(completed.generation, revoked_before(state))
    return state.is_bootstrapped


def _member_names(spec: ClusterSpec, plane: Plane) -> list[str]:
    """Return the names and addresses in the members' certificates that are already known."""
    addresses = [member.address for member in spec.members.values()]
    names = {*spec.members, *(str(one) for one in addresses if not isinstance(one, LateValue))}
    if plane == "client":
        names.update(["localhost", LOOPBACK], *map(spec.further_names, spec.members))
    return sorted(names)


def authority_file(folder: str, plane: Plane, generation: int, ending: str) -> Path:
    """Return the path of a CA's signing request (`csr`) or signed certificate (`crt`)."""
    return Path(folder, f"{plane}-g{generation}.{ending}")


def _read_answer(path: Path) -> bytes | None:
    try:
        return read_user_file(path)
    except FileNotFoundError, NotADirectoryError:
        return None
    except OSError as error:
        raise _folder_error(path, "read", error) from None


def write_request(folder: str, plane: Plane, generation: int, request: str) -> None:
    """Write a CA's signing request into `folder`, unless it is empty or this is a preview."""
    if not request or pulumi.runtime.is_dry_run():
        return
    path = authority_file(folder, plane, generation, "csr")
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(request)
    except OSError as error:
        raise _folder_error(path, "written", error) from None


def _folder_error(path: Path, action: str, error: OSError) -> pulumi.RunError:
    return messages.run_error(
        f"{key_path(COMPANY_FOLDER_KEY)}: {path} cannot be {action}: {error.strerror}. "
        "Check the permissions of the folder, or configure another one"
    )


def signing_instructions(spec: ClusterSpec, *, is_new: bool) -> str:
    """Return the steps for getting the CAs signed. `is_new` means that no cluster exists yet."""
    folder = spec.certificates.authority.company_folder or ""
    generation = spec.certificates.authority.generation
    effect = "changes no host, and exits with an error" if is_new else "does not start the rotation"
    return (
        f"the certificate authorities of {spec.name} need certificates from your company. "
        f"Until then, 'pulumi up' writes their requests, {effect}.\n"
        f"  1. Hand {_both_files(folder, generation, 'csr')} to those who run your company's CA.\n"
        "  2. They sign each one as an intermediate CA (CA:TRUE), with the same subject.\n"
        "  3. Write each certificate, with its chain up to the root, to "
        f"{_both_files(folder, generation, 'crt')}.\n"
        f"  4. Run {quoted_pulumi('up')} again ({PAGE})"
    )


def _warnings(spec: ClusterSpec, chains: Chains, now: Rotation) -> Iterator[str]:
    configured = spec.certificates.authority
    if not configured.company_folder:
        return
    chain = chains["client", now.generation]
    if chain is None and configured.generation == now.generation:
        after = "" if now.phase == "done" else ", and the current CA rotation has finished"
        rotate = generation_action(now.generation + 1)
        fix = fix_option(rotate, UP, when=f"your company should sign new ones{after}")
        key = key_path(COMPANY_FOLDER_KEY)
        problem = f"{key} has no effect, because the CAs of {spec.name} are self-signed"
        yield problem_with_fix(problem, [fix, fix_option(RemoveKey(key=COMPANY_FOLDER_KEY))])
    elif chain and chain != UNSIGNED and not chain.issuers:
        path = authority_file(configured.company_folder, "client", now.generation, "crt")
        yield (
            f"{path} has no chain, so Patroni and other clients in Python before 3.13 refuse the "
            "members. Add the certificates of your company's CAs to it, up to the root. "
            f"Then run {quoted_pulumi('up')}, which restarts no member, "
            "and give clients the new ca.crt"
        )


def _reencoded_error(generation: int) -> str:
    return (
        f"clients with the previous ca.crt could not verify client-g{generation}.crt, because "
        f"{REENCODED}.\n"
        f"Have the request signed again with its subject unchanged.\n{revoke_option(LOCK_OUT)}"
    )


def _no_bridge_error(generation: int) -> str:
    return (
        f"clients with files of generation {generation - 1} cannot verify generation {generation}: "
        f"a path length (pathlen) in client-g{generation - 1}.crt forbids a cross-certificate, and "
        "the two have no common root.\n"
        f"Use {key_path(COMPANY_FOLDER_KEY)}, and have generation {generation} signed under "
        f"the same root.\n{revoke_option(LOCK_OUT)}"
    )


def _lost_files_error(generation: int, *, has_folder: bool) -> str:
    files = _both_files("", generation, "crt")
    problem = (
        f"{key_path(COMPANY_FOLDER_KEY)}: needs to be the folder with {files}, "
        f"because your company has signed the CAs of generation {generation}."
    )
    if has_folder:
        return f"{problem}\nRestore these files, or have their requests signed again"
    return problem_with_fix(problem, [fix_option(RevertKeys(keys=(COMPANY_FOLDER_KEY,)), UP)])


def _both_files(folder: str, generation: int, ending: str) -> str:
    return " and ".join(str(authority_file(folder, plane, generation, ending)) for plane in PLANES)
