#!/usr/bin/env bats
# scripts/make-reference notices an outdated page, and a template that does not match the code.

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	(cd "$SOURCE_DIR" && cp -r --parents scripts/{make-reference,reference} docs/reference packaging/monitoring \
		src/{common,config,health,maintenance,rpc,server/exporter} src/cmd/*.in.md src/qualify/releases.py "$BATS_TEST_TMPDIR")
}

# refuses MESSAGE...
refuses() {
	run scripts/make-reference --check --build "$BUILD_DIR"
	[ "$status" = 1 ]
	for message; do
		grep -F -- "$message" <<<"$output"
	done
}

@test "a page that was edited, or whose table has changed, is outdated" {
	echo edited >>docs/reference/keys.md
	sed -i 's/X(CLOCK_SKEW, WARN)/X(CLOCK_SKEW, ERROR)/' src/health/health.h
	refuses 'run scripts/make-reference' '-edited' "+ERROR: The host's clock"
}

@test "each new name of the code needs an explanation" {
	sed -i 's/^\tX(CLOCK_SKEW, WARN)/\tX(NEW_CHECK, WARN)\n&/' src/health/health.h
	echo 'ADVICE_ACTION(NEW, "new-action", 0, "")' >>src/common/advice_actions.h
	echo '#define CAUSE_NEW "new-cause"' >>src/common/error_cause.h
	echo 'AUDIT("new_change")' >>src/rpc/policy_table.c
	echo 'tm_page_gauge(p, "daos_new", "New.", 1);' >>src/server/exporter/host_metrics.c
	sed -i '/dmg pool get-acl --force/d' src/cmd/overrides.in.md
	refuses {NEW_CHECK,new-action,new-cause,new_change,daos_new,'dmg pool get-acl --force'}' needs an explanation'
}

@test "a template explains nothing twice, and nothing that the code lacks" {
	sed -i '/^| .no-such-pool. /p' src/common/causes.in.md
	sed -i 's/^### dmg console$/### dmg gone/' src/cmd/commands.in.md
	sed -i 's/alert: DaosDriveHot/alert: DaosDriveWarm/' packaging/monitoring/daos-alerts.yml
	refuses 'no-such-pool is explained twice' {'dmg gone',DaosDriveHot}' is not in the code'
}
