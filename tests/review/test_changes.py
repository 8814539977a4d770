"""The changes, the reasons and the cautions that a preview shows."""

import json
from collections.abc import Iterator
from dataclasses import replace
from datetime import timedelta
from typing import Any, Literal, get_args, get_origin

import pytest
from pydantic import SecretStr

from etcd_cluster.config.late import parse_arguments
from etcd_cluster.config.namespace import Place, key_path
from etcd_cluster.config.parse import parse
from etcd_cluster.config.schema import Configuration
from etcd_cluster.config.schema_walk import bare_type, is_model, variants
from etcd_cluster.config.values import UNSET, Values, configured_values, model_values
from etcd_cluster.environments.edits import Edit, applied_values, configuration_record, find_edits, recorded_values
from etcd_cluster.etcd.effects import Effect
from etcd_cluster.plan.preview.plan_text import PlanText
from etcd_cluster.plan.steps import AddLearner, MoveLeader, Roll, Start, UpdateFirewall
from etcd_cluster.review.cautions import find_cautions
from etcd_cluster.review.changes import NOT_COMPARED, UNKNOWN, Changes, change_rows, with_secrets
from etcd_cluster.review.fixed import fixed_keys_refusal
from etcd_cluster.review.reasons import REPAIR, with_reason
from etcd_cluster.review.result import result_lines
from etcd_cluster.review.review import Review
from etcd_cluster.state.recorded import LastRun, RecordedInput, RecordedMember, RolloutOutput
from tests.components.stacks import RELEASE, S3, VIRTUAL, existing, host_key, virtual
from tests.config.edits import DECLARED
from tests.config.fixtures import changed
from tests.helpers.desired_states import desired

CONFIG = {"name": "c", "release": RELEASE, "members": existing("m1", "m2", "m3"), "backup": S3}
FIVE = existing("m1", "m2", "m3", "m4", "m5")
REPLACED = {"members": {"m3": None, "m4": FIVE["m4"]}}
USERS = {"authentication": True, "certificates": {"clients": []}}


def values(change: dict[str, Any]) -> Values:
    return configured_values(parse(changed(CONFIG, change), secrets=["backup", "ssh", "clients"]))


def between(before: Values, after: Values) -> Changes:
    """The previous values go through the record of the stack."""
    recorded = recorded_values(LastRun(applied_configuration=configuration_record(before)))
    return Changes(values=after, edits=find_edits(recorded, after))


def edited(change: dict[str, Any], before: dict[str, Any] | None = None) -> Changes:
    return between(values(before or {}), values((before or {}) | change))


def rows(changes: Changes) -> dict[str, str]:
    return {row.key: row.text for row in change_rows(changes)}


def review(changes: Changes) -> Review:
    return Review(cluster="c", state="c: well", plan=PlanText(("restart m1",))).with_changes(
        changes, find_cautions(changes)
    )


def leaves(annotation: object, variant: int, place: Place = ()) -> Iterator[Place]:
    annotation = chosen(annotation, variant)
    if is_model(annotation):
        for name, field in annotation.model_fields.items():
            yield from leaves(field.annotation, variant, (*place, field.alias or name))
    elif get_origin(annotation) is dict:
        yield from leaves(get_args(annotation)[1], variant, (*place, "x"))
    elif get_origin(annotation) is tuple and is_model(get_args(annotation)[0]):
        yield from leaves(get_args(annotation)[0], variant, (*place, 0))
    else:
        yield place


def chosen(annotation: object, variant: int) -> object:
    annotation = bare_type(annotation)
    models = list(variants(annotation).values())
    return models[variant] if models else annotation


def built(annotation: object, variant: int, other: Place | None, place: Place = ()) -> object:
    """A value with all keys of its type. The key at `other` has its second value."""
    annotation = chosen(annotation, variant)
    arguments = get_args(annotation)
    if is_model(annotation):
        fields = annotation.model_fields.items()
        return annotation.model_construct(
            **{name: built(one.annotation, variant, other, (*place, one.alias or name)) for name, one in fields}
        )
    if get_origin(annotation) is dict:
        return {"x": built(arguments[1], variant, other, (*place, "x"))}
    if get_origin(annotation) is tuple:
        return (built(arguments[0], variant, other, (*place, 0) if is_model(arguments[0]) else place),)
    number = int(place == other)
    if get_origin(annotation) is Literal:
        return (*arguments, None)[number]
    samples = {bool: bool(number), int: number + 1, float: number + 1.0, timedelta: timedelta(days=number + 1)}
    return (samples | {SecretStr: SecretStr(str(number))}).get(annotation, f"text{number}")


@pytest.mark.parametrize("variant", [0, 1], ids=["VMs", "existing hosts"])
def test_each_key_of_the_schema_is_found_in_the_changes(variant: int) -> None:
    places = list(leaves(Configuration, variant))
    assert len(places) > 140
    before = dict(model_values(built(Configuration, variant, None), ()))
    for place in places:
        after = dict(model_values(built(Configuration, variant, place), ()))
        assert list(rows(between(before, after))) == [key_path(place)]


def test_changes_have_the_words_of_the_configuration() -> None:
    change = {
        "settings": {"quota": "4096MiB"},
        "client_networks": ["10.20.0.0/16"],
        "clients": {"billing": {}},
        "backup": {"every": "120m"},
    }
    assert review(edited(change)).text.splitlines() == [
        "c: well",
        "changes: client_networks   (all) -> 10.20.0.0/16",
        "         settings.quota    2GiB -> 4GiB",
        "         clients.billing   added, may read and write all keys",
        "         backup.every      6h -> 2h",
        "plan: restart m1",
    ]


def test_a_client_that_exists_without_its_entry_is_neither_added_nor_removed_with_it() -> None:
    entry = values({"authentication": True, "clients": {"apiserver": {"access": "all"}}})
    assert rows(between(values({}), entry))["clients.apiserver"] == "set, may read and write all keys"
    assert rows(between(entry, values({})))["clients.apiserver"] == "removed, but the client stays"


def test_another_spelling_is_no_change() -> None:
    before = {"client_networks": ["10.1.0.0/16", "10.2.0.0/16"]}
    spelled = {
        "client_networks": "10.2.0.0/16, 10.1.0.0/16",
        "settings": {"quota": "2048 MiB"},
        "members": {"m1": {"port": 22}},
        "release": {"sha256": RELEASE["sha256"].upper()},
    }
    assert rows(edited(spelled, before)) == {}


def test_a_member_is_one_row_and_a_key_of_a_newer_program_is_none() -> None:
    members = {"m3": None, "m4": existing("m1", "m2", "m3", "m4")["m4"]}
    found = rows(edited({"members": members}))
    assert (list(found), found["members.m3"]) == (["members.m4", "members.m3"], "removed")
    assert found["members.m4"].startswith("added, kind ssh, address 192.0.2.24, host_key ssh-ed25519 ...")
    assert "The private keys of m3 work until the next rotation" in review(edited({"members": members})).text
    older = {place: value for place, value in values({}).items() if place != ("defrag",)}
    assert rows(between(older, values({}))) == {}


def test_no_form_of_the_preview_has_a_secret() -> None:
    def with_number(number: int) -> Values:
        secret = f"s3cr3t-number-{number}-of-some-length"
        change = {
            "backup": {"credentials": f"ID:{secret}", "password": secret},
            "ssh": {"sudo_password": secret, "proxy_command": f"connect --token {secret} %h"},
            "release": {"url": f"{RELEASE['url']}?token=s3cr3t{number}"},
            "clients": {f"app{number}": {"gateway": True, "password": secret}},
        }
        return with_secrets(values(change), {secret})

    changes = between(with_number(1), with_number(2))
    found = rows(changes)
    assert {found[key] for key in ("backup.password", "ssh.proxy_command", "release.url")} == {"changed"}
    digests = [value.text[:12] for value in changes.values.values() if value.is_secret]
    for shown in (review(changes), review(replace(changes, is_first_run=True))):
        printed = "".join([shown.text, shown.caution_text, shown.markdown, shown.stored(), json.dumps(shown.as_json)])
        assert [text for text in ("s3cr3t", *digests) if text in printed] == []


def test_a_value_that_is_not_known_yet_says_so() -> None:
    late = parse_arguments("Cluster", CONFIG, {}, [("members", "m1", "address")])
    assert rows(between(values({}), configured_values(late))) == {"members.m1.address": f"192.0.2.21 -> {UNKNOWN}"}


def test_of_an_earlier_release_only_what_it_has_recorded_is_compared() -> None:
    now = values({"settings": {"quota": "4GiB"}, "defrag": False, "client_networks": ["10.1.0.0/16"]})
    members = [RecordedMember(name=name, address=one["address"]) for name, one in CONFIG["members"].items()]
    last = LastRun(healthy_since={"settings.log_level": {"2026-01-01T00:00:00Z": "warn"}})
    edits = find_edits(applied_values(last, RecordedInput(members=members), now), now)
    changes = Changes(values=now, edits=edits, is_whole=False, previous_version="0.4.0")
    assert set(rows(changes)) == {"client_networks", "settings.quota", "settings.log_level", "etcd-cluster"}
    assert [remark.split() for remark in review(changes).remarks] == [NOT_COMPARED.split()]


def test_a_cluster_of_an_earlier_release_keeps_its_ports() -> None:
    rollout = RecordedInput(members=[RecordedMember(name="m1")], client_port=3379, peer_port=2380)

    def refusal(now: Values) -> str:
        return fixed_keys_refusal(Changes(edits=find_edits(applied_values(LastRun(), rollout, now), now)))

    assert "etcd-cluster:ports.client 3379" in refusal(values({}))
    assert refusal(values({"ports": {"client": 3379}})) == ""


def test_a_key_that_the_cluster_does_not_use_is_named_when_it_is_written() -> None:
    unused = {"machine": {"vcpus": 4}, "clients": {"app": {"reload": "true"}}}
    notes = (
        "No effect, because no member is a VM: machine",
        "No effect, because the client has no `hosts`: clients.app.reload",
    )
    assert review(edited(unused)).remarks == notes
    assert review(Changes(values=values(unused), is_first_run=True)).remarks == notes
    assert review(edited({"defrag": False}, unused)).remarks == ()
    assert review(edited({"clients": {"app": {"directory": "/app", "hosts": {"m1": {}}}}})).remarks == ()


def test_a_first_run_has_a_summary() -> None:
    assert list(rows(Changes(values=values({}), is_first_run=True))) == ["cluster", "members", "clients", "backup"]


def test_changes_without_a_step_are_named() -> None:
    found = rows(Changes(values=values({}), renewed_clients=["apiserver"], restored=("a1", "b2")))
    assert "renewal is due" in found["clients.apiserver"]
    assert "c-founded" in found["cluster_id"]


def app(access: object) -> dict[str, Any]:
    return USERS | {"clients": {"app": {"access": access}}}


@pytest.mark.parametrize(
    ("before", "after", "caution"),
    [
        ({}, {"client_networks": ["10.20.0.0/16"]}, "outside of 10.20.0.0/16 are locked out"),
        ({"client_networks": ["10.20.0.0/16"]}, {"client_networks": ["10.0.0.0/8"]}, ""),
        ({"client_networks": ["10.20.0.0/16"]}, {"client_networks": None}, ""),
        ({}, {"settings": {"quota": "4GiB"}}, ""),
        ({}, {"backup": None}, "no more backups"),
        ({}, {"backup": {"keep": {"within": "7d"}}}, "deletes the backups"),
        ({}, {"backup": {"keep": {"within": "90d"}}}, ""),
        ({}, {"authentication": True}, "only the configured clients"),
        ({"authentication": True}, USERS, "apiserver is locked out"),
        (USERS | {"clients": {"app": {}}}, app({"write": ["/a/"]}), "app loses permissions"),
        (app({"read": ["/a/"]}), {"clients": {"app": {}}}, "it gets all permissions"),
        (app("all"), {"clients": {"app": {}}}, ""),
        (USERS, app({"write": ["/a/"]}), ""),
        (app("all"), app({"read": ["/a/"]}), "app loses permissions"),
        (app({"read": ["/a/b/"]}), app({"write": ["/a/"]}), ""),
        (app({"write": ["/a/"]}), app({"read": ["/a/"]}), "app loses permissions"),
        (app("all"), {"clients": {}}, "app is locked out"),
        ({"clients": {"app": {}}}, {"clients": {}}, ""),
        ({"on_leave": "delete_data"}, REPLACED, "data of m3 is deleted"),
        ({}, REPLACED, ""),
        ({}, {"members": {"m2": None, "m3": None}}, "3 members become 1"),
        ({"members": FIVE}, {"members": {}}, "the cluster stops if 2 of them fail"),
        ({}, {"members": FIVE}, ""),
        ({}, {"members": {"m2": {"rebuild": 1}}}, "fewer during the rebuild: m2"),
        ({}, {"members": {"m2": {"host_key": host_key(9)}}}, "fewer during the rebuild: m2"),
        ({}, {"members": {"m2": {"host_key": host_key(9), "former_host_key": host_key(2)}}}, ""),
        ({}, {"release": {"version": "3.5.37", "downgrade": "3.5"}}, "downgrade"),
        ({}, {"release": {"version": "3.6.17"}}, ""),
        ({}, {"settings": {"quota": "512MiB"}}, "lower quota"),
        ({}, {"settings": {"max_txn_ops": 64}}, "transactions above"),
        ({}, {"backup": {"password": "p" * 16}}, "a backup store keeps its password"),
        ({"backup": None}, {"backup": {"password": "p" * 16}}, ""),
        ({}, {"hypervisors": VIRTUAL["hypervisors"]}, ""),
    ],
)
def test_only_a_change_that_can_hurt_has_a_caution(before: dict[str, Any], after: dict[str, Any], caution: str) -> None:
    found = find_cautions(edited(after, before))
    assert [caution in text for text in found] == ([True] if caution else []), found


def test_a_client_host_that_client_networks_loses_is_named() -> None:
    addresses = {"kept": "10.1.0.1", "lost": "10.2.0.1", "never": "10.3.0.1"}
    hosts = {name: {"address": one, "host_key": host_key(20 + at)} for at, (name, one) in enumerate(addresses.items())}
    before = {
        "client_networks": ["10.1.0.0/16", "10.2.0.0/16"],
        "clients": {"app": {"directory": "/a", "hosts": hosts}},
    }
    _, *named = find_cautions(edited({"client_networks": ["10.1.0.0/16"]}, before))
    assert named == ["app on lost is probably locked out: client_networks does not include 10.2.0.1"]


@pytest.mark.parametrize("key", DECLARED)
def test_the_effect_of_a_key_decides_whether_its_edit_tries_the_clients(key: str) -> None:
    place = tuple(key.replace("members.ssh.", "members.m1.").replace("members.libvirt.", "members.m1.").split("."))
    edit = Edit(place=place, before=UNSET, after=UNSET)
    assert Changes(edits=[edit]).reach_hosts == (DECLARED[key] != (Effect.RUNS,))


def test_a_replaced_vm_and_an_outage_are_cautions() -> None:
    vms = configured_values(parse(VIRTUAL | {"members": virtual("m1")}))
    changes = Changes(values=vms, file_sets={"m1": {}})
    replaced, outage = find_cautions(changes, ["m1", "new"], stops_service=True)
    assert (replaced, "cannot use the cluster" in outage) == ("the VM of m1 is replaced", True)


def test_each_step_has_its_reason() -> None:
    wanted = desired(3)
    file_set = wanted.target("m1").file_set.model_dump()
    same = Changes(file_sets={"m1": file_set})
    roll = Roll(members=("m1",), restarted=True)
    both = edited({"settings": {"quota": "4GiB"}, "client_networks": ["10.20.0.0/16"]})
    older = replace(same, file_sets={"m1": file_set | {"settings": "old"}}, previous_version="0.4.0")
    renewal = edited({"certificates": {"leaf": {"validity": "400d"}}}).edits
    new_unit = replace(older, edits=renewal, file_sets={"m1": file_set | {"restart": "old"}})
    for changes, step, reason in [
        (new_unit, roll, "this version of the program"),
        (replace(older, edits=renewal), roll, "certificates.leaf.validity"),
        (both, roll, "settings.quota"),
        (both, UpdateFirewall(members=("m1",), reason="other rules"), "client_networks"),
        (both, MoveLeader(members=("m1", "m2")), "the next step on m1"),
        (same, roll, REPAIR),
        (same, AddLearner(members=("m1",)), REPAIR),
        (older, roll, "this version of the program"),
        (
            replace(same, file_sets={"m1": file_set | {"credentials": "old"}}),
            roll,
            "certificates that are due for renewal",
        ),
    ]:
        assert with_reason(changes, wanted, step).reason == f"because of {reason}"
    start = Start(members=("m1",), reason="not running")
    assert with_reason(both, wanted, start) == start


def test_the_text_of_a_user_stays_text_in_markdown() -> None:
    shown = review(edited({"ssh": {"proxy_command": "a | `b` <c>"}}))
    assert "| `ssh.proxy_command` | `` (not set) -> a \\| `b` <c> `` |" in shown.markdown
    assert Review.parse(shown.stored()).markdown == shown.markdown


def test_a_run_ends_with_what_was_done_and_never_calls_an_unchecked_cluster_well() -> None:
    run = RolloutOutput(done=["restart m1"], state="3 of 3 members healthy", warnings=1)
    changed_keys, done, now, attention = result_lines("c", edited({"defrag": False}), run, "status")
    assert (changed_keys, done, now) == ("Changed: defrag", "Done: restart m1", "Now: 3 of 3 members healthy")
    assert attention == "Attention: Read the warnings under Diagnostics"
    assert result_lines("c", Changes(), RolloutOutput(), "status")[2:] == [
        "Now: not checked",
        "Attention: Run 'status'",
    ]


def test_a_keepalive_is_named_as_without_effect_and_another_option_is_not() -> None:
    shown = review(edited({"settings": {"extra": {"grpc-keepalive-interval": "30s", "max-learners": 2}}}))
    [remark] = shown.remarks
    assert remark.startswith("No effect, because etcd ignores it")
    assert "keepalive" in remark
    assert "learners" not in remark
