"""Reads and sets the flags for etcd in the manifest of an API server. Pure.

PyYAML finds the place of each flag, and only that text is replaced. So comments, order and quotes
stay, and the kubelet sees no other change.
"""

import json
from collections.abc import Iterator, Mapping

import yaml

from etcd_cluster.etcd import kubeadm

CONTAINER = "kube-apiserver"
FLAGS = (kubeadm.SERVERS, *kubeadm.FILE_FLAGS)

Word = tuple[yaml.ScalarNode, yaml.SequenceNode]  # of the command line, and the list that has it


class ManifestError(ValueError):
    """Why this program cannot set the flags in a manifest."""


def etcd_flags(manifest: str) -> dict[str, str]:
    """The flags that begin with --etcd-; ManifestError if `with_flags` cannot set them."""
    flags = parse_flags([word.value for word, _ in _words(manifest)])
    if not flags.get(kubeadm.SERVERS):
        raise ManifestError(f"has no flag {kubeadm.SERVERS}=URL in the container {CONTAINER}")
    for flag in FLAGS:
        if flags.get(flag) == "":
            raise ManifestError(f"has the flag {flag} without '=' and a value")
    return flags


def parse_flags(words: list[str]) -> dict[str, str]:
    """The flags for etcd in a command line. Like the API server, it joins several lists of URLs."""
    flags: dict[str, str] = {}
    for word in words:
        flag, _, value = word.partition("=")
        if flag == kubeadm.SERVERS and flag in flags:
            flags[flag] += f",{value}"
        elif flag.startswith("--etcd-"):
            flags[flag] = value
    return flags


def with_flags(manifest: str, flags: Mapping[str, str]) -> str:
    """The manifest with these values. A flag that it lacks comes after --etcd-servers."""
    present = etcd_flags(manifest)
    missing = [f"{flag}={value}" for flag, value in flags.items() if flag not in present]
    # From the end, so that the places of earlier words stay right.
    for word, sequence in sorted(_words(manifest), key=lambda both: -both[0].start_mark.index):
        flag = word.value.partition("=")[0]
        texts = [word.value]
        if flag in flags and flags[flag] != present[flag]:
            texts = [f"{flag}={flags[flag]}"]
        if flag == kubeadm.SERVERS:
            texts += missing
            missing = []
        if texts != [word.value]:
            manifest = _with_words(manifest, word, sequence, texts)
    return manifest


def _with_words(
    manifest: str, word: yaml.ScalarNode, sequence: yaml.SequenceNode, texts: list[str]
) -> str:
    """The manifest with these words in the place of one."""
    start = word.start_mark.index
    end = word.end_mark.index
    if word.style in {"|", ">"}:  # such a word ends after its line break
        end = len(manifest[:end].rstrip())
    if word.style or sequence.flow_style:
        texts = list(map(json.dumps, texts))
    line_end = "\r\n" if "\r\n" in manifest else "\n"
    separator = f"{line_end}{' ' * sequence.start_mark.column}- "
    if sequence.flow_style:
        separator = ", "
    return f"{manifest[:start]}{separator.join(texts)}{manifest[end:]}"


def _words(manifest: str) -> Iterator[Word]:
    try:
        pod = yaml.compose(manifest, Loader=yaml.SafeLoader)
    except (yaml.YAMLError, RecursionError):
        raise ManifestError("is not one valid YAML document") from None
    containers = _child(_child(pod, "spec"), "containers")
    for container in containers.value if isinstance(containers, yaml.SequenceNode) else ():
        name = _child(container, "name")
        if name is not None and name.value == CONTAINER:
            yield from _words_in(_child(container, "command"))
            yield from _words_in(_child(container, "args"))


def _words_in(sequence: yaml.Node | None) -> Iterator[Word]:
    if isinstance(sequence, yaml.SequenceNode):
        yield from ((one, sequence) for one in sequence.value if isinstance(one, yaml.ScalarNode))


def _child(node: yaml.Node | None, key: str) -> yaml.Node | None:
    if not isinstance(node, yaml.MappingNode):
        return None
    return next((value for name, value in node.value if name.value == key), None)
