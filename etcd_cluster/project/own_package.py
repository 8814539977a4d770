"""Repackages the installed etcd-cluster as a wheel, for projects and bundles.

pip does not keep the original wheel, and its source may be gone or inaccessible to a colleague.
"""

import base64
import hashlib
import zipfile
from collections.abc import Iterator
from importlib import metadata
from io import BytesIO
from pathlib import Path

import etcd_cluster
from etcd_cluster.advice.errors import OperationError
from etcd_cluster.common.invocation import PROGRAM, typed_command
from etcd_cluster.common.text_layout import numbered_steps, paragraphs, with_commands
from etcd_cluster.version import VERSION

PACKAGE_FOLDER = Path(etcd_cluster.__file__).parent
WHEEL = Path("wheels", f"etcd_cluster-{VERSION}-py3-none-any.whl")  # in a project and in a bundle
PLUGINS = ("command", "libvirt", "tls")
INFO = f"etcd_cluster-{VERSION}.dist-info"
DESCRIPTIONS = ("METADATA", "WHEEL", "entry_points.txt", "licenses/LICENSE")
READABLE_FILE = 0o100644
EXECUTABLE = 0o111


def plugin_versions() -> dict[str, str]:
    """Return the required version of each Pulumi plugin, which is that of its Python package."""
    return {name: metadata.version(f"pulumi-{name}") for name in PLUGINS}


def requirements_text() -> str:
    """Return a requirements.txt that installs this package's wheel and pins the Pulumi packages."""
    lines = [
        f"./{WHEEL}",
        "# With other versions, a colleague would need other plugins, and get another preview.",
        f"pulumi=={metadata.version('pulumi')}",
        *(f"pulumi-{name}=={version}" for name, version in plugin_versions().items()),
    ]
    return "\n".join([*lines, ""])


def wheel_content() -> bytes:
    """Build a reproducible wheel of this package from its installed files, and return its bytes."""
    packed = BytesIO()
    record = []
    with zipfile.ZipFile(packed, "w") as wheel:
        for name, content, mode in _wheel_files():
            wheel.writestr(_entry(name, mode), content)
            digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).decode()
            record.append(f"{name},sha256={digest.rstrip('=')},{len(content)}\n")
        record.append(f"{INFO}/RECORD,,\n")
        wheel.writestr(_entry(f"{INFO}/RECORD", READABLE_FILE), "".join(record))
    return packed.getvalue()


def _entry(name: str, mode: int) -> zipfile.ZipInfo:
    entry = zipfile.ZipInfo(name)
    entry.compress_type = zipfile.ZIP_DEFLATED
    entry.external_attr = mode << 16
    return entry


def _wheel_files() -> Iterator[tuple[str, bytes, int]]:
    """Yield the name, content and mode of each file in the wheel."""
    yield from _files_below(PACKAGE_FOLDER, "etcd_cluster")
    if not (PACKAGE_FOLDER / "docs").is_dir():  # a checkout
        yield from _files_below(PACKAGE_FOLDER.parent / "docs", "etcd_cluster/docs")
    installed = _installed_distribution()
    for name in DESCRIPTIONS:
        if text := installed.read_text(name):
            yield f"{INFO}/{name}", text.encode(), READABLE_FILE


def _files_below(folder: Path, name: str) -> Iterator[tuple[str, bytes, int]]:
    for path in sorted(folder.iterdir()):
        if path.name.startswith((".", "__pycache__")):
            continue
        if path.is_dir():
            yield from _files_below(path, f"{name}/{path.name}")
        else:
            mode = READABLE_FILE | (EXECUTABLE if path.stat().st_mode & EXECUTABLE else 0)
            yield f"{name}/{path.name}", path.read_bytes(), mode


def _installed_distribution() -> metadata.Distribution:
    for found in metadata.distributions(name=PROGRAM):
        # Skip the metadata that a build leaves in the checkout, which has no WHEEL file.
        if found.version == VERSION and found.read_text("WHEEL"):
            return found
    steps = [with_commands("in the checkout, run", "make venv"), f"run {typed_command()} again"]
    problem = f"{PROGRAM} {VERSION} runs from a checkout, but is not installed."
    raise OperationError(paragraphs([problem, numbered_steps("To fix this", steps)]))
