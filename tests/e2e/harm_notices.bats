#!/usr/bin/env bats
# What commands say before they take ranks from pools or back, and the dry runs of those commands.
# tests/upstream/closed_containers.bats has the cases in which containers close.
# shellcheck disable=SC2154 # run sets stderr
bats_require_minimum_version 1.5.0
load lib
load pools

teardown() { if [ -n "${N_HOSTS:-}" ]; then end_hosts; else end_host; fi; }

versions() { dmg_json pool list | jq -c '[.response.pools[]? | .version]'; }

# agree STATUS ARGUMENT...: the dry run, which changes nothing, and then the command exit with STATUS.
agree() {
	local before
	before=$(versions)
	run "-$1" dmg "${@:2}" --dry-run
	[ "$(versions)" = "$before" ]
	run "-$1" dmg "${@:2}"
}

@test "the dry runs of an exclusion and of a reintegration exit as the commands do" {
	new_system 3
	dmg pool create --scm-size 32M -P svc_rf:0 --ranks 0 tank
	dmg pool extend tank --ranks 1
	for verb in exclude reintegrate; do
		agree 1 pool $verb pond --ranks 1
		agree 1 pool $verb tank --ranks 2
		agree 1 pool $verb tank --ranks 7
		agree 1 pool $verb tank --ranks 1 --target-idx 9
	done
	agree 1 system reintegrate --ranks 1
	agree 0 system reintegrate --ranks 1 --wait
	agree 1 system reintegrate --ranks 7

	run -1 dmg pool exclude tank --ranks 0-1 --dry-run
	[[ $output == *'tank 0 '*OK*'tank 1 '*FAIL*"pool's last targets"*'nothing was changed'* ]]
	dmg pool exclude tank --ranks 0-1 --force --dry-run
	dmg_json pool exclude tank --ranks 1 --dry-run | jq -e '.response | .dry_run and .id == "tank" and .results[0].rank == 1'
	dmg_json system stop --ranks 1 --dry-run | jq -e '[.response.warnings[] | select(test("maintenance enter"))] | length == 1'
	agree 0 pool exclude tank --ranks 1
	agree 1 pool exclude tank --ranks 0
	dmg_json system reintegrate --ranks 1 --dry-run | jq -e '.response | .dry_run and .responses[0].id == "tank"'
	agree 0 system reintegrate --ranks 1
	agree 0 pool exclude tank --ranks 1
	agree 0 pool reintegrate tank --ranks 1
	agree 0 pool exclude tank --ranks 1
	dmg system stop --ranks 1
	agree 1 system reintegrate --ranks 1
}

@test "--keep-data takes all disabled ranks back, and can be repeated" {
	new_system 3
	dmg pool create --scm-size 32M -P svc_rf:0 --ranks 0 tank
	dmg pool extend tank --ranks 1-2
	dmg pool exclude tank --ranks 1-2
	run -1 dmg pool reintegrate tank
	[[ $output == *"required flag \`--ranks'"* ]]
	run -1 dmg pool reintegrate tank --keep-data --target-idx 0
	[[ $output == *'may not be mixed'* ]]
	run -1 dmg pool reintegrate tank --keep-data --ranks 1
	[[ $output == *'ranks 2 are disabled too'* ]]
	agree 0 pool reintegrate tank --keep-data
	[[ $output == *'tank 1-2 '*OK* ]]
	dmg_json pool reintegrate tank --keep-data | jq -e '.response.results == []'
	dmg_json pool query tank | jq -e '.response.disabled_targets == 0'
}

@test "a stop of some ranks and a forced end of a maintenance name the pools, and the safe way" {
	local rank
	new_hosts_system 3
	rank=$(dmg_json system query --rank-hosts "$NET.3:$PORT" | jq '.response.members[0].rank')
	dmg pool create --scm-size 32M -P svc_rf:1 wide
	dmg pool create --scm-size 32M -P svc_rf:0 --ranks "$(((rank + 1) % 3))" other

	dmg system maintenance enter "$NET.3" --allow-unavailable
	run -0 --separate-stderr dmg system maintenance exit "$NET.3" --force
	[[ $stderr == *"ranks $rank count as failed unless"*wide*"maintenance exit $NET.3"* ]]
	wait_until 60 all_joined 3

	run -0 --separate-stderr dmg system stop --rank-hosts "$NET.3:$PORT"
	[[ $stderr == *"ranks $rank count as failed"*wide*"start --ranks $rank"*"maintenance enter $NET.3"* ]]
	[[ $output == 'Rank Operation Result'*"$rank    stop      OK"* && $output != *wide* ]]
	run -0 --separate-stderr dmg system stop
	[[ $stderr != *'count as failed'* ]]
}
