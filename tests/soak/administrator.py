"""An administrator who does only what is printed: the first way that is possible. This checks the fourth law."""

import base64
import re
import time
from collections import Counter
from collections.abc import Iterable, Sequence
from copy import deepcopy
from pathlib import Path
from typing import Any

import yaml
from pydantic import TypeAdapter

from etcd_cluster.advice import fixes
from etcd_cluster.advice.actions import UP as PULUMI_UP
from etcd_cluster.advice.actions import (
    Again,
    BringBack,
    ByHand,
    ChangeRelease,
    Command,
    CopyFile,
    FreeSpace,
    Mount,
    MoveAway,
    OnHost,
    Pulumi,
    RaiseKey,
    RemoveKey,
    RemoveMembers,
    ReplaceHosts,
    RevertKeys,
    SetKey,
    SwitchOff,
    Wait,
    WriteHostKey,
)
from etcd_cluster.advice.fixes import Action, Fix, FixOption
from etcd_cluster.config.namespace import Place
from tests.soak.events import VERSIONS, release
from tests.soak.findings import FindingError
from tests.soak.hosts import BALLAST, MAKE_WRITABLE
from tests.soak.printed import ADD_AGAIN, TASKS, ways_in
from tests.soak.site import UP, Outcome, Site

SAME_ADVICE = 2  # times for the same problem: more is a circle
WAYS = 15  # in one repair
WAIT = 10  # seconds
DEFAULTS = {("limits", "observe"): "20s"}  # of keys that are no counters
PASSWORD = re.compile(r"\b[0-9a-f]{64}\b")
FIX = TypeAdapter(Fix)


def fix_of(done: Outcome) -> Fix:
    """The advice of a command. A command that was killed has none."""
    if done.command[0] == "pulumi":
        return ways_in(done.text) if done.code else ()
    return FIX.validate_python(done.json.get("verdict", done.json).get("fix", ()))


def with_options(command: tuple[str, ...], again: Again) -> tuple[str, ...]:
    """The command as `again` asks for it."""
    removed = [place for place, word in enumerate(command) if word in again.remove]
    values = [place + 1 for place in removed if not "".join(command[place + 1 : place + 2]).startswith("--")]
    return (*(word for place, word in enumerate(command) if place not in {*removed, *values}), *again.add)


class Administrator:
    def __init__(self, site: Site) -> None:
        self.site, self.hosts = site, site.hosts
        self._followed: Counter[tuple[str, FixOption]] = Counter()
        self._left: Sequence[Action] = ()  # the rest of the first way that a failed command has interrupted
        self._copies: dict[str, str] = {}  # where a file is that an advice wants in the project
        self._status: Outcome | None = None  # until the next action

    def repair(self) -> None:
        """Returns when the cluster is healthy and as configured. FindingError at a dead end or in a circle."""
        site = self.site
        if site.last and site.last.code:
            self._follow(site.last)
        self._follow_status()
        if site.is_moving and self._left:  # he has not forgotten the end of the way to a new stack
            self._do_all(self._left, UP)
            self._follow_status()
        if site.is_moving:
            raise FindingError("law 4: the new cluster is healthy, but no advice has restored the data")

    def _follow_status(self) -> None:
        site = self.site
        while (status := self._look()).code or not site.is_applied:
            if status.code == 0:  # he still wants the change that he has begun
                self._count("the configuration is not applied", fixes.fix_option(PULUMI_UP))
                self._command(UP)
            elif self._follow(status) is None:
                raise FindingError(f"law 4: a dead end. No way of this advice is possible:\n{_advice(status)}")

    def _look(self) -> Outcome:
        self._status = self._status or self.site.run("status")
        return self._status

    def _follow(self, done: Outcome) -> bool | None:
        """Whether all actions of the first possible way succeeded; None if no way is possible."""
        fix_option = self._first_possible(fix_of(done))
        if fix_option is None:
            return None
        self._count(_problem(done), fix_option)
        self.site.say(f"  advice: {' '.join(str(fix_option).split())}", "")
        return self._do_all(fix_option.actions, done.command)

    def _do_all(self, actions: Sequence[Action], command: tuple[str, ...]) -> bool:
        for place, action in enumerate(actions):
            if not self._do(action, command):
                self._left = self._left or actions[place + 1 :]
                return False
        return True

    def _count(self, problem: str, fix_option: FixOption) -> None:
        self._followed[problem, fix_option] += 1
        if self._followed[problem, fix_option] > SAME_ADVICE or self._followed.total() > WAYS:
            raise FindingError(f"law 4: a circle. The advice is again: {fix_option}")

    def _first_possible(self, fix: Fix) -> FixOption | None:
        return next((fix_option for fix_option in fix if all(map(self._is_possible, fix_option.actions))), None)

    def _is_possible(self, action: Action) -> bool:
        match action:
            case BringBack(members=names):  # he brings back what he can
                repairable = ({*names} & self.hosts.off | self.hosts.without_login) - self.hosts.lost
                return bool(repairable) or not {*names} & self._gone()
            case OnHost(members=names) | MoveAway(members=names):
                return not {*names} & self.hosts.off
            case fixes.Repair(members=names):
                return bool(self._repairs(names))
            case RevertKeys():
                return self._with_previous_values(action) != self.site.config
            case ByHand(task="correct_configuration"):
                return self._is_possible(RevertKeys())
            case Pulumi(arguments=arguments):  # a walk keeps no copy of a lost state
                return arguments[0] != "destroy" and arguments[:2] != ("stack", "import")
        return self._is_practised(action)

    def _is_practised(self, action: Action) -> bool:
        if isinstance(action, ByHand):
            return action.task in {*TASKS.values(), ADD_AGAIN, "speed_up_host", "mount_for_writing"}
        return not isinstance(action, Mount)

    def _gone(self) -> set[str]:
        """The members whose hosts do not come back. The stack may still have a host that he has replaced."""
        members, applied = self.site.members, self.site.applied["members"]
        replaced = {name for name in members.keys() & applied if members[name]["host_key"] != applied[name]["host_key"]}
        return self.hosts.lost | replaced

    def _repairs(self, names: Iterable[str]) -> list[FixOption]:
        members = [member for member in self._look().json.get("members", ()) if member["name"] in names]
        return [
            fix_option for member in members if (fix_option := self._first_possible(FIX.validate_python(member["fix"])))
        ]

    def _do(self, action: Action, command: tuple[str, ...]) -> bool:
        match action:
            case fixes.Repair(members=names):
                return self._repair_members(names)
            case Again():
                return self._command(with_options(command, action))
            case Pulumi(arguments=arguments):
                return self._command(("pulumi", *(word for word in arguments if word != "--skip-preview")))
            case Command(arguments=arguments):
                return self._command(tuple(self._copies.get(word, word) for word in arguments))
            case ByHand(task="correct_configuration"):
                self._configure(RevertKeys())
            case CopyFile() | ByHand():
                self._on_this_machine(action)
            case FreeSpace(member=name, path=path):
                self.hosts.run(name, f"rm {path}/{BALLAST}")
            case Wait():
                time.sleep(WAIT)
            case BringBack() | SwitchOff() | OnHost() | MoveAway():
                self._on_hosts(action)
            case _:
                self._configure(action)
        self._status = None
        return True

    def _command(self, command: tuple[str, ...]) -> bool:
        """If the command fails, he follows its advice before he goes on."""
        self._status = None
        if command == ("status",):
            return True  # he looks anyway
        done = self.site.run(*command)
        if done.code == 0 and "--lost" in command:  # it prints that these hosts have to stay off
            self.hosts.lost |= self.hosts.off & set(command[command.index("--lost") + 1].split(","))
        return done.code == 0 or bool(self._follow(done))

    def _repair_members(self, names: Iterable[str]) -> bool:
        """One `pulumi up` is enough for all of them."""
        actions = [action for fix_option in self._repairs(names) for action in fix_option.actions]
        self.site.say(f"    which is: {'; '.join(map(str, actions))}", "")
        once = sorted(dict.fromkeys(actions), key=lambda action: action == PULUMI_UP)
        return self._do_all(once, ("status",))

    def _on_this_machine(self, action: CopyFile | ByHand) -> None:
        match action:
            case CopyFile():
                self._copy(action)
            case ByHand(task="add_former_members"):
                self._add_again(action.members)
            case ByHand(task="speed_up_host"):
                for name in action.members:
                    self.hosts.repair_login(name)
            case ByHand(task="mount_for_writing"):
                self.hosts.run(action.members[0], MAKE_WRITABLE)
            case ByHand(task="stop_clients"):
                self.site.client.pause()
            case ByHand(task="keep_or_give_up"):  # the lost stack has not applied its last edit
                self.site.config["adopt_without"] = ["gateway", "snapshot-count"]
            case ByHand(task="set_backup_password"):
                page = (self.site.local[1] / "recovery.md").read_text()
                self.site.set_backup_password(PASSWORD.findall(page)[0])

    def _copy(self, action: CopyFile) -> None:
        copy = self.site.folder / Path(action.to).name
        copy.write_bytes(base64.b64decode(self.hosts.run(action.member, f"base64 {action.path}").stdout))
        self._copies[action.to] = str(copy)

    def _on_hosts(self, action: BringBack | SwitchOff | OnHost | MoveAway) -> None:
        self.site.disturbed()
        for name in action.members:
            match action:
                case BringBack() if name in self.hosts.off - self.hosts.lost:
                    self.hosts.switch_on(name)
                case BringBack() if name in self.hosts.without_login - self.hosts.lost:
                    self.hosts.repair_login(name)
                case SwitchOff():
                    self.hosts.switch_off(name, for_good=True)
                case OnHost(command=command):
                    done = self.hosts.run(name, command)
                    self.site.say(f"    {name}$ {command}: exit {done.returncode}", done.stdout + done.stderr)
                case MoveAway():
                    self.hosts.run(name, action.command)

    def _configure(self, action: Action) -> None:
        site = self.site
        match action:
            case SetKey(key=key, value=value):
                _set(site.config, key, _typed(key, value))
                site.is_moving &= key != ("adopt",)  # the data stay where they are
            case RaiseKey(key=key):
                _set(site.config, key, _raised(_get(site.config, key) or DEFAULTS.get(key, 0)))
            case RemoveKey(key=key):
                _set(site.config, key, None)
            case RevertKeys():
                site.config = self._with_previous_values(action)
            case RemoveMembers(members=names):
                site.config["members"] = {name: one for name, one in site.members.items() if name not in names}
            case ReplaceHosts(members=names):
                for name in names:
                    self.hosts.replace(name, site.spare)
                    site.members[name] |= self.hosts.member(name)
            case WriteHostKey(member=name):
                site.members[name] |= self.hosts.member(name)
            case ChangeRelease(minor=minor, version=version):
                site.config["release"] = release(next(one for one in VERSIONS if one.startswith(version or minor)))
            case _:
                raise NotImplementedError(f"the administrator cannot {action}")

    def _with_previous_values(self, action: RevertKeys) -> dict[str, Any]:
        """The values that the advice names count, and not those that he remembers."""
        config = self._reverted(action.keys)
        for named in action.values:
            if named.key == ("release", "version"):
                config["release"] |= release(named.value)
            else:
                _set(config, named.key, named.value)
        return config

    def _add_again(self, names: Iterable[str]) -> None:
        site = self.site
        for name in names:
            site.members[name] = deepcopy(site.known_members[name])

    def _reverted(self, keys: Iterable[Place]) -> dict[str, Any]:
        """The configuration before the last change of these keys. Hosts that were replaced stay replaced."""
        site = self.site
        for previous in (site.applied, site.settled):
            config = deepcopy(site.config if keys else previous)
            for key in keys:
                _set(config, key, deepcopy(_get(previous, key)))
            for name in config["members"].keys() & site.members.keys():
                config["members"][name] |= {key: site.members[name][key] for key in ("address", "host_key")}
            if config != site.config:
                break
        return config


def _problem(done: Outcome) -> str:
    verdict = done.json.get("verdict", {})
    return " ".join([*done.command, *(verdict.get(key, "") for key in ("steps", "refusal", "blind"))])


def _advice(status: Outcome) -> str:
    return yaml.safe_dump(status.json["verdict"]) if "verdict" in status.json else status.text


def _typed(key: Place, value: str) -> Any:
    """An ID stays a text, also if it has only digits."""
    is_number = key[-1] == "rebuild" or key[0] == "ports"
    return yaml.safe_load(value) if is_number or value in {"true", "false"} else value


def _raised(value: int | str) -> int | str:
    """The next number, or twice the size."""
    return value + 1 if isinstance(value, int) else re.sub(r"\d+", lambda size: str(2 * int(size[0])), value)


def _get(config: Any, key: Place) -> Any:
    for part in key:
        config = (config or {}).get(part)
    return config


def _set(config: dict[str, Any], key: Place, value: Any) -> None:
    """None removes the key."""
    *parents, last = key
    for part in parents:
        config = config.setdefault(part, {})
    config[last] = value
    if value is None:
        del config[last]
