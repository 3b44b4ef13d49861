#!/usr/bin/env bats
# The ranks that pools get with --nranks, and the dry run of a creation. Six hosts are in three fault domains.
bats_require_minimum_version 1.5.0
load lib
load telemetry

setup_file() {
	local i
	new_hosts 6 1
	for i in 1 2 3 4 5 6; do
		on $i config_set "s|^fault_path:.*|fault_path: /box$(((i + 1) / 2))|"
	done
	TELEMETRY_PORT=$(free_port)
	on 6 config_line "telemetry_port: $TELEMETRY_PORT"
	each_host start_server --auto-format
	await_ranks 6
	export H PORT TELEMETRY_PORT
}
teardown_file() { end_hosts; }
teardown() {
	local pool
	for pool in $(labels); do dmg pool destroy "$pool"; done
}

labels() { dmg_json pool list --no-query | jq -r '.response.pools[]?.label'; }
# ranks_of LABEL ARGUMENT...: creates a pool, and prints its ranks.
ranks_of() { dmg_json pool create --size 96MiB "$@" | jq -ce .response.tgt_ranks; }

@test "a pool gets the ranks, the sizes and the rd_fac of its dry run, and every fault domain" {
	local i plan
	for i in 1 2 3 4; do
		plan=$(dmg_json pool create --size 96MiB --nranks 3 -P rd_fac:2 "p$i" --dry-run | jq -c .response)
		[ "$(labels | wc -l)" = $((i - 1)) ]
		jq -e '.dry_run and .rd_fac == 2 and ([.members[].fault_domain] | sort) == ["/box1", "/box2", "/box3"]' <<<"$plan"
		dmg_json pool create --size 96MiB --nranks 3 -P rd_fac:2 "p$i" |
			jq -e --argjson plan "$plan" '.response | .tgt_ranks == $plan.tgt_ranks and .tier_bytes == $plan.tier_bytes'
	done
	plan=$(dmg_json pool create --scm-size 32M --ranks 1-2 plain --dry-run | jq -c '.response | [.rd_fac, .members]')
	dmg pool create --scm-size 32M --ranks 1-2 plain
	[ "$(dmg_json pool get-prop plain rd_fac | jq -r '.response[0].value')" = "$(jq '.[0]' <<<"$plan")" ]
	[ "$(dmg_json system query --ranks 1-2 | jq -c '[.response.members[] | {rank, addr, fault_domain}]')" = "$(jq -c '.[1]' <<<"$plan")" ]
}

@test "eight creations at once, and a ninth, fill the ranks equally" {
	local i pids=()
	for i in 1 2 3 4 5 6 7 8; do
		ranks_of "job$i" --nranks 2 >"$BATS_TEST_TMPDIR/ranks$i" 3>&- &
		pids+=($!)
	done
	for i in "${pids[@]}"; do wait "$i"; done
	ranks_of job9 --nranks 2 >"$BATS_TEST_TMPDIR/ranks9"
	jq -se 'add | group_by(.) | map(length) == [3, 3, 3, 3, 3, 3]' "$BATS_TEST_TMPDIR"/ranks?
}

# The scans that host 6 has answered. It is no replica, so any scan of it would be a call.
scans() { http_get /metrics "$NET.6" | awk '/^daos_rpc_requests_total.*(Scan|SmdQuery)/ { n += $2 } END { print n + 0 }'; }

@test "neither a creation nor its dry run scans a host" {
	local before
	before=$(scans)
	ranks_of tank --nranks 5 --dry-run
	ranks_of tank --nranks 5
	dmg storage query usage
	[ "$(scans)" = $((before + 1)) ]
}

@test "the choice counts extensions and destructions, and leaves out a rank that is stopped" {
	dmg pool create --scm-size 32M --ranks 0-2 -P svc_rf:0 tank
	dmg pool extend tank --ranks 3-4
	[ "$(ranks_of next --nranks 1 --dry-run)" = '[5]' ]
	dmg pool destroy tank
	dmg pool create --scm-size 32M --ranks 0,1,3-5 tank
	[ "$(ranks_of next --nranks 1 --dry-run)" = '[2]' ]
	dmg system stop --ranks 2
	ranks_of next --nranks 5 --dry-run | grep -Fx '[0,1,3,4,5]'
	ranks_of next --nranks 1 --dry-run | grep -Fvx '[2]'
	dmg system start --ranks 2 --wait=1m
}

# refused_ranks SIZE: the engines refuse a pool. Prints the ranks that it was given.
refused_ranks() {
	local ranks
	ranks=$(dmg_json pool create --size "$1" --nranks 2 huge | jq -r .error | grep -oP 'DER_NOSPACE.* does not fit ranks \K[0-9,-]+')
	echo "[${ranks/-/,}]"
}

@test "after the engines have refused the emptiest ranks, the same request gets others" {
	local first
	first=$(refused_ranks 900PB)
	gets_others() { refused_ranks 900PB | grep -Fvx -e "$first" -e '[]'; }
	wait_until 20 gets_others
	[ "$(ranks_of small --nranks 2)" = "$first" ]
}

@test "ranks that have refused a pool do not get every larger one" {
	local first size=800
	first=$(refused_ranks ${size}PB)
	[ "$first" != '[]' ]
	larger_gets_others() {
		size=$((size + 1))
		refused_ranks ${size}PB | grep -Fvx -e "$first" -e '[]'
	}
	wait_until 20 larger_gets_others
}

@test "a dry run does not promise the space of one file system to several ranks" {
	local half
	half=$(($(df --output=avail -B1 "$H" | tail -n 1) / 2))
	dmg_json pool create --scm-size "$half" --ranks 0 tank --dry-run | jq -e '.response.space == "enough"'
	dmg_json pool create --scm-size "$half" tank --dry-run | jq -e '.response.space == "uncertain"'
}

@test "a dry run is refused as its creation is" {
	local arguments refusal
	dmg pool create --scm-size 32M --ranks 0 tank
	for arguments in '--size 96M tank' '--size 96M --nranks 7 new' '--size 96M --ranks 9 new' '--size 1M new' \
		'--size 96M --nranks 2 -P rd_fac:2 new' '--size 96M --nranks 2 --nsvc 3 new'; do
		# shellcheck disable=SC2086 # several words
		refusal=$(dmg_json pool create $arguments | jq -ce 'select(.error != null) | [.error, .status]')
		# shellcheck disable=SC2086
		[ "$(dmg_json pool create $arguments --dry-run | jq -c '[.error, .status]')" = "$refusal" ]
	done
}

@test "a new leader counts the pools by their records, and an extension once it has read the map" {
	dmg pool create --scm-size 32M --ranks 0-2 -P svc_rf:0 tank
	dmg pool extend tank --ranks 3-4
	"$BIN/daos_server" reexec -o "$H/1/conf/server.yml"
	wait_until 30 has_leader
	ranks_of next --nranks 1 --dry-run | grep -x '\[[345]\]'
	knows_extension() { dmg system health --refresh; [ "$(ranks_of next --nranks 1 --dry-run)" = '[5]' ]; }
	wait_until 30 knows_extension
}
