"""Undoes the wrapping of messages."""


def one_line(text: str) -> str:
    """The text with single blanks between its words, so that a phrase is found wherever a line breaks."""
    return " ".join(text.split())
