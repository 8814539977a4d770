import subprocess
from pathlib import Path

import pytest

from etcd_cluster.components.remote.commands import script_text

FAKE = '#!/bin/bash\necho "${0##*/} $*" >>"${0%/*}/log"\n[[ ! -e "${0%/*}/idle" || "$*" != is-active* ]]\n'
SOURCES = r"""#!/bin/bash
cd "${0%/*}"
[[ $1 == -c ]] || { echo "chronyc $*" >>log; exit; }
[[ -e stale ]] || sed -E 's/server (.*) iburst/^,?,\1,0/' ../chrony/sources.d/*
"""


@pytest.fixture
def host(tmp_path: Path) -> Path:
    """The configuration of chrony, and fake programs that only log their arguments."""
    (tmp_path / "bin").mkdir()
    for program in ("chronyd", "chronyc", "systemctl"):
        (tmp_path / "bin" / program).write_text(SOURCES if program == "chronyc" else FAKE)
        (tmp_path / "bin" / program).chmod(0o755)
    (tmp_path / "bin/getent").write_text('#!/bin/sh\n[ "$2" = ntp.example.org ]\n')
    (tmp_path / "bin/getent").chmod(0o755)
    (tmp_path / "chrony").mkdir()
    (tmp_path / "chrony/chrony.conf").write_text(f"pool debian iburst\nsourcedir {tmp_path}/chrony/sources.d\n")
    return tmp_path


def follow(host: Path, *servers: str) -> subprocess.CompletedProcess[str]:
    script = script_text("time.sh").replace("/etc/chrony", f"{host}/chrony")
    environment = {"PATH": f"{host}/bin:/usr/bin:/bin"}
    return subprocess.run(
        ["bash", "-c", script, "test", " ".join(servers)], capture_output=True, text=True, env=environment
    )


def test_chrony_uses_the_servers_in_addition_to_its_own(host: Path) -> None:
    assert follow(host, "192.0.2.1", "ntp.example.org").stderr == ""
    assert follow(host, "192.0.2.2", "ntp.example.org").returncode == 0
    sources = (host / "chrony/sources.d/etcd-cluster.sources").read_text()
    assert sources == "server 192.0.2.2 iburst\nserver ntp.example.org iburst\n"
    assert "pool debian" in (host / "chrony/chrony.conf").read_text()
    assert (host / "bin/log").read_text().splitlines()[-1] == "chronyc reload sources"


def test_a_chrony_without_sourcedir_is_an_error_with_the_missing_line(host: Path) -> None:
    (host / "chrony/chrony.conf").write_text("pool debian iburst\n")
    done = follow(host, "192.0.2.1")
    assert done.returncode == 1
    assert f"add the line 'sourcedir {host}/chrony/sources.d'" in done.stderr
    assert not (host / "chrony/sources.d").exists()


def test_a_chrony_that_does_not_start_is_an_error_with_the_command_for_the_reason(host: Path) -> None:
    (host / "bin/idle").touch()
    done = follow(host, "192.0.2.1")
    assert done.returncode == 1
    assert "\n  systemctl status chrony\n" in done.stderr


def test_without_servers_chrony_has_only_its_own_configuration(host: Path) -> None:
    assert follow(host).returncode == 0
    assert not (host / "bin/log").exists()
    follow(host, "192.0.2.1")
    assert follow(host).returncode == 0
    assert list((host / "chrony/sources.d").iterdir()) == []
    assert (host / "bin/log").read_text().splitlines()[-1] == "chronyc reload sources"
    assert "pool debian" in (host / "chrony/chrony.conf").read_text()


def test_chrony_of_other_systems_than_debian_has_another_unit_and_file(host: Path) -> None:
    (host / "chrony/chrony.conf").rename(host / "chrony.conf")
    assert follow(host, "192.0.2.1").stderr == ""
    assert "systemctl enable --now --quiet chronyd.service" in (host / "bin/log").read_text()
    (host / "chrony.conf").write_text("pool centos iburst\n")
    assert f"{host}/chrony.conf does not read" in follow(host, "192.0.2.1").stderr


def test_a_chrony_that_has_not_read_the_servers_is_no_success(host: Path) -> None:
    (host / "bin/stale").touch()
    done = follow(host, "192.0.2.1")
    assert done.returncode == 1
    assert "chrony does not use 192.0.2.1" in done.stderr
    assert "run as root:\n       systemctl restart chrony\n" in done.stderr


def test_a_server_name_that_does_not_resolve_gets_a_warning(host: Path) -> None:
    done = follow(host, "ntp.exmaple.org", "ntp.example.org", "192.0.2.1", "2001:db8::1")
    assert done.returncode == 0  # the name server may be down, which must not block a rollout
    assert done.stderr.count("warning: ") == 1
    assert "cannot resolve the time server ntp.exmaple.org" in done.stderr


def test_a_chrony_that_would_not_start_with_sourcedir_gets_other_advice(host: Path) -> None:
    (host / "chrony/chrony.conf").write_text("pool centos iburst\n")
    (host / "bin/chronyd").write_text("#!/bin/sh\necho 'chronyd (chrony) version 3.5 (+NTP)'\n")
    assert "needs chrony 4.0 or later" in follow(host, "192.0.2.1").stderr
