"""Decodes the variable-length integers of protobuf. Pure."""


def parse_varint(message: bytes, offset: int) -> tuple[int, int]:
    """Decode the varint at `offset`, and return it with the offset that follows it."""
    number = 0
    for index, byte in enumerate(message[offset : offset + 10]):
        number |= (byte & 0x7F) << (7 * index)
        if not byte & 0x80:
            return number, offset + index + 1
    raise ValueError("not a protobuf varint")
