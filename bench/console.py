"""Where the benchmarks print their tables."""

from rich.console import Console

# In a narrower console, rich cuts figures off.
CONSOLE = Console(width=300)
