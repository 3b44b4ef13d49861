# shellcheck shell=bash
# healthy TEXT: all ranks and replicas are back, and the attribute "note" has this value.
healthy() {
	eventually replicas_agree 3
	eventually joined 3
	dmg system get-attr note | grep "$1"
	eventually value_is_intact
}

new_system 3
new_value
dmg system set-attr note:first
block check-the-replicas
printed ' leader +running'

block repair-one-replica
healthy first

for host in host2 host3; do
	ssh $host 'systemctl stop daos_server && rm -r /mnt/daos0/control_raft'
done
block recover-from-the-loss-of-quorum
printed 'DB Version: [1-9]'
block recover-from-the-loss-of-quorum 2
printed '^tank '
healthy first

sed -i s/host3/host4/ "$HOSTS/host4/etc/daos/daos_server.yml"
block replace-a-replica
eventually replicas_agree 3
[ "$(dmg system replica list | grep -o '^127[0-9.]*' | sort | xargs)" = '127.0.0.1 127.0.0.2 127.0.0.4' ]
