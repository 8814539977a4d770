"""Recognizes an unfinished `pulumi destroy` in a stack's state. Pure."""

from etcd_cluster.advice.actions import AGAIN, DESTROY, REFRESH, UP, UP_WITHOUT_PREVIEW, ByHand
from etcd_cluster.advice.errors import RefusalError
from etcd_cluster.advice.fixes import Fix, fix_option
from etcd_cluster.common.invocation import manual_page
from etcd_cluster.state.desired import DestroyStage
from etcd_cluster.state.recorded import (
    AUTHORITY,
    LAST_BACKUP,
    REMOVAL,
    ROLLOUT,
    VACATE,
    LastRun,
    Resources,
)

# For each type of component, the name suffix of the child that `pulumi up` cannot bring back.
IRREPLACEABLE = {AUTHORITY: "-key", "etcd:hosts:Machine": "-data", "etcd:hosts:Existing": VACATE}
ADOPT = ByHand(
    task="adopt_in_new_stack",
    text=f'follow "Adopt a cluster whose state is lost" in {manual_page("adoption")}',
)
# Commands need the desired state. If the destroy has deleted it, a refused preview records none.
RECORD_AGAIN = fix_option(
    UP_WITHOUT_PREVIEW,
    AGAIN,
    when="that run is refused because the cluster needs a restore",
    note="Pulumi records the members again, and then refuses to continue.",
)


def destroy_stage(resources: Resources, cluster: str, last: LastRun) -> DestroyStage:
    """Return how far a destroy of the cluster has got, or "" if none is unfinished.

    Pulumi deletes a component after its children, so the outputs of the last run (`last`) outlive
    the resources that this run created.
    """
    own = [resource for resource in resources if resource.name.startswith(f"{cluster}-")]
    names = {resource.name for resource in own}
    # Release 0.1.0 recorded neither its version nor the resource that is deleted first.
    first_deleted = cluster + (REMOVAL if last.etcd_cluster_version else ROLLOUT)
    if last.has_last_backup:
        first_deleted = cluster + LAST_BACKUP
    if not last.cluster_id or first_deleted in names or f"{cluster}-hosts" not in names:
        return ""
    components = [resource for resource in own if resource.type in IRREPLACEABLE]
    has_cas = any(component.type == AUTHORITY for component in components)
    is_whole = all(one.name + IRREPLACEABLE[one.type] in names for one in components)
    return "reversible" if has_cas and is_whole else "irreversible"


def destroy_problem(cluster: str, stage: DestroyStage) -> str:
    """Describe an unfinished destroy."""
    problem = f"the destroy of {cluster} is not finished"
    if stage == "reversible":
        return f"{problem}."
    return f"{problem}, and has deleted CAs or data that 'pulumi up' cannot bring back."


def options_to_end_destroy(stage: DestroyStage) -> Fix:
    """Return the fix options that undo or finish an unfinished destroy."""
    finish = fix_option(
        DESTROY,
        when="you want to finish the destroy",
        note="It takes no new final backup.",
        loses_data=True,
    )
    if stage == "reversible":
        return fix_option(UP, when="you want to keep the cluster"), RECORD_AGAIN, finish
    return (
        fix_option(ADOPT, when="all members still run, and you want to keep the cluster"),
        finish,
        fix_option(REFRESH, DESTROY, when="that fails because a VM is gone", loses_data=True),
    )


def destroy_refusal(cluster: str, stage: DestroyStage) -> RefusalError:
    """Return the error for a command that cannot run during an unfinished destroy."""
    return RefusalError(destroy_problem(cluster, stage), *options_to_end_destroy(stage))
