# shellcheck shell=bash
new_system 3
new_value
dmg system set-attr note:first
block take-a-backup
printed 'Pools: 1'
block check-a-backup
printed 'It is intact'

dmg system set-attr note:second
systemctl stop daos_server
rm -r /mnt/daos0/control_raft # the new directory must still get the service user as its owner
block restore-a-backup
eventually replicas_agree 3
eventually joined 3
holds '.attributes.note == "first"' system get-attr
eventually value_is_intact
