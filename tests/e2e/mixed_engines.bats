#!/usr/bin/env bats
# Engines of different releases move no data. The scripted engine carries the version of upstream's.
bats_require_minimum_version 1.5.0
# shellcheck source=reservations.bash
. "$BATS_TEST_DIRNAME/reservations.bash"
# shellcheck source=pools.bash
. "$BATS_TEST_DIRNAME/pools.bash"

OLD=2.8.0 NEW=2.8.1
MIXED='between engines of different releases'
DRIVE=00000101-1111-2222-3333-000000000101

# install_engine VERSION [FILE]: takes effect at the next start.
install_engine() {
	{
		LC_ALL=C sed 's/block devices of the kernel/BLOCK DEVICES OF THE KERNEL/' "$LIB/fake_engine"
		printf '\0%s\0%s\0' "$1" 'DAOS I/O Engine (v%s)'
	} | install /dev/stdin "${2:-$H/engine}"
}
# wrap_engine VERSION: only the start shows what such a script runs.
wrap_engine() {
	install_engine "$1" "$H/engine-$1"
	printf '#!/bin/sh\nexec %s "$@"\n' "$H/engine-$1" | install /dev/stdin "$H/engine"
}

# new_system VERSION...: host N has rank N - 1. N_REPLICAS and INSTALL change the defaults.
new_system() {
	local i=0 version
	new_hosts $# "${N_REPLICAS:-1}"
	for version; do
		on $((++i)) script_engine
		on $i use_uncorrected_engine
		on $i config_set "s|env_vars: \[|&'FAKE_ENGINE_URI=ofi+tcp://$NET.$i:31416', |"
		on $i "${INSTALL:-install_engine}" "$version"
		on $i start_server --auto-format
		await_ranks $i
	done
	each_host replace PoolCreate '{"svc_reps": [0, 1, 2], "tgt_ranks": [0, 1, 2, 3], "tier_bytes": [67108864, 0]}'
	each_host replace PoolQueryTarget '{"infos": [{"state": "DOWN_OUT"}]}'
	each_host replace PoolGetProp '{"properties": [{"number": 11, "numval": 1}, {"number": 4, "numval": 3}]}'
	pool_is 0-3 ''
	dmg pool create --scm-size 64MiB --ranks 0-3 tank
}
# replace METHOD JSON: the engine never reads half of an answer.
replace() { printf '%s' "$2" >"$H/answer" && mv "$H/answer" "$H/scm0/answer.$1"; }
# pool_is ENABLED DISABLED [REBUILD]: each rank has one target.
pool_is() {
	local out=${2//[^0-9]/}
	each_host replace PoolQuery "{\"_same_uuid\": 1, \"total_targets\": 4, \"total_engines\": 4, \"disabled_targets\": ${#out},
		\"active_targets\": $((4 - ${#out})), \"enabled_ranks\": \"$1\", \"disabled_ranks\": \"$2\", \"version\": $((++MAP_VERSION)),
		\"rebuild\": {\"state\": \"${3:-DONE}\"}, \"tier_stats\": [{\"total\": 4000000, \"free\": 3600000, \"min\": 900000, \"mean\": 900000}]}"
}
restart_with() { # HOST VERSION
	dmg system stop --force --ranks $(($1 - 1))
	on "$1" "${INSTALL:-install_engine}" "$2"
	dmg system start --wait --ranks $(($1 - 1))
}
n_calls() { cat "$H"/*/scm0/fake_engine.calls | grep -cE "^($1) " || true; }
was_sent() { [ "$(n_calls "$1")" != 0 ]; }
nothing_has_moved() { [ "$(n_calls 'PoolDrain|PoolExtend|PoolReintegrate|ReplaceStorage')" = 0 ]; }
# refuses TEXT ARGUMENT...
refuses() {
	run -1 dmg "${@:2}"
	echo "$output"
	[[ $(tr -s ' \n' ' ' <<<"$output") == *"$1"*'"Upgrade the engines"'* ]]
}
is_mixed() { [[ $(problem ENGINE_MIXED summary) == *"$1" ]]; }

@test "no command moves data between releases, and the dry runs agree" {
	local why="$MIXED: $OLD runs on ranks 0-2, $NEW runs on rank 3"
	new_system $OLD $OLD $OLD $NEW $OLD
	is_mixed "$OLD runs on ranks 0-2,4, $NEW runs on rank 3"
	refuses "$why" pool drain tank --ranks 1
	[ "$(dmg_json pool drain tank --ranks 1 2>/dev/null | jq -r .cause)" = not-safe ]
	for dry_run in --dry-run ''; do
		refuses "$why" system drain --ranks 3 $dry_run
		refuses "$NEW runs on rank 3" system extend --ranks 4 $dry_run
	done
	refuses "$NEW runs on rank 3" pool extend tank --ranks 4
	pool_is 0-2 3
	for option in --dry-run --force ''; do
		refuses "$why" pool reintegrate tank --ranks 3 $option
	done
	refuses "$why" system reintegrate --ranks 3 --dry-run
	refuses "$why" system reintegrate --ranks 3
	nothing_has_moved

	# The pool does not use the odd rank any more, and an exclusion is never refused.
	dmg pool drain tank --ranks 1
	dmg pool extend tank --ranks 4
	pool_is 0-3 ''
	dmg pool exclude tank --ranks 3

	pool_is 0-2 3
	restart_with 4 $OLD
	[ -z "$(problem ENGINE_MIXED id)" ]
	dmg pool reintegrate tank --ranks 3
	[ "$(n_calls 'PoolDrain|PoolExtend|PoolReintegrate')" = 3 ]
}

@test "an installed release stops maintenance and a rolling restart before they begin" {
	local why="$OLD runs on ranks 0-3, $NEW is installed for rank 3"
	new_system $OLD $OLD $OLD $OLD
	before=$(incarnations)
	dmg system maintenance enter "$NET.4" --drain --dry-run
	on 4 install_engine $NEW
	is_mixed "$why"
	[[ $(problem ENGINE_MIXED fix) == 'install the same release'* ]]
	refuses "$why" pool drain tank --ranks 1
	for option in --dry-run --force ''; do
		refuses "$why" system maintenance enter "$NET.4" --drain $option
		refuses "$NEW is installed for rank 3" system maintenance enter "$NET.4" --degrade $option
		refuses STOP_ENGINES_MIXED system rolling-restart --drain $option
		refuses STOP_ENGINES_MIXED system rolling-restart $option
	done
	refuses "$why" system remove "$NET.3"
	refuses "next start would mix" system maintenance enter "$NET.4"
	refuses "next start would mix" system ok-to-stop "$NET.4"
	dmg system maintenance enter "$NET.3" --dry-run

	each_host install_engine $NEW
	refuses STOP_ENGINES_MIXED system rolling-restart
	run -1 "$SOURCE_DIR/packaging/reboot-hosts" -o "$H/conf/control.yml" --state "$H/state" --drain touch "$H/rebooted.{}"
	[[ $output == *ENGINE_MIXED* ]]
	run ! compgen -G "$H/rebooted.*"
	unreserved
	nothing_has_moved
	[ "$(incarnations)" = "$before" ]
}

@test "a hold gives a late host the release of the others" {
	new_system $NEW $NEW $NEW $OLD
	refuses STOP_ENGINES_MIXED system maintenance enter "$NET.4" --drain
	run -1 dmg system maintenance enter "$NET.2" --drain --dry-run
	[[ $output == *$'maintenance enter HOST\n'* ]]
	on 4 install_engine $NEW
	dmg system maintenance enter "$NET.4" --dry-run
	dmg system maintenance enter "$NET.4" --degrade --dry-run
}

@test "a drained host that a script starts with another release stays in maintenance" {
	INSTALL=wrap_engine
	new_system $OLD $OLD $OLD $OLD
	dmg system maintenance enter "$NET.4" --drain 3>&- &
	wait_until 60 was_sent PoolDrain
	pool_is 0-2 3
	wait $!
	on 4 wrap_engine $NEW
	refuses "stay in maintenance: pool tank moves no data $MIXED" system maintenance exit "$NET.4"
	reservations_are state drained

	# The advice for a single host.
	dmg system maintenance enter "$NET.4"
	on 4 wrap_engine $OLD
	[ "$(n_calls PoolReintegrate)" = 0 ]
	dmg system maintenance exit "$NET.4" 3>&- &
	wait_until 60 was_sent PoolReintegrate
	pool_is 0-3 ''
	each_host replace PoolQueryTarget '{"infos": [{"state": "UP_IN"}]}'
	wait $!
	unreserved
}

@test "a rolling restart stops when a script has started its drained host with another release" {
	INSTALL=wrap_engine
	new_system $OLD $OLD $OLD $OLD
	on 3 wrap_engine $NEW
	dmg system rolling-restart --drain --ranks 2-3 >"$H/out" 2>&1 3>&- &
	wait_until 60 was_sent PoolDrain
	pool_is 0-1,3 2
	wait $! || status=$?
	cat "$H/out"
	[ "$status" = 1 ]
	[[ $(tr -s ' \n' ' ' <"$H/out") == *"stays out of pool tank: the pool moves no data $MIXED"* ]]
	[ "$(n_calls PoolDrain) $(n_calls PoolReintegrate)" = '1 0' ]
}

@test "a drive is not replaced in a pool whose engines differ" {
	new_system $OLD $OLD $OLD $NEW
	on 2 replace SmdDevs "{\"devices\": [{\"uuid\": \"$DRIVE\", \"tgt_ids\": [0], \"ctrlr\": {\"dev_state\": \"NORMAL\"}}]}"
	dmg storage set nvme-faulty -l "$NET.2" --uuid $DRIVE --force
	on 2 replace SmdDevs "{\"devices\": [{\"uuid\": \"$DRIVE\", \"tgt_ids\": [0], \"ctrlr\": {\"dev_state\": \"EVICTED\"}}]}"
	on 2 replace SmdPools "{\"pools\": [{\"uuid\": \"$(dmg_json pool list -n | jq -r '.response.pools[0].uuid')\"}]}"
	pool_is 0,2-3 1
	refuses "nothing was replaced: pool tank moves no data $MIXED" storage replace nvme -l "$NET.2" --old-uuid $DRIVE --new-uuid $DRIVE
	nothing_has_moved
	restart_with 4 $OLD
	dmg storage replace nvme -l "$NET.2" --old-uuid $DRIVE --new-uuid $DRIVE
	was_sent ReplaceStorage
}

@test "no rank brings another release into a move that runs" {
	new_system $OLD $OLD $OLD $OLD $OLD
	pool_is 0-3 '' BUSY
	wait_until 30 grep -rqs mgmt.pool_history "$H/1/scm0/control_raft"
	restart_with 5 $NEW
	dmg system stop --force --ranks 3
	on 4 install_engine $NEW
	run -1 dmg system start --wait --ranks 3
	echo "$output"
	[[ $(problem ENGINE_REFUSED summary) == *"rank 3 has started with $NEW, while the pool moves data on $OLD"* ]]
	on 4 install_engine $OLD
	dmg system start --wait --ranks 3

	# The only leader restarts, and has asked no pool yet.
	kill_host 1
	on 1 install_engine $NEW
	on 1 start_server
	wait_until 30 reports ENGINE_REFUSED "$NET.1:$PORT"
	[[ $(problem ENGINE_REFUSED summary) == *"rank 0 has started with $NEW"* ]]
	on 1 install_engine $OLD
	dmg system start --wait --ranks 0

	pool_is 0-3 ''
	wait_until 60 restart_with 4 $NEW
}

@test "a new leader refuses a mix and a silent host, but not a dead one" {
	N_REPLICAS=3
	new_system $OLD $OLD $OLD $OLD $NEW
	wait_until 20 replicas_added 2
	dmg system replica transfer "$NET.2"
	kill -STOP "${HOSTS[4]}"
	run dmg pool drain tank --ranks 1
	kill -CONT "${HOSTS[4]}"
	[[ $status = 1 && $output == *'without knowing the engine release of rank 3'* ]]
	refuses "$NEW runs on rank 4" pool extend tank --ranks 4
	nothing_has_moved

	kill_host 4
	dmg system replica transfer "$NET.3"
	dmg pool drain tank --ranks 1
}
