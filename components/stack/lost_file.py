"""Shows the way back to a stack file that is lost. The state has the configuration that it had."""

import pulumi

from etcd_cluster.advice.actions import ByHand, Pulumi, set_key_actions
from etcd_cluster.advice.fixes import Action, Fix, fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.invocation import manual_page
from etcd_cluster.components.engine import messages, stack_state
from etcd_cluster.config.namespace import key_path
from etcd_cluster.config.values import Values, written_values
from etcd_cluster.environments.edits import recorded_values
from etcd_cluster.state.recorded import COMPONENT, LastRun, of_type

PREVIEW = Pulumi(arguments=("preview",))


def refuse_lost_file() -> None:
    """Raise RunError if the state has a cluster that a stack file has configured."""
    for component in of_type(stack_state.recorded_resources(), COMPONENT):
        last = LastRun.parse(component.outputs)
        if last.cluster_id and not last.from_arguments:
            problem = (
                f"the stack has the cluster {last.name}, but Pulumi.{pulumi.get_stack()}.yaml does "
                f"not describe it. The file may be lost ({manual_page('recovery')})."
            )
            raise messages.run_error(problem_with_fix(problem, way_back(recorded_values(last))))


def way_back(applied: Values | None) -> Fix:
    """Return the options that lead to a preview without changes. Old stacks have no `applied`."""
    copy = ByHand(task="restore_stack_file", text="put it back")
    refresh = Pulumi(arguments=("config", "refresh", "--force"))
    fix = [
        fix_option(copy, PREVIEW, when="you have a copy of the file"),
        fix_option(refresh, PREVIEW, when="no update or refresh has run since it was lost"),
    ]
    if applied is None:
        return tuple(fix)
    plain, secrets = written_values(applied)
    actions: list[Action] = [one for key in plain for one in set_key_actions(key, plain[key])]
    if secrets:
        text = (
            "set each of these secrets again, with 'pulumi config set --secret --path "
            f"etcd-cluster:KEY': {', '.join(map(key_path, secrets))}"
        )
        actions.append(ByHand(task="set_secrets", text=text))
    return (*fix, fix_option(*actions, PREVIEW, when="neither is possible"))
