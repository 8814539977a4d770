"""Authorities whose certificates a company's own authority signs."""

from pathlib import Path
from typing import Any

import pulumi
import pytest

from etcd_cluster.components.pki import company
from etcd_cluster.components.stack.recorded_keys import REQUEST, SELF_SIGNED
from etcd_cluster.config.parse import parse
from etcd_cluster.state.authorities import PLANES, Rotation, RotationPhases
from etcd_cluster.state.recorded import AUTHORITY
from tests.components.stacks import RELEASE, existing, own_program, recorded_state
from tests.helpers.company_ca import CA, LAST_CA, Holder, root_ca
from tests.helpers.program import PROJECT, Program, run

FIRST, TRUST = Rotation(), Rotation(generation=2, phase="trust")


class Site:
    """The folder and the state of the cluster `c`."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.root = root_ca(folder)
        self.last: dict[str, Any] = {}
        self.state: dict[str, Any] = {}

    def record(self, ending: str, kind: str, **outputs: object) -> None:
        for plane in PLANES:
            self.state[f"urn::c-{plane}-authority-{ending}"] = {"type": kind, "outputs": outputs}

    def write(self, generation: int, text: str) -> None:
        for plane in PLANES:
            (self.folder / f"{plane}-g{generation}.crt").write_text(text)

    def sign(self, generation: int, extensions: str = CA, issuer: Holder | None = None) -> Holder:
        own = (issuer or self.root).issue(f"g{generation}", extensions)
        self.record(f"g{generation}-request", REQUEST, certRequestPem=own.request)
        self.write(generation, own.chain)
        return own

    def start(self, certificate: str, *issuers: str) -> None:
        self.last = {"cluster_id": "c1"}
        self.record("g1", AUTHORITY, certificate=certificate, issuers=issuers)

    def start_self_signed(self) -> None:
        self.start("authority\n")
        self.record("g1-certificate", SELF_SIGNED, certPem="authority\n")

    def config(self, generation: int = 1, **keys: object) -> dict[str, Any]:
        authority = {"generation": generation, "company_folder": str(self.folder), **keys}
        return {"name": "c", "release": RELEASE, "members": existing("m1"), "certificates": {"authority": authority}}

    def read(self, now: Rotation = FIRST, **keys: object) -> company.Signatures:
        spec, phases = parse(self.config(now.generation, **keys)), RotationPhases(completed=now, now=now)
        return company.read_signatures(spec, recorded_state(self.last, self.state), phases)

    def trusted(self, now: Rotation = FIRST, **keys: object) -> set[str | None]:
        return {chain.certificate if chain else None for chain in self.read(now, **keys).chains.values()}

    def run(self, generation: int = 1, program: Path = PROJECT / "__main__.py") -> Program:
        outputs = {
            "pulumi:pulumi:readStackOutputs": {"outputs": self.last},
            "pulumi:pulumi:readStackResourceOutputs": {"outputs": self.state},
        }
        return run(self.config(generation), outputs, program)


@pytest.fixture
def site(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Site:
    monkeypatch.setattr(pulumi.log, "warn", print)
    monkeypatch.setattr(pulumi.runtime, "is_dry_run", lambda: False)
    return Site(tmp_path)


def test_a_new_cluster_waits_for_both_certificates(site: Site) -> None:
    assert site.read().is_awaited
    site.sign(1)
    assert (site.read().is_awaited, site.read().warnings) == (False, ())
    (site.folder / "peer-g1.crt").unlink()
    assert site.read().is_awaited


def test_a_running_cluster_that_has_ignored_the_folder_is_warned_and_keeps_its_authorities(site: Site) -> None:
    site.start_self_signed()
    site.sign(1)
    assert site.trusted() == {None}
    [warning] = site.read().warnings
    assert "certificates.authority.generation 2 &&" in warning
    assert site.read(company_folder=None).warnings == ()


def test_members_keep_the_text_of_an_earlier_release_also_when_the_chain_is_added(site: Site) -> None:
    own = site.sign(1)
    text = f"Signed on Monday\n{own.certificate}"
    site.start(text)
    assert (site.trusted(), site.read().warnings) == ({text}, ())
    site.write(1, text)
    assert site.trusted() == {text}
    [warning] = site.read().warnings
    assert "client-g1.crt has no chain" in warning


def test_a_new_authority_needs_its_chain_and_cannot_lose_it(site: Site) -> None:
    own = site.sign(1)
    site.write(1, own.certificate)
    with pytest.raises(pulumi.RunError, match=r"client-g1\.crt is incomplete"):
        site.read()
    site.start(own.certificate, own.above)
    with pytest.raises(pulumi.RunError, match=r"client-g1\.crt is incomplete"):
        site.read()


def test_lost_files_are_refused_unless_a_rotation_replaces_their_authorities(site: Site) -> None:
    own = site.sign(1)
    site.start(own.certificate, own.above)
    (site.folder / "client-g1.crt").unlink()
    for folder in (str(site.folder), None):
        with pytest.raises(pulumi.RunError, match=r"needs to be the folder with peer-g1\.crt and client-g1\.crt"):
            site.read(company_folder=folder)
    assert site.trusted(TRUST, company_folder=None) == {own.certificate, None}


def test_after_pathlen_0_a_rotation_needs_the_same_root_or_a_revocation(site: Site) -> None:
    own = site.sign(1, LAST_CA)
    site.start(own.certificate, own.above)
    site.sign(2, issuer=root_ca(site.folder, "other"))
    with pytest.raises(pulumi.RunError, match=r"under the same root\.\nIf clients .*\n.*revoke_former now"):
        site.read(TRUST)
    site.read(Rotation(generation=2, phase="trust", revoked=True))
    site.sign(2, LAST_CA)
    site.read(TRUST)


def test_name_constraints_must_allow_the_names_that_every_member_has(site: Site) -> None:
    site.sign(1, f"{CA}\nnameConstraints=permitted;DNS:m1,permitted;IP:192.0.2.0/255.255.255.0")
    with pytest.raises(pulumi.RunError, match=r"client-g1\.crt .* of members: 127\.0\.0\.1, localhost\."):
        site.read()


def test_a_folder_that_cannot_be_used_is_named_without_a_traceback(site: Site) -> None:
    with pytest.raises(pulumi.RunError, match=r"company_folder: .*peer-g2\.csr cannot be written: Not a directory"):
        company.write_request(str(site.root.file / "folder"), "peer", 2, "request")
    site.record("g1-request", REQUEST, certRequestPem="request")
    (site.folder / "peer-g1.crt").mkdir()
    with pytest.raises(pulumi.RunError, match=r"company_folder: .*peer-g1\.crt cannot be read: Is a directory"):
        site.read()


@pytest.mark.slow
def test_members_change_only_after_both_certificates_are_signed_and_never_get_the_root(site: Site) -> None:
    site.start_self_signed()
    own = site.sign(2)
    (site.folder / "client-g2.crt").unlink()
    waiting = site.run(2)
    assert {"c-peer-authority-g2-request", "c-client-authority-g2-request"} <= set(waiting)
    assert "renewal" not in waiting["c-rollout"].inputs["stdin"]["value"]
    assert own.certificate not in waiting["c-m1-install"].shell_input
    site.write(2, own.chain)
    begun = site.run(2)
    assert '"by_company": true' in begun["c-rollout"].inputs["stdin"]["value"]
    installed = begun["c-m1-install"].shell_input
    assert installed.count(f"authority\n{own.certificate}") == 2
    assert site.root.certificate not in installed
    assert "c-peer-authority-g2-certificate" not in begun


@pytest.mark.slow
def test_an_authority_with_pathlen_0_admits_no_client_of_another_cluster(site: Site) -> None:
    other = {"release": RELEASE, "members": {"m2": existing("m1", "m2")["m2"]}, "probe": False}
    program = own_program(
        site.folder,
        f"signed = Cluster('c', probe=False, **{site.config()})",
        f"Cluster('other', **{other}).client_for_both('apiserver', signed)",
    )
    site.sign(1, LAST_CA)
    with pytest.raises(AssertionError, match=r"client-g1\.crt of c has pathlen:0.*again with pathlen:1"):
        site.run(program=program)
    site.sign(1, f"{CA},pathlen:1")
    assert "other-client-authority-g1-apiserver-for-c" in site.run(program=program)


def test_a_root_that_go_cannot_parse_is_refused_unless_the_cluster_already_runs_with_it(site: Site) -> None:
    root = root_ca(site.folder, "old", options="-set_serial -5")
    own = site.sign(1, issuer=root)
    with pytest.raises(pulumi.RunError, match="negative serial number"):
        site.read()
    site.start(own.certificate, root.certificate)
    assert site.trusted() == {own.certificate}
    site.sign(2, issuer=root)
    with pytest.raises(pulumi.RunError, match=r"peer-g2\.crt has .* negative serial number"):
        site.read(TRUST)


def test_a_recorded_issuer_that_go_cannot_parse_is_refused_only_if_members_send_it(site: Site) -> None:
    issuing = site.root.issue("issuing", options="-set_serial -5")
    own = site.sign(1, issuer=issuing)
    site.start(own.certificate, issuing.certificate, site.root.certificate)
    with pytest.raises(pulumi.RunError, match=r"client-g1\.crt has .* negative serial number"):
        site.read()  # the file of the peer CA is read first
