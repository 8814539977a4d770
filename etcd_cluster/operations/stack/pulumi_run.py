"""The run of Pulumi that has started this process. Only the command lines of its parents tell."""

import re
from contextlib import suppress
from dataclasses import dataclass
from functools import cache
from pathlib import Path

# Starts the commands of the Pulumi program. Its last argument is the address of the engine.
PLUGIN = "pulumi-resource-command"
ADDRESS = re.compile(r"[\w.\[\]:-]+:\d+")
DESTROY = {"destroy", "down", "dn"}
WITHOUT_TABLE = {"--non-interactive", "--diff", "--json", "-j"}


@dataclass(frozen=True, kw_only=True)
class PulumiRun:
    """All fields are empty if Pulumi has not started this process."""

    engine: str = ""  # its address; only a command of the program has it
    started_at: float = 0
    words: frozenset[str] = frozenset()  # of its command line; of an option only its name
    has_terminal: bool = False

    @property
    def shows_table(self) -> bool:
        """Whether a person sees a row for each resource, and no lines of progress."""
        return self.has_terminal and not self.words & WITHOUT_TABLE

    def with_own_command(self, advice: str) -> str:
        """Nobody has typed a command that Pulumi starts, so nobody can run that one again."""
        if not self.engine:
            return advice
        verb = "destroy" if self.words & DESTROY else "up"
        return re.sub("(?<=[Rr]un )the command(?= again)", f"'pulumi {verb}'", advice)


@cache
def current_run() -> PulumiRun:
    """A command that can outlive its parents calls this before its work."""
    import psutil  # noqa: PLC0415  slow to import

    engine = ""
    with suppress(psutil.Error, OSError):
        for process in psutil.Process().parents():
            program, *arguments = process.cmdline() or [""]
            if Path(program).name == PLUGIN and arguments and ADDRESS.fullmatch(arguments[-1]):
                engine = arguments[-1]
            elif Path(program).name == "pulumi":
                return PulumiRun(
                    engine=engine,
                    started_at=process.create_time(),
                    words=frozenset(word.partition("=")[0] for word in arguments),
                    has_terminal=process.terminal() is not None,
                )
    return PulumiRun(engine=engine)
