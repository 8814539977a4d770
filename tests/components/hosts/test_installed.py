"""The triggers that run the preflight, the upload and `install` again on a host that has lost files."""

import asyncio
import json

import pulumi
import pytest

from etcd_cluster.common.copies import copy_with
from etcd_cluster.components.hosts import installed
from etcd_cluster.components.remote.host import SshTarget
from etcd_cluster.components.remote.shell_input import shell_input
from etcd_cluster.config.parse import parse
from etcd_cluster.state.inventory import Inventory
from etcd_cluster.state.recorded import LOCAL_COMMAND
from tests.components import stacks

HOST = SshTarget(
    name="m1",
    address="192.0.2.1",
    user="root",
    host_key="key",
    private_key=None,
    identity="machine",
    data_identity="machine",
)
RELEASE, SETTINGS = "/opt/etcd/releases/3.6.16-0c5e1f2a", "/opt/etcd/settings/00000000000000aa"
CREDENTIALS = "/opt/etcd/credentials/00000000000000bb"
COMMAND = f"bash -s -- '' '' {RELEASE} \"$HOME\"/upload '' {SETTINGS} '==> etcd.yml 0644\n' /opt/etcd/credentials"
SCRIPT, DATA = "script >/opt/etcd/installed", "\n00000000000000bb\n==> peer.crt 0644\n"
STDIN = shell_input(SCRIPT, DATA)
COMPLETE = Inventory(
    directories=frozenset({RELEASE, SETTINGS, CREDENTIALS}),
    missing_files=(),
    has_list=True,
    has_user=True,
    has_member=True,
    token="c-own-1",
    unmounted="",
    login_shell="/bin/bash",
)
EMPTY = {"directories": frozenset(), "has_list": False, "has_user": False, "has_member": False}
SAME, AGAIN = "machine", "machine (repeated 1)"


def recorded(trigger: str = SAME, *, stdin: str = STDIN, probe: bool = True) -> installed.HostInstallation:
    outputs = {"triggers": [trigger], "create": COMMAND, "stdin": stdin, "remotePath": "upload"}
    resources = dict.fromkeys(("c-m1-preflight", "c-m1-upload", "c-m1-install"), outputs)
    return installed.HostInstallation("c-m1", HOST, resources, probe=probe)


@pytest.fixture
def host_has(monkeypatch: pytest.MonkeyPatch):
    def change(**fields: object) -> None:
        async def inventory(*_: object) -> Inventory:
            return copy_with(COMPLETE, **fields)

        monkeypatch.setattr(installed, "read_inventory", inventory)

    return change


def triggers(of: installed.HostInstallation) -> list[str]:
    """Of the preflight, the upload and `install`."""

    async def known() -> list[str]:
        upload = of.upload_trigger("c-m1-upload", "3.6.16-0c5e1f2a", "upload")
        return await pulumi.Output.all(of.preflight_trigger(), upload, of.install_trigger()).future()

    return asyncio.run(known())


@pytest.mark.parametrize(
    ("lost", "expected"),
    [
        ({}, [SAME, SAME, SAME]),
        (EMPTY, [AGAIN, AGAIN, AGAIN]),
        ({"directories": {SETTINGS, CREDENTIALS}}, [SAME, AGAIN, AGAIN]),
        ({"directories": {RELEASE, CREDENTIALS}}, [SAME, SAME, AGAIN]),
        ({"directories": {RELEASE, SETTINGS}}, [SAME, SAME, AGAIN]),
        ({"missing_files": ("/etc/systemd/system/etcd-backup.timer",)}, [SAME, SAME, AGAIN]),
        ({"has_list": False}, [SAME, SAME, AGAIN]),
        ({"has_user": False}, [SAME, SAME, AGAIN]),
        (EMPTY | {"unmounted": "/opt"}, [SAME, SAME, SAME]),
    ],
)
def test_only_what_brings_the_lost_files_runs_again(host_has, lost: dict[str, object], expected: list[str]) -> None:
    host_has(**lost)
    assert triggers(recorded()) == expected


def test_the_run_after_a_repair_shows_no_difference_and_a_second_loss_is_repaired_too(host_has) -> None:
    host_has()
    assert triggers(recorded(AGAIN)) == triggers(recorded(AGAIN, probe=False)) == [AGAIN] * 3
    host_has(**EMPTY)
    assert triggers(recorded(AGAIN)) == ["machine (repeated 2)"] * 3


@pytest.mark.parametrize(("trigger", "expected"), [(SAME, STDIN), (AGAIN, ""), (pulumi.UNKNOWN, "")])
def test_an_installation_that_is_repeated_gets_the_current_script(trigger: object, expected: str) -> None:
    async def reusable() -> str:
        return await recorded().reusable_input(pulumi.Output.from_input(trigger)).future()

    assert asyncio.run(reusable()) == expected


def test_a_host_of_an_earlier_release_needs_no_list_of_its_files(host_has) -> None:
    host_has(has_list=False)
    assert triggers(recorded(stdin=f"script\n{DATA}")) == [SAME] * 3


def test_lost_files_are_found_if_the_recorded_script_is_not_compressed(host_has) -> None:
    for lost in ({"has_list": False}, {"directories": {RELEASE, SETTINGS}}):
        host_has(**lost)
        assert triggers(recorded(stdin=f"{SCRIPT}\n{DATA}")) == [SAME, SAME, AGAIN]


def test_no_host_is_checked_for_another_machine_or_without_probe(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delattr(installed, "read_inventory")
    assert triggers(recorded("previous machine (repeated 3)")) == triggers(recorded(probe=False)) == [SAME] * 3


def test_nothing_is_installed_through_a_login_shell_that_has_become_tcsh(host_has) -> None:
    host_has(login_shell="/usr/bin/tcsh")
    with pytest.raises(pulumi.RunError, match=r"(?s)m1: the login shell of root is /usr/bin/tcsh.*usermod --shell"):
        asyncio.run(recorded(probe=False).refuse_csh(None))


def test_the_check_of_ownership_uses_the_look_for_lost_files_but_starts_none(host_has) -> None:
    async def answers(host: installed.HostInstallation) -> list[bool]:
        before_the_look = await host.is_known_as_own("c-own")
        await host.install_trigger().future()
        return [before_the_look, await host.is_known_as_own("c-own"), await host.is_known_as_own("c-other")]

    host_has()
    assert asyncio.run(answers(recorded())) == [False, True, False]


def test_lost_stores_are_found_in_the_first_line_of_the_script() -> None:
    script = f"set -- '' {RELEASE} {SETTINGS}\nls /opt/etcd/releases/other\n{DATA}"
    lost = copy_with(COMPLETE, directories=frozenset({RELEASE, CREDENTIALS}))
    assert lost.missing("bash -s", script) == (SETTINGS,)


@pytest.mark.parametrize("foreign", ["kubeadm-install", "c-m1-kubelet-install"])
def test_a_command_of_the_user_is_not_read_as_an_installation(foreign: str) -> None:
    inputs = {foreign: "echo no JSON", "c-m1-install": json.dumps({"shell_input": STDIN})}
    resources = {f"urn::{name}": {"type": LOCAL_COMMAND, "outputs": {"stdin": text}} for name, text in inputs.items()}
    state = stacks.recorded_state(resources=resources)
    spec = parse({"name": "c", "release": stacks.RELEASE, "members": stacks.existing("m1")})
    assert installed.installations(spec, {"m1": HOST}, state)["m1"].recorded_input == STDIN
