"""Keeps the project's JSON Schema for editors up to date with the installed version."""

import pulumi

from etcd_cluster.advice.errors import OperationError
from etcd_cluster.components.engine import messages
from etcd_cluster.config.json_schema import SCHEMA_FILE, schema_text
from etcd_cluster.stack import project


def refresh_schema() -> None:
    """Rewrite the schema file if the project has an outdated one. A preview writes nothing."""
    if pulumi.runtime.is_dry_run():
        return
    try:
        file = project.configuration_file(pulumi.get_stack()).with_name(SCHEMA_FILE)
    except OperationError:  # an inline program of the Automation API has no project directory
        return
    try:
        if file.exists() and file.read_text(errors="replace") != (text := schema_text()):
            file.write_text(text)
            messages.inform(f"updated {SCHEMA_FILE} for this version of etcd-cluster")
    except OSError as error:
        messages.warn(f"{file} cannot be updated: {error.strerror}. Only editors use this file")
