"""The stacks of the lab point to `make up` while their files are missing."""

from pathlib import Path

import pytest
import yaml

from etcd_cluster.config.errors import InvalidConfigError
from etcd_cluster.config.parse import parse

PROJECT = Path(__file__).parents[2]


def errors_of(stack: str) -> str:
    config = yaml.safe_load((PROJECT / f"Pulumi.{stack}.yaml").read_text())["config"]
    with pytest.raises(InvalidConfigError) as raised:
        parse({key.partition(":")[2]: value for key, value in config.items()}, stack=stack)
    return str(raised.value)


@pytest.mark.parametrize("stack", ["dev", "hosts"])
def test_only_a_checkout_with_the_lab_points_to_make_up(stack: str, tmp_path: Path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)
    assert "make up" not in errors_of(stack)
    Path("lab").symlink_to(PROJECT / "lab")
    assert [line.strip() for line in errors_of(stack).splitlines()[-2:]] == ["make up &&", "make preview"]
