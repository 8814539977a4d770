"""The schema of the plugin, and the arguments that the engine sends to it."""

from collections.abc import Iterator

from etcd_cluster.components.plugin.schema import Schema, package_schema
from etcd_cluster.components.plugin.server import with_integers
from etcd_cluster.config.schema import Configuration
from etcd_cluster.state.recorded import COMPONENT

SCHEMA = package_schema()
CLUSTER = SCHEMA["resources"][COMPONENT]


def arguments_below(path: str, schema: Schema) -> Iterator[tuple[str, Schema]]:
    yield path, schema
    if "$ref" in schema:
        for key, inner in SCHEMA["types"][schema["$ref"].removeprefix("#/types/")]["properties"].items():
            yield from arguments_below(f"{path}.{key}", inner)
    elif entry := schema.get("additionalProperties") or schema.get("items"):
        yield from arguments_below(f"{path}.*", entry)


CLIENT_HOST = "clients.*.hosts.*"
ARGUMENTS = dict(pair for key, schema in CLUSTER["inputProperties"].items() for pair in arguments_below(key, schema))


def test_the_arguments_are_the_keys_of_the_configuration() -> None:
    assert list(CLUSTER["inputProperties"]) == list(Configuration.model_fields)
    assert CLUSTER["requiredInputs"] == ["release", "members"]
    assert "promotion.from" in ARGUMENTS


def test_a_member_has_the_keys_of_both_kinds_and_requires_only_the_common_ones() -> None:
    member = SCHEMA["types"]["etcd-cluster:index:Member"]
    assert member["properties"].keys() >= {"host_key", "mac"}
    assert member["required"] == ["kind", "address"]


def test_values_have_the_types_in_which_people_write_them() -> None:
    expected = {
        "settings.quota": "string",
        "limits.step": "string",
        "settings.auto_compaction.retention": "string",  # a duration or a number
        "ports.client": "integer",
        "members.*.vcpus": "integer",
        "probe": "boolean",
        "client_networks": "array",
        "certificates.copied": "object",
    }
    assert {path: ARGUMENTS[path]["type"] for path in expected} == expected


def test_only_single_values_that_decide_no_resource_can_be_outputs() -> None:
    assert {path for path, schema in ARGUMENTS.items() if not schema["plain"]} == {
        *("ssh.private_keys.*", "ssh.sudo_password", "ssh.sudo_passwords.*"),
        *(f"members.*.{key}" for key in ("address", "ssh_address", "host_key", "machine_id")),
        *(f"{owner}.jump.{key}" for owner in ("members.*", "ssh", CLIENT_HOST) for key in ("address", "host_key")),
        *(f"{CLIENT_HOST}.{key}" for key in ("address", "host_key")),
        *(f"backup.{key}" for key in ("credentials", "password", "host_key")),
        "ssh.private_key",
        "clients.*.password",
    }


def test_editors_show_a_description_of_each_argument_and_output() -> None:
    named = {path: schema for path, schema in ARGUMENTS.items() if not path.endswith("*")}
    assert [path for path, schema in (named | CLUSTER["properties"]).items() if not schema["description"]] == []
    assert ARGUMENTS["on_leave"]["description"].endswith("Values: `keep_data`, `delete_data`.")
    assert CLUSTER["properties"]["endpoints"] == {
        "type": "array",
        "items": {"type": "string"},
        "description": "The client URLs of all members.",
    }


def test_whole_numbers_become_integers_and_other_values_stay() -> None:
    sent = {"ports": {"client": 2379.0}, "list": [1.0, True, "2.0"], "downgrade": 3.6}
    assert repr(with_integers(sent)) == "{'ports': {'client': 2379}, 'list': [1, True, '2.0'], 'downgrade': 3.6}"
