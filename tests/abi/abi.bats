#!/usr/bin/env bats
# The installed libraries against the ABI of the latest release: symbols may be added, nothing else may change.
# Each release has passed this test against the one before, so the latest baseline implies all earlier ones.
# scripts/build-release --abi writes the directory of a release from its commit. It is never updated.
bats_require_minimum_version 1.5.0

setup() {
	[ "$DEBUG_INFO" = true ] || skip "the build has no debug information"
	BASELINE=$BATS_TEST_DIRNAME/$(awk '/^[0-9]/ { latest = $1 } END { print latest }' "$SOURCE_DIR/tests/releases.txt")
}

# compare NAME DIRECTORY
compare() {
	abidiff --no-architecture --no-added-syms --exported-interfaces-only --drop-private-types \
		--headers-dir2 "$SOURCE_DIR/include/$1" "$2/lib$1.abi" "$BUILD_DIR/include/$1/lib$1.so"
}
# notices_resized NAME STRUCT
notices_resized() {
	sed "s/\(name='$2' size-in-bits='\)[0-9]*/\18/" "$BASELINE/lib$1.abi" >"$BATS_TEST_TMPDIR/lib$1.abi"
	run ! compare "$1" "$BATS_TEST_TMPDIR"
	[[ $output == *"$2"*"size changed"* ]]
}

@test "libdaos_control keeps the ABI of the latest release" {
	compare daos_control "$BASELINE"
}

@test "libdaos_embedded keeps the ABI of the latest release" {
	compare daos_embedded "$BASELINE"
}

@test "a struct of another size is noticed, whichever release added it" {
	notices_resized daos_embedded daos_kv_options # 0.1.0
	notices_resized daos_control daosctl_events_req # 0.2.0
	notices_resized daos_control daosctl_maintenance_req # 0.3.0
}

@test "the programs take the latest release for the previous one" {
	grep -Fx "#define RELEASE_PREVIOUS \"${BASELINE##*/}\"" "$SOURCE_DIR/src/common/release.h"
}

@test "each release of the compatibility page is checked" {
	diff <(sed -En 's/^\| ([0-9.]+) \| ([0-9a-f]{7}) .*/\1 \2/p' "$SOURCE_DIR/docs/compatibility.md") \
		<(awk '/^[0-9]/ { print $1, substr($2, 1, 7) }' "$SOURCE_DIR/tests/releases.txt")
}
