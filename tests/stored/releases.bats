#!/usr/bin/env bats
# The system that each release has stored opens whole, and its backup restores. No release is built for that.
# shellcheck source=system.bash
. "$BATS_TEST_DIRNAME/system.bash"

setup() { new_stored_hosts; }
teardown() { end_hosts; }

@test "each release has a case" {
	diff <(sed -n 's/^@test "release \([0-9.]*\)".*/\1/p' "$BATS_TEST_FILENAME") \
		<(awk '/^[0-9]/ && $1 !~ /^0\.[1-4]\./ { print $1 }' "$TOP/tests/releases.txt") # stored.bats has those
}

@test "release 0.5.0" { opens_with_backup 0.5.0; }
@test "release 0.6.0" { opens_with_backup 0.6.0; }
@test "release 0.7.0" { opens_with_backup 0.7.0; }
@test "release 0.8.0" { opens_with_backup 0.8.0; }
@test "release 0.9.0" { opens_with_backup 0.9.0; }
@test "release 0.10.0" { opens_with_backup 0.10.0; }
@test "release 0.11.0" { opens_with_backup 0.11.0; }
