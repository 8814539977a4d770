"""Reads the users and roles that accounts.sh has only listed, over one connection."""

import json
from base64 import b64encode

from etcd_cluster.common.grpc_batch import Call, CallResult
from etcd_cluster.common.protobuf import bytes_field, bytes_in, message_fields
from etcd_cluster.ssh.grpc_calls import call_all
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.state.accounts import READ, desired_passwords
from etcd_cluster.state.desired import Desired

METHODS = {"user": "Auth/UserGet", "role": "Auth/RoleGet"}
# Field numbers in etcd's rpc.proto and auth.proto.
NAME, PASSWORD = 1, 2  # of the requests
LIST = 2  # the roles of a user, or the permissions of a role
KIND, KEY, END = 1, 2, 3  # of a permission


async def with_unread_accounts(printed: str, name: str, desired: Desired, hosts: Hosts) -> str:
    """Return the output of accounts.sh as if it had read all users and roles on the host `name`."""
    rows = [line.split("\t", 2) for line in printed.split("\n")]
    unread = [(row[0].removeprefix("unread "), row[-1]) for row in rows if "unread " in row[0]]
    calls = {
        (kind, account): Call(METHODS[kind], bytes_field(NAME, account.encode()))
        for kind, account in unread
    }
    for user, password in desired_passwords(desired).items():
        if ("user", user) in calls and ["status", "on", ""] in rows:
            login = bytes_field(NAME, user.encode()) + bytes_field(PASSWORD, password.encode())
            calls["login", user] = Call("Auth/Authenticate", login)
    endpoint = desired.member(name).loopback_client_url
    answers = await call_all(name, endpoint, calls, hosts, desired.limits.observe, changes=False)
    rows = [row for row in rows if "unread " not in row[0]]
    rows += [_row(kind, account, answer) for (kind, account), answer in answers.items()]
    return "\n".join(map("\t".join, rows))


def _row(kind: str, account: str, answer: CallResult) -> list[str]:
    """Return the fields of the line that accounts.sh prints for this answer."""
    if answer.error:
        return [f"{kind} failed", answer.error, account]
    entries = bytes_in(answer.message, LIST)
    if kind == "user":
        roles = [role.decode(errors="replace") for role in entries]
        return [kind, json.dumps({"roles": roles}), account]
    if kind == "role":
        return [kind, json.dumps({"perm": list(map(_permission, entries))}), account]
    return [kind, "", account]


def _permission(message: bytes) -> dict[str, object]:
    key, end = (b64encode(b"".join(bytes_in(message, field))).decode() for field in (KEY, END))
    return {"permType": dict(message_fields(message)).get(KIND, READ), "key": key, "range_end": end}
