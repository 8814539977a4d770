"""A run reports the files that were changed by hand before it starts their member."""

import pytest

from tests.apply.maintained import Maintained, maintained


@pytest.mark.parametrize(
    ("inspected", "message"),
    [
        ("changed /etc/systemd/system/etcd.service.d/a.conf", "/etc/systemd/system/etcd.service.d/a.conf"),
        ("edited /opt/etcd/initial.yml", "/opt/etcd/initial.yml"),
    ],
)
def test_changed_files_are_reported_once_before_the_first_step(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], inspected: str, message: str
) -> None:
    place = maintained()

    async def run(name, script, seconds=None):
        if (name, script.name) == ("m3", "inspect"):
            return inspected
        return await Maintained.run(place, name, script, seconds)

    monkeypatch.setattr(place, "run", run)
    capsys.readouterr()
    place.command("reboot")
    before, _, after = capsys.readouterr().err.partition("s  reboot ")
    assert f"starts etcd on m3, whose files were changed on the host: {message}" in before
    assert (before.count("whose files"), after.count("whose files")) == (1, 0)
    assert after
