"""Where one symptom has several usual causes, each has its own advice."""

import socket

import asyncssh
import pytest

from etcd_cluster.preflight.advice import download_advice, login_advice, reach_advice
from etcd_cluster.ssh.attempts import Attempts
from etcd_cluster.ssh.auth import NO_KEY, NoAccessError, failure_kind, jump_host_error
from etcd_cluster.ssh.no_shell import NO_SUDO, no_shell_reason
from tests.helpers.host_facts import wanted

TARGET = wanted().members[0]


@pytest.mark.parametrize(
    ("error", "advice"),
    [
        (socket.gaierror(-2, "Name or service not known"), "name resolution"),
        (TimeoutError(), "firewalls"),
        (ConnectionRefusedError(), "sshd listens at 192.0.2.1 port 22"),
        (ConnectionResetError(), "log of sshd"),
        (asyncssh.PermissionDenied("denied"), "authorized_keys"),
        (asyncssh.HostKeyNotVerifiable("not trusted"), "the right machine"),
        (NoAccessError(NO_KEY), "key available on this machine"),
        (jump_host_error(TARGET.host, OSError(113, "")), "this host was not tried"),
    ],
)
def test_a_failed_login(error: Exception, advice: str) -> None:
    kind = failure_kind(Attempts(is_vm=False).reason(error, 5))
    assert advice in login_advice(kind, TARGET)


@pytest.mark.parametrize(
    ("output", "advice"),
    [
        ("sudo: a password is required", "NOPASSWD"),
        ("bash: line 1: sudo: command not found", "install sudo"),
        ("sudo: bash: command not found", "install bash"),
        ("sudo: sorry, you must have a tty to run sudo", "requiretty"),
        ("This account is currently not available.", "login shell"),
        ("WARNING: Your password has expired.", "change it"),
        ('Please login as the user "debian" rather than the user "root".', "the user that it names"),
    ],
)
def test_a_login_without_a_root_shell(output: str, advice: str) -> None:
    assert advice in no_shell_reason("admin", output, NO_SUDO)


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
