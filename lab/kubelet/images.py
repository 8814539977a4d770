"""images.py VERSION < NAMES: prints an archive of images with these names, for `ctr images import`.

The images have no files. Each names a directory of programs, which runc.py mounts. So no node
unpacks 300 MB, and a pod still sees no other file of its node.
"""

import hashlib
import io
import json
import sys
import tarfile

EMPTY_LAYER = bytes(2 * tarfile.BLOCKSIZE)


def configuration(program: str, version: str) -> dict[str, object]:
    """The configuration of this program's image."""
    directory = {"pause": "runtime", "etcd": "etcd"}.get(program, version)
    # With fewer garbage collections, a program starts with less CPU time.
    variables = ["PATH=/usr/local/bin", f"LAB_PROGRAMS={directory}", "GOGC=400"]
    digest = hashlib.sha256(EMPTY_LAYER).hexdigest()
    return {
        "os": "linux",
        "architecture": "amd64",
        "config": {"Entrypoint": [program], "Env": variables},
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]},
    }


def archive_files(images: list[str], version: str) -> dict[str, bytes]:
    """The content of the archive, in the format of `docker save`."""
    files = {"layer.tar": EMPTY_LAYER}
    manifest = []
    for image in images:
        program, _tag = image.split("/")[-1].split(":")
        files[program] = json.dumps(configuration(program, version)).encode()
        manifest.append({"RepoTags": [image], "Config": program, "Layers": ["layer.tar"]})
    return files | {"manifest.json": json.dumps(manifest).encode()}


if __name__ == "__main__":
    with tarfile.open(fileobj=sys.stdout.buffer, mode="w|") as archive:
        for name, content in archive_files(sys.stdin.read().split(), sys.argv[1]).items():
            header = tarfile.TarInfo(name)
            header.size = len(content)
            archive.addfile(header, io.BytesIO(content))
