#!/usr/bin/env bats
# --nranks and the dry run of a creation on hosts of two sizes. Hosts 1 and 2 are small, and 3 and 4 share a fault domain.
bats_require_minimum_version 1.5.0
load lib
load telemetry

setup_file() {
	local i
	[ "$(id -u)" = 0 ] || return 0
	new_hosts 4 1
	for i in 1 2 3 4; do
		mount -t tmpfs -o size=$((i < 3 ? 96 : 320))m tmpfs "$H/$i/scm0" || skip "cannot mount a file system"
		on $i config_set "s|^fault_path:.*|fault_path: /box$((i < 4 ? i : 3))|"
	done
	printf '  - class: file\n    bdev_list: [%s]\n    bdev_size: 3\n' "$H/1/device" >>"$H/1/conf/server.yml"
	on 1 config_set /disable_hugepages/d
	TELEMETRY_PORT=$(free_port)
	on 4 config_line "telemetry_port: $TELEMETRY_PORT"
	each_host start_server --auto-format
	await_ranks 4
	SMALL=$(ranks_on '[1-2]') LARGE=$(ranks_on '[3-4]')
	export H PORT TELEMETRY_PORT SMALL LARGE SILENT_PID=${HOSTS[3]}
}
setup() { [ -n "${SMALL:-}" ] || skip "needs root"; }
teardown_file() {
	local i
	[ -n "${SMALL:-}" ] || return 0
	for i in 1 2 3 4; do
		umount --lazy "$H/$i/scm0" || true
	done
	end_hosts
}
teardown() {
	local pool
	[ -n "${SMALL:-}" ] || return 0
	kill -CONT "$SILENT_PID"
	rm -f "$H"/?/scm0/ballast
	for pool in $(dmg_json pool list --no-query | jq -r '.response.pools[]?.label'); do dmg pool destroy "$pool"; done
}

ranks_on() { dmg_json system query --rank-hosts "$NET.$1:$PORT" | jq -r '[.response.members[].rank] | sort | join(",")'; }
# Only host 1 has a drive, so these pools have no second tier.
create() { dmg_json pool create --tier-ratio 100,0 "$@"; }
ranks_of() { create "$@" | jq -er '.response.tgt_ranks | sort | join(",")'; }
requests() { http_get /metrics "$NET.4" | awk '/^daos_rpc_requests_total.*(Scan|SmdQuery|HostStatus)/ { n += $2 } END { print n + 0 }'; }

@test "pools leave out the full hosts, although those hold less, and later creations do not ask the others" {
	local before i
	# A dmg that has waited for a second asks the hosts of its list for the cause, so this one lists only the leader.
	on 1 dmg pool create --scm-size 56MiB --ranks "$SMALL" old
	on 1 dmg pool create --scm-size 96MiB --ranks "$LARGE" new
	[ "$(on 1 ranks_of job --size 64MiB --nranks 2)" = "$LARGE" ]
	before=$(requests)
	[ "$before" -gt 0 ]
	for i in 1 2 3; do
		[ "$(on 1 ranks_of "job$i" --size 64MiB --nranks 2)" = "$LARGE" ]
	done
	[ "$(requests)" = "$before" ]
}

@test "if no choice fits, the dry run and the creation say what would" {
	local refusal size
	refusal=$(create --size 256MiB --nranks 2 -P rd_fac:1 tank --dry-run | jq -c '[.error, .status, .cause]')
	echo "$refusal"
	[[ $refusal == *'of SCM, which has'*'or with --nranks 4, or with less redundancy: --properties rd_fac:0",-1007,"no-space"]' ]]
	[ "$(create --size 256MiB --nranks 2 -P rd_fac:1 tank | jq -c '[.error, .status, .cause]')" = "$refusal" ]
	size=$(grep -oP -- '--size \K\w+' <<<"$refusal")
	ranks_of smaller --size "$size" --nranks 2 -P rd_fac:1
	dmg pool destroy smaller
	ranks_of wider --size 256MiB --nranks 4 -P rd_fac:1
	[ "$(ranks_of weaker --size 256MiB --nranks 2 -P rd_fac:0)" = "$LARGE" ]
}

@test "an old figure neither passes a dry run nor refuses anything" {
	local dry_run
	dmg pool create --size 400MiB --tier-ratio 100,0 --nranks 2 tank --dry-run | grep 'the ranks have enough free space'
	for dry_run in --dry-run ''; do
		fallocate -l 200M "$H/4/scm0/ballast"
		create --size 400MiB --nranks 2 tank --dry-run | jq -e '.cause == "no-space"'
		rm "$H/4/scm0/ballast"
		[ "$(ranks_of tank --size 400MiB --nranks 2 $dry_run)" = "$LARGE" ]
	done
}

@test "a rank that has filled up in secret fails one creation" {
	ranks_of tank --size 400MiB --nranks 2 --dry-run
	fallocate -l 280M "$H/3/scm0/ballast"
	create --size 400MiB --nranks 2 tank | jq -e '.cause == "no-space"'
	[ "$(ranks_of tank --size 150MiB --nranks 3)" = "$(ranks_on '[1-2,4]')" ]
}

@test "the dry run checks named ranks and their drives" {
	local first
	first=$(ranks_on 1)
	run -1 dmg pool create --scm-size 32M --nvme-size 4G --ranks "$first" tank --dry-run
	[[ $output == *DER_NOSPACE*'of a drive, which has'* ]]
	run -1 dmg pool create --scm-size 32M --nvme-size 4G --ranks "$first" tank
	dmg pool create --scm-size 32M --nvme-size 2G --ranks "$first" tank --dry-run | grep 'enough free space'
	dmg pool create --scm-size 32M --nvme-size 2G --ranks "$first" tank
	run -1 dmg pool create --scm-size 32M --nvme-size 2G --ranks "$first" second --dry-run
}

@test "a host that does not answer is not checked, and refuses nothing" {
	create --size 1GiB --nranks 1 tank --dry-run | jq -e '.cause == "no-space"'
	kill -STOP "$SILENT_PID"
	create --size 1GiB --nranks 1 tank --dry-run |
		jq -e --argjson rank "$(ranks_on 3)" '.response | .tgt_ranks == [$rank] and .space == "unchecked"'
}
