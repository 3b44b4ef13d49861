#!/usr/bin/env bats
# Hosts with different numbers of targets. The scripted engine stands for upstream's, which cannot mix them.
bats_require_minimum_version 1.5.0
# shellcheck source=lib.bash
. "$BATS_TEST_DIRNAME/lib.bash"
# shellcheck source=pools.bash
. "$BATS_TEST_DIRNAME/pools.bash"

teardown() { end_hosts; }

MIXED='would mix engines with different targets'

set_targets() { config_set "s/^- targets:.*/- targets: $1/"; }
rank_of() { dmg_json system query --rank-hosts "$NET.$1:$PORT" | jq '.response.members[0].rank'; }
# ranks_of HOST...: as a sorted JSON array.
ranks_of() { for host; do rank_of "$host"; done | jq -sc sort; }
new_pool() { dmg_json pool create --size "${SIZE:-192MiB}" "$@" | jq -ce '.response.tgt_ranks | sort'; }
n_calls() { cat "$H"/*/scm0/fake_engine.calls | grep -c "^$1" || true; }
# refuses TEXT ARGUMENT...
refuses() {
	run -1 dmg "${@:2}"
	echo "$output"
	[[ $output == *"$MIXED"*"$1"*'"Add a host"'* ]]
}

# scripted_hosts REPLICAS TARGETS...: nothing is started.
scripted_hosts() {
	local i=0 targets
	new_hosts $(($# - 1)) "$1"
	for targets in "${@:2}"; do
		on $((++i)) script_engine
		on $i use_uncorrected_engine
		on $i set_targets "$targets"
	done
}

@test "no creation mixes the numbers, also under a new leader, and the dry run agrees" {
	scripted_hosts 3 1 1 1 2 2
	each_host start_server --auto-format
	await_ranks 5
	wait_until 20 replicas_added 2
	for options in '' --nranks=4 --nranks=5 "--ranks=$(rank_of 1),$(rank_of 4)"; do
		for dry_run in --dry-run ''; do
			# shellcheck disable=SC2086 # may be empty
			refuses "2 on $NET." pool create --size 192MiB $options $dry_run tank
		done
	done
	[ "$(n_calls PoolCreate)" = 0 ]

	[ "$(new_pool --nranks 3 old --dry-run)" = "$(ranks_of 1 2 3)" ]
	[ "$(new_pool --nranks 3 old)" = "$(ranks_of 1 2 3)" ]
	[ "$(new_pool --nranks 2 new --dry-run)" = "$(ranks_of 4 5)" ]
	[ "$(new_pool --nranks 2 new)" = "$(ranks_of 4 5)" ]

	# The least size follows the pool's targets, not the leader's.
	SIZE=20MiB new_pool --ranks "$(rank_of 1)" small
	run -1 dmg pool create --ranks "$(rank_of 4)" --size 20MiB smaller
	[[ $output == *'too small'* ]]

	# The dead host stays joined, and its number is unknown.
	dead=$(leader_host) live=$((dead % 3 + 1))
	kill_host "$dead"
	wait_until 30 has_leader "$dead"
	refuses "2 on $NET.4:$PORT" pool create --size 192MiB --ranks "$(rank_of "$live"),$(rank_of 4)" tank
	[ "$(new_pool --ranks "$(rank_of "$dead"),$(rank_of 4)" tank --dry-run)" = "$(ranks_of "$dead" 4)" ]
	[[ ,$(new_pool --nranks 2 tank --dry-run | tr -d '[]'), != *",$(rank_of "$dead"),"* ]]
}

@test "the format warns, an extension is refused, and health follows an edit" {
	scripted_hosts 1 2 1
	on 1 start_server --auto-format
	await_ranks 1
	on 2 start_server
	on 2 wait_until 20 await_format
	for option in --dry-run --wait; do
		dmg_json storage format -l "$NET.2:$PORT" $option >"$H/out" 2>&1
		jq -r '.response.warnings[]' "$H/out" | grep "^targets is 1 on $NET.2:$PORT, and 2 on $NET.1:$PORT"
	done
	new_pool --ranks 0 tank
	on 1 answer PoolQuery '{"_same_uuid": 1, "total_targets": 2, "active_targets": 2, "total_engines": 1, "enabled_ranks": "0", "rebuild": {}}'
	reason="2 on the pool's ranks, but 1 on $NET.2:$PORT (rank 1)"
	refuses "$reason" pool extend tank --ranks 1
	refuses "$reason" system extend --ranks 1 --dry-run
	refuses "$reason" system extend --ranks 1
	[ "$(n_calls PoolExtend)" = 0 ]
	[[ $(dmg system health) != *RANK_TARGETS_MISMATCH* ]]

	restart_with 2
	dmg pool extend tank --ranks 1
	on 1 answer PoolQuery '{"_same_uuid": 1, "total_targets": 4, "active_targets": 4, "total_engines": 2, "enabled_ranks": "0-1", "rebuild": {}}'
	[[ $(dmg system health) != *RANK_TARGETS_MISMATCH* ]]

	restart_with 3
	dmg_json system health | jq -e '.response.problems[] | select(.id == "RANK_TARGETS_MISMATCH") |
		.pool == "tank" and (.summary | startswith("targets is 3")) and (.fix | contains("set targets to 2"))'
}

restart_with() {
	on 2 stop_server
	on 2 set_targets "$1"
	on 2 start_server
	on 2 wait_until 20 engines_ready 1
	wait_until 20 all_joined 2
}

@test "the embedded engine mixes them" {
	new_hosts 3 1
	on 2 set_targets 2
	on 3 set_targets 3
	each_host start_server
	each_host wait_until 20 await_format
	dmg storage format --wait >"$H/out" 2>&1
	[[ $(<"$H/out") != *'targets is'* ]]
	[ "$(new_pool --ranks "$(rank_of 1),$(rank_of 2)" tank)" = "$(ranks_of 1 2)" ]
	dmg_json system extend --ranks "$(rank_of 3)" --wait | tee "$H/out"
	jq -e '.status == 0 and .response.space[0].needed_bytes == 96 * 1024 * 1024' "$H/out"
	[ "$(new_pool all)" = '[0,1,2]' ]
	[[ $(dmg system health) != *RANK_TARGETS_MISMATCH* ]]
}
