#!/usr/bin/env bats
# Backups of the system database: on request, periodic, and restored.
# shellcheck source=lib.bash
. "$BATS_TEST_DIRNAME/lib.bash"
# shellcheck source=telemetry.bash
. "$BATS_TEST_DIRNAME/telemetry.bash"
load refusals

setup_file() { export AGENT_KEY=rsa:2048; }
teardown() { if [ -n "${N_HOSTS:-}" ]; then end_hosts; else end_host; fi; }

restore() { "$BIN/daos_server" ms restore -o "$H/conf/server.yml" -f -p "$@"; }
attr() { dmg_json system get-attr "$1" | jq -r ".response.attributes.$1"; }
kv() { "$BIN/daos_kv" -o "$H/conf/kv.yml" "$@"; }
storage_digest() { find "$H"/scm0/control_raft* -type f -exec cksum {} + | sort; }
saved() { sed -n 's/.*saved the system database as //p' "$H/${N_HOSTS:+1/}log/server.out"; }
has_saved() { [ "$(saved | sort -u | wc -l)" -ge "$1" ]; }

@test "a backup is private, outlives failed attempts, and restores only its own system" {
	new_system 1
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	dmg pool create --scm-size 32M tank
	kv cont create tank box
	kv put -v value tank box key
	dmg system set-attr "v:old,filler:$(printf %02000d 0)"
	[ "$(dmg_json system backup "$H/good" | jq -c '.response | [.ranks, .pools]')" = '[1,1]' ]
	[ "$(stat -c %a "$H/good")" = 600 ]
	refuses '' grep -aFf "$H/scm0/daos_sys/rank_key" "$H/good"

	dmg system set-attr v:new
	with_small_files() (trap '' XFSZ && ulimit -f 1 && "$@")
	refuses 'File too large' with_small_files dmg system backup "$H/good"
	refuses 'wrong certificate: it has the role agent' "$DMG" -o "$H/conf/kv.yml" system backup "$H/good"
	refuses 'not a regular file' dmg system backup "$H/log"
	[ "$(echo "$H"/good*)" = "$H/good" ]

	stop_server
	before=$(storage_digest)
	head -c -1 "$H/good" >"$H/short"
	refuses 'wrong checksum' restore "$H/short"
	LC_ALL=C sed s/tank/tonk/ "$H/good" >"$H/changed"
	refuses 'wrong checksum' restore "$H/changed"
	config_set 's/^name: .*/name: other/'
	refuses 'its name is daos_server' restore "$H/good"
	config_set 's/^name: .*/name: daos_server/'
	[ "$(storage_digest)" = "$before" ]

	rm -r "$H/scm0/control_raft"
	cp "$(restore "$H/good" | sed -n 's/^  Path: //p')" "$H/snapshot"
	start_server
	await_ranks 1
	[ "$(attr v) $(kv get tank box key)" = 'old value' ]

	stop_server
	find "$H/scm0" -mindepth 1 -delete
	start_server --auto-format
	await_ranks 1
	dmg pool create --scm-size 32M pond
	stop_server
	before=$(storage_digest)
	refuses 'another system' restore "$H/good"
	[ "$(storage_digest)" = "$before" ]
	rm -r "$H/scm0/control_raft"
	refuses 'another system' restore "$H/good"
	restore "$H/snapshot" # a member has this address, and no pool is listed
	rm -r "$H/scm0/control_raft"
	restore "$H/good" --other-system
}

@test "backup, verify and restore work through pipes" {
	new_system 1
	cd "$H"
	verify() { "$BIN/daos_server" ms verify "$@"; }
	dmg pool create --scm-size 32M tank
	dmg system set-attr v:old
	dmg system backup - 2>summary | gzip >good.gz
	[ ! -e ./- ]
	grep 'Pools: 1' summary
	dmg system backup /dev/stdout | verify -
	mkfifo pipe
	dmg system backup pipe 3>&- &
	verify pipe
	wait $!
	dmg system backup >(cat >substituted)
	wait $!
	to_full_disk() { "$@" >/dev/full; }
	refuses 'No space left' to_full_disk dmg system backup -
	refuses 'needs standard output' dmg_json system backup -
	dmg system set-attr v:new

	run verify substituted
	[[ $status == 0 && $output == *"Identity: "*"Rank: 0 "*":$PORT joined"*"Pool: "*" tank"*intact* ]]
	refuses 'wrong checksum' verify <(head -c -1 substituted)
	refuses 'is empty' verify - </dev/null
	refuses 'no backup' verify summary
	stop_server
	refuses 'gzip -dc' restore good.gz
	refuses 'needs --force' "$BIN/daos_server" ms restore -o conf/server.yml -p /dev/stdin < <(zcat good.gz)
	restore <(zcat good.gz)
	zcat good.gz | restore /dev/stdin
	snapshot=$(zcat good.gz | restore - | sed -n 's/^  Path: //p')
	restore <(cat "$snapshot")
	start_server
	[ "$(attr v)" = old ]
}

@test "periodic backups are kept in the order of their counter, whatever time they bear" {
	new_host
	config_line "ms_backup_dir: $H/saved"
	config_line 'ms_backup_interval: 1'
	config_line 'ms_backup_keep: 3'
	start_server --auto-format
	wait_until 20 has_saved 1
	stop_server
	last=$(saved | tail -n 1)
	mv "$last" "${last%-*}-29990101T000000Z.backup"
	touch "$(sed -E 's/(-n[0-9]+)?-[^-]*$//' <<<"$last")-29980101T000000Z.backup" # of an earlier release
	start_server
	wait_until 20 has_saved 3
	stop_server
	[ "$(echo "$H"/saved/*)" = "$(saved | tail -n 3 | xargs)" ]
}

last_backup() { http_get /metrics | sed -n 's/^daos_mgmt_last_backup_timestamp_seconds //p'; }
backup_events_are() { [ "$(dmg_json system events --id 'backup_*' | jq -r '.response.events[].id' | xargs)" = "$*" ]; }
has_failed_twice() { [ "$(grep -c 'periodic backup in' "$H/log/server.out")" -ge 2 ]; }

@test "failing periodic backups show in config check, health, events and metrics" {
	new_host
	TELEMETRY_PORT=$(free_port)
	config_line "telemetry_port: $TELEMETRY_PORT"
	config_line "ms_backup_dir: $H/blocked/saved"
	config_line 'ms_backup_interval: 1'
	check=("$BIN/daos_server" config check -o "$H/conf/server.yml")
	[[ $("${check[@]}" --with-hardware 2>&1) != *ms_backup_dir* ]]
	touch "$H/blocked"
	refuses 'ms_backup_dir' "${check[@]}" --with-hardware
	"${check[@]}" 2>"$H/notices"
	grep 'cannot be created on this host: Not a directory' "$H/notices"

	start_server --auto-format
	wait_until 20 has_failed_twice
	refuses BACKUP_FAILED dmg system health
	[ "$(last_backup)" = 0 ]

	rm "$H/blocked"
	wait_until 20 backup_events_are backup_failed backup_resumed
	wait_until 20 dmg system health
	[ "$(last_backup)" -ge "$(stat -c %Y "$H/notices")" ]
}

@test "periodic backups go to the state directory unless a key turns them off" {
	new_host
	TELEMETRY_PORT=$(free_port)
	config_line "telemetry_port: $TELEMETRY_PORT"
	config_line 'ms_backup_interval: 1'
	export STATE_DIRECTORY=$H/state
	start_server --auto-format
	wait_until 20 has_saved 1
	[[ $(saved | head -n 1) == "$H"/state/backups/*.backup ]]
	http_get /metrics | grep -x 'daos_mgmt_backup_interval_seconds 1'
	stop_server
	config_line 'disable_ms_backup: true'
	start_server
	await_ranks 1
	http_get /metrics | grep -x 'daos_mgmt_backup_interval_seconds 0'
	wait_until 30 dmg system health
}

@test "health says so if a replica has no directory for backups, and each way of its advice ends that" {
	local line
	for line in "ms_backup_dir: HOST/saved" 'disable_ms_backup: true'; do
		[ -z "${H:-}" ] || end_host
		new_host
		STATE_DIRECTORY='' start_server --auto-format
		await_ranks 1
		wait_until 30 dmg system health --ignore BACKUP_MISSING
		refuses BACKUP_MISSING dmg system health
		[[ $output == *ms_backup_dir*disable_ms_backup*"daos_server reexec"* ]]
		dmg system rolling-restart --dry-run
		config_line "${line/HOST/$H}"
		"$BIN/daos_server" reexec -o "$H/conf/server.yml"
		wait_until 30 dmg system health --refresh
	done
}

@test "a periodic backup brings the system back after the only replica lost its storage" {
	new_hosts 2 1
	on 1 config_line 'ms_backup_keep: 2'
	on 1 config_line "ms_backup_dir: $H/saved"
	on 1 config_line 'ms_backup_interval: 1'
	mkdir "$H/saved"
	foreign=$H/saved/daos_server-$HOSTNAME-00000000-20000101T000000Z.backup
	touch "$foreign"
	each_host start_server --auto-format
	await_ranks 2
	dmg pool create --scm-size 32M --ranks 1 tank
	wait_until 20 has_saved $(($(saved | wc -l) + 2))
	wait_until 20 has_saved 3
	each_host stop_server
	rm "$foreign"
	[ "$(echo "$H"/saved/*)" = "$(saved | sort -u | tail -n 2 | xargs)" ]

	find "$H/1/scm0" -mindepth 1 -delete
	each_host config_set "/^mgmt_svc_replicas/s/$NET.1/$NET.2/"
	on 2 restore "$(saved | tail -n 1)"
	each_host start_server
	on 1 wait_until 20 await_format
	on 2 wait_until 20 engines_ready 1
	dmg pool query tank
	dmg storage format --replace -l "$NET.1"
	await_ranks 2
}

@test "a backup above the message limit has the last write of a leader that was killed" {
	new_hosts_system 3
	dmg system stop --force
	"$BUILD_DIR/tests/bench/storm" --server "$(leader)" --state "$H/storm" --host-port "$(free_port)" \
		--ca "$H/certs/daosCA.crt" --cert "$H/certs/server.crt" --key "$H/certs/server.key" \
		--hosts 128 --engines 8 join
	value=$(printf %0127000d 0)
	for i in {1..32}; do
		dmg system set-attr "k$i:$value" >/dev/null
	done
	kill_host "$(leader_host)"
	dmg system backup "$H/large"
	[ "$(stat -c %s "$H/large")" -gt $((4 << 20)) ]

	each_host stop_server KILL
	rm -r "$H"/?/scm0/control_raft
	on 2 restore "$H/large"
	on 2 start_server
	[ "$(on 2 attr k32)" = "$value" ]
}

@test "config check names a backup directory that a format would empty" {
	new_host 1
	mkdir -p "$H/scm0"
	config_line "ms_backup_dir: $H/scm0/saved"
	refuses 'set ms_backup_dir to a path outside' "$BIN/daos_server" config check -o "$H/conf/server.yml" --with-hardware
}
