#!/usr/bin/env bats
# scripts/count-results decides whether a run is green.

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
	[ "$("$SOURCE_DIR/scripts/count-results" build/meson-logs/testlog.junit.xml)" = "2 2 0" ]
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
	[ "$("$SOURCE_DIR/scripts/count-results" build/meson-logs/testlog.junit.xml)" = "0 1 0" ]
}
