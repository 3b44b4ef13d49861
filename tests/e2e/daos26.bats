#!/usr/bin/env bats
# dmg against the recorded answers of a real DAOS 2.6.5. The figures are those that its own dmg printed.
# shellcheck source=lib.bash
. "$BATS_TEST_DIRNAME/lib.bash"

setup() {
	H=$BATS_TEST_TMPDIR
	mkdir "$H/conf"
}
teardown() {
	end_replay
	! grep unrecorded "$H/calls"
}

end_replay() { [ -z "${REPLAY:-}" ] || kill "$REPLAY"; }
# replay STATE [OPTION…]
replay() {
	end_replay
	rm -f "$H/port"
	"$BATS_TEST_DIRNAME/daos26_server.py" "$H" "$TOP/tests/data/daos-2.6/$1.tsv" "${@:2}" >>"$H/replay.out" 2>&1 3>&- &
	REPLAY=$!
	wait_until 30 test -s "$H/port"
	printf '%s\n' "hostlist: ['127.0.0.[1-3]']" "port: $(<"$H/port")" 'transport_config: {allow_insecure: true}' >"$H/conf/control.yml"
}
has() { [[ $output == *"$1"* ]] || { echo "no \"$1\" in: $output" && false; }; }
lacks() { [[ $output != *"$1"* ]] || { echo "\"$1\" in: $output" && false; }; }
# json FILTER COMMAND…
json() { dmg -j "${@:2}" 2>/dev/null | jq -c ".response | $1"; }
pool_health() { json '[.disabled_ranks, .rebuild.state, .rebuild.degraded]' pool query safe --health-only; }
problems() { json '[.problems[].id] | unique' system health --refresh; }

@test "a healthy system has a status, and no problem but its server" {
	replay healthy
	run dmg system status
	has 'Version:     DAOS 2.6.5'
	has '3 of 3 up'
	has 'Meta 526 MB of 1.3 GB used'
	[ "$(problems)" = '["SERVER_UNSUPPORTED"]' ]
	run dmg system ok-to-stop 127.0.0.2
	[ "$status" = 0 ]
	has 'Stop ranks of DAOS 2.6'
	run dmg server-version
	has 'version 2.6.5'
}

@test "pools and storage have the figures of 2.6" {
	replay healthy
	[ "$(json '[.pools[] | [.label, .total_targets, .rebuild.state, .md_on_ssd_active]]' pool list)" = '[["safe",6,"idle",true],["tank",4,"idle",true]]' ]
	run dmg pool query safe -e
	has 'Enabled ranks: 0-2'
	has 'Free: 452 MB, min:75 MB'
	[ "$(json '[.Infos[].target_state]' pool query-targets safe --rank 1 --target-idx 0,1)" = '["up_in","up_in"]' ]
	for command in 'pool get-prop safe' 'pool get-acl safe' 'system get-attr' 'system get-prop' 'system leader-query' 'network scan' \
		'storage scan' 'storage scan --nvme-health' 'storage query list-devices' 'storage query list-pools'; do
		# shellcheck disable=SC2086 # words
		dmg $command
	done
	run dmg storage led check
	has 'expects at least one engine'
}

@test "what 2.6 does not report is not printed as a value" {
	replay healthy
	run dmg system query
	has Joined
	lacks self_heal
	[ "$(json .sys_self_heal_policy system query)" = null ]
	run dmg pool query safe
	has 'Rebuild idle'
	lacks 'disabled on pool'
	run dmg system get-prop self_heal
	has 'DAOS 2.6.5, which has no system property self_heal'
	run dmg storage query usage -u
	has '26 GB    unknown'
	[ "$(json '[.. | .smd_devices? // empty | .[].usable_bytes] | unique' storage query usage)" = '[null]' ]
	run dmg storage query usage -u --mem-ratio 50%
	has 'has no memory ratio'
	replay healthy --version 2.6.2
	run dmg pool query safe --health-only
	has 'does not report its dead ranks'
}

@test "a pool is degraded until its rebuild is done" {
	replay partial
	[ "$(pool_health)" = '[[2],"busy",true]' ]
	replay rebuilding --dead 3
	[ "$(pool_health)" = '[[2],"busy",true]' ]
	[ "$(json '.md_on_ssd_active' pool query safe --health-only)" = false ]
	[ "$(problems)" = '["POOL_DEGRADED","POOL_REBUILDING","RANK_NOT_JOINED","REPLICA_DOWN","SERVER_UNREACHABLE","SERVER_UNSUPPORTED"]' ]
	run dmg system ok-to-stop 127.0.0.2
	[ "$status" = 1 ]
	has 'down or not yet rebuilt'
	replay rebuilt --dead 3
	[ "$(pool_health)" = '[[2],"done",false]' ]
	[ "$(json '[.enabled_ranks, .disabled_ranks]' pool query safe -e)" = '[[0,1],[2]]' ]
}

@test "health advises the commands of that release" {
	replay excluded
	run dmg system health --refresh
	has 'pool reintegrate safe --ranks 2'
	replay excluded --version 2.6.3
	run dmg system health --refresh
	has 'pool reintegrate safe --rank RANK'
	replay partial
	run dmg system health --refresh
	has "pool set-prop safe 'self_heal:exclude;rebuild'"
	lacks 'rebuild start'
	for state in stopped:'system start' unformatted:'storage format'; do
		replay "${state%:*}"
		run dmg system health --refresh
		has "${state#*:}"
		lacks --wait
	done
}

@test "changes are refused with the cause, and none is sent under the old version" {
	replay healthy
	for command in 'system stop' 'system start' 'system erase' 'system drain --ranks 2' 'system self-heal eval' 'system set-attr a:b' \
		'pool create -z 1G new' 'pool destroy tank' 'pool exclude safe --ranks 2' 'pool rebuild start safe' 'pool set-prop safe reclaim:time' \
		'storage format --force' 'storage led identify' 'server set-logmasks' 'check enable'; do
		# shellcheck disable=SC2086 # words
		run dmg $command
		[ "$status" = 1 ]
		has 'nothing was changed: the server runs DAOS 2.6.5'
	done
	run grep -E ' (PoolDestroy|PoolExclude|PoolSetProp|SystemErase|StorageFormat) ' "$H/calls"
	[ "$status" = 1 ]
	run grep -Ev ' 2\.8\.[0-9]+$| (LeaderQuery|ListPools|SystemQuery|PoolQuery|PoolGetProp|SmdQuery|ListContainers) ' "$H/calls"
	[ "$status" = 1 ]
}

@test "servers older than 2.6 are named as the cause, and nobody is told to start them" {
	replay healthy --version 2.4.2
	for command in 'system status' 'pool list' 'system query' 'system health --verbose' '-j system health'; do
		# shellcheck disable=SC2086 # words
		run dmg $command
		has 'runs DAOS 2.4.2'
		lacks systemctl
		lacks start-server
	done
}
