"""The releases of etcd before and after the usual one, as lab/release builds them."""

FIRST, LAST = "3.5.37", "3.7.5"


def release(version: str) -> dict[str, str]:
    return {"version": version, "directory": f".cache/release/{version}"}
