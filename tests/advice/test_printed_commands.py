"""A printed command reaches the shell with the names that it was built from, and a block stops at a failure."""

import ast
import re
import shlex
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from etcd_cluster.advice.actions import Again, Command, Local, MoveAway, Pulumi
from etcd_cluster.advice.fixes import fix_option
from etcd_cluster.advice.problems import problem_with_fix
from etcd_cluster.common.text_layout import with_commands, wrap_text
from etcd_cluster.config.namespace import set_secret_command
from etcd_cluster.hypervisors.virsh import virsh_line
from etcd_cluster.local.progress import bounded_text
from etcd_cluster.preflight.host_checks import login_shell_error
from etcd_cluster.project.init.identities import agent_command
from etcd_cluster.state.causes import open_files_option

PROJECT = Path(__file__).parents[2]
SOURCES = sorted(
    path for folder in ("components", "config", "etcd_cluster") for path in (PROJECT / folder).rglob("*.py")
)
TOOLS = (
    "apt|apt-get|cd|chmod|chown|cp|curl|df|dnf|du|echo|etcd-cluster|etcdctl|etcdutl|export|firewall-cmd|git|ip|"
    "journalctl|kubeadm|kubectl|ln|mkdir|mv|openssl|pip|pulumi|qemu-img|resize2fs|restic|rm|rpm|scp|sha256sum|ssh|"
    "ssh-add|ssh-copy-id|ssh-keygen|ssh-keyscan|sudo|systemctl|tar|ufw|usermod|virsh"
)
# Sentences about a tool, and its name with a version or a label.
PROSE = r"(?:cannot|connects,|does|exited|is|reaches) |\x00(?:VERSION|previous|member|command\.name)"
COMMAND = re.compile(rf"(?:^ *|\n +|(?<!\w)'|&& |\| |\x01)(?:{TOOLS}) (?!{PROSE})((?:[^'\n]|'[^ .,;:)?])*)")
IS_QUOTED = re.compile(r"shlex\.|quote|[\w.]*\b[A-Z_0-9]+\b|\w*(?:command|_line)\b|.*\.command$|nearest\[0\]|topic$")
NOT_FOR_PASTING = {
    ("etcd_cluster/ssh/sudo.py", "options"),
    ("etcd_cluster/ssh/sudo.py", "arguments"),
    ("etcd_cluster/hypervisors/virsh.py", "verb"),
}
NAMES = ["a b", "it's", "CORP\\ana", "$HOME `x`", "Größe", "/cache/https://example.org/?page=1", "https://u:p@h"]
LONG_NAME = "/srv/" + 20 * "my keys/"
BUILDERS = {
    "Command": lambda name: fix_option(Command(arguments=("keys", name), stack="s")),
    "Again": lambda name: fix_option(Again(add=("--without", name))),
    "Pulumi": lambda name: fix_option(Pulumi(arguments=("state", name))),
    "Local": lambda name: fix_option(Local(command=virsh_line("qemu:///system", ("start", name)))),
    "open files": lambda name: open_files_option("m1", [name]),
    "secret": lambda name: with_commands("Run", set_secret_command(name)),
    "ssh-add": lambda name: f"Run:\n{agent_command([Path(name)])}",
    "usermod": lambda name: login_shell_error("/bin/tcsh", name).fix,
}
TYPED_BY_USER = {"Command", "Again"}  # a URL in any other command is redacted


def nodes() -> Iterator[tuple[str, ast.AST]]:
    for path in SOURCES:
        for node in ast.walk(ast.parse(path.read_text())):
            yield f"{path.relative_to(PROJECT)}:{getattr(node, 'lineno', 0)}", node


def template(text: ast.JoinedStr) -> str:
    """The f-string with each expression between the characters 0 and 1."""
    parts = [
        part.value if isinstance(part, ast.Constant) else "\0" + ast.unparse(part.value).replace("'", '"') + "\1"
        for part in text.values
    ]
    return "".join(parts).replace("\0PROGRAM\1", "etcd-cluster")


def command_arguments(call: ast.AST) -> list[ast.expr]:
    if not isinstance(call, ast.Call):
        return []
    block = call.args[1:] if ast.unparse(call.func) == "with_commands" else []
    return [*block, *(keyword.value for keyword in call.keywords if keyword.arg == "command")]


@pytest.mark.slow
def test_every_value_in_a_command_is_a_constant_or_quoted() -> None:
    commands = []
    for place, node in nodes():
        texts = [template(one) for one in command_arguments(node) if isinstance(one, ast.JoinedStr)]
        texts += COMMAND.findall(template(node)) if isinstance(node, ast.JoinedStr) else []
        commands += [(place, value) for text in texts for value in re.findall("\0(.*?)\1", text)]
    assert len(commands) > 50
    unquoted = {(place.partition(":")[0], value) for place, value in commands if not IS_QUOTED.match(value)}
    assert unquoted == NOT_FOR_PASTING


@pytest.mark.slow
def test_no_command_continues_after_a_failure_or_bypasses_with_commands() -> None:
    unsafe = re.compile(rf"(?m)^ *(?:{TOOLS}) [^\n;]*(?:; |(?<!&&)\n +)(?:{TOOLS}) (?!{PROSE})")
    texts = [
        (place, template(node) if isinstance(node, ast.JoinedStr) else node.value)
        for place, node in nodes()
        if isinstance(node, ast.JoinedStr) or (isinstance(node, ast.Constant) and isinstance(node.value, str))
    ]
    assert [place for place, text in texts if unsafe.search(text)] == []


def printed(advice: object) -> str:
    """The indented commands of this advice, after redaction and wrapping."""
    text = problem_with_fix("a problem", [advice]) if hasattr(advice, "actions") else advice
    lines = wrap_text(bounded_text(text), 60).splitlines()
    blocks = [lines[number + 1] for number, line in enumerate(lines) if line.endswith(":")]
    return " ".join(line for line in blocks if not re.match(r" +\d\. ", line))


@pytest.mark.parametrize("builder", BUILDERS)
def test_the_shell_gets_each_name_unchanged(builder: str) -> None:
    for name in [*NAMES, LONG_NAME.rstrip("/")]:
        if "://" not in name or builder in TYPED_BY_USER:
            line = printed(BUILDERS[builder](name)).replace("&&", "").replace('"$(ssh-agent)"', "")
            words = subprocess.check_output(["bash", "-c", f"printf '%s\\n' {line}"], text=True).splitlines()
            assert name in [word.removeprefix("etcd-cluster:") for word in words]


def test_wrapping_keeps_a_long_quoted_path_whole() -> None:
    assert f"'ssh-add {LONG_NAME}'" in wrap_text(f"To load the key, run 'ssh-add {LONG_NAME}' first.")


def test_a_secret_in_the_url_of_a_command_is_still_hidden() -> None:
    assert "hunter2" not in printed(fix_option(Local(command=shlex.join(["curl", "https://me:hunter2@mirror/x"]))))


@pytest.mark.parametrize("failing", range(4))
def test_a_pasted_block_stops_at_the_first_failure(failing: int) -> None:
    actions = [Local(command=f"step {number}") for number in range(4)]
    block = str(fix_option(*actions)).partition(":\n")[2]
    step = f'step() {{ echo "$1"; [ "$1" != {failing} ]; }}\n'
    done = subprocess.run(["bash"], input=step + block, capture_output=True, text=True)
    assert done.stdout.split() == [str(number) for number in range(failing + 1)]


@pytest.mark.parametrize("name", NAMES[:5])
def test_files_are_moved_aside_by_their_names_until_a_move_fails(name: str, tmp_path: Path) -> None:
    paths = [tmp_path / one for one in (name, "busy", "later")]
    for path in paths:
        path.touch()
    tools = 'mktemp() { :; }; mv() { echo "$2"; [ "${2##*/}" != busy ]; }\n'
    command = MoveAway(members=("m1",), paths=tuple(map(str, paths))).command
    done = subprocess.run(["bash"], input=tools + command, capture_output=True, text=True)
    assert (done.returncode, done.stdout.splitlines()) == (1, [str(path) for path in paths[:2]])


# These commands need no stack, or name it themselves.
WITHOUT_STACK = r"install|login|stack (?:init|select|rm \0)"
BARE_PULUMI = re.compile(rf"(?:[Rr](?:un|epeat) '|^ *|\n +)pulumi (?!is |cannot |{WITHOUT_STACK})")
MAY_BE_BARE = {
    "etcd_cluster/common/invocation.py",  # that function
    "etcd_cluster/stack/pulumi_run.py",  # the name of the run that has ended
    "etcd_cluster/state/backups/store_causes.py",  # what hosts record. `status` prints a typed fix instead
    "components/engine/stack_state.py",  # no Pulumi runs, so there is no stack
}


def test_only_one_function_builds_the_commands_of_pulumi() -> None:
    bare, skipped = [], set()
    for place, node in nodes():
        if isinstance(node, ast.JoinedStr):
            skipped.update(node.values)
            text = "".join(part.value if isinstance(part, ast.Constant) else "\0" for part in node.values)
        elif isinstance(node, ast.Constant) and isinstance(node.value, str) and node not in skipped:
            text = node.value
        else:
            skipped.add(isinstance(node, ast.Expr) and node.value)  # a docstring
            continue
        if BARE_PULUMI.search(text) and place.partition(":")[0] not in MAY_BE_BARE:
            bare.append(place)
    assert bare == []
