"""`defrag`, `free-space` and `reboot` on simulated hosts."""

import asyncio
import json
from contextlib import suppress

import pytest

from etcd_cluster.advice.errors import NotHealthyError, RefusalError
from etcd_cluster.apply.converge import converge
from tests.apply.maintained import MIB, QUOTA, Maintained, maintained
from tests.helpers.world import KilledError

COMMANDS = {"defrag": "defrag", "free-space": "defrag", "reboot": "reboot"}  # with the script that interrupts a member


def stop(place, name):
    place.machines[name].wanted, place.machines[name].running = False, None


@pytest.mark.parametrize("size", [3, 9])
@pytest.mark.parametrize("command", COMMANDS)
def test_each_member_has_one_turn_after_the_backup_and_the_leader_is_the_last(command, size):
    place = maintained(size, backup_until=30)
    assert place.command(command).code == 0
    assert place.ran(COMMANDS[command]) == [*place.names[1:], "m1"]


@pytest.mark.slow
@pytest.mark.parametrize("command", COMMANDS)
def test_a_command_that_is_killed_anywhere_is_finished_by_the_next_one(command):
    alarm = "NOSPACE" if command == "free-space" else ""
    whole = maintained(alarm=alarm)
    whole.command(command)
    for cut in range(2 * len(whole.done)):
        place = maintained(alarm=alarm)
        with pytest.raises(KilledError):
            place.command(command, cut=cut)
        with suppress(RefusalError):  # while a host boots
            place.command(command)
        asyncio.run(place.sleep(20))
        assert place.command(command).code == 0
        assert all(map(place.healthy, place.names))
        assert (place.alarm, place.keys, place.sizes) == ("", set(), whole.sizes)


@pytest.mark.parametrize("arguments", [("defrag",), ("free-space",), ("reboot", "m2")])
def test_nothing_is_done_while_another_member_is_down(arguments):
    place = maintained()
    stop(place, "m3")
    with pytest.raises(RefusalError, match=r"not all members are healthy.*\nm3: etcd does not answer"):
        place.command(*arguments)
    assert not place.done


def test_a_member_that_fails_during_the_wait_for_a_backup_stops_the_reboot(monkeypatch):
    place = maintained(backup_until=30)

    async def sleep(seconds):
        stop(place, "m3")
        await Maintained.sleep(place, seconds)

    monkeypatch.setattr(place, "sleep", sleep)
    with pytest.raises(NotHealthyError, match="m3: etcd does not answer"):
        place.command("reboot")
    assert not place.done


@pytest.mark.parametrize("command", COMMANDS)
def test_corrupt_data_are_not_touched(command):
    place = maintained(alarm="CORRUPT")
    with pytest.raises(RefusalError, match="The data of the members differ"):
        place.command(command)
    assert not place.done


def test_a_dry_run_prints_the_steps_and_locks_nothing():
    place = maintained(alarm="NOSPACE")
    assert json.loads(place.command("free-space", "--dry-run", "--json").text)["steps"] == [
        "save a snapshot",
        "remove the former values of all keys (compaction)",
        "defragment m2",
        "defragment m3",
        "move leadership from m1 to m2",
        "defragment m1",
        "disarm the alarms (if the data fits into the quota)",
        "test a write",
    ]
    assert not place.held


def test_defrag_shows_the_sizes_of_the_named_members_and_names_the_command_for_an_alarm():
    printed = json.loads(maintained().command("defrag", "m3", "--json").text)
    assert printed["members"] == [{"name": "m3", "before": QUOTA, "after": 95 * MIB}]
    assert maintained(alarm="NOSPACE").command("defrag").text.endswith(" free-space --stack s")


def test_the_alarm_stays_if_the_current_values_fill_the_quota():
    place = maintained(alarm="NOSPACE", current=92 * MIB)
    answer = place.command("free-space")
    assert (answer.code, place.alarm) == (3, "NOSPACE")
    assert ["/a/", "1", "92", "MiB"] in [line.split() for line in answer.text.splitlines()]
    assert (
        "no writes. Without previous values, its database needs 92 % of settings.quota.\nIn the project" in answer.text
    )


def test_a_rollout_ends_with_the_warning_about_a_large_database():
    place, warned = maintained(), []
    asyncio.run(converge(place.wanted, place, warned.append))
    assert [warning.endswith(" free-space --stack s") for warning in warned] == [True]


def test_the_only_unhealthy_member_is_rebooted_first():
    place = maintained()
    stop(place, "m3")
    assert json.loads(place.command("reboot", "--json").text) == {"rebooted": ["m3", "m2", "m1"]}


def test_a_host_that_does_not_return_stops_the_reboots_and_the_error_names_the_remaining_hosts():
    place = maintained(boot_seconds={"m3": 1000})
    with pytest.raises(NotHealthyError, match=r"(?s)of m2 is done.*m3: its host is not back.* reboot m1 m3 --stack s$"):
        place.command("reboot")
    assert place.ran("reboot") == ["m2", "m3"]


def test_a_host_that_did_not_reboot_is_not_reported_as_rebooted(monkeypatch):
    place = maintained()
    monkeypatch.setattr(place, "_reboot", lambda *_: None)
    with pytest.raises(NotHealthyError, match="m2: its host did not reboot"):
        place.command("reboot")


def test_a_host_does_not_boot_into_a_file_set_that_has_passed_no_health_check():
    place = maintained()
    place.machines["m2"].last_good = None
    with pytest.raises(RefusalError, match="the last change of m2 is not finished"):
        place.command("reboot")


@pytest.mark.parametrize("size", [1, 2])
def test_a_cluster_that_loses_its_quorum_is_rebooted_with_consent(size):
    place = maintained(size)
    place.command("reboot", "--yes")
    assert place.boots == dict.fromkeys(place.names, 1)


@pytest.mark.parametrize("size", [1, 3])
@pytest.mark.parametrize("arguments", [("defrag",), ("free-space",), ("reboot", "--yes")])
def test_nothing_is_done_while_only_the_process_of_a_member_has_its_data(arguments, size, monkeypatch):
    place = maintained(size)
    seen = place._seen
    monkeypatch.setattr(
        place, "_seen", lambda name: seen(name).replace("mark data\nthere\n", "") if name == "m1" else seen(name)
    )
    with pytest.raises(RefusalError, match="the data of m1 is missing on disk"):
        place.command(*arguments)
    assert not place.done
