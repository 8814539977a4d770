"""Parses the output of client_hosts_observe.sh."""

import base64
import re
from collections.abc import Mapping, Sequence
from datetime import datetime

from pydantic import ValidationError

from etcd_cluster.common.lines import values_by_word
from etcd_cluster.etcd import kubeadm
from etcd_cluster.observe.certificates import parse_certificates, parse_common_name
from etcd_cluster.state.client_hosts.hosts import (
    ApiServer,
    ClientRecord,
    ObservedClientHost,
    ObservedFile,
)
from etcd_cluster.state.client_hosts.kubeadm_config import parse_kubeadm_config
from etcd_cluster.state.client_hosts.manifest import (
    ManifestError,
    etcd_flags,
    parse_flags,
    paths_in_pod,
)
from etcd_cluster.state.client_hosts.texts import authority_digests

Values = Mapping[str, Sequence[str]]  # of all lines, by their first word
FAILED_CHECK = re.compile(r"^\[-\](\S+) failed", re.MULTILINE)
LONGEST_ANSWER = 200


def parse_client_host(name: str, printed: str) -> ObservedClientHost:
    """Parse the output of client_hosts_observe.sh for one client on one host."""
    values = values_by_word(printed)
    server = _parse_api_server(values) if values["manifest"] else None
    endpoints = server.flags.get(kubeadm.SERVERS, "") if server else _text(values, "endpoints")
    return ObservedClientHost(
        name=name,
        clock=float(values["clock"][0]),
        files=dict(map(_parse_file, values["file"])),
        endpoints=tuple(dict.fromkeys(endpoints.replace(",", " ").split())),
        expires=certificate_expiry(_text(values, "certificate")),
        common_name=parse_common_name(_text(values, "certificate").encode()),
        authorities=tuple(
            sorted(authority_digests(_text(values, "authorities").replace("\r", "")))
        ),
        record=_parse_record(_text(values, "record")),
        is_unchecked=bool(values["pending"]),
        needs_reload=bool(values["reload"]),
        has_failed_check=bool(values["failed"]),
        api_server=server,
        manifest_copies=tuple(values["copy"]),
    )


def certificate_expiry(text: str) -> datetime | None:
    """Return when the first certificate in the text expires, or None if there is none."""
    return next((one.expires for one in parse_certificates(text.encode())), None)


def _text(values: Values, word: str) -> str:
    return _decode(values[word][0]) if values[word] else ""


def _decode(encoded: str) -> str:
    return base64.b64decode(encoded).decode(errors="replace")


def _parse_file(value: str) -> tuple[str, ObservedFile]:
    name, digest, mode, user_id, user = value.split(" ", 4)
    return name, ObservedFile(digest=digest, owner=(user, user_id), mode=mode)


def _parse_record(text: str) -> ClientRecord:
    try:
        return ClientRecord.model_validate_json(text)
    except ValidationError:
        return ClientRecord()


def _parse_api_server(values: Values) -> ApiServer:
    manifest = _text(values, "manifest")
    problem = "" if values["readyz"] else "curl is not installed, but is needed to query /readyz"
    flags: dict[str, str] = {}
    paths: dict[str, str] = {}
    try:
        flags = etcd_flags(manifest)
        paths = paths_in_pod(manifest, dict(value.split(" ", 1) for value in values["real"]))
    except ManifestError as error:
        problem = f"{kubeadm.MANIFEST} {error}"
    if "\ufffd" in manifest:
        problem = f"{kubeadm.MANIFEST} is not valid UTF-8"
    command_lines = dict(value.split(" ", 1) for value in values["process"])
    running = [parse_flags(_decode(line).split("\0")) for line in command_lines.values()]
    config = _text(values, "kubeadm_config")
    return ApiServer(
        manifest=manifest,
        flags=flags,
        paths=paths,
        problem=problem,
        is_stopped=bool(values["stopped"]),
        has_kubelet=bool(values["kubelet"]),
        processes=tuple(command_lines),
        runs_manifest=bool(running) and all(one == flags for one in running),
        answer=_short_answer(_text(values, "readyz")),
        config=parse_kubeadm_config(config) if config else None,
    )


def _short_answer(answer: str) -> str:
    if failed := FAILED_CHECK.findall(answer):
        return f"these checks of /readyz fail: {', '.join(failed)}"[:LONGEST_ANSWER]
    return " ".join(answer.split())[:LONGEST_ANSWER] or "/readyz has no answer"
