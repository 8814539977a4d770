"""Refusals of a rotation of the CAs, and of the answers of a company's CA."""

from collections.abc import Iterator
from pathlib import Path

from cryptography import x509
from cryptography.x509.name import _ASN1Type

from tests.walk.commands import UP, command
from tests.walk.histories import cluster, configure, killed_when
from tests.walk.program import company
from tests.walk.program.company import root_certificate, sign_requests
from tests.walk.refusals.case import User, case, new_stack, run
from tests.walk.refusals.own_programs import BOTH
from tests.walk.world import World

ANSWER = "client-g1.crt"


def sign_again(user: User, world: World, encoding: _ASN1Type) -> None:
    """Replace the company's answer for the client CA with one whose subject has this encoding."""
    issue = company._certificate

    def encoded(subject: x509.Name, key: object) -> str:
        return issue(x509.Name([x509.NameAttribute(one.oid, one.value, encoding) for one in subject]), key)

    del world.company_files[ANSWER]
    with user.patch.context() as patch:
        patch.setattr(company, "_certificate", encoded)
        sign_requests(world)


@case("pki/rotation.py:_phase_of_run", says="generation 1 is being replaced")
def start_a_rotation_during_another_one(user: User) -> Iterator[World]:
    world = cluster(1)
    configure(world, generation=2)
    run(world, *UP)
    configure(world, generation=3)
    yield world
    user.lead_out()


@case("pki/rotation.py:_refuse_loss_of_authorities", says="no run has recorded their generation yet")
def rotate_after_an_interrupted_first_run(user: User) -> Iterator[World]:
    world = killed_when(lambda now: now.stack.cluster_id, new_stack())
    configure(world, generation=2)
    yield world
    user.lead_out()


@case("pki/rotation.py:check_revocation", says="revokes nothing")
def revoke_without_a_new_generation(user: User) -> Iterator[World]:
    world = cluster(1)
    configure(world, revoke=True)
    yield world
    user.lead_out()


@case("pki/pki.py:request_first_signatures", says="need certificates from your company", is_late=True)
def create_a_cluster_with_a_company_ca(_: User) -> Iterator[World]:
    world = new_stack(company=True)
    yield world
    sign_requests(world)


@case("pki/company.py:_folder_error", says="configure another one", is_late=True)
def configure_a_company_folder_that_cannot_be_created(user: User) -> Iterator[World]:
    world = new_stack(company=True)
    Path("file").touch()
    user.set("certificates.authority.company_folder", "file/company")
    yield world
    user.edits.clear()
    assert "need certificates from your company" in command(world, *UP).message
    sign_requests(world)


@case("pki/company.py:_chain", says="have their requests signed again")
def lose_the_company_folder(_: User) -> Iterator[World]:
    world = cluster(1, company=True)
    world.company_files = {}
    yield world
    sign_requests(world)


@case(says="Restore the previous `certificates.authority.company_folder`")
def remove_the_company_folder_from_the_configuration(user: User) -> Iterator[World]:
    world = cluster(1, company=True)
    configure(world, company=False)
    yield world
    user.lead_out()


@case("pki/company_answer.py:_read_certificates", says="Write the signed certificate and its chain into this file")
def damage_an_answer(_: User) -> Iterator[World]:
    world = cluster(1, company=True)
    chain = world.company_files[ANSWER]
    world.company_files[ANSWER] = chain[:200]
    yield world
    world.company_files[ANSWER] = chain


@case("pki/company_answer.py:checked_chain", says="Add the certificates of your company's CAs, up to the root")
def omit_the_root_from_an_answer(_: User) -> Iterator[World]:
    world = cluster(1, company=True)
    world.company_files[ANSWER] = world.company_files[ANSWER].removesuffix(root_certificate())
    yield world
    world.company_files[ANSWER] += root_certificate()


@case("pki/pki.py:client_for_both", says="Have the request signed again with its subject unchanged")
def share_a_client_whose_ca_has_a_reencoded_subject(user: User) -> Iterator[World]:
    world = cluster(1, company=True, in_program=True, has_neighbour=True)
    sign_again(user, world, _ASN1Type.UTF8String)
    run(world, *UP)
    world.checks_previews = True
    user.write_program(*BOTH, "c.client_for_both('app', d)")
    yield world
    sign_again(user, world, _ASN1Type.PrintableString)


@case("pki/company.py:read_signatures", says="have generation 2 signed under the same root")
def leave_a_company_ca_that_forbids_cross_certificates(user: User) -> Iterator[World]:
    world = cluster(1, company=True)
    del world.company_files[ANSWER]
    last_ca = x509.BasicConstraints(ca=True, path_length=0)
    with user.patch.context() as patch:
        patch.setattr(x509, "BasicConstraints", lambda **_: last_ca)
        sign_requests(world)
    run(world, *UP)
    configure(world, company=False, generation=2)
    yield world
    configure(world, company=True)
    run(world, *UP)
    sign_requests(world)
    run(world, *UP)
    assert world.stack.completed.generation == 2
