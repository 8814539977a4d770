"""Builds the manual as a site that needs no internet: `python -m website.build DOCS OUTPUT`."""

import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import yaml

from website.pages import ManualError, convert

HERE = Path(__file__).parent
INDEX = "index.md"
LISTED_PAGE = re.compile(r"^\| \[[^\]]+\]\(([\w-]+\.md)\)", re.MULTILINE)
# After its warnings, Zensical prints a traceback that would push them off the screen.
STRICT_TRACEBACK = re.compile(r"Traceback .*--strict flag is set\n", re.DOTALL)
COLOR = re.compile(r"\x1b\[[\d;]*m")  # it colors each character, also in a log


def navigation(docs: Path) -> list[dict[str, str | list[str]]]:
    """Return the navigation: the sections of index.md, each with the pages in its table."""
    _, *parts = re.split(r"^## (.+)", (docs / INDEX).read_text("utf-8"), flags=re.MULTILINE)
    sections = dict(zip(parts[::2], map(LISTED_PAGE.findall, parts[1::2]), strict=True))
    listed = [INDEX, *(page for pages in sections.values() for page in pages)]
    if wrong := sorted(page.name for page in docs.glob("*.md") if listed.count(page.name) != 1):
        raise ManualError(f"the tables of {docs / INDEX} must list once: {', '.join(wrong)}")
    return [{"All pages": INDEX}, *({title: pages} for title, pages in sections.items() if pages)]


def build(docs: Path, output: Path) -> None:
    """Write the site to `output`/site. Raise ManualError if a link or an anchor is broken."""
    nav = yaml.safe_dump({"nav": navigation(docs)})
    with tempfile.TemporaryDirectory() as temporary:
        project = Path(temporary)
        pages = shutil.copytree(docs, project / "pages")
        for page in pages.glob("*.md"):
            page.write_text(convert(page.read_text("utf-8")), "utf-8")
        shutil.copy(HERE / "iframe-worker.js", pages)
        config = project / "zensical.yml"
        config.write_text((HERE / config.name).read_text("utf-8") + nav, "utf-8")
        _run_zensical(config)
        shutil.rmtree(output / "site", ignore_errors=True)
        shutil.copytree(project / "site", output / "site")


def _run_zensical(config: Path) -> None:
    argv = [sys.executable, "-m", "zensical", "build", "--strict", "--config-file", str(config)]
    done = subprocess.run(argv, cwd=config.parent, capture_output=True, encoding="utf-8")
    if done.returncode != 0:
        report = COLOR.sub("", STRICT_TRACEBACK.sub("", done.stderr))
        raise ManualError(f"Zensical failed. Its line numbers refer to converted pages.\n{report}")


def main() -> None:
    """Build the site, and print where to open it."""
    docs, output = map(Path, sys.argv[1:])
    try:
        build(docs, output)
    except ManualError as error:
        sys.exit(f"The site was not built: {error}")
    sys.stdout.write(f"Open {(output / 'site/index.html').resolve().as_uri()}\n")


if __name__ == "__main__":
    main()
