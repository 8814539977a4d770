"""Creates the SSH keys of a cluster, and refuses to replace them.

cloud-init installs SSH keys only at the first boot of a VM. The operator key also identifies the
stack's cluster, and the generated backup password is derived from it.

The option `protect` would also block `pulumi destroy`, so a hook refuses instead. Pulumi creates a
new key before it deletes the old one, whether the cause is `--replace` or `pulumi state taint`.
"""

import pulumi
import pulumi_tls as tls

from etcd_cluster.advice.actions import UP, Again, Pulumi
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.components.common.base_component import Component
from etcd_cluster.components.engine import messages
from etcd_cluster.components.stack.recorded_keys import KEY
from etcd_cluster.components.stack.recorded_state import RecordedState
from etcd_cluster.state.recorded import find_resource


def permanent_key(
    name: str, parent: Component, state: RecordedState, *, is_ed25519: bool = False
) -> tls.PrivateKey:
    """Create an SSH key that cannot be replaced. By default, it also works in FIPS mode."""
    opts = parent.child(hooks=_hooks(name, state))
    if is_ed25519:
        return tls.PrivateKey(name, algorithm="ED25519", opts=opts)
    return tls.PrivateKey(name, algorithm="ECDSA", ecdsa_curve="P256", opts=opts)


def _hooks(name: str, state: RecordedState) -> pulumi.ResourceHookBinding | None:
    """Return hooks that stop a preview or a run before it replaces the recorded key `name`."""
    if not (urn := find_resource(state.resources, KEY, name).urn):
        return None

    def refuse(_: pulumi.ResourceHookArgs) -> None:
        problem = f"{name} cannot be replaced, because the members would keep the previous key"
        fix = (
            fix_option(Again(remove=("--replace", "--target-replace"))),
            fix_option(Pulumi(arguments=("state", "untaint", urn)), UP, when="the key is tainted"),
        )
        raise messages.run_error(problem_with_fix(problem, fix))

    always = pulumi.ResourceHookOptions(on_dry_run=True)
    hook = pulumi.ResourceHook(f"{name}-permanent", refuse, opts=always)
    return pulumi.ResourceHookBinding(before_create=[hook])
