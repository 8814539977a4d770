"""Builds the stdin of the shell that runs `install`: a compressed script, then the script's input.

Size matters: the state contains this text twice for each member, and Pulumi writes the whole state
twice for each resource that it changes.
"""

import base64
import re
import zlib

from etcd_cluster.components.remote.stages import without_stages

_GZIP = 31  # with this value of `wbits`, zlib reads and writes the format of gzip
# The script is read completely before it runs, and gzip fails if a part of it is missing.
_READER = (
    "exec bash --norc -c "
    """'script=$(head -c {size} | base64 -d | gzip -d) && eval "$script"' bash "$@"\n"""
)
READER_MARK = '| base64 -d | gzip -d) && eval "$script"'  # identifies that shell on the host
_READER_LINE = re.compile(r"exec bash .*head -c (\d+) \| base64 .*\n")


def shell_input(script: str, data: str, recorded: str = "") -> str:
    """Return the stdin that makes a shell run `script` with `data` as its input.

    `recorded` is the stdin in the state, if any. Its encoding is reused if the script is unchanged.
    """
    encoded, recorded_data = _split(recorded)
    previous = encoded and _decode(encoded)
    # The zlib of another machine can compress differently, which must not look like a change.
    if previous != script:
        if previous and recorded_data == data and _installed_by(previous) == _installed_by(script):
            return recorded
        encoded = _encode(script)
    return f"{_READER.format(size=len(encoded))}{encoded}{data}"


def readable_input(stdin: str) -> str:
    """Decompress the script in a `shell_input` result. Uncompressed text is returned unchanged."""
    encoded, data = _split(stdin)
    return f"{_decode(encoded)}\n{data}" if encoded else stdin


def _installed_by(script: str) -> str:
    """Return the script without what is no reason to install the same files again.

    That is its handling of errors, and whether the backup store was new when it ran.
    """
    return re.sub("(?m)^KNOWN_STORE=.*\n", "", without_stages(script))


def _split(stdin: str) -> tuple[str, str]:
    """Split the stdin into the encoded script, which may be empty, and the rest."""
    reader = _READER_LINE.match(stdin)
    if reader is None:
        return "", stdin
    end = reader.end() + int(reader[1])
    return stdin[reader.end() : end], stdin[end:]


def _encode(script: str) -> str:
    return base64.encodebytes(zlib.compress(script.encode(), level=9, wbits=_GZIP)).decode()


def _decode(encoded: str) -> str:
    return zlib.decompress(base64.b64decode(encoded), wbits=_GZIP).decode()
