#!/usr/bin/env bats
# A system whose answers exceed gRPC's usual 4 MiB. Long fault domains get there with few ranks.
load lib
load pools

RANKS=8192

teardown() { end_host; }

# storm ROLE ARGUMENT...
storm() {
	"$BUILD_DIR/tests/bench/storm" --server "127.0.0.1:$PORT" --host-port "$PORT" --base 127.1.0.1 \
		--ca "$H/certs/daosCA.crt" --cert "$H/certs/$1.crt" --key "$H/certs/$1.key" "${@:2}"
}
attach_ranks() { storm agent --calls 2 attach | awk '$1 == "attach_ranks" { print $2 }'; }
engine_has() { grep -q "group version is [0-9]*, $1 ranks" "$H/log/engine0.log"; }

@test "query, attach information and group update follow the changes of a large system" {
	new_system
	dmg system set-prop self_heal:none
	storm server --hosts $((RANKS / 64)) --engines 64 --try-ms 100000 --host-prefix "$(printf 'n%.0s' {1..400})" join
	wait_until 60 engine_has $((RANKS + 1))
	[[ $(dmg system query) == *"[0-$RANKS] Joined"* ]]
	[ "$(dmg system query -v | grep -c ' /nnn.* Joined')" = $RANKS ]
	[ "$(attach_ranks)" = $((RANKS + 1)) ]

	# More than one log entry holds.
	dmg system exclude --ranks "193-$RANKS"
	[[ $(dmg system query) == *"[193-$RANKS] AdminExcluded"* ]]
	[ "$(attach_ranks)" = 193 ]
	wait_until 60 engine_has 193

	# Neighbouring ranges that are too long as one.
	run dmg system query --ranks 0-16000,16001-32000
	[[ $output == *"[0-192] "*Joined* ]]
	[[ $output == *"non-existent ranks $((RANKS + 1))-32000"* ]]
}

@test "thousands of attributes are set, read and deleted by one request each" {
	new_system
	keys=$(seq -s, -f 'key-%g' 5000) # of up to eight letters, which is more than a lookup table holds
	dmg system set-attr "${keys//,/:v,}:last"
	dmg_json system get-attr "$keys" | jq -e '.response.attributes | length == 5000 and .["key-1"] == "v" and .["key-5000"] == "last"'
	dmg system del-attr "$(seq -s, -f 'key-%g' 2 4999)"
	[ "$(dmg_json system get-attr | jq -c '.response.attributes | keys')" = '["key-1","key-5000"]' ]
	run dmg system get-attr "$keys"
	[[ $status = 1 && $output == *'unable to find system attribute with key "key-10"'* ]]
}

@test "a rebuilt database lists 20 pools on 2048 ranks with one attempt each, at their service ranks" {
	new_host
	script_engine
	start_server --auto-format
	await_ranks 1
	dmg system set-prop self_heal:none
	answer PoolGetProp '{"_label_by_uuid": 1, "properties": [{"number": 1}, {"number": 8, "strval": "[0]"}]}'
	answer PoolQuery '{"_same_uuid": 1, "total_targets": 1, "active_targets": 1, "total_engines": 1,
		"enabled_ranks": "0", "tier_stats": [{"total": 1}, {"total": 1}]}'
	hosts=("$BUILD_DIR/tests/bench/storm" --server "127.0.0.1:$PORT" --state "$H/storm" --host-port "$(free_port)"
		--ca "$H/certs/daosCA.crt" --cert "$H/certs/server.crt" --key "$H/certs/server.key" --engines 8)
	"${hosts[@]}" --hosts 256 --try-ms 100000 join
	"${hosts[@]}" --pools 20 hosts >"$H/hosts" 3>&- &
	# shellcheck disable=SC2034 # lib.bash ends it
	EXTRA_PIDS=$!
	wait_until 20 grep -q hosts_listening "$H/hosts"
	stop_server
	"$LIB/set_attribute" "$H/scm0/control_raft" "127.0.0.1:$PORT" mgmt.rebuilt true
	start_server

	all_listed() { [ "$(dmg pool list --no-query | grep -c '^p-')" = 20 ]; }
	wait_until 60 all_listed
	# A search ends with a query. Later requests for the service ranks check the record.
	calls Pool | awk '{ match($0, / id=[^ ]*/); id = substr($0, RSTART, RLENGTH) }
		/^PoolQuery/ { found[id] = 1 } /^PoolGetProp.*number=8/ && !found[id]' >"$H/searches"
	[ "$(wc -l <"$H/searches")" = 20 ]
	# Fewer than five, if a host was late.
	[ "$(grep -cE 'svc_ranks=\[([0-9]+,){0,4}[0-9]+\]' "$H/searches")" = 20 ]
}
