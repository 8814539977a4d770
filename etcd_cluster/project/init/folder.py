"""The files that `init` writes into this folder. It writes all of them or none."""

import os
import re
import shlex
import shutil
from collections.abc import Mapping
from contextlib import ExitStack
from dataclasses import dataclass, replace
from pathlib import Path

import yaml

from etcd_cluster.advice.errors import InvalidInputError, OperationError, RefusalError
from etcd_cluster.common.invocation import PROGRAM, quoted_pulumi
from etcd_cluster.config.json_schema import SCHEMA_FILE, schema_text
from etcd_cluster.project import own_package
from etcd_cluster.project.init import backend, gitignore, installation
from etcd_cluster.project.init.backend import NewStack
from etcd_cluster.project.links import ENVIRONMENT
from etcd_cluster.stack import project

STACK_NAME = r"([\w.-]+/){0,2}[A-Za-z0-9_][A-Za-z0-9_.-]{0,99}"
MAIN = '''\
"""The etcd cluster that Pulumi.<stack>.yaml describes."""

from etcd_cluster import EtcdCluster, exit_on_error

with exit_on_error():
    EtcdCluster().export()
'''


@dataclass(frozen=True, kw_only=True)
class ProjectFolder:
    """The files and setup that a new stack needs in the current directory."""

    stack_file: Path
    project_files: Mapping[Path, bytes]  # an existing project gets only releases and the schema
    backend_url: str
    needs_environment: bool
    needs_login: bool = False

    @property
    def new_names(self) -> list[str]:
        """The paths of everything that `init` creates."""
        environment = [ENVIRONMENT] if self.needs_environment else []
        return [str(path) for path in (self.stack_file, *self.project_files, *environment)]


def has_project() -> bool:
    """Return whether the current directory is a Pulumi project."""
    return any(map(os.path.isfile, project.PROJECT_FILES))


def plan_folder(stack: str) -> ProjectFolder:
    """Return the files that a new stack needs here. Raise RefusalError if one already exists."""
    if not re.fullmatch(STACK_NAME, stack):
        raise InvalidInputError(
            f"'{stack}' is not a valid name for a stack.\n"
            "Write letters, digits, hyphens, underscores and dots after --stack."
        )
    if not os.access(".", os.W_OK):
        raise RefusalError(f"you cannot write into {Path.cwd()}. Change to another folder.")
    folder = _existing_project(stack) if has_project() else _new_project(stack)
    if os.path.lexists(folder.stack_file):
        raise RefusalError(
            f"this folder has a stack {stack} already: {folder.stack_file}.\n"
            f"To create its cluster, run {quoted_pulumi('up')}. For another cluster, "
            "add --stack NAME.\n"
            f"For more members, run in this folder:\n  {PROGRAM} init --add HOST\n"
            "If the stack has no cluster, this command removes the stack and its file:\n"
            f"  pulumi stack rm {shlex.quote(stack)}"
        )
    if taken := [str(path) for path in folder.project_files if os.path.lexists(path)]:
        raise RefusalError(
            f"this folder is not a Pulumi project, but has {' and '.join(taken)}.\n"
            "Run the command in an empty folder."
        )
    return _with_schema(folder)


def _with_schema(folder: ProjectFolder) -> ProjectFolder:
    file = folder.stack_file.with_name(SCHEMA_FILE)
    if os.path.lexists(file):  # `pulumi up` keeps it up to date
        return folder
    return replace(folder, project_files={**folder.project_files, file: schema_text().encode()})


def _existing_project(stack: str) -> ProjectFolder:
    file = next(filter(os.path.isfile, project.PROJECT_FILES))
    backend_url = backend.current_backend(project.read_yaml_mapping(Path(file)))
    if not backend_url:
        raise RefusalError(
            "Pulumi has no backend for the state of this project.\n"
            "Log in to the backend of its other stacks.\nOr keep the state on this machine:\n"
            f"  pulumi login '{backend.LOCAL_BACKEND}'"
        )
    return ProjectFolder(
        stack_file=Path(os.path.relpath(project.configuration_file(stack))),
        project_files={},
        backend_url=backend_url,
        needs_environment=False,
    )


def _new_project(stack: str) -> ProjectFolder:
    backend_url = backend.current_backend({})
    files = {
        Path("__main__.py"): MAIN,
        Path("requirements.txt"): own_package.requirements_text(),
    }
    if not os.path.lexists(gitignore.FILE):
        files[gitignore.FILE] = gitignore.missing_lines("")
    files[Path("Pulumi.yaml")] = _project_text(stack)
    contents = {path: text.encode() for path, text in files.items()}
    if not os.path.lexists(own_package.WHEEL):
        contents[own_package.WHEEL] = own_package.wheel_content()
    return ProjectFolder(
        stack_file=Path(f"Pulumi.{stack.rpartition('/')[2]}.yaml"),
        project_files=contents,
        backend_url=backend_url or backend.LOCAL_BACKEND,
        needs_environment=not os.path.lexists(ENVIRONMENT),
        needs_login=not backend_url,
    )


def _project_text(stack: str) -> str:
    qualifiers = stack.split("/")[:-1]  # organization and project
    folder_name = re.sub("[^A-Za-z0-9_.-]+", "-", Path.cwd().name).strip("-.")[:100]
    settings: dict[str, object] = {
        "name": qualifiers[1] if qualifiers[1:] else folder_name or "etcd",
        "description": "A TLS-secured etcd cluster",
        "requiredPulumiVersion": ">=3.250.0",
        "runtime": {"name": "python", "options": {"toolchain": "pip", "virtualenv": ".venv"}},
    }
    return yaml.safe_dump(settings, sort_keys=False)


def write_folder(
    folder: ProjectFolder, stack_text: str, stack: NewStack, secrets: Mapping[str, str]
) -> None:
    """Write the files and create the stack. Undo everything on an error or an interrupt."""
    with ExitStack() as undo:
        try:
            files = {**folder.project_files, folder.stack_file: stack_text.encode()}
            for path, content in files.items():
                _create_file(path, content, undo)
            if folder.needs_environment:
                undo.callback(shutil.rmtree, ENVIRONMENT, ignore_errors=True)
                installation.create_environment(ENVIRONMENT, own_package.WHEEL)
        except OSError as error:
            raise OperationError(
                f"{error.filename or 'a file'} cannot be written: {error.strerror}. "
                "Nothing was written."
            ) from None
        if folder.needs_login:
            backend.log_in()
            undo.callback(backend.log_out)
        stack.create()
        undo.callback(stack.remove)
        for key, value in secrets.items():
            stack.set_secret(key, value)
        undo.pop_all()
    gitignore.complete_file()


def _create_file(path: Path, content: bytes, undo: ExitStack) -> None:
    for parent in reversed(path.parents):
        if not parent.exists():
            parent.mkdir()
            undo.callback(parent.rmdir)
    with path.open("xb") as file:
        undo.callback(path.unlink, missing_ok=True)
        file.write(content)
