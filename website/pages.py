"""Converts a page of the manual from GitHub's Markdown to the dialect that Zensical reads.

Zensical needs a blank line between blocks, and four spaces for everything inside a list. Without
them, it silently merges the steps of a procedure into one paragraph.
"""

import re
import textwrap

from markdown_it import MarkdownIt
from markdown_it.tree import SyntaxTreeNode

PARSER = MarkdownIt("commonmark").enable("table")
LINK_TO_REPOSITORY = re.compile(r"\[([^\]]+)\]\(\.\./([^)#]+)[^)]*\)")
CODE_OR_PIPE = re.compile(r"(`+).+?\1|\|")
NODE = re.compile(r'(\w+)[\[(]+"([^"]+)"[\])]+')  # in a flowchart: name["label"]
ARROW = re.compile(r'\s*-->(?:\|"([^"]+)"\|)?\s*')  # --> or -->|"label"|


class ManualError(Exception):
    """The site cannot be built from the pages as they are."""


def convert(page: str) -> str:
    """Return the page in Zensical's dialect, with diagrams and links to the repository as text."""
    return _blocks(SyntaxTreeNode(PARSER.parse(page))) + "\n"


def _blocks(parent: SyntaxTreeNode) -> str:
    return "\n\n".join(map(_block, parent.children))


def _block(node: SyntaxTreeNode) -> str:
    match node.type:
        case "heading":
            return f"{'#' * int(node.tag[1])} {_text(node)}"
        case "paragraph":
            return _text(node)
        case "bullet_list" | "ordered_list":
            return "\n\n".join(map(_list_item, node.children))
        case "table":
            return _table(node)
        case "fence" if node.info == "mermaid":
            return _flowchart(node.content)
        case "fence" | "code_block":
            fence = node.markup or "```"
            return f"{fence}{node.info}\n{node.content}{fence}"
        case "blockquote":
            return textwrap.indent(_blocks(node), "> ", lambda _line: True)
        case _:  # HTML, or a horizontal rule
            return node.content or node.markup


def _text(node: SyntaxTreeNode) -> str:
    """Return the inline text. The site contains only docs/, so a link out of it becomes a path."""
    text = re.sub(r"\n +", "\n", node.children[0].content)
    return LINK_TO_REPOSITORY.sub(r"\1 (`\2` in the repository)", text)


def _list_item(item: SyntaxTreeNode) -> str:
    marker = f"{item.info}." if item.info else "-"
    return f"{marker} {textwrap.indent(_blocks(item), '    ').lstrip()}"


def _table(table: SyntaxTreeNode) -> str:
    header, *rows = [list(map(_cell, row.children)) for row in table.walk() if row.type == "tr"]
    return "\n".join(f"| {' | '.join(row)} |" for row in [header, ["---"] * len(header), *rows])


def _cell(cell: SyntaxTreeNode) -> str:
    """Return the cell's text. Unlike GitHub, Zensical needs '|' escaped only outside of code."""
    return CODE_OR_PIPE.sub(lambda found: found[0] if found[1] else r"\|", _text(cell))


def _flowchart(source: str) -> str:
    """Return a Mermaid flowchart as a list of its paths, because Mermaid would come from a CDN."""
    labels = dict(NODE.findall(source))
    paths = []
    for line in source.strip().splitlines()[1:]:
        parts = ARROW.split(NODE.sub(r"\1", line).strip())
        names, arrows = parts[::2], parts[1::2]
        if not labels.keys() >= set(names):
            raise ManualError(
                f"cannot convert this line of a diagram: {line.strip()}\n"
                'Use only nodes such as name["label"], and the arrows --> and -->|"label"|.'
            )
        path = f"- **{labels[names[0]]}**"
        for arrow, name in zip(arrows, names[1:], strict=True):
            path += f" → *{arrow}* → **{labels[name]}**" if arrow else f" → **{labels[name]}**"
        paths.append(path)
    return "\n".join(paths)
