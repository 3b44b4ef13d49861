# shellcheck shell=bash
# An export stands in for upstream's database. tests/upstream runs upstream's server itself.
new_system 1
new_value
dmg system stop
systemctl stop daos_server
block go-back
printed '1 ranks, 1 pools'
shown migration '^(Exported|The previous)'
daos_server ms check-export

block take-over 3
printed tank
eventually value_is_intact

# A directory that the service user cannot read is reported, not taken for a blank one.
systemctl stop daos_server
daos_server ms export
chown root: /mnt/daos0/control_raft
systemctl start daos_server
eventually grep -q 'control_raft belongs to uid 0' /var/log/daos/daos_server.log
chown daos_server: /mnt/daos0/control_raft

# Root recovers from a directory of the service user.
systemctl stop daos_server
daos_server ms recover -f
systemctl start daos_server
eventually value_is_intact
