#!/usr/bin/env bats
# A running system of the previous release moves to these programs, and the programs of both work together meanwhile.
# scripts/test builds that release from the repository's history. tests/stored has the systems of all releases.
# shellcheck disable=SC2030,SC2031 # each case has its own variables
bats_require_minimum_version 1.5.0
load lib
load generations
load identity
load reexec

teardown() {
	[ -z "${LOAD_PID:-}" ] || kill -KILL "$LOAD_PID" 2>/dev/null || true
	end_hosts
}

setup() {
	local release
	release=$(awk '/^[0-9]/ { last = $1 } END { print last }' "$TOP/tests/releases.txt")
	PREVIOUS_BIN=$TOP/build-releases/$release/bin
	[ -x "$PREVIOUS_BIN/daos_server" ] ||
		skip "release $release is not built; scripts/build-release $release builds it, and needs the whole git history"
}

previous_dmg() { DMG=$PREVIOUS_BIN/dmg dmg "$@"; }

# Each host has its own installation, so that they can be upgraded in turn.
start_previous() {
	BIN=$PREVIOUS_BIN use_installed_programs
	PATH=$INSTALLED:$PATH start_installed --auto-format
}
# move_to DIRECTORY
move_to() {
	local INSTALLED=$H/bin BIN=$1
	ln -sf "$BIN"/{daos_engine,daos_hwprobe} "$INSTALLED"
	upgrade
	reexec && runs_installed_file # under `on`, a failure does not end this function
}
start_again() { INSTALLED=$H/bin PATH=$H/bin:$PATH start_installed; }
# runs_engine_of DIRECTORY
runs_engine_of() { [ "/proc/$(engine_pids)/exe" -ef "$1/daos_engine" ]; }
kv() { "$BIN/daos_kv" -o "$H/conf/kv.yml" "$@"; }

new_previous_system() {
	AGENT_KEY=rsa:2048 new_hosts "$@"
	each_host start_previous
	await_ranks "$1"
	wait_until 60 replicas_added $(($2 - 1))
	each_host runs_engine_of "$PREVIOUS_BIN"
}

@test "three hosts move by reexec under load, keep their identity, and restore an earlier backup" {
	local engines before first i identity
	new_previous_system 3 3
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	dmg pool create --scm-size=64MB tank
	kv cont create tank box
	kv put -v kept tank box old
	dmg system set-attr taken:before
	previous_dmg system backup "$H/backup"
	dmg system set-attr taken:after
	engines=$(each_host engine_pids)
	before=$(members)
	each_host wait_until 60 has_system_id
	identity=$(on 1 system_id)
	LSAN_OPTIONS=$CLIENT_LSAN_OPTIONS "$BUILD_DIR/tests/bench/steady_load" "$H/conf/kv.yml" tank box "$H/conf/control.yml" >"$H/load" 3>&- &
	LOAD_PID=$!
	wait_until 60 grep -q running "$H/load"

	# The leader goes last, so the others first meet a leader of the previous release.
	first=$(leader_host)
	for i in 0 1 2; do
		on $(((first + i) % 3 + 1)) move_to "$BIN"
	done
	kill "$LOAD_PID"
	wait "$LOAD_PID"
	LOAD_PID=
	cat "$H/load"
	grep -qP '^io_failures\t0\t' "$H/load"
	grep -qP '^control_failures\t0\t' "$H/load"
	[ "$(each_host engine_pids)" = "$engines" ]
	[ "$(members)" = "$before" ]
	[ "$(each_host system_id | sort -u)" = "$identity" ]
	wait_until 30 dmg system health

	each_host stop_server
	"$BIN/daos_server" ms restore -o "$H/1/conf/server.yml" --force -p "$H/backup"
	each_host start_again
	await_ranks 3
	each_host runs_engine_of "$BIN"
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

@test "replicas of both releases lead in turn, and serve the dmg of both" {
	local host
	new_previous_system 3 3
	on 1 move_to "$BIN"
	for host in 1 2; do
		dmg system replica transfer "$NET.$host"
		[ "$(leader_host)" = "$host" ]
		dmg pool create --scm-size=32MB "new$host"
		previous_dmg pool create --scm-size=32MB "old$host"
		previous_dmg pool query "new$host"
		dmg pool query "old$host"
		dmg system maintenance enter "$NET.3" --force
		[ "$(joined_count)" = 2 ]
		dmg system maintenance exit "$NET.3"
	done
	wait_until 30 converged 3
	on 2 move_to "$BIN"
	on 3 move_to "$BIN"
	[ "$(previous_dmg -j pool list | jq -r '[.response.pools[].label] | sort | join(" ")')" = "new1 new2 old1 old2" ]
	wait_until 30 previous_dmg system health
}

reserved() { dmg_json system maintenance list | jq -r '[.response.reservations[] | "\(.kind)/\(.state)"] | sort | join(" ")'; }
is_reserved() { [ "$(reserved)" = "$1" ]; }
rank_at() { dmg_json system query | jq ".response.members[] | select(.addr == \"$NET.$1:$PORT\") | .rank"; }
self_heal() { dmg_json pool get-prop "$1" self_heal | jq -r '.response[0].value'; }
incarnations() { dmg_json system query | jq -c '[.response.members | sort_by(.addr)[].incarnation]'; }

@test "a hold, a drain and half a rolling restart move by reexec, and all three finish" {
	local before
	new_previous_system 4 1
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	previous_dmg pool create --scm-size 32M -P svc_rf:0 --ranks 0 tank
	previous_dmg pool extend tank --ranks "$(rank_at 3)"
	kv cont create tank box
	kv put -v kept tank box old
	previous_dmg pool extend tank --ranks "$(rank_at 4)"
	before=$(incarnations)
	previous_dmg system maintenance enter "$NET.4" --drain
	on 2 config_set 's/^  log_mask: INFO/&\n  env_vars: [D_LOG_SIZE=huge]/' # its engine fails to start, until the upgrade
	on 2 reexec
	run -1 previous_dmg system rolling-restart --ranks "$(rank_at 1),$(rank_at 2)"
	echo "$output"
	previous_dmg system maintenance enter "$NET.3" --force
	is_reserved 'maintenance/drained maintenance/reserved restart/reserved rolling_restart/reserved'

	on 2 config_set /D_LOG_SIZE/d
	each_host move_to "$BIN"
	dmg system maintenance exit "$NET.3"
	dmg system rolling-restart
	dmg system maintenance exit "$NET.4"
	wait_until 60 is_reserved ''
	[ "$(incarnations | jq --argjson b "$before" '[range(4) as $i | .[$i] != $b[$i]] | all')" = true ]
	[ "$(kv get tank box old)" = kept ]
	[ "$(dmg_json pool query tank | jq -c .response.disabled_ranks)" = '[]' ]
	[ "$(self_heal tank)" = 'exclude;rebuild' ]
}

# The embedded engine degrades no pool, so that host has none. tests/upstream/treatments.bats has one that does.
@test "a hold and a degraded host move by reexec and end, and each dmg serves the other leader" {
	local leader
	new_previous_system 4 3
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	previous_dmg pool create --scm-size 32M -P svc_rf:1 --ranks "$(rank_at 1),$(rank_at 2),$(rank_at 3)" tank
	kv cont create tank box
	kv put -v kept tank box old
	leader=$(leader_host)
	run -1 dmg system maintenance enter "$NET.$leader"
	[[ $output == *STOP_POOL_REDUNDANCY* ]]
	run -0 dmg system maintenance enter "$NET.$leader" --allow-unavailable
	[[ $output == *'Moving the leadership'* ]]
	dmg system maintenance exit "$NET.$leader"

	previous_dmg system maintenance enter "$NET.4" --degrade
	previous_dmg system maintenance enter "$NET.3" --allow-unavailable
	each_host move_to "$BIN"
	wait_until 30 is_reserved 'maintenance/degraded maintenance/reserved'
	[ "$(joined_count)" = 2 ]
	dmg system maintenance exit "$NET.[3-4]"
	is_reserved ''
	all_joined 4
	[ "$(kv get tank box old)" = kept ]
	[ "$(self_heal tank)" = 'exclude;rebuild' ]

	previous_dmg system maintenance enter "$NET.4"
	previous_dmg system maintenance exit "$NET.4"
}

@test "a drain and a hold move by reexec and end, and the hosts go back" {
	local engines
	new_previous_system 3 1
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	previous_dmg pool create --scm-size 32M -P svc_rf:0 --ranks "$(rank_at 1)" tank
	previous_dmg pool extend tank --ranks "$(rank_at 2)"
	kv cont create tank box
	kv put -v kept tank box old
	previous_dmg pool extend tank --ranks "$(rank_at 3)"
	previous_dmg system maintenance enter "$NET.3" --drain
	previous_dmg system maintenance enter "$NET.2" --allow-unavailable

	each_host move_to "$BIN"
	wait_until 30 is_reserved 'maintenance/drained maintenance/reserved'
	previous_dmg system maintenance exit "$NET.2"
	dmg system maintenance exit "$NET.3"
	is_reserved ''
	all_joined 3
	[ "$(kv get tank box old)" = kept ]
	[ "$(dmg_json pool query tank | jq -c .response.disabled_ranks)" = '[]' ]
	[ "$(self_heal tank)" = 'exclude;rebuild' ]

	engines=$(each_host engine_pids)
	each_host move_to "$PREVIOUS_BIN"
	[ "$(each_host engine_pids)" = "$engines" ]
	wait_until 30 previous_dmg system health
}

@test "its bundles install, and its revocations hold after a reexec and a restart" {
	local pair
	new_previous_system 1 1
	sed "s|/var/lib/daos|$H/data|; s|/var/log/daos|$H|" "$TOP/packaging/examples/server-template.yml" >"$H/template.yml"
	"$PREVIOUS_BIN/daos_server" bundle create "$H/ca" --key ec:P-256 --servers 127.0.0.1 --template "$H/template.yml"
	for pair in daos_server:server dmg:admin daos_agent:client; do
		"$BIN/${pair%:*}" bundle install --dir "$H/etc" --owner "$(id -un)" "$H/ca/${pair#*:}.bundle"
	done
	for pair in server admin agent; do
		cmp "$H/ca/$pair.key" "$H/etc/certs/$pair.key"
	done
	"$BIN/daos_server" config check -o "$H/etc/daos_server.yml"

	"$PREVIOUS_BIN/daos_server" cert issue "$H/certs" --role admin --name bob --key ec:P-256
	sed 's/admin\./bob./' "$H/conf/control.yml" >"$H/conf/bob.yml"
	is_refused() { [[ $("$DMG" -o "$H/conf/bob.yml" storage scan 2>&1) == *'certificate has been revoked'* ]]; }
	previous_dmg system revoke "$H/certs/bob.crt"
	on 1 move_to "$BIN"
	is_refused
	on 1 stop_server
	on 1 start_again
	is_refused
	dmg system revoke --list | grep ' bob '
}

wipe_scm() { find "$H/scm0" -mindepth 1 -delete; }
# It has no superblock, and a replica has started over.
is_erased() { [ ! -e "$H/scm0/superblock" ] && { ! logged 'system is erased' || sed -n '/system is erased/,$p' "$H/log/server.out" | grep -q 'format required'; }; }

@test "mixed releases wipe a replica and erase, and move by reexec between the erase and its format" {
	new_previous_system 3 3
	on 1 move_to "$BIN"
	previous_dmg system set-attr v:old
	wait_until 30 converged 3
	run -0 previous_dmg storage format --force -l "$NET.1"
	[[ $output == *"saved the system database as"* ]]
	wait_until 60 converged 3
	dmg storage format --force -l "$NET.2"
	wait_until 60 converged 3
	[ "$(attr v)" = old ]

	each_host stop_server
	each_host wipe_scm
	each_host start_again
	previous_dmg storage format --wait
	wait_until 60 converged 3
	previous_dmg pool create --scm-size=32MB tank
	previous_dmg system stop
	previous_dmg system erase
	each_host wait_until 30 is_erased
	each_host move_to "$BIN"
	dmg storage format --wait
	all_joined 3
	[ -z "$(find "$H"/?/scm0 -name superblock.erased -o -name '????????-????-????-????-????????????')" ]
}

@test "its leader changes nothing in a dry run, and a continued restart repeats the ranks with older settings" {
	local before last
	new_previous_system 3 3
	dmg pool create --scm-size 32M -P svc_rf:1 --ranks 0-2 tank
	dmg pool create --scm-size 32M -P svc_rf:0 --ranks 0 small
	before=$(members)
	dmg pool create --size 96MiB --nranks 2 --dry-run never
	dmg system drain --ranks 2 --dry-run
	dmg system remove "$NET.3" --dry-run | grep 'could be removed'
	dmg system exclude --ranks 2 --dry-run
	dmg system extend --ranks 1 --dry-run
	dmg system maintenance enter "$NET.$(leader_host)" --allow-unavailable --dry-run
	dmg system rolling-restart --dry-run
	dmg pool upgrade tank --dry-run
	[ "$(members)" = "$before" ]
	is_reserved ''
	dmg_json pool list | jq -e '[.response.pools[] | [.total_targets, .disabled_targets]] | sort == [[1, 0], [3, 0]]'

	last=$(dmg_json system query -r 2 | jq -r '.response.members[].addr | split(":")[0] | split(".")[3]')
	on "$last" config_set 's/^  log_mask: INFO/&\n  env_vars: [D_LOG_SIZE=huge]/'
	on "$last" reexec
	run -1 dmg system rolling-restart
	each_host config_set '/D_LOG_SIZE/d; s/log_mask: INFO/log_mask: ERR/'
	each_host reexec
	wait_until 60 all_joined 3
	run -0 dmg system rolling-restart
	[[ $output == *'Ranks 0-1 restart again'* ]]

	dmg system stop
	dmg system erase --dry-run
	dmg system start --wait
	dmg pool query tank
}
