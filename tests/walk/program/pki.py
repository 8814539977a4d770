"""The tls provider of a walk. It names the CAs, and lets certificates become due when the walk says so."""

import re
from dataclasses import replace
from datetime import UTC, datetime, timedelta

from cryptography.hazmat.primitives.serialization import load_pem_public_key

from tests.simulated_pulumi import tls
from tests.simulated_pulumi.providers import Provider
from tests.simulated_pulumi.state import Resource
from tests.simulated_pulumi.values import Properties, plain
from tests.walk.certificates import FIRST_ISSUE, issue_number, name_authority, note_signer
from tests.walk.world import World

LEAF = "tls:index/locallySignedCert:LocallySignedCert"
SOON = timedelta(days=30)  # less than `certificates.leaf.renew`


class PrivateKey(tls.PrivateKey):
    def __init__(self, world: World) -> None:
        self._world = world

    def create(self, new: Resource) -> Properties:
        outputs = super().create(new)
        if authority := re.search(r"-authority-(g\d+)-key$", new.name):
            earlier = self._world.stack.created_keys[new.name]
            self._world.stack.created_keys[new.name] += 1
            name = f"{self._world.stack.number}{authority[1]}{"'" * earlier}"
            name_authority(load_pem_public_key(outputs["publicKeyPem"].encode()), name)
        return outputs


class Certificate(tls.Certificate):
    def __init__(self, world: World) -> None:
        super().__init__(lambda: datetime.now(UTC))
        self._world = world

    def create(self, new: Resource) -> Properties:
        start = FIRST_ISSUE + timedelta(seconds=_wanted_number(new, self._world) or 0)
        outputs = tls.Certificate(lambda: start).create(new)
        if new.type == LEAF:
            note_signer(outputs["certPem"], plain(new.inputs["caCertPem"]))
        return outputs


def tls_providers(world: World) -> dict[str, Provider]:
    own = {tls.PrivateKey: PrivateKey(world), tls.Certificate: Certificate(world)}
    return {kind: own.get(type(provider), provider) for kind, provider in tls.tls_providers().items()}


def let_time_pass(world: World) -> None:
    """Make the certificates due whose number the configuration has changed, as if they were issued long ago."""

    def is_old(resource: Resource) -> bool:
        if resource.type != LEAF or datetime.fromisoformat(resource.outputs["validityEndTime"]) <= end:
            return False
        return _wanted_number(resource, world) not in {None, issue_number(plain(resource.outputs["certPem"]))}

    end, stack = datetime.now(UTC) + SOON, world.stack.pulumi
    if old := {*filter(is_old, stack.resources)}:
        due = {"validityEndTime": end.isoformat()}
        stack.resources = tuple(
            replace(one, outputs=one.outputs | due) if one in old else one for one in stack.resources
        )


def _wanted_number(certificate: Resource, world: World) -> int | None:
    """Return the issue number for a certificate of a member or a client, and None for any other."""
    if not certificate.name.startswith("c-") or "-authority-" in certificate.name:
        return None
    return world.configuration.renewals if "-credentials-" in certificate.name else world.configuration.leaf
