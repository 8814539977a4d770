"""Parses the output of adoption_process.sh. Pure."""

import posixpath
import shlex
from collections.abc import Mapping, Sequence

import yaml

from etcd_cluster.etcd import paths
from etcd_cluster.etcd.kubeadm import MANIFESTS
from etcd_cluster.state.adoption.former_etcd import FormerProcess, Starter

MANIFEST = f"{MANIFESTS}/etcd.yaml"
PACKAGE = "etcd-server"
UNITS = tuple(
    f"{place}/systemd/system/etcd.service"
    for place in ("/etc", "/usr/local/lib", "/usr/lib", "/lib")
)
# Our own directories in which a former etcd may also keep files.
OWN_PLACES = tuple(f"{paths.ROOT}/{name}" for name in ("cfg", "check", "ssl"))
OWN_LINKS = (str(paths.CURRENT), f"{paths.ROOT}/proved")
PREFIXES = {"client-transport-security": "", "peer-transport-security": "peer-"}
# In a file, these keys of the peer port have other names than their flags.
FLAG_NAMES = {"allowed-cn": "cert-allowed-cn", "allowed-hostname": "cert-allowed-hostname"}


def parse_process(values: Mapping[str, str], *, is_of_stack: bool) -> FormerProcess:
    """Parse how the etcd to adopt was started, from the values of adoption_process.sh.

    `is_of_stack` means that the host runs a member that another stack manages.
    """
    unit = dict(line.split("=", 1) for line in values["unit"].splitlines())
    existing = values["existing"].splitlines()
    starter = _starter(values, unit, existing, is_of_stack=is_of_stack)
    data, log, own_data = values["data"], values["log"], values["own_data"]
    data_mount, member_mount, log_mount, own_mount = values["mounts"].splitlines()
    owner, user = values["owner"].split()
    disk = "" if data_mount == own_mount else data_mount
    blocking = _blocking_paths(data, log, own_data, existing)
    if starter != "stack":  # `pulumi destroy` would delete them
        blocking += [path for path in existing if path in OWN_LINKS]
    if disk and own_mount == own_data:
        blocking.append(own_data)  # another file system is mounted there
    dependent = " ".join(unit.get(key, "") for key in ("RequiredBy", "BoundBy", "ConsistsOf"))
    endpoints = values["api_server"].partition("--etcd-servers=")[2].strip(" \"'")
    return FormerProcess(
        pid=int(values["pid"]),
        program=values["program"],
        starter=starter,
        started_by=_starter_text(starter, unit, values["cgroup"]),
        package=PACKAGE if starter == "package" else "",
        owner=owner,
        user=user,
        options=_options(values),
        files=_moved_files(starter, unit, existing, values["file"]),
        data=data,
        log=log,
        own_data=own_data,
        disk=disk,
        moves_disk=disk == data and bool(values["moves_disk"]),
        manifest_copies=tuple(values["manifest_copies"].splitlines()),
        is_log_on_other_disk=len({data_mount, member_mount, log_mount}) > 1,
        blocking_paths=tuple(blocking),
        dependent_units=tuple(name for name in dependent.split() if name.endswith(".service")),
        used_addresses=tuple(map(_address_of_socket, values["used"].split())),
        api_server_endpoints=tuple(filter(None, endpoints.split(","))),
        etcdctl=values["etcdctl"],
    )


def _blocking_paths(data: str, log: str, own_data: str, existing: Sequence[str]) -> list[str]:
    destinations = []
    if data != own_data:
        destinations.append(f"{paths.DATA}/member")
    if log != f"{data}/member/wal":
        destinations.append(f"{data}/member/wal")
    return [path for path in destinations if path in existing]


def _address_of_socket(socket: str) -> str:
    return socket.rpartition(":")[0].strip("[]").removeprefix("::ffff:")


def _starter(
    values: Mapping[str, str],
    unit: Mapping[str, str],
    existing: Sequence[str],
    *,
    is_of_stack: bool,
) -> Starter:
    if "kubepods" in values["cgroup"]:
        return "pod" if MANIFEST in existing else "unknown"
    # A process that a person or a supervisor has started is in some unit too, for example in ssh.
    if unit["MainPID"] != values["pid"]:
        return "unknown"
    if is_of_stack:
        return "stack"
    if values["package"].startswith(f"{PACKAGE}:"):
        return "package"
    return "unit" if unit["FragmentPath"] in UNITS else "unknown"


def _starter_text(starter: Starter, unit: Mapping[str, str], cgroup: str) -> str:
    match starter:
        case "unit":
            return unit["FragmentPath"]
        case "package":
            return f"etcd.service of the package {PACKAGE}"
        case "pod":
            return f"the kubelet, from {MANIFEST}"
        case "stack":
            return "this program, for another stack"
        case _:
            return cgroup.splitlines()[-1].rpartition("/")[2] or "an unknown program"


def _moved_files(
    starter: Starter, unit: Mapping[str, str], existing: Sequence[str], configuration: str
) -> tuple[str, ...]:
    """Return the files of the etcd to adopt that must be moved aside before ours starts.

    The unit or manifest that starts the former etcd comes last, so that it is also restored last.
    """
    if starter == "stack":
        return ()
    files = [path for path in existing if path in {*OWN_PLACES, f"{paths.UNIT}.d"}]
    if configuration and not configuration.startswith(tuple(f"{path}/" for path in files)):
        files.append(configuration)
    files += [folder for folder in _drop_in_folders(unit) if folder not in files]
    if starter == "unit" or unit["FragmentPath"] == str(paths.UNIT):
        files.append(unit["FragmentPath"])
    if starter == "pod":
        files.append(MANIFEST)
    return tuple(files)


def _drop_in_folders(unit: Mapping[str, str]) -> list[str]:
    """Return the drop-in directories of etcd.service, which would also apply to our unit."""
    folders = set(map(posixpath.dirname, shlex.split(unit.get("DropInPaths", ""))))
    return sorted(folder for folder in folders if folder.endswith("/etcd.service.d"))


def _options(values: Mapping[str, str]) -> dict[str, str]:
    """Return etcd's effective options, with absolute file paths and without passwords."""
    if values["file"]:
        options = options_in_file(values["file_text"])
    else:
        options = {
            **options_in_variables(values["variables"].split("\0")),
            **options_in_arguments(values["arguments"].split("\0")[1:]),
        }
    return {
        name: posixpath.join(values["directory"], value) if name.endswith("-file") else value
        for name, value in options.items()
        if value and "password" not in name
    }


def options_in_file(text: str) -> dict[str, str]:
    """Parse an etcd configuration file into options, keyed by flag name."""
    options = {}
    for key, value in (yaml.safe_load(text) or {}).items():
        if key in PREFIXES:
            for inner, inner_value in (value or {}).items():
                options[PREFIXES[key] + FLAG_NAMES.get(inner, inner)] = _flag_value(inner_value)
        else:
            options[str(key)] = _flag_value(value)
    return options


def _flag_value(value: object) -> str:
    if isinstance(value, list):
        return ",".join(map(str, value))
    if isinstance(value, bool):
        return str(value).lower()
    return "" if value is None else str(value)


def options_in_variables(variables: Sequence[str]) -> dict[str, str]:
    """Parse environment variables such as ETCD_DATA_DIR=/var/lib/etcd into options."""
    options = {}
    for variable in filter(None, variables):
        name, _, value = variable.removeprefix("ETCD_").partition("=")
        options[name.lower().replace("_", "-")] = value
    return options


def options_in_arguments(arguments: Sequence[str]) -> dict[str, str]:
    """Parse flags into options: `--name=value`, `--name value`, or `--name` for true."""
    options = {}
    waiting = ""  # the flag before this argument, if it had no value
    for argument in filter(None, arguments):
        if argument.startswith("-") and not argument[1:].isdigit():
            name, equals, value = argument.lstrip("-").partition("=")
            options[name] = value if equals else "true"
            waiting = "" if equals else name
        elif waiting:
            options[waiting] = argument
            waiting = ""
    return options
