"""Previews many edits with Pulumi's mocks, each on the state that a first run has left.

Each edit runs in a fork: the SDK has global state, and the imports take longer than a run. It connects to no host.
"""

import asyncio
import gc
import hashlib
import json
import logging
import os
import re
import shutil
import sys
from dataclasses import dataclass
from functools import cache
from typing import Any
from unittest.mock import AsyncMock, patch

import pulumi
from pulumi.runtime import mocks

from etcd_cluster import EtcdCluster
from etcd_cluster.components.cluster.early_check import ExpectedRun
from etcd_cluster.components.cluster.preview import ADDED_BY_RUN
from etcd_cluster.components.common.base_component import gather
from etcd_cluster.components.engine.placeholders import UNKNOWN
from etcd_cluster.components.remote.shell_input import readable_input
from etcd_cluster.components.stack.recorded_keys import KEY
from etcd_cluster.state.inventory import SETUP_DIGEST
from etcd_cluster.state.recorded import COMPONENT
from tests.helpers.program import OUTPUTS

SECRETS = [f"etcd-cluster:{key}" for key in ("ssh", "backup", "clients")]


class Providers(mocks.Mocks):
    """Other inputs give another certificate, and a volume has its name in its ID."""

    def __init__(self, state: dict[str, Any]) -> None:
        self.state = state
        self.inputs: dict[str, Any] = {}

    def new_resource(self, args: mocks.MockResourceArgs) -> tuple[str, dict[str, Any]]:
        inputs = json.dumps(args.inputs, sort_keys=True, default=lambda _: "a file")
        if args.custom:
            self.inputs[args.name] = json.loads(inputs)
        signed = re.sub(r'"earlyRenewalHours": [\d.]+', "", inputs)  # an update of this keeps the certificate
        digest = hashlib.sha256(signed.encode()).hexdigest() + "\n"
        outputs = {key: digest if key.startswith("cert_") else one for key, one in OUTPUTS.get(args.typ, {}).items()}
        if "cert_pem" in outputs:
            outputs["validity_end_time"] = "2099-01-01T00:00:00Z"
        if args.typ == KEY:
            outputs |= {key: f"{one}{args.name}\n" for key, one in outputs.items() if key.startswith("private_")}
        outputs = {re.sub("_(.)", lambda letter: letter[1].upper(), key): one for key, one in outputs.items()}
        if "input" in args.inputs:
            outputs["output"] = args.inputs["input"]
        own_id = f"/{args.inputs.get('size')}/{args.inputs.get('name', args.name)}"
        if args.typ.endswith("Domain"):  # a new domain has another UUID, and a new root volume needs a new domain
            root = json.dumps(self.inputs[args.name.removesuffix("-domain") + "-root"], sort_keys=True)
            own_id = outputs["id"] = hashlib.sha256((digest + root).encode()).hexdigest()
        return own_id, args.inputs | outputs

    def call(self, args: mocks.MockCallArgs) -> tuple[dict[str, Any], list[Any]]:
        return {"outputs": self.state if args.token.endswith("readStackResourceOutputs") else {}}, []


class Monitor(mocks.MockMonitor):
    """Keeps the outputs of components too."""

    def RegisterResourceOutputs(self, request: Any) -> Any:  # noqa: N802
        if request.urn in self.resources:
            self.resources[request.urn].state.update(pulumi.runtime.rpc.deserialize_properties(request.outputs))
        return super().RegisterResourceOutputs(request)


@dataclass(frozen=True)
class MockedRun:
    inputs: dict[str, Any]  # by the name of the resource
    state: dict[str, Any]
    messages: list[str]  # without the list of the changes, which has every edit
    error: str
    expected: dict[str, Any] | None = None  # the input of the rollout, as predicted before the first resource

    @property
    def last_run(self) -> dict[str, Any]:
        """What commands read later. The copy of the configuration and the times do not count."""
        [outputs] = [one["outputs"] for one in self.state.values() if one["type"] == COMPONENT]
        return {key: outputs.get(key) for key in ("authority_renew_days", "client_copies")}

    @property
    def desired(self) -> dict[str, Any]:
        whole = json.loads(self.inputs["c-rollout"]["stdin"]["value"])
        return {key: whole[key] for key in whole.keys() - ADDED_BY_RUN}

    @property
    def installed(self) -> list[str]:
        """The input of `install` for the first member, without the digest of its setup."""
        return [line for line in _script(self.inputs["c-m1-install"]).splitlines() if not SETUP_DIGEST.match(line)]

    @property
    def setup_digests(self) -> set[str]:
        scripts = (_script(inputs) for name, inputs in self.inputs.items() if name.endswith("-install"))
        return {digest for script in scripts for digest in SETUP_DIGEST.findall(script)}

    @property
    def member(self) -> dict[str, Any]:
        return self.desired["members"][0]


def _script(install: dict[str, Any]) -> str:
    stdin = install["stdin"]["value"]
    return readable_input(json.loads(stdin)["shell_input"] if stdin.startswith("{") else stdin)


async def run_program(config: dict[str, Any], state: dict[str, Any]) -> MockedRun:
    providers = Providers(state)
    monitor = Monitor(providers)
    messages: list[str] = []
    logger = logging.Logger("program", logging.INFO)  # one for each run
    logger.addFilter(lambda record: messages.append(record.getMessage()))
    mocks.set_mocks(providers, project="etcd-cluster", stack="test", preview=True, monitor=monitor, logger=logger)
    texts = {key: one if isinstance(one, str) else json.dumps(one) for key, one in (config | {"probe": False}).items()}
    pulumi.runtime.set_all_config({f"etcd-cluster:{key}": text for key, text in texts.items()}, SECRETS)
    registered = asyncio.get_running_loop().create_future()
    registered.set_result(None)
    hooks = "pulumi.resource_hooks.register"
    expected: dict[str, Any] = {}

    async def predict(late, recorded, departures, pki) -> None:
        if departures.membership_input:
            run = ExpectedRun(late, late.spec, recorded, pki, departures.membership_input)
            expected.update(await gather(run.desired.as_dict()).future())

    try:
        with (
            patch(f"{hooks}_resource_hook", lambda _: registered),
            patch(f"{hooks}_error_hook", lambda _: registered),
            patch("etcd_cluster.components.prechecks.refuse_like_preview", predict),
            patch("etcd_cluster.hypervisors.live.read_domain_lists", AsyncMock(return_value=({}, {}))),
            patch("etcd_cluster.stack.export.export_stack", return_value={}),
        ):
            await pulumi.runtime.stack.run_pulumi_func(EtcdCluster)
    except pulumi.RunError as error:
        return MockedRun({}, {}, [], str(error))
    recorded = {
        urn: {"type": urn.split("::")[2].rpartition("$")[2], "outputs": one.state}
        for urn, one in monitor.resources.items()
    }
    said = sorted(one for one in messages if "\nchanges: " not in one)
    said += re.findall("No effect, because .*", "\n".join(messages))
    return MockedRun(providers.inputs, recorded, said, "", expected)


def leaves(value: Any, path: str = "") -> dict[str, Any]:
    if not isinstance(value, dict | list):
        return {path: value}
    parts = value.items() if isinstance(value, dict) else enumerate(value)
    return {place: leaf for key, part in parts for place, leaf in leaves(part, f"{path}.{key}").items()}


def mispredictions(before: MockedRun, after: MockedRun) -> list[str]:
    """The values that the prediction has wrong. One that a new resource makes only has to be predicted as new."""
    previous, real, expected = map(leaves, (before.desired, after.desired, after.expected))

    def is_right(place: str) -> bool:
        is_made = UNKNOWN in str(expected.get(place)) or place.endswith(("restart", "trust", "password"))
        both_new = real.get(place) != previous.get(place) != expected.get(place)
        return expected.get(place) == real.get(place) or (is_made and both_new)

    return [place for place in sorted({*real, *expected}) if not is_right(place)]


def differences(before: MockedRun, after: MockedRun) -> dict[str, Any]:
    """How the run with the edit differs from the one without it."""
    if after.error:
        return {"error": after.error}

    def differs(resource: str, key: str) -> bool:
        return before.inputs[resource].get(key) != after.inputs[resource].get(key)

    has_other_rebuild = before.member.get("rebuild") != after.member.get("rebuild")
    return {
        "rebuilds": differs("c-m1-membership", "triggers") or has_other_rebuild,
        "replaces_vm": before.inputs.get("c-m1-domain") != after.inputs.get("c-m1-domain"),
        "restarts": before.member["revision"]["restart"] != after.member["revision"]["restart"],
        "switches_files": before.member["revision"] != after.member["revision"],
        "installs": before.installed != after.installed,
        "changes_setup": before.setup_digests != after.setup_digests,
        "has_several_setups": len(after.setup_digests) != 1,
        "changes": (before.inputs, before.last_run) != (after.inputs, after.last_run),
        "mispredicted": mispredictions(before, after),
        "says": "\n".join(sorted(set(before.messages) ^ set(after.messages))),
    }


async def print_and_exit(edited: dict[str, Any], state: dict[str, Any], before: MockedRun) -> None:
    sys.stdout.write(json.dumps(differences(before, await run_program(edited, state))) + "\n")
    sys.stdout.flush()
    os._exit(0)  # a refused run leaves tasks that never end


def print_differences(config: dict[str, Any], *edits: dict[str, Any]) -> None:
    first = asyncio.run(run_program(config, {}))
    assert not first.error, first.error
    unchanged = asyncio.run(run_program(config, first.state))
    for edited in edits:
        if not (child := os.fork()):
            asyncio.run(print_and_exit(edited, first.state, unchanged))
        assert os.waitpid(child, 0)[1] == 0, edited


if __name__ == "__main__":
    gc.disable()
    shutil.which = cache(shutil.which)  # the lab can install xsltproc between two runs
    with patch("etcd_cluster.components.pki.kept_keys.keys_to_check", return_value=[]):  # mocks have no real keys
        print_differences(*json.load(sys.stdin))
