#!/usr/bin/env bats
# The installed libraries against the ABI of release 0.1.0: symbols may be added, nothing else may change.
# The .abi files were written from that release's libraries and are never updated:
#
#	abidw --no-corpus-path --no-comp-dir-path --short-locs --no-architecture --no-elf-needed \
#	    --drop-undefined-syms --exported-interfaces-only --drop-private-types --type-id-style hash \
#	    --headers-dir include/NAME build/include/NAME/libNAME.so
bats_require_minimum_version 1.5.0

setup() {
	[ "$DEBUG_INFO" = true ] || skip "the build has no debug information"
}

# compare NAME [ABI_FILE]
compare() {
	abidiff --no-architecture --no-added-syms --exported-interfaces-only --drop-private-types \
		--headers-dir2 "$SOURCE_DIR/include/$1" "${2:-$BATS_TEST_DIRNAME/lib$1.abi}" "$BUILD_DIR/include/$1/lib$1.so"
}

@test "libdaos_control keeps the released ABI" {
	compare daos_control
}

@test "libdaos_embedded keeps the released ABI" {
	compare daos_embedded
}

@test "a struct of another size is noticed" {
	sed "s/\(name='daos_kv_options' size-in-bits='\)[0-9]*/\18/" "$BATS_TEST_DIRNAME/libdaos_embedded.abi" >"$BATS_TEST_TMPDIR/other.abi"
	run ! compare daos_embedded "$BATS_TEST_TMPDIR/other.abi"
	[[ $output == *daos_kv_options*"size changed"* ]]
}
