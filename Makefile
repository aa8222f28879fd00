# Twelve verbs. Every one first checks Node, and installs node_modules when it is missing or older than the lock
# file. The host needs make, npm and Node.

PORT = 6379
SENTINEL_PORT = 26379
DATA = data
MINUTES = 5
SEEDS = 1-2000
MODE = async
SINCE = main
TIMES = 5

BIN := $(CURDIR)/node_modules/.bin
INSTALLED := node_modules/.package-lock.json
export PATH := $(BIN):$(PATH)

.PHONY: help check test up down bench sim lab dist soak-snapshot peer-tests kube-test
.DEFAULT_GOAL := help

help: ## list the verbs
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "make %-13s %s\n", $$1, $$2 }' Makefile

# tsc checks the source, Biome all code.
LINT = echo 'Checking types, format and lint ...' && $(BIN)/tsc --noEmit && $(BIN)/tsc -p sentinel/control/page && $(BIN)/biome check .

check: $(INSTALLED) ## types, format, lint and the style tests, in seconds
	@$(LINT)
	@$(BIN)/vitest run --project style

test: $(INSTALLED) ## the checks, and tests of every area, in minutes: make test [SUITE=long|release|changed|rules|repeat]; see docs/contributing.md
	@$(if $(filter-out short changed,$(SUITE)),,$(LINT))
	@exec node .ci/test.ts "$(SUITE)" "$(SINCE)" "$(TIMES)" $(FILES)

dist: $(INSTALLED) ## make what ships: dist/, the programs as one minified file each
	@node bundle/main.ts

up: dist ## run the appliance here: make up [PORT=6379] [SENTINEL_PORT=26379] [DATA=data] [QUORUM_WRITES=no] [SHARDS=3] [CACHE=yes]
	@exec node dist/cli/main.js up --from-make --port "$(PORT)" --sentinel-port "$(SENTINEL_PORT)" --data "$(DATA)" $(if $(PROXY_PORT),--proxy-port "$(PROXY_PORT)") \
	  $(if $(SHARDS),--shards "$(SHARDS)") $(if $(BUS_PORT),--bus-port "$(BUS_PORT)") \
	  $(if $(QUORUM_WRITES),--quorum-writes "$(QUORUM_WRITES)") $(if $(filter yes,$(ACCEPT_LOSS)),--accept-loss) \
	  $(if $(filter yes,$(SET_PASSWORD)),--set-password) $(if $(filter yes,$(FORCE)),--force) $(if $(filter yes,$(CACHE)),--cache)

down: $(INSTALLED) ## stop the appliance that `make up` runs: make down [DATA=data]
	@exec node cli/main.ts down --from-make --data "$(DATA)"

bench: $(INSTALLED) ## measure side by side with Valkey and Redis: make bench [ARGS="--quick --rows get,set"]; ARGS=--help says more
	@node --import ./shared/io/typescript-modules.ts test/benchmark/main.ts $(ARGS)

# Each run leaves some 25 MB of buffers, for which V8 would otherwise collect the whole heap every other run.
sim: $(INSTALLED) ## simulate appliances through random faults: make sim [SEEDS=1-2000] [MODE=async|quorum|cluster|cluster-quorum|backup|busy|proxy|shard-proxy|damage|cluster-damage|members|sites|jobs|job-pairs|growth]; one seed shows its trace
	@node --external-memory-accounted-in-global-limit --initial-old-space-size=512 --single-threaded-gc \
	  --import ./shared/io/typescript-modules.ts test/simulation/main.ts "$(SEEDS)" "$(MODE)"

lab: MINUTES = 60
lab: SEEDS =
lab: dist ## real faults, beside Valkey: make lab [SYSTEMS="quorum:200 async valkey"] [DEPLOYMENT=cluster] [PART=recovery|damage|power|soak|sites|buffers|jobs]; see docs/contributing.md
	@exec node --import ./shared/io/typescript-modules.ts test/lab/main.ts \
	  --systems="$(SYSTEMS)" --faults="$(FAULTS)" --kinds="$(KINDS)" \
	  --part="$(PART)" --megabytes="$(MEGABYTES)" --vectors="$(VECTORS)" --seeds="$(SEEDS)" --steps="$(STEPS)" \
	  --deployment="$(DEPLOYMENT)" --command-ms="$(COMMAND_MS)" --appendfsync="$(APPENDFSYNC)" --libraries="$(LIBRARIES)" \
	  --minutes="$(MINUTES)" --fault-seconds="$(FAULT_SECONDS)" --rate="$(RATE)" --cpu-percent="$(CPU_PERCENT)" \
	  --down-after="$(DOWN_AFTER)" --jobs="$(JOBS)" --rounds="$(ROUNDS)" --kills="$(KILLS)" --logs="$(LOGS)"

soak-snapshot: $(INSTALLED) ## save again and again while everything changes: make soak-snapshot [MINUTES=5]
	@node --import ./shared/io/typescript-modules.ts test/support/soak-snapshot.ts $(MINUTES)

peer-tests: dist ## run Valkey's own tests against ours: make peer-tests [UNITS="unit/multi unit/acl"] [AT=url]
	@AT="$(AT)" node --import ./shared/io/typescript-modules.ts test/support/peer-tests.ts "$(UNITS)"

kube-test: dist ## the chart on a real Kubernetes of its own, as root: make kube-test [FILES="sentinels upgrade"]; see docs/contributing.md
	@exec test/kube/main.sh $(FILES:%=test/kube/%.test.ts)

$(INSTALLED): package.json package-lock.json | .suitable-node
	@sh bundle/dependencies.sh

# There is no such file, so this always runs.
.suitable-node:
	@node --input-type=module <shared/io/check-node.ts
