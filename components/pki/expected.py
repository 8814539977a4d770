"""Reads from the state which certificates a run keeps, before it registers any of them."""

from collections.abc import Callable
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

import pulumi

from etcd_cluster.components.engine.placeholders import UNKNOWN
from etcd_cluster.components.pki.authority import authority_suffix
from etcd_cluster.components.pki.certificates import HOURS_PER_DAY, CertificateHolder, bundle
from etcd_cluster.components.pki.company import Signatures
from etcd_cluster.components.pki.rotation import begun_phase
from etcd_cluster.components.stack import recorded_keys
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.certificates import Certificates
from etcd_cluster.state.authorities import PLANES, Plane, Rotation
from etcd_cluster.state.recorded import find_resource


@dataclass(frozen=True, kw_only=True)
class ExpectedPki:
    """The keys and certificates after this run. UNKNOWN stands for one that the run creates."""

    configured: Certificates
    state: RecordedState
    rotation: Rotation
    signatures: Signatures
    adopted: Callable[[Plane], pulumi.Output[list[str]]]

    def key(self, name: str) -> pulumi.Output[str]:
        """Return the PEM of the private key resource `name`, or UNKNOWN if it does not exist."""
        key = find_resource(self.state.resources, recorded_keys.KEY, name)
        return pulumi.Output.from_input(key.outputs.get("privateKeyPem", UNKNOWN))

    def trusted(self, plane: Plane) -> pulumi.Output[str]:
        """Return the PEM bundle of peer or client CAs that members will trust after this run."""
        own = [self._ca(plane, number) for number in self.rotation.trust(plane).trusted]
        if not self.rotation.trusts_adopted(plane):
            return pulumi.Output.from_input(bundle(own))
        return self.adopted(plane).apply(lambda adopted: bundle(adopted + own))

    def kept(self, suffix: str, holder: CertificateHolder, plane: Plane) -> str:
        """Return the certificate `suffix`, or UNKNOWN if this run changes it or the trusted CAs."""
        request = self.state.recorded(recorded_keys.REQUEST, f"{suffix}-request").outputs
        leaf = self.state.recorded(recorded_keys.CERTIFICATE, f"{suffix}-certificate").outputs
        subject, lifetime = request.get("subject") or {}, self.configured.leaf
        is_kept = (
            self._keeps_trust
            and leaf.get("caCertPem") == self._ca(plane, self.rotation.trust(plane).signs)
            and leaf.get("validityPeriodHours") == lifetime.validity_days * HOURS_PER_DAY
            and _time_left(leaf["validityEndTime"]) > timedelta(days=lifetime.renew_days)
            and (subject.get("commonName") or None) == holder.common_name
            and set(request.get("dnsNames") or ()) == set(holder.names)
            and set(request.get("ipAddresses") or ()) == set(holder.addresses)
        )
        return str(leaf["certPem"]) if is_kept else UNKNOWN

    def _ca(self, plane: Plane, generation: int) -> str:
        if chain := self.signatures.chains[plane, generation]:
            return chain.certificate
        suffix = f"{authority_suffix(plane, generation)}-certificate"
        recorded = self.state.recorded(recorded_keys.SELF_SIGNED, suffix).outputs
        hours = self.configured.authority.validity_days * HOURS_PER_DAY
        return str(recorded["certPem"]) if recorded.get("validityPeriodHours") == hours else UNKNOWN

    @property
    def _keeps_trust(self) -> bool:
        before = begun_phase(self.state, Rotation(generation=self.rotation.generation))
        return all(
            before.trust(plane) == self.rotation.trust(plane)
            and before.trusts_adopted(plane) == self.rotation.trusts_adopted(plane)
            for plane in PLANES
        )


def _time_left(end: str) -> timedelta:
    return datetime.fromisoformat(end) - datetime.now(UTC)
