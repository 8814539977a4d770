"""The command line of operations; its verbs and options are in commands/arguments.py.

The commands take long to import, so they are imported only if the result is not known yet.
"""

import gc
import signal
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from types import TracebackType

from etcd_cluster.operations.commands import arguments
from etcd_cluster.operations.commands.arguments import Arguments
from etcd_cluster.operations.detach import detach
from etcd_cluster.operations.errors import OperationError, RefusalError, StoppedError
from etcd_cluster.operations.progress import say
from etcd_cluster.operations.stack.cache import Result, shared
from etcd_cluster.operations.stack.no_cluster import noted
from etcd_cluster.operations.stack.previous_output import joined, remembered

ENDS = {RefusalError.exit_code: "refused", StoppedError.exit_code: "ended"}


def main() -> int:
    """The exit code."""
    asked = arguments.read()
    gc.freeze()  # as in `_importing`: most commands of a `pulumi up` import nothing else
    if asked.command in arguments.CHANGES:
        detach(lambda: _main(asked))
    return _main(asked)


def _main(asked: Arguments) -> int:
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    sys.excepthook = _crashed
    try:
        return _answered(asked, "" if asked.stack else sys.stdin.read())
    except OperationError as error:
        say(f"{asked.command} {ENDS.get(error.exit_code, 'failed')}: {error}", last=True)
        if asked.json:
            from etcd_cluster.operations.plan.steps import printed_error  # noqa: PLC0415  slow to import

            sys.stdout.write(printed_error(error) + "\n")
        return error.exit_code
    except KeyboardInterrupt:
        say(f"{asked.command} was interrupted. Run the command again to continue", last=True)
        return StoppedError.exit_code


def _crashed(kind: type[BaseException], error: BaseException, trace: TracebackType | None) -> None:
    import traceback  # noqa: PLC0415  slow to import, and rarely needed

    say("".join(traceback.format_exception(kind, error, trace)), last=True)


@contextmanager
def _importing() -> Iterator[None]:
    """Keeps garbage collections away from the imported modules: also the last one, which takes 0.1 s otherwise."""
    gc.disable()
    yield
    gc.freeze()
    gc.enable()


def _answered(asked: Arguments, wanted: str) -> int:
    code, result = 0, _known(asked, wanted)
    if result is None:
        with _importing():
            from etcd_cluster.operations.commands.run import run  # noqa: PLC0415
        answer = run(asked, wanted)
        code, result = answer.code, Result("", answer.text)
    if result.words:
        say(result.words)
    sys.stdout.write((joined(asked.machine) if asked.command == "join" else result.text) + "\n")
    return code


def _known(asked: Arguments, wanted: str) -> Result | None:
    """The result, if it is known already or shared with the commands of other members; otherwise None."""
    if asked.command == "join" and asked.machine and remembered("machine") == asked.machine:
        return Result("", "")
    if asked.command == "join" and noted(wanted):
        return Result(f"no host has a member yet, so {asked.member} has no cluster to join", "")
    if asked.command != "preflight" or asked.member is None or asked.stack:
        return None

    def find() -> dict[str, Result]:
        with _importing():
            from etcd_cluster.operations.commands.preflight import found  # noqa: PLC0415
        return found(asked, wanted)

    question = " ".join([asked.command, *(["again"] if asked.again else [])])
    return shared(question, wanted, asked.member, find)


if __name__ == "__main__":
    sys.exit(main())
