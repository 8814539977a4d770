"""No example has a value that looks real and is not, and a placeholder is refused by its name."""

import re

import pytest

from etcd_cluster.config.errors import InvalidConfigError
from etcd_cluster.config.parse import parse
from tests.config.fixtures import HERE, FakeFiles, base, changed, stack_file

EXAMPLES = HERE.parents[1] / "examples"
CHECKSUM_OF_X = "2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4881"


def problems(raw: dict) -> dict[str, str]:
    with pytest.raises(InvalidConfigError) as caught:
        parse(raw, files=FakeFiles())
    return {one.key.removeprefix("etcd-cluster:"): one.problem for one in caught.value.violations}


def test_the_template_is_refused_with_each_key_that_has_to_be_filled_in() -> None:
    keys = ["release.sha256", *(f"members.m{number}.{key}" for number in "123" for key in ("address", "host_key"))]
    assert problems(stack_file(EXAMPLES / "project/Pulumi.production.yaml")) == dict.fromkeys(keys, "is a placeholder")


@pytest.mark.parametrize("sha256", [CHECKSUM_OF_X, CHECKSUM_OF_X.upper(), "...", "<checksum of this file>"])
def test_a_checksum_from_a_previous_template_or_from_the_manual_is_a_placeholder(sha256: str) -> None:
    release = {"directory": None, "url": "https://example.org/etcd.tar.gz", "sha256": sha256}
    assert problems(changed(base(), {"release": release})) == {"release.sha256": "is a placeholder"}


def test_no_example_has_a_checksum_or_a_host_key_that_looks_real() -> None:
    real = re.compile(r"\b[0-9a-f]{64}\b|AAAA[\w+/]{40}")
    assert [path.name for path in EXAMPLES.rglob("*.yaml") if real.search(path.read_text())] == []
