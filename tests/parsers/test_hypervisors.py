"""No description of a hypervisor or a network causes a traceback."""

import asyncio

import pytest

from etcd_cluster.hypervisors import read
from etcd_cluster.hypervisors.facts import HypervisorFacts
from etcd_cluster.hypervisors.virsh import HypervisorError
from tests.parsers.mutations import assert_no_traceback
from tests.parsers.virsh import batch_of

pytestmark = pytest.mark.slow

ANSWERS = {
    "capabilities": "<capabilities>\n<host><cpu><arch>x86_64</arch></cpu></host>\n"
    "<guest><arch name='x86_64'><domain type='kvm'/></arch></guest>\n</capabilities>",
    "version": "Using library: libvirt 9.0.0\nRunning against daemon: 9.0.0",
    "nodememstats": "total  :  4000 KiB\nfree   :  2000 KiB\ncached :  100 KiB",
    "pool-list": "default",
    "pool-info": "Name:  default\nState:  running\nAvailable:  1000",
    "net-list": "default",
    "net-info": "Name:  default\nActive:  yes\nPersistent:  yes",
    "net-dumpxml": """<network>
  <name>default</name>
  <forward mode='nat'/>
  <ip address='192.0.2.1' netmask='255.255.255.0'>
    <dhcp>
      <range start='192.0.2.2' end='192.0.2.254'/>
      <host mac='52:54:00:00:00:01' name='m1' ip='192.0.2.11'/>
    </dhcp>
  </ip>
</network>""",
    "net-dhcp-leases": " 2027-01-01 12:00:00   52:54:00:00:00:02   ipv4   192.0.2.12/24   m2   -",
}


@pytest.mark.parametrize("verb", [verb for verb in ANSWERS if not verb.endswith("-list")])
def test_an_answer_about_a_hypervisor(monkeypatch: pytest.MonkeyPatch, runner: asyncio.Runner, verb: str) -> None:
    answers = dict(ANSWERS)
    monkeypatch.setattr(read, "virsh_batch", batch_of(answers))

    def read_all(text: str) -> object:
        answers[verb] = text
        facts = runner.run(read.read_hypervisors({"uri": read.Interest()}))["uri"]
        return runner.run(read.read_network("uri", "default")) and isinstance(facts, HypervisorFacts)

    assert_no_traceback(read_all, ANSWERS[verb], HypervisorError, count=100)
