#!/usr/bin/env bats
# File systems that hang or fail under a running server.
bats_require_minimum_version 1.5.0
load lib
load disks

setup_file() { export AGENT_KEY=rsa:2048; }
setup() { need_disks; }
teardown() {
	[ -z "${H:-}" ] || rm -f "$H"/hang?
	end_hosts_on_disks
}

is_healthy() { normal_build dmg system health >/dev/null; }
# reports HOST TEXT
reports() {
	dmg_json system health 2>/dev/null | jq -e --arg host "$NET.$1" --arg text "$2" \
		'any(.response.problems[]; .id == "STORAGE_FAILED" and (.hosts | contains($host)) and (.summary | contains($text)))' >/dev/null
}
start_system() {
	each_host start_server
	dmg storage format --wait
	wait_until 30 is_healthy
}

@test "a replica whose drive hangs is reported, does not count, and answers through commits and an election" {
	new_hosts 3
	new_disk sick "$H/3/scm0"
	start_system
	dmg system replica transfer "$NET.3:$PORT"
	hang_disk sick
	wait_until 60 reports 3 "hangs under scm_mount ($H/3/scm0)"
	wait_until 30 has_leader 3
	dmg system set-attr a:1
	dmg system events
	wait_until 20 reports 3 "the database"
	run dmg system ok-to-stop "$NET.2"
	[[ $status != 0 && $output == *"1 of 3 replicas"* ]]
	wait_until 20 dmg system ok-to-stop "$NET.3"
	thaw_disks
	wait_until 60 is_healthy
}

@test "the only replica answers while its file system is frozen, and commands say what they wait for" {
	new_hosts 1 1
	new_disk sick "$H/1/scm0"
	start_system
	dmg system stop
	freeze "$H/1/scm0"
	dmg system start >"$H/start.out" 2>&1 3>&- &
	dmg system set-attr a:1 >"$H/change.out" 2>&1 3>&- &
	wait_until 60 reports 1 "hangs under scm_mount"
	wait_until 30 grep "file system" "$H/change.out"
	wait_until 30 grep "file system" "$H/start.out"
	dmg system query
	thaw_disks
	dmg system set-attr a:2
}

# $H/hangN hangs that server inside its next access. The watchdog would ignore a real wait for a disk.
start_hangable_system() {
	local host
	for ((host = 1; host <= $1; host++)); do
		LD_PRELOAD=$LIB/disk_steps.so HANG_FILE=$H/hang$host DAOS_SERVER_HANG_TIMEOUT=0 \
			ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 on $host start_server
	done
	dmg storage format --wait
	wait_until 30 is_healthy
}

@test "a replica that hangs inside a vote is reported, does not count, and continues afterwards" {
	new_hosts 3
	start_hangable_system 3
	dmg system replica transfer "$NET.1:$PORT"
	touch "$H/hang3"
	dmg system replica transfer "$NET.2:$PORT"
	wait_until 60 reports 3 "hangs under scm_mount ($H/3/scm0)"
	run dmg -l "$NET.3:$PORT" storage query usage
	[[ $status != 0 && $output == *"is blocked: the file system hangs"* ]]
	sed -i "s/^hostlist: .*/hostlist: [$NET.3, $NET.1]/" "$H/conf/control.yml"
	dmg system set-attr a:1
	run dmg system ok-to-stop "$NET.1"
	[[ $status != 0 && $output == *"1 of 3 replicas"* ]]
	rm "$H/hang3"
	wait_until 60 is_healthy
}

@test "the only replica hangs inside a commit: commands name the file system, and SIGTERM ends the server" {
	new_hosts 1 1
	start_hangable_system 1
	touch "$H/hang1"
	dmg system set-attr a:1 >"$H/change.out" 2>&1 3>&- &
	wait_until 60 grep "the file system hangs" "$H/change.out"
	run dmg system query
	[[ $status != 0 && $output == *"the file system hangs"* ]]
	reports 1 "hangs under scm_mount"
	run dmg system health
	[[ $output != *"systemctl start"* ]]
	kill "${HOSTS[1]}"
	on 1 wait_until 60 server_said "exiting without a clean shutdown"
	wait "${HOSTS[1]}" || [ $? = 1 ]
	on 1 start_server
	wait_until 60 is_healthy
}

@test "a server works on while all its other file systems are frozen" {
	new_hosts 1 1
	mv "$H/1/certs" "$H/1/conf" "$BATS_TEST_TMPDIR"
	dirs=("$H"/1/{log,run,state,backups,certs,conf})
	new_disk sick "${dirs[@]}"
	cp -rp "$BATS_TEST_TMPDIR"/{certs,conf} "$H/1"
	on 1 config_line "ms_backup_dir: $H/1/backups"
	STATE_DIRECTORY=$H/1/state start_system
	dmg system stop # an engine would block on its own log
	for dir in "${dirs[@]}"; do
		freeze "$dir"
	done
	kill -HUP "${HOSTS[1]}"
	dmg system start >"$H/start.out" 2>&1 3>&- &
	for name in socket_dir control_log_file 'the state directory' ms_backup_dir; do
		wait_until 60 reports 1 "$name ("
	done
	dmg system set-attr a:1
	dmg system backup "$H/backup"
	thaw_disks
	wait_until 60 is_healthy
	on 1 wait_until 20 server_said "the file system hangs under"
}

start_system_with_backup_disk() {
	new_hosts 1 1
	new_disk sick "$H/1/backups"
	on 1 config_line "ms_backup_dir: $H/1/backups"
	on 1 config_line 'ms_backup_interval: 1'
	start_system
}
# The lock file goes last. The process itself can end only after the thaw.
has_stopped() { [ ! -e "$H/1/run/.daos_server.lock" ] || on 1 server_said "without a clean shutdown"; }
stops_cleanly() {
	run -1 has_stopped
	kill "${HOSTS[1]}"
	wait_until 90 has_stopped
	thaw_disks
	wait "${HOSTS[1]}"
	HOSTS[1]=
}

@test "a periodic backup that hangs does not cut a stop short" {
	start_system_with_backup_disk
	freeze "$H/1/backups"
	wait_until 60 reports 1 "hangs under ms_backup_dir"
	stops_cleanly
}

@test "a reexec is refused for a backup that has only just begun to hang" {
	start_system_with_backup_disk
	freeze "$H/1/backups"
	# Not any thread in state D: on a busy disk, one of the database is too.
	backup_hangs() { grep -qsE 'percpu|sb_start' /proc/"${HOSTS[1]}"/task/*/wchan; }
	wait_until 60 backup_hangs
	run -1 timeout 60 "$BIN/daos_server" reexec -o "$H/1/conf/server.yml" --timeout 10
	[[ $output == *"the file system of $H/1/backups does not answer"* ]]
	dmg system query
}

@test "a stop waits for a forced format, which saves the database elsewhere while the backup directory hangs" {
	start_system_with_backup_disk
	dmg system stop
	freeze "$H/1/backups"
	dmg storage format --force --discard-database -l "$NET.1" >"$H/format.out" 2>&1 3>&- &
	wait_until 20 grep -q 'the format begins by saving' "$H/1/log/server.log"
	stops_cleanly
	on 1 server_said "waiting for running operations"
	on 1 server_said "$H/1/backups: its file system hangs"
	"$BIN/daos_server" ms verify "$H"/1/run/backups/*-final-*.backup
}

@test "a replica whose file system has failed does not deny that a pool exists" {
	new_hosts 2 1
	new_disk sick "$H/1/scm0"
	start_system
	rank=$(dmg_json system query | jq ".response.members[] | select(.addr == \"$NET.2:$PORT\").rank")
	dmg pool create --scm-size 32MB --ranks "$rank" tank
	find_tank() { "$LIB/srv_upcall" "$H/1/run/daos_server.sock" 305 '{"label": "tank"}'; }
	cannot_find_tank() { [[ $(find_tank) == *status=* ]]; }
	loop_fs shutdown "$H/1/scm0"
	run dmg system set-attr a:1
	wait_until 20 cannot_find_tank
	[ "$(find_tank)" = ' status=-1013' ] # DER_AGAIN, on which the client asks the next replica
}
