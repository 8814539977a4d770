"""Keys that version 0.2.0 kept when `revoke_former` was its first run on a stack of version 0.1.0."""

from datetime import timedelta
from typing import Any

import pulumi
import pytest
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from etcd_cluster.components.engine import stack_state
from etcd_cluster.components.pki import kept_keys
from etcd_cluster.components.pki.authority import authority_name
from etcd_cluster.components.stack import recorded_keys
from etcd_cluster.stack import export
from etcd_cluster.state.authorities import Rotation
from tests.components.stacks import recorded_state
from tests.helpers.forged import stranger

LEAF = "urn::etcd:pki:Pki$etcd:pki:Leaf$"
RENEWED, EARLIER, SAME_RUN = "2027-03-01T10:00:00.123456789Z", "2027-02-01T10:00:00Z", "2027-03-01T09:59:58Z"
DONE = Rotation(generation=2)


class State:
    """A stack with the authorities of generation 2, and the warnings that the program prints about it."""

    def __init__(self) -> None:
        self.resources: dict[str, Any] = {}
        self.exported = [{"urn": "urn::etcd:pki:Authority$key::c-client-authority-g2-key", "created": RENEWED}]
        self.warnings: list[str] = []

    def add_key(self, name: str, created: str, *, signed_by: int | None = 2) -> None:
        key = ec.generate_private_key(ec.SECP256R1())
        public = key.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo).decode()
        self.resources[f"{LEAF}key::{name}"] = {"type": recorded_keys.KEY, "outputs": {"publicKeyPem": public}}
        self.exported.append({"urn": f"{LEAF}key::{name}", "created": created})
        if signed_by:
            certificate = stranger(authority_name("c", "client", signed_by)).sign(key, ["192.0.2.1"], timedelta(days=1))
            outputs = {"certPem": certificate.public_bytes(Encoding.PEM).decode()}
            self.resources[f"{LEAF}certificate::{name}"] = {"type": recorded_keys.CERTIFICATE, "outputs": outputs}


@pytest.fixture
def state(monkeypatch: pytest.MonkeyPatch) -> State:
    made = State()
    monkeypatch.setattr(stack_state, "own_name", lambda: "organization/project/stack")
    monkeypatch.setattr(export, "export_stack", lambda *_, **__: {"deployment": {"resources": made.exported}})
    monkeypatch.setattr(pulumi.log, "warn", made.warnings.append)
    return made


def test_only_keys_that_are_older_than_the_authority_of_their_certificate_are_named(state: State) -> None:
    state.add_key("c-client-admin-key", EARLIER)
    state.add_key("c-client-replaced-key", SAME_RUN)
    state.add_key("c-client-waiting-key", EARLIER, signed_by=1)
    state.add_key("c-client-failed-key", EARLIER, signed_by=None)  # a run that replaced it failed before it deleted it
    state.add_key("c-client-failed-key-g2", RENEWED)
    assert kept_keys.warn_of_kept_keys(recorded_state(resources=state.resources), DONE) == {"2": ["client-admin"]}
    [warning] = state.warnings
    assert (
        "instead of replacing them: client-admin. If one of them was stolen, it still gives access to etcd" in warning
    )


@pytest.mark.parametrize(
    ("rotation", "fix"),
    [
        (Rotation(generation=2, phase="sign", revoked=True), "If the current rotation is done, in the project"),
        (DONE, "generation 3 &&\n  pulumi config set --path etcd-cluster:certificates.authority.revoke_former now"),
        (Rotation(generation=3, phase="check"), "Run 'pulumi up' until this rotation is done"),
        (Rotation(generation=3, phase="trust", revoked=True), ""),
        (Rotation(generation=3), ""),
    ],
)
def test_the_warning_stays_until_members_refuse_that_generation(state: State, rotation: Rotation, fix: str) -> None:
    state.resources["urn::c-pki"] = {"type": recorded_keys.PKI, "outputs": {kept_keys.OUTPUT: {"2": ["client-admin"]}}}
    assert kept_keys.warn_of_kept_keys(recorded_state(resources=state.resources), rotation) == (
        {"2": ["client-admin"]} if fix else {}
    )
    assert [fix in warning for warning in state.warnings] == ([True] if fix else [])
