"""Encodes many gRPC calls as the bytes of one HTTP/2 connection, and decodes the answers. Pure.

A gRPC library needs a socket to the server. These bytes can go through `openssl s_client` on a host
instead, so that no private key leaves it. The frames are those of RFC 9113.
"""

from collections import defaultdict
from collections.abc import Sequence

PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
DATA, HEADERS, SETTINGS, GOAWAY, WINDOW_UPDATE = 0, 1, 4, 7, 8
END_STREAM, END_HEADERS = 1, 4
FRAME_HEADER = 9  # bytes
MESSAGE_HEADER = 5  # whether it is compressed, and its length
INITIAL_WINDOW_SIZE = b"\0\4"
WINDOW = (1 << 30).to_bytes(4)  # so the server never waits for us


def encode_calls(method: str, messages: Sequence[bytes]) -> bytes:
    """Return a connection that calls `method` with each message, and then asks to be closed."""
    headers = {
        ":method": "POST",
        ":scheme": "https",
        ":authority": "localhost",
        ":path": method,
        "content-type": "application/grpc",
        "te": "trailers",
    }
    block = b"".join(b"\0" + _text(name) + _text(value) for name, value in headers.items())
    frames = [_frame(SETTINGS, 0, INITIAL_WINDOW_SIZE + WINDOW), _frame(WINDOW_UPDATE, 0, WINDOW)]
    for index, message in enumerate(messages):
        body = len(message).to_bytes(MESSAGE_HEADER) + message
        frames.append(_frame(HEADERS, 2 * index + 1, block, END_HEADERS))
        frames.append(_frame(DATA, 2 * index + 1, body, END_STREAM))
    return b"".join([PREFACE, *frames, _frame(GOAWAY, 0, bytes(8))])


def decode_answers(received: bytes) -> dict[int, bytes]:
    """Return each complete answer, by the index of its call. A call that has failed has none."""
    bodies: dict[int, bytearray] = defaultdict(bytearray)
    offset = 0
    while len(header := received[offset : offset + FRAME_HEADER]) == FRAME_HEADER:
        start = offset + FRAME_HEADER
        offset = start + int.from_bytes(header[:3])
        if header[3] == DATA:
            bodies[int.from_bytes(header[5:]) // 2] += received[start:offset]
    return {
        index: bytes(body[MESSAGE_HEADER:])
        for index, body in bodies.items()
        if int.from_bytes(body[:MESSAGE_HEADER]) == len(body) - MESSAGE_HEADER
    }


def _frame(kind: int, stream: int, payload: bytes, flags: int = 0) -> bytes:
    return len(payload).to_bytes(3) + bytes([kind, flags]) + stream.to_bytes(4) + payload


def _text(text: str) -> bytes:
    """Return a short string as RFC 7541 writes it without compression."""
    return bytes([len(text)]) + text.encode()
