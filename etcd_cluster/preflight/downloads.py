"""Determines the tools that a host needs to download a file. Pure."""

UNPACKERS = {"bz2": ("bzip2",), "deb": ("dpkg-deb",)}


def download_programs(url: str) -> tuple[str, ...]:
    """Return the tools that a host needs to download and unpack the URL, by its extension."""
    if not url:
        return ()
    file = url.partition("#")[0].partition("?")[0]
    return ("curl", *UNPACKERS.get(file.rpartition(".")[2], ()))
