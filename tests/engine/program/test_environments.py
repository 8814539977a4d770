"""The installed wheel in the project of examples/environments, where production waits for staging."""

import json
import re
import shutil
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta
from pathlib import Path

import pytest

from tests.engine.conftest import PROJECT, VERSION, Machines, made
from tests.engine.helpers.project import Project, blocks

EXAMPLE = PROJECT / "examples/environments"
PREVIEW = "pulumi preview --stack production"
UP = "pulumi up --yes --skip-preview --suppress-outputs --stack"
SET = "pulumi config set --path --stack"


@pytest.fixture(scope="module")
def machines(the_lab: None) -> Iterator[Machines]:  # noqa: ARG001
    """One machine for staging, and one for production."""
    with made("environs", 2) as those:
        yield those


@pytest.fixture(scope="module")
def project(machines: Machines, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Project]:
    """A copy of the example, set up as its README says, but with one member in production. Both clusters run."""
    project = Project(tmp_path_factory.mktemp("environments") / "etcd")
    shutil.copytree(EXAMPLE, project.folder)
    project.install()
    (project.folder / "releases").mkdir()
    (project.folder / "releases" / VERSION).symlink_to(PROJECT / ".cache/release" / VERSION)
    production = project.folder / "Pulumi.production.yaml"
    production.write_text(re.sub("    m[23]: .*\n", "", production.read_text()))
    project.fill_in("staging", list(machines.machines[:1]))
    project.fill_in("production", list(machines.machines[1:]))
    for stack in ("staging", "production", "other"):  # a killed test run may have left them
        project.run(f"pulumi stack rm --force --yes --preserve-config {stack}")

    def create_cluster(stack: str) -> None:
        project.succeed(f"pulumi stack init {stack}")
        project.succeed(f"pulumi config set --stack {stack} --secret --path etcd-cluster:ssh.private_key", machines.key)
        project.succeed(f"{UP} {stack}")

    with ThreadPoolExecutor() as threads:
        list(threads.map(create_cluster, ("staging", "production")))
    yield project
    for stack in ("staging", "production"):
        project.succeed(f"pulumi stack rm --force --yes {stack}")


def wait_in_staging(project: Project, hours: int) -> None:
    """Staging has run everything for so many more hours."""
    state = json.loads(project.succeed("pulumi stack export --stack staging"))
    stack, component = [one for one in state["deployment"]["resources"] if "healthy_since" in one.get("outputs", {})]
    earlier = timedelta(hours=hours)
    stack["outputs"]["healthy_since"] = component["outputs"]["healthy_since"] = {
        key: {f"{datetime.fromisoformat(at) - earlier:%Y-%m-%dT%H:%M:%SZ}": value for at, value in times.items()}
        for key, times in component["outputs"]["healthy_since"].items()
    }
    project.succeed("pulumi stack import --stack staging", json.dumps(state))


def lines(text: str) -> list[str]:
    """The lines without what differs in each run: times, the number of members, and which one leads."""
    text = re.sub(r"\d\d\d\d-\d\d-\d\d \d\d:\d\d UTC|^ +\d+\.\d+s", "TIME", text, flags=re.MULTILINE)
    text = re.sub(r"\d of \d members healthy, leader m\d|plan: restart m\d", "PRODUCTION", text)
    return [line.rstrip() for line in text.splitlines() if line.strip()]


def test_a_wheel_in_an_empty_project_creates_a_cluster(project: Project) -> None:
    program = project.succeed("command -v etcd-cluster")
    package = project.succeed("python -c 'import etcd_cluster; print(etcd_cluster.__file__)'")
    for path in (program, package):
        assert Path(path.strip()).resolve().is_relative_to(project.folder / ".venv")
    assert str(PROJECT) not in project.succeed("python -c 'import sys; print(*sys.path)'").split()
    assert "1 of 1 members healthy" in project.succeed("etcd-cluster status --stack production")


def test_the_wheel_has_the_manual(project: Project) -> None:
    title = (PROJECT / "docs/recovery.md").read_text().splitlines()[0].removeprefix("# ")
    assert title in project.succeed("etcd-cluster help recovery")


@pytest.mark.soak
def test_the_commands_of_the_example_print_what_its_readme_shows(project: Project) -> None:
    examples = list(blocks(EXAMPLE / "README.md"))
    assert examples
    for number, commands in enumerate(examples):
        if number == 2:
            wait_in_staging(project, 24)
        for command, expected in commands:
            printed, place = lines(project.run(command).text), 0
            for line in lines("\n".join(expected)):
                if line != "...":
                    assert line in printed[place:], f"{command}\n{line}\n\n{chr(10).join(printed)}"
                    place = printed.index(line, place) + 1
            if "..." not in expected:
                assert len(printed) == len(lines("\n".join(expected))), printed


def refuse_a_change_unless_it_has_a_reason_or_goes_back(project: Project) -> None:
    project.succeed(f"{SET} production etcd-cluster:settings.log_level warn")
    refused = project.run(PREVIEW)
    assert refused.code != 0
    assert "settings.log_level: default (info) -> warn" in refused.text
    assert (
        "staging runs default (info), and has never run the new value; make this change in staging first"
        in refused.text
    )
    project.succeed(f"{SET} production etcd-cluster:promotion.override 'CVE-2026-1234: cannot wait'")
    passed = project.succeed(f"{UP} production")
    assert "warning: promotion.override allows this change, so staging was not checked: CVE-2026-1234" in passed
    project.succeed(f"{PREVIEW} --expect-no-changes")

    project.succeed(f"{SET} production etcd-cluster:settings.log_level error")
    assert (
        'a new reason into promotion.override. "CVE-2026-1234: cannot wait" was written for an earlier'
        in project.run(PREVIEW).text
    )
    project.succeed("pulumi config rm --path --stack production etcd-cluster:settings.log_level")
    assert "plan: restart m" in project.succeed(PREVIEW)


def refuse_a_change_despite_the_profile_and_restored_cluster(project: Project) -> None:
    file = project.folder / "Pulumi.production.yaml"
    project.succeed("pulumi config rm --path --stack production etcd-cluster:promotion.override")
    written = file.read_text()
    slow = f"{SET} production etcd-cluster:settings.watch_progress_notify_interval 10m"
    project.succeed(f"{SET} production etcd-cluster:restored_cluster abcdef && {slow}")
    refused = project.run(PREVIEW)
    assert refused.code != 0
    assert "settings.watch_progress_notify_interval: 5s -> 10m" in refused.text, "the hosts have another cluster"

    file.write_text(written)
    project.succeed(f"{SET} production etcd-cluster:restored_cluster abcdef && {UP} production")
    project.succeed(f"{SET} production etcd-cluster:probe false && {slow}")
    assert "has to wait for staging" in project.run(PREVIEW).text, "the key is left over from the last run"
    file.write_text(written)


@pytest.mark.soak
def test_only_an_override_lets_a_change_pass_that_staging_has_not_run(project: Project) -> None:
    refuse_a_change_unless_it_has_a_reason_or_goes_back(project)
    refuse_a_change_despite_the_profile_and_restored_cluster(project)


def refuse_a_change_while_staging_is_unhealthy(project: Project, machines: Machines) -> None:
    project.succeed(f"{SET} staging etcd-cluster:settings.max_wals 6")
    project.succeed(f"{UP} staging")
    project.succeed("pulumi preview --stack staging --expect-no-changes")
    wait_in_staging(project, 24)
    project.succeed("etcd-cluster promote --from staging --to production")
    staging = machines.machines[0]["name"]
    machines.run(staging, "systemctl stop etcd")
    refused = project.run(PREVIEW)
    assert refused.code != 0
    assert "this change of production has to wait for staging" in refused.text
    assert "s1: " in refused.text
    machines.run(staging, "systemctl start etcd")
    project.succeed(PREVIEW)

    # With another passphrase, only the outputs of staging can be read.
    other = "PULUMI_CONFIG_PASSPHRASE_FILE= PULUMI_CONFIG_PASSPHRASE=other pulumi stack"
    project.succeed(f"{other} init other")
    state = json.loads(project.succeed("pulumi stack export --show-secrets --stack staging"))
    own = json.loads(project.succeed(f"{other} export --stack other"))
    state["deployment"]["secrets_providers"] = own["deployment"]["secrets_providers"]
    project.succeed(f"{other} import --force --stack other", json.dumps(state))
    project.succeed(f"{SET} production etcd-cluster:promotion.from other")
    assert "the members of other were not checked: " in project.succeed(PREVIEW)
    project.succeed("pulumi stack rm --force --yes other")


def refused_preview(project: Project, source: str, value: int) -> str:
    """What the refused preview of production prints, with this stack to follow and this value of a setting."""
    keys = f"--plaintext etcd-cluster:promotion.from={source} --plaintext etcd-cluster:settings.max_wals={value}"
    project.succeed(f"pulumi config set-all --path --stack production {keys}")
    refused = project.run(PREVIEW)
    assert refused.code != 0
    return refused.text


def read_the_outputs_of_staging_from_a_file(project: Project) -> None:
    project.succeed("pulumi stack output --json --stack staging | iconv -t UTF-16 >staging.json")
    refused = refused_preview(project, "staging.json", 8)
    assert "the stack of staging.json runs 6, and has never run the new value" in refused


@pytest.mark.soak
def test_production_checks_as_much_of_staging_as_it_can_read(project: Project, machines: Machines) -> None:
    refuse_a_change_while_staging_is_unhealthy(project, machines)
    read_the_outputs_of_staging_from_a_file(project)


def test_a_stack_that_does_not_exist_cannot_be_followed(project: Project) -> None:
    refused = refused_preview(project, "nosuch", 9)
    assert "the stack nosuch does not exist; correct promotion.from, or create the stack" in refused


@pytest.mark.soak
def test_a_promoted_quota_below_the_data_is_refused(project: Project, machines: Machines) -> None:
    fill = "for n in $(seq 30); do head -c 1000000 /dev/zero | tr '\\0' x | etcdctl put filling-$n; done"
    machines.run(machines.machines[1]["name"], fill)
    project.succeed(f"{SET} staging etcd-cluster:settings.quota 16MiB && {UP} staging")
    project.succeed("pulumi config rm --stack production etcd-cluster:promotion")
    promoted = project.succeed("etcd-cluster promote --from staging --to production")
    assert "this lowers settings.quota from 4GiB to 16MiB" in promoted
    refused = project.run("etcd-cluster preview --stack production")
    assert (refused.code, "but settings.quota is 16 MiB" in refused.text) == (3, True), refused.text
