"""Builds the refusals for etcd keys that cannot be compared or must not be restored. Pure."""

import shlex
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass

from etcd_cluster.advice.actions import AGAIN, UP, Again, ByHand, Command, SetKey, Wait
from etcd_cluster.advice.fixes import FixOption, fix_option
from etcd_cluster.common.text_layout import with_commands
from etcd_cluster.common.units import size_text
from etcd_cluster.keys import kubernetes
from etcd_cluster.keys.differences import Difference, objects_of, size_after
from etcd_cluster.keys.kubernetes import StoredForm
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.state.alarms import cluster_alarms
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.keys import KeyValue, first_key_text, key_lines, printable_key
from etcd_cluster.state.observed import Observation
from etcd_cluster.state.space import roomy_size_text

WITH_KUBECTL = "on a machine with access to Kubernetes, run"
NEW_CLAIMS_OPTION = fix_option(
    ByHand(
        task="delete_claims",
        text="use kubectl to delete the new claims and the workloads that mount them",
    ),
    Wait(until="the claims are gone, which needs kube-controller-manager"),
    AGAIN,
    when="you want the former volumes",
    note="First save what pods have written since: a volume with the reclaim policy Delete is "
    "deleted with its claim.",
)


@dataclass(frozen=True, kw_only=True)
class LiveObjects:
    """The encryption keys, namespaces and CRDs that will exist after etcd keys are restored."""

    # The encryption prefixes of each resource's live values, as far as they were needed.
    encryptions: Mapping[bytes, Collection[bytes]]
    # The namespaces and CRDs that the keys need, if they exist or are restored too.
    containers: Mapping[bytes, KeyValue]


def _status_option(desired: Desired) -> FixOption:
    status = Command(arguments=("status",), stack=desired.stack)
    return fix_option(status, ByHand(task="repair_cluster", text="do what it prints"), AGAIN)


def refuse_without_quorum(observation: Observation, desired: Desired) -> Refusal | None:
    """Return a refusal if the cluster has no quorum, and so cannot read or write keys."""
    if observation.has_quorum:
        return None
    problem = f"{desired.cluster} has no quorum, so its keys cannot be read or written."
    return Refusal(problem=problem, fix=(_status_option(desired),))


def refuse_full_cluster(
    writes: Sequence[Difference], observation: Observation, desired: Desired
) -> Refusal | None:
    """Return a refusal if etcd has an alarm, or if `writes` could fill the database quota."""
    if alarms := cluster_alarms(observation):
        problem = f"{desired.cluster} accepts no writes: {'; '.join(alarms)}."
        return Refusal(problem=problem, fix=(_status_option(desired),))
    statuses = observation.statuses.values()
    size = max(size_after(writes, file_size=one.db_size, used=one.db_used) for one in statuses)
    quota = desired.preflight.quota
    if not quota or size < quota:
        return None
    larger = SetKey(key=("settings", "quota"), value=roomy_size_text(size))
    free_space = Command(arguments=("free-space",), stack=desired.stack)
    return Refusal(
        problem=f"with these keys, the database can grow to {size_text(size)}, "
        f"but settings.quota is {size_text(quota)}.",
        fix=(
            fix_option(larger, UP, AGAIN),
            fix_option(
                free_space, AGAIN, when="your source is not a revision, which this would compact"
            ),
        ),
    )


def needed_containers(writes: Sequence[Difference]) -> set[bytes]:
    """Return the etcd keys of the namespaces and CRDs that the objects in `writes` need."""
    definitions = {stored.parts.definition for stored in objects_of(writes).values()}
    return (definitions - {b""}) | _needed_namespaces(writes)


def _needed_namespaces(writes: Sequence[Difference]) -> set[bytes]:
    objects = [stored.parts for stored in objects_of(writes).values()]
    return {kubernetes.namespace_key(parts.root, parts.home) for parts in objects if parts.home}


def refuse_replaced_claims(differences: Sequence[Difference]) -> Refusal | None:
    """Return a refusal if a PersistentVolumeClaim was recreated with another UID.

    The new claim has a different volume, and overwriting the claim would only hide that.
    """
    objects = objects_of(one for one in differences if one.kind == kubernetes.CLAIMS)
    replaced = [key for key, one in objects.items() if one.is_replaced and not one.is_transient]
    if not replaced:
        return None
    names = list(map(printable_key, replaced))
    fix_options = [NEW_CLAIMS_OPTION]
    # --without data-1 would also leave out data-10.
    if not any(key.startswith(tuple(replaced)) for key in objects.keys() - replaced):
        without = Again(add=tuple(f"--without={name}" for name in names))
        fix_options.append(fix_option(without, when="you want to keep the new volumes"))
    lines = "".join(f"{line}\n" for line in key_lines(replaced))
    return Refusal(
        problem=f"these claims exist with another UID, so their volumes can be empty:\n{lines}",
        fix=tuple(fix_options),
    )


def refuse_objects(writes: Sequence[Difference], live: LiveObjects) -> Refusal | None:
    """Return a refusal if restoring these objects would harm Kubernetes or be undone by it."""
    forms = sorted({stored.form for stored in objects_of(writes).values()})
    refusals = (
        *_namespace_refusals(_needed_namespaces(writes), live),
        *(_refuse_encryption(form, writes, live) for form in forms),
        *(_refuse_version(form, writes, live) for form in forms),
    )
    return next(filter(None, refusals), None)


def _namespace_refusals(keys: Collection[bytes], live: LiveObjects) -> Iterator[Refusal]:
    for key in sorted(keys):
        name = printable_key(key.rpartition(b"/")[2])
        if key not in live.containers:
            text = with_commands(WITH_KUBECTL, f"kubectl create namespace {shlex.quote(name)}")
            create = ByHand(task="create_namespace", text=text)
            yield Refusal(
                problem=f"the namespace {name} does not exist, but its objects would be listed.",
                fix=(
                    fix_option(Again(add=("--namespace", name))),
                    fix_option(create, AGAIN, when="you want only these objects"),
                ),
            )
        elif kubernetes.is_terminating(live.containers[key]):
            earlier = ByHand(task="choose_source", text="choose an earlier source with --from")
            yield Refusal(
                problem=f"the namespace {name} is terminating, "
                "so its objects would be deleted again.",
                fix=(
                    fix_option(
                        Wait(until=f"'kubectl get namespace {shlex.quote(name)}' does not find it"),
                        AGAIN,
                    ),
                    fix_option(earlier, when="it is gone already"),
                ),
            )


def _first_of(form: StoredForm, writes: Sequence[Difference]) -> str:
    return first_key_text([key for key, one in objects_of(writes).items() if one.form == form])


def _without_option(form: StoredForm) -> FixOption:
    option = Again(add=("--without", printable_key(form.resource)))
    return fix_option(option, when="you want the other keys")


def _refuse_encryption(
    form: StoredForm, writes: Sequence[Difference], live: LiveObjects
) -> Refusal | None:
    in_use = live.encryptions[form.resource]
    if form.encryption in in_use or not (in_use or form.encryption):
        return None
    provider = printable_key(form.encryption).removeprefix("k8s:enc:").removesuffix(":")
    stored = f"encrypted with {provider}" if provider else "not encrypted"
    make_first = ByHand(
        task="show_encryption_key",
        text=f"make {provider or 'identity'} the first entry in the EncryptionConfiguration of "
        "all API servers, restart them, create one object of this kind",
    )
    return Refusal(
        problem=f"{_first_of(form, writes)}: the value is {stored}, but no live object of this "
        "kind is. If the API servers cannot read it, their list of all these objects fails, "
        "and they do not become ready after a restart.",
        fix=(fix_option(make_first, AGAIN), _without_option(form)),
    )


def _refuse_version(
    form: StoredForm, writes: Sequence[Difference], live: LiveObjects
) -> Refusal | None:
    if not form.definition:
        return None
    key = printable_key(form.definition)
    name = key.rpartition("/")[2]
    if form.definition not in live.containers:
        return Refusal(
            problem=f"{_first_of(form, writes)}: the CustomResourceDefinition {name} is missing.",
            fix=(fix_option(Again(add=(key,))), _without_option(form)),
        )
    versions = kubernetes.defined_versions(live.containers[form.definition])
    if not form.version or versions is None or form.version in versions:
        return None
    add_version = ByHand(task="add_version", text=f"add the version {form.version} to {name}")
    return Refusal(
        problem=f"{_first_of(form, writes)}: the version is {form.version}, which the "
        f"CustomResourceDefinition {name} does not have. The list of these objects would fail.",
        fix=(fix_option(add_version, AGAIN), _without_option(form)),
    )
