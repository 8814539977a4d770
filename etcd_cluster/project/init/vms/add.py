"""`init --add URI`: prints the configuration for one more VM per hypervisor. It writes no files."""

from collections.abc import Sequence
from ipaddress import ip_address, ip_network
from itertools import count

from etcd_cluster.advice.errors import InvalidInputError
from etcd_cluster.common.command import Answer
from etcd_cluster.common.invocation import manual_page
from etcd_cluster.config.hosts import HypervisorSpec
from etcd_cluster.config.namespace import NAMESPACE
from etcd_cluster.project.init.existing_stack import ExistingStack, project_addresses, read_stack
from etcd_cluster.project.init.members import Keys
from etcd_cluster.project.init.request import InitRequest
from etcd_cluster.project.init.stack_file import members_text
from etcd_cluster.project.init.terminal import tell
from etcd_cluster.project.init.vms import addresses, hypervisors
from etcd_cluster.project.init.vms.hypervisors import NamedHypervisor
from etcd_cluster.project.init.vms.uris import complete_uri


def vm_lines(request: InitRequest) -> Answer:
    """Return the `members` entries for new VMs. Print new hypervisors and advice to stderr."""
    uris = hypervisors.requested_uris(request)
    stack = read_stack(request.stack)
    places = _read_places(uris, stack, request)
    request = addresses.with_answers(request, places)
    places = [
        place if place.name in stack.hypervisors else addresses.with_typed_keys(place, request)
        for place in places
    ]
    vms = addresses.declare_vms(places, request.addresses, project_addresses())
    for place, vm in zip(places, vms, strict=True):
        _require_subnet(vm, place)
    taken = {name.lower() for name in stack.names}
    names = (name for name in map("m{}".format, count(len(taken) + 1)) if name not in taken)
    members = dict(zip(names, vms, strict=False))
    new = {place.name: place.keys for place in places if place.name not in stack.hypervisors}
    tell(_advice(stack, new, len(members)))
    if request.json:
        return Answer.of_json({"hypervisors": new, "members": members})
    return Answer(members_text(members))


def _read_places(
    uris: Sequence[str], stack: ExistingStack, request: InitRequest
) -> list[NamedHypervisor]:
    known = {spec.uri: name for name, spec in reversed(stack.hypervisors.items())}
    new_names = hypervisors.hypervisor_names(uris, stack.hypervisors)
    # `init` may have completed the URI that the user has typed.
    completed = {uri: uri if uri in known else complete_uri(uri) for uri in uris}
    names = {uri: known.get(completed[uri], new_names[uri]) for uri in uris}
    is_alone = len(uris) == 1 and not stack.names
    places = []
    for uri, facts in hypervisors.read_facts(names).items():
        name = names[uri]
        if spec := stack.hypervisors.get(name):
            place = NamedHypervisor(name=name, keys=_network_keys(spec), facts=facts)
        else:
            place = hypervisors.describe_hypervisor(
                name, completed[uri], facts, request, is_alone=is_alone
            )
        places.append(place)
    return places


def _network_keys(spec: HypervisorSpec) -> Keys:
    return {"network": spec.network, "subnet": str(spec.subnet)}


def _require_subnet(vm: Keys, place: NamedHypervisor) -> None:
    address, subnet = ip_address(vm["address"]), ip_network(place.keys["subnet"])
    if address not in subnet:
        problem = f"{address} is not in {subnet}, the subnet of {place.name}"
        raise InvalidInputError(f"{problem}. Correct --addresses.")


def _advice(stack: ExistingStack, new: Keys, added: int) -> str:
    lines = stack.size_advice(added)
    if not stack.hypervisors:
        lines.append(f"VMs also need {NAMESPACE}:image: see {manual_page('vms')}.")
    if new:
        lines += [f"Add these lines to {NAMESPACE}:hypervisors in {stack.file}:", members_text(new)]
    return "\n".join([*lines, stack.members_advice])
