"""The users and roles in the data of a simulated etcd."""

from collections.abc import Mapping
from dataclasses import dataclass, field

CLIENT, CLIENT_PREFIX = "app", "/app/"  # of the client that writes during a walk


@dataclass(frozen=True)
class Users:
    """A change makes a new one."""

    changes: int = field(default=0, compare=False)  # the data with more of them have the longer log
    is_enabled: bool = False
    roles_of: Mapping[str, frozenset[str]] = field(default_factory=dict)
    passwords: Mapping[str, str] = field(default_factory=dict)
    permissions: Mapping[str, Mapping[tuple[str, str], str]] = field(default_factory=dict)  # by role, then by range

    def __hash__(self) -> int:
        return hash((self.is_enabled, *((name, *sorted(self.rights(name))) for name in sorted(self.roles_of))))

    def rights(self, user: str) -> set[str]:
        """Such as "readwrite /app/", or "root"."""
        roles = self.roles_of.get(user, frozenset())
        granted = [(kind, key) for role in roles for (key, _), kind in self.permissions.get(role, {}).items()]
        return {f"{kind} {key}" for kind, key in granted} | (roles & {"root"})

    def allows(self, user: str, right: str = "root") -> bool:
        return not self.is_enabled or bool({"root", right} & self.rights(user))

    def can_read(self, user: str, prefix: str) -> bool:
        return self.allows(user, f"read {prefix}") or self.allows(user, f"readwrite {prefix}")

    def after(self, request: str, password: str = "") -> Users:  # noqa: C901  a case for each request
        """The users after this command of etcdctl; KeyError if etcd refuses it."""
        roles_of, passwords, is_enabled = dict(self.roles_of), dict(self.passwords), self.is_enabled
        permissions = {role: dict(ranges) for role, ranges in self.permissions.items()}
        match [word for word in request.split() if word != "--"]:
            case ["auth", verb] if "root" in self.rights("root"):
                is_enabled = verb == "enable"
            case ["user", "add", login, name] if name not in roles_of:
                roles_of[name], passwords[name] = frozenset(), "" if login == "--no-password" else password
            case ["user", "passwd", _, name]:
                passwords[name] = passwords[name] and password
            case ["user", "delete", name] if not (is_enabled and name == "root"):
                del roles_of[name], passwords[name]
            case ["user", "grant-role", name, role] if role in {"root", *permissions}:
                roles_of[name] |= {role}
            case ["user", "revoke-role", name, role] if role in roles_of[name]:
                roles_of[name] -= {role}
            case ["role", "add", role] if role not in permissions:
                permissions[role] = {}
            case ["role", "delete", role]:
                del permissions[role]
                roles_of = {name: roles - {role} for name, roles in roles_of.items()}
            case ["role", "grant-permission", role, kind, key, end]:
                permissions[role][key, end] = kind
            case ["role", "revoke-permission", role, key, end]:
                del permissions[role][key, end]
            case _:
                raise KeyError(request)
        return Users(self.changes + 1, is_enabled, roles_of, passwords, permissions)
