"""`init` without --add: checks everything, then writes the project and the stack.

It uses the same SSH client as later runs, so a connection that works here works in `pulumi up`.
"""

import os
from dataclasses import replace
from functools import partial

from etcd_cluster.common.command import Answer
from etcd_cluster.common.invocation import SUBJECT, manual_page
from etcd_cluster.config.namespace import key_path
from etcd_cluster.local.progress import print_progress
from etcd_cluster.project.init import backend, installation, report
from etcd_cluster.project.init.backend import NewStack
from etcd_cluster.project.init.existing_stack import is_unrelated_project
from etcd_cluster.project.init.folder import plan_folder, write_folder
from etcd_cluster.project.init.loopback import is_loopback_proxied
from etcd_cluster.project.init.private_releases import with_copied_releases
from etcd_cluster.project.init.proposal import propose_stack, requested_hosts
from etcd_cluster.project.init.request import DEFAULT_STACK, InitRequest
from etcd_cluster.project.init.stack_file import stack_text
from etcd_cluster.project.init.terminal import tell
from etcd_cluster.project.init.vms.proposal import propose_vm_stack, requested_hypervisors
from etcd_cluster.project.links import ENVIRONMENT
from etcd_cluster.stack.selected_stack import VARIABLE
from etcd_cluster.stack.stack_files import stack_subject

HAS_ERRORS = 4  # exit code: the stack is written, but `pulumi up` would refuse its hosts
UNRELATED = (
    "warning: the program of this Pulumi project does not seem to use etcd-cluster, so 'pulumi up' "
    "would create its other resources in the new stack, and no cluster. Run this command in an "
    f"empty folder instead, or add the cluster to the program ({manual_page('component')})."
)


def create_stack(request: InitRequest) -> Answer:
    """Write a new Pulumi stack and project, and return a report with the next commands to run."""
    stack = request.stack or os.environ.get(VARIABLE) or DEFAULT_STACK
    SUBJECT.set(stack_subject(stack))
    if request.is_for_vms:
        propose = partial(propose_vm_stack, request, stack, requested_hypervisors(request))
    else:
        propose = partial(propose_stack, request, stack, requested_hosts(request))
    folder = plan_folder(stack)
    if is_unrelated_project():
        tell(UNRELATED)
    backend.require_pulumi()
    asks_passphrase = backend.needs_passphrase(folder.backend_url, request.secrets_provider)
    proposal = propose()
    config, releases = with_copied_releases(proposal.config)
    if request.company_folder:
        authority = {"authority": {"company_folder": request.company_folder}}
        config = config | {"certificates": config["certificates"] | authority}
    proposal = replace(proposal, config=config)
    folder = replace(folder, project_files={**folder.project_files, **releases})
    passphrase = backend.ask_for_passphrase() if asks_passphrase else None
    secrets = {
        key_path(("ssh", *place)): secret.get_secret_value()
        for place, secret in proposal.secrets.items()
    }
    print_progress(f"creating the stack {stack}")
    new_stack = NewStack(stack, passphrase, request.secrets_provider)
    write_folder(folder, stack_text(proposal.config), new_stack, secrets)
    has_own_environment = os.path.lexists(ENVIRONMENT) and not folder.needs_environment
    result = report.InitResult(
        stack=stack,
        is_selected=os.environ.get(VARIABLE, stack) == stack,
        proposal=proposal,
        folder=folder,
        needs_export=asks_passphrase,
        needs_install=has_own_environment and not installation.has_package(ENVIRONMENT),
        missing_plugins=backend.missing_plugins(),
        secrets_provider=request.secrets_provider,
        is_loopback_proxied=is_loopback_proxied(os.environ),
    )
    code = HAS_ERRORS if result.has_errors else 0
    if request.json:
        return Answer.of_json(report.result_json(result), code)
    return Answer(report.result_text(result), code)
