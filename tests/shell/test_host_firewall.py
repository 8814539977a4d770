"""The zones of firewalld that get the rules of `open_firewall`."""

import subprocess
from pathlib import Path

import pytest

from etcd_cluster.etcd.firewall import Networks, cluster_files
from etcd_cluster.shell import library
from tests.helpers.desired_states import desired

IP = """#!/bin/sh
echo '1: lo    inet 127.0.0.1/8 scope host lo'
echo '2: eth0    inet 198.51.100.1/24 scope global eth0'
echo '3: eth1    inet {address}/24 scope global eth1'
"""
PEER_RULE = 'rule priority="2379" family="ipv4" source address="{address}" port port="2380" protocol="tcp" accept'
FIREWALL_CMD = """#!/bin/sh
case "$*" in
  --get-default-zone) echo public ;;
  *--list-all-zones) printf '%s\\n' internal '  interfaces: eth1' '\t{rule}' public '  interfaces: eth0' ;;
  *) printf '%s\\n' "$@" >>"$0.log" ;;
esac
"""


@pytest.mark.parametrize("network", ["203.0.113.0/24", "127.0.0.1/32", "198.51.100.1/32"])
def test_the_rules_stay_in_the_zone_of_the_member_if_a_client_has_another_address_of_its_host(
    tmp_path: Path, network: str
) -> None:
    own, peer, _ = members = desired(3).voters
    files = cluster_files(members, Networks(client=(network,), opens_host=True))
    (tmp_path / "members").write_text(files.hosts)
    (tmp_path / "firewall.nft").write_text(files.firewall)
    programs = {
        "ip": IP.format(address=own.address),
        "firewall-cmd": FIREWALL_CMD.format(rule=PEER_RULE.format(address=peer.address)),
        "systemctl": "#!/bin/sh\n",
    }
    for name, text in programs.items():
        (tmp_path / name).write_text(text)
        (tmp_path / name).chmod(0o755)
    script = library.with_parts(library.source_line("host_firewall") + 'set_firewalld_openings "$(wanted_openings)"')
    environment = {"PATH": f"{tmp_path}:/usr/bin:/bin", "ROOT": str(tmp_path)}
    subprocess.run(["bash", "-euo", "pipefail", "-c", script], env=environment, check=True)
    arguments = (tmp_path / "firewall-cmd.log").read_text().splitlines()
    assert not [one for one in arguments if one.startswith("--remove")]
    assert {one for one in arguments if one.startswith("--zone")} == {"--zone=internal"}
