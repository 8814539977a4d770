"""The command line of `init` for VMs, and its questions."""

import io
import shlex

import pytest

from etcd_cluster.advice.errors import InvalidInputError
from etcd_cluster.cli.shared.arguments import parse_arguments
from etcd_cluster.hypervisors.facts import HypervisorFacts
from etcd_cluster.project.init.vms import addresses, hypervisors, questions
from etcd_cluster.project.init.vms.proposal import requested_hypervisors


def request(line: str):
    return parse_arguments(["init", *shlex.split(line)])[1]


@pytest.mark.parametrize(
    ("line", "error"),
    [
        ("qemu:///system db1", "either hosts or hypervisors"),
        ("db1 --add --company-folder ca", "omit --company-folder"),
        ("db1 --company-folder ' '", "is not a folder"),
        ("db1 --pool fast", "--pool is for VMs"),
        ("qemu:///system --members 4", "invalid choice"),
        ("qemu:///system --addresses db1", "is not an IP address"),
        ("qemu:///system --add --members 3", "one VM for each hypervisor"),
    ],
)
def test_options_that_do_not_fit_are_refused(line: str, error: str, capsys) -> None:
    with pytest.raises(SystemExit):
        request(line)
    assert error in capsys.readouterr().err


@pytest.mark.parametrize(
    ("line", "error"),
    [
        ("qemu+ssh://hv1:2222/system", "sshd must listen on port 22"),
        ("qemu://system", "write qemu:///system"),
        ("qemu+ssh://root@hv1", "write qemu:///system"),
        ("qemu:///system,qemu:///system", "named twice"),
        ("qemu:///system qemu+ssh://hv1/system --members 1", "more than the number of members"),
        ("qemu:///system --image http://example.org/a.qcow2", "needs an https URL"),
    ],
)
def test_mistakes_are_named_before_any_connection(line: str, error: str) -> None:
    with pytest.raises(InvalidInputError, match=error):
        requested_hypervisors(request(line))


def test_commas_separate_uris_but_not_their_parameters() -> None:
    uris = ["qemu+ssh://a.x/system?sshauth=agent,privkey", "qemu+ssh://a.y/system", "qemu:///system"]
    assert request(",".join(uris)).typed_hosts == uris
    assert list(hypervisors.hypervisor_names(uris).values()) == ["a", "hv1", "local"]


def test_a_person_is_asked_for_the_bridge_and_its_addresses_until_they_are_valid(monkeypatch) -> None:
    answers = ["br0", "10.2.0.5/24", "gw", "10.2.0.1", "", "10.2.0.7 10.2.0.8", " 10.2.0.7, "]
    monkeypatch.setattr("sys.stdin", io.StringIO("\n".join(answers)))
    monkeypatch.setattr(questions, "is_terminal", lambda: True)
    facts = HypervisorFacts(architecture="", accelerators={"kvm"}, memory=0, available_memory=0, pools={}, networks={})
    typed = request("qemu:///system")
    place = hypervisors.describe_hypervisor("local", "qemu:///system", facts, typed, is_alone=True)
    answered = addresses.with_answers(typed, [place])
    network = {"accelerator": "kvm", "bridge": "br0", "subnet": "10.2.0.0/24", "gateway": "10.2.0.1"}
    assert addresses.with_typed_keys(place, answered).keys == {"uri": "qemu:///system", "pool": "default", **network}
    assert list(map(str, answered.addresses)) == ["10.2.0.7"]
