"""docs/configuration.md matches the schema."""

from etcd_cluster.config.reference import CONSENTS, reference
from etcd_cluster.config.schema import Configuration
from etcd_cluster.config.types import CHECKSUM_HELP, HOST_KEY_HELP
from tests.config.fixtures import HERE

ROOT = HERE.parent.parent


def test_the_reference_is_up_to_date() -> None:
    page = (ROOT / "docs" / "configuration.md").read_text()
    assert page == reference(), "outdated, run: make generate"


def test_the_reference_describes_each_value_of_allow() -> None:
    values = ", ".join(f"`{name}`" for name in CONSENTS)
    assert f"\nType: list of: {values}. Default: " in reference().partition("## `etcd-cluster:allow`")[2]


def test_the_description_of_a_top_level_key_stands_once() -> None:
    page = reference()
    for name, field in Configuration.model_fields.items():
        assert page.count(str(field.description)) == 1, name


def test_a_text_that_several_keys_share_stands_once() -> None:
    for text in (HOST_KEY_HELP, CHECKSUM_HELP):
        assert reference().count(text) == 1


def test_the_optional_jump_host_has_a_row_above_its_required_keys() -> None:
    assert _row("`jump`").startswith("| `jump` | mapping | not set | ")


def _row(start: str) -> str:
    return next(line for line in reference().splitlines() if line.startswith(f"| {start} "))
