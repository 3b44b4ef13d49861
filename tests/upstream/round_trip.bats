#!/usr/bin/env bats
# A system moves between upstream's daos_server and this one. Upstream's dmg drives both, over TLS.
bats_require_minimum_version 1.5.0
DMG=$UPSTREAM_BIN/dmg
# shellcheck source=hosts.bash
. "$BATS_TEST_DIRNAME/hosts.bash"

kv() { "$BIN/daos_kv" -o "$H/conf/kv.yml" "$@"; }
daos() { timeout "${PATIENCE:-120}" "$UPSTREAM_BIN/daos" "$@"; }
our_dmg() { DMG=$BIN/dmg dmg "$@"; }
# Succeeds and prints no warning.
quietly() { "$@" >"$H/output" 2>&1 && run ! grep -iE 'warning|embedded|one copy' "$H/output"; }

# add_pool LABEL [OPTION...]: a pool with a container and a random value.
add_pool() {
	META_SIZE=512M create_pool "$@"
	dmg system set-attr "made_$1:yes"
	mkdir -p "$H/values"
	head -c 300000 /dev/urandom >"$H/values/$1"
	if [ "$ENGINE" = embedded ]; then
		kv cont create "$1" box
		kv put "$1" box key "$H/values/$1"
	else
		start_agent
		daos container create --type POSIX "$1" box
		daos filesystem copy --src "$H/values/$1" --dst "daos://$1/box"
	fi
	describe >"$H/expected"
}

describe() {
	dmg_json system query | jq -c '.response.members | map([.rank, .uuid, .addr, .state, .fault_domain]) | sort'
	dmg_json pool list -n | jq -c '.response.pools | map([.uuid, .label, .state]) | sort'
	dmg_json system get-attr | jq -cS .response
	# The version is not stored: this server gives that of its engine.
	dmg_json system get-prop | jq -c '.response | map(select(.key != "daos_version") | [.key, .value]) | sort'
}

everything_reads_back() {
	local value pool
	describe | diff "$H/expected" -
	for value in "$H"/values/*; do
		pool=${value##*/}
		dmg pool query "$pool"
		rm -f "$H/read"
		if [ "$ENGINE" = embedded ]; then
			kv get "$pool" box key >"$H/read"
		else
			start_agent
			daos filesystem copy --src "daos://$pool/box/$pool" --dst "$H/read"
		fi
		cmp "$value" "$H/read"
	done
}

# switch_to upstream|ours
switch_to() {
	stop_site
	[ "$1" = ours ] || export_site
	ms_on 1 check-export # also after upstream's server has run
	start_site "$1"
	everything_reads_back
}

round_trip() {
	start_site upstream
	dmg system set-prop 'self_heal:exclude;pool_rebuild'
	add_pool tank
	switch_to ours
	add_pool second
	switch_to upstream
	add_pool third
	switch_to ours
}

@test "three replicas with the embedded engine" {
	new_site 3 embedded
	round_trip
}

# add_pool_without_host3 LABEL: under this server; all hosts are stopped before and after.
add_pool_without_host3() {
	start_host ours 1
	start_host ours 2
	on 1 wait_until 60 engine_is_up
	on 2 wait_until 60 engine_is_up
	add_pool "$1" --ranks 0
	sed -i 's/"stopped"/"joined"/' "$H/expected"
	each_host stop_server
}

# Hosts 3 and 2 elect the leader, and host 3 campaigns first.
stale_host3_is_overwritten() {
	start_host upstream 3 'entering candidate state'
	start_host upstream 2
	on 3 wait_until 60 logged 'Installed remote snapshot'
	start_host upstream 1
	each_host wait_until 60 engine_is_up
	wait_until 60 all_joined 3
	everything_reads_back
	stop_site
	[[ $(ms_on 3 status) == *" $(find "$H/values" -type f | wc -l) pools"* ]]
}

@test "upstream overwrites a stale replica that missed the takeover, twice, or a restore" {
	new_site 3 embedded
	start_site upstream
	stop_site
	for pool in first second; do
		add_pool_without_host3 $pool
		ms_on 1 export
		ms_on 2 export
		stale_host3_is_overwritten
	done

	start_site ours
	our_dmg system backup "$H/backup"
	for n in {1..30}; do our_dmg system set-attr "discarded:$n"; done
	stop_site
	ms_on 1 restore -f -p "$H/backup"
	add_pool_without_host3 third
	export_site
	stale_host3_is_overwritten
}

@test "three replicas with upstream's engine and libdaos" {
	new_site 3 upstream
	round_trip

	# Upstream's server created tank, and this one created second.
	diff <(dmg_json pool get-prop tank rd_fac,svc_rf) <(dmg_json pool get-prop second rd_fac,svc_rf)
	# Under upstream's server, a second stored property would make every pool service fail.
	our_dmg system set-prop pool_scrub_thresh:7
	DMG=$BIN/dmg quietly create_pool plain
	diff <(dmg_json pool get-prop tank rd_fac) <(dmg_json pool get-prop plain rd_fac)
	each_host config_line 'allow_scrubber: true'
	for host in 1 2 3; do server_command $host reexec; done
	DMG=$BIN/dmg quietly create_pool -P rd_fac:1,scrub:lazy redundant
	quietly our_dmg pool query redundant
	quietly our_dmg pool drain redundant --ranks 2
}

@test "upstream refuses storage that this server formatted until it is exported" {
	new_site 1 embedded
	start_site ours
	add_pool tank
	stop_site
	start_host upstream 1 'daos_system.db: invalid database'
	on 1 stop_server
	start_site ours
	switch_to upstream
}

# wrong_engine RIGHT WRONG
wrong_engine() {
	stop_site
	use_engine "$2"
	start_host ours 1
	on 1 wait_until 30 logged 'ERR.*engine_path'
	on 1 stop_server
	use_engine "$1"
	start_site ours
	everything_reads_back
}

@test "upstream's engine and libdaos on the embedded engine's storage: the log names engine_path" {
	new_site 1 embedded
	start_site ours
	add_pool tank
	start_agent
	PATIENCE=10 run ! daos pool query tank
	on 1 logged "engine_path to upstream's"
	wrong_engine embedded upstream
}

@test "the embedded engine on the storage of upstream's engine: the log names engine_path" {
	new_site 1 upstream
	start_site ours
	add_pool tank
	wrong_engine upstream embedded
	switch_to upstream
}
