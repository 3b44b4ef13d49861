#!/usr/bin/env bats
# The dry run of a creation against what upstream's engine makes of the pool.
bats_require_minimum_version 1.5.0
# shellcheck source=hosts.bash
. "$BATS_TEST_DIRNAME/hosts.bash"

daos() { timeout 120 "$UPSTREAM_BIN/daos" "$@"; }
rd_fac_of() { dmg_json pool get-prop "$1" rd_fac | jq -r '.response[0].value'; }

# as_planned RD_FAC LABEL ARGUMENT...: the dry run prints that rd_fac, and the engine agrees with the dry run.
as_planned() {
	local plan
	plan=$(dmg_json pool create --dry-run "${@:2}" | jq -c .response)
	echo "$plan"
	[ "$(jq .rd_fac <<<"$plan")" = "$1" ]
	dmg_json pool create "${@:2}" | jq -e --argjson plan "$plan" '(.response.tgt_ranks | sort) == $plan.tgt_ranks'
	[ "$(rd_fac_of "$2")" = "$1" ]
}

# Drives play no part in the choice, and would slow the start of six engines.
@test "on hosts with two engines, pools get the rd_fac that the dry run printed" {
	LAYOUT=ramdisk ENGINES=2 new_site 3 upstream 1
	start_site ours
	as_planned 2 three --size 768MiB --nranks 3
	as_planned 1 two --size 512MiB --nranks 2
	as_planned 1 given --size 1GiB --nranks 4 -P rd_fac:1
	as_planned 0 one_host --size 512MiB --ranks "$(dmg_json system query --rank-hosts "$(address 1)" | jq -r '[.response.members[].rank] | join(",")')"

	run -1 dmg pool create --size 1GiB --nranks 4 -P rd_fac:3 wide --dry-run
	[[ $output == *'rd_fac:3 needs 4'* ]]
	run -1 dmg pool create --size 1GiB --nranks 4 -P rd_fac:3 wide
	[[ $output == *'rd_fac:3 needs 4'* ]]

	# Upstream's dmg gets the same choice.
	plan=$(dmg_json pool create --size 768MiB --nranks 3 theirs --dry-run | jq -c .response.tgt_ranks)
	[ "$(DMG=$UPSTREAM_BIN/dmg dmg_json pool create --size 768MiB --nranks 3 theirs | jq -c '.response.tgt_ranks | sort')" = "$plan" ]
	[ "$(rd_fac_of theirs)" = 2 ]
	dmg_json system drain --rank-hosts "$(address 3)" --dry-run | jq -e 'any(.response.problems[]; .pool == "three")'
}

@test "with racks above the hosts, both dmg programs get an rd_fac that a container can have" {
	local i label
	new_site 3 upstream 1
	for i in 1 2 3; do
		on $i config_set '/^fault_path:/d'
		on $i config_line "fault_path: /rack$((i / 2))/box$i"
	done
	start_site ours
	AGENT=$BUILD_DIR/bin/daos_agent start_agent
	as_planned 2 three --meta-size 256M --data-size 2560MiB
	as_planned 0 one --meta-size 256M --data-size 2560MiB --ranks 0
	DMG=$UPSTREAM_BIN/dmg create_pool --ranks 0-1 theirs
	[ "$(rd_fac_of theirs)" = 1 ]
	head -c 4M /dev/urandom >"$H/value"
	for label in three one theirs; do
		daos container create --type POSIX $label box
		daos filesystem copy --src "$H/value" --dst "daos://$label/box"
		daos filesystem copy --src "daos://$label/box/value" --dst "$H/$label"
		cmp "$H/value" "$H/$label"
	done
	DMG=$UPSTREAM_BIN/dmg run -1 create_pool -P rd_fac:3 wide
	[[ $output == *'rd_fac:3 needs 4'* ]]
	run -1 create_pool -P rd_fac:3 wide
	[[ $output == *'rd_fac:3 needs 4'* ]]
}

@test "renamed hosts with two engines leave their common domain, unless a pool uses one of their ranks" {
	local i
	ranks_at() { dmg_json system query --rank-hosts "$(address "$1")" | jq -r '[.response.members[].rank] | join(",")'; }
	domains_at() { dmg_json system query --rank-hosts "$(address "$1")" | jq -r '[.response.members[].fault_domain] | unique | join(" ")'; }
	restart() { dmg system stop --ranks "$1" --force && dmg system start --ranks "$1" --wait; }
	is_shared() { dmg_json system health --refresh | jq -e 'any(.response.problems[]; .id == "FAULT_DOMAIN_SHARED")'; }
	LAYOUT=ramdisk ENGINES=2 new_site 2 upstream 1
	each_host config_set '/^fault_path:/d'
	start_site ours
	as_planned 0 early --size 256MiB --ranks "$(ranks_at 1 | cut -d, -f1)"
	for i in 1 2; do nsenter --target "${HOSTS[i]}" --uts hostname node$i; done
	is_shared

	restart "$(ranks_at 1 | cut -d, -f2),$(ranks_at 2 | cut -d, -f1)"
	[ "$(domains_at 1)" != /node1 ]
	[ "$(domains_at 2)" = /node2 ]
	run ! is_shared
	as_planned 1 late --size 1GiB
}

passes() { dmg pool create "$@" --dry-run >/dev/null 2>&1; }

# agrees_at_limit OPTION FROM TO ARGUMENT...: the largest size in MiB that a dry run passes is the engine's limit, within 4 MiB.
agrees_at_limit() {
	local good=$2 bad=$3 size
	while ((bad - good > 1)); do
		size=$(((good + bad) / 2))
		if passes "$1" "${size}MiB" "${@:4}" limit; then good=$size; else bad=$size; fi
	done
	echo "$1: the dry run passes $good MiB"
	dmg_json pool create "$1" "${bad}MiB" "${@:4}" limit | jq -e '.cause == "no-space"'
	dmg pool create "$1" "$((good - 4))MiB" "${@:4}" limit
	dmg pool destroy limit
}

@test "on hosts of two sizes, pools get the ranks with space, and the dry run knows the engine's limits" {
	local host slot small large i size plan job=(--size 7GiB --tier-ratio '8,92' --nranks 2)
	new_site 4 upstream 1
	for host in 1 2; do
		for slot in ssd0 ssd1; do new_drive $host $slot 6G; done
	done
	start_site ours
	ranks_on() { dmg_json system query --rank-hosts "$NET.$1:10001" | jq -c '[.response.members[].rank] | sort'; }
	small=$(ranks_on '[1-2]') large=$(ranks_on '[3-4]')
	create_pool --ranks "${small//[][]/}" old
	DATA_SIZE=6GiB create_pool --ranks "${large//[][]/}" new
	DATA_SIZE=4GiB create_pool --ranks "${small//[][]/}" older

	for i in 1 2 3; do
		as_planned 1 "job$i" "${job[@]}"
		[ "$(dmg_json pool query "job$i" -e | jq -c .response.enabled_ranks)" = "$large" ]
		dmg pool destroy "job$i"
	done
	[ "$(DMG=$UPSTREAM_BIN/dmg dmg_json pool create "${job[@]}" theirs | jq -c '.response.tgt_ranks | sort')" = "$large" ]
	dmg pool destroy theirs

	run -1 dmg pool create --size 120GiB --tier-ratio 2,98 --nranks 2 huge
	size=$(grep -m1 -oP -- 'fits with --size \K\w+' <<<"$output")
	dmg pool create --size "$size" --tier-ratio 2,98 --nranks 2 huge
	dmg pool destroy huge

	agrees_at_limit --data-size 2048 65536 --meta-size 256MiB --ranks "${large//[][]/}"
	mount -o remount,size=1G "$H/3/scm0"
	agrees_at_limit --meta-size 256 2048 --data-size 2GiB --ranks "${large//[][]/}"
	passes --size 100% --ranks "${large//[][]/}" all && plan=0 || plan=1
	run "-$plan" dmg pool create --size 100% --ranks "${large//[][]/}" all
}

@test "upstream's server gets no change from a dry run" {
	new_site 3 embedded
	start_site upstream
	run -1 dmg pool create --size 128MiB --nranks 1 never --dry-run
	[[ $output == *'does not support a dry run'* ]]
	META_SIZE=64M create_pool tank
	dmg system drain --ranks 1 --dry-run | grep 'Would drain rank 1 from 1 pool'
	run -1 dmg system remove "$NET.2" --dry-run
	[[ $output == *'does not support this command'* ]]
	run -1 dmg system erase --dry-run
	[[ $output == *tank*'Would erase'*'to be stopped'* ]]
	dmg_json pool list | jq -e '[.response.pools[] | [.label, .disabled_targets]] == [["tank", 0]]'
}
