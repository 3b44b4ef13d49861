#!/usr/bin/env bats
# A running system of release 0.2.0 moves to these programs. PREVIOUS_BIN is the directory with that release's programs.
# shellcheck disable=SC2030,SC2031 # each case has its own variables
bats_require_minimum_version 1.5.0
load lib
load identity
load reexec

setup() { [ -x "${PREVIOUS_BIN:-}/daos_server" ] || skip "PREVIOUS_BIN does not name the programs of release 0.2.0"; }
teardown() { end_hosts; }

# Each host has its own installation, so that they can be upgraded in turn.
start_previous() {
	BIN=$PREVIOUS_BIN use_installed_programs
	start_installed --auto-format
}
# move_to DIRECTORY
move_to() {
	local INSTALLED=$H/bin BIN=$1
	ln -sf "$BIN"/{daos_engine,daos_hwprobe} "$INSTALLED"
	upgrade
	reexec
	runs_installed_file
}
start_again() { INSTALLED=$H/bin start_installed; }
kv() { "$BIN/daos_kv" -o "$H/conf/kv.yml" "$@"; }

new_previous_system() {
	AGENT_KEY=rsa:2048 new_hosts "$@"
	each_host start_previous
	await_ranks "$1"
	wait_until 60 replicas_added $(($2 - 1))
}

@test "three hosts move by reexec under load, get their identity, and restore an earlier backup" {
	local engines before first load i identity
	new_previous_system 3 3
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	dmg pool create --scm-size=64MB tank
	kv cont create tank box
	kv put -v kept tank box old
	dmg system set-attr taken:before
	DMG=$PREVIOUS_BIN/dmg dmg system backup "$H/backup"
	dmg system set-attr taken:after
	engines=$(each_host engine_pids)
	before=$(members)
	[ -z "$(each_host system_id)" ]
	LSAN_OPTIONS=$CLIENT_LSAN_OPTIONS "$BUILD_DIR/tests/bench/steady_load" "$H/conf/kv.yml" tank box "$H/conf/control.yml" >"$H/load" 3>&- &
	load=$!
	wait_until 60 grep -q running "$H/load"

	# The leader goes last, so the others first meet a leader that cannot tell them the identity.
	first=$(leader_host)
	for i in 0 1 2; do
		on $(((first + i) % 3 + 1)) move_to "$BIN"
	done
	each_host wait_until 60 has_system_id
	kill "$load"
	wait "$load"
	cat "$H/load"
	grep -qP '^io_failures\t0\t' "$H/load"
	grep -qP '^control_failures\t0\t' "$H/load"
	[ "$(each_host engine_pids)" = "$engines" ]
	[ "$(members)" = "$before" ]
	identity=$(each_host system_id | sort -u)
	[ "$identity" = "$(on 1 system_id)" ]
	wait_until 30 dmg system health

	each_host stop_server
	"$BIN/daos_server" ms restore -o "$H/1/conf/server.yml" --force -p "$H/backup"
	each_host start_again
	await_ranks 3
	[[ $(dmg system get-attr taken) == *before* ]]
	[ "$(each_host system_id | sort -u)" = "$identity" ]
	wait_until 60 kv list tank box
	[ "$(kv get tank box old)" = kept ]
}

@test "a host that moved by reexec survives a crash" {
	local engine before
	export CRASHES_EXPECTED=1
	ulimit -c 0
	new_previous_system 1 1
	engine=$(on 1 engine_pids)
	before=$(members)
	on 1 move_to "$BIN"
	kill -SEGV "${HOSTS[1]}"
	on 1 wait_until 30 logged 'took over 1 of 1 engines'
	[ "$(members)" = "$before" ]
	on 1 move_to "$PREVIOUS_BIN"
	[ "$(on 1 engine_pids)" = "$engine" ]
}

@test "a host goes back with its identity, loses it at its next start, and gets it again" {
	local identity
	new_previous_system 2 1
	on 1 move_to "$BIN"
	on 2 move_to "$BIN"
	each_host wait_until 60 has_system_id
	identity=$(on 1 system_id)

	on 2 move_to "$PREVIOUS_BIN"
	[ "$(on 2 system_id)" = "$identity" ]
	on 2 stop_server
	on 2 start_again
	on 2 wait_until 30 engines_ready 1
	[ -z "$(on 2 system_id)" ]
	dmg system stop --ranks 1
	dmg system start --ranks 1 --wait

	on 2 move_to "$BIN"
	on 2 wait_until 60 has_system_id
	[ "$(on 2 system_id)" = "$identity" ]
}
