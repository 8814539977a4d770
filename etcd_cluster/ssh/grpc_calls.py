"""Makes many calls to a member over one connection from its host.

etcdctl needs a process and a connection for each call. But etcd takes a second to close this
connection, so etcdctl is faster for a few calls.
"""

from base64 import b64decode, b64encode
from collections.abc import Mapping
from urllib.parse import urlsplit

from etcd_cluster.advice.errors import ScriptError
from etcd_cluster.common.grpc_batch import Call, CallResult, decode_answers, encode_calls
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script


async def call_all[Key](
    name: str,
    endpoint: str,
    calls: Mapping[Key, Call],
    hosts: Hosts,
    seconds: float,
    *,
    changes: bool,
) -> dict[Key, CallResult]:
    """Return the answer of `endpoint` to each call, or raise the errors of `Hosts.run`.

    The calls that exceed etcd's `max-concurrent-streams` are repeated over another connection.
    """
    answers: dict[Key, CallResult] = {}
    while keys := [key for key in calls if key not in answers]:
        values = {
            "ADDRESS": urlsplit(endpoint).netloc,
            "REQUESTS": b64encode(encode_calls([calls[key] for key in keys])).decode(),
            "CHANGES": "yes" if changes else "no",
        }
        script = Script("send_requests", values)
        printed = await hosts.run(name, script, seconds)
        try:
            received = decode_answers(b64decode(printed))
        except ValueError as error:
            raise ScriptError(name, script.name, 0, f"the answer is not valid: {error}") from None
        if not received:
            raise ScriptError(name, script.name, 0, f"etcd answered none of {len(keys)} requests")
        answers |= {key: received[index] for index, key in enumerate(keys) if index in received}
    return answers
