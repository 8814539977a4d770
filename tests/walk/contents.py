"""The file sets on simulated hosts, whose parts say what they contain, such as the settings "faster-2"."""

from collections.abc import Mapping

from etcd_cluster.state.desired import FileSet


class Contents(FileSet):
    """A file set of the real program, which names its directories after digests."""

    names: FileSet

    @property
    def id(self) -> str:
        return self.names.id


def with_meanings(names: FileSet, meanings: Mapping[str, str]) -> FileSet:
    installed, dash, variant = names.credentials.partition("-")  # the phase `check` derives the variant "new"
    if installed not in meanings:
        return names
    settings, credentials = meanings[names.settings], meanings[installed] + dash + variant
    trusted = meanings[installed].partition("-")[2].removesuffix("-root") + dash + variant
    restart = f"{names.version}-{settings}-{trusted}"
    return Contents(release=names.version, settings=settings, credentials=credentials, restart=restart, names=names)


def names_of(file_set: FileSet) -> FileSet:
    """Return the names that a script finds on the host."""
    return file_set.names if isinstance(file_set, Contents) else file_set
