"""The scripts with a real process in the place of etcd."""

import os
import signal
import subprocess

import pytest

from etcd_cluster.observe.parse import parse_host
from tests.helpers.desired_states import etcd
from tests.helpers.directory import Place

SYSTEMCTL = """#!/bin/bash
echo "$*" >>"$0.log"
case "$*" in *MainPID*) cat "$0.pid" ;; esac
"""


@pytest.fixture
def process():
    with subprocess.Popen(["sleep", "600"]) as started:
        yield started
        started.kill()


@pytest.fixture
def host(tmp_path, process):
    place = Place(tmp_path)
    (place.bin / "systemctl").write_text(SYSTEMCTL)
    place.main.write_text(f"MainPID={process.pid}\n")
    between_the_looks(place, "true")
    return place


def between_the_looks(place, command):
    (place.bin / "sleep").write_text(f"#!/bin/bash\n{command}\n")
    (place.bin / "sleep").chmod(0o755)


def freeze(process):
    process.send_signal(signal.SIGSTOP)
    os.waitpid(process.pid, os.WUNTRACED)


def is_frozen(place):
    return parse_host(etcd("m1"), place.run("observe", ENDPOINT="e", SECONDS_EACH="1", PEER="p:1").stdout).frozen


def test_only_a_process_that_stays_stopped_is_frozen(host, process):
    assert not is_frozen(host)
    freeze(process)
    assert is_frozen(host)
    between_the_looks(host, f"kill -CONT {process.pid}")
    assert not is_frozen(host)


@pytest.mark.parametrize("script", ["start", "stop", "archive_data"])
def test_a_script_kills_etcd_only_if_it_is_frozen(host, process, script):
    log = host.bin / "systemctl.log"
    host.run(script)
    assert "kill" not in log.read_text()
    freeze(process)
    host.run(script)
    assert "kill --signal=KILL etcd.service" in log.read_text()
