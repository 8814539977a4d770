"""A limit or a removal of a client holds, or the run is refused."""

from dataclasses import asdict
from typing import Any

import pulumi
import pytest

from etcd_cluster.components.clients.enforcement import refuse_unenforced_access
from etcd_cluster.components.pki.removed_clients import record_removed_clients
from etcd_cluster.config.parse import parse
from etcd_cluster.stack.defaults import with_defaults
from etcd_cluster.state.authorities import Rotation
from etcd_cluster.state.recorded import LastRun
from tests.components.stacks import RELEASE, existing, recorded_state

CONFIG = {"name": "c", "release": RELEASE, "members": existing("m1"), "certificates": {"clients": []}}
NEW = LastRun()
EXISTING = LastRun(cluster_id="c1", client_copies={"admin": {"1": ""}, "app": {"1": ""}})
LIMITED = {"app": {"access": {"write": ["/app/"]}}}
FIRST_CAS = Rotation()


def run_with(last: LastRun, clients: dict[str, Any], phase: Rotation = FIRST_CAS, **keys: Any) -> LastRun:
    """Return what a run records about its clients, unless it is refused."""
    spec = with_defaults(parse(CONFIG | {"clients": clients} | keys), last, ())
    refuse_unenforced_access(spec, last, phase)
    state = recorded_state(asdict(last))
    record_removed_clients(spec, state, phase)
    copies = {name: {str(phase.generation): ""} for name in spec.certificates.client_names}
    return LastRun(cluster_id="c1", safe_defaults=spec.has_safe_defaults, client_copies=copies, **state.outputs)


@pytest.mark.parametrize(
    ("clients", "problem"),
    [(LIMITED, "app would not be limited"), ({}, "the removed client app would keep access to all keys")],
)
def test_a_cluster_without_authentication_needs_the_key_to_limit_or_remove_a_client(
    clients: dict[str, Any], problem: str
) -> None:
    with pytest.raises(pulumi.RunError, match=f"(?s){problem}.*authentication true.*authentication false"):
        run_with(EXISTING, clients)
    for choice in (True, False):
        run_with(EXISTING, clients, authentication=choice)
    run_with(run_with(NEW, {"app": {}}), clients)


def test_an_adopted_cluster_does_not_get_authentication_for_a_limit() -> None:
    with pytest.raises(pulumi.RunError, match=r"(?s)app would not be limited.*after the phase 'sign'"):
        run_with(NEW, LIMITED, adopt="cdf818194e3a8c32")


def test_a_cluster_without_authentication_can_add_a_client_and_remove_one_with_a_revocation() -> None:
    run_with(EXISTING, {"app": {"access": "all"}, "other": {}})
    run_with(EXISTING, {}, Rotation(generation=2, phase="trust", revoked=True))


def test_the_name_of_a_removed_client_is_free_only_after_a_rotation() -> None:
    last = NEW
    for client in ("stolen", "new", "new"):
        last = run_with(last, {client: {}})
    assert last.removed_clients == {"stolen": {"1": ""}}
    for phase in (FIRST_CAS, Rotation(generation=2, phase="sign")):
        with pytest.raises(pulumi.RunError, match=r"(?s)a removed client had this name: stolen.*another name.*gener"):
            run_with(last, {"stolen": {}}, phase)
    assert not run_with(last, {"stolen": {}}, Rotation(generation=2)).removed_clients


@pytest.mark.parametrize("name", ["root", "m1", "m1-tools"])
def test_the_default_refuses_a_client_with_a_name_that_members_use(name: str) -> None:
    with pytest.raises(pulumi.RunError, match=f"the name of the client {name} is"):
        run_with(NEW, {name: {}})
    run_with(NEW, {name: {}}, authentication=False)


def test_a_limit_on_kubernetes_needs_a_cluster_that_compacts_by_itself() -> None:
    limited = {"app": {}, "apiserver": {"access": {"write": ["/registry/"]}}}
    with pytest.raises(pulumi.RunError, match=r"(?s)API servers cannot compact.*access all.*retention 8h"):
        run_with(EXISTING, limited, authentication=True)
    run_with(EXISTING, limited, authentication=False)
    run_with(EXISTING, limited | {"apiserver": {"access": "all"}}, authentication=True)
    compaction = {"auto_compaction": {"mode": "periodic", "retention": "8h"}}
    run_with(EXISTING, limited, authentication=True, settings=compaction)
    run_with(NEW, limited, authentication=True)
