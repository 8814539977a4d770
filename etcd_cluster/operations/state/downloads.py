"""What a host needs for a file that it downloads itself. Pure."""

UNPACKERS = {"bz2": ("bzip2",), "deb": ("dpkg-deb",)}


def download_programs(url: str) -> tuple[str, ...]:
    """The programs that download and unpack this file, as far as its name shows."""
    if not url:
        return ()
    file = url.partition("#")[0].partition("?")[0]
    return ("curl", *UNPACKERS.get(file.rpartition(".")[2], ()))
