"""Sets up a new stack in Pulumi: its backend, passphrase, secrets and plugins."""

import json
import os
import pwd
import shutil
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from etcd_cluster.advice.errors import OperationError, RefusalError
from etcd_cluster.config.namespace import NAMESPACE
from etcd_cluster.local.terminal import is_terminal
from etcd_cluster.project.init.terminal import ask_secret, tell
from etcd_cluster.project.own_package import plugin_versions
from etcd_cluster.stack.passphrase import PASSPHRASE, PASSPHRASE_FILE, passphrase_variables
from etcd_cluster.stack.pulumi_cli import Finished, pulumi_failure, run_pulumi

# Without `metadata=skip`, a killed run can leave a state that Pulumi does not read any more.
LOCAL_BACKEND = "file://~?metadata=skip"
SERVICE = "https://"  # `pulumi whoami` prints no URL for a service without a web console
LOGIN_VARIABLES = ("PULUMI_ACCESS_TOKEN", "PULUMI_CREDENTIAL_HELPER")


def require_pulumi() -> None:
    """Raise OperationError if Pulumi is not installed."""
    if shutil.which("pulumi") is None:
        raise OperationError(
            "pulumi is not on PATH.\n"
            "Install Pulumi (https://www.pulumi.com/docs/install/), then run the command again."
        )


def current_backend(project: Mapping[str, Any]) -> str:
    """Return the URL of the project's Pulumi backend, or "" if none is set or logged in to.

    Raise RefusalError if the existing credentials do not work, because `log_in` would replace them.
    """
    if url := os.environ.get("PULUMI_BACKEND_URL"):
        return url
    match project:
        case {"backend": {"url": str(url)}} if url:
            return url
    if not _has_login():
        return ""
    require_pulumi()
    process = run_pulumi("whoami", "--json")
    if process.returncode != 0:
        reason = pulumi_failure(process.stderr).evidence
        raise RefusalError(
            f"Pulumi cannot use your login, so nothing was written: {reason}\n"
            "Repair the login until 'pulumi whoami' works, then run the command again.\n"
            f"Or keep the state on this machine:\n  pulumi login '{LOCAL_BACKEND}'"
        )
    return str(json.loads(process.stdout)["url"] or SERVICE)


def _has_login() -> bool:
    """Return whether Pulumi credentials exist, without reading them: they may be encrypted.

    `pulumi whoami` cannot tell expired credentials from missing ones. Without credentials, some
    versions also create a Pulumi Cloud account if a coding agent runs them.
    """
    folder = os.environ.get("PULUMI_CREDENTIALS_PATH") or os.environ.get("PULUMI_HOME")
    credentials = Path(folder or _home() / ".pulumi", "credentials.json")
    return os.path.exists(credentials) or any(map(os.environ.get, LOGIN_VARIABLES))


def _home() -> Path:
    """Return the account's home directory, which Pulumi uses even if HOME differs."""
    try:
        return Path(pwd.getpwuid(os.getuid()).pw_dir)
    except KeyError:
        return Path.home()


def log_in() -> None:
    """Run `pulumi login` to keep the state on this machine, or raise OperationError.

    The backend is not written to Pulumi.yaml, because there it would override any later `pulumi
    login`.
    """
    _require_success(run_pulumi("login", LOCAL_BACKEND), "keep the state on this machine")


def log_out() -> None:
    """Log out of Pulumi's local backend."""
    run_pulumi("logout", LOCAL_BACKEND)


def needs_passphrase(backend: str, provider: str | None = None) -> bool:
    """Return whether to prompt for a passphrase: the stack needs one, and none is set.

    Raise RefusalError if a passphrase is needed, and it is empty or there is no terminal.
    """
    is_default = provider in (None, "default") and not backend.startswith(("https://", "http://"))
    if not (is_default or provider == "passphrase"):
        return False
    if variable := _variable_with_empty_passphrase():
        raise RefusalError(
            f"the passphrase in {variable} is empty, so anybody with the stack file or the state "
            "could read the keys of the cluster. Nothing was written.\n"
            "Set a passphrase there, then run the command again.\n"
            f"Or, to be asked for one, first run:\n  unset {PASSPHRASE} {PASSPHRASE_FILE}"
        )
    if PASSPHRASE in os.environ or os.environ.get(PASSPHRASE_FILE):
        return False
    if not is_terminal():
        raise RefusalError(
            "the stack needs a passphrase for its secrets, and there is no terminal to ask.\n"
            f"Set {PASSPHRASE} or {PASSPHRASE_FILE}, then run the command again."
        )
    return True


def _variable_with_empty_passphrase() -> str:
    """Return the environment variable that would give Pulumi an empty passphrase, or ""."""
    if PASSPHRASE in os.environ:  # Pulumi prefers it to the file, even if it is empty
        return "" if os.environ[PASSPHRASE] else PASSPHRASE
    file = Path(os.environ.get(PASSPHRASE_FILE, ""))
    with suppress(OSError):  # Pulumi reports a file that it cannot read
        if file.is_file() and not file.read_bytes().strip():
            return PASSPHRASE_FILE
    return ""


def ask_for_passphrase() -> str:
    """Prompt for a new passphrase and its confirmation, and return it."""
    tell("A passphrase encrypts the keys of the cluster. Keep it safe: every later run needs it.")
    while True:
        passphrase = ask_secret("New passphrase:")
        if not passphrase or passphrase != passphrase.strip():  # Pulumi trims passphrase files
            tell("The passphrase must not be empty, or start or end with a space.")
        elif ask_secret("The same again:") != passphrase:
            tell("The two passphrases differ.")
        else:
            return passphrase


@dataclass(frozen=True)
class NewStack:
    """A stack to create. If `passphrase` is None, Pulumi reads it from the environment."""

    name: str
    passphrase: str | None = field(default=None, repr=False)
    secrets_provider: str | None = None

    def create(self) -> None:
        """Create and select the stack, or raise OperationError."""
        provider = ["--secrets-provider", self.secrets_provider] if self.secrets_provider else []
        process = self._run("stack", "init", self.name, *provider)
        if "already exists" in process.stderr:
            raise RefusalError(
                f"Pulumi's backend has a stack {self.name} for a project of this name.\n"
                "Name another stack with --stack NAME."
            )
        _require_success(process, f"create the stack {self.name}")

    def set_secret(self, path: str, value: str) -> None:
        """Store `value` as a secret under the configuration key `path` of the stack."""
        arguments = ("config", "set", "--secret", "--path", f"{NAMESPACE}:{path}")
        process = self._run(*arguments, "--stack", self.name, stdin=value)
        _require_success(process, f"set {path}")

    def remove(self) -> None:
        """Remove the newly created, still empty stack from the Pulumi backend."""
        self._run("stack", "rm", "--yes", "--preserve-config", self.name)

    def _run(self, *arguments: str, stdin: str = "") -> Finished:
        with passphrase_variables(self.passphrase) as variables:
            return run_pulumi(*arguments, stdin=stdin, variables=variables, may_be_other_stack=True)


def missing_plugins() -> list[str]:
    """Return the required Pulumi plugins that are not installed, or [] if listing fails."""
    try:
        listed = json.loads(run_pulumi("plugin", "ls", "--json").stdout)
    except ValueError:
        return []
    installed = {(plugin["name"], plugin.get("version")) for plugin in listed}
    return [name for name, version in plugin_versions().items() if (name, version) not in installed]


def _require_success(process: Finished, task: str) -> None:
    if process.returncode != 0:
        reason = pulumi_failure(process.stderr).evidence
        raise OperationError(f"Pulumi cannot {task}, so nothing was written: {reason}")
