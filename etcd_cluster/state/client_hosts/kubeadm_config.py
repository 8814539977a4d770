"""Parses the kubeadm-config ConfigMap, and edits its `etcd` section. Pure."""

import json
from collections.abc import Mapping, Sequence
from http import HTTPStatus
from typing import Any, cast

import yaml
from pydantic import BaseModel, Field, ValidationError

from etcd_cluster.common.decoding import MALFORMED
from etcd_cluster.etcd import kubeadm
from etcd_cluster.state.client_hosts.hosts import KubeadmConfig

KEY = "ClusterConfiguration"
HTTP_ENDPOINTS = "httpEndpoints"  # optional, for kubeadm's own checks. Members have one client port
LONGEST_ERROR = 300


class _Metadata(BaseModel):
    uid: str = ""
    version: str = Field(default="", alias="resourceVersion")


class ApiAnswer(BaseModel):
    """The API server's response: a ConfigMap or an error."""

    metadata: _Metadata = _Metadata()
    data: Mapping[str, str] = {}
    code: int = 0
    message: str = ""

    @property
    def error(self) -> str:
        """The error message, or "" if the response is a ConfigMap."""
        if self.code == HTTPStatus.UNAUTHORIZED:
            return f"the API server does not accept the certificate in {kubeadm.ADMIN_CONF}"
        return "" if self.metadata.uid else self.message[:LONGEST_ERROR] or "the answer is empty"


def parse_answer(printed: str) -> ApiAnswer:
    """Parse the API server's reply about kubeadm-config. Invalid output becomes an error reply."""
    try:
        return ApiAnswer.model_validate_json(printed)
    except ValidationError:
        # Keep only curl's error: it may follow a part of the ConfigMap, which can contain secrets.
        _, curl, error = printed.rpartition("curl: ")
        return ApiAnswer(message=" ".join(f"{curl}{error}".split()))


def parse_kubeadm_config(printed: str) -> KubeadmConfig | None:
    """Parse the kubeadm-config ConfigMap: None if it does not exist, with `problem` on errors."""
    answer = parse_answer(printed)
    if answer.code == HTTPStatus.NOT_FOUND:
        return None
    if answer.error:
        return KubeadmConfig(problem=answer.error)
    text = answer.data.get(KEY, "")
    try:
        etcd = yaml.safe_load(text).get("etcd") or {}
        external = etcd.get("external") or {}
        return KubeadmConfig(
            uid=answer.metadata.uid,
            version=answer.metadata.version,
            text=text,
            is_local=etcd.get("local") is not None or not external,
            endpoints=external.get("endpoints") or (),
            http_endpoints=external.get(HTTP_ENDPOINTS) or (),
            paths={flag: external.get(key) or "" for flag, key in kubeadm.FILE_KEYS.items()},
        )
    except (*MALFORMED, yaml.YAMLError):
        return KubeadmConfig(problem=f"it has no valid {KEY}")


def with_external_etcd(text: str, endpoints: Sequence[str], paths: Mapping[str, str]) -> str | None:
    """Set `etcd.external` in a ClusterConfiguration. Return None if anything else would change."""
    document = yaml.safe_load(text)
    etcd = dict(document.get("etcd") or {})
    etcd.pop("local", None)
    external = {**(etcd.get("external") or {}), "endpoints": list(endpoints)}
    external |= {key: paths[flag] for flag, key in kubeadm.FILE_KEYS.items()}
    if external.get(HTTP_ENDPOINTS):
        external[HTTP_ENDPOINTS] = list(endpoints)
    etcd["external"] = external
    try:
        changed = _with_etcd(text, etcd)
        return changed if yaml.safe_load(changed) == {**document, "etcd": etcd} else None
    except yaml.YAMLError, RecursionError:  # such as an alias whose anchor was in `etcd`
        return None


def _with_etcd(text: str, etcd: dict[str, Any]) -> str:
    root = cast("yaml.MappingNode", yaml.compose(text, Loader=yaml.SafeLoader))
    entry = yaml.safe_dump({"etcd": etcd}).rstrip()
    if root.flow_style:
        entry = f'"etcd": {json.dumps(etcd)}'
    for key, value in root.value:
        if key.value == "etcd":
            end = len(text[: _end_of(value)].rstrip())
            return f"{text[: key.start_mark.index]}{entry}{text[end:]}"
    return "\n".join([text.removesuffix("\n"), entry, ""])


def _end_of(node: yaml.Node) -> int:
    """Return the index where the node ends, without the trailing comments that PyYAML includes."""
    if not isinstance(node, yaml.CollectionNode) or node.flow_style:
        return int(node.end_mark.index)
    last = node.value[-1]
    return _end_of(last[1] if isinstance(node, yaml.MappingNode) else last)
