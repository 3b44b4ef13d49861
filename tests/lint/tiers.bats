#!/usr/bin/env bats
# scripts/test, scripts/campaign, .ci/run and tests/lint/tiers on a small project of their own. Its tests note in `ran` where they run.
bats_require_minimum_version 1.5.0

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	mkdir -p scripts tests/fault .ci
	cp "$SOURCE_DIR"/scripts/{test,campaign,faults,lib.sh,summary.sh,select-tests,count-results} scripts/
	cp "$SOURCE_DIR/.ci/run" .ci/
	printf '%s\n' 'install_packages() { echo "$*" >>installed; }' 'use_newer_jq() { :; }' >>scripts/lib.sh
	install /dev/stdin scripts/test-spdk <<<'echo "spdk$*" >>ran; echo 1 passed, 0 failed, 0 skipped'
	install /dev/stdin scripts/test-vm <<<'echo "vm$*" >>ran; echo 1 passed, 0 failed, 0 skipped'
	install -D /dev/null bin/qemu-system-x86_64
	PATH=$PWD/bin:$PATH
	printf '@%s\n' 'test "service: one" { :; }' >tests/fault/one.bats
	install /dev/stdin scripts/test-as-user <<<'[ $# = 0 ] && echo 0 passed, 0 failed, 0 skipped' # --possible fails
	install /dev/stdin tests/note <<-'END'
		#!/bin/sh
		echo "${PWD##*/}:$1" >>../ran
		echo 1..1
		[ -e ../fail-"$1" ] && echo not ok 1 || echo ok 1
	END
	echo 'int main(void) { return 0; }' | tee tests/quick_test.c >tests/long_test.c
	printf '%s\n' "project('p', 'c')" "subdir('tests')" >meson.build
	cat >tests/meson.build <<-'END'
		note = find_program('note')
		test('quick', note, protocol: 'tap', args: 'quick', suite: 'unit', depends: executable('quick', 'quick_test.c'))
		test('long', note, protocol: 'tap', args: 'long', suite: 'e2e', depends: executable('long', 'long_test.c'))
		test('twice', note, protocol: 'tap', args: 'twice', suite: 'e2e')
		test('once', note, protocol: 'tap', args: 'once', suite: 'scenario')
		if get_option('b_sanitize') == 'none'
		  test('compat/abi', note, protocol: 'tap', args: 'abi', suite: 'compat')
		endif
	END
	printf '%s\n' 'extended long' 'extended compat/*' 'extended-twice twice' 'everyday-twice quick' >tests/tiers.txt
	printf '%s\n' 'normal compat/*' 'sanitized suite:unit' >tests/gate.txt
}

teardown() { [ -z "${CLOSED:-}" ] || rm -rf "$CLOSED"; }

ran() { LC_ALL=C sort ran | xargs && rm ran; }

@test "the everyday tier has the unlisted tests, and builds and installs only what they need" {
	run -0 scripts/test
	[ "${lines[-1]}" = "2 passed, 0 failed, 0 skipped" ]
	[ "$(ran)" = "build:once build:quick" ]
	[ -e build/tests/quick ]
	[ ! -e build/tests/long ]
	[ ! -e build-sanitize ]
	run -1 grep -E 'abigail|chromium|clang-(tidy|format)' installed

	run -0 scripts/test --quick e2e compat
	[ "$(ran)" = "build:abi build:long build:twice" ]
	grep abigail installed
	run -1 scripts/test --quick e2e uint
	[[ $output == *"unknown suite uint"* ]]
}

@test "--coverage runs both tiers, and reports the lines and branches of each module" {
	cp "$SOURCE_DIR/scripts/report-coverage" scripts/
	mkdir -p src/half src/none
	printf '%s\n' 'int main(int n, char **v) {' 'if (n > 1)' 'return 1;' 'return 0; }' >src/half/a.c
	echo 'int unused(void) { return 0; }' >src/none/b.c
	echo "test('half', executable('half', 'src/half/a.c', 'src/none/b.c'))" >>meson.build
	run -0 scripts/test --coverage
	[[ $output =~ src/half\ +4\ +75\ %\ +2\ +50\ % ]]
	[[ $output =~ src/none\ +1\ +0\ %\ +0\ +- ]]
	grep -x 'src/half/a.c:3: return 1;' build-coverage/unreached.txt
	[[ $(ran) == *build-coverage:long* ]]
	[ "${lines[-1]}" = "6 passed, 0 failed, 0 skipped" ]
}

@test "the gate runs its selection and the everyday tier, each test once, and no virtual machine" {
	touch fail-abi
	run -1 .ci/run
	[[ ${lines[-1]} = "3 passed, 1 failed, 0 skipped" && ${lines[-2]} == FAILED*abi*'gate]' ]]
	[ "$(ran)" = "build-sanitize:quick build:abi build:once build:quick" ]
	run -0 scripts/test --gate --quick --list
	[[ $output == *$'\nbuild quick\nbuild once\nbuild compat/abi' ]]
	echo 'sanitized once' >>tests/gate.txt
	run -1 .ci/run
	[ "$(ran)" = "build-sanitize:once build-sanitize:quick build:abi build:quick" ]
	echo 'sanitized compat/abi' >>tests/gate.txt
	run -1 scripts/test --gate
	[[ $output == *"the build with sanitizers has no test compat/abi"* ]]
}

@test "root installs the tools of the everyday tier for the user, who cannot" {
	echo "test('lint/packages', note, protocol: 'tap', args: 'packages', suite: 'lint')" >>tests/meson.build
	run -0 scripts/test --extended --quick
	run -1 grep -w rpm installed
	run -0 scripts/test --extended --quick --before-user
	grep -w rpm installed
}

@test "only the latest release is built" {
	install /dev/stdin scripts/build-release <<<'echo "$*" >releases'
	printf '%s\n' '# version commit' '0.1.0 a' '0.2.0 b' '0.3.0 c' >tests/releases.txt
	printf "test('e2e/%s', note, protocol: 'tap', args: 'old', suite: 'old')\n" previous_release upgrade >>tests/meson.build
	echo 'normal e2e/upgrade' >tests/gate.txt
	echo 'extended e2e/*' >>tests/tiers.txt
	run -0 scripts/test --gate --quick
	[ "$(<releases)" = 0.3.0 ]
	rm releases
	run -0 scripts/test --quick old
	[ "$(<releases)" = 0.3.0 ]
}

# The programs that get the campaign's seed note their arguments in `seeded`.
mock_seeded_programs() {
	local program
	for program in scripts/{faults,fuzz} tests/e2e/isolated build/tests/sim/{db,availability/availability,eventlog/eventlog}_sim; do
		install -D /dev/stdin "$program" <<-'END'
			#!/bin/sh
			echo "${0##*/} $* $FAULTS_SEED" >>seeded
			[ ! -e "fail-${0##*/}" ] && echo 1 passed, 0 failed
		END
	done
}

@test "without a second user the campaign runs what --all runs, goes on after a failure, and ends with the times and the failures" {
	touch fail-quick
	run -1 scripts/campaign tiers
	[ "${lines[-1]}" = "6 passed, 2 failed, 0 skipped" ]
	[[ ${lines[-2]} == FAILED*quick*'[the everyday tier]' && ${lines[-3]} == FAILED*quick*'[both tiers]' && ${lines[-4]} == '== result' ]]
	[[ ${output##*== times} == *'s CPU  both tiers'*'s CPU    tests with sanitizers'*'the everyday tier'*'s in total'* ]]
	sanitized="build-sanitize:long build-sanitize:once build-sanitize:quick build-sanitize:twice"
	[ "$(ran)" = "$sanitized build:abi build:once build:quick build:twice" ]
	[ -e build/tests/long ] # compiled for its warnings
	rm fail-quick
	run -0 scripts/test --all
	[ "${lines[-1]}" = "8 passed, 0 failed, 0 skipped" ]
	[ "$(ran)" = "$sanitized build:abi build:quick build:twice vm" ]
}

@test "the campaign runs all its parts with a new seed, and says how to repeat a failure" {
	mock_seeded_programs
	printf "test('%s', note, protocol: 'tap', args: 'random')\n" config/generate_property e2e/check_and_start >>tests/meson.build
	touch fail-db_sim
	run -1 scripts/campaign --release
	[[ ${lines[0]} =~ --seed\ ([0-9]+)\ --release ]]
	seed=${BASH_REMATCH[1]}
	[[ ${lines[-1]} == *' passed, 1 failed, 0 skipped' && ${lines[-2]} == "FAILED  build/tests/sim/db_sim seeds 10000 $seed:"* ]]
	[[ $(ran) == build-sanitize:long*' build:twice spdk--release vm--release' ]]
	[ "$(grep -w "$seed" seeded | cut -d ' ' -f 1 | grep -vx fuzz | xargs)" = "db_sim availability_sim eventlog_sim isolated isolated isolated faults faults" ]
	grep "^fuzz --seconds 120 --seed $seed" seeded
	grep "SEED=$seed" build/meson-logs/testlog-seeds.txt

	run -0 scripts/campaign faults
	[[ $(tail -n 1 seeded) != *" $seed" ]]
	run -0 scripts/campaign --seed "$seed" faults
	[ "$(tail -n 2 seeded | xargs)" = "faults $seed faults --defects $seed" ]
	run -0 scripts/campaign --seed "$seed" fuzz
	[ "$(tail -n 1 seeded | xargs)" = "fuzz --seconds 10 --seed $seed" ]
	run -1 scripts/campaign --seed faults
	[[ $output == *"--seed takes a number"* ]]
}

@test "the summary names a failed seed that later lines of the simulator have pushed out" {
	mock_seeded_programs
	printf "test('%s', note, protocol: 'tap', args: 'random')\n" config/generate_property e2e/check_and_start >>tests/meson.build
	install /dev/stdin build/tests/sim/db_sim <<<'echo "# seed 77: a foreign order"; seq -f "ok %g" 30; exit 1'
	run -1 scripts/campaign seeds
	[[ ${output##*== failures} == *db_sim*'# seed 77: a foreign order'*'ok 30'* ]]
}

@test "the fuzzers run beside the later parts, and their failure counts" {
	mkfifo meeting
	install /dev/stdin scripts/fuzz <<<'timeout 60 cat meeting && nice && echo 2 passed, 1 failed && exit 1'
	install /dev/stdin scripts/test-vm <<<'timeout 60 sh -c "echo met >meeting" && echo 1 passed, 0 failed'
	run -1 scripts/campaign fuzz vm
	[[ $output == *$'met\n19\n'* && ${lines[-1]} == '3 passed, 1 failed, 0 skipped' && ${lines[-2]} == 'FAILED  fuzzers'* ]]
}

# shellcheck disable=SC2016 # the mocks expand their own variables
@test "each round of the fault cases has its own seed, and a failure names it" {
	unshare --net true || skip "needs root and namespaces"
	echo 'build_tree() { :; }' >>scripts/lib.sh
	install /dev/stdin scripts/make-certificates <<<'install -D /dev/null "$3/agent.key"'
	install -D /dev/stdin tests/e2e/isolated <<<'[ "$FAULTS_SEED" != 8 ]'
	FAULTS_SEED=7 run -1 scripts/faults -j 1 3
	[[ ${lines[-1]} = "2 passed, 1 failed" && ${lines[-2]} = "FAILED  FAULTS_SEED=8 scripts/faults 'service: one'" ]]
	run -1 scripts/campaign --seed 8 faults
	[[ ${output##*== result} == *"FAULTS_SEED=8 scripts/faults 'service: one' [faults]"* ]]
}

@test "the campaign runs the everyday tier as an ordinary user, below a closed directory and without compiling" {
	unshare --mount --ipc true || skip "needs root and namespaces"
	cp "$SOURCE_DIR/scripts/test-as-user" scripts/
	install -D -t tests/e2e "$SOURCE_DIR/tests/e2e/isolated"
	install /dev/stdin tests/note <<-'END'
		#!/bin/sh
		echo 1..1
		[ "$(id -un)" != root ] || exec echo ok 1
		[ "$1" = quick ] && [ tests/quick -ot ../build/meson-logs/testlog-root ] && touch ../mine && echo ok 1 || echo not ok 1
	END
	sed -i '/--possible/i touch build/meson-logs/testlog-root' scripts/campaign
	CLOSED=$(mktemp -d /var/tmp/daos-closed.XXXXXX)
	cp -a . "$CLOSED/tree"
	cd "$CLOSED/tree"
	run -0 .ci/run
	rm build*/meson-logs/testlog*
	run -1 scripts/campaign tiers
	[[ ${lines[-1]} = "7 passed, 1 failed, 0 skipped" && ${lines[-2]} == FAILED*once*'as a user]' ]]
	# Only the user runs an everyday-twice test in the normal build.
	[ "$(grep -l '/ quick"' build*/meson-logs/testlog*.json | xargs)" = "$(echo build-{sanitize,user}/meson-logs/testlog.json)" ]
	[[ ! -e mine && -e build-user/meson-logs/testlog.txt ]]
}

@test "the linters run once, beside the tests of both builds, and their failure counts" {
	install /dev/stdin tests/linters <<-'END'
		#!/bin/sh
		until grep -qs build-sanitize:quick ../ran; do sleep 0.1; done
		exec ../tests/note linters
	END
	cat >>tests/meson.build <<-'END'
		if get_option('b_sanitize') == 'none'
		  test('lint/linters', find_program('linters'), protocol: 'tap', suite: 'unit', timeout: 200)
		endif
	END
	echo 'extended lint/linters' >>tests/tiers.txt
	mkdir -p tests/console/node_modules
	touch fail-linters
	run -1 scripts/test --extended unit
	[ "${lines[-1]}" = "1 passed, 1 failed, 0 skipped" ]
	[ "$(ran)" = "build-sanitize:quick build:linters" ]
}

@test "earlier releases are built for their test alone, and only a missing history is no failure" {
	cp "$SOURCE_DIR/scripts/build-release" scripts/
	echo '0.3.0 70e7f8b' >tests/releases.txt
	echo "test('e2e/previous_release', note, protocol: 'tap', args: 'previous', suite: 'old')" >>tests/meson.build
	run -0 scripts/test --quick unit
	[[ $output != *history* ]]
	git init --quiet
	CI=true run -1 scripts/test --quick old
	[[ $output == *"names a commit that the history does not have"* ]]
	CI='' run -0 scripts/test --quick old
	[[ $output == *"cannot build release 0.3.0: this tree's git history lacks commit 70e7f8b"* ]]
	: >tests/releases.txt
	run -1 scripts/test --quick old
	[[ $output == *"an earlier release could not be built"* ]]
}

@test "CI adds up the known defects of its parts, and keeps them out of its last line" {
	local counts
	run -0 .ci/run
	[ "${lines[-2]}" = "known defects: 0" ]
	counts=${lines[-1]}
	echo "echo 'ok 2 sums # skip known defect: sums'" >>tests/note
	sed -i 's/1\.\.1/1..2/' tests/note
	run -0 .ci/run
	[[ ${lines[-1]} = "$counts" && ${lines[-2]} = "known defects: ${counts%% *}" ]]
}

@test "a run that ends without its count fails CI" {
	echo broken >>meson.build
	run -1 .ci/run
	[ "${lines[-1]}" = "0 passed, 1 failed, 0 skipped" ]
	[[ ${output##*== failures} == *'FAILED  the gate'*'meson could not configure'* ]]
}

@test "the check names a test file that meson lacks, and a line that decides nothing" {
	meson setup build
	run -0 "$SOURCE_DIR/tests/lint/tiers" . build
	[[ $output != *"not ok"* ]]
	touch tests/lost_test.c tests/lost.bats
	echo 'everyday long' >>tests/tiers.txt
	run -0 "$SOURCE_DIR/tests/lint/tiers" . build
	[[ $output == *"not ok 1"*tests/lost.bats*tests/lost_test.c*"not ok 3"*"everyday long"* ]]
}

@test "the check names a test whose failing allocations the campaign would skip" {
	: >tests/alloc_fault.h
	sed -i '1i #include "alloc_fault.h"' tests/{quick,long}_test.c
	meson setup build
	run -0 "$SOURCE_DIR/tests/lint/tiers" . build
	[[ $output == *$'not ok 4'*$'sanitizers\n# long: make it'* && $output != *quick:* ]]
}

@test "the check names what the gate selects in vain, and cases that the campaign would miss" {
	printf '%s\n' 'normal gone' 'sanitized suite:none' >>tests/gate.txt
	printf '@%s\n' 'test "service: two (of three)" { :; }' | tee tests/part.bats >tests/fault/two.bats
	echo "test('part', note, args: ['--filter', '^renamed', files('part.bats')])" >>tests/meson.build
	meson setup build
	run -0 "$SOURCE_DIR/tests/lint/tiers" . build
	[[ $output == *"not ok 1"*tests/part.bats*"not ok 5"*"normal gone"*"suite:none"* ]]
	[[ $output == *"not ok 6"*"^renamed matches 0"*"0 cases of two.bats"* ]]
}
