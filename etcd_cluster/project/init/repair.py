"""Repairs a project's virtual environment after etcd-cluster or Python was installed again."""

import re
from pathlib import Path

from etcd_cluster.advice.actions import Pulumi
from etcd_cluster.advice.errors import OperationError, RefusalError
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.common.command import Answer
from etcd_cluster.common.decoding import read_user_text
from etcd_cluster.project.init import gitignore
from etcd_cluster.project.init.installation import create_environment
from etcd_cluster.project.links import ENVIRONMENT, link_files

OWN_WHEEL = re.compile(r"\S*wheels/etcd_cluster-\S+\.whl")


def repair_environment() -> Answer:
    """Make the project use the packages of this installation. It keeps its version of the tool."""
    requirements = Path("requirements.txt")
    wheel = OWN_WHEEL.search(read_user_text(requirements)) if requirements.is_file() else None
    is_foreign = (ENVIRONMENT / "pyvenv.cfg").exists() and not link_files()
    if not (wheel and Path(wheel[0]).is_file()) or is_foreign:
        raise RefusalError(
            f"'init' has not created the project in this folder, or its {ENVIRONMENT}.",
            fix_option(Pulumi(arguments=("install",)), when="this is the project directory"),
        )
    try:
        for python in ENVIRONMENT.glob("bin/python*"):
            python.unlink()
        create_environment(ENVIRONMENT, Path(wheel[0]))
    except OSError as error:
        raise OperationError(f"{error.filename} cannot be written: {error.strerror}") from None
    gitignore.complete_file()
    return Answer(f"{ENVIRONMENT} uses this installation now.")
