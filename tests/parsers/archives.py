"""Small archives, which are the same in every run."""

import gzip
import io
import lzma
import tarfile
import zipfile


def tar(content: bytes, name: str = "größe/etcd.db") -> bytes:
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as archive:
        entry = tarfile.TarInfo(name)
        entry.size, entry.mode = len(content), 0o755
        archive.addfile(entry, io.BytesIO(content))
    return packed.getvalue()


def zipped(content: bytes, method: int = zipfile.ZIP_DEFLATED) -> bytes:
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w") as archive:
        archive.writestr(zipfile.ZipInfo("größe/etcd.db"), content, method)
    return packed.getvalue()


def gzipped(content: bytes) -> bytes:
    return gzip.compress(content, mtime=0)


def debian(content: bytes) -> bytes:
    parts = {b"debian-binary": b"2.0\n", b"data.tar.xz": lzma.compress(content)}
    return b"!<arch>\n" + b"".join(b"%-48s%-10d`\n%s" % (name, len(part), part) for name, part in parts.items())
