#!/usr/bin/env bats
# The event history. Host 4 is not a replica.
# shellcheck disable=SC2119
# shellcheck source=lib.bash
. "$BATS_TEST_DIRNAME/lib.bash"
load refusals

teardown() {
	[ -z "${FOLLOWER:-}" ] || kill "$FOLLOWER" 2>/dev/null || true
	if [ -n "${N_HOSTS:-}" ]; then end_hosts; else end_host; fi
}

events() { dmg_json system events --count all | jq -c .response.events; }
# holds JQ_CONDITION OPTION...
holds() { [ "$(dmg_json system events --count all "${@:2}" | jq ".response.events // empty | $1")" = true ]; }
# raise JSON_FIELDS: a RAS event, as an engine of this host sends it.
raise() { "$LIB/srv_upcall" "$H/run/daos_server.sock" 304 "{\"event\": {$1}}" >/dev/null; }
followed() { jq -c '.response.events[]' "$H/followed"; }
followed_all() { [ "$(followed)" = "$(events | jq -c '.[]')" ]; }
history_file() { echo "$H/$1/scm0/control_raft.events"; }
has_same_file() { cmp -s -i 1024 "$(history_file "$1")" "$(history_file "$2")"; }

check_changes() {
	local before
	before=$(dmg_json system query | jq .response.data_version)
	dmg server set-logmasks -m INFO
	wait_until 30 holds '[.[].address] | length == 4 and (unique | length == 4)' --id server_set_logmasks
	[ "$(dmg_json system query | jq .response.data_version)" = "$before" ]
	wait_until 30 holds 'length == 4' --id storage_format

	dmg pool create --scm-size 32M -r 0 tank
	dmg system set-attr password:hunter2
	dmg system get-attr
	refuses 'unable to find' dmg pool destroy absent
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/agent.yml"
	refuses 'wrong certificate: it has the role agent' "$DMG" -o "$H/conf/agent.yml" pool destroy tank
	wait_until 30 holds '[.[] | [.id, .pool_label, .role, .result, .caller]] == [
		["pool_create", "tank", "admin", "ok", "127.0.0.1"], ["system_set_attr", "", "admin", "ok", "127.0.0.1"],
		["pool_destroy", "absent", "admin", "failed", "127.0.0.1"], ["pool_destroy", "tank", "agent", "failed", "127.0.0.1"]]' \
		--kind admin --id 'pool_*,system_*'
	[ "$(cat "$H"/?/scm0/control_raft.events | grep -ac hunter2)" = 0 ]
}

check_ras_events() {
	local uuid rank
	uuid=$(dmg_json pool list -n | jq -r '.response.pools[0].uuid')
	on 4 raise "\"id\": 7, \"type\": 2, \"severity\": 2, \"pool_uuid\": \"$uuid\", \"msg\": \"a\\u001b[2J\\nb$(printf %05000d 0)\""
	wait_until 30 holds 'length == 1 and (.[0].message | startswith("a\u001b[2J\nb0") and length == 512)' \
		--pool tank --severity warning --kind ras
	[[ $(dmg system events --id pool_rebuild_started) == *' at 127.0.0.4:'*'): a\x1b[2J\nb0'*'0...' ]]

	rank=$(dmg_json system query | jq '.response.members[] | select(.addr | startswith("127.0.0.4")) | .rank')
	kill -KILL "$(on 4 engine_pids)"
	wait_until 30 holds 'any(.id == "rank_errored" or .id == "rank_excluded")' --hosts 127.0.0.4
	wait_until 30 holds 'length == 1' --id engine_died --ranks "$rank" --since 1h
	holds 'length == 0' --id engine_died --hosts 127.0.0.1
	holds 'length == 0' --until 1h
}

check_planned_stop() {
	local rank
	rank=$(dmg_json system query | jq '[.response.members[] | select(.rank > 0)][0].rank')
	dmg system stop --ranks "$rank"
	wait_until 60 holds '[.[].severity] == ["warning"]' --id rank_excluded
	holds '[.[].message] == [""]' --id system_stop
	dmg system start --ranks "$rank" --wait
	holds 'length == 0' --id swim_rank_dead --ranks "$rank"
}

@test "the history of all hosts survives leader changes, a loss of quorum, damage and restarts" {
	new_hosts_system 4
	"$DMG" -o "$H/conf/control.yml" -j system events --follow --count all >"$H/followed" 2>"$H/follow.err" 3>&- &
	FOLLOWER=$!
	check_changes
	check_planned_stop
	check_ras_events

	first=$(leader_host)
	kill_host "$first"
	wait_until 30 has_leader "$first"
	dmg system set-attr second:leader
	wait_until 30 holds 'length == 1' --id leader_elected --hosts "$NET.$(leader_host)" --count 1
	wait_until 30 followed_all

	kill_host "$(leader_host)"
	run dmg system events --kind admin --count 1
	[[ $status == 0 && $output == *'no leader answered'*': set second ['* ]]

	# The first leader lacks the newest events, and now loses two old ones and its header.
	each_host stop_server
	head -c 3072 /dev/urandom | dd of="$(history_file "$first")" conv=notrunc status=none
	each_host start_server
	wait_until 30 has_leader
	dmg system set-attr third:start
	wait_until 30 followed_all
	followed | jq -es '[.[].seq] == [range(1; length + 1)] and any(.message == "set=third")'
	wait_until 30 has_same_file 1 2
	wait_until 30 has_same_file 1 3
	grep -q '2 entries of the event history .* are damaged' "$H/$first/log/server.out"

	follower=$(($(leader_host) % 3 + 1))
	on "$follower" stop_server
	head -c 1024 /dev/zero | dd of="$(history_file "$follower")" bs=1024 seek=1 conv=notrunc status=none
	on "$follower" start_server
	dmg system set-attr follower:restarted
	wait_until 30 has_same_file "$follower" $((follower % 3 + 1))

	rm "$(history_file "$(leader_host)")"
	dmg system set-attr fourth:deleted
	wait_until 30 holds 'any(.message == "set=fourth")'
	wait_until 30 followed_all

	# A recovery keeps only what host 2 has. Without host 1, no event is committed before it has that.
	on 1 stop_server
	dmg system set-attr quorum:bare
	wait_until 30 holds 'any(.message == "set=quorum")'
	each_host stop_server
	"$BIN/daos_server" ms recover -o "$H/2/conf/server.yml" --force
	each_host start_server
	wait_until 60 has_leader
	dmg system set-attr fifth:recovered
	wait_until 30 holds 'any(.message == "set=fourth") and any(.message == "set=fifth")'
	wait_until 60 followed_all
	jq -es 'all(.response | .missed == 0 and (.reset | not))' "$H/followed"
}

@test "reads that wait while the leader finds its file deleted do not take the history for replaced" {
	new_hosts_system 3
	wait_until 30 holds 'length == 3' --id storage_format
	cursor=$(dmg_json system events | jq -r .response.cursor)
	leader=$(leader_host)
	run python3 -B "$BATS_TEST_DIRNAME/event_reads.py" "$NET.$leader:$PORT" "$H/$leader/certs" "${HOSTS[leader]}" \
		"$(history_file "$leader")" "$cursor"
	echo "$output"
	[ "${lines[-1]}" = 0 ]
	[ "$(dmg_json system events --after "$cursor" | jq .response.reset)" = false ]
}

@test "a follower reports each new cause of its failure" {
	new_system 1
	"$DMG" -o "$H/conf/control.yml" system events --follow >"$H/followed" 2>&1 3>&- &
	FOLLOWER=$!
	wait_until 20 grep -q leader_elected "$H/followed"
	stop_server
	wait_until 60 grep 'still trying' "$H/followed"
	daos_server cert create --key ec:P-256 "$H/other"
	cp -f "$H"/other/{daosCA.crt,server.crt,server.key} "$H/certs"
	start_server
	wait_until 30 grep 'still trying: .*certificate' "$H/followed"
}

@test "a storm is summarized; a restore keeps the history and an erase deletes it" {
	new_system 1
	dmg system backup "$H/backup"
	dmg system set-attr after:backup
	for i in {1..80}; do
		raise "\"id\": 21, \"type\": 2, \"severity\": 1, \"rank\": $i, \"msg\": \"media error\""
	done
	wait_until 30 holds 'length < 80 and (map(.count) | add == 80)' --id device_media_error
	holds 'length == 1' --ranks 80
	cursor=$(dmg_json system events | jq -r .response.cursor)

	stop_server
	"$BIN/daos_server" ms restore -o "$H/conf/server.yml" -f -p "$H/backup"
	start_server
	await_ranks 1
	holds 'any(.message == "set=after")'
	dmg_json system events --after "$cursor" --count 1 |
		jq -e '.response | (.reset | not) and .missed == 0 and [.events[].id] == ["leader_elected"]'

	dmg system stop
	dmg system erase
	wait_until 30 await_format_again
	[ ! -e "$H/scm0/control_raft.events" ]
	dmg storage format
	wait_until 30 holds 'any(.id == "rank_joined") and all(.message != "set=after")'
	dmg_json system events --after "$cursor" | jq -e '.response | .reset and .events[0].seq == 1'

	ids=$(events | jq -r '[.[].id] | unique | join(",")')
	# shellcheck disable=SC2016 # Markdown's backticks
	documented=$(sed -n '/^| System event /,/^$/p' "$TOP/docs/reference/events.md" | cut -d '|' -f 2 | grep -oE '`[a-z]+_[a-z_]+`' | tr -d '`' | paste -sd,)
	run dmg system events --id "$ids,$documented"
	[[ $status == 0 && $output != *'matches no event id'* ]]
	refuses 'not a cursor' dmg system events --after 12
	refuses 'use error, warning or notice' dmg system events --severity loud
	refuses 'use ras, admin or system' dmg system events --kind ras,other
	refuses 'an age such as' dmg system events --since 2026-02-30
	refuses 'may not be mixed' dmg system events --follow --until 1h
}

@test "events wait on a full disk, through a reexec and for a retry, and the dropped ones are counted" {
	new_host
	mount -t tmpfs -o size=64m tmpfs "$H/scm0" || skip "cannot mount a file system"
	start_server --auto-format
	await_ranks 1
	dmg system stop
	wait_until 30 holds 'length == 1' --id rank_stopped

	# Less than the history leaves free, and more than the system database needs.
	fallocate -l $(($(df -k --output=avail "$H/scm0" | tail -n 1) - 5120))K "$H/scm0/filler"
	for i in {1..260}; do
		"$DMG" -o "$H/conf/control.yml" system set-attr "key$i:value" >/dev/null
	done
	run dmg system events --id system_set_attr
	[[ $status == 0 && $output == *'cannot store events'*'No events match'* ]]
	dmg_json system events | jq -e .response.stalled
	for i in {1..70}; do
		raise '"id": 21, "type": 2, "severity": 1, "msg": "media error"'
	done
	"$BIN/daos_server" reexec -o "$H/conf/server.yml"
	rm "$H/scm0/filler"
	wait_until 60 holds 'length == 1 and (.[0].message | startswith("4 events"))' --id events_dropped
	holds 'map(.count) | add == 256' --id system_set_attr
	holds 'map(.count) | add == 70' --id device_media_error
	dmg_json system events | jq -e '.response.stalled | not'

	# A client gives up on a locked pool, which is an error that it retries.
	dmg system start --wait
	kill -STOP "$(engine_pids)"
	dmg pool create --scm-size 17M tank 3>&- &
	create=$!
	wait_until 60 eval 'dmg_json pool list -n | grep -q Creating'
	"$DMG" -o "$H/conf/control.yml" -d pool destroy tank >"$H/destroy" 2>&1 3>&- &
	FOLLOWER=$!
	wait_until 30 grep -q 'locked' "$H/destroy"
	kill "$FOLLOWER"
	kill -CONT "$(engine_pids)"
	wait "$create"
	wait_until 60 holds 'length == 1 and (.[0].error | contains("locked"))' --id pool_destroy
}

await_format_again() { [ "$(grep -c 'listening on' "$H/log/server.out")" = 2 ] && await_format; }
