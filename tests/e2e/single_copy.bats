#!/usr/bin/env bats
# The embedded engine keeps one copy of each value, and dmg reports what follows from that.
bats_require_minimum_version 1.5.0
load lib

KEYS=(a b c d e f)

setup_file() {
	export AGENT_KEY=rsa:2048
	new_hosts_system 3 1
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	dmg system set-prop self_heal:none # ranks leave the pool only when a test says so
	dmg pool create --scm-size 32M tank
	kv cont create tank box
	for key in "${KEYS[@]}"; do
		normal_build kv put -v "$key" tank box "$key"
	done
	RANK=$(dmg_json system query | jq ".response.members[] | select(.addr == \"$NET.3:$PORT\").rank")
	export H PORT N_HOSTS RANK
	save_hosts
}
# bats runs each test in its own process, and one test restarts a server.
save_hosts() { printf '%s\n' "${HOSTS[@]}" >"$H/pids"; }
setup() { mapfile -t -O 1 HOSTS <"$H/pids"; }
teardown() { save_hosts; }
teardown_file() {
	setup
	end_hosts
}

kv() { "$BIN/daos_kv" -o "$H/conf/kv.yml" "$@"; }
# values_are UNAVAILABLE LOST [OPTION]: ranks, as pool query has them.
values_are() {
	[ "$(dmg_json pool query tank "${@:3}" | jq -c '.response.values | [.unavailable.ranks, .lost.ranks]')" = "[[$1],[$2]]" ]
}
# warnings COMMAND...: standard error of a command that succeeds.
warnings() { { "$@" >"$H/stdout"; } 2>&1; }
# refused REGEX COMMAND...
refused() {
	local text rc=0
	text=$("${@:2}" 2>&1) || rc=$?
	echo "$text"
	[[ $rc = 1 && $text =~ $1 && $text != *succeeded* ]]
}

@test "drain of a rank with values and rebuild are refused" {
	refused 'rank 1 holds values of container box' dmg pool drain tank --ranks 1
	refused 'rank 1 holds values of container box' dmg system drain --ranks 1
	[[ $(dmg pool query-targets tank --rank 1) == *'state up_in'* ]]
	refused 'has no rebuild' dmg pool rebuild start tank
	refused 'has no rebuild' dmg system rebuild stop
}

@test "properties without effect are accepted with a warning" {
	run -0 warnings dmg_json pool create --scm-size 17M -P rd_fac:2,space_rb:50,scrub:timed vat
	[ -z "$output" ]
	[[ $(jq -r '.response.warnings[]' "$H/stdout") == *'rd_fac has no effect'*'scrub has no effect'*'space_rb has no effect'* ]]
	jq -e '.status == 0' "$H/stdout"
	run -0 warnings dmg pool set-prop vat label:keg,reclaim:time
	[[ $output == *'reclaim has no effect'* && $output != *label* ]]
	run -0 warnings dmg pool set-prop keg self_heal:exclude,rd_fac:0,scrub:off
	[ -z "$output" ]
	run -0 warnings dmg system set-prop pool_scrub_mode:lazy
	[[ $output == *'scrub has no effect'* && ${#lines[@]} = 1 ]]
	dmg pool destroy keg
	dmg_json pool get-prop tank rd_fac | jq -e '.response[0].value == 0'
	[[ $(dmg pool query tank) == *'Data redundancy: none'* ]]
}

@test "a refusal names the rule" {
	refused 'rd_fac:4 needs 5 fault domains.* in 3' dmg pool create --scm-size 17M -P rd_fac:4 vat
	refused 'rank 1: 900 TB of SCM requested, .*B free' dmg pool create --scm-size 900TB --ranks 1 vat
	refused 'must be u:NAME@' dmg pool delete-acl tank -p bob
	refused 'has no target 7' dmg pool reintegrate tank --ranks 1 --target-idx 7
	refused 'daos_kv cont list' dmg container list
	dmg pool create --scm-size 17M --ranks 0 vat
	refused 'last targets' dmg pool exclude vat --ranks 0
	refused 'rank 1 is not part of the pool' dmg pool exclude vat --ranks 1
	dmg pool exclude vat --ranks 0 --force
	seq -f 'A::u%g@:r' 1000 >"$H/acl"
	dmg pool update-acl vat -a "$H/acl" >/dev/null
	seq -f 'A::v%g@:r' 1000 >"$H/acl"
	refused '2002 entries exceeds the limit of 65536' dmg pool update-acl vat -a "$H/acl"
	dmg pool destroy vat
}

@test "of several labels in a request only the last is set" {
	dmg pool create --scm-size 17M --ranks 0 vat
	"$LIB/mgmt_call" "$H/conf/control.yml" PoolSetProp \
		'{"id":"vat","properties":[{"number":1,"strval":"tank"},{"number":1,"strval":"keg"}]}'
	dmg pool destroy keg
}

@test "a pool is destroyed while a rank is stopped, and the rank removes its part later" {
	local uuid
	uuid=$(dmg_json pool create --scm-size 17M --nsvc 3 vat | jq -r .response.uuid)
	dmg system stop --ranks "$RANK"
	dmg pool destroy vat
	[ -e "$H/3/scm0/$uuid" ]
	dmg system start --ranks "$RANK"
	wait_until 60 test ! -e "$H/3/scm0/$uuid"
	wait_until 60 values_are '' ''
}

@test "values of an excluded rank are unavailable until it is back" {
	run -0 warnings dmg pool exclude tank --ranks "$RANK"
	[[ $output == *'unavailable until it is reintegrated'* ]]
	values_are "$RANK" ''
	[[ $(dmg pool query tank) == *"Values unavailable: on ranks $RANK, in containers box"* ]]
	refused 'unavailable.*DER_UNREACH' kv list tank box
	refused 'holds values' dmg system drain --ranks "$RANK"
	dmg system reintegrate --ranks "$RANK"
	values_are '' ''
	run -0 kv list tank box
	[ "$(grep -vc "still trying" <<<"$output")" = "${#KEYS[@]}" ]
}

@test "an emptied rank returns only with consent, and its loss stays visible" {
	local key lost=()
	dmg system stop --ranks "$RANK"
	wait_until 30 values_are "$RANK" '' --health-only
	dmg pool exclude tank --ranks "$RANK"
	on 3 stop_server
	find "$H/3/scm0" -mindepth 1 -delete
	on 3 start_server
	on 3 wait_until 20 await_format
	dmg storage format --replace -l "$NET.3"
	wait_until 30 values_are '' "$RANK"

	refused 'DER_DATA_LOSS.*--force' dmg pool extend tank --ranks "$RANK"
	refused 'DER_DATA_LOSS.*--force' dmg system reintegrate --ranks "$RANK"
	refused 'DER_DATA_LOSS.*--force' dmg pool reintegrate tank --ranks "$RANK"
	dmg pool reintegrate tank --ranks "$RANK" --force
	wait_until 20 grep -q 'pool_corruption_detected.*container box are lost' "$H"/*/log/server.log
	values_are '' "$RANK"
	[[ $(dmg pool query tank) == *degraded*"Values lost: on ranks $RANK, in containers box"* ]]
	[[ $(warnings dmg pool list) == *'pool tank has lost values'* ]]

	for key in "${KEYS[@]}"; do
		run kv get tank box "$key"
		[ "${lines[-1]}" != "$key" ] || continue
		[[ $output == *DER_DATA_LOSS* ]]
		lost+=("$key")
	done
	[ "${#lost[@]}" -gt 0 ]
	run -1 kv list tank box
	[[ $output == *incomplete* && $(grep -vc "still trying" <<<"$output") = $((${#KEYS[@]} - ${#lost[@]} + 1)) ]]
	[[ $(kv -j list tank box | jq -r .error) == *incomplete* ]]
	kv put -v again tank box "${lost[0]}"
	[ "$(kv get tank box "${lost[0]}")" = again ]
	kv cont destroy tank box
	values_are '' ''
}
