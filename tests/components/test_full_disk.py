from etcd_cluster.components.members.release import missing_space_text

MIB = 1024**2


def test_a_full_disk_is_reported_with_its_path_and_the_free_and_required_space() -> None:
    assert missing_space_text(f"room upload /root {7 * MIB + 1} /\n", 25 * MIB + 1) == (
        "/root: the file needs 26 MiB, but only 7 MiB are free on /. No host was changed.\n"
        "Free some disk space there, then run 'pulumi up' again"
    )


def test_a_disk_with_enough_space_is_not_reported() -> None:
    assert missing_space_text(f"room upload /root {25 * MIB} /\n", 25 * MIB) == ""
