"""The command line of operations; its verbs and options are in commands/arguments.py.

The commands take long to import, so they are imported only if the result is not known yet.
"""

import gc
import signal
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from types import TracebackType

from etcd_cluster.operations.commands.shared import arguments
from etcd_cluster.operations.commands.shared.arguments import Arguments
from etcd_cluster.operations.detach import detach
from etcd_cluster.operations.errors import OperationError, RefusalError, StoppedError
from etcd_cluster.operations.progress import print_progress
from etcd_cluster.operations.stack.cache import SharedResult, shared_result
from etcd_cluster.operations.stack.no_cluster import has_no_cluster_note
from etcd_cluster.operations.stack.previous_output import join_output, previous_text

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
        print_progress(f"{asked.command} {ENDS.get(error.exit_code, 'failed')}: {error}", last=True)
        if asked.json:
            from etcd_cluster.operations.plan.steps import error_json  # noqa: PLC0415  slow to import

            sys.stdout.write(error_json(error) + "\n")
        return error.exit_code
    except KeyboardInterrupt:
        print_progress(
            f"{asked.command} was interrupted. Run the command again to continue", last=True
        )
        return StoppedError.exit_code


def _crashed(kind: type[BaseException], error: BaseException, trace: TracebackType | None) -> None:
    import traceback  # noqa: PLC0415  slow to import, and rarely needed

    print_progress("".join(traceback.format_exception(kind, error, trace)), last=True)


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
            from etcd_cluster.operations.commands.shared.on_hosts import run  # noqa: PLC0415
        answer = run(asked, wanted)
        code, result = answer.code, SharedResult("", answer.text)
    if result.words:
        print_progress(result.words)
    sys.stdout.write(
        (join_output(asked.machine) if asked.command == "join" else result.text) + "\n"
    )
    return code


def _known(asked: Arguments, wanted: str) -> SharedResult | None:
    """The result, if it is known already or shared with the commands of other members; otherwise None."""
    if asked.command == "join" and asked.machine and previous_text("machine") == asked.machine:
        return SharedResult("", "")
    if asked.command == "join" and has_no_cluster_note(wanted):
        return SharedResult(
            f"no host has a member yet, so {asked.member} has no cluster to join", ""
        )
    if asked.command != "preflight" or asked.member is None or asked.stack:
        return None

    def find() -> dict[str, SharedResult]:
        with _importing():
            from etcd_cluster.operations.commands.preflight import found  # noqa: PLC0415
        return found(asked, wanted)

    question = " ".join([asked.command, *(["again"] if asked.again else [])])
    return shared_result(question, wanted, asked.member, find)


if __name__ == "__main__":
    sys.exit(main())
