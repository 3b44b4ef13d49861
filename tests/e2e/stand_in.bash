# Helpers for a server with the stand-in of tests/lib/stand_in. They need lib and reexec.
# shellcheck shell=bash

STAND_IN=$LIB/stand_in
# shellcheck disable=SC2034 # for the tests
ALL="objects restart epochs rebuild keys small encoding snapshot parity holes early zeroed failing undone twice merged lagging opens discard moved headers drains unsettled copies times version outdated added orphaned"
LATER='zeroed bytes, failing rebuilds, undone truncations, racing opens, stale shards, stuck drains, overlapping changes, damaging upgrades'

new_stand_in_host() {
	new_host
	use_installed_programs
	cp "$BIN/daos_server_corrections.so" "$INSTALLED"
	config_line "engine_path: $H/engine"
	use_stand_in lazy lazy
}

# use_stand_in BINDING MODULES
use_stand_in() {
	ln -sf "$STAND_IN/engine_$1" "$H/engine"
	mkdir -p "$H/modules"
	cp "$STAND_IN/libobject_$2.so" "$H/modules/libobj.so"
	cp "$STAND_IN/libbio_$2.so" "$H/modules/libbio.so"
	cp "$STAND_IN/libcontainer_$2.so" "$H/modules/libcont.so"
	cp "$STAND_IN/libdtx_$2.so" "$H/modules/libdtx.so"
	cp "$STAND_IN/libpool_$2.so" "$H/modules/libpool.so"
	cp "$STAND_IN/librebuild_$2.so" "$H/modules/librebuild.so"
	cp "$STAND_IN/libvos_srv_$2.so" "$H/modules/libvos_srv.so"
}

# use_script COMMAND: the engine is a script with that line.
use_script() {
	rm "$H/engine"
	printf '#!/bin/sh\ncd /\n%s "$@"\n' "$1" >"$H/engine"
	chmod +x "$H/engine"
}

# start [VARIABLE=VALUE]
start() {
	config_set "s|^  first_core.*|&\n  env_vars: [LD_LIBRARY_PATH=$H/modules:$STAND_IN${1:+, $1}]|"
	start_installed --auto-format
	wait_until 20 all_joined 1
}

restart_engine() {
	dmg system stop --force
	dmg system start
	wait_until 20 all_joined 1
}

last_faults_are() { [ "$(grep -o 'faults:[a-z ]*\.' "$H/log/server.out" | tail -n 1)" = "faults:${1:+ $1}." ]; }
# shows FAULTS: what the stand-in itself has observed.
shows() { wait_until 20 last_faults_are "$1"; }

findings() { dmg_json system health | jq -c --arg ids "${IDS:-CORRECT}" '[.response.problems[]? | select(.id | test($ids))]' || true; }
findings_are() { [ "$(findings | jq -r 'map(.id) | join(" ")')" = "$1" ]; }
reports() { wait_until 30 findings_are "$1"; }

is_corrected() {
	shows ''
	server_said "runs with corrections for wrong parity, wrong blocks, skipped objects, $LATER"
	reports ''
}

# fails_for TEXT: the log and health give that reason, and health advises no restart.
fails_for() {
	server_said "$1"
	reports CORRECTION_FAILED
	[[ $(findings) == *"$1"* ]]
}

# make_version X.Y.Z FILE: the stand-in with another version, in a new file.
make_version() {
	LC_ALL=C sed "s/\\x002\.8\.0\\x00/\\x00$1\\x00/g" "$STAND_IN/engine_lazy" >"$2.new"
	chmod +x "$2.new"
	mv "$2.new" "$2"
}
make_unknown_version() { make_version 2.8.9 "$H/unknown"; }
config_check() { "$INSTALLED/daos_server" config check -o "$H/conf/server.yml" 2>&1; }
