"""A client that gets the name of a removed one gives its permissions to that client's private key too."""

from dataclasses import asdict

import pytest

from etcd_cluster.components.pki.removed_clients import record_removed_clients
from etcd_cluster.config.parse import parse
from etcd_cluster.state.authorities import Rotation
from etcd_cluster.state.recorded import LastRun
from tests.components.stacks import RELEASE, existing, recorded_state


def run_with(client: str, last: LastRun, phase: Rotation) -> LastRun:
    keys = {"authentication": True, "certificates": {"clients": []}, "clients": {client: {"access": "all"}}}
    recorded = recorded_state(asdict(last))
    record_removed_clients(parse({"name": "c", "release": RELEASE, "members": existing("m1"), **keys}), recorded, phase)
    return LastRun(client_copies={client: {str(phase.generation): ""}}, **recorded.outputs)


@pytest.mark.parametrize(("generation", "warnings"), [(1, 1), (2, 0)])
def test_a_return_to_a_name_is_a_warning_until_a_rotation(
    generation: int, warnings: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    warned: list[str] = []
    monkeypatch.setattr("pulumi.log.warn", warned.append)
    last = LastRun()
    for client in ("stolen", "new", "new"):
        last = run_with(client, last, Rotation())
    assert (last.removed_clients, warned) == ({"stolen": {"1": ""}}, [])
    run_with("stolen", last, Rotation(generation=generation))
    assert sum("an earlier client had this name: stolen" in text for text in warned) == warnings
