# For tests of reservations with the embedded engine.
# shellcheck shell=bash
# shellcheck source=lib.bash
. "$BATS_TEST_DIRNAME/lib.bash"

teardown() { end_hosts; }

# new_fast_system HOSTS: its engines declare a rank dead after 4 s. SERVER_LINE is added to each configuration.
new_fast_system() {
	new_hosts "$1"
	each_host config_set 's/^  log_mask: INFO/&\n  env_vars: [SWIM_PROTOCOL_PERIOD_LEN=500, SWIM_PING_TIMEOUT=500, SWIM_SUSPECT_TIMEOUT=4000]/'
	[ -z "${SERVER_LINE:-}" ] || each_host config_line "$SERVER_LINE"
	each_host start_server --auto-format
	await_ranks "$1"
	wait_until 20 replicas_added 2
}

kv() { "$BIN/daos_kv" -o "$H/conf/kv.yml" "$@"; }
member() { normal_build dmg_json system query | jq -r ".response.members[] | select(.addr == \"$NET.$1:$PORT\") | .$2"; }
host_is() { [ "$(member "$1" state)" = "$2" ]; }
incarnations() { dmg_json system query | jq -c '[.response.members | sort_by(.addr)[].incarnation]'; }
reservations() { dmg_json system maintenance list | jq -r "[.response.reservations[].${1:-kind}] | join(\" \")"; }
unreserved() { [ -z "$(reservations)" ]; }
pool_lacks() { [ "$(dmg_json pool query --health-only "$1" | jq -r '.response.disabled_ranks | join(",")')" = "$2" ]; }
problem() { dmg_json system health 2>/dev/null | jq -r ".response.problems[] | select(.id == \"$1\") | .$2"; }
reports() { [ "$(problem "$1" hosts)" = "$2" ]; }
# The other engines have reported the rank of this host dead.
reported_dead() { grep -qs "swim_rank_dead.*rank: \[$1\]" "$H"/*/log/server.log; }
# fails PATTERN ARGUMENT...
fails() {
	run dmg system "${@:2}"
	# shellcheck disable=SC2154 # run sets it
	echo "$output"
	# shellcheck disable=SC2154 # run sets it
	[ "$status" = 1 ] && [[ $output == *$1* ]]
}

# new_pool_system HOSTS [SVC_RF]
new_pool_system() {
	new_fast_system "$1"
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	dmg pool create --scm-size 32M -P "svc_rf:${2:-1}" tank
	kv cont create tank box
	for key in {1..12}; do normal_build kv put -v "value$key" tank box "key$key"; done
}
values_are_intact() {
	for key in {1..12}; do [ "$(normal_build kv get tank box "key$key")" = "value$key" ] || return 1; done
}
self_heal() { dmg_json pool get-prop "$1" self_heal | jq -r '.response[0].value'; }
has_policy() { [ "$(self_heal "$1")" = "$2" ]; }
reservations_are() { [ "$(reservations "$1")" = "$2" ]; }
