"""One command of virsh with its arguments, and the layouts of its output."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field

from tests.simulated_libvirt.hypervisor import Guests, Hypervisor

WITH_VALUE = {"--pool", "--network", "--interface", "--target", "--base", "--dest", "--format"}


@dataclass
class Request:
    uri: str
    hypervisor: Hypervisor
    guests: Guests
    words: list[str] = field(default_factory=list)  # the positional arguments
    options: dict[str, str] = field(default_factory=dict)  # a flag has the value ""

    def parse(self, arguments: Sequence[str]) -> None:
        remaining = iter(arguments)
        for word in remaining:
            if word.startswith("--"):
                self.options[word] = next(remaining) if word in WITH_VALUE else ""
            else:
                self.words.append(word)

    def subject(self, option: str) -> str:
        """Return the value of the option, or else the first positional argument."""
        return self.options.get(option) or self.words[0]


# Each returns its output, or None for no output, or raises LibvirtError.
Commands = Mapping[str, Callable[[Request], str | None]]


def fields(values: Mapping[str, object]) -> str:
    """Return the lines `NAME: VALUE`, as the info commands print them."""
    words = {name: ("no", "yes")[value] if isinstance(value, bool) else value for name, value in values.items()}
    return "\n".join(f"{name + ':':<15} {word}" for name, word in words.items())
