"""Creates the CAs and the client certificates of a cluster."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import Any

import pulumi

from etcd_cluster.advice.actions import UP, generation_action
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.components.common import output_formats as outputs
from etcd_cluster.components.common.base_component import Component
from etcd_cluster.components.common.private_files import cluster_folders
from etcd_cluster.components.engine import messages
from etcd_cluster.components.engine.sdk import wait_for
from etcd_cluster.components.pki import company, cross_signing, kept_keys, revocations
from etcd_cluster.components.pki.authority import Authority
from etcd_cluster.components.pki.certificates import (
    Issuer,
    Issuers,
    KeyPair,
    Leaf,
    bundle,
    client_holder,
)
from etcd_cluster.components.pki.company_chain import REENCODED, UNSIGNED, served_chain
from etcd_cluster.components.stack.recorded_keys import PKI
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.config.certificates import ADMIN, Certificates
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.state.authorities import PLANES, Plane, Rotation, RotationPhases
from etcd_cluster.state.client_hosts.texts import CA, CERTIFICATE, KEY, PASSWORD


class Pki(Component):
    """The peer CA, the client CA, and a key pair for each client.

    During a rotation, there are two generations of each CA.
    """

    rotation: Rotation  # the phase of this run
    issuers: Issuers
    ca_certificate: pulumi.Output[str]  # what clients trust
    # The company's CA certificates in the client files. Other clusters can share them.
    shared_authorities: list[str]
    clients: dict[str, KeyPair]
    passwords: Mapping[str, pulumi.Output[str]]  # of the clients of the gateway
    # The client files that are written locally. `client_for_both` extends those of its client.
    copied_files: dict[str, dict[str, pulumi.Output[str]]]
    # The expiry times of the CAs and client certificates, plus `phase` during a rotation.
    not_after: dict[str, pulumi.Output[str]]

    def __init__(
        self,
        spec: ClusterSpec,
        phases: RotationPhases,
        state: RecordedState,
        *,
        signatures: company.Signatures,
        adopted: Callable[[Plane], pulumi.Output[list[str]]],
        passwords: Mapping[str, pulumi.Output[str]],
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        super().__init__(PKI, f"{spec.name}-pki", opts)
        self.rotation = phases.now
        self.signatures = signatures
        self._spec = spec
        self._adopted = adopted  # the original CAs of an adopted cluster
        self.passwords = passwords
        self._completed = phases.completed
        self._state = state
        kept = kept_keys.warn_of_kept_keys(state, self.rotation)
        self._authorities = {plane: self._create_generations(plane) for plane in PLANES}
        self.issuers = Issuers(peer=self._issuer("peer"), client=self._issuer("client"))
        self.shared_authorities = company_certificates(signatures, self.rotation)
        trusted = pulumi.Output.all(self.issuers.client.trusted, *self.shared_authorities)
        self.ca_certificate = trusted.apply(bundle)
        self.clients = {name: self._create_client(name) for name in spec.certificates.client_names}
        self.copied_files = self.client_files
        self.not_after = self._expiries()
        configured = spec.certificates.authority
        if configured.company_folder and configured.generation > self.rotation.generation:
            _write_requests(spec, self)
        self._register_progress(kept)

    @property
    def client_files(self) -> dict[str, dict[str, pulumi.Output[str]]]:
        """The contents of each client's files, by client name and file name."""
        files = {
            name: {CA: self.ca_certificate, CERTIFICATE: pair.certificate, KEY: pair.key}
            for name, pair in self.clients.items()
        }
        for name, password in self.passwords.items():
            files[name][PASSWORD] = password
        return files

    def control_plane(self, spec: ClusterSpec, files: Path) -> pulumi.Output[dict[str, str]]:
        """Describe each file and setting that Kubernetes control plane nodes need, by location."""
        if spec.kubernetes_client == ADMIN and len(self.clients) > 1:
            return pulumi.Output.from_input({})  # the stack's clients are not Kubernetes
        trusted = self.rotation.trust("client").trusted
        return self.clients[spec.kubernetes_client].not_after.apply(
            lambda end: outputs.control_plane(spec.etcd_members, files, end, trusted)
        )

    def client_for_both(self, client: str, other: Pki) -> dict[str, pulumi.Output[str]]:
        """Return credentials that let `client` use both this cluster and the one of `other`.

        The other CA signs this one, and the client sends that cross-certificate after its own. No
        member of either cluster has to change.
        """
        other._require_cross_signing()
        signer = self._authorities["client"][self.issuers.client.generation]
        if signer.chain and signer.chain.is_reencoded:
            raise messages.run_error(
                f"client_for_both: {other._spec.name} cannot sign the client CA of "
                f"{self._spec.name}, because {REENCODED}. "
                "Have the request signed again with its subject unchanged"
            )
        lifetime = other._spec.certificates.leaf
        purpose = cross_signing.purpose(client, other._spec.name)
        cross = signer.cross_certificate(other.issuers.client.signs, lifetime, purpose)
        trusted = pulumi.Output.all(self.ca_certificate, other.ca_certificate)
        self.shared_authorities += other.shared_authorities
        pair = self.clients[client]
        copied = self.copied_files[client]
        for file, more in {CA: other.ca_certificate, CERTIFICATE: cross}.items():
            copied[file] = pulumi.Output.all(copied[file], more).apply(bundle)
        self._watch_rotations(client, other)
        return {
            "ca_certificate": trusted.apply(bundle),
            "certificate": pulumi.Output.all(pair.certificate, cross).apply(bundle),
            "key": pair.key,
        }

    def _require_cross_signing(self) -> None:
        """Raise RunError if the current or next client CA is not allowed to sign another CA."""
        for generation, authority in self._authorities["client"].items():
            if generation >= self.issuers.client.generation and not authority.may_cross_sign:
                raise messages.run_error(
                    f"client_for_both: client-g{generation}.crt of {self._spec.name} has "
                    "pathlen:0, so it cannot sign the CA of another cluster. "
                    "Have its request signed again with pathlen:1. "
                    "Or give the client the files of each cluster, if it can use two sets"
                )

    def _watch_rotations(self, client: str, other: Pki) -> None:
        """Warn about the manual steps that a CA rotation in either cluster requires."""
        names = own_name, other_name = self._spec.name, other._spec.name
        phases = RotationPhases(completed=other._completed, now=other.rotation)
        signatures = cross_signing.recorded_signatures(self._state, client, other_name)
        previous = cross_signing.previous_signatures(signatures, self.rotation, phases)
        cross_signing.note_signatures(
            f"{own_name}-{cross_signing.purpose(client, other_name)}", previous, self.child()
        )
        rotations = self.rotation, other.rotation
        if warning := cross_signing.previous_keys_warning(previous, names, *rotations):
            messages.warn(warning)
        if other.rotation.has_new_client_files:
            messages.warn(
                f"client_for_both: {client} of {own_name} needs new files for {other_name}. "
                f"Copy them from {cluster_folders(self._spec).clients / client}, "
                f"then restart the client ({outputs.ROTATION_PAGE})"
            )

    def _create_generations(self, plane: Plane) -> dict[int, Authority]:
        return {
            number: Authority(self._spec, plane, number, chain, self.child())
            for (its_plane, number), chain in self.signatures.chains.items()
            if its_plane == plane
        }

    def _issuer(self, plane: Plane) -> Issuer:
        trust = self.rotation.trust(plane)
        authorities = self._authorities[plane]
        signer = authorities[trust.signs].issuer
        successor = self.rotation.generation
        if self.rotation.phase == "done":
            successor += 1
        _warn_when_due(plane, signer.not_after, successor, self._spec.certificates)
        trusted = [authorities[generation].issuer.certificate for generation in trust.trusted]
        # This stack's CA comes last, which the `check` phase relies on.
        adopted: pulumi.Input[list[str]] = []
        if self.rotation.trusts_adopted(plane):
            adopted = self._adopted(plane)
        return Issuer(
            signs=signer,
            generation=trust.signs,
            has_signed=self._completed.trust(plane).signs == trust.signs,
            trusted=pulumi.Output.all(adopted, trusted).apply(
                lambda lists: bundle(lists[0] + lists[1])
            ),
            chain=self._client_chain() if plane == "client" else (),
        )

    def _client_chain(self) -> Sequence[pulumi.Input[str]]:
        """Return the intermediate CAs that members send, with a rotation's cross-certificate."""
        trust = self.rotation.trust("client")
        authorities = self._authorities["client"]
        signer = authorities[trust.signs]
        previous = authorities[trust.trusted[0]]
        if previous is signer or not previous.may_cross_sign:
            return served_chain(signer.chain)
        cross = signer.cross_certificate(previous.issuer, self._spec.certificates.leaf)
        return served_chain(signer.chain, previous.chain, cross)

    def _create_client(self, name: str) -> KeyPair:
        leaf = Leaf(
            f"{self._spec.name}-client-{name}",
            client_holder(name, uses_gateway=name in self.passwords),
            issuer=self.issuers.client,
            lifetime=self._spec.certificates.leaf,
            opts=self.child(),
        )
        return replace(leaf.pair, password=self.passwords.get(name))

    def _expiries(self) -> dict[str, pulumi.Output[str]]:
        expiries = {f"client-{name}": pair.not_after for name, pair in self.clients.items()}
        for plane in PLANES:
            signs = self.rotation.trust(plane).signs
            for generation, authority in self._authorities[plane].items():
                suffix = "" if generation == signs else f"-g{generation}"
                expiries[f"{plane}-authority{suffix}"] = authority.issuer.not_after
        if self.rotation.phase != "done":
            expiries["phase"] = pulumi.Output.from_input(str(self.rotation))
        return expiries

    def _register_progress(self, kept: dict[str, list[str]]) -> None:
        """Record the CA rotation phase before any member changes, so the next run knows of it."""
        progress: dict[str, Any] = {}
        if self.rotation.phase != "done" or self.rotation.revoked:
            progress["renewal"] = self.rotation.model_dump(mode="json")
        recorded = revocations.revoked_before(self._state)
        if revoked := revocations.with_revocation(recorded, self.rotation):
            progress[revocations.OUTPUT] = revoked
        if kept:
            progress[kept_keys.OUTPUT] = kept
        self.record(progress)


def company_certificates(signatures: company.Signatures, rotation: Rotation) -> list[str]:
    """Return the company CAs that issued the client CAs. OpenSSL needs a chain up to a root.

    Clients get these certificates in their ca.crt.

    CRITICAL: members must not trust the company CAs. etcd takes the common name of any verified
    certificate as the user, so any company certificate named root would grant administrator access.
    """
    chains = [signatures.chains["client", number] for number in rotation.trust("client").trusted]
    issuers = [issuer for chain in chains if chain for issuer in chain.issuers]
    return list(dict.fromkeys(issuers))


def request_first_signatures(spec: ClusterSpec, opts: pulumi.ResourceOptions) -> None:
    """Write a new cluster's CA signing requests and raise RunError. In a preview, only warn.

    The error stops `pulumi up` until the user's company CA has signed the requests: Pulumi then
    deletes nothing, and creates nothing that needs the cluster. A preview continues, so that it can
    find problems with the hosts in the meantime.
    """
    instructions = company.signing_instructions(spec, is_new=True)
    if pulumi.runtime.is_dry_run():
        messages.warn(instructions)
        return
    wait_for(_write_requests(spec, Component(PKI, f"{spec.name}-pki", opts)))
    raise messages.run_error(instructions)


def _write_requests(spec: ClusterSpec, pki: Component) -> pulumi.Output[None]:
    """Create the CA keys of the configured generation, and write their signing requests."""
    folder = spec.certificates.authority.company_folder or ""
    generation = spec.certificates.authority.generation
    written: list[pulumi.Output[None]] = []
    for plane in PLANES:
        request = Authority(spec, plane, generation, UNSIGNED, pki.child()).request
        written.append(request.apply(partial(company.write_request, folder, plane, generation)))
    return pulumi.Output.all(*written).apply(lambda _: None)


def _warn_when_due(
    plane: Plane, not_after: pulumi.Output[str], successor: int, certificates: Certificates
) -> None:
    """Warn if a CA is due for renewal. Its expiry stops the cluster, and rotation is manual."""

    def warn(end: str | None) -> None:
        if end is None:
            return  # with --target, Pulumi can skip a new CA
        time_left = datetime.fromisoformat(end) - datetime.now(UTC)
        if time_left < certificates.authority.renew:
            is_outlived = time_left < certificates.leaf.validity
            messages.warn(expiry_warning(plane, end, successor, outlived=is_outlived))

    _: pulumi.Output[None] = not_after.apply(warn)


def expiry_warning(plane: Plane, end: str, successor: int, *, outlived: bool) -> str:
    """Return the warning that a CA expires soon.

    `outlived` means that certificates signed now would expire after the CA.
    """
    warning = f"the {plane} CA expires on {end}, and members and clients accept no other CA. "
    if outlived:
        warning += (
            "Certificates that it signs from now on also stop working on this date, "
            "regardless of their own expiry date. "
        )
    rotate = generation_action(successor)
    note = f"This replaces both CAs while the cluster runs ({outputs.ROTATION_PAGE})."
    return problem_with_fix(warning.rstrip(), [fix_option(rotate, UP, note=note)])
