#!/usr/bin/env bats
# A running system of an earlier release moves to these programs, and its ways to start again still work.
# scripts/test builds the releases from the repository's history, with the patches that tests/releases.txt names.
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

# use_release VERSION
use_release() {
	RELEASE=$1 PREVIOUS_BIN=$TOP/build-releases/$1/bin
	[ -x "$PREVIOUS_BIN/daos_server" ] ||
		skip "release $1 is not built; scripts/build-release $1 builds it, and needs the whole git history"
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

moves_under_load() {
	local engines before first i identity=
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
	if [ "$RELEASE" = 0.2.0 ]; then
		[ -z "$(each_host system_id)" ]
	else
		each_host wait_until 60 has_system_id
		identity=$(on 1 system_id)
	fi
	LSAN_OPTIONS=$CLIENT_LSAN_OPTIONS "$BUILD_DIR/tests/bench/steady_load" "$H/conf/kv.yml" tank box "$H/conf/control.yml" >"$H/load" 3>&- &
	LOAD_PID=$!
	wait_until 60 grep -q running "$H/load"

	# The leader goes last, so the others first meet a leader of the earlier release. That of 0.2.0 cannot tell them the identity.
	first=$(leader_host)
	for i in 0 1 2; do
		on $(((first + i) % 3 + 1)) move_to "$BIN"
	done
	each_host wait_until 60 has_system_id
	kill "$LOAD_PID"
	wait "$LOAD_PID"
	LOAD_PID=
	cat "$H/load"
	grep -qP '^io_failures\t0\t' "$H/load"
	grep -qP '^control_failures\t0\t' "$H/load"
	[ "$(each_host engine_pids)" = "$engines" ]
	[ "$(members)" = "$before" ]
	identity=${identity:-$(on 1 system_id)}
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

survives_a_crash() {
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

@test "0.2.0: three hosts move by reexec under load, get their identity, and restore an earlier backup" {
	use_release 0.2.0
	moves_under_load
}

@test "0.3.0: three hosts move by reexec under load, keep their identity, and restore an earlier backup" {
	use_release 0.3.0
	moves_under_load
}

@test "0.4.0: three hosts move by reexec under load, keep their identity, and restore an earlier backup" {
	use_release 0.4.0
	moves_under_load
}

@test "0.5.0: three hosts move by reexec under load, keep their identity, and restore an earlier backup" {
	use_release 0.5.0
	moves_under_load
}

@test "0.6.0: three hosts move by reexec under load, keep their identity, and restore an earlier backup" {
	use_release 0.6.0
	moves_under_load
}

@test "0.7.0: three hosts move by reexec under load, keep their identity, and restore an earlier backup" {
	use_release 0.7.0
	moves_under_load
}

@test "0.8.0: three hosts move by reexec under load, keep their identity, and restore an earlier backup" {
	use_release 0.8.0
	moves_under_load
}

@test "0.9.0: three hosts move by reexec under load, keep their identity, and restore an earlier backup" {
	use_release 0.9.0
	moves_under_load
}

@test "0.10.0: three hosts move by reexec under load, keep their identity, and restore an earlier backup" {
	use_release 0.10.0
	moves_under_load
}

@test "0.2.0: a host that moved by reexec survives a crash" {
	use_release 0.2.0
	survives_a_crash
}

@test "0.3.0: a host that moved by reexec survives a crash" {
	use_release 0.3.0
	survives_a_crash
}

@test "0.3.0: replicas of both releases lead in turn, and serve the dmg of both" {
	local host
	use_release 0.3.0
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

@test "0.2.0: a host goes back with its identity, loses it at its next start, and gets it again" {
	local identity
	use_release 0.2.0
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

reserved() { dmg_json system maintenance list | jq -r '[.response.reservations[] | "\(.kind)/\(.state)"] | sort | join(" ")'; }
is_reserved() { [ "$(reserved)" = "$1" ]; }
rank_at() { dmg_json system query | jq ".response.members[] | select(.addr == \"$NET.$1:$PORT\") | .rank"; }
self_heal() { dmg_json pool get-prop "$1" self_heal | jq -r '.response[0].value'; }
incarnations() { dmg_json system query | jq -c '[.response.members | sort_by(.addr)[].incarnation]'; }

@test "0.3.0: a hold, a drain and half a rolling restart move by reexec, and all three finish" {
	local before
	use_release 0.3.0
	new_previous_system 4 1
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	previous_dmg pool create --scm-size 32M -P svc_rf:0 --ranks 0 tank
	previous_dmg pool extend tank --ranks "$(rank_at 3)"
	kv cont create tank box
	kv put -v kept tank box old
	previous_dmg pool extend tank --ranks "$(rank_at 4)"
	before=$(incarnations)
	previous_dmg system maintenance enter "$NET.4" --drain
	ln -sf /bin/false "$H/2/bin/daos_engine" # until the upgrade
	run -1 previous_dmg system rolling-restart --ranks "$(rank_at 1),$(rank_at 2)"
	echo "$output"
	previous_dmg system maintenance enter "$NET.3" --force
	is_reserved 'maintenance/drained maintenance/reserved restart/reserved rolling_restart/reserved'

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
@test "0.4.0: a hold and a degraded host move by reexec and end, and each dmg serves the other leader" {
	local leader
	use_release 0.4.0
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

@test "0.5.0: a drain and a hold move by reexec and end, and the hosts go back" {
	local engines
	use_release 0.5.0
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

@test "0.3.0: its bundles install, and its revocations hold after a reexec and a restart" {
	local pair
	use_release 0.3.0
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

@test "0.4.0: its only replica saves nothing, so this dmg wipes it only with --discard-database" {
	use_release 0.4.0
	new_previous_system 2 1
	run -1 dmg storage format --force -l "$NET.1"
	[[ $output == *"upgrade its server"* ]]
	dmg storage format --force --discard-database -l "$NET.1"
}

@test "0.4.0: mixed releases wipe a replica and erase, and move by reexec between the erase and its format" {
	use_release 0.4.0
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

# ---- what scripts search for: with the dmg of 0.4.0, in which it worked, and with this one ----

# on_terminal DMG ARGUMENT…: as through ssh -t.
on_terminal() { script -qec "stty cols 80 rows 24; $(printf '%q ' "$1" -o "$H/conf/control.yml" "${@:2}")" /dev/null </dev/null; }

@test "0.4.0: a terminal keeps a verdict whole, and gets the code and the reason as a pipe does" {
	local program
	use_release 0.4.0
	new_host
	start_server
	for program in "$PREVIOUS_BIN/dmg" "$DMG"; do
		run -1 on_terminal "$program" system query
		[[ $output == *'system is uninitialized (storage format required?)'* ]]
	done
	dmg storage format --wait
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	dmg pool create --scm-size=32MB tank
	kv cont create tank box
	for program in "$PREVIOUS_BIN/dmg" "$DMG"; do
		DMG=$program dmg pool create --scm-size=32MB tank 2>&1 >/dev/null |
			grep '^ERROR: dmg: pool create failed: server: code = 609 description = '
		DMG=$program dmg pool destroy tank 2>/dev/null | grep '^Pool-destroy command failed: .*existing containers'
	done
	run -1 on_terminal "$DMG" pool destroy tank
	[[ $output == 'Pool-destroy command failed: '*'existing containers'*'ERROR: dmg: '* ]]
	run -1 on_terminal "$DMG" pool create --scm-size=32MB tank
	[[ $output == *'ERROR: dmg: pool create failed: server: code = 609 description = '* ]]
	on_terminal "$DMG" pool create --scm-size=32MB vat | grep '^Creating DAOS pool with manual'
	stop_server
	run -1 on_terminal "$DMG" storage scan
	[[ $output == *'refused the connection'*'ERROR: dmg: 1 host had errors'* ]]
}

# ---- ways to start again: each runs with the releases in which it worked, and with these programs ----

# run_programs_of VERSION
run_programs_of() {
	use_release "$1"
	BIN=$PREVIOUS_BIN DMG=$PREVIOUS_BIN/dmg PATH=$PREVIOUS_BIN:$PATH
}
wipe_scm() { find "$H/scm0" -mindepth 1 -delete; }
add_file_device() {
	printf '  - {class: file, bdev_list: [%s], bdev_size: 1}\n' "$H/device" >>"$H/conf/server.yml"
	config_set /disable_hugepages/d
}
# It has no superblock, and a replica has started over.
is_erased() { [ ! -e "$H/scm0/superblock" ] && { ! logged 'system is erased' || sed -n '/system is erased/,$p' "$H/log/server.out" | grep -q 'format required'; }; }
# formats_new_system RANKS [OPTION…]: the attribute of the last system is gone.
formats_new_system() {
	dmg storage format --wait "${@:2}" && all_joined "$1" && [ "$(attr v)" = null ] && dmg system set-attr v:old
}
two_hosts_with_devices() {
	new_hosts 2 1
	each_host add_file_device
	each_host start_server
	formats_new_system 2
}

erase_and_format() {
	dmg system stop
	dmg system erase
	each_host wait_until 30 is_erased
	formats_new_system 2
}
wipe_by_hand_and_format() {
	each_host stop_server
	each_host wipe_scm
	each_host start_server
	formats_new_system 2
}
# The engine of host 2 still runs.
force_after_replica_lost_storage() {
	kill_host 1
	on 1 wipe_scm
	on 1 start_server
	formats_new_system 2 --force "$@"
}
# Host 1 becomes a system of its own, whose database stays closed because a device was added.
force_one_host() {
	on 2 stop_server
	on 1 stop_server
	on 1 wipe_scm
	on 1 config_set '/class: file/d'
	on 1 start_server
	on 1 formats_new_system 1
	on 1 stop_server
	on 1 add_file_device
	on 1 start_server
	on 1 dmg storage format --wait --force "$@"
	[ "$(on 1 attr v)" = null ]
}

# move_all_replicas [WRAPPER…]: of each set-address.
move_all_replicas() {
	local i
	new_hosts_system 3
	dmg pool create --scm-size=32MB tank
	dmg system stop
	each_host stop_server
	each_host config_set "s/$NET\.\([123]\)\b/$NET.1\1/g"
	write_control "'$NET.[11-13]'"
	on 1 ms recover --force >"$H/recovery" 2>&1
	each_host start_server
	for i in 1 2 3; do
		"$@" timeout 60 "$DMG" -o "$H/conf/control.yml" system set-address "$NET.$i" "$NET.1$i"
	done
	wait_until 30 all_joined 3
	wait_until 30 dmg pool query tank
}

@test "0.3.0: the ways to start again" {
	run_programs_of 0.3.0
	two_hosts_with_devices
	erase_and_format
	wipe_by_hand_and_format
	force_after_replica_lost_storage
	force_one_host
}

@test "0.4.0: the ways to start again" {
	run_programs_of 0.4.0
	two_hosts_with_devices
	erase_and_format
	wipe_by_hand_and_format
	force_after_replica_lost_storage -l "$NET.[1-2]"
	force_one_host --discard-database
	on 1 formats_new_system 1 --force -l "$NET.1"
}

ways_to_start_again() {
	two_hosts_with_devices
	erase_and_format
	wipe_by_hand_and_format
	force_after_replica_lost_storage
	force_after_replica_lost_storage -l "$NET.[1-2]"
	force_one_host
	on 1 formats_new_system 1 --force --discard-database -l "$NET.1"
}

@test "0.5.0: the ways to start again" {
	run_programs_of 0.5.0
	ways_to_start_again
}

@test "these programs: the ways of each release to start again" {
	ways_to_start_again
}

# As in a cloud, where each host formats itself once at its boot. Host 2 has a used device, and comes first.
# format_before_replica COMMAND…: that holds when the replica may boot.
format_before_replica() {
	local format
	new_hosts 2 1
	on 2 add_file_device
	echo used >"$H/2/device"
	on 2 start_server
	dmg storage format -l "$NET.2" >"$H/format.out" 2>&1 3>&- &
	format=$!
	on 2 wait_until 30 "$@"
	on 1 start_server
	dmg storage format -l "$NET.1"
	wait "$format"
	await_ranks 2
}
# It goes on from there. No pool has ever used host 2, which gets a new disk for its SCM.
format_unused_host_while_stopped() {
	dmg pool create --scm-size=32MB --ranks "$(rank_at 1)" tank
	dmg system stop
	on 2 stop_server
	on 2 wipe_scm
	on 2 start_server
	dmg storage format -l "$NET.2"
}

@test "0.4.0: a host formats itself before the replica boots, and again while the system is stopped" {
	run_programs_of 0.4.0
	format_before_replica logged 'scm0 formatted'
	format_unused_host_while_stopped
}

@test "these programs: a host formats itself before the replica boots, and again while the system is stopped" {
	format_before_replica logged 'the format waits for the replicas'
	format_unused_host_while_stopped
}

@test "0.3.0: all replicas get new addresses" {
	run_programs_of 0.3.0
	move_all_replicas wait_until 30 # it may fail while the other copies change over
}

@test "these programs: all replicas get new addresses" {
	move_all_replicas
	grep 'dmg system set-address' "$H/recovery"
	run -1 grep 'to keep it' "$H/recovery"
}

@test "0.8.0: a drain and several hosts in a step are refused until every replica is upgraded" {
	local host
	use_release 0.8.0
	new_previous_system 3 3
	run -1 dmg system maintenance plan --max-hosts 2
	[[ $output == *'does not support this command'* ]]
	for host in 1 2 3; do
		run -1 dmg system rolling-restart --drain
		[[ $output == *'runs a release without --drain and --max-hosts'* ]]
		run -1 dmg system rolling-restart --max-hosts 2
		[[ $output == *'runs a release without --drain and --max-hosts'* ]]
		on $host move_to "$BIN"
		wait_until 60 dmg system health --refresh --ignore VERSION_MIXED
	done
	is_reserved ''
	dmg system rolling-restart --drain --max-hosts 2 --dry-run
}

@test "0.9.0: the dry runs change nothing, and that of a creation is refused" {
	use_release 0.9.0
	new_previous_system 3 3
	run -1 dmg pool create --size 96MiB --nranks 2 --dry-run never
	[[ $output == *'does not support a dry run'* ]]
	dmg pool create --scm-size 32M -P svc_rf:1 tank
	dmg system drain --ranks 2 --dry-run | grep 'Would drain rank 2 from 1 pool'
	dmg system remove "$NET.3" --dry-run | grep 'could be removed'
	run -1 dmg system erase --dry-run
	[[ $output == *'Would erase'*'to be stopped'* ]]
	dmg pool acknowledge --all
	dmg_json pool list | jq -e '[.response.pools[] | [.label, .disabled_targets]] == [["tank", 0]]'
	all_joined 3
}

@test "0.10.0: a leader without the dry runs changes nothing, and a continued restart names the ranks that it leaves" {
	local before last
	use_release 0.10.0
	new_previous_system 3 3
	dmg pool create --scm-size 32M -P svc_rf:1 --ranks 0-2 tank
	dmg pool create --scm-size 32M -P svc_rf:0 --ranks 0 small
	before=$(members)
	dmg system drain --ranks 2 --dry-run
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
	[[ $output == *'ranks 0-1 keep their older settings'* ]]

	dmg system stop
	dmg system erase --dry-run
	dmg system start --wait
	dmg pool query tank
}

@test "0.10.0: dmg sends no format of one engine to a server that would ignore the index" {
	use_release 0.10.0
	new_host 2
	BIN=$PREVIOUS_BIN start_server
	wait_until 20 await_format
	for option in --dry-run --wait; do
		run -1 dmg storage format --replace -l 127.0.0.1 --engine-idx 1 $option
		[[ $output == *'would ignore --engine-idx'* ]]
	done
	run ! server_said 'storage format requested'
}
