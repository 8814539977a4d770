"""The last screen of a run is short, and its fix can be pasted. `pytest -s` prints the screens."""

import re
import subprocess

import pytest

from tests.engine.conftest import Machines
from tests.engine.helpers.stack import PROJECT, Stack
from tests.helpers.blocks import printed_blocks
from tests.helpers.layout_rules import POOR_ADVICE

UP = "up --yes --suppress-outputs"
ESCAPE = re.compile(r"\x1b\[[\d;?]*[A-Za-z]")
OF_PULUMI = re.compile(r"  \S.*:$| +error: (exit status \d+|signal: killed|\w+ (failed|canceled)$|.* failed to )")
REJECTS = r'[Service]\nExecStartPre=+/bin/sh -c "! grep -qx heartbeat-interval:.150 /opt/etcd/current/cfg/etcd.yml"\n'
DROP_IN = "/etc/systemd/system/etcd.service.d/rejects.conf"


def last_screen(title: str, output: str) -> str:
    """Return our lines under Diagnostics, after checking their number and their width."""
    screen = ESCAPE.sub("", output.rpartition("Diagnostics:")[2])
    print(f"===== {title}\nDiagnostics:{screen}")  # noqa: T201
    messages = screen.partition("\nResources:")[0].splitlines()
    ours = [line for line in messages if line.strip() and not OF_PULUMI.match(line)]
    assert 0 < len(ours) <= 15
    assert [line for line in ours if len(line) > 100 and not line.startswith(" " * 6)] == []
    text = "\n".join(ours)
    assert not POOR_ADVICE.search(text)
    assert not re.search("converge|unhandled", text)
    return text


def paste(stack: Stack, screen: str) -> None:
    [block] = printed_blocks(screen, "pulumi config")
    environment = stack.environment() | {"PULUMI_SKIP_CONFIRMATIONS": "true"}
    subprocess.run(["lab/run", "bash", "-c", block], cwd=PROJECT, env=environment, capture_output=True, check=True)


@pytest.mark.soak
def test_each_last_screen_says_what_happened_once(
    stack: Stack, machines: Machines, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("COLUMNS", raising=False)
    stack.configure({"limits": {"step": "40s"}})
    for name in ("m2", "m3"):
        machines.run(name, "mv /usr/sbin/nft /usr/sbin/nft.hidden")
    screen = last_screen("a failed preflight", stack.in_terminal(f"{UP} --skip-preview"))
    assert (screen.count("nftables"), screen.count("No host was changed")) == (1, 1)
    for name in ("m2", "m3"):
        machines.run(name, "mv /usr/sbin/nft.hidden /usr/sbin/nft")

    screen = last_screen("a first up", stack.in_terminal(f"{UP} --skip-preview"))
    assert "Attention: Read the warnings" in screen
    assert screen.count("no backups") == 1

    stack.configure({"allow": ["no_backups"]})
    stack.set_key("ports.client", "2479")
    paste(stack, last_screen("a refused edit", stack.in_terminal(UP)))

    stack.set_key("settings.heartbeat_interval", "150ms")
    for name in ("m1", "m2", "m3"):
        machines.run(name, f"printf '{REJECTS}' >{DROP_IN} && systemctl daemon-reload")
    screen = last_screen("a rollback", stack.in_terminal(f"{UP} --skip-preview"))
    assert re.search(r"(?s)pulumi up failed. m\d was rolled back.*3 of 3 members healthy.*Cause: .*Remove", screen)
    assert screen.index("Remove") < screen.index("etcd-cluster status"), "only it reports the drop-in"
    for name in ("m1", "m2", "m3"):
        machines.run(name, f"rm {DROP_IN} && systemctl daemon-reload")

    screen = last_screen("Ctrl-C", stack.in_terminal(f"{UP} --skip-preview", ctrl_c_at="etcd:cluster:Step"))
    assert "pulumi up was interrupted" in screen
    stack.up()

    damage = "dd if=/dev/zero of=/opt/etcd/data/member/snap/db bs=4k count=2 conv=notrunc"
    machines.run("m2", f"systemctl stop etcd && {damage} && ! systemctl start etcd")
    without_preview = last_screen("a damaged member, without a preview", stack.in_terminal(f"{UP} --skip-preview"))
    screen = last_screen("a damaged member", stack.in_terminal(UP))
    for text in (screen, without_preview):
        assert ("2 of 3 members healthy" in text, text.count("is damaged")) == (True, 1)
    paste(stack, screen)
    assert "3 of 3 members healthy" in stack.operation("status").stdout
