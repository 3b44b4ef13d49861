#!/usr/bin/env bats
# daos_control.yml as deployment tools write it.
load lib

setup() { new_host; }
teardown() { end_host; }

@test "dmg uses the first document and reports the second on standard error" {
	start_server
	sed -i "s/^port: .*/port: !!int \"$PORT\"/" "$H/conf/control.yml"
	printf -- '---\nport: 1\n' >>"$H/conf/control.yml"
	[ "$(dmg_json system leader-query 2>"$H/stderr" | jq .status)" = 0 ]
	grep 'control.yml:9:1: notice: a second document is ignored' "$H/stderr"
}
