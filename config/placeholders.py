"""Detects placeholders from the template and the examples that the user has not replaced."""

import re

from etcd_cluster.common.text_layout import with_commands

PROBLEM = "is a placeholder"
# Matches <text in brackets>, or text cut off with an ellipsis. No key with a format accepts these.
PLACEHOLDER = re.compile(r".*(<[^<>]+>|\.\.\.|…)")
# Placeholders in the template and examples of 0.3.0: the checksums of "x" and "image".
PREVIOUS_CHECKSUMS = {
    "2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4881",
    "6105d6cc76af400325e94d588ce511be5bfdbb73b437dc51eca43917d7a43e3d",
}
FIXES = {  # by the key
    "sha256": "write the checksum of the file, which its publisher lists in SHA256SUMS",
    "host_key": with_commands(
        "write the SSH host key, or let `etcd-cluster init` find it. To print it, run locally",
        "ssh-keyscan -t ed25519 ADDRESS",
    ),
}


def is_placeholder(value: object) -> bool:
    """Return whether an invalid value looks like a placeholder, such as `<address>`."""
    return isinstance(value, str) and PLACEHOLDER.fullmatch(value) is not None
