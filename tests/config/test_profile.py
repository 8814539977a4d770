"""The values of a profile."""

from datetime import timedelta

import pytest

from etcd_cluster.config.parse import parse
from etcd_cluster.config.profile import PROFILE_VALUES
from etcd_cluster.etcd.settings import Settings
from tests.config.fixtures import HERE, FakeFiles, base


def settings(**config: object) -> Settings:
    return parse(base() | config, files=FakeFiles()).etcd_settings


def test_kubernetes_gets_the_notifications_that_its_api_servers_wait_for() -> None:
    assert settings(profile="kubernetes").watch_progress_notify_interval == timedelta(seconds=5)


def test_a_setting_in_the_configuration_wins_also_if_it_is_the_default() -> None:
    own = settings(profile="kubernetes", settings={"watch_progress_notify_interval": "10m"})
    assert own.watch_progress_notify_interval == timedelta(minutes=10)
    assert own.snapshot_count == 10000


@pytest.mark.parametrize("config", [{}, {"profile": "etcd"}])
def test_the_configuration_alone_decides_nothing_without_a_profile(config: dict[str, str]) -> None:
    assert settings(**config) == Settings()


def test_the_documentation_has_every_value() -> None:
    page = (HERE.parents[1] / "docs/kubernetes.md").read_text()
    assert all(f"| `{name}` |" in page for name in PROFILE_VALUES["kubernetes"])
