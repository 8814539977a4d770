"""Reads and sets the flags for etcd in the manifest of an API server. Pure.

PyYAML finds the place of each flag, and only that text is replaced. So comments, order and quotes
stay, and the kubelet sees no other change.
"""

import json
from collections.abc import Iterator, Mapping
from functools import lru_cache
from posixpath import join, normpath

import yaml

from etcd_cluster.etcd import kubeadm

CONTAINER = "kube-apiserver"
FLAGS = (kubeadm.SERVERS, *kubeadm.FILE_FLAGS)

Argument = tuple[yaml.ScalarNode, yaml.SequenceNode]  # a command-line argument and its list
# Mount path in the pod -> real path on the host, or None if that path differs on the host.
Mounts = Mapping[str, str | None]


class ManifestError(ValueError):
    """The etcd flags of a manifest cannot be edited."""


def etcd_flags(manifest: str) -> dict[str, str]:
    """Return the manifest's --etcd-* flags. Raise ManifestError if they cannot be edited."""
    flags = parse_flags([argument.value for argument, _ in _arguments(manifest)])
    if not flags.get(kubeadm.SERVERS):
        raise ManifestError(f"has no flag {kubeadm.SERVERS}=URL in the container {CONTAINER}")
    for flag in FLAGS:
        if flags.get(flag) == "":
            raise ManifestError(f"has the flag {flag} without '=' and a value")
    return flags


def parse_flags(argv: list[str]) -> dict[str, str]:
    """Parse the --etcd-* flags, joining repeated --etcd-servers as the API server does."""
    flags: dict[str, str] = {}
    for argument in argv:
        flag, _, value = argument.partition("=")
        if flag == kubeadm.SERVERS and flag in flags:
            flags[flag] += f",{value}"
        elif flag.startswith("--etcd-"):
            flags[flag] = value
    return flags


def with_flags(manifest: str, flags: Mapping[str, str]) -> str:
    """Return the manifest with these flags set. New flags are added after --etcd-servers."""
    present = etcd_flags(manifest)
    missing = [f"{flag}={value}" for flag, value in flags.items() if flag not in present]
    # Edit from the end, so that the offsets of earlier arguments stay valid.
    last_first = sorted(_arguments(manifest), key=lambda both: -both[0].start_mark.index)
    for argument, sequence in last_first:
        flag = argument.value.partition("=")[0]
        texts = [argument.value]
        if flag in flags and flags[flag] != present[flag]:
            texts = [f"{flag}={flags[flag]}"]
        if flag == kubeadm.SERVERS:
            texts += missing
            missing = []
        if texts != [argument.value]:
            manifest = _with_arguments(manifest, argument, sequence, texts)
    return manifest


def _with_arguments(
    manifest: str, argument: yaml.ScalarNode, sequence: yaml.SequenceNode, texts: list[str]
) -> str:
    """Return the manifest with `argument` replaced by `texts`."""
    start = argument.start_mark.index
    end = argument.end_mark.index
    if argument.style in {"|", ">"}:  # such an argument ends after its line break
        end = len(manifest[:end].rstrip())
    if argument.style or sequence.flow_style:
        texts = list(map(json.dumps, texts))
    line_end = "\r\n" if "\r\n" in manifest else "\n"
    separator = f"{line_end}{' ' * sequence.start_mark.column}- "
    if sequence.flow_style:
        separator = ", "
    return f"{manifest[:start]}{separator.join(texts)}{manifest[end:]}"


def paths_in_pod(manifest: str, real: Mapping[str, str]) -> dict[str, str]:
    """Return the pod's path for each certificate flag, or {} if a file is not mounted in the pod.

    `real` maps host directories to their paths with symbolic links resolved. Each returned path is
    also valid on the host, where kubeadm opens it.
    """
    mounts = _mounts(manifest, real)
    flags = etcd_flags(manifest)
    paths = {}
    for flag, path in kubeadm.FILE_FLAGS.items():
        directory, _, name = path.rpartition("/")
        file = join(real.get(directory, directory), name)
        candidates = [
            place + file.removeprefix(source)
            for place, source in mounts.items()
            if source and file.startswith(f"{source}/")
        ]
        if flags.get(flag) == path:  # a pod can also follow a link within its mounts
            candidates.append(path)
        visible = [one for one in candidates if _is_mounted(one, mounts)]
        if not visible:
            return {}
        paths[flag] = flags[flag] if flags.get(flag) in visible else visible[0]
    return paths


def _is_mounted(path: str, mounts: Mounts) -> bool:
    """Return whether the pod sees the host's file at `path`, judging by the deepest mount.

    A single-file mount does not count, because it keeps the old file after a rename.
    """
    above = [place for place in mounts if path.startswith(f"{place}/")]
    return path not in mounts and mounts.get(max(above, key=len, default="")) is not None


def _mounts(manifest: str, real: Mapping[str, str]) -> Mounts:
    spec = _spec(manifest)
    sources = {
        _text(volume, "name"): _text(_child(volume, "hostPath"), "path")
        for volume in _items(spec, "volumes")
    }
    mounts = {}
    for mount in _items(_container(spec), "volumeMounts"):
        place = _text(mount, "mountPath")
        host_path = sources.get(_text(mount, "name"), "")
        source = normpath(join(real.get(host_path, host_path), _text(mount, "subPath")))
        is_as_on_host = source == normpath(real.get(place, place))
        mounts[normpath(place)] = source if is_as_on_host else None
    return mounts


@lru_cache(maxsize=32)
def _spec(manifest: str) -> yaml.Node | None:
    try:
        return _child(yaml.compose(manifest, Loader=yaml.SafeLoader), "spec")
    except yaml.YAMLError, RecursionError:
        raise ManifestError("is not one valid YAML document") from None


def _container(spec: yaml.Node | None) -> yaml.Node | None:
    containers = _items(spec, "containers")
    return next((one for one in containers if _text(one, "name") == CONTAINER), None)


def _arguments(manifest: str) -> Iterator[Argument]:
    container = _container(_spec(manifest))
    yield from _arguments_in(_child(container, "command"))
    yield from _arguments_in(_child(container, "args"))


def _arguments_in(sequence: yaml.Node | None) -> Iterator[Argument]:
    if isinstance(sequence, yaml.SequenceNode):
        yield from ((one, sequence) for one in sequence.value if isinstance(one, yaml.ScalarNode))


def _child(node: yaml.Node | None, key: str) -> yaml.Node | None:
    if not isinstance(node, yaml.MappingNode):
        return None
    return next((value for name, value in node.value if name.value == key), None)


def _items(node: yaml.Node | None, key: str) -> list[yaml.Node]:
    child = _child(node, key)
    return child.value if isinstance(child, yaml.SequenceNode) else []


def _text(node: yaml.Node | None, key: str) -> str:
    child = _child(node, key)
    return child.value if isinstance(child, yaml.ScalarNode) else ""
