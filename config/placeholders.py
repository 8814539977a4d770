"""Values of the template and the examples that stand for a value of the user."""

import re

PROBLEM = "is a placeholder"
# <text in brackets>, or text that is cut off with three dots. No key that has a form accepts them.
PLACEHOLDER = re.compile(r".*(<[^<>]+>|\.\.\.|…)")
# The template and the examples of 0.3.0 have these. They are the checksums of "x" and "image".
PREVIOUS_CHECKSUMS = {
    "2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4881",
    "6105d6cc76af400325e94d588ce511be5bfdbb73b437dc51eca43917d7a43e3d",
}
FIXES = {  # by the key
    "sha256": "write the checksum of the file, which its publisher has in SHA256SUMS",
    "host_key": "write what `ssh-keyscan -t ed25519 ADDRESS` prints. "
    "`etcd-cluster init` finds the values of hosts itself",
}


def is_placeholder(value: object) -> bool:
    """Whether a value that is not valid was meant to be replaced."""
    return isinstance(value, str) and PLACEHOLDER.fullmatch(value) is not None
