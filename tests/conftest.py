"""Settings of the processes that run the tests."""

import gc
import os
import signal

# The tests of the planner keep many states. With the default, 700, collections take a quarter of their time.
gc.set_threshold(50_000)

# On a machine with a proxy, servers of the tests and the engine of Pulumi are still reached directly.
_EXCEPTIONS = os.environ.get("no_proxy") or os.environ.get("NO_PROXY")
os.environ["no_proxy"] = ",".join(filter(None, ["127.0.0.1,localhost", _EXCEPTIONS]))

# A shell starts `make test &` with SIGINT ignored. Children would inherit that, and tests of Ctrl-C would never end.
signal.signal(signal.SIGINT, signal.default_int_handler)
