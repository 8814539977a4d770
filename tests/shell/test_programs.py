"""The preflight knows every program that a script calls."""

import re
import subprocess

from etcd_cluster.preflight.programs import PROGRAMS
from etcd_cluster.shell import library

COREUTILS = """base64 basename cat chgrp chmod chown comm cp cut date dd df dirname du env head id install ln ls mkdir
mkfifo mktemp mv nice nproc od paste readlink realpath rm rmdir seq sha256sum sleep sort stat sync tac tail tee timeout
touch tr truncate uname uniq wc"""
SYSTEMD = "journalctl systemctl systemd-detect-virt systemd-run systemd-socket-activate timedatectl"
ONLY_IF_INSTALLED = """apt-get chronyc chronyd cloud-init dnf dpkg dpkg-query firewall-cmd firewall-offline-cmd
restorecon rpm tar ufw"""
OUR_OWN = "etcd etcdctl etcdutl run_once"  # Python writes this function
NOT_AS_A_COMMAND = {"bzip2", "ssh"}  # one is in a variable, and restic starts the other
FILES = [
    path
    for pattern in ("shell/*.sh", "components/remote/scripts/*.sh", "ssh/scripts/**/*.sh", "etcd/*.sh", "etcd/*/*")
    for path in library.FOLDER.parent.glob(pattern)
    if path.is_file() and path.parent.name != "config_keys" and re.match(rb"#!.*sh|# shellcheck", path.read_bytes())
]
TOKEN = re.compile(r"\\.|\$\(|.", re.DOTALL)
NO_COMMANDS = re.compile(r"\[\[ .*? \]\]|=\([^()]*\)|^ *[^()\n]+\)$|\$\{[^{}]*\}", re.MULTILINE)
KEYWORD = r"if|elif|while|until|then|else|do|!|\w+=[^\s(]*"
WRAPPER = r"(?:exec|env|nice|xargs|unshare)(?: [-\d]\S*)*|timeout(?: -\S+(?: \d+)?)*(?: \d+| Q)?"
COMMAND = re.compile(rf"(?:^|[|&;({{]| -exec ) *((?:(?:{KEYWORD}|{WRAPPER}) +)*[a-z][\w.-]*)(?=[ ;)]|$)", re.MULTILINE)


def bash(text: str) -> str:
    return subprocess.run(["bash", "-s"], input=text, capture_output=True, text=True, check=True).stdout


def without_quotes(text: str) -> str:
    """Q stands for each quoted text. The commands that are substituted in it stay."""
    kept, inside = [], ["("]
    for token in TOKEN.findall(text):
        if inside[-1] == token != "(":
            inside.pop()
        elif token == "$(" and inside[-1] != "'":
            inside.append("(")
            kept.append("(")
        elif inside[-1] == "(":
            kept.append("Q" if token in "'\"" else token)
            if token in "('\"":
                inside.append(token)
            elif token == ")" and len(inside) > 1:
                inside.pop()
    return "".join(kept)


def commands(text: str) -> set[str]:
    code = without_quotes(bash(f"script() {{\n{text}\n}}\ndeclare -f script | tail -n +2"))
    code = NO_COMMANDS.sub("=", re.sub(r"\(\(.*\)\)", "=", code))
    return {word for found in COMMAND.findall(code) for word in found.split() if re.fullmatch(r"[a-z][\w.-]*", word)}


def test_commands_are_found_but_no_words_of_messages() -> None:
    text = """a "it's $(b 'x | y' | c), see; that" && X=1 timeout "$T" d\ncase $1 in e | f) g ;; esac"""
    assert commands(text) == {"a", "b", "c", "timeout", "d", "case", "g", "esac"}


def test_the_preflight_checks_exactly_the_programs_that_scripts_call() -> None:
    texts = [path.read_text() for path in FILES]
    functions = re.findall(r"(\w+)\(\) [{(]", "".join(texts))
    known = f"bash {bash('compgen -bk')} {COREUTILS} {SYSTEMD} {ONLY_IF_INSTALLED} {OUR_OWN}".split()
    called = set().union(*map(commands, texts)) - {*functions, *known}
    assert called | NOT_AS_A_COMMAND == set(PROGRAMS)
