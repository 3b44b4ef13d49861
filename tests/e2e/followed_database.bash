# Helpers for tests of which database a host follows, and of forced formats.
# shellcheck shell=bash

follows() { sed -n 's/^# database: //p' "$H/scm0/superblock"; }
list_hosts() { sed -i "s/^hostlist:.*/hostlist: ['$NET.[$1]:$PORT']/" "$H/conf/control.yml"; }

# start_system N: host 1 is the only replica of the first N hosts. There is one more.
start_system() {
	local i
	new_hosts $(($1 + 1)) 1
	for i in $(seq "$1"); do on "$i" start_server --auto-format; done
	on 1 wait_until 30 all_joined "$1"
	for i in $(seq "$1"); do on "$i" wait_until 30 engines_ready 1; done
}

# Host 1 dies after a last change, host 2 restores the backup, and host 1 is repaired.
replace_the_replica() {
	start_system 2
	on 1 dmg system backup "$H/backup"
	on 1 dmg system set-attr v:old
	on 1 stop_server KILL
	on 2 stop_server
	on 2 list_replicas 2
	on 2 ms restore -f -p "$H/backup"
	on 2 start_server
	on 2 wait_until 30 engines_ready 1
	on 1 start_server
}
