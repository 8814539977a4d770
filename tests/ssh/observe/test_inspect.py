"""inspect.sh and rejected.sh on a directory: programs that fail, and the rules of firewalld."""

import os
import re
import shutil
import socket
import subprocess
from typing import get_args

import pytest

from etcd_cluster.observe.inspection import parse_inspection
from etcd_cluster.plan.findings.unchecked import SUBJECTS
from etcd_cluster.state.inspection import HostSetup, Probe
from tests.helpers.directory import Place

VALUES = {"PORTS": "2379 2380", "WHOLE": "yes", "ENDPOINT": "", "SECONDS_EACH": "5"}
STAND_INS = {
    "journalctl": "true",
    "systemd-analyze": "true",
    "getent": "true",
    "setpriv": '[[ "$*" != *"has run" ]] || echo has run',
    "findmnt": "echo ext4 /",
    "nft": "false",  # as with iptables as the backend of firewalld
    "firewall-cmd": "true",
}
WITHOUT_LOSS = {
    "nft": "firewall-cmd is asked in its place",
    "openssl": "sha256sum runs in its place",
    "stat": "the uptime and the lock are only shown",
}


def write_program(place: Place, name: str, text: str) -> None:
    (place.bin / name).write_text(f"#!/bin/bash\n{text}\n")
    (place.bin / name).chmod(0o755)


@pytest.fixture
def sound(place: Place) -> Place:
    place.settings("s")
    place.bootstrap("r", "s")
    for store in ("releases/1", "settings/s", "credentials/c"):
        subprocess.run(["sh", "-c", "sha256sum * >.sums"], cwd=place.root / store, check=True)
    for name, text in STAND_INS.items():
        write_program(place, name, text)
    return place


def counts_as_well(place: Place, script: str) -> bool:
    done = place.run(script, **VALUES)
    inspection = parse_inspection(done.stdout)
    return not (done.returncode or inspection.failed_probes or inspection.changed)


@pytest.mark.parametrize("has_openssl", [True, False])
def test_only_a_whole_read_finds_a_byte_that_the_disk_has_changed(sound: Place, has_openssl: bool) -> None:
    if not has_openssl:
        write_program(sound, "openssl", "exit 127")
    binary = sound.root / "releases/1/etcdctl"
    binary.write_text("damaged")
    binary.with_name(".sums").touch()
    found = [parse_inspection(sound.run("inspect", **VALUES | {"WHOLE": whole}).stdout) for whole in ("", "yes")]
    assert [inspection.changed for inspection in found] == [(), (str(binary),)]


def called_programs(place: Place, script: str) -> set[str]:
    """The programs in the trace of the shell."""
    trace = place.bin / "trace"
    start = place.bin / "start"
    start.write_text(f"[[ -z $BASH_EXECUTION_STRING ]] || {{ exec 19>>{trace}; BASH_XTRACEFD=19; set -x; }}")
    place.environment["BASH_ENV"] = str(start)
    assert counts_as_well(place, script)
    del place.environment["BASH_ENV"]
    words = set(re.findall(r"(?m)^\++ (?:exec |timeout \d+ )?([\w-]+)(?: |$)", trace.read_text()))
    words -= set(subprocess.check_output(["bash", "-c", "compgen -b"], text=True).split())
    words -= {"head", "systemd-analyze"}  # it reads the script; it runs only on some machines
    return {word for word in words if shutil.which(word, path=place.environment["PATH"])}


@pytest.mark.slow
@pytest.mark.parametrize("script", ["inspect", "rejected"])
def test_no_program_that_fails_counts_as_well(sound: Place, script: str) -> None:
    programs = called_programs(sound, script)
    assert "journalctl" in programs
    path = sound.environment["PATH"]
    unreported = []
    for program in sorted(programs - WITHOUT_LOSS.keys()):
        (sound.bin / f"without-{program}").mkdir()
        write_program(sound, f"without-{program}/{program}", "exit 126")
        sound.environment["PATH"] = f"{sound.bin}/without-{program}:{path}"
        if counts_as_well(sound, script):
            unreported.append(program)
    assert unreported == []


def test_the_mount_point_of_the_data_keeps_its_characters(sound: Place) -> None:
    write_program(sound, "findmnt", r"[[ $* != *--fstab* ]] && echo 'ext4 /srv/Gr\xc3\xb6\xc3\x9fe 2'")
    write_program(sound, "systemd-detect-virt", "false")
    assert parse_inspection(sound.run("inspect", **VALUES).stdout).passing_mount == "/srv/Größe 2"


def test_every_probe_has_its_words() -> None:
    assert SUBJECTS.keys() == set(get_args(Probe))


def test_the_journal_is_printed_from_old_to_new(sound: Place) -> None:
    write_program(sound, "journalctl", "printf '%s m1 etcd: 1 became leader at term 2\\n' 2.0 1.0")
    assert parse_inspection(sound.run("inspect", **VALUES).stdout).past.elections == (1.0, 2.0)


def test_an_exit_is_found_behind_many_later_lines(sound: Place) -> None:
    later = "yes 2.0 m1 etcd: 1 elected leader 2 | head -n 12000"
    write_program(sound, "journalctl", f"{later}\necho '1.0 m1 systemd[1]: etcd.service: Scheduled restart job'")
    printed = sound.run("inspect", **VALUES).stdout
    assert ("Scheduled restart job" in printed, "unchecked" in printed, printed.count("elected")) == (True, False, 500)


@pytest.mark.slow
def test_a_journal_that_is_too_long_to_read_is_not_checked(sound: Place) -> None:
    write_program(sound, "journalctl", "while echo 1.0 m1 etcd: a request took too long; do sleep 0.1; done")
    printed = sound.run("inspect", **VALUES | {"SECONDS_EACH": "1"}).stdout
    assert parse_inspection(printed).failed_probes == {"journal": "its last hour is too long to read in 3 s"}


@pytest.mark.parametrize(
    ("now", "lasting", "passing"),
    [
        ("ports: 2379-2380/tcp", "", (2379, 2380)),
        ("ports: 1000-3000/tcp", "ports: 2380/tcp", (2379,)),
        ('rule family="ipv4" port port="2379" protocol="tcp" accept', "ports: 2379/udp", (2379,)),
        ("services: etcd-server ssh", "services: ssh", (2380,)),
        ("ports: 2379-2380/tcp", "services: etcd-client etcd-server", ()),
        ("ports: 2379/tcp", "ports: 2379-2380/tcp", ()),
        ("ports: 23790/tcp 200-300/tcp", "", ()),
    ],
)
def test_a_port_is_named_if_firewalld_opens_it_only_until_the_next_boot(
    sound: Place, now: str, lasting: str, passing: tuple[int, ...]
) -> None:
    zones = f"echo public; if [[ $1 == --permanent ]]; then echo '  {lasting}'; else echo '  {now}'; fi"
    write_program(sound, "firewall-cmd", zones)
    assert parse_inspection(sound.run("inspect", **VALUES).stdout).passing_ports == passing


@pytest.mark.needs("ss")
@pytest.mark.parametrize(("address", "is_taken"), [("127.0.0.1", True), ("127.0.0.9", False)])
def test_a_new_port_for_metrics_is_taken_only_where_etcd_listens(sound: Place, address: str, is_taken: bool) -> None:
    with socket.create_server((address, 0)) as server:
        printed = sound.run("inspect", METRICS_PORT=str(server.getsockname()[1]), **VALUES).stdout
    assert bool(parse_inspection(printed).metrics_holder) == is_taken


@pytest.mark.parametrize("address", ["192.0.2.1", "[2001:db8::1]", "[::]", "*", "0.0.0.0%eth0"])
def test_a_new_port_for_metrics_is_taken_where_the_firewall_would_block_it(sound: Place, address: str) -> None:
    write_program(sound, "ss", f"""echo 'LISTEN 0 5 {address}:9100 *:* users:(("exporter",pid=7,fd=3))'""")
    assert parse_inspection(sound.run("inspect", METRICS_PORT="9100", **VALUES).stdout).metrics_holder == "exporter"


def test_the_digest_of_the_last_installation_is_read_with_its_time(sound: Place) -> None:
    assert parse_inspection(sound.run("inspect", **VALUES).stdout).setup == HostSetup(time=0, digest="none")
    sound.upload("installed.digest", "ab12\n")
    os.utime(sound.root / "installed.digest", (7, 7))
    assert parse_inspection(sound.run("inspect", **VALUES).stdout).setup == HostSetup(time=7, digest="ab12")


def test_rejections_are_the_newest_lines_also_with_the_journalctl_of_systemd_239(sound: Place) -> None:
    line = '{"msg":"rejected connection","remote-addr":"192.0.2.%s:1","error":"x509: %s"}'
    lines = f"printf '{line}\\n' 1 new 1 new; yes other | head -n 9000; printf '{line}\\n' 2 old"
    write_program(sound, "journalctl", f'[[ " $* " == *" --reverse "* && " $* " != *" -n "* ]] || exit 1\n{lines}')
    assert sound.run("rejected").stdout == f"{line % (1, 'new')}\n"
    assert sound.run("rejected", WHOLE="yes").stdout.count("\n") == 2


def test_a_new_port_for_metrics_is_not_checked_without_ss(sound: Place) -> None:
    write_program(sound, "ss", "false")
    assert "metrics_port" in parse_inspection(sound.run("inspect", METRICS_PORT="9100", **VALUES).stdout).failed_probes
