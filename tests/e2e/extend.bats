#!/usr/bin/env bats
# dmg system extend with the embedded engine. Host 3 has a small file system.
# shellcheck disable=SC2119
bats_require_minimum_version 1.5.0
load lib

teardown() {
	[ -z "${N_HOSTS:-}" ] || { on 3 stop_server && umount "$H/3/scm0"; } || true
	end_hosts
}

rank_of() { dmg_json system query --rank-hosts "$NET.$1:$PORT" | jq '.response.members[0].rank'; }
n_ranks() { dmg_json pool query "$1" | jq .response.total_engines; }
add_drive() {
	printf '  - class: file\n    bdev_list: [%s]\n    bdev_size: %s\n' "$H/device" "$1" >>"$H/conf/server.yml"
	config_set /disable_hugepages/d
}
# extends STATUS JQ_CONDITION OPTION...
extends() {
	run "-$1" --separate-stderr dmg_json system extend "${@:3}"
	echo "$output"
	jq -e ".response | $2" <<<"$output"
}
# fails TEXT OPTION...
fails() {
	run -1 dmg system extend "${@:2}"
	echo "$output"
	[[ $output == *"$1"* ]]
}

@test "pools are extended only if they fit together, and a repetition adds what is missing" {
	new_hosts 3 1
	mount -t tmpfs -o size=256m tmpfs "$H/3/scm0" || skip "cannot mount a file system"
	on 1 add_drive 4
	on 2 add_drive 4
	on 3 add_drive 2
	each_host start_server --auto-format
	await_ranks 3
	first=$(rank_of 1) second=$(rank_of 2) third=$(rank_of 3) new="$NET.[2-3]:$PORT"
	extends 0 '.pools == [] and .fits' --rank-hosts "$new"
	for pool in a b c; do
		dmg pool create --scm-size=100MiB --ranks "$first" $pool
	done
	dmg pool create --scm-size=32MiB --nvme-size=3GiB --ranks "$first" data

	fails 'no ranks or hosts specified'
	fails 'cannot be set together' --ranks "$second" --rank-hosts "$new"
	fails 'the system has no ranks 9' --ranks "$second,9"
	fails 'the system has no rank on' --rank-hosts "$NET.9"
	fails 'the system has no pool "x"' --ranks "$second" --pools a,x
	fails 'the list is empty' --ranks "$second" --pools ,
	fails "on tier nvme of rank $third" --rank-hosts "$new" --pools data
	fails "on tier scm of rank $third" --rank-hosts "$new"
	[[ $output == *'would fit together: --pools=a,b'$'\n'*"space for all the pools: --ranks=$second"* ]]
	extends 1 "(.fits | not) and .fitting_ranks == [$second] and [.pools[].status] == [\"planned\", \"planned\", \"no_space\", \"no_space\"]" \
		--rank-hosts "$new" --dry-run
	extends 0 '.dry_run and .fits and .space[0].needed_bytes == 200 * 1048576 and ((.warnings // []) | all(contains("dfuse") | not))' \
		--rank-hosts "$new" --pools b,a,a --dry-run
	[ "$(n_ranks a)" = 1 ]

	dmg pool extend a --ranks "$third"
	extends 0 "[.pools[] | [.status, .present_ranks]] == [[\"extended\", [$third]], [\"extended\", []]]" \
		--rank-hosts "$new" --pools a,b --wait=5m
	[[ $(n_ranks a) == 3 && $(n_ranks b) == 3 && $(n_ranks c) == 1 ]]
	extends 0 'all(.pools[]; .status == "unchanged") and .warnings == []' --rank-hosts "$new" --pools a,b --wait
	dmg system extend --rank-hosts "$new" --pools a,b | grep -F 'Extended 0 of 2 pools (2 had the ranks already).'

	dmg pool drain a --ranks "$second"
	fails 'need a reintegration' --ranks "$second"
	[[ $output == *'Extended 2 of 4 pools'* && $(n_ranks data) == 2 ]]
	dmg system stop --force --ranks "$third"
	fails "ranks $third are not joined" --rank-hosts "$new"
}

catches_interrupt() { [[ $(readlink "/proc/$1/exe") == */dmg ]] && (((16#$(awk '$1 == "SigCgt:" { print $2 }' "/proc/$1/status") & 2) != 0)); }

@test "Ctrl-C says that extended pools go on moving their data" {
	new_hosts 1 1
	each_host start_server --auto-format
	await_ranks 1
	kill -STOP "${HOSTS[1]}" # so that the command cannot finish first
	env --default-signal=INT "$BIN/dmg" -o "$H/conf/control.yml" system extend --ranks 0 --wait >"$H/out" 2>&1 3>&- &
	job=$!
	wait_until 20 catches_interrupt $job || true
	kill -INT $job
	kill -CONT "${HOSTS[1]}"
	wait $job || ended=$?
	[ "$ended" = 130 ]
	grep 'go on moving their data' "$H/out"
}
