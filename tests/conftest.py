"""Settings of the processes that run the tests."""

import gc

# The tests of the planner keep many states. With the default, 700, collections take a quarter of their time.
gc.set_threshold(50_000)
