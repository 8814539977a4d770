"""The typed actions of which a fix consists.

An action that a program could perform gets its own type instead of `ByHand`.
"""

import json
import shlex
from collections.abc import Iterable
from itertools import chain
from typing import Annotated, Literal

from pydantic import AfterValidator, BeforeValidator, Field, PlainSerializer

from etcd_cluster.common.invocation import (
    SUBJECT,
    command_line,
    pulumi_line,
    quote_arguments,
    typed_command,
    with_cluster_option,
)
from etcd_cluster.common.record import AliasedRecord, Record, WordsInJson
from etcd_cluster.common.text_layout import (
    with_commands,
    with_lines,
)
from etcd_cluster.config.namespace import (
    Place,
    copy_shared_text,
    key_path,
    parse_key_path,
)

IN_PROJECT = "in the project directory, run"
GENERATION_KEY = ("certificates", "authority", "generation")
COMPANY_FOLDER_KEY = ("certificates", "authority", "company_folder")
# In JSON, a configuration key is written as for `pulumi config set --path`.
ConfigKey = Annotated[
    Place,
    BeforeValidator(lambda key: parse_key_path(key) if isinstance(key, str) else key),
    PlainSerializer(key_path),
]


def _names_text(names: Iterable[str]) -> str:
    return ", ".join(names)


def _hosts_text(members: tuple[str, ...]) -> str:
    hosts = "host" if len(members) == 1 else "hosts"
    return f"the {hosts} of {_names_text(members)}"


class Again(Record):
    """Repeat the command that printed this advice, with options added or removed."""

    action: Literal["again"] = "again"
    add: tuple[str, ...] = ()
    remove: tuple[str, ...] = ()  # options, each with its value

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        text = f"run {typed_command()} again"
        removed = [option for option in self.remove if option not in self.add]
        if removed:
            text += f" without {' '.join(removed)}"
        if removed and self.add:
            text += " and"
        added = quote_arguments(self.add)
        if "'" in added:  # wrapping could break a quoted argument
            return with_lines(f"{text} with", added)
        return f"{text} with {added}" if added else text


class Pulumi(Record):
    """Run `pulumi` with these arguments."""

    action: Literal["pulumi"] = "pulumi"
    arguments: tuple[str, ...]

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        if self == DESTROY and (cluster := SUBJECT.get().cluster_option):  # the stack has more
            lead = f"remove the cluster {cluster} from the program. Then, {IN_PROJECT}"
            return with_commands(lead, pulumi_line("up"))
        return with_commands(IN_PROJECT, pulumi_line(*self.arguments))


class Command(Record):
    """Run a command of this program for the stack."""

    action: Literal["command"] = "command"
    arguments: Annotated[tuple[str, ...], AfterValidator(with_cluster_option)]
    stack: str

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        verb, *arguments = self.arguments
        return with_commands(IN_PROJECT, command_line(verb, self.stack, *arguments))


class OnHost(Record):
    """Run a command as root on the hosts of these members."""

    action: Literal["on_host"] = "on_host"
    members: tuple[str, ...]
    command: str

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        return with_commands(f"on {_names_text(self.members)}, run as root", self.command)


class Local(Record):
    """Run a shell command on this machine, such as virsh."""

    action: Literal["local"] = "local"
    command: str


class MoveAway(Record):
    """Move these files and directories out of their place on the hosts."""

    action: Literal["move_away"] = "move_away"
    members: tuple[str, ...]
    paths: tuple[str, ...]
    all_exist: bool = Field(default=False, exclude=True)  # on each of the hosts

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        lead = f"on {_names_text(self.members)}, move these files aside as root"
        return with_commands(lead, self.command)

    @property
    def command(self) -> str:
        """The shell command that moves the files into root's home directory."""
        if self.all_exist:
            return f"mv --backup=numbered {shlex.join(self.paths)} /root/"
        create = "aside=$(mktemp -d /root/etcd-aside.XXXXXX)"
        move = '[ ! -e "$f" ] || mv --backup=numbered "$f" "$aside" || exit'
        return f"{create} && (for f in {shlex.join(self.paths)}; do {move}; done)"


class CopyFile(Record):
    """Copy a file from the host of a member to this machine."""

    action: Literal["copy_file"] = "copy_file"
    member: str
    path: str
    to: str

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        return f"copy {self.path} from {self.member} to {self.to} on this machine"


class BringBack(Record):
    """Make the hosts reachable: check their power, their network and the SSH credentials."""

    action: Literal["bring_back"] = "bring_back"
    members: tuple[str, ...]

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        return f"make {_hosts_text(self.members)} reachable"


class SwitchOff(Record):
    """Keep the hosts switched off until they are reinstalled."""

    action: Literal["switch_off"] = "switch_off"
    members: tuple[str, ...]

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        return f"keep {_hosts_text(self.members)} switched off until a reinstallation"


class RepairClient(Record):
    """Repair one part of a client's host: the SSH connection, the kubelet, or the client."""

    action: Literal["repair_client"] = "repair_client"
    client: str
    host: str
    part: Literal["host", "kubelet", "client"]

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        if self.part == "host":
            return f"make the host {self.host} reachable"
        if self.part == "kubelet":
            return f"start the kubelet on {self.host}"
        return f"on {self.host}, find the cause in the log of {self.client}, and remove it"


class Mount(Record):
    """Mount the file system with the data, or an empty one in its place."""

    action: Literal["mount"] = "mount"
    member: str
    path: str
    empty: bool = False

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        if self.empty:
            return f"on {self.member}, mount an empty file system at {self.path}"
        return f"on {self.member}, attach the disk and mount {self.path}"


class FreeSpace(Record):
    """Delete other files from the file system of this path, or make it larger."""

    action: Literal["free_space"] = "free_space"
    member: str
    path: str

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        return f"on {self.member}, free up space in the file system of {self.path}"


class SetKey(Record):
    """Write a value into the configuration."""

    action: Literal["set_key"] = "set_key"
    key: ConfigKey
    value: str
    may_be_set: bool = Field(default=False, exclude=True)  # not printed if the key has this value

    def __str__(self) -> str:
        """Format this step of a fix for a key that no command can set."""
        if SUBJECT.get().is_in_program:
            return f"in the program, set the argument `{key_path(self.key)}` to {self.value}"
        return f"{copy_shared_text(self.key)}, and set `{key_path(self.key)}` to {self.value} there"


class RaiseKey(Record):
    """Write a higher value into the configuration."""

    action: Literal["raise_key"] = "raise_key"
    key: ConfigKey
    value: str = Field(default="", exclude=True)  # empty for a counter, which is incremented

    def __str__(self) -> str:
        """Format this step of a fix for a counter whose current value is unknown."""
        return f"add 1 to `{key_path(self.key)}`"


class RemoveKey(Record):
    """Remove a key from the configuration."""

    action: Literal["remove_key"] = "remove_key"
    key: ConfigKey

    def __str__(self) -> str:
        """Format this step of a fix for a key that no command can remove."""
        if SUBJECT.get().is_in_program:
            return f"in the program, remove the argument `{key_path(self.key)}`"
        if copy := copy_shared_text(self.key):
            return f"{copy}, and remove `{key_path(self.key)}` there"
        project = SUBJECT.get().read_files().project
        return f"move `{key_path(self.key)}` from {project} into the other stacks that need it"


class RevertKeys(Record):
    """Give these keys of the configuration their values from before the change."""

    action: Literal["revert_keys"] = "revert_keys"
    keys: tuple[ConfigKey, ...] = ()  # none: all keys
    values: tuple[
        SetKey, ...
    ] = ()  # those that are known: after two edits, "previous" is not clear

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        if not self.keys:
            return "restore the previous configuration"
        keys = " and ".join(f"`{key_path(key)}`" for key in self.keys)
        text = f"restore the previous {keys} in the configuration"
        values = " and ".join(f'{key_path(one.key)} was "{one.value}"' for one in self.values)
        return f"{text} ({values})" if values else text


class RemoveMembers(Record):
    """Remove these members from the configuration."""

    action: Literal["remove_members"] = "remove_members"
    members: tuple[str, ...]


class ReplaceHosts(Record):
    """Write the address and the host key of other, empty hosts into the configuration."""

    action: Literal["replace_hosts"] = "replace_hosts"
    members: tuple[str, ...]

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        each = "" if len(self.members) == 1 else "each of "
        return (
            f"write `address` and `host_key` of another host for {each}{_names_text(self.members)}"
        )


class ChangeRelease(Record):
    """Write a release of this minor version into the configuration."""

    action: Literal["change_release"] = "change_release"
    minor: str
    version: str = ""  # empty: the latest one

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        if self.version:
            return f"change `release` to etcd {self.version}"
        return f"change to the latest release of {self.minor}"


class WriteHostKey(Record):
    """Read the key of a reinstalled host on its console, and write it into the configuration."""

    action: Literal["write_host_key"] = "write_host_key"
    member: str

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        return f"write the new host key into {key_path(('members', self.member, 'host_key'))}"


class Wait(Record):
    """Wait for a condition that needs no action."""

    action: Literal["wait"] = "wait"
    until: str

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        return f"wait until {self.until}"


class ByHand(AliasedRecord):
    """Perform a task that needs the judgement of a person."""

    action: Literal["by_hand"] = "by_hand"
    task: str  # a fixed name for programs
    text: WordsInJson  # an imperative
    members: tuple[str, ...] = ()
    is_stated: bool = Field(default=False, exclude=True)  # the problem's text says what to do
    edit: SetKey | None = Field(default=None, exclude=True)  # printed in place of `text`

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        return self.text


AGAIN = Again()
UP = Pulumi(arguments=("up",))
DESTROY = Pulumi(arguments=("destroy",))
REFRESH = Pulumi(arguments=("refresh",))
REVOKE_FORMER = SetKey(key=("certificates", "authority", "revoke_former"), value="now")
UNPROTECT = SetKey(key=("machine", "protect_data"), value="false")
REPLACE_ADOPTED = SetKey(key=("adopted_certificates",), value="replace")
# For a state in which the preview would end the run before it installs or records anything.
UP_WITHOUT_PREVIEW = Pulumi(arguments=("up", "--skip-preview"))


def rebuild_action(member: str) -> RaiseKey:
    """Return the configuration edit that makes a member leave, and rejoin without its data."""
    return RaiseKey(key=("members", member, "rebuild"))


def set_key_actions(key: Place, value: object) -> tuple[SetKey, ...]:
    """Return the edits that give `key` this value. A mapping or a list needs one for each item."""
    if isinstance(value, dict):
        items = {(*key, name): item for name, item in value.items()}
    elif isinstance(value, list):
        items = {(*key, index): item for index, item in enumerate(value)}
    else:
        return (SetKey(key=key, value=value if isinstance(value, str) else json.dumps(value)),)
    return tuple(chain.from_iterable(map(set_key_actions, items, items.values(), strict=True)))


def generation_action(generation: int) -> SetKey:
    """Return the configuration edit that selects this generation of the CAs."""
    return SetKey(key=GENERATION_KEY, value=str(generation))
