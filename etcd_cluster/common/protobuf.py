"""Reads and writes the wire format of protobuf, without a schema. Pure."""

from collections.abc import Iterator

NUMBER = 0
WITH_LENGTH = 2


def parse_varint(message: bytes, offset: int) -> tuple[int, int]:
    """Decode the varint at `offset`, and return it with the offset that follows it."""
    number = 0
    for index, byte in enumerate(message[offset : offset + 10]):
        number |= (byte & 0x7F) << (7 * index)
        if not byte & 0x80:
            return number, offset + index + 1
    raise ValueError("not a protobuf varint")


def message_fields(message: bytes) -> Iterator[tuple[int, bytes | int]]:
    """Yield the number and content of each field. Raise ValueError for invalid protobuf."""
    offset = 0
    while offset < len(message):
        tag, offset = parse_varint(message, offset)
        number, encoding = divmod(tag, 8)
        amount, offset = parse_varint(message, offset)
        if encoding == NUMBER:
            yield number, amount
        elif encoding == WITH_LENGTH and offset + amount <= len(message):
            yield number, message[offset : offset + amount]
            offset += amount
        else:
            raise ValueError("no field of protobuf")


def number_field(field: int, number: int) -> bytes:
    """Return a message with one int64 field."""
    return bytes([field * 8 + NUMBER]) + _varint(number % (1 << 64))


def bytes_field(field: int, content: bytes) -> bytes:
    """Return a message with one field for a string or for bytes."""
    return bytes([field * 8 + WITH_LENGTH]) + _varint(len(content)) + content


def bytes_in(message: bytes, field: int) -> list[bytes]:
    """Return the contents of a field for strings, bytes or messages, which can be repeated."""
    fields = message_fields(message)
    return [content for number, content in fields if number == field and isinstance(content, bytes)]


def _varint(number: int) -> bytes:
    groups = [number >> shift & 0x7F for shift in range(0, number.bit_length() or 1, 7)]
    return bytes([*(group | 0x80 for group in groups[:-1]), groups[-1]])
