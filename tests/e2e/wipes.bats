#!/usr/bin/env bats
# An erase and a forced format save the system database, and no refusal of them is a dead end.
# shellcheck disable=SC2030,SC2031 # each case has its own variables
bats_require_minimum_version 1.5.0
load lib
load generations
load identity
load followed_database

teardown() { end_hosts; }

# saved_by I: the file that $output names for host I.
saved_by() { sed -n "s/.*$NET.$1:$PORT: .*saved the system database as \([^ ;]*\).*/\1/p" <<<"$output"; }
# wipe I [OPTION…]: the host says where it has saved a backup that has all ranks.
wipe() {
	run -0 on "$1" dmg storage format --force -l "$NET.$1" "${@:2}"
	echo "$output"
	"$BIN/daos_server" ms verify "$(saved_by "$1")" | grep -E 'Ranks: [1-9]'
	grep -F "$(saved_by "$1")" "$H/$1/log/server.log"
}
names_both_ways() { [[ $output == *"invoked on a running system"*"$1"*"--force -l"*"loses all pools"*"dmg system stop"*"dmg system erase"* ]]; }

@test "a running system is refused with the reason and both ways on; one replica is wiped" {
	new_hosts_system 3
	dmg system set-attr v:prod
	run -1 dmg storage format --force
	names_both_ways 'the configured host list'
	run -1 dmg_json storage format --force -l "$NET.[1-3]"
	[[ $output == *force-format-hosts*erase-system* ]]
	run -1 dmg storage format -l "$NET.2"
	[[ $output == *"$NET.2:$PORT is a running replica, and none of its engines"*'"Erase a system"'* && $output != *"dmg s"* ]]
	run -1 dmg storage format --force -l "$NET.[1-3]"
	names_both_ways 'must be named alone'
	run -1 dmg storage format --discard-database -l "$NET.3"
	[[ $output == *"needs --force"* ]]
	dmg storage format --force --dry-run -l "$NET.1"
	run -1 compgen -G "$H/1/run/backups/*-final-*"

	wait_until 20 converged 3
	wipe 1 --discard-database --new-rank
	wait_until 60 converged 3
	on 1 wait_until 30 engines_ready 1
	[ "$(on 1 attr v)" = prod ]

	on 2 stop_server
	on 3 stop_server
	advises_quorum() { [[ $(dmg storage format "$@" 2>&1) == *"has no quorum"*"systemctl start daos_server"* ]]; }
	wait_until 20 advises_quorum
	run -1 dmg storage format --force
	[[ $output == *"has no quorum"*"health --verbose"* && $output != *"system erase"* ]]
}

@test "the only replica is wiped, and another host restores what it has saved" {
	start_system 2
	on 1 dmg pool create --scm-size 32MB --ranks "$(rank_of 2)" tank
	on 1 dmg system set-attr v:last
	on 2 stop_server
	on 1 stop_server
	sed -i 's/^name: .*/name: mistyped/' "$H"/1/conf/{server,control}.yml
	on 1 start_server
	wipe 1
	on 1 stop_server
	on 2 list_replicas 2
	on 2 ms restore -f -p "$(saved_by 1)"
	on 2 start_server
	on 2 wait_until 30 engines_ready 1
	[ "$(on 2 attr v)" = last ]
	on 2 dmg pool query tank
}

@test "an exported database is saved as a backup that restores" {
	start_system 1
	on 1 dmg system set-attr v:last
	on 1 stop_server
	on 1 ms export
	rm "$H/1/scm0/superblock"
	on 1 start_server
	wipe 1
	on 1 stop_server
	find "$H/1/scm0" -mindepth 1 -delete
	on 1 ms restore -f -p "$(saved_by 1)"
	[ -d "$H/1/scm0/control_raft" ]
}

@test "a copy is saved without a quorum, closed, on a host that is no replica, and damaged" {
	new_hosts_system 3
	each_host stop_server
	cp -a "$H/1/scm0" "$H/1/damaged"
	on 3 start_server
	on 3 wait_until 20 logged 'has no leader'
	wipe 3
	[ ! -e "$H/3/scm0/control_raft" ]
	on 3 stop_server

	rm "$H/2/scm0/superblock"
	cp -a "$H/2/scm0/control_raft" "$H/2/scm0/control_raft.old"
	on 2 start_server
	wipe 2
	[[ $output == *"saved the older database $H/2/scm0/control_raft.old as"* ]]
	"$BIN/daos_server" ms verify "$H"/2/run/backups/*-final-*-system-????????????????-older.backup | grep 'a later database had replaced'
	[[ $(saved_by 2) == *-system-????????????????.backup ]]
	on 2 stop_server

	on 1 list_replicas 2
	on 1 start_server
	wipe 1
	on 1 stop_server

	rm -r "$H/1/scm0"
	find "$H/1/damaged/control_raft" -type f -exec shred -n 1 -x {} +
	cp -a "$H/1/damaged" "$H/1/scm0"
	on 1 list_replicas 1
	on 1 start_server
	on 1 wait_until 20 logged 'ERROR.*system database'
	run -0 on 1 dmg storage format --force -l "$NET.1"
	[[ $output =~ "the system database is damaged; saved its files in "([^[:space:]]*) ]]
	cmp "$H/1/damaged/control_raft/generation" "${BASH_REMATCH[1]}/generation"
}

@test "a save avoids the storage and is bounded" {
	local i
	start_system 2
	on 1 stop_server
	ln -s scm0 "$H/1/link"
	on 1 config_line "ms_backup_dir: $H/1/link/new/saved"
	mkdir -p "$H/state/backups"
	for i in {10..49}; do
		touch "$H/state/backups/daos_server-$HOSTNAME-final-n00000000$i-20000101T000000Z.backup"
	done
	STATE_DIRECTORY=$H/state on 1 start_server
	wipe 1 --wait
	[[ $(saved_by 1) == "$H"/state/backups/*-n0000000050-* && $output == *"inside the storage"* ]]
	[ "$(find "$H/state/backups" -name '*-final-*' | wc -l)" = 32 ]
}

@test "a copy is not left only in memory: it goes to /var/tmp, or the command is refused" {
	{ [ "$(id -u)" = 0 ] && unshare --mount true; } || skip "needs root and namespaces"
	new_hosts 2 1
	[[ $H:$BIN != */var/tmp/* && $(stat -f -c %T "$H") != tmpfs ]] || skip "needs a disk outside /var/tmp"
	mkdir "$H"/{wrapper,var_tmp} "$H/1/run/backups"
	install /dev/stdin "$H/wrapper/daos_server" <<-END
		#!/bin/sh
		exec unshare --mount sh -ec 'mount --bind "$H/var_tmp" /var/tmp; mount -t tmpfs none "$H/1/run/backups"; exec "\$@"' - "$BIN/daos_server" "\$@"
	END
	BIN=$H/wrapper on 1 start_server --auto-format
	await_ranks 1
	run -0 on 1 dmg storage format --force -l "$NET.1" --wait
	[[ $(saved_by 1) == /var/tmp/daos_server-0/* && $output == *"run/backups: in memory"* ]]
	"$BIN/daos_server" ms verify "$H"/var_tmp/daos_server-0/*.backup

	is_refused() {
		run -1 on 1 dmg "$@"
		echo "$output"
		[[ $output == *"cannot be saved"*"in memory"*"ms_backup_dir"*"disable_ms_backup: true"* ]]
	}
	chown 12345 "$H/var_tmp/daos_server-0"
	on 1 wait_until 30 dmg system set-attr v:last
	engines=$(on 1 engine_pids)
	is_refused storage format --force -l "$NET.1" --dry-run
	is_refused storage format --force -l "$NET.1"
	[ "$(on 1 engine_pids)" = "$engines" ]
	on 1 dmg system stop
	is_refused storage format --force -l "$NET.1"
	on 1 wait_until 30 dmg system set-attr w:again
	is_refused system erase
	[[ -e $H/1/scm0/superblock && $(on 1 attr v) = last ]]

	on 1 config_line 'disable_ms_backup: true'
	"$BIN/daos_server" reexec -o "$H/1/conf/server.yml"
	run -0 on 1 dmg storage format --force -l "$NET.1" --wait
	[[ $output == *"$H/1/run/backups/"*"which a reboot erases"* ]]

	on 1 stop_server
	rmdir "$H/1/run/backups"
	touch "$H/1/run/backups"
	sed -i 's/mount -t tmpfs [^;]*;//' "$H/wrapper/daos_server"
	BIN=$H/wrapper on 1 start_server
	run -0 on 1 dmg storage format --force -l "$NET.1" --wait
	[[ $output == *"could not save the system database"*"$H/1/run/backups: Not a directory"* ]]
}

@test "an erase saves every copy, and a restore undoes it" {
	local erase i
	new_hosts_system 4
	dmg pool create --scm-size 32MB tank
	dmg system set-attr v:last
	dmg system stop
	cp -a "$H/1/scm0/control_raft" "$H/4/scm0"
	run -0 dmg system erase
	echo "$output"
	for i in 1 2 3 4; do
		"$BIN/daos_server" ms verify "$(saved_by $i)" | grep ' tank$'
	done
	erase=$(saved_by 1)
	each_host stop_server
	run -0 on 1 ms restore -f -p "$erase"
	[[ $output == *"rename each superblock.erased"* && $output != *"dmg storage format"* ]]
	on 1 start_server
	on 1 wait_until 20 await_format
	run dmg system health
	[[ $output == *"rename each superblock.erased"* ]]
	on 1 stop_server
	for i in 1 2 3 4; do mv "$H/$i/scm0/superblock"{.erased,}; done
	each_host start_server
	await_ranks 4
	[ "$(attr v)" = last ]
	dmg pool query tank
}

@test "after an erase without the first replica, the messages name the list to edit" {
	local format i
	new_hosts_system 3
	dmg system stop
	kill_host 1
	list_hosts 2-3
	wait_until 20 has_leader 1
	dmg system exclude --ranks "$(rank_of 1)"
	dmg system replica remove "$NET.1"
	run -0 dmg system erase
	[[ $output == *"$NET.1:$PORT"*mgmt_svc_replicas* ]]
	for i in 2 3; do on $i wait_until 20 await_format; done
	"$DMG" -o "$H/conf/control.yml" storage format --wait &>"$H/format.out" 3>&- &
	format=$!
	run wait_until 40 grep -z "first host of mgmt_svc_replicas.*take it out of that list.*$NET.1:$PORT" "$H/format.out"
	kill "$format"
	[ "$status" = 0 ]
	run -1 dmg system health
	[[ $output == *mgmt_svc_replicas* ]]
	for i in 2 3; do
		on $i stop_server
		on $i list_replicas 2
		on $i start_server
	done
	wait_until 30 all_joined 2
}

@test "a forced format of the host list starts again while no replica has a database" {
	start_system 2
	on 1 stop_server KILL
	find "$H/1/scm0" -mindepth 1 -delete
	on 1 start_server
	list_hosts 1-2
	run -0 dmg storage format --force --wait
	[[ $output == *"destroyed rank"* && $output != *saved* ]]
	all_joined 2
}

@test "a forced format of the host list spares a stopped member of another system" {
	start_system 2
	on 3 list_replicas 3
	on 3 start_server --auto-format
	on 3 await_ranks 1
	on 1 dmg system stop
	on 1 stop_server
	on 3 stop_server
	rm -r "$H/3/scm0/control_raft"
	on 3 start_server
	on 3 list_hosts 2-3
	run -1 on 3 dmg storage format --force
	[[ $output == *"the host list names two systems"* ]]
}

@test "an erase that a follower gets erases the others too, and names a replica that keeps its database" {
	new_hosts_system 3
	dmg system stop
	wait_until 20 converged 3
	asked=$(($(leader_host) % 3 + 1))
	stuck=$((asked % 3 + 1))
	chattr +i "$H/$stuck/scm0/control_raft" || skip "needs root and immutable files"
	run "$LIB/mgmt_call" "$H/$asked/conf/control.yml" SystemErase '{}' 60
	chattr -i "$H/$stuck/scm0/control_raft"
	echo "$output"
	[[ $status != 0 && $output == *"the system is erased, except for replica $NET.$stuck"* ]]
	[ "$(echo "$H"/*/scm0/control_raft)" = "$H/$stuck/scm0/control_raft" ]
}

@test "a forced format of all hosts finishes an erase that has missed a replica" {
	new_hosts_system 3
	dmg system set-attr v:old
	dmg system stop
	wait_until 20 converged 3
	on 3 stop_server
	cp -a "$H/3/scm0" "$H/3/missed"
	on 3 start_server
	wait_until 20 converged 3
	wait_until 30 all_joined 1
	dmg system stop
	dmg system erase
	on 3 stop_server
	rm -r "$H/3/scm0"
	mv "$H/3/missed" "$H/3/scm0"
	on 3 start_server
	dmg storage format --force --wait
	all_joined 3
	[ "$(dmg_json system get-attr | jq '.response.attributes | length')" = 0 ]
}

@test "a clone that is no replica is wiped while the replicas run" {
	start_system 2
	cp -a "$H/1/scm0/." "$H/3/scm0"
	on 3 start_server
	on 3 dmg storage format --force -l "$NET.3"
	[ ! -e "$H/3/scm0/control_raft" ]
}

@test "a forced format spares storage on which an engine of another server runs" {
	start_system 2
	on 3 list_replicas 3
	sed -i "s,$H/3/scm0,$H/2/scm0," "$H/3/conf/server.yml"
	on 3 start_server
	run -1 on 3 dmg storage format --force -l "$NET.3"
	[[ $output == *"an engine of another server runs"* ]]
	[ -e "$H/2/scm0/daos_sys/smd" ]

	on 1 dmg system stop --ranks 1
	run -1 on 3 dmg storage format --force -l "$NET.3"
	[[ $output == *"that server runs on this machine"* ]]
	[ -e "$H/2/scm0/daos_sys/smd" ]
}

@test "a forced format spares another server's pools behind a bind mount, also without their superblock" {
	start_system 2
	on 1 dmg pool create --scm-size 32MB --ranks 1 tank
	on 2 stop_server
	rm "$H/2/scm0/superblock"
	on 2 start_server
	on 2 wait_until 20 await_format
	run "$BIN/daos_server" config check --with-hardware -o "$H/2/conf/server.yml"
	[[ $output == *superblock* && $output != *"another server"* ]]
	mount --bind "$H/2/scm0" "$H/3/scm0" || skip "cannot make a bind mount"
	on 3 list_replicas 3
	on 3 start_server
	run on 3 dmg storage format --force -l "$NET.3"
	umount --lazy "$H/3/scm0"
	[[ $status = 1 && $output == *"that server runs on this machine"* ]]
	[ -e "$H/2/scm0/daos_sys/smd" ]
}
