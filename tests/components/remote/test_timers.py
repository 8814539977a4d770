"""The installation of programs with a timer, in a directory and with a systemctl that only logs its arguments."""

import subprocess

import pytest

from etcd_cluster.components.remote.bundle import pack_public
from etcd_cluster.components.remote.commands import script_text

OURS = "# Put here by etcd-cluster\n"


@pytest.fixture
def host(tmp_path):
    for folder in ("opt", "units"):
        (tmp_path / folder).mkdir()
    (tmp_path / "systemctl").write_text('#!/bin/bash\necho "$*"\n[[ ! -e $0.fails ]]\n')
    (tmp_path / "systemctl").chmod(0o755)
    return tmp_path


def install(host, program="#!/bin/sh\n"):
    bundle = program and pack_public({"run": program, "etcd-defrag.service": OURS, "etcd-defrag.timer": OURS})
    script = script_text("timers.sh", DEFRAG=bundle, TEXTFILE="")
    script = script.replace("/opt/etcd", f"{host}/opt").replace("/etc/systemd/system", f"{host}/units")
    return subprocess.run(["bash", "-c", script], capture_output=True, text=True, env={"PATH": f"{host}:/usr/bin:/bin"})


def test_a_program_is_installed_once_replaced_if_it_changes_and_removed_if_it_is_turned_off(host):
    assert install(host).stdout == "enable --quiet --no-reload etcd-defrag.timer\nstart --quiet etcd-defrag.timer\n"
    assert install(host).stdout == ""
    assert "daemon-reload" in install(host, "#!/bin/bash\n").stdout
    assert (host / "opt/defrag/run").read_text() == "#!/bin/bash\n"
    assert "disable --now --quiet etcd-defrag.timer" in install(host, "").stdout
    assert not list(host.glob("*/*"))


@pytest.mark.parametrize("lost", ["units/etcd-defrag.service", "units/etcd-defrag.timer", "opt/defrag/run"])
def test_a_lost_file_is_installed_again(host, lost):
    install(host)
    (host / lost).unlink()
    assert "enable" in install(host).stdout
    assert (host / lost).exists()


def test_the_next_run_finishes_an_installation_that_failed(host):
    (host / "systemctl.fails").touch()
    assert install(host).returncode
    (host / "systemctl.fails").unlink()
    assert "enable" in install(host).stdout


@pytest.mark.parametrize("own", ["units/etcd-defrag.service", "units/etcd-defrag.timer", "opt/defrag"])
def test_a_host_with_a_defragmentation_of_its_own_keeps_it_and_gets_no_second_one(host, own):
    (host / own).write_text("mine\n")
    done = install(host)
    assert (done.returncode, done.stdout) == (0, "")
    assert [path.read_text() for path in host.glob("*/*")] == ["mine\n"]


def test_the_timer_of_a_previous_cluster_is_removed_also_without_its_program(host):
    for suffix in ("service", "timer"):
        (host / f"units/etcd-metrics.{suffix}").write_text(OURS)
    assert "disable --now --quiet etcd-metrics.timer" in install(host, "").stdout
    assert not list(host.glob("*/*"))
