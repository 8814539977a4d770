"""Debian packages for machines without access to a mirror. They are downloaded here and copied to the machine."""

import functools
import io
import subprocess
import tarfile
import tempfile
from pathlib import Path

from tests.engine.conftest import Machines
from tests.engine.helpers.stack import PROJECT

PLACE = "/srv/packages"
# Writes the same index as `apt-ftparchive packages`, but does not need apt-utils.
INDEX = f"""\
cd {PLACE} && for file in *.deb; do
  dpkg-deb --field "$file"
  printf 'Filename: ./%s\\nSize: %s\\n' "$file" "$(stat --format %s "$file")"
  printf 'SHA256: %s\\n\\n' "$(sha256sum "$file" | cut -d' ' -f1)"
done >Packages
printf 'deb [trusted=yes] file:{PLACE} ./\\n' >/etc/apt/sources.list
rm -rf /etc/apt/sources.list.d
"""


@functools.cache
def download(package: str, sources: str, installed: str) -> bytes:
    """A tar archive with the package and its missing dependencies. `installed` is the dpkg status of the machine."""
    with tempfile.TemporaryDirectory() as folder:
        place = Path(folder)
        (place / "sources.list").write_text(sources)
        (place / "status").write_text(installed)
        for directory in ("lists/partial", "cache/archives/partial"):
            (place / directory).mkdir(parents=True)
        options = {
            "Dir::Etc::SourceList": place / "sources.list",
            "Dir::Etc::SourceParts": "/dev/null",
            "Dir::State::Lists": place / "lists",
            "Dir::State::Status": place / "status",
            "Dir::Cache": place / "cache",
            "APT::Sandbox::User": "root",
        }
        apt = [
            "apt-get",
            "-qq",
            "--yes",
            *(word for name, value in options.items() for word in ("-o", f"{name}={value}")),
        ]
        subprocess.run([*apt, "update"], check=True)
        subprocess.run([*apt, "--download-only", "--no-install-recommends", "install", *package.split()], check=True)
        written = io.BytesIO()
        with tarfile.open(fileobj=written, mode="w") as archive:
            for file in sorted((place / "cache/archives").glob("*.deb")):
                archive.add(file, file.name)
        return written.getvalue()


def serve(machines: Machines, machine: str, package: str) -> None:
    """Makes these packages, with blanks between them, and their dependencies the only ones that apt can install."""
    sources = machines.run(machine, "cat /etc/apt/sources.list.d/*.list")
    archive = download(package, sources, machines.run(machine, "cat /var/lib/dpkg/status"))
    unpack = f"mkdir -p {PLACE} && tar --extract --directory {PLACE}"
    argv = [str(PROJECT / "lab/machines"), "exec", "--set", machines.name, machine, unpack]
    subprocess.run(argv, input=archive, check=True, cwd=PROJECT)
    machines.run(machine, INDEX)


def install(machines: Machines, machine: str, package: str) -> None:
    """Installs these packages, with blanks between them."""
    serve(machines, machine, package)
    command = f"DEBIAN_FRONTEND=noninteractive apt-get -qqy --no-install-recommends install {package}"
    machines.run(machine, f"apt-get -qq update && {command}")
