"""The rules for the layout of every message."""

import re

from etcd_cluster.common.text_layout import PULUMI_MARGIN, QUOTED, WIDTH, wrap_text

ITEM = re.compile(r" +(?:(\d+)\.|-) ")
COMMAND = re.compile(r" +(etcd-cluster|pulumi|virsh|systemctl|etcdctl|kubectl|patronictl|ssh|aside=)\b(?![:.])")
# Steps that are no actions, an edit in prose, a list with one step, and the digest of a file set.
POOR_ADVICE = re.compile(
    r"\b[Rr]epair (m\d|these errors|that|this|it on|\S+ on )|[Ii]ncrement `"
    r"|\b[Ss]et `?[a-z_]+\.[a-z_.]+`? to (true|false|\d|\")|\b([Ss]et|[Ww]rite) `[a-z_.]+: "
    r"|\('\w+', '|<bound method"  # a configuration key that was not formatted
    r"|file set [0-9a-f]{16}|(?s:\n  1\. (?!.*\n  2\. ))"
)


def check_layout(text: str) -> None:
    """Assert that the prose fits into Pulumi's indentation, that commands can be pasted, and that lists count up."""
    assert not POOR_ADVICE.search(text), text
    width = WIDTH - PULUMI_MARGIN
    number = 0
    for line in wrap_text(text, width, hanging="").splitlines():
        item = ITEM.match(line)
        is_prose = item or not line.startswith(" ")
        is_one_word = " " not in QUOTED.sub("word", line[item.end() if item else 0 :]).strip()
        assert not is_prose or len(line) <= width or is_one_word, f"too long: {line}\n{text}"
        if item and item[1]:
            assert int(item[1]) in (1, number + 1), f"wrong number: {line}\n{text}"
            number = int(item[1])
    for line in text.splitlines():
        if COMMAND.match(line) and not ITEM.match(line):
            assert not re.search(r"\w[.,:]$|[.,] ([Tt]hen|[A-Z][a-z]+) ", line), (
                f"words after a command: {line}\n{text}"
            )
        elif not line.startswith((" ", ".recovery/", ".clients/")):
            assert not line.startswith((".", ",")), f"punctuation after a command: {line}\n{text}"
