# The targets only call the scripts in scripts/, which do the work.
.PHONY: help setup advice contracts reproducible verify-proposal build run package deployment-test plain-test test check lint simulate mutations mutants properties chaos ageing clients failover fuzz bench bench-long clean-network
.DEFAULT_GOAL := help

help: ## list the targets
	@grep -E '^[a-z-]+:.*##' $(MAKEFILE_LIST) | awk -F ':.*## ' '{ printf "  make %-16s %s\n", $$1, $$2 }'

setup: ## install missing build dependencies, or list what to install
	@scripts/setup.sh

contracts: setup ## build the contracts to WASM
	@scripts/build-contracts.sh

reproducible: setup ## check that a contract's module is the same when built elsewhere (CONTRACT=name)
	@scripts/check-reproducible.sh $(CONTRACT)

verify-proposal: ## rebuild the modules and compare them with a proposal (PROPOSAL=n, ARGS="--url ...")
	@scripts/verify-proposal.sh "$(PROPOSAL)" $(ARGS)

build: ## build everything that the tests need
	@scripts/build.sh

run: ## build the node and run the development network until Ctrl-C (RELEASE=1 for speed trials)
	@scripts/run.sh

package: ## build the Debian package, the archive, the Python wheel and the list of dependencies into dist/ (BINARY=path skips the build)
	@scripts/package.sh

deployment-test: ## test the package and the archive in dist/ on containers, following DEPLOYMENT.md and LOST-NODES.md (needs root)
	@tests/deployment/run.sh

plain-test: ## follow the README as an ordinary user in a minimal Debian (DEBIAN=12 or 13, COLD=1, STAGES="rust"; needs root)
	@tests/plain/run.sh $(or $(DEBIAN),12)

test: ## run all tests (STAGES="cluster python" selects stages; CHANGED=1 skips unchanged ones)
	@scripts/test.sh $(STAGES)

check: ## run the linters and the tests that start no network
	@scripts/check.sh

lint: ## check formatting, style, types, licences and advisories
	@scripts/lint.sh

mutations: ## check that simulation finds every deliberate bug
	@scripts/mutations.sh

mutants: ## check that the tests notice small changes of the deciding code (ARGS="--since main", "--count 100 --seed 2")
	@scripts/mutants.sh $(ARGS)

properties: ## run the property tests with new seeds (ROUNDS=n, SEED=s)
	@scripts/properties.sh $(or $(ROUNDS),10) $(SEED)

advice: ## check the advice on retraining in 160 simulations with real models
	@bash -c '. scripts/env.sh && cargo test --workspace --test analytics -- --ignored --nocapture the_advice'

simulate: ## run simulated networks with faults: make simulate SEEDS=0..1000
	@scripts/simulate.sh --seeds $(or $(SEEDS),0..100)

bench: ## run the benchmarks and update docs/assurance/BENCHMARKS.md (QUICK=1, STEPS="network feed")
	@scripts/bench.sh

bench-long: ## run the benchmarks with up to a million records, which take hours (STEPS="scale")
	@scripts/bench.sh long

chaos: ## inject faults into real nodes under load, then check their data (ROUNDS=n, SEED=s)
	@scripts/chaos.sh $(or $(ROUNDS),10) $(SEED)

ageing: ## replace every node and key of a real network, then audit it (TRANSACTIONS=n)
	@scripts/ageing.sh --transactions $(or $(TRANSACTIONS),100000)

clients: ## generate Java and C# clients, and run them on a real network (BINARY=path skips the build)
	@tests/clients/run.sh $(BINARY)

failover: ## kill, cut off and restore a member's two nodes behind HAProxy, as root (FAULTS=n)
	@tests/failover/run.sh --faults $(or $(FAULTS),20)

fuzz: ## fuzz one target: make fuzz TARGET=transaction MINUTES=5
	@scripts/fuzz.sh $(TARGET) $(MINUTES)

clean-network: ## delete the development network's data
	@scripts/clean-network.sh
