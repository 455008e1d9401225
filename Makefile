# The short way to everything. Output goes to CARGO_TARGET_DIR if it is set, else to ./target.
#
# Daily work uses the quick profile (target/debug) and always selects the whole workspace: a part of it
# would choose other features of shared dependencies, and compile them a second time.

SHELL := /bin/bash
CARGO := cargo
TARGET := $(if $(CARGO_TARGET_DIR),$(CARGO_TARGET_DIR),target)
QUICK := $(CARGO) build --locked --workspace
OPTIMISED := $(CARGO) build --locked --release

.PHONY: help setup run test test-programs demo demo-programs console pictures
.PHONY: build package image bench chaos chaos-programs dependencies

help:
	@echo "make run               build and start one node with its console; ARGS='--lang zh' passes flags"
	@echo 'make test              run every test, and list what was skipped'
	@echo 'make demo              approvals, a killed leader, three nodes become five; ends with "demo: ok"'
	@echo 'make demo MODEL=FILE   the same, and drive the processes of FILE to their ends;'
	@echo "                       MODEL_ARGS='-v amount=12' gives their first variables"
	@echo 'make console           show each change of console/src at once, beside `make run`'
	@echo 'make pictures          take the pictures of the console in docs/pictures'
	@echo 'make build             the optimised program, as it is shipped: target/release/quorate'
	@echo 'make package           a .deb and a tar in target/package'
	@echo 'make image             the container image quorate:latest'
	@echo 'make bench ARGS=...    run the load generator; ARGS=--help lists its measurements'
	@echo 'make chaos HOURS=n     put faults on real servers, and add the result to docs/inside/fault-report.md'
	@echo 'make dependencies      check licences and advisories, and write the bill of materials'
	@echo 'make setup             install what the build needs (Debian, Ubuntu); the others do it first'

# Quick and offline when nothing is missing.
setup:
	@.ci/setup

MODULES := console/node_modules/.package-lock.json
$(MODULES): console/package-lock.json | setup
	cd console && npm ci --ignore-scripts --no-audit --no-fund --loglevel=error

# The build of the program packs these files. They are written only after a change, because that compiles `node` again.
CONSOLE := console/dist/index.html
$(CONSOLE): $(MODULES) console/build.js console/tsconfig.json $(shell find console/src -type f -not -name schema.d.ts)
	node console/build.js

run: setup $(CONSOLE)
	$(QUICK) --bin quorate
	@exec $(TARGET)/debug/quorate dev $(ARGS)

test-programs: setup $(CONSOLE)
	$(CARGO) test --locked --workspace --tests --no-run

test: test-programs
	@.ci/test

demo-programs: setup $(CONSOLE)
	$(QUICK) --bin quorate --bin example-handler

demo: demo-programs
	@tools/demo/run.sh $(if $(MODEL),'$(MODEL)')

PORT := 8000
SERVER := http://127.0.0.1:7400
console: $(MODULES)
	@exec node console/build.js --watch $(PORT) $(SERVER)

pictures: setup $(CONSOLE)
	$(QUICK) --bin quorate
	node console/tests/pictures.js
	QUORATE_PICTURES=$(CURDIR)/docs/pictures node --test console/tests/designer.test.js

# Only `node` is selected, because other members turn on the planted bugs and the machinery of tests.
# No other target writes target/release/quorate.
build: setup $(CONSOLE)
	$(OPTIMISED) --package node --bin quorate

package: build
	packaging/build.sh $(TARGET)/release/quorate $(TARGET)/package

image: build
	docker/base.sh make
	docker/build.sh $(TARGET)/release/quorate

# The release that `bench` compares with, built as it was shipped but without its console. Its target folder is its
# own, because cargo would take its crates for the present ones. Only the compiled RocksDB is shared.
RELEASE := 28a5fdd
$(TARGET)/release/quorate-$(RELEASE): TREE := $(abspath $(TARGET))/bench-$(RELEASE)
$(TARGET)/release/quorate-$(RELEASE): | build
	mkdir -p $(TREE)/target $(TARGET)/rocksdb
	ln -sfn $(abspath $(TARGET))/rocksdb $(TREE)/target/rocksdb
	set -o pipefail; git archive $(RELEASE) | tar -x -C $(TREE)
	cp .cargo/grouped-c++ $(TREE)/.cargo/
	cd $(TREE) && CARGO_TARGET_DIR=$(TREE)/target $(OPTIMISED) --package node --bin quorate
	mv $(TREE)/target/release/quorate $@
	rm -rf $(TREE)

# Arguments that are empty or begin with a flag may ask for all measurements.
COMPARES := $(filter release-%,$(ARGS))$(filter -%,$(firstword $(ARGS) -))
# With `node` selected too, the load generator shares the dependencies of the program.
bench: build $(if $(filter --release-program% --help,$(ARGS)),,$(if $(COMPARES),$(TARGET)/release/quorate-$(RELEASE)))
	$(OPTIMISED) --package node --package bench --bin bench
	$(TARGET)/release/bench $(ARGS)

# The programs that make and judge the faults. TOOLS=debug saves a second optimised build, but they then run slower.
TOOLS := release
chaos-programs: setup $(CONSOLE)
	$(if $(filter debug,$(TOOLS)),$(QUICK),$(OPTIMISED) --workspace) --bin chaos --bin simulation --bin quorate-planted

HOURS := 1
CLUSTERS := 4
CHAOS := $(TARGET)/$(TOOLS)/chaos --report docs/inside/fault-report.md --clusters $(CLUSTERS)
chaos: build chaos-programs
	QUORATE_BIN=$(abspath $(TARGET))/release/quorate $(CHAOS) faults --hours $(HOURS) $(ARGS)
	$(CHAOS) simulation --seconds $$(awk 'BEGIN { print int($(HOURS) * 360) + 1 }')
	$(CHAOS) planted

dependencies: setup
	@.ci/dependencies
