"""The output of five situations fits into 100 columns, and shows each cause once. `pytest -s` prints it."""

import re

import pytest

from tests.engine.conftest import Machines
from tests.engine.stack import Stack

OF_PULUMI = re.compile(r"error: exit status \d+: running|error: .* failed to ")


def diagnostics(output: str) -> str:
    """Return the messages, whose prose must fit."""
    messages = re.split(r"\n(?:Outputs|Resources):", output.partition("\nDiagnostics:")[2])[0]
    assert messages
    too_long = [line for line in messages.splitlines() if len(line) > 100 and not line.startswith(" " * 6)]
    assert [line for line in too_long if not OF_PULUMI.search(line)] == []
    return " ".join(messages.split())


def test_messages_fit_and_show_the_cause_once(
    stack: Stack, machines: Machines, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("COLUMNS", raising=False)
    stack.configure({"limits": {"step": "15s"}})
    for name in ("m2", "m3"):
        machines.run(name, "mv /usr/sbin/nft /usr/sbin/nft.hidden")
    texts = {"a failed preflight": stack.failed_up()}
    for name in ("m2", "m3"):
        machines.run(name, "mv /usr/sbin/nft.hidden /usr/sbin/nft")
    texts["a first up"] = stack.up()

    stack.set_key("members.m2.address", "192.0.2.99")
    stack.set_key("members.m2.ssh_address", machines.machines[1]["address"])
    texts["a refused edit"] = stack.failed_up()
    stack.set_key("members.m2.address", machines.machines[1]["address"])
    stack.pulumi("config", "rm", "--path", "etcd-cluster:members.m2.ssh_address")

    machines.run("m2", "systemctl stop etcd; echo 'name: [' >>/opt/etcd/cfg/etcd.yml")
    texts["a member that crashes"] = stack.failed_up()

    machines.run("m3", "systemctl stop etcd; rm -r /opt/etcd/data/member")
    machines.run("m2", "systemctl stop etcd; rm -r /opt/etcd/data/member")
    texts["a lost quorum"] = stack.failed_up()
    for title, output in texts.items():
        print(f"===== {title}\n{output}")  # noqa: T201

    messages = {title: diagnostics(output) for title, output in texts.items()}
    assert messages["a failed preflight"].count("nftables") == 1
    assert "Nothing was changed" in messages["a refused edit"]
    crash = messages["a member that crashes"]
    assert crash.count("m2: etcd") == 1
    assert "plan: start m2" in texts["a member that crashes"]
    assert "start m2" not in crash, "the progress log is not repeated"
    assert "To fix this: 1." in crash
