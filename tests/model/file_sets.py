"""The file sets of members in the model, by name."""

from etcd_cluster.common.copies import copy_with
from etcd_cluster.state.desired import FileSet
from tests.helpers.desired_states import file_set

FILE_SETS = {
    "plain": file_set(),
    "faster": file_set("faster"),
    "renewed": file_set(credentials="renewed"),  # needs no restart from `plain`
    "refused": file_set("refused"),  # etcd does not start with these settings
    "old": file_set(release="3.5.35"),
    "older": file_set(release="3.5.31"),  # too old for an upgrade to 3.6
    "new": file_set(release="3.7.3"),
}
# A member that waits in a pause gets new certificates with its own release and settings.
FILE_SETS |= {
    f"{name}, renewed": copy_with(made, credentials="renewed")
    for name, made in FILE_SETS.items()
    if name not in {"plain", "renewed"}
}
NAMES = {made.id: name for name, made in FILE_SETS.items()}
REFUSED = "refused"
MINOR = {name: int(made.version.split(".")[1]) for name, made in FILE_SETS.items()}


def revised(name: str) -> FileSet:
    """The file set of that name."""
    return FILE_SETS[name]
