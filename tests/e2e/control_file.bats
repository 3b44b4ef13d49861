#!/usr/bin/env bats
# daos_control.yml as deployment tools write it.
bats_require_minimum_version 1.5.0
load lib

setup() { new_host; }
teardown() { end_host; }

@test "dmg uses the first document and reports the second on standard error" {
	start_server
	sed -i "s/^port: .*/port: !!int \"$PORT\"/" "$H/conf/control.yml"
	printf -- '---\nport: 1\n' >>"$H/conf/control.yml"
	dmg_json system leader-query 2>&1 | jq -e '.status == 0 and (.response.warnings[0] | contains("a second document is ignored"))'
	dmg system leader-query 2>"$H/stderr"
	grep 'control.yml:9:1: notice: a second document is ignored' "$H/stderr"
}

@test "the environment names the file, and -o wins" {
	start_server
	DAOS_CONTROL_CONFIG=$H/conf/control.yml "$DMG" system leader-query
	DAOS_CONTROL_CONFIG=$H/none dmg system leader-query
	DAOS_CONTROL_CONFIG=$H/none run -1 "$DMG" system leader-query
	[[ $output == *"DAOS_CONTROL_CONFIG names the file $H/none"* ]]
	DAOS_KV_CONFIG=$H/none run -1 daos_kv cont list tank
	[[ $output == *"$H/none"* ]]
	for option in -o -a; do
		DAOS_KV_CONFIG=$H/none run -1 daos_kv $option "$H/other" cont list tank
		[[ $output == *"$H/other"* && $output != *"$H/none"* ]]
	done
}

@test "without a configuration, the error says where it looked and how to name one" {
	[[ ! -e /etc/daos && ! -e /usr/local/etc/daos ]] || skip "needs a host without an installed configuration"
	HOME=$H DAOS_CONTROL_CONFIG='' run -1 "$DMG" console
	[[ $output == *"no configuration file was found"*"$H/.daos_control.yml"*/etc/daos/daos_control.yml*Fix:*-o*DAOS_CONTROL_CONFIG* ]]
	DAOS_AGENT_DRPC_DIR=$H run -1 daos_kv cont list tank
	[[ $output == *"$H/daos_agent.sock"*-o*DAOS_KV_CONFIG* ]]
}
