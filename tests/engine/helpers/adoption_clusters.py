"""Clusters that this program has not made, on container machines: as people and other tools set them up."""

import json
import re
import shlex
import subprocess
import textwrap
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any

import yaml

from tests.engine.conftest import Machines, lab
from tests.engine.helpers import packages
from tests.engine.helpers.releases import FIRST, release
from tests.engine.helpers.stack import PROJECT, Run, Stack
from tests.engine.helpers.writes import Writer, writing_to
from tests.helpers.wrapping import one_line

SHARED = "/srv/shared"
DEBIAN = f"{SHARED}/debian/usr/bin"  # etcd 3.4, its etcdctl, and cfssl
PKI = f"{SHARED}/pki"
CLIENT = f"{SHARED}/client"  # the files that clients have had before the adoption
UNIT = """\
[Unit]
Description=etcd, as it was before
[Service]
Type=notify
{}
Restart=always
RestartSec=1
[Install]
WantedBy=multi-user.target
"""
FILES = r"""
find /opt /etc/systemd/system /etc/kubernetes /etc/fstab /etc/hosts /root ! -path '/opt/etcd/data/*' -type f \
  2>/dev/null | sort | xargs -r sha256sum
pgrep -x etcd
"""

# An adopted cluster gets no defaults, so a new stack must state those of the stack that it replaces.
DEFAULTS_OF_LOST_STACK = {
    "authentication": True,
    "settings": {"auto_compaction": {"mode": "periodic", "retention": "8h"}},
}


def addresses(machines: Machines) -> dict[str, str]:
    return {machine["name"]: machine["address"] for machine in machines.machines}


def shared_folder(machines: Machines) -> Path:
    """/srv/shared of these machines, on this one."""
    return PROJECT / ".lab/machines" / machines.name / "shared"


def on_all(machines: Machines, command: str) -> list[str]:
    with ThreadPoolExecutor() as pool:
        return list(pool.map(lambda name: machines.run(name, command), addresses(machines)))


def write(machines: Machines, name: str, path: str, text: str) -> None:
    machines.run(name, f"mkdir -p {Path(path).parent} && printf %s {shlex.quote(text)} >{path}")


def fetch_programs(machines: Machines) -> None:
    """Unpacks Debian's etcd and cfssl into the shared directory, and puts the packages there."""
    packages.serve(machines, "m1", "etcd-server etcd-client golang-cfssl")
    unpack = f"for file in {packages.PLACE}/*.deb; do dpkg-deb -x $file {SHARED}/debian; done"
    machines.run("m1", f"{unpack} && cp -r {packages.PLACE} {SHARED}")


def make_one_certificate(machines: Machines, *names: str, authority: str = "etcd") -> None:
    """One RSA certificate for all members and clients. By default, it has the subject of its authority."""
    request = {"CN": "etcd", "key": {"algo": "rsa", "size": 2048}, "names": [{"O": "etcd"}]}
    uses = ["signing", "key encipherment", "server auth", "client auth"]
    write(machines, "m1", f"{PKI}/ca.json", json.dumps(request | {"CN": authority}))
    hosts = ["127.0.0.1", *addresses(machines).values(), *names]
    write(machines, "m1", f"{PKI}/server.json", json.dumps(request | {"hosts": hosts}))
    write(
        machines,
        "m1",
        f"{PKI}/config.json",
        json.dumps({"signing": {"default": {"expiry": "876000h", "usages": uses}}}),
    )
    machines.run(
        "m1",
        f"""set -e; cd {PKI}; PATH={DEBIAN}:$PATH
        cfssl gencert -initca ca.json | cfssljson -bare ca
        cfssl gencert -ca ca.pem -ca-key ca-key.pem -config config.json server.json | cfssljson -bare server
        mkdir {CLIENT}; cp ca.pem {CLIENT}/ca.crt
        cp server.pem {CLIENT}/client.crt; cp server-key.pem {CLIENT}/client.key
        """,
    )


def cluster_options(machines: Machines, name: str) -> dict[str, str]:
    """The name and the URLs of a member."""
    address = addresses(machines)[name]
    return {
        "name": name,
        "listen-peer-urls": f"https://{address}:2380",
        "listen-client-urls": f"https://{address}:2379,https://127.0.0.1:2379",
        "advertise-client-urls": f"https://{address}:2379",
        "initial-advertise-peer-urls": f"https://{address}:2380",
        "initial-cluster": ",".join(f"{one}=https://{at}:2380" for one, at in addresses(machines).items()),
    }


def tls_files(folder: str) -> dict[str, str]:
    return {
        "cert-file": f"{folder}/server.pem",
        "key-file": f"{folder}/server-key.pem",
        "trusted-ca-file": f"{folder}/ca.pem",
    }


def variables(machines: Machines, name: str, folder: str, **more: str) -> str:
    """The options of a member as a file of variables. `folder` has its certificate."""
    peer_files = {f"peer-{key}": path for key, path in tls_files(folder).items()}
    options = cluster_options(machines, name) | tls_files(folder) | peer_files | more
    return "".join(f"ETCD_{key.upper().replace('-', '_')}={value}\n" for key, value in options.items())


def start_units(machines: Machines) -> None:
    on_all(machines, "systemctl daemon-reload && systemctl enable --now etcd")
    former_etcdctl(machines, "put before adoption")


def set_up_by_hand(machines: Machines) -> None:
    """etcd 3.4 as root, below /opt/etcd, with a YAML file, and with its log in the data directory."""
    fetch_programs(machines)
    make_one_certificate(machines)
    security = tls_files("/opt/etcd/ssl") | {"client-cert-auth": True}
    on_all(
        machines,
        f"mkdir -p /opt/etcd/{{bin,ssl,data}} && cp {DEBIAN}/etcd* /opt/etcd/bin && cp {PKI}/*.pem /opt/etcd/ssl",
    )
    for name in addresses(machines):
        options = cluster_options(machines, name) | {
            "data-dir": "/opt/etcd/data",
            "wal-dir": "/opt/etcd/data",
            "quota-backend-bytes": 3 << 30,
            "initial-election-tick-advance": False,
            "election-timeout": 1500,
            "client-transport-security": security,
            "peer-transport-security": dict(security),
        }
        write(machines, name, "/opt/etcd/cfg/etcd.yml", yaml.safe_dump(options))
        start = "ExecStart=/opt/etcd/bin/etcd --config-file /opt/etcd/cfg/etcd.yml"
        write(machines, name, "/etc/systemd/system/etcd.service", UNIT.format(start))
        write(machines, name, "/etc/systemd/system/etcd.service.d/nice.conf", "[Service]\nNice=1\n")
    # With this place of the log, the first start deletes the database, and ends.
    on_all(machines, "systemctl daemon-reload && systemctl enable --now --no-block etcd")
    wait_until_former_is_healthy(machines)
    former_etcdctl(machines, "put before adoption")


def wait_until_former_is_healthy(machines: Machines) -> None:
    check = f"{former_command(machines)} endpoint health"
    has_database = "ls /opt/etcd/data/member/snap/db /var/lib/etcd/member/snap/db 2>/dev/null | grep -q ."
    on_all(machines, f"timeout 90 bash -c 'until {check} && {has_database}; do sleep 0.3; done'")


def former_command(machines: Machines) -> str:
    """etcdctl on a machine, for all members, with the files that clients have had before the adoption."""
    files = f"--cacert {CLIENT}/ca.crt --cert {CLIENT}/client.crt --key {CLIENT}/client.key"
    return f"{DEBIAN}/etcdctl --endpoints {','.join(client_urls(machines).values())} {files}"


def former_etcdctl(machines: Machines, arguments: str) -> str:
    return machines.run("m1", f"{former_command(machines)} {arguments}")


def former_members(machines: Machines) -> tuple[str, list[Any]]:
    """The ID of the cluster, and its member list."""
    listed = json.loads(former_etcdctl(machines, "member list -w json"))
    return f"{listed['header']['cluster_id']:x}", listed["members"]


def client_urls(machines: Machines) -> dict[str, str]:
    return {name: f"https://{address}:2379" for name, address in addresses(machines).items()}


def writing_as_before(machines: Machines) -> AbstractContextManager[Writer]:
    """A client with the files that it has had before the adoption."""
    return writing_to(client_urls(machines), shared_folder(machines) / "client")


def new_stack(name: str, machines: Machines, folder: Path, **config: Any) -> Stack:
    """A stack with these machines and with etcd 3.5, but without `adopt`. It gives up the gateway."""
    lab("release", FIRST)
    stack = Stack(name, folder, machines.config("test", release=release(FIRST), adopt_without=["gateway"]) | config)
    stack.secret("ssh.private_key", machines.key)
    return stack


def init(machines: Machines, folder: Path, *names: str) -> tuple[Run, dict[str, Any]]:
    """`etcd-cluster init` with these machines in a new folder, and the keys that it writes for the cluster."""
    lab("release", FIRST)
    folder.mkdir()
    stack = f"{machines.name}-init"
    hosts = " ".join(f"root@{addresses(machines)[name]}" for name in names)
    key = PROJECT / ".lab/machines" / machines.name / "id_ed25519"
    options = f"--stack {stack} --identity {key} --release {PROJECT / release(FIRST)['directory']} --yes"
    remove = f"pulumi stack rm --force --yes --preserve-config {stack} &>/dev/null"
    shell = f"cd {folder} && trap '{remove}' EXIT && etcd-cluster init {options} {hosts} 2>&1"
    clean = ["env", "-u", "PULUMI_STACK", "-u", "PULUMI_OPTION_CONFIG_FILE", f"HOME={folder.parent}"]
    done = subprocess.run([PROJECT / "lab/run", *clean, "bash", "-c", shell], capture_output=True, text=True)
    print(done.stdout)  # noqa: T201
    file = folder / f"Pulumi.{stack}.yaml"
    written = yaml.safe_load(file.read_text())["config"] if file.exists() else {}
    keys = {key.removeprefix("etcd-cluster:"): value for key, value in written.items()}
    of_that_folder = {"ssh", "release"}
    text = one_line(done.stdout)
    return Run(done.returncode, text), {key: keys[key] for key in keys.keys() - of_that_folder}


def printed_losses(text: str) -> list[str]:
    """The names that the commands of a refusal add to `adopt_without`."""
    return list(dict.fromkeys(re.findall(r"'etcd-cluster:adopt_without\[\d+\]' '?([^' ]+)", text)))


def printed_user_commands(text: str) -> list[str]:
    """The arguments of the two etcdctl commands that give a common name the role root, as a refusal prints them."""
    add, grant = dict.fromkeys(re.findall(r"etcdctl (user add \S+ --no-password|user grant-role \S+ root)", text))
    return [add, grant]


def refused_preview(stack: Stack) -> str:
    done = stack.run("preview")
    assert done.code != 0, done.text
    assert "Traceback" not in done.text, done.text
    return done.text


def printed_configuration(preview: str) -> dict[str, Any]:
    """The keys that the preview tells to write, without their namespace."""
    [lines] = re.findall(r"^( +etcd-cluster:adopt:.*?)^ +# etcd-cluster:release", preview, re.DOTALL | re.MULTILINE)
    return {key.removeprefix("etcd-cluster:"): value for key, value in yaml.safe_load(textwrap.dedent(lines)).items()}


def occupy_metrics_port(machines: Machines, name: str) -> None:
    """The unit of this program cannot start on this machine, until the unit `occupier` is stopped."""
    machines.run(name, "systemd-run --unit occupier systemd-socket-activate -l 127.0.0.1:2381 sleep 900")
