"""Encodes many gRPC calls as the bytes of one HTTP/2 connection, and decodes the answers. Pure.

A gRPC library needs a socket to the server. These bytes can go through `openssl s_client` on a host
instead, so that no private key leaves it. The frames are those of RFC 9113.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import NamedTuple
from urllib.parse import unquote

import hpack

PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
DATA, HEADERS, SETTINGS, GOAWAY, WINDOW_UPDATE = 0, 1, 4, 7, 8
END_STREAM, END_HEADERS = 1, 4
FRAME_HEADER = 9  # bytes
MESSAGE_HEADER = 5  # whether it is compressed, and its length
INITIAL_WINDOW_SIZE = b"\0\4"
WINDOW = (1 << 30).to_bytes(4)  # so the server never waits for us
COMMON_HEADERS = {
    ":method": "POST",
    ":scheme": "https",
    ":authority": "localhost",
    "content-type": "application/grpc",
    "te": "trailers",
}


class Call(NamedTuple):
    """A request to a method of etcd, such as "Auth/UserGet"."""

    method: str
    message: bytes


class CallResult(NamedTuple):
    """The result of a call: a message, or etcd's error."""

    message: bytes
    error: str = ""


def encode_calls(calls: Sequence[Call]) -> bytes:
    """Return a connection that makes these calls, and then asks to be closed."""
    encoder = hpack.Encoder()
    frames = [_frame(SETTINGS, 0, INITIAL_WINDOW_SIZE + WINDOW), _frame(WINDOW_UPDATE, 0, WINDOW)]
    for index, (method, message) in enumerate(calls):
        block = encoder.encode([(":path", f"/etcdserverpb.{method}"), *COMMON_HEADERS.items()])
        body = len(message).to_bytes(MESSAGE_HEADER) + message
        frames.append(_frame(HEADERS, 2 * index + 1, block, END_HEADERS))
        frames.append(_frame(DATA, 2 * index + 1, body, END_STREAM))
    return b"".join([PREFACE, *frames, _frame(GOAWAY, 0, bytes(8))])


def decode_answers(received: bytes) -> dict[int, CallResult]:
    """Return the answer to each call that has ended, by its index.

    A call has none if the connection broke, or if etcd allows fewer calls at a time. Raise
    ValueError if the bytes are not HTTP/2.
    """
    decoder = hpack.Decoder()
    bodies: dict[int, bytearray] = defaultdict(bytearray)
    answers = {}
    for kind, index, payload in _complete_frames(received):
        if kind == DATA:
            bodies[index] += payload
        elif kind == HEADERS:
            try:
                headers = dict(decoder.decode(payload, raw=True))
            except hpack.HPACKError as error:
                raise ValueError(str(error)) from None
            if (status := headers.get(b"grpc-status")) == b"0":
                answers[index] = CallResult(bytes(bodies[index][MESSAGE_HEADER:]))
            elif status is not None:
                text = unquote(headers.get(b"grpc-message") or b"gRPC status " + status)
                answers[index] = CallResult(b"", text)
    return answers


def _complete_frames(received: bytes) -> Iterator[tuple[int, int, bytes]]:
    """Yield the kind of each frame, the index of its call, and its payload."""
    offset = 0
    while len(header := received[offset : offset + FRAME_HEADER]) == FRAME_HEADER:
        start = offset + FRAME_HEADER
        offset = start + int.from_bytes(header[:3])
        if offset <= len(received):
            yield header[3], int.from_bytes(header[5:]) // 2, received[start:offset]


def _frame(kind: int, stream: int, payload: bytes, flags: int = 0) -> bytes:
    return len(payload).to_bytes(3) + bytes([kind, flags]) + stream.to_bytes(4) + payload
