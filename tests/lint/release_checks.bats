#!/usr/bin/env bats
# scripts/release-checks in a small repository whose checks only note in `ran` that they have run.
bats_require_minimum_version 1.5.0

setup() {
	local program engine
	command -v git >/dev/null || skip "needs git"
	mkdir -p "$BATS_TEST_TMPDIR"/tree/{scripts,docs,src/{server,corrections},packaging/ansible,tests/{unit,upstream}}
	cd "$BATS_TEST_TMPDIR/tree" || return
	cp "$SOURCE_DIR"/scripts/{release-checks,lib.sh,summary.sh,packages.txt} scripts/
	for program in scripts/campaign tests/upstream/run \
		tests/install/{fresh,run,reproducible,old-versions,package-managers,ansible{,-packages,-engines},beside-upstream}; do
		install -D /dev/stdin "$program" <<-'END'
			#!/bin/sh
			for last; do :; done
			echo "${0##*/}:${last##*/}" >>../ran
			[ ! -e "../stop-${last##*/}" ] || kill -KILL 0
			[ ! -e "../fail-${last##*/}" ] && echo 2 passed, 0 failed, 0 skipped
		END
	done
	for program in scripts/{build,package}; do install /dev/stdin "$program" <<<'#!/bin/sh'; done
	touch src/{server,corrections}/a.c packaging/ansible/a.yml tests/unit/a.c tests/upstream/{corrections,overlaps,data}.bats
	printf '%s\n' 'Prose.' '```sh' 'dmg' '```' >docs/deploy.md
	for engine in old new; do
		install -D /dev/stdin ../bin-$engine/daos_engine <<<$engine
		echo "export UPSTREAM_BIN=$BATS_TEST_TMPDIR/bin-$engine" >../$engine
	done
	git init -q
	commit
}

commit() { git add -A && git -c user.name=test -c user.email=test@example.com commit -qm change; }
checks() { setsid --wait scripts/release-checks "$@" ../results ../old ../new; }
due() { checks --list | sed -n 's/^due: //p' | xargs; }

# due_after FILE SED: what a change makes due. Takes it back.
due_after() {
	echo >>"$1"
	sed -i "${2:-}" "$1"
	commit
	due
	git reset -q --hard HEAD^
}

@test "a repetition runs only what has failed, or was not reached" {
	touch ../fail-seeds ../stop-data.bats
	run ! checks
	rm ../ran ../stop-data.bats
	run -1 checks
	[[ ${lines[-1]} == *' passed, 1 failed, 0 skipped' && ${lines[-2]} == 'FAILED  campaign/seeds'* ]]
	[ "$(xargs <../ran)" = "campaign:seeds run:data.bats run:overlaps.bats run:corrections.bats run:overlaps.bats run:corrections.bats" ]
	rm ../ran ../fail-seeds
	run -0 checks
	[ "$(<../ran)" = campaign:seeds ]
	[ -z "$(due)" ]
}

@test "a change makes due only the checks that it can affect" {
	local always='fresh/bookworm fresh/trixie campaign/tiers' found
	run -0 checks
	[ "$(due_after docs/deploy.md s/Prose/Text/)" = "$always" ]
	[ "$(due_after tests/upstream/data.bats)" = "$always upstream/data" ]
	[[ $(due_after docs/deploy.md s/dmg/daos/) == *install/deb*upstream/data* ]]
	found=$(due_after packaging/ansible/a.yml)
	[[ $found == *install/ansible-engines* && $found != *upstream/* && $found != *campaign/faults* ]]
	found=$(due_after tests/tiers.txt)
	[[ $found == *campaign/tiers* && $found != *install/deb* && $found != *upstream/* ]]
	found=$(due_after src/server/a.c)
	[[ $found == *campaign/faults*install/deb*upstream/data*old/overlaps && $found != *corrections* ]]
	[[ $(due_after src/corrections/a.c) == *old/corrections*new/corrections ]]
	echo rebuilt >>../bin-old/daos_engine
	[ "$(due)" = "install/ansible-engines old/corrections old/overlaps" ]
}

@test "changes that are not committed are refused" {
	echo >>src/server/a.c
	run -1 checks
	[[ $output == *"git status"* && ! -e ../ran ]]
}
