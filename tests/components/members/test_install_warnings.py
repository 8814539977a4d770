"""A warning of `install` is repeated under Diagnostics, but only in the run that printed it."""

import asyncio

import pulumi
import pytest

from etcd_cluster.components.members.install_warnings import InstallWarnings

WARNING = "the backup store is not mounted\nm3: warning: this host cannot use the backup store now"


@pytest.mark.parametrize(
    ("has_run", "stderr", "is_printed"),
    [(True, WARNING, True), (False, WARNING, False), (True, "creating a repository", False), (True, None, False)],
)
def test_only_a_warning_of_this_run_is_printed(
    monkeypatch: pytest.MonkeyPatch, has_run: bool, stderr: str | None, is_printed: bool
) -> None:
    printed: list[str] = []
    monkeypatch.setattr(pulumi.log, "warn", printed.append)
    monkeypatch.setattr(pulumi, "ResourceHook", lambda _, function: function)  # only an engine runs hooks

    async def watch() -> None:
        warnings = InstallWarnings("c-m3", "m3")
        if has_run:
            warnings.hook(None)
        await warnings.watch(pulumi.Output.from_input(stderr)).future()

    asyncio.run(watch())
    assert printed == [f"the installation on the host of m3 reported:\n{WARNING}"] * is_printed
