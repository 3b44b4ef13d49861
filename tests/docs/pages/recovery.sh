# shellcheck shell=bash
# healthy TEXT: all ranks and replicas are back, and the attribute "note" has this value.
healthy() {
	eventually replicas_agree 3
	eventually joined 3
	holds ".attributes.note == \"$1\"" system get-attr
	eventually value_is_intact
}

new_system 3
new_value
dmg system set-attr note:first
dmg system backup /var/tmp/daos.backup
dmg system set-attr note:second
eventually replicas_agree 3

block stop-the-whole-system
for host in host1 host2 host3; do
	[ ! -e "$HOSTS/$host/run/service.pid" ]
done
rm -r "$HOSTS"/host{2,3}/mnt/daos0/control_raft
block recover-from-the-loss-of-quorum
printed 'Generation Number: [0-9]'
printed 'DB Version: [1-9]'
block recover-from-the-loss-of-quorum 2
printed '^tank '
healthy second

block stop-the-whole-system
rm -r /mnt/daos0/control_raft # the new directory must still get the service user as its owner
block restore-a-backup
healthy first
