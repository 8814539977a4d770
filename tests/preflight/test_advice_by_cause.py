"""Where one symptom has several usual causes, each has its own advice."""

import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.preflight.advice import download_advice, login_advice, reach_advice
from etcd_cluster.ssh.no_shell import no_shell_error
from tests.helpers.host_facts import wanted

TARGET = wanted().members[0]


def test_a_failed_login_gets_the_command_that_shows_it_but_never_a_proxy_command() -> None:
    assert "\n  ssh -v root@192.0.2.1 true\n" in login_advice(TARGET)
    jump = copy_with(TARGET.host, address="2001:db8::1", user="hop")
    host = copy_with(TARGET.host, user="admin", port=2222, jump=jump)
    assert host.check_command == "ssh -v -J 'hop@[2001:db8::1]:22' -p 2222 admin@192.0.2.1 sudo -n true"
    behind_proxy = copy_with(host, jump=copy_with(jump, proxy_command="connect --token secret"))
    assert "secret" not in login_advice(copy_with(TARGET, host=behind_proxy))


def test_an_unknown_reason_for_a_missing_root_shell_is_only_quoted() -> None:
    error = no_shell_error("m1", "admin", "sudo: unable to open /etc/sudoers\n", 1)
    assert error.reason == "starting a root shell failed (exit code 1): sudo: unable to open /etc/sudoers"


@pytest.mark.parametrize(
    ("output", "advice"),
    [
        ("sudo: a password is required", "NOPASSWD"),
        ("bash: line 1: sudo: command not found", "has no sudo"),
        ("sudo: bash: command not found", "Install bash"),
        ("sudo: sorry, you must have a tty to run sudo", "requiretty"),
        ("This account is currently not available.", "login shell"),
        ("WARNING: Your password has expired.", "Change it"),
        ('Please login as the user "debian" rather than the user "root".', "the user that it names"),
    ],
)
def test_a_login_without_a_root_shell(output: str, advice: str) -> None:
    assert advice in no_shell_error("m1", "admin", output).reason


@pytest.mark.parametrize(
    ("failure", "advice"),
    [
        ("(6) Could not resolve host: example.org", "name resolution"),
        ("(28) Connection timed out after 10001 milliseconds", "firewalls"),
        ("(22) The requested URL returned error: 403", "token"),
        ("(22) The requested URL returned error: 404", "path"),
        ("(60) SSL certificate problem: certificate has expired", "clock"),
        ("(60) SSL certificate problem: unable to get local issuer certificate", "trust"),
    ],
)
def test_a_failed_download(failure: str, advice: str) -> None:
    assert advice in download_advice(failure)


def test_a_missing_route_is_not_blamed_on_a_firewall() -> None:
    assert "firewall" not in reach_advice("Network is unreachable", "m2", ["m1", "m2"])
    assert "route" not in reach_advice("Connection refused", "m2", ["m1", "m2"])
