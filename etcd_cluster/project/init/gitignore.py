"""Keeps a project's secrets, snapshots and caches out of git."""

from pathlib import Path

from etcd_cluster.common.decoding import read_user_text
from etcd_cluster.project.init.terminal import tell

FILE = Path(".gitignore")
PATTERNS = {  # by their comment
    "Certificates and keys of the cluster's clients": (".clients/",),
    "Snapshots, also compressed ones: they contain all data": ("*.db", "*.db.*"),
    "Releases of etcd and images, on their way to the hosts": (".cache/",),
    "Python": (".venv/", "__pycache__/"),
}


def missing_lines(text: str) -> str:
    """Return the lines that a .gitignore with this text lacks."""
    lines = []
    for comment, patterns in PATTERNS.items():
        if missing := [pattern for pattern in patterns if pattern not in text.split()]:
            lines += [f"# {comment}", *missing]
    return "".join(f"{line}\n" for line in lines)


def complete_file() -> None:
    """Append the missing lines to the project's .gitignore, or print them if that fails."""
    text = ""
    try:
        text = read_user_text(FILE) if FILE.exists() else ""
        if missing := missing_lines(text):
            with FILE.open("ab") as file:
                file.write((f"\n{missing}" if text else missing).encode())
            tell(f"Added lines to {FILE}, so that git ignores keys and snapshots.")
    except OSError as error:
        tell(f"warning: {FILE} cannot be changed: {error.strerror}. Add:\n{missing_lines(text)}")
