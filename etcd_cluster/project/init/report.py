"""Formats the final report of `init`. Pure."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from etcd_cluster.advice.actions import AGAIN, UP
from etcd_cluster.common.copies import copy_with
from etcd_cluster.common.invocation import manual_page, pulumi_line
from etcd_cluster.common.text_layout import WIDTH, paragraphs, with_commands, wrap_text
from etcd_cluster.common.urls import hide_url_secrets
from etcd_cluster.config.namespace import NAMESPACE, set_secret_command
from etcd_cluster.plan.adoption.look import describe_formers
from etcd_cluster.plan.steps import Refusal
from etcd_cluster.preflight.finding import Finding, finding_text, group_by_fix, problem_lines
from etcd_cluster.project.init.backend import SERVICE
from etcd_cluster.project.init.folder import ProjectFolder
from etcd_cluster.project.init.loopback import BYPASS_PROXY
from etcd_cluster.project.init.members import Keys
from etcd_cluster.project.init.proposal import StackProposal
from etcd_cluster.stack.passphrase import EXPORT_PASSPHRASE
from etcd_cluster.state.desired import SSH_PORT

STORE_LOGINS = {  # what the credentials file must contain, by kind of store
    "s3": "ACCESS_KEY_ID:SECRET_ACCESS_KEY for the backup store",
    "sftp": "a new private key only for the backup store, without a passphrase,",
}
NO_LIFECYCLE_RULE = (
    "no lifecycle rule of the bucket may delete old files: that destroys all backups"
)
LABEL_WIDTH = 9


@dataclass(frozen=True, kw_only=True)
class InitResult:
    """A stack that was written, and what it still needs."""

    stack: str
    is_selected: bool
    proposal: StackProposal
    folder: ProjectFolder
    needs_export: bool  # the passphrase was typed
    needs_install: bool  # the virtual environment of the user lacks this program
    missing_plugins: Sequence[str]
    is_loopback_proxied: bool = False
    secrets_provider: str | None = None

    @property
    def has_errors(self) -> bool:
        """Whether preflight errors or obstacles to the adoption would stop `pulumi up`."""
        levels = {finding.level for finding in self.proposal.findings}
        return "error" in levels or bool(self.proposal.refusals)

    @property
    def store_login(self) -> str:
        """A description of the credentials that the backup store needs, or "" if it needs none."""
        store = self.proposal.config.get("backup", {}).get("store", "")
        return STORE_LOGINS.get(store.partition(":")[0], "")


def result_json(result: InitResult) -> dict[str, object]:
    """Return the report on the stack that `init` created as JSON values."""
    content: dict[str, object] = {
        "stack": result.stack,
        "files": result.folder.new_names,
        "config": result.proposal.config,
        "findings": [finding.model_dump(by_alias=True) for finding in result.proposal.findings],
        "next": _next_commands(result),
    }
    if cluster := result.proposal.cluster:
        content["running_cluster"] = cluster.cluster_id
        content["refusals"] = list(map(_refusal_text, result.proposal.refusals))
    return content


def result_text(result: InitResult) -> str:
    """Format the report on the stack that `init` created as human-readable text."""
    sections = [
        _members_table(result.proposal),
        "\n".join(_labelled(label, text) for label, text in _choices(result)),
        _findings_text(result.proposal.findings, result.proposal.machines),
        _next_text(result),
    ]
    if cluster := result.proposal.cluster:
        heading = f"The cluster {cluster.cluster_id} runs on these hosts already:"
        sections.insert(1, f"{heading}\n{describe_formers(cluster.state.formers)}")
    for refusal in result.proposal.refusals:
        sections.insert(-1, wrap_text(f"Before the adoption: {_refusal_text(refusal)}", hanging=""))
    return "\n" + "\n\n".join(sections)


def _refusal_text(refusal: Refusal) -> str:
    """Format a refusal so that it advises `pulumi up` instead of running `init` again."""
    fix_options = []
    for fix_option in refusal.fix:
        actions = tuple(UP if action == AGAIN else action for action in fix_option.actions)
        fix_options.append(copy_with(fix_option, actions=actions))
    return copy_with(refusal, fix=tuple(fix_options)).message


def _vm_rows(config: Keys) -> list[tuple[str, str, str]]:
    rows = [("member", "address", "hypervisor")]
    for name, member in config["members"].items():
        uri = config["hypervisors"][member["hypervisor"]]["uri"]
        rows.append((name, member["address"], f"{member['hypervisor']} ({uri})"))
    return rows


def _host_rows(proposal: StackProposal) -> list[tuple[str, str, str]]:
    rows = [("member", "address", "login")]
    for name, host in proposal.hosts.items():
        destination = host.destination
        port = "" if destination.port == SSH_PORT else f" port {destination.port}"
        login = f"{destination.user}@{host.login_address}{port}"
        if host.jumps:
            login += f", behind {' and '.join(jump.address for jump in host.jumps)}"
        if destination.hops[0].proxy_command:
            login += ", through a proxy command"
        rows.append((name, proposal.config["members"][name]["address"], login))
    return rows


def _members_table(proposal: StackProposal) -> str:
    rows = _vm_rows(proposal.config) if "hypervisors" in proposal.config else _host_rows(proposal)
    name_width = max(LABEL_WIDTH - 2, *(len(row[0]) for row in rows))
    address_width = max(len(row[1]) for row in rows)
    return "\n".join(
        f"{name:{name_width}}  {address:{address_width}}  {login}" for name, address, login in rows
    )


def _labelled(label: str, text: str) -> str:
    wrapped = wrap_text(text.rstrip(), WIDTH - LABEL_WIDTH, hanging="")
    return f"{label:{LABEL_WIDTH}}" + wrapped.replace("\n", "\n" + " " * LABEL_WIDTH)


def _choices(result: InitResult) -> Iterator[tuple[str, str]]:
    config = result.proposal.config
    release = config["release"]
    yield "stack", f"{result.stack}, which is selected now" if result.is_selected else result.stack
    yield from result.proposal.vm_choices
    yield "etcd", f"{release['version']}, {_source_text(release, config)}"
    if backup := config.get("backup"):
        caution = NO_LIFECYCLE_RULE if backup["store"].startswith("s3:") else ""
        yield "backups", f"in {backup['store']}\n{caution}"
        yield "restic", _source_text(backup["restic"], config)
    else:
        yield "backups", f"none; {manual_page('backup')} shows how to add them"
    if config.get("open_firewall"):
        yield "firewall", "'pulumi up' keeps the rules for etcd in firewalld and ufw"
    if folder := config.get("certificates", {}).get("authority", {}).get("company_folder"):
        requests = f"the first 'pulumi up' only writes two requests into {folder}"
        yield "CA", f"{requests}; run it again when your company has signed them"
    for key in result.proposal.keys:
        yield "SSH key", f"from {key.name}; the stack has no copy, so colleagues use their own"
    if ("sudo_password",) in result.proposal.secrets:
        yield "sudo", f"with a password; {result.folder.stack_file} has an encrypted copy"
    yield "state", _backend_text(result.folder.backend_url)
    if result.secrets_provider and "://" in result.secrets_provider:
        provider = hide_url_secrets(result.secrets_provider)
        yield "secrets", f"encrypted with {provider}, which every later run needs access to"
    yield "team", f"{manual_page('team')} shows how to share the project and its state"
    yield "written", ", ".join(result.folder.new_names)
    yield from _query_warning(result)


def _query_warning(result: InitResult) -> Iterator[tuple[str, str]]:
    """Yield a warning if a URL has a query, which can contain a token.

    The URL is not encrypted, because `promote` cannot read a `release` that contains a secret.
    """
    config = result.proposal.config
    restic = config.get("backup", {}).get("restic", {})
    sources = {"release.url": config["release"], "backup.restic.url": restic}
    if keys := [key for key, source in sources.items() if "?" in source.get("url", "")]:
        found = f"{result.folder.stack_file} has the query of {' and '.join(keys)} in plain text"
        advice = "If it is a secret, use a local `archive` instead before you commit that file"
        yield "warning", f"{found}. {advice}"


def _source_text(source: Keys, config: Keys) -> str:
    if "url" not in source:
        return f"uploaded from {source.get('archive') or source['directory']}"
    server = source["url"].split("/")[2]
    if "hypervisors" in config:
        return f"downloaded from {server} by this machine"
    if source.get("delivery") == "push":
        return f"downloaded from {server} by this machine, because not every host can"
    return f"downloaded from {server} by the hosts"


def _backend_text(url: str) -> str:
    if url == SERVICE:
        return "in the Pulumi service of your login"
    if not url.startswith("file://"):
        return f"in {hide_url_secrets(url)}"
    directory = url.partition("?")[0].removeprefix("file://").rstrip("/")
    return f"in {directory}/.pulumi; it has the keys of the cluster, so back it up"


def _findings_text(findings: Sequence[Finding], machines: str) -> str:
    """Format errors, then warnings, grouped so that each fix is printed once."""
    groups = group_by_fix(finding for finding in findings if finding.level != "ok")
    if not groups:
        return f"The preflight found no problem on the {machines}."
    lines = ["The preflight found:"]
    for group in groups:
        text = finding_text(paragraphs(problem_lines(group)), group[0].fix)
        lines.append(_labelled(group[0].level, text))
    return "\n".join(lines)


def _next_text(result: InitResult) -> str:
    sentences = [f"The {result.proposal.machines} were not changed."]
    if result.missing_plugins:
        sentences.append(
            f"Pulumi will download its plugins {', '.join(result.missing_plugins)}. "
            f"Without internet, install them first: {manual_page('offline')} shows how."
        )
    if result.is_loopback_proxied:
        sentences.append("Pulumi must reach this machine without your proxy, in every shell.")
    if result.store_login:
        sentences.append(f"Write {result.store_login} into a FILE.")
    if result.proposal.cluster:
        sentences.append(
            "The stack has the names and the settings of the running cluster. "
            f"Read {manual_page('adoption')}. To see how the stack adopts the cluster, run:"
        )
    elif result.has_errors:
        sentences.append("When the errors are fixed, create the cluster:")
    else:
        sentences.append("To create the cluster, run:")
    block = with_commands(" ".join(sentences).removesuffix(":"), *_next_commands(result))
    if result.needs_export:
        block = block.replace(" &&\n", " &&   # type the passphrase\n", 1)
    return wrap_text(block.rstrip(), hanging="")


def _next_commands(result: InitResult) -> list[str]:
    commands = [EXPORT_PASSPHRASE] if result.needs_export else []
    if result.is_loopback_proxied:
        commands.append(BYPASS_PROXY)
    if result.needs_install:
        commands.append("pulumi install")
    if result.store_login:
        commands.append(f"{set_secret_command('backup', 'credentials')} < FILE")
    if cluster := result.proposal.cluster:
        adopt = pulumi_line("config", "set", f"{NAMESPACE}:adopt", cluster.cluster_id)
        return [*commands, adopt, pulumi_line("preview")]
    return [*commands, pulumi_line("up", "--suppress-outputs")]
