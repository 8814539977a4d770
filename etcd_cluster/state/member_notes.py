"""Facts from the stack that a per-member command needs besides the desired state. Pure."""

from dataclasses import dataclass


@dataclass(frozen=True)
class MemberNotes:
    """Changes in the stack since Pulumi recorded the input of a command for one member."""

    vm_deleted: bool = False  # the stack has no VM for the member any more
    has_domain: bool = False  # the stack has a VM for it. The input of `leave` does not name one
    export_error: str = ""  # why the other members could not be read from the stack
    newcomers: tuple[str, ...] = ()  # members that the input lacks. They may join only afterwards
    returning: str = ""  # the release with which the member joins again; empty: it does not
    skipped_checks: tuple[str, ...] = ()  # `preflight.skip` of the current configuration


NO_NOTES = MemberNotes()
