# The short way to everything. All targets use the one release profile and one target folder
# (CARGO_TARGET_DIR if it is set, else ./target) and build the whole workspace: a part of it would
# choose other features of shared dependencies and compile RocksDB a second time.

SHELL := /bin/bash
CARGO := cargo
TARGET := $(if $(CARGO_TARGET_DIR),$(CARGO_TARGET_DIR),target)

.PHONY: help setup build demo test chaos pictures bench dependencies package image

help:
	@echo 'make setup             install what the build needs (Debian, Ubuntu)'
	@echo 'make build             build the program with its console: target/release/quorate'
	@echo 'make demo              three nodes, approvals, a killed leader; ends with "demo: ok"'
	@echo 'make demo MODEL=FILE   the same, and drive the processes of FILE to their ends;'
	@echo "                       MODEL_ARGS='-v amount=12' gives their first variables"
	@echo 'make test              run every test'
	@echo 'make chaos HOURS=n     put faults on real servers, and add the result to docs/reliability.md'
	@echo 'make pictures          take the pictures of the console in docs/pictures'
	@echo 'make bench ARGS=...    run the load generator'
	@echo 'make package           a .deb and a tar in target/package'
	@echo 'make image             the container image quorate:latest'
	@echo 'make dependencies      check licences and advisories, and write the bill of materials'

# Quick and offline when nothing is missing.
setup:
	@.ci/setup

console/node_modules/.package-lock.json: console/package-lock.json | setup
	cd console && npm ci --ignore-scripts --no-audit --no-fund

# The build of the program packs these files. They are written only after a change, because that compiles `node` again.
CONSOLE := console/dist/index.html
$(CONSOLE): console/node_modules/.package-lock.json console/build.js $(shell find console/src -type f -not -name schema.d.ts)
	node console/build.js

build: setup $(CONSOLE)
	$(CARGO) build --locked --release --workspace

demo: build
	@demo/run.sh $(if $(MODEL),'$(MODEL)')

# A test program that hangs is ended, so that its output names the test.
test: export CARGO_TARGET_X86_64_UNKNOWN_LINUX_GNU_RUNNER := timeout --foreground --verbose 20m
test: setup $(CONSOLE)
	$(CARGO) test --locked --release --workspace
	console/test.sh

HOURS := 1
CLUSTERS := 4
CHAOS := $(TARGET)/release/chaos --report docs/reliability.md --clusters $(CLUSTERS)
chaos: build
	$(CHAOS) faults --hours $(HOURS) $(ARGS)
	$(CHAOS) simulation --seconds $$(awk 'BEGIN { print int($(HOURS) * 360) + 1 }')
	$(CHAOS) planted

pictures: build
	node console/tests/pictures.js
	QUORATE_PICTURES=$(CURDIR)/docs/pictures node --test console/tests/designer.test.js

bench: build
	$(TARGET)/release/bench $(ARGS)

# What is shipped is built apart from the tests, because they turn the planted bugs on.
.PHONY: shipped
shipped: setup $(CONSOLE)
	$(CARGO) build --locked --release --package node --bin quorate

package: shipped
	packaging/build.sh $(TARGET)/release/quorate $(TARGET)/package

image: shipped
	docker/base.sh make
	docker/build.sh $(TARGET)/release/quorate

dependencies: build
	@.ci/dependencies
