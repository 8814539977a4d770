"""The file sets of members in the model, by name."""

from etcd_cluster.operations.state.desired import FileSet
from tests.operations.targets import revision

FILE_SETS = {
    "plain": revision(),
    "faster": revision("faster"),
    "renewed": revision(credentials="renewed"),  # needs no restart from `plain`
    "refused": revision("refused"),  # etcd does not start with these settings
    "old": revision(release="3.5.35"),
    "older": revision(release="3.5.31"),  # too old for an upgrade to 3.6
    "new": revision(release="3.7.3"),
}
REFUSED = "refused"
MINOR = {name: int(made.version.split(".")[1]) for name, made in FILE_SETS.items()}


def revised(name: str) -> FileSet:
    """The file set of that name."""
    return FILE_SETS[name]
