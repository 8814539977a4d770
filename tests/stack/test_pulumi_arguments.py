"""Pulumi's command line is read as Pulumi reads it."""

import shlex

import pytest

from etcd_cluster.stack.pulumi_arguments import parse_pulumi_arguments


@pytest.mark.parametrize(
    ("line", "subcommand", "options"),
    [
        ("", "", {}),
        ("up --stack dn", "up", {"--stack": "dn"}),
        ("up -m destroy", "up", {"--message": "destroy"}),
        ("up down", "up", {}),
        ("--stack dn update", "up", {"--stack": "dn"}),
        ("-C destroy -v 3 up", "up", {"--cwd": "destroy", "--verbose": "3"}),
        ("--color=never dn -s up", "destroy", {"--color": "never", "--stack": "up"}),
        ("down --stack a --stack=b", "destroy", {"--stack": "b"}),
        ("up -sdev", "up", {"--stack": "dev"}),
        ("up -s=dev", "up", {"--stack": "dev"}),
        ("up -yjs dev", "up", {"-y": "", "--json": "", "--stack": "dev"}),
        ("up -m --config-file --diff", "up", {"--message": "--config-file", "--diff": ""}),
        ("up --message= --diff", "up", {"--message": "", "--diff": ""}),
        ("up -c a=--stack -m=b=c", "up", {"--config": "a=--stack", "--message": "b=c"}),
        ("up --refresh --stack false", "up", {"--refresh": "", "--stack": "false"}),
        ("up --diff --diff=false -j=0 --strict=true", "up", {"--strict": "true"}),
        ("destroy --from-the-future x --stack dev", "destroy", {"--from-the-future": "", "--stack": "dev"}),
        ("env run dev -- tool destroy --stack other", "env", {}),
    ],
)
def test_only_the_subcommand_says_what_a_run_does(line: str, subcommand: str, options: dict[str, str]) -> None:
    assert parse_pulumi_arguments(shlex.split(line), {}) == (subcommand, options)


@pytest.mark.parametrize(
    ("variables", "line", "options"),
    [
        ({"PULUMI_OPTION_TARGET_REPLACE": "a,b"}, "up", {"--target-replace": "a,b"}),
        ({"PULUMI_OPTION_OVERRIDE_ENV": "a=b", "PULUMI_HOME": "c"}, "up", {"--override-env": "a=b"}),
        ({"PULUMI_OPTION_STACK": "a"}, "up -s b", {"--stack": "b"}),
        ({"PULUMI_OPTION_STRICT": "TRUE"}, "up", {"--strict": "TRUE"}),
        ({"PULUMI_OPTION_STRICT": "true"}, "up --strict=false", {}),
        ({"PULUMI_OPTION_STRICT": "False", "PULUMI_OPTION_DIFF": "0", "PULUMI_OPTION_REPLACE": ""}, "up", {}),
    ],
)
def test_a_variable_is_the_default_of_its_option(variables: dict[str, str], line: str, options) -> None:
    assert parse_pulumi_arguments(shlex.split(line), variables).options == options
