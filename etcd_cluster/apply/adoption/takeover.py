"""Takes over one member of a running cluster, and gives it back if it is not healthy afterwards."""

import json
import shlex
from functools import partial
from typing import NoReturn

from etcd_cluster.advice.actions import UP, ByHand, OnHost
from etcd_cluster.advice.errors import ChangedError, NotHealthyError, ScriptError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.health_issue import HealthIssue
from etcd_cluster.apply.adoption.checks import ask_former, compare_data, keep_former_snapshot
from etcd_cluster.apply.adoption.peer_urls import update_peer_urls
from etcd_cluster.common.copies import copy_with
from etcd_cluster.etcd.kubeadm import MANIFESTS
from etcd_cluster.etcd.render import render_initial
from etcd_cluster.etcd.versions import minor_version
from etcd_cluster.local.progress import print_progress
from etcd_cluster.observe.adoption.former_etcd import request_variables
from etcd_cluster.observe.wait import wait_healthy
from etcd_cluster.plan.adoption.settings import QUOTA
from etcd_cluster.plan.adoption.steps import GiveBack, TakeOver, UpdatePeerUrls
from etcd_cluster.plan.steps import Step
from etcd_cluster.ssh.interface import Hosts
from etcd_cluster.ssh.script import Script
from etcd_cluster.state.adoption.former_etcd import FormerEtcd, adopted_token
from etcd_cluster.state.adoption.stages import is_former_running, unfinished_takeover
from etcd_cluster.state.desired import Desired
from etcd_cluster.state.health import health_issues
from etcd_cluster.state.member_list import without_members
from etcd_cluster.state.observed import Identity, Observation

LOCKED = 75  # exit code: another run holds the host's lock, so nothing was changed
STOP_SECONDS = 90  # a kubelet reads its manifests every 20 s, and gives a pod 30 s to exit
REQUEST_SECONDS = 3
REMOVE_CAUSE = fix_option(
    ByHand(task="correct_change", text="remove the cause in the configuration or on the host"), UP
)


async def apply_adoption_step(
    step: Step, observation: Observation, desired: Desired, hosts: Hosts
) -> None:
    """Apply one step of taking over an existing etcd cluster, or raise OperationError."""
    if isinstance(step, UpdatePeerUrls):
        await update_peer_urls(step, observation, desired, hosts)
        return
    name = step.members[0]
    takeover = unfinished_takeover(observation[name], desired)
    former = takeover.former if takeover else observation[name].former
    if former is None:
        raise ChangedError(f"the former etcd of {name} does not run any more")
    if isinstance(step, TakeOver):
        await _take_over(step, former, observation, desired, hosts)
    elif isinstance(step, GiveBack):
        await _give_back(name, former, _without_unhealthy_others(name, observation, desired), hosts)
    else:
        successor = observation.statuses[step.members[1]].member_id
        await ask_former(name, former, f"move-leader {successor}", desired, hosts)


async def _take_over(
    step: TakeOver, former: FormerEtcd, observation: Observation, desired: Desired, hosts: Hosts
) -> None:
    name = step.members[0]
    host = observation[name]
    is_new = unfinished_takeover(host, desired) is None
    if step.after_snapshot:
        await compare_data(observation, desired, hosts)
        await keep_former_snapshot(name, former, observation, desired, hosts)
    if is_new:
        # The last observation can be minutes old, and leadership may just have moved.
        await wait_healthy(desired, hosts, "step", stable_seconds=0)
    checked = _without_unhealthy_others(name, observation, desired)
    # After a killed run, the member may vote again, and the cluster may need its vote.
    if is_new or host.status is None:
        try:
            await hosts.run(name, _take_over_script(name, former, desired, is_new=is_new))
        except ScriptError as error:
            if error.code == LOCKED or (step.is_final and not is_new):
                raise
            await _fail_after_giving_back(name, former, f"{error}\n", checked, hosts)
    try:
        await wait_healthy(checked, hosts, "step", partial(_issues_after_takeover, name, former))
    except NotHealthyError as error:
        if name not in error.unhealthy:
            raise
        if not step.is_final:
            await _fail_after_giving_back(name, former, error.problem, checked, hosts)
        await _finish(name, former, desired, hosts, is_healthy=False)
        raise _final_error(name, former, error) from None
    await _finish(name, former, desired, hosts, is_healthy=True)


def _without_unhealthy_others(name: str, observation: Observation, desired: Desired) -> Desired:
    """Return the desired state without the unhealthy members other than `name`.

    After an interrupted run, other members can be down for reasons unrelated to `name`.
    """
    unhealthy = frozenset(issue.member for issue in health_issues(observation, desired))
    return without_members(observation, desired, unhealthy - {name})


def _issues_after_takeover(
    name: str, former: FormerEtcd, observation: Observation, desired: Desired
) -> tuple[HealthIssue, ...]:
    issues = health_issues(observation, desired)
    if issues:
        return issues
    if is_former_running(observation[name], former):
        return (HealthIssue(member=name, message="its former etcd still runs"),)
    status = observation.statuses[name]
    if (status.cluster_id, status.member_id) != (former.cluster_id, former.member_id):
        return (HealthIssue(member=name, message="it has another ID than before", final=True),)
    return ()


async def _finish(
    name: str, former: FormerEtcd, desired: Desired, hosts: Hosts, *, is_healthy: bool
) -> None:
    package = former.process.package
    variables = {
        **_former_variables(former, desired),
        "PACKAGE": package,
        "IS_HEALTHY": "yes" if is_healthy else "",
    }
    output = (await hosts.run(name, Script("adoption_finish", variables))).strip()
    if output and package:
        problem = (
            f"{name}: the package {package} was not removed, and its next upgrade restarts the "
            f"member. dpkg printed: {output}"
        )
        command = shlex.join(["apt-get", "remove", *package.split()])
    elif output:
        problem = (
            f"{name}: an upgrade of the package {output} can restart the member, and its removal "
            "can stop it."
        )
        command = shlex.join(["rpm", "--erase", "--noscripts", *output.split()])
    else:
        return
    print_progress(f"{problem}\n{fix_option(OnHost(members=(name,), command=command))}")


async def _give_back(name: str, former: FormerEtcd, desired: Desired, hosts: Hosts) -> None:
    script = Script("adoption_give_back", _return_variables(name, former, desired))
    if "resumed" in await hosts.run(name, script):
        print_progress(f"{name}: the former etcd did not serve, so the member was started again")
    # Skip the ownership check: a member that was given back was not lost to another stack.
    await wait_healthy(copy_with(desired, known_cluster=""), hosts, "step")


async def _fail_after_giving_back(
    name: str, former: FormerEtcd, problem: str, desired: Desired, hosts: Hosts
) -> NoReturn:
    print_progress(f"{name}: the takeover has failed, giving the member back to its former etcd")
    cause = f"the takeover of {name} has failed:\n{problem}"
    report = f"{name} was given back to its former etcd"
    try:
        await _give_back(name, former, desired, hosts)
    except NotHealthyError as error:
        reasons = "".join(f"{issue.headline}\n" for issue in error.issues)
        text = f"on {name}, find the cause in the log of the former etcd, and remove it"
        repair = ByHand(task="repair_former", text=text, members=(name,))
        others = fix_option(
            UP, when="that is not possible", note="Its refusal lists the other options."
        )
        failure = NotHealthyError(f"{cause}After that:\n{reasons}", fix_option(repair, UP), others)
        raise failure.with_outcome(f"{report}, but not all members are healthy.") from None
    about_others = (
        "Members that were taken over before stay adopted. The remaining ones were not changed."
    )
    outcome = f"{report}, and is healthy again. {about_others}"
    raise NotHealthyError(cause, REMOVE_CAUSE).with_outcome(outcome) from None


def _final_error(name: str, former: FormerEtcd, error: NotHealthyError) -> NotHealthyError:
    problem = (
        f"{name} is not given back, because etcd {minor_version(former.version)} "
        "may not be able to read its data any more. Its host has a snapshot from just before."
    )
    return NotHealthyError((*error.parts, problem), *error.fix, issues=error.issues)


def _former_variables(former: FormerEtcd, desired: Desired) -> dict[str, str]:
    """Return the shell script variables that describe the etcd process being adopted."""
    process = former.process
    return {
        "TOKEN": adopted_token(desired.token_prefix, former.cluster_id),
        "STARTER": process.starter,
        "FILES": " ".join(process.files),
        "DATA": process.data,
        "LOG": process.log,
        "DISK": "" if process.moves_disk else process.disk,
        "MOVES_DISK": "yes" if process.moves_disk else "",
        "PROGRAM": process.program,
        "OWNER": process.owner,
        "FORMER_REVISION": former.file_set,
        "MANIFESTS": MANIFESTS,
        "STOP_SECONDS": str(min(STOP_SECONDS, int(desired.limits.step / 2))),
    }


def _return_variables(name: str, former: FormerEtcd, desired: Desired) -> dict[str, str]:
    """Return the script variables for giving this member back to the etcd that ran it before."""
    return {
        **_former_variables(former, desired),
        **request_variables(former, desired, name, REQUEST_SECONDS),
        "START_SECONDS": str(int(desired.limits.step / 2)),
    }


def _needed_paths(former: FormerEtcd) -> list[str]:
    needed = {former.process.data}
    for certificate in filter(None, (former.server, former.peer)):
        needed |= {certificate.path, certificate.key_path, certificate.authorities_path}
    return sorted(needed)


def _take_over_script(name: str, former: FormerEtcd, desired: Desired, *, is_new: bool) -> Script:
    if former.server is None or former.peer is None:
        raise ChangedError(f"the former etcd of {name} has no certificates any more")
    shared = _former_variables(former, desired)
    token = shared["TOKEN"]
    identity = Identity(cluster_id=former.cluster_id, member_id=former.member_id, token=token)
    by_hand = {
        **_return_variables(name, former, desired),
        "NEEDS": "\n".join(_needed_paths(former)),
        "MINOR": minor_version(former.version),
        "QUOTA": former.process.options.get(QUOTA, "0"),
        "METRICS_PORT": str(desired.metrics_port),
    }
    variables = {
        **shared,
        **desired.target(name).file_set.variables,
        "PID": str(former.process.pid) if is_new else "",
        "RECORD": former.model_dump_json(),
        "GIVE_BACK": Script("adoption_by_hand", by_hand).text,
        "INITIAL": render_initial(
            desired.voters, desired.member(name), state="existing", token=token
        ),
        "IDENTITY": json.dumps(identity.model_dump()),
        "SERVER_CRT": former.server.path,
        "SERVER_KEY": former.server.key_path,
        "PEER_CRT": former.peer.path,
        "PEER_KEY": former.peer.key_path,
    }
    return Script("adoption_take_over", variables)
