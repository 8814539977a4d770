"""The scripts for etcd's users on a simulated host."""

import base64
import json
import re
from typing import Any

from tests.walk.certificates import common_name, signer_of
from tests.walk.contents import certificates
from tests.walk.world import World

READING = {"accounts", "adoption_accounts", "accounts_served", "try_tools", "tools_certificate"}
DENIED = "etcdserver: permission denied"
KINDS = {"read": 0, "write": 1, "readwrite": 2}


def tools_user(world: World, name: str) -> str:
    return common_name(world.machines[name].current.files["tools"])


def are_tools_root(world: World, name: str) -> bool:
    return world.machines[name].data.users.allows(tools_user(world, name))


def change_users(world: World, name: str, *requests: str, password: str = "") -> None:
    """Sends these requests to a member with quorum."""
    leader = world.machines[world.cluster_of(name).leader]
    for request in requests:
        leader.data = leader.data._replace(users=leader.data.users.after(request, password))


def _encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


class AccountScripts:
    """A part of `Shell`."""

    def is_root(self: Any) -> bool:
        """For a script that takes the newest tools certificate of the host if it is denied."""
        stores = (store.removeprefix("credentials/") for store in self.machine.installed)
        tools = [certificates[store]["tools"] for store in stores if store in certificates]
        own = f"{self.world.stack.number}g"
        has_newer = any(signer_of(one).startswith(own) and common_name(one) == "root" for one in tools)
        return has_newer or are_tools_root(self.world, self.name)

    def _inspect(self: Any) -> str:
        setup = f"setup {self.machine.installed_at} {self.machine.setup or 'none'}\n" if self.machine.current else ""
        if not (self.machine.opened and self.machine.data.users.is_enabled):
            return setup
        return f"{setup}authentication {'on' if are_tools_root(self.world, self.name) else 'denied'}\n"

    def _accounts(self: Any) -> str:
        if not self.is_root():
            return f"list failed\tError: {DENIED}\t\n"
        users = self.machine.data.users
        lines = [("status", "on" if users.is_enabled else "off", "")]
        lines += [("user", json.dumps({"roles": sorted(roles)}), name) for name, roles in users.roles_of.items()]
        for role, ranges in users.permissions.items():
            listed = [
                {"permType": KINDS[kind], "key": _encoded(key), "range_end": _encoded(end)}
                for (key, end), kind in ranges.items()
            ]
            lines.append(("role", json.dumps({"perm": listed}), role))
        for login in self["LOGINS"].splitlines() if users.is_enabled else ():
            name, _, password = login.partition(" ")
            if (present := users.passwords.get(name)) is not None:
                error = "authentication failed" + ("" if present else ", password was given for no password user")
                lines.append(("login", "", name) if present == password else ("login failed", error, name))
        return "".join("\t".join(line) + "\n" for line in lines)

    _adoption_accounts = _accounts

    def _accounts_served(self: Any) -> str:
        return f"gateway on\nserver {_encoded(self.machine.served_files['server'])}\n" if self.machine.current else ""

    def _change_accounts(self: Any) -> None:
        self.require(self.world.has_quorum(self.name), "context deadline exceeded", 1)
        if login := re.fullmatch(r"--user=(\S+) user get -- \1", self["REQUESTS"].strip()):
            is_right = self.machine.data.users.passwords[login[1]] == self["PASSWORD"]
            self.require(is_right, "etcdserver: authentication failed, invalid user ID or password", 1)
            return
        self.require(self.is_root(), DENIED, 1)
        change_users(self.world, self.name, *self["REQUESTS"].splitlines(), password=self["PASSWORD"])

    def _try_tools(self: Any) -> None:
        self.require(self.world.has_quorum(self.name), "context deadline exceeded", 1)
        self.require(are_tools_root(self.world, self.name), DENIED, 1)

    def _tools_certificate(self: Any) -> str:
        return self.machine.current.files["tools"]
