"""What a host reports about its member to `status`."""

import base64

from etcd_cluster.observe import inspection
from etcd_cluster.state.inspection import Inspection
from tests.helpers.directory import GERMAN_SHA256SUM, Place


def test_the_output_of_inspect_is_parsed() -> None:
    told = inspection.parse_inspection(
        "since 1700000000\nquota 1024\nchanged /a b/c\ncertificate server !!!\nchanged /a\n"
    )
    assert told == Inspection(since=1700000000.0, quota=1024, changed=("/a", "/a b/c"))
    broken = base64.b64encode(b"no certificate").decode()
    assert inspection.parse_inspection(f"certificate server {broken}\n") == Inspection()


def test_a_changed_file_is_found_on_a_host_whose_programs_speak_another_language(tmp_path) -> None:
    place = Place(tmp_path)
    place.settings("s")
    place.bootstrap("r", "s")
    place.upload("releases/1/.sums", f"{'0' * 64}  etcd\n")
    (place.bin / "sha256sum").write_text(GERMAN_SHA256SUM)
    (place.bin / "sha256sum").chmod(0o755)
    assert (
        f"{place.root}/releases/1/etcd"
        in inspection.parse_inspection(place.run("inspect", WHOLE="yes", PORTS="1").stdout).changed
    )
