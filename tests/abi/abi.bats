#!/usr/bin/env bats
# The installed libraries against the ABI of each release: symbols may be added, nothing else may change.
# scripts/build-release --abi writes the directory of a release from its commit. It is never updated.
bats_require_minimum_version 1.5.0

setup() {
	[ "$DEBUG_INFO" = true ] || skip "the build has no debug information"
	mapfile -t RELEASES < <(awk '/^[0-9]/ { print $1 }' "$SOURCE_DIR/tests/releases.txt")
	[ ${#RELEASES[@]} != 0 ]
}

# compare NAME DIRECTORY
compare() {
	abidiff --no-architecture --no-added-syms --exported-interfaces-only --drop-private-types \
		--headers-dir2 "$SOURCE_DIR/include/$1" "$2/lib$1.abi" "$BUILD_DIR/include/$1/lib$1.so"
}
# keeps_releases NAME
keeps_releases() {
	local release
	for release in "${RELEASES[@]}"; do
		echo "release $release"
		compare "$1" "$BATS_TEST_DIRNAME/$release"
	done
}
# notices_resized NAME RELEASE STRUCT
notices_resized() {
	sed "s/\(name='$3' size-in-bits='\)[0-9]*/\18/" "$BATS_TEST_DIRNAME/$2/lib$1.abi" >"$BATS_TEST_TMPDIR/lib$1.abi"
	run ! compare "$1" "$BATS_TEST_TMPDIR"
	[[ $output == *"$3"*"size changed"* ]]
}

@test "libdaos_control keeps the ABI of each release" {
	keeps_releases daos_control
}

@test "libdaos_embedded keeps the ABI of each release" {
	keeps_releases daos_embedded
}

@test "a struct of another size is noticed, whichever release added it" {
	notices_resized daos_embedded 0.1.0 daos_kv_options
	notices_resized daos_control 0.2.0 daosctl_events_req
	notices_resized daos_control 0.3.0 daosctl_maintenance_req
}

@test "each release of the compatibility page is checked" {
	diff <(sed -En 's/^\| ([0-9.]+) \| ([0-9a-f]{7}) .*/\1 \2/p' "$SOURCE_DIR/docs/compatibility.md") \
		<(awk '/^[0-9]/ { print $1, substr($2, 1, 7) }' "$SOURCE_DIR/tests/releases.txt")
}
