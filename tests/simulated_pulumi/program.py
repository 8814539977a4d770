"""A Pulumi program that registers the resources described in resources.json. It runs on both engines."""

import json
from pathlib import Path
from typing import Any

import pulumi
import pulumi_command as command

described = json.loads(Path("resources.json").read_text())
made: dict[str, Any] = {}


def hook(name: str, kind: str) -> object:
    """Return a hook that logs its call, and fails if a file says so."""

    def call(_: object) -> bool:
        with Path("hooks").open("a") as log:
            log.write(f"{kind} {name}\n")
        if Path(f"fail {kind} {name}").exists():
            raise ValueError("as requested")
        return False

    return (
        pulumi.ErrorHook(f"{name}-{kind}", call) if kind == "on_error" else pulumi.ResourceHook(f"{name}-{kind}", call)
    )


def ignore_all(resource: pulumi.ResourceTransformArgs) -> pulumi.ResourceTransformResult:
    resource.opts.ignore_changes = list(resource.props)
    return pulumi.ResourceTransformResult(resource.props, resource.opts)


def value(text: str) -> object:
    """Return the text. "@NAME" is the output of that resource, and "!TEXT" is a secret."""
    if text.startswith("@"):
        resource = made[text[1:]]
        return resource.output if isinstance(resource, pulumi.Stash) else resource.stdout
    return pulumi.Output.secret(text[1:]) if text.startswith("!") else text


def options(name: str, keys: dict[str, Any]) -> pulumi.ResourceOptions:
    resources = {key: made[keys.pop(key)] for key in ("parent", "deleted_with", "provider") if key in keys}
    return pulumi.ResourceOptions(
        depends_on=[made[other] for other in keys.pop("depends_on", ())],
        hooks=pulumi.ResourceHookBinding(**{kind: [hook(name, kind)] for kind in keys.pop("hooks", ())}),
        aliases=[pulumi.Alias(**alias) for alias in keys.pop("aliases", ())],
        transforms=[ignore_all] * keys.pop("is_frozen", False),
        **resources,
        **keys,
    )


for name, keys in described.items():
    kind, text, trigger = keys.pop("kind", "command"), value(keys.pop("input", "")), value(keys.pop("trigger", ""))
    outputs, opts = keys.pop("outputs", {}), options(name, keys)
    match kind:
        case "component":
            made[name] = pulumi.ComponentResource("test:index:Group", name, {"shown": text}, opts)
            made[name].late_outputs = outputs
        case "stash":
            made[name] = pulumi.Stash(name, input=text, opts=opts)
        case "provider":
            made[name] = command.Provider(name, opts)
        case "export":
            pulumi.export(name, text)
        case "command":
            lines = {verb: f"sh operation.sh {verb} {name}" for verb in ("create", "update", "delete")}
            made[name] = command.local.Command(name, stdin=text, triggers=[trigger], opts=opts, **lines)

for resource in made.values():
    if isinstance(resource, pulumi.ComponentResource):
        resource.register_outputs({key: value(text) for key, text in resource.late_outputs.items()})
