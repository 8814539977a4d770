"""The output `etcdctl` of a stack."""

import sys
from pathlib import Path

from etcd_cluster.common.invocation import PROGRAM
from etcd_cluster.common.stack_names import typed_name
from etcd_cluster.components.common import output_formats as outputs
from etcd_cluster.components.engine.stack_state import own_name
from etcd_cluster.config.spec import ClusterSpec


def etcdctl_output(spec: ClusterSpec, credentials: Path) -> str:
    """Return an etcdctl command line to run in the project folder, without installing etcdctl."""
    if spec.release.directory:
        return outputs.etcdctl_command(spec.release.etcdctl, spec.etcd_members, credentials)
    options = outputs.etcdctl_options(spec.etcd_members, credentials)
    return f"{_own_program()} run-etcdctl {typed_name(own_name())} {options}"


def _own_program() -> str:
    """Return a command that starts this tool without an activated virtual environment."""
    python = Path(sys.prefix, "bin/python")
    if python.is_relative_to(Path.cwd()):
        return f"{python.relative_to(Path.cwd())} -m etcd_cluster.operations"
    return PROGRAM
