include ci/versions.env
export GOLANGCI_LINT_VERSION GOVULNCHECK_VERSION

FUZZTIME ?= 30s
SIMTIME ?= 10m

.DEFAULT_GOAL := help
.PHONY: help run build dist dist-test check test lint words grade-class course-steps fuzz sim sim-mutants bench growth scaling docs soak soak-busy faults peers mutants vuln

help: ## list all targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / {printf "  make %-11s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

run: ## start a server; ARGS="--spam-rate 0" sets its flags
	go run ./cmd/parley serve $(ARGS)

build: ## build bin/parley, static
	CGO_ENABLED=0 go build -trimpath -o bin/parley ./cmd/parley

dist: ## archives, packages and images in dist/; ARGS="-version 1.0.0 -platforms linux/amd64"
	rm -rf dist
	CGO_ENABLED=0 go run -C packaging -trimpath . $(ARGS)

dist-test: ## check the files of all platforms, and the package in a new Debian; needs root
	@ci/debian.sh
	@ci/packages.sh all
	@ci/install.sh

check: build ## vet and the short tests, a few minutes; needs only Go
	go vet ./...
	go test -short -timeout 600s ./...

test: ## all checks and tests; SKIP="lint fuzz" skips steps
	@ci/all.sh

lint: ## formatting, lint and import rules
	@ci/format.sh
	@ci/lint.sh

words: ## plain English in pages, comments and messages; ARGS="docs cmd" reads only these
	@ci/words.sh $(ARGS)

grade-class: ## grade 60 programs of the zoo three times; the points must be the same; 10 minutes
	go test -count=1 -timeout 30m -v -run '^TestGradeClass$$' ./cmd/parley -args -submissions 60 -gradings 3

course-steps: ## check the course's solutions at every step, in all languages
	go test -count=1 -timeout 40m -parallel 4 -run '^TestSolutions$$' ./internal/progress -args -every-step

fuzz: ## each fuzz target for FUZZTIME (30s)
	@ci/fuzz.sh $(FUZZTIME)

sim: ## simulate chats with random schedules for SIMTIME (10m)
	@ci/sim.sh $(SIMTIME)

sim-mutants: ## break the code in one place at a time; the simulation must find each fault
	go test -count=1 -timeout 30m -v -run TestMutants ./internal/sim -args -sim.mutants

mutants: ## break the code in one place at a time; its tests must fail; ARGS=./proto breaks one package
	go run -C lab ./mutants $(ARGS)

bench: ## benchmarks and their limits for allocations; build/bench.txt is for benchstat
	@ci/bench.sh 1s

docs: ## write the generated pages and tables
	@go run ./ci/gendocs
	@go test ./cmd/parley -run '^TestReference$$' -update >/dev/null

soak: ## simulate a class of 2,000, then run the checker 1,000 times; over an hour
	@lab/soak.sh 30m 2000
	@ci/zoo.sh 1000

soak-busy: ## run the checker with 30 seeds next to four busy loops; its results must not change
	@ci/busy.sh 30

faults: ## kill, freeze and partition nodes and NATS, ten times; half an hour
	@ci/faults.sh 10

growth: ## draw how costs grow; half an hour; ARGS="-only users -runs 1" draws one curve
	go run -C lab ./growth $(ARGS)

scaling: ## calculate the limits of a cluster; ARGS="-measure" also measures, a quarter of an hour
	go run -C lab ./scaling $(ARGS)

vuln: ## list known vulnerabilities; needs vuln.go.dev, so test does not run it
	@ci/vuln.sh

peers: ## compare parley with other servers; an hour; ARGS="-rows req1,connect -runs 3" is shorter
	go run -C lab ./peers $(ARGS)
