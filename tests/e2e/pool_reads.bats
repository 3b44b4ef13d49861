#!/usr/bin/env bats
# What reading requests send to upstream's engine while ranks are down (tests/lib/fake_service.h).
bats_require_minimum_version 1.5.0
# shellcheck source=lib.bash
. "$BATS_TEST_DIRNAME/lib.bash"
# shellcheck source=pools.bash
. "$BATS_TEST_DIRNAME/pools.bash"

setup() { new_scripted_system; }
teardown() { end_host; }

# pool_is FIELDS: the file is replaced at once, because the server polls the pool.
pool_is() {
	answer next "{\"_same_uuid\": 1, \"query_mask\": 26, \"tier_stats\": [{}, {}], $1}"
	mv "$H"/scm0/answer.{next,PoolQuery}
}
dead_ranks_are() {
	pool_is "\"total_targets\": 4, \"total_engines\": 2, \"enabled_ranks\": \"0-1\", \"dead_ranks\": \"$1\", \"rebuild\": {\"state\": \"IDLE\"}"
}
space_queries() { calls 'PoolQuery ' | grep -c 'query_mask=[0-9]*[13579]$' || true; }
map_queries() { grep -c 'query_mask=30$' "$H/scm0/fake_engine.calls"; }
map_queries_reach() { [ "$(map_queries)" -ge "$1" ]; }

@test "no request for a dead rank reaches the engine, and a query waits for its return" {
	dead_ranks_are 1
	create "$U1" tank
	run -1 dmg pool list
	[[ $output == *'the space is not known while rank 1 is down'* ]]
	[[ $output =~ tank\ +-\ +Degraded\ +-\ +-\ +0/4 ]]
	run -1 dmg pool list --verbose
	[[ $output =~ (-\ +){6}0/4 ]]
	dmg_json pool list | jq -e '.response.pools[0] | .tier_stats == null and .usage == null and .dead_ranks == [1]'
	run mgmt PoolQueryTarget '{"id": "tank", "rank": 1, "targets": [0]}' 10
	[[ $output == *'rank 1 is down'* ]]
	[ -z "$(calls PoolQueryTarget)" ]
	mgmt PoolQueryTarget '{"id": "tank", "rank": 0, "targets": [0]}'

	dmg pool query tank 3>&- &
	asker=$!
	wait_until 20 map_queries_reach $(($(map_queries) + 2))
	[ "$(space_queries)" = 0 ]
	dead_ranks_are ''
	wait $asker
	[ "$(space_queries)" = 1 ]
}

@test "64 ranks that are out are surveyed once for each version of the map" {
	version_is() {
		pool_is "\"version\": $1, \"total_targets\": 65, \"total_engines\": 65, \"disabled_targets\": 64,
			\"enabled_ranks\": \"0\", \"disabled_ranks\": \"1-64\", \"rebuild\": {\"degraded\": true}"
	}
	surveyed() { calls PoolQueryTarget | wc -l; }
	# The polls that overlap with the first survey take part in it.
	asks_nothing() {
		local before
		before=$(surveyed)
		dmg system health --refresh >/dev/null || true
		[ "$before" -ge "$1" ] && [ "$(surveyed)" = "$before" ]
	}
	answer PoolQueryTarget '{"infos": [{"state": "DOWN"}]}'
	version_is 7
	create "$U1" tank
	wait_until 20 asks_nothing 64
	next=$(($(surveyed) + 64))
	version_is 8
	wait_until 20 asks_nothing $next
}

@test "an import waits for the lock of the pool that is listed with its label" {
	create "$U1" tank
	create "$U2" "p-${U1##*-}"
	answer PoolGetProp '{"_label_by_uuid": 1, "properties": [{"number": 1}, {"number": 8, "strval": "[0]"}]}'
	answer PoolUpgrade "{\"_wait\": \"$H/go\"}"
	dmg pool upgrade "$U2" 3>&- &
	wait_until 20 grep -q '^PoolUpgrade' "$H/scm0/fake_engine.calls"
	dmg pool import "$U1" 3>&- &
	importer=$!
	wait_until 20 grep -q 'audit: pool_import' "$H/log/server.log"
	touch "$H/go"
	wait $importer
	[ "$(dmg_json pool list --no-query | jq -r ".response.pools[] | select(.uuid == \"$U1\").label")" = "p-${U1##*-}" ]
}
