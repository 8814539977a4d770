"""Where this program is installed, and how a new project gets the same packages."""

import importlib.util
import json
import site
import subprocess
import venv
from importlib import metadata
from pathlib import Path

from etcd_cluster.operations.errors import OperationError
from etcd_cluster.operations.invocation import PROGRAM
from etcd_cluster.version import VERSION

LINK = "etcd-cluster-installation.pth"


def own_requirement() -> str:
    """The line of requirements.txt that installs this program from where it came."""
    try:
        origin = metadata.distribution(PROGRAM).read_text("direct_url.json")
    except metadata.PackageNotFoundError:  # `python -m operations` in a checkout
        origin = json.dumps({"url": Path(__file__).resolve().parents[4].as_uri()})
    return requirement_line(origin)


def requirement_line(direct_url_json: str | None) -> str:
    """From what the installer has recorded (PEP 610). It records nothing for a package index."""
    if not direct_url_json:
        return f"{PROGRAM}=={VERSION}"
    origin = json.loads(direct_url_json)
    url = origin["url"]
    if vcs := origin.get("vcs_info"):
        url = f"{vcs['vcs']}+{url}@{vcs['commit_id']}"
    if subdirectory := origin.get("subdirectory"):
        url += f"#subdirectory={subdirectory}"
    return f"{PROGRAM} @ {url}"


def create_environment(folder: Path) -> None:
    """Creates a virtual environment that finds the packages of this program.

    So the first `pulumi up` downloads no package. What pip installs into it later comes first.
    """
    # Pulumi lists the packages of a program with pip.
    builder = venv.EnvBuilder(symlinks=True, with_pip=importlib.util.find_spec("pip") is None)
    try:
        builder.create(folder)
    except (subprocess.CalledProcessError, SystemExit):  # Debian's venv exits
        raise OperationError(
            f"Python cannot install pip into {folder}. On Debian, install python3-venv."
        ) from None
    directories = site.getsitepackages()
    if site.ENABLE_USER_SITE:
        directories.insert(0, site.getusersitepackages())
    [packages] = folder.glob("lib/python*/site-packages")
    lines = [f"import site; site.addsitedir({directory!a})\n" for directory in directories]
    (packages / LINK).write_text("".join(lines))


def has_package(environment: Path) -> bool:
    """Whether the Python of a virtual environment finds this program."""
    argv = [str(environment / "bin/python"), "-I", "-c", "import etcd_cluster.version"]
    try:
        return subprocess.run(argv, capture_output=True).returncode == 0
    except OSError:
        return False
