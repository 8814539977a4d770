"""A cluster's life on hosts that others use too. m1, m2 and m3 each have an unusual /etc/hosts."""

from pathlib import Path

import pytest

from tests.engine.conftest import Machines
from tests.engine.helpers import packages
from tests.engine.helpers.findings import has_finding
from tests.engine.helpers.screens import status
from tests.engine.helpers.stack import Stack
from tests.helpers.wrapping import one_line

pytestmark = pytest.mark.soak

FORMS = {
    "m1": "printf '192.0.2.9 mine' >>/etc/hosts",
    "m2": "mv /etc/hosts /etc/hosts.real && ln -s hosts.real /etc/hosts && chmod 0664 /etc/hosts",
    "m3": "echo '192.0.2.8 m1' >>/etc/hosts && sed -i 's/$/\\r/' /etc/hosts",
}
DESCRIBE = "stat -c %F /etc/hosts && stat -Lc '%a %U' /etc/hosts && awk 1 /etc/hosts | od -c"
# What a package manager or systemd rewrites by itself does not count.
LIST = "find /etc /usr/local /var/lib /var/tmp /root /home -xdev ! -type d ! -path '/var/lib/systemd/*' | sort"


def test_only_what_was_installed_changes(machines: Machines, tmp_path: Path) -> None:
    config = machines.config("test", allow=["no_backups"], settings={"warning_apply_duration": "1ms"})
    stack = Stack("notours", tmp_path, config)
    stack.secret("ssh.private_key", machines.key)
    machines.run("m1", "systemctl mask ntpsec.service && cp -a /etc/apt/sources.list.d /root")
    packages.install(machines, "m1", "ntpsec")
    machines.run("m1", "mv /root/sources.list.d /etc/apt")
    packages.serve(machines, "m1", "chrony")
    for name, command in FORMS.items():
        machines.run(name, command)
    before = {name: (machines.run(name, DESCRIBE), machines.run(name, LIST)) for name in FORMS}
    refuse_unusable_hosts(stack, machines)
    stack.up()
    assert machines.run("m3", "getent hosts m1").split() == ["192.0.2.8", "m1"]
    assert machines.run("m1", "getent hosts mine m2").split()[::2] == ["192.0.2.9", machines.machines[1]["address"]]
    repair_the_damage_of_an_earlier_release(stack, machines)
    refuse_the_port_of_another_service(stack, machines)
    report_no_key(stack, machines)
    stack.configure({"time": {"servers": ["192.0.2.1"]}})
    assert "because it would remove ntpsec" in one_line(stack.failed_up())
    machines.run("m1", "test -x /usr/sbin/ntpd")
    stack.configure({"time": {}, "on_leave": "delete_data"})
    stack.up()
    stack.remove()
    for name, (hosts, files) in before.items():
        assert machines.run(name, DESCRIBE) == hosts
        assert {one for one in machines.run(name, LIST).split() if one not in files and "etcd" in one} == set()


def refuse_unusable_hosts(stack: Stack, machines: Machines) -> None:
    machines.run("m2", "mount -o bind,noexec /opt /opt")
    machines.run("m3", "mount -o bind,ro /etc/hosts /etc/hosts")
    refused = stack.failed_up()
    machines.run("m2", "umount /opt && test ! -e /opt/etcd")
    machines.run("m3", "umount /etc/hosts")
    assert has_finding(refused, "m2", "disk", "error", "noexec")
    assert has_finding(refused, "m3", "system", "error", "/etc/hosts is read-only")


def repair_the_damage_of_an_earlier_release(stack: Stack, machines: Machines) -> None:
    whole = machines.run("m1", "cat /etc/hosts")
    machines.run("m1", "sed -zi 's/mine\\n#/mine#/' /etc/hosts")
    assert "plan: update the firewall on m1" in status(stack)
    stack.up()
    assert machines.run("m1", "cat /etc/hosts") == whole


def refuse_the_port_of_another_service(stack: Stack, machines: Machines) -> None:
    address = machines.machines[1]["address"]
    machines.run("m2", f"systemd-run --quiet --unit other systemd-socket-activate -l {address}:9100 sleep 600")
    stack.configure({"ports": {"metrics": 9100}})
    assert "this port is used by systemd-socket- on m2" in one_line(stack.failed_up())
    machines.run("m1", f"timeout 5 bash -c ': </dev/tcp/{address}/9100'")
    stack.configure({"ports": {}})


def report_no_key(stack: Stack, machines: Machines) -> None:
    puts = "for n in $(seq 20); do printf %0500000d | etcdctl put /registry/secrets/payroll/$n; done"
    machines.run("m1", f"{puts} && etcdctl get --prefix /registry/secrets/payroll/ >/dev/null")
    assert "payroll" in stack.operation("logs", "m1").stdout
    report = stack.operation("report").stdout
    assert "apply request took too long" in report
    assert "payroll" not in report
