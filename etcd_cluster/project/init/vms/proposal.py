"""Works out the configuration of a new stack from its hypervisors. It changes none of them."""

import asyncio
from collections.abc import Iterator, Sequence
from itertools import cycle, islice

from etcd_cluster.advice.errors import InvalidInputError
from etcd_cluster.config.spec import ClusterSpec
from etcd_cluster.config.types import SHA256_DIGITS
from etcd_cluster.hypervisors.images import is_url, read_image
from etcd_cluster.hypervisors.preflight import check_hypervisors
from etcd_cluster.hypervisors.work import VmWork
from etcd_cluster.local.progress import print_progress
from etcd_cluster.preflight.finding import Finding
from etcd_cluster.project.init import software
from etcd_cluster.project.init.backups import backup_keys, backup_store, sftp_host
from etcd_cluster.project.init.checks import valid_spec
from etcd_cluster.project.init.existing_stack import project_addresses
from etcd_cluster.project.init.members import Keys
from etcd_cluster.project.init.proposal import StackProposal, require_sources
from etcd_cluster.project.init.request import InitRequest
from etcd_cluster.project.init.stack_file import cluster_name
from etcd_cluster.project.init.vms import addresses, hypervisors, image
from etcd_cluster.project.init.vms.hypervisors import NamedHypervisor
from etcd_cluster.project.init.vms.routes import find_routes
from etcd_cluster.project.init.vms.uris import complete_uri, install_plugin

ARCHITECTURE = "amd64"
DEFAULT_SIZE = 3
# The configuration is checked before the download, which takes minutes.
UNPINNED_IMAGE = {"source": image.DEFAULT_IMAGE, "sha256": "a" * SHA256_DIGITS}
FOR_EMULATION: Keys = {
    "settings": {"heartbeat_interval": "500ms", "election_timeout": "5s"},
    "machine": {"vcpus": 1},
    "limits": {"connect": "60s", "observe": "120s", "boot": "1200s", "step": "900s"},
    "preflight": {"skip": ["clock"]},  # emulated clocks drift apart during the boot
}


def requested_hypervisors(request: InitRequest) -> list[str]:
    """Return the hypervisor URIs, after validating the options of `init` without connecting."""
    require_sources(request)
    image.require_source(request.image)
    size, count = _cluster_size(request), len(request.typed_hosts)
    if size < count:
        raise InvalidInputError(
            f"{count} hypervisors are more than the number of members, {size}.\n"
            "Increase it with --members N, or name fewer hypervisors."
        )
    return hypervisors.requested_uris(request)


def propose_vm_stack(request: InitRequest, stack: str, uris: Sequence[str]) -> StackProposal:
    """Query libvirt and propose a configuration, asking the user for what libvirt does not know."""
    if is_url(request.image or image.DEFAULT_IMAGE):  # otherwise there may be no internet
        install_plugin()
    named, members = _place_vms(request, uris)
    store = backup_store(request)
    routes = find_routes(named, sftp_host(store, None), request)
    print_progress("reading the checksum of etcd")
    config: Keys = {
        "name": cluster_name(stack),
        "release": _pushed(software.find_etcd(request.release, ARCHITECTURE)),
        "hypervisors": {one.name: dict(one.keys) for one in named},
        "image": UNPINNED_IMAGE,
        "members": members,
    }
    for name, jump in routes.jumps.items():
        config["hypervisors"][name]["jump"] = jump
    if routes.ssh:
        config["ssh"] = routes.ssh
    if store:
        config["backup"] = backup_keys(request, ARCHITECTURE, _pushed, routes.store_key)
    if request.open_firewall:
        config["open_firewall"] = True
    if _emulating(named):
        config |= FOR_EMULATION
    valid_spec(config)
    config["image"], image_text = image.pin_image(request.image)
    spec = valid_spec(config)
    if (size := read_image(spec.vm_image, searches=False).root_disk) > spec.machine.root_disk:
        config["machine"] = config.get("machine", {}) | {"root_disk": f"{size}GiB"}
        spec = valid_spec(config)
    return StackProposal(
        config=config,
        hosts={},
        keys=routes.keys,
        findings=_preflight_findings(spec),
        vm_choices=[*_choices(spec, named), ("image", image_text)],
    )


def _cluster_size(request: InitRequest) -> int:
    return request.members or len(request.addresses) or DEFAULT_SIZE


def _place_vms(request: InitRequest, uris: Sequence[str]) -> tuple[list[NamedHypervisor], Keys]:
    """Return the hypervisors, and the members distributed among them round-robin."""
    names = hypervisors.hypervisor_names(uris)
    named = [
        hypervisors.describe_hypervisor(
            names[uri], complete_uri(uri), facts, request, is_alone=len(uris) == 1
        )
        for uri, facts in hypervisors.read_facts(names).items()
    ]
    places = list(islice(cycle(named), _cluster_size(request)))
    request = addresses.with_answers(request, places)
    places = [addresses.with_typed_keys(place, request) for place in places]
    vms = addresses.declare_vms(places, request.addresses, project_addresses())
    return places[: len(named)], {f"m{number}": vm for number, vm in enumerate(vms, 1)}


def _pushed(source: Keys) -> Keys:
    """Return the release configuration, with `delivery: push` if it has a URL.

    The VMs do not exist yet, so there is no way to test whether they can download it.
    """
    return source | {"delivery": "push"} if "url" in source else source


def _emulating(named: Sequence[NamedHypervisor]) -> list[str]:
    return [one.name for one in named if one.keys["accelerator"] == "qemu"]


def _preflight_findings(spec: ClusterSpec) -> Sequence[Finding]:
    print_progress("checking the hypervisors")
    report = asyncio.run(check_hypervisors(spec, dict.fromkeys(spec.members, VmWork())))
    errors = {(name, spec.hypervisors[name].uri): error for name, error in report.unread.items()}
    hypervisors.refuse_unread(errors)
    return report.findings


def _choices(spec: ClusterSpec, named: Sequence[NamedHypervisor]) -> Iterator[tuple[str, str]]:
    """Yield (label, text) for each line about the VMs in the summary that `init` prints."""
    machine = spec.machine
    cpus = "1 CPU" if machine.vcpus == 1 else f"{machine.vcpus} CPUs"
    disks = f"disks of {machine.root_disk} and {machine.data_disk} GiB"
    yield "VMs", f"each has {cpus}, {machine.memory} MiB of memory, and {disks}: see `machine`"
    for one in named:
        values = [
            f"{key} {one.keys[key]}"
            for key in ("pool", "network", "bridge", "subnet")
            if key in one.keys
        ]
        yield "libvirt", f"{one.name}: {', '.join(values)}"
        if spec.hypervisors[one.name].jump:
            yield "login", f"{one.name} is the jump host for its VMs"
        if one.network and one.network.is_closed:
            yield "clients", f"only the hypervisor and guests in {one.network.title} reach the VMs"
    if names := ", ".join(_emulating(named)):
        effect = "That is too slow for production. The stack has longer `limits` for it"
        yield "no KVM", f"the VMs on {names} are emulated. {effect}"
