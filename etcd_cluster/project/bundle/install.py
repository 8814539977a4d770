"""Installs etcd-cluster, Pulumi and its plugins from this folder, without internet or root."""

# CRITICAL: each bundle contains a standalone copy of this file. Python 3.6 must be able to parse it
# to report which Python is required. Use no newer syntax, and quote the annotations.

import argparse
import hashlib
import importlib.util
import json
import os
import platform
import shlex
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

MANIFEST = "bundle.json"
CHECKSUMS = "SHA256SUMS"
RELEASES = "releases"  # in the bundle and in the installation
DEFAULT_FOLDER = "~/.etcd-cluster"
ARCHITECTURES = {"x86_64": "amd64", "x64": "amd64", "aarch64": "arm64"}
OLDEST_GLIBC = (2, 28)  # Enterprise Linux 8
OLDEST_MACOS = (13, 0)
FAILED, REFUSED, INTERRUPTED = 1, 3, 130
LAUNCHER = """#!/bin/sh
# `pulumi install` takes python3 from PATH, and always asks pip for newer packages.
export PATH={folder}/bin:"$PATH"
export PIP_NO_INDEX="${{PIP_NO_INDEX-1}}" PIP_FIND_LINKS="{wheels} ${{PIP_FIND_LINKS-}}"
export PULUMI_SKIP_UPDATE_CHECK=true
exec {folder}/pulumi/pulumi "$@"
"""


def own_platform() -> str:
    """Return the platform of this machine, such as linux-amd64."""
    machine = platform.machine().lower()
    return f"{platform.system().lower()}-{ARCHITECTURES.get(machine, machine)}"


def own_python() -> str:
    """Return the version of the running Python, such as 3.15."""
    return f"{sys.version_info.major}.{sys.version_info.minor}"


def file_checksum(file: Path) -> str:
    """Return the SHA-256 of the file in hexadecimal."""
    return hashlib.sha256(file.read_bytes()).hexdigest()


def listed_files(bundle: Path) -> "dict[str, str]":
    """Return the checksums in the bundle's SHA256SUMS, by file name."""
    lines = (bundle / CHECKSUMS).read_text(errors="replace").splitlines()
    parts = [line.partition("  ") for line in lines if line]
    return {name: checksum for checksum, _, name in parts}


def damaged_files(bundle: Path) -> "dict[str, str]":
    """Return the problem of each missing or modified file in the bundle, by file name."""
    if not (bundle / CHECKSUMS).is_file():
        return {CHECKSUMS: "is missing"}
    listed = listed_files(bundle)
    if MANIFEST not in listed:  # the manifest is listed last
        return {CHECKSUMS: "is not complete"}
    damaged = {}
    for name, checksum in listed.items():
        if not (bundle / name).is_file():
            damaged[name] = "is missing"
        elif file_checksum(bundle / name) != checksum:
            damaged[name] = "was changed"
    return damaged


def obstacles(bundle: Path, folder: Path) -> "list[str]":
    """Return the reasons why the bundle cannot be installed into `folder`, with their fixes."""
    damaged = damaged_files(bundle)
    problems = [f"{name} {problem}." for name, problem in damaged.items()]
    if damaged:
        problems.append(
            "Copy the bundle again. If that does not help, first repeat the command that made it."
        )
    if MANIFEST in damaged or CHECKSUMS in damaged:
        return problems
    other = _machine_obstacle(_manifest(bundle)) or _folder_obstacle(folder)
    return [*problems, other] if other else problems


def _manifest(bundle: Path) -> "dict[str, Any]":
    return dict(json.loads((bundle / MANIFEST).read_text()))


def _machine_obstacle(manifest: "dict[str, Any]") -> str:
    python = manifest["python"]
    if manifest["platform"] != own_platform():
        return (
            f"The bundle is for {manifest['platform']}, but this machine is {own_platform()}.\n"
            "Make another one, on a machine with internet access:\n"
            f"  etcd-cluster bundle --platform {shlex.quote(own_platform())}"
        )
    if python != own_python():
        return (
            f"The bundle is for Python {python}, but this is Python {own_python()}.\n"
            f"Run this file with python{python}.\n"
            "Or make another bundle, on a machine with internet access:\n"
            "  etcd-cluster bundle --python VERSION"
        )
    if importlib.util.find_spec("ensurepip") is None:
        return "This Python cannot create virtual environments. Install the package python3-venv."
    return _system_obstacle()


def _system_obstacle() -> str:
    if platform.system() == "Darwin":
        name, oldest, version = "macOS", OLDEST_MACOS, platform.mac_ver()[0]
    else:
        name, oldest, version = "glibc", OLDEST_GLIBC, platform.libc_ver()[1]
    if tuple(int(number) for number in version.split(".") if number.isdigit()) >= oldest:
        return ""
    return f"The bundle needs {name} {oldest[0]}.{oldest[1]} or later. Use another machine."


def _folder_obstacle(folder: Path) -> str:
    is_empty = not folder.exists() or (folder.is_dir() and not os.listdir(folder))
    if is_empty or _is_environment(folder):
        return ""
    return (
        f"{folder} exists, and is not a virtual environment of Python {own_python()}.\n"
        "Name another folder after install.py."
    )


def _is_environment(folder: Path) -> bool:
    has_packages = (folder / "lib" / f"python{own_python()}").is_dir()
    return has_packages and (folder / "pyvenv.cfg").is_file()


def install(bundle: Path, folder: Path) -> None:
    """Install the bundle into `folder`, keeping older wheels and plugins. Safe to run again."""
    manifest = _manifest(bundle)
    _say(f"installing etcd-cluster {manifest['version']}")
    _run(sys.executable, "-m", "venv", folder)
    _copy_wheels_and_releases(bundle, folder)
    pip = [str(folder / "bin/python"), "-m", "pip", "--isolated", "install", "--quiet"]
    sources = ["--no-index", "--find-links", str(folder / "wheels")]
    _run(*pip, *sources, "--force-reinstall", "--requirement", "requirements.txt", cwd=bundle)
    _say("installing Pulumi")
    pulumi = _install_pulumi(bundle / manifest["pulumi"], folder)
    for plugin in manifest["plugins"]:
        _say(f"installing the plugin {plugin['name']} {plugin['version']}")
        named = ["resource", plugin["name"], plugin["version"], "--exact"]
        _run(pulumi, "plugin", "install", *named, "--file", bundle / plugin["file"], cwd=folder)


def _copy_wheels_and_releases(bundle: Path, folder: Path) -> None:
    shutil.rmtree(folder / RELEASES, ignore_errors=True)  # projects have their own copies
    for name in listed_files(bundle):
        if Path(name).parts[0] in {"wheels", RELEASES}:
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(bundle / name, folder / name)


def _install_pulumi(archive: Path, folder: Path) -> Path:
    shutil.rmtree(folder / "pulumi", ignore_errors=True)
    shutil.unpack_archive(archive, folder)  # all its files are in pulumi/
    launcher = folder / "bin/pulumi"
    wheels = (folder / "wheels").as_uri()  # pip splits PIP_FIND_LINKS at spaces
    launcher.write_text(LAUNCHER.format(folder=shlex.quote(str(folder)), wheels=wheels))
    launcher.chmod(0o755)
    return launcher


def _run(*argv: "str | Path", cwd: "Path | None" = None) -> None:
    subprocess.run(argv, cwd=cwd, stdin=subprocess.DEVNULL, check=True)


def _say(*lines: str) -> None:
    sys.stderr.write("\n".join([*lines, ""]))


def main() -> int:
    """Verify and install the bundle that contains this file, and return the exit code."""
    parser = argparse.ArgumentParser(description=__doc__)
    place = f"where to install (default: {DEFAULT_FOLDER})"
    parser.add_argument("folder", nargs="?", default=DEFAULT_FOLDER, help=place)
    folder = Path(parser.parse_args().folder).expanduser().resolve()
    bundle = Path(__file__).resolve().parent
    try:
        _say("checking the files of the bundle")
        problems = obstacles(bundle, folder)
        if problems:
            _say(*problems, "Nothing was installed.")
            return REFUSED
        install(bundle, folder)
    except (OSError, subprocess.CalledProcessError) as error:
        reason = error if isinstance(error, OSError) else "see above"
        _say(f"The installation failed: {reason}.\nFix this, then run the command again.")
        return FAILED
    except KeyboardInterrupt:
        _say("The installation was interrupted. Run the command again to finish it.")
        return INTERRUPTED
    quoted = shlex.quote(str(folder / "bin"))
    _say(
        "etcd-cluster and Pulumi are installed. In each new shell, run:",
        f'  export PATH={quoted}:"$PATH"',
    )
    return 0


if __name__ == "__main__":
    sys.exit(main())
