"""What we write as protobuf is read back, and no damaged answer of etcd causes a traceback."""

from random import Random

import hpack

from etcd_cluster.common import grpc_batch
from etcd_cluster.common.grpc_batch import CallResult, decode_answers
from etcd_cluster.common.protobuf import bytes_field, message_fields, number_field
from tests.parsers.mutations import assert_no_traceback


def answers() -> bytes:
    """The first call succeeds, the second fails, and the third does not end."""
    encode = hpack.Encoder().encode
    frames = [
        (grpc_batch.HEADERS, 1, encode({":status": "200"})),
        (grpc_batch.DATA, 1, b"\0\0\0\0\2ok"),
        (grpc_batch.HEADERS, 3, encode({":status": "200", "grpc-status": "9", "grpc-message": "no %C3%A4"})),
        (grpc_batch.HEADERS, 1, encode({"grpc-status": "0"})),
        (grpc_batch.DATA, 5, b"\0\0\0\0\2ok"),
    ]
    return b"".join(len(data).to_bytes(3) + bytes([kind, 0]) + call.to_bytes(4) + data for kind, call, data in frames)


def test_only_a_call_that_has_ended_has_an_answer() -> None:
    assert decode_answers(answers()) == {0: CallResult(b"ok"), 1: CallResult(b"", "no ä")}
    for length in range(len(answers())):
        assert decode_answers(answers()[:length]).items() <= decode_answers(answers()).items()


def test_a_damaged_answer_is_read_or_refused() -> None:
    assert_no_traceback(decode_answers, answers(), ValueError)


def test_fields_are_read_back() -> None:
    random = Random(1)  # noqa: S311
    for _ in range(300):
        number, content = random.getrandbits(random.randrange(65)), random.randbytes(random.randrange(300))
        assert list(message_fields(number_field(1, number) + bytes_field(2, content))) == [(1, number), (2, content)]
