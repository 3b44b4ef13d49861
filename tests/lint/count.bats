#!/usr/bin/env bats
# scripts/count-results decides whether a run is green, and tests/lib/known_defect.bash whether a failure is a known one.
bats_require_minimum_version 1.5.0

@test "a test that is killed after passing cases counts as a failure" {
	cd "$BATS_TEST_TMPDIR"
	cat >meson.build <<-'MESON'
		project('p')
		sh = find_program('sh')
		test('good', sh, args: ['-c', 'echo 1..1; echo ok 1'], protocol: 'tap')
		test('failing', sh, args: ['-c', 'echo 1..1; echo not ok 1; exit 1'], protocol: 'tap')
		test('killed', sh, args: ['-c', 'echo 1..2; echo ok 1; kill $$'], protocol: 'tap')
	MESON
	meson setup build
	meson test -C build || true
	[ "$("$SOURCE_DIR/scripts/count-results" build/meson-logs/testlog.junit.xml)" = "2 2 0 0" ]
}

@test "the summary of a long failure keeps its last words" {
	cd "$BATS_TEST_TMPDIR"
	cat >meson.build <<-'MESON'
		project('p')
		test('long', find_program('sh'), protocol: 'tap',
		  args: ['-c', 'echo 1..1; echo not ok 1 case; echo "# place"; seq -f "# %g" 50; echo "# error"; echo "# # ==> log <=="'])
	MESON
	meson setup build
	meson test -C build || true
	[[ $("$SOURCE_DIR/scripts/count-results" build/meson-logs/testlog.junit.xml 2>&1) == *'# place'*'# error'* ]]
}

@test "a failure with colours in its output is counted" {
	cd "$BATS_TEST_TMPDIR"
	cat >meson.build <<-'MESON'
		project('p')
		test('colours', find_program('sh'), protocol: 'tap', args: ['-c', 'echo 1..1; echo not ok 1 case; printf "# \\033[2m\\n"'])
	MESON
	meson setup build
	meson test -C build || true
	[ "$("$SOURCE_DIR/scripts/count-results" build/meson-logs/testlog.junit.xml)" = "0 1 0 0" ]
}

# Writes cases.bats, with one case for each way in which the test of a known defect can end.
write_known_defects() {
	cd "$BATS_TEST_TMPDIR" || return
	cat >cases.bats <<-END
		. "$SOURCE_DIR/tests/lib/known_defect.bash"
		sums_right() { echo "the sum is \$1"; [ "\$1" = 4 ]; echo checked; }
	END
	printf '@test %s\n' 'remains { known_defect sums "is 5$" sums_right 5; }' 'fixed { known_defect sums "is [0-9]" sums_right 4; }' \
		'differs { known_defect sums "is 5$" sums_right 6; }' 'unprepared { false; known_defect sums "is 5$" sums_right 5; }' \
		'lacking { skip "needs root"; }' 'passing { :; }' >>cases.bats
}

@test "a known defect is counted apart, and its test fails if it passes or fails in another way" {
	write_known_defects
	run -1 "$SOURCE_DIR/tests/lib/count_tap" bats --tap cases.bats
	[ "${lines[1]}" = 'ok 1 remains # skip known defect: sums' ]
	[[ $output == *'not ok 2 fixed'*'no longer shows'*'not ok 3 differs'*'the sum is 6'*'is not the known defect'*'not ok 4'* ]]
	[[ ${lines[-2]} = 'known defects: 1' && ${lines[-1]} = '1 passed, 3 failed, 1 skipped' ]]

	run -0 "$SOURCE_DIR/tests/lib/count_tap" bats --tap --filter remains cases.bats
	[[ ${lines[-2]} = 'known defects: 1' && ${lines[-1]} = '0 passed, 0 failed, 0 skipped' ]]
}

@test "the results of meson keep a known defect apart from a skip" {
	write_known_defects
	cat >meson.build <<-MESON
		project('p')
		test('cases', find_program('$BATS_ROOT/bin/bats'), args: ['--tap', files('cases.bats')], protocol: 'tap', timeout: 300)
	MESON
	meson setup build
	meson test -C build || true
	[ "$("$SOURCE_DIR/scripts/count-results" build/meson-logs/testlog.junit.xml)" = "1 3 1 1" ]
}

@test "the virtual machine reports its known defects in the same way" {
	cd "$BATS_TEST_TMPDIR"
	sed "s|/tmp/|$PWD/|g" "$SOURCE_DIR/tests/vm/results.guest" >results
	run "$SOURCE_DIR/tests/lib/count_tap" sh -c '. ./results; known_defect sums remains false; known_defect sums fixed true'
	[[ ${lines[0]} = 'ok - remains # SKIP known defect: sums' && ${lines[1]} = 'not ok - fixed' ]]
	[[ ${lines[-2]} = 'known defects: 1' && ${lines[-1]} = '0 passed, 1 failed, 0 skipped' ]]
}
