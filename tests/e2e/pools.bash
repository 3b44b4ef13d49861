# Helpers of the tests about pools: engines that answer what a test says (tests/lib/fake_service.h).
# shellcheck shell=bash

U1=11111111-0000-4000-8000-000000000001
U2=11111111-0000-4000-8000-000000000002

# script_engine: the engine of $H is the scripted one.
script_engine() {
	config_line "engine_path: $LIB/fake_engine"
	config_set 's/^  log_mask: INFO/&\n  env_vars: ["FAKE_ENGINE=listen;notify;pools"]/'
}

# new_scripted_system: one formatted host, whose scripted engine has joined.
new_scripted_system() {
	new_host
	script_engine
	start_server --auto-format
	await_ranks 1
}

# engine_of VERSION [FILE]: $H/engine becomes the mock engine, with upstream's strings in place of the embedded engine's mark.
engine_of() {
	local file=${2:-$H/engine}
	rm -f "$file"
	LC_ALL=C sed 's/block devices of the kernel/BLOCK DEVICES OF THE KERNEL/' "$LIB/fake_engine" >"$file"
	chmod +x "$file"
	printf '\0%s\0%s\0' "$1" 'DAOS I/O Engine (v%s)' >>"$file"
}

# use_uncorrected_engine: without the embedded engine's mark, the scripted one has an unknown version, and so all faults.
use_uncorrected_engine() {
	LC_ALL=C sed 's/block devices of the kernel/BLOCK DEVICES OF THE KERNEL/' "$LIB/fake_engine" | install /dev/stdin "$H/engine"
	config_set '/^engine_path:/d'
	config_line "engine_path: $H/engine"
}

# mgmt METHOD JSON [SECONDS]: one request, repeated as dmg does.
mgmt() { "$LIB/mgmt_call" "$H/conf/control.yml" "$@"; }
# answer METHOD JSON: what the engine says from now on; without JSON what it says by itself.
answer() {
	rm -f "$H/scm0/answer.$1"
	[ -z "${2:-}" ] || printf '%s' "$2" >"$H/scm0/answer.$1"
}
# calls METHOD: what the engine was asked, without the leader's periodic queries of pool maps.
calls() { grep -s "^$1" "$H/scm0/fake_engine.calls" | grep -v '^PoolQuery .*query_mask=30$' || true; }
create_request() { # create_request UUID LABEL [MORE FIELDS]
	echo "{\"uuid\": \"$1\", \"properties\": [{\"number\": 1, \"strval\": \"$2\"}], \"user\": \"u@\", \"user_group\": \"g@\",
		\"total_bytes\": 100000000, \"tier_ratio\": [0.06, 0.94] ${3:+, $3}}"
}
create() { mgmt PoolCreate "$(create_request "$@")"; }
pools() { mgmt ListPools '{}'; }
