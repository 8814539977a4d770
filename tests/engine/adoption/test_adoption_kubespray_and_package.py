"""Clusters of kubespray and of Debian's package are adopted, also with faults on the way."""

import re
from pathlib import Path

import pytest

from tests.engine.conftest import Machines, lab, made
from tests.engine.helpers import adoption_clusters as former
from tests.engine.helpers.members import listed, voters
from tests.engine.helpers.stack import kill_tree

pytestmark = [pytest.mark.soak, pytest.mark.usefixtures("the_lab")]
SSL = "/etc/ssl/etcd/ssl"
UNIT = "/etc/systemd/system/etcd.service"
GIVEN_BACK = "was given back to its former etcd, and is healthy again"


def set_up_three_kinds(machines: Machines) -> None:
    """m1 as kubespray does, with a disk for its data. m2 from Debian's package. m3 with flags, and its log apart."""
    former.fetch_programs(machines)
    former.make_one_certificate(machines)
    former.on_all(machines, f"mkdir -p {SSL} && install -m 0644 {former.PKI}/{{ca,server,server-key}}.pem {SSL}")
    for name in ("m1", "m3"):
        machines.run(name, f"cp {former.DEBIAN}/etcd* /usr/local/bin")

    kubespray = {"data-dir": "/var/lib/etcd", "election-timeout": "2000", "auto-compaction-retention": "8"}
    former.write(machines, "m1", "/etc/etcd.env", former.variables(machines, "m1", SSL, **kubespray))
    former.write(
        machines, "m1", UNIT, former.UNIT.format("EnvironmentFile=/etc/etcd.env\nExecStart=/usr/local/bin/etcd")
    )
    machines.run(
        "m1",
        "mkdir -m 0700 /var/lib/etcd /srv/disk && echo '/srv/disk /var/lib/etcd none bind 0 0' >>/etc/fstab"
        " && mount /var/lib/etcd",
    )

    machines.run(
        "m2",
        f"SYSTEMD_OFFLINE=1 dpkg --force-depends -i {former.SHARED}/packages/etcd-*.deb"
        " && systemctl stop etcd; rm -rf /var/lib/etcd/default",
    )
    former.write(machines, "m2", "/etc/default/etcd", former.variables(machines, "m2", SSL))

    options = former.variables(machines, "m3", SSL, **{"data-dir": "/var/lib/etcd", "wal-dir": "/var/lib/etcd-log"})
    flags = [f"--{name.lower().replace('_', '-')} {value}" for name, value in re.findall("ETCD_(.*?)=(.*)", options)]
    former.write(machines, "m3", UNIT, former.UNIT.format(f"ExecStart=/usr/local/bin/etcd {' '.join(flags)}"))
    former.start_units(machines)


def lead(machines: Machines, name: str) -> None:
    [member] = [member for member in former.former_members(machines)[1] if member["name"] == name]
    former.former_etcdctl(machines, f"move-leader {member['ID']:x}")


def test_kubespray_and_the_package_are_adopted_although_each_first_start_fails_and_a_host_loses_its_power(
    tmp_path: Path,
) -> None:
    with made("kinds") as machines:
        set_up_three_kinds(machines)
        cluster_id, members = former.former_members(machines)
        stack = former.new_stack("adoption-kinds", machines, tmp_path, preflight={"skip": ["ports"]})
        printed = former.printed_configuration(former.refused_preview(stack))
        assert printed["settings"] == {
            "election_timeout": "2000ms",
            "auto_compaction": {"mode": "periodic", "retention": "8h"},
        }
        stack.configure({"adopt": cluster_id, "settings": printed["settings"], "limits": {"step": "25s"}})
        for arguments in ("user add root:secret", "user grant-role root root", "auth enable"):
            former.former_etcdctl(machines, arguments)
        assert "authentication is enabled" in stack.failed_up()
        former.former_etcdctl(machines, "--user root:secret auth disable")

        with former.writing_as_before(machines) as writer:
            for name in ("m1", "m2", "m3"):
                former.occupy_metrics_port(machines, name)
            lead(machines, "m3")
            assert f"m1 {GIVEN_BACK}" in stack.failed_up()
            assert "etcd-cluster-data" not in machines.run("m1", "cat /etc/fstab /proc/mounts")

            lead(machines, "m3")
            run = stack.start("up", "--yes", "--skip-preview")
            machines.run("m1", "until [ -e /opt/etcd/former/stopped ]; do sleep 0.01; done")
            lab("machines", "--set", machines.name, "kill", "m1")
            kill_tree(run)
            stack.run("cancel", "--yes")
            lab("machines", "--set", machines.name, "start", "m1")
            assert f"m2 {GIVEN_BACK}" in stack.failed_up()
            assert machines.run("m2", "readlink /proc/$(pgrep -x etcd)/exe") == "/usr/bin/etcd\n"

            machines.run("m2", "systemctl stop occupier")
            lead(machines, "m3")
            assert "m3 is not given back" in stack.failed_up()
            machines.run("m3", "systemctl stop occupier")
            stack.up()
            print(writer.finish().everyone)  # noqa: T201

        assert (listed(machines), voters(machines)) == (members, ["m1", "m2", "m3"])
        machines.run(
            "m1", "test -f /var/lib/etcd/member && test /srv/disk/etcd-cluster-data/member -ef /opt/etcd/data/member"
        )
        machines.run(
            "m2", "! test -e /usr/bin/etcd && dpkg --purge etcd-server && id etcd && systemctl is-enabled etcd"
        )
        start_former = "timeout 20 /usr/local/bin/etcd --data-dir /var/lib/etcd 2>&1; systemctl start etcd"
        assert "not a directory" in machines.run("m3", f"systemctl stop etcd; {start_former}")
        lab("machines", "--set", machines.name, "kill", "m1")
        lab("machines", "--set", machines.name, "start", "m1")
        machines.run("m1", "systemctl start etcd")

        config = machines.config("test")["members"]
        stack.configure({"members": config | {"m3": config["m3"] | {"rebuild": 1}}, "limits": {"step": "120s"}})
        stack.up()
        assert voters(machines) == ["m1", "m2", "m3"]
        stack.forget()
