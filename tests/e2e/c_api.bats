#!/usr/bin/env bats
# The example of docs/c-api.md, built from the public headers and the shared libraries alone.

load lib

teardown() { end_host; }

page_block() { awk -v kind="$1" '/^```/ { on = (substr($0, 4) == kind); next } on' "$TOP/docs/c-api.md"; }

@test "the page shows the example's real output" {
	new_system
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	dmg pool create -s 64M tank
	"$BIN/daos_kv" -o "$H/conf/kv.yml" cont create tank box
	LSAN_OPTIONS=$CLIENT_LSAN_OPTIONS "$BUILD_DIR/tests/e2e/api_example" "$H/conf/control.yml" "$H/conf/kv.yml" >"$H/stdout"
	page_block text | diff - "$H/stdout"
}
