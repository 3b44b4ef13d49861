#!/usr/bin/env bats
# SEED and ROUNDS choose other and more mixtures; see check_and_start.py.

@test "what config check passes, a start does not refuse" {
	dir=$(mktemp -d /tmp/daos-e2e.XXXXXX) # short enough for sockets
	PATH=$BUILD_DIR/bin:$PATH run python3 -B "$BATS_TEST_DIRNAME/check_and_start.py" "$BUILD_DIR/bin/daos_server" "$dir" \
		"${SEED:-1}" "${ROUNDS:-20}"
	rm -rf "$dir"
	echo "$output"
	[ "$status" = 0 ]
}
