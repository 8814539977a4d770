"""Describes the fix for a problem as typed actions, from which all advice is rendered. Pure.

A fix is a list of options (`FixOption`), the best one first. A person takes the first option that
is possible, and performs all its actions in order.

An option that can lose acknowledged writes comes after all others. An option that edits the
configuration ends with `pulumi up`, because commands read the configuration that it has recorded.
An action that a program could perform gets its own type instead of `ByHand`.
"""

import shlex
from collections.abc import Iterable
from itertools import groupby
from typing import Annotated, Literal

from pydantic import AfterValidator, Field

from etcd_cluster.etcd.copies import copy_with
from etcd_cluster.etcd.text_layout import (
    numbered_steps,
    paragraphs,
    sentence,
    with_commands,
    with_lines,
)
from etcd_cluster.operations.invocation import (
    command_line,
    quote_arguments,
    typed_command,
    with_cluster_option,
)
from etcd_cluster.operations.state.desired import Desired, DesiredMember, Record

IN_PROJECT = "in the project directory, run"
ON_THIS_MACHINE = "on this machine, run"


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
        return with_commands(IN_PROJECT, f"pulumi {shlex.join(self.arguments)}")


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

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        return with_commands(ON_THIS_MACHINE, self.command)


class MoveAway(Record):
    """Move these files and directories out of their place on the hosts, if they exist."""

    action: Literal["move_away"] = "move_away"
    members: tuple[str, ...]
    paths: tuple[str, ...]

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        lead = f"on {_names_text(self.members)}, move these files aside as root"
        return with_commands(lead, self.command)

    @property
    def command(self) -> str:
        """The shell command that moves the files into a new private directory under /root."""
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


class Repair(Record):
    """Follow the fix of the health issue of each of these members."""

    action: Literal["repair"] = "repair"
    members: tuple[str, ...]

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        return f"repair {_names_text(self.members)}"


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
        return f"repair {self.client} on {self.host}"


class Mount(Record):
    """Mount the file system with the data, or an empty one in its place."""

    action: Literal["mount"] = "mount"
    member: str
    path: str
    empty: bool = False

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        if self.empty:
            return f"mount an empty file system at {self.path}"
        return f"attach the disk and mount {self.path}"


class FreeSpace(Record):
    """Delete other files from the file system of this path, or make it larger."""

    action: Literal["free_space"] = "free_space"
    member: str
    path: str

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        return f"free up space in the file system of {self.path}"


class SetKey(Record):
    """Write a value into the configuration. `key` is a path, as for `pulumi config set --path`."""

    action: Literal["set_key"] = "set_key"
    key: str
    value: str

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        return f'set {self.key} to "{self.value}"'


class RaiseKey(Record):
    """Write a higher value into the configuration."""

    action: Literal["raise_key"] = "raise_key"
    key: str

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        return f"{'increment' if self.key.endswith('.rebuild') else 'increase'} `{self.key}`"


class RemoveKey(Record):
    """Remove a key from the configuration."""

    action: Literal["remove_key"] = "remove_key"
    key: str

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        return f"remove `{self.key}`"


class RevertKeys(Record):
    """Give these keys of the configuration their values from before the change."""

    action: Literal["revert_keys"] = "revert_keys"
    keys: tuple[str, ...] = ()  # none: all keys
    values: tuple[
        SetKey, ...
    ] = ()  # those that are known: after two edits, "previous" is not clear

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        if not self.keys:
            return "restore the previous configuration"
        keys = " and ".join(f"`{key}`" for key in self.keys)
        text = f"restore the previous {keys} in the configuration"
        return f"{text} ({' and '.join(map(str, self.values))})" if self.values else text


class RemoveMembers(Record):
    """Remove these members from the configuration."""

    action: Literal["remove_members"] = "remove_members"
    members: tuple[str, ...]

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        return f"remove {_names_text(self.members)} from the configuration"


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
        return f"write the new host key into members.{self.member}.host_key"


class Wait(Record):
    """Wait for a condition that needs no action."""

    action: Literal["wait"] = "wait"
    until: str

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        return f"wait until {self.until}"


class ByHand(Record):
    """Perform a task that needs the judgement of a person."""

    action: Literal["by_hand"] = "by_hand"
    task: str  # a fixed name for programs
    words: str  # an imperative
    members: tuple[str, ...] = ()

    def __str__(self) -> str:
        """Format this step of a fix as an instruction for the user."""
        return self.words


Action = Annotated[
    Again
    | Pulumi
    | Command
    | OnHost
    | Local
    | MoveAway
    | CopyFile
    | BringBack
    | SwitchOff
    | Repair
    | RepairClient
    | Mount
    | FreeSpace
    | SetKey
    | RaiseKey
    | RemoveKey
    | RevertKeys
    | RemoveMembers
    | ReplaceHosts
    | ChangeRelease
    | WriteHostKey
    | Wait
    | ByHand,
    Field(discriminator="action"),
]
AGAIN = Again()
UP = Pulumi(arguments=("up",))
REFRESH = Pulumi(arguments=("refresh",))
# For a state in which the preview would end the run before it installs or records anything.
UP_WITHOUT_PREVIEW = Pulumi(arguments=("up", "--skip-preview"))


class FixOption(Record):
    """One option of a fix: actions that resolve the problem together."""

    when: str = ""  # the condition, for people
    actions: tuple[Action, ...]
    note: str = ""  # sentences about what the actions do, or what must not be done
    loses_data: bool = False  # acknowledged writes may be lost

    def text(self, *, is_first: bool = True) -> str:
        """Return the condition, the steps and the note. Several steps are a numbered list."""
        steps = _steps(self.actions)
        lead = f"If {self.when}" if self.when else "" if is_first else "Alternatively"
        if len(steps) > 1:
            return paragraphs([numbered_steps(lead or "To fix this", steps), self.note])
        return paragraphs([sentence(", ".join(filter(None, [lead, *steps]))), self.note])

    def __str__(self) -> str:
        """Format this option as if it were the only way to fix the problem."""
        return self.text()


def _steps(actions: Iterable[Action]) -> list[str]:
    """Return the text of each step. Consecutive commands for this machine share a step."""
    steps = []
    for is_local, group in groupby(actions, lambda action: isinstance(action, Local)):
        if is_local:
            commands = [action.command for action in group if isinstance(action, Local)]
            steps.append(with_commands(ON_THIS_MACHINE, *commands))
        else:
            steps += map(str, group)
    return steps


Fix = tuple[FixOption, ...]


def rebuild_action(member: str) -> RaiseKey:
    """Return the configuration edit that makes a member leave, and rejoin without its data."""
    return RaiseKey(key=f"members.{member}.rebuild")


def add_again_action(members: Iterable[str], desired: Desired) -> ByHand:
    """Return the manual task of adding these removed members back to the configuration."""
    names = tuple(sorted(members))
    words = f"add {_names_text(names)} to the configuration again"
    values = [_values_text(member) for member in desired.departed if member.name in names]
    if values:
        words += f" ({'; '.join(values)})"
    return ByHand(task="add_former_members", words=words, members=names)


def _values_text(member: DesiredMember) -> str:
    text = f"{member.name} with the address {member.address}"
    if member.rebuild:
        text += f", rebuild {member.rebuild}"
    return text if member.data_volume else f'{text} and the host_key "{member.host.host_key}"'


def set_back_action(member: DesiredMember) -> RevertKeys:
    """Return the configuration edit that reverts a member to the machine described in `member`."""
    key = f"members.{member.name}"
    if member.data_volume:
        return RevertKeys(keys=(key, "image", "machine"))
    address = SetKey(key=f"{key}.address", value=member.address)
    host_key = SetKey(key=f"{key}.host_key", value=member.host.host_key)
    return RevertKeys(keys=(key,), values=(address, host_key))


def fix_option(
    *actions: Action, when: str = "", note: str = "", loses_data: bool = False
) -> FixOption:
    """Return one way to fix a problem, made of these actions in order."""
    return FixOption(when=when, actions=actions, note=note, loses_data=loses_data)


def mount_fix(member: str, path: str, then: Action) -> Fix:
    """Return the fix for a data file system that is not mounted."""
    return (
        fix_option(Mount(member=member, path=path), then),
        fix_option(Mount(member=member, path=path, empty=True), then, when="the disk is lost"),
    )


AFTER_THAT_RUN = fix_option(Wait(until="that run ends"), AGAIN)
AFTER_FAILED_CHANGE = (
    fix_option(
        ByHand(task="correct_change", words="remove the cause in the configuration or on the host"),
        UP,
    ),
    fix_option(RevertKeys(), UP, when="you want to undo the change"),
)


def with_other_action(fix: Fix, previous: Action, other: Action) -> Fix:
    """Return the fix with `other` in place of each action that equals `previous`."""
    fix_options = []
    for advice in fix:
        actions = tuple(other if action == previous else action for action in advice.actions)
        fix_options.append(copy_with(advice, actions=actions))
    return tuple(fix_options)
