# Commands for people and CI. `make help` lists them.
.DEFAULT_GOAL := help
.DELETE_ON_ERROR:
SHELL := bash
.SHELLFLAGS := -euo pipefail -c

STACK ?= dev
export STACK
BIN := .venv/bin
# Some tests run make, which must not get the options of this one.
PYTEST := MAKEFLAGS= $(BIN)/pytest
ENGINE_TESTS := $(PYTEST) -n 3 --dist loadfile --no-loadscope-reorder
PYTHON ?= python3
# Otherwise, every worker of the tests, and every command that they start, compiles the program again.
unexport PYTHONDONTWRITEBYTECODE
# Found without git, which knows nothing of an unpacked archive.
SHELL_MARK := ^\#!.*(bash|/sh)$$|^\# shellcheck shell=
SHELL_SOURCES = $(shell grep -rIlE --exclude-dir={.venv,venv,build} '$(SHELL_MARK)' .ci */)

help: ## show this list
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/:.*## /\t/' | expand -t 16

.venv/.stamp: requirements-dev.txt pyproject.toml etcd_cluster/version.py
	test -x $(BIN)/pip || $(PYTHON) -m venv .venv
	$(BIN)/pip install --quiet --require-hashes --requirement requirements-dev.txt
	$(BIN)/pip install --quiet --quiet --no-deps --no-build-isolation --editable .
	touch $@

venv: .venv/.stamp ## create the Python environment, with the command etcd-cluster

up: ## create a cluster on three VMs of this machine: lab, toolchain, `pulumi up` (root)
	@PYTHON='$(PYTHON)' ./lab/cluster

kubernetes: venv ## create a cluster on container machines, and run `kubeadm init` with it (micromamba)
	./lab/demo

preview: venv ## show what `make up` would change
	./lab/run pulumi preview

status: venv ## show the health of every member, and what does not match the configuration
	./lab/run etcd-cluster status --stack $(STACK)

down: ## destroy the cluster, and remove the lab with all its processes, mounts and interfaces
	@for stack in $(sort $(STACK) $(if $(wildcard .lab/machines/demo),kubernetes)); do \
	  STACK=$$stack ./lab/stack destroy || echo 'the stack could not be destroyed: its machines are deleted with the lab' >&2; \
	done
	./lab/down

clean: down ## like `down`, and also delete toolchain, images, releases, the site, coverage data, .venv and .clients
	rm -rf .cache .venv .clients build/site build/coverage

format: venv ## format the sources
	$(BIN)/ruff format .
	$(BIN)/ruff check --fix .

generate: venv ## write docs/configuration.md and components/arguments.py from the schema
	$(BIN)/python -m etcd_cluster.config.reference >docs/configuration.md
	$(BIN)/python -m etcd_cluster.components.arguments_source >components/arguments.py

docs: venv ## build the manual as a site with search, in build/site; fails on a broken link
	$(BIN)/python -m website.build docs build

lint: venv ## check format, types and shell scripts
	$(BIN)/ruff format --check .
	$(BIN)/ruff check .
	$(MAKE) --no-print-directory $(if $(findstring jobserver,$(MAKEFLAGS)),,--jobs 2) lint-types lint-shell

lint-types:
	$(BIN)/mypy

lint-shell:
	@echo shellcheck
	@printf '%s\n' $(SHELL_SOURCES) | xargs -P 2 -n 20 $(BIN)/shellcheck --external-sources

lint-go: ## check the Go sources of the lab and the tests (Go)
	./toolchain/check

test: lint docs ## run `lint`, `docs` and all tests without machines; needs only Python
	$(PYTEST) -n 3 -m "not engine and not vm"

test-unit: venv ## run the quick tests, in about a minute, without root, Go or network
	$(PYTEST) -n 2 -m "not slow and not engine and not vm"

test-slow: venv ## run the other tests without machines. BOUNDS=full searches and walks all the way
	$(PYTEST) -n 2 -m "slow and not engine and not vm"

# A failed test does not hold back the report, because the other tests have still run.
coverage: venv ## show which branches the tests without machines run; sets no minimum. TESTS= chooses files
	rm -rf build/coverage
	code=0; MAKEFLAGS= $(BIN)/coverage run -m pytest -n 2 -m "not engine and not vm" $(TESTS) || code=$$?; \
	$(MAKE) --no-print-directory coverage-report; exit $$code

coverage-report:
	$(BIN)/coverage combine --quiet --append
	$(BIN)/coverage html --quiet
	$(BIN)/coverage json --quiet
	@$(BIN)/python -m tests.branch_summary build/coverage

test-engine: venv ## run the tests with real Pulumi and etcd on container machines (root)
	$(ENGINE_TESTS) -m "engine and not soak"

test-vm: venv ## run the tests of the dev stack on VMs (root)
	$(PYTEST) -m "vm and not soak"

# This only saves time. The tests on machines build what is missing.
engine-builds: venv
	-./lab/install && ./toolchain/ensure && ./lab/release && ./lab/image
	-./lab/release 3.5.37 && ./lab/release 3.7.5 && ./tests/writer/build && ./lab/s3/build && ./lab/restic 13 && ./lab/image 13
	-./lab/stand-in el && ./lab/stand-in ubuntu && ./lab/kubernetes

# The tests on VMs end with `make down`, so the engine tests must wait for them.
test-machines: lint-go test-vm engine-builds ## run `lint-go`, `test-vm` and `test-engine` (root, Go, micromamba)
	$(MAKE) --no-print-directory --output-sync=none test-engine
	./lab/down

# The order for `make --jobs 2 test test-machines`. Emulated VMs need both cores, or their members miss `limits.step`.
ifneq ($(filter test-machines,$(MAKECMDGOALS)),)
engine-builds: lint-go
test-vm: engine-builds $(filter test,$(MAKECMDGOALS))
endif

soak: venv ## walk random histories on container machines, and follow the advice (root). SEED=, MINUTES=30
	$(BIN)/python -m tests.soak $(if $(SEED),--seed $(SEED)) $(if $(MINUTES),--minutes $(MINUTES))
	$(if $(SEED)$(MINUTES),,$(MAKE) --no-print-directory soak-scenarios)

PASSED ?= .cache/scenarios/$(shell git describe --always --dirty)
soak-scenarios: venv ## run the tests that are too long for CI, and have not passed on this commit (root). MINUTES=
	code=0; part="-p tests.resume --passed=$(PASSED) $(if $(MINUTES),--until=$$((EPOCHSECONDS + 60 * $(MINUTES))))"; \
	$(ENGINE_TESTS) $$part -m "engine and soak" || code=1; \
	BOUNDS=full $(PYTEST) -n 2 $$part -m "slow and not engine and not vm" || code=1; \
	$(PYTEST) $$part -m "soak and not engine" && exit $$code

ONLY ?= dev hosts roll large restore keys members clients machines
bench: venv ## measure times, and what clients notice (root). ONLY="hosts roll" chooses benchmarks; restore includes leases
	code=0; for name in $(patsubst restore,restore leases,$(ONLY)); do $(BIN)/python -m bench.$$name || code=1; done; exit $$code

LOCK := $(BIN)/uv pip compile -q --upgrade --generate-hashes --no-annotate --python-version 3.15 --custom-compile-command 'make lock' pyproject.toml
lock: venv ## write requirements*.txt: the newest versions that pyproject.toml allows, and the oldest
	$(LOCK) -o requirements.txt
	$(LOCK) --extra dev -o requirements-dev.txt
	$(LOCK) --resolution lowest-direct -o tests/requirements-oldest.txt

.PHONY: help venv up kubernetes preview status down clean format generate docs lint lint-types lint-shell lint-go test-unit test-slow coverage coverage-report engine-builds test-engine test-vm test test-machines soak soak-scenarios bench lock
