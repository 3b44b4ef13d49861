# shellcheck shell=bash
command -v clush >/dev/null || skip "needs clush"
# healthy TEXT: all ranks and replicas are back, and the attribute "note" has this value.
healthy() {
	eventually replicas_agree 3
	eventually joined 3
	holds ".attributes.note == \"$1\"" system get-attr
	eventually value_is_intact
}

# reports REGEX: health prints it.
reports() { [[ $(dmg system health --refresh) =~ $1 ]]; }

new_system 3
new_value
dmg system set-attr note:first
dmg system backup /var/tmp/daos.backup
dmg system set-attr note:second
uuid=$(dmg -j pool create --scm-size 32MB pond | jq -r .response.uuid) # the backup lacks it
export uuid
kv cont create pond box
kv put -v later pond box greeting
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
shown recovery ^Successfully
dmg system replica list
dmg pool list --no-query | grep '^tank '
healthy second

block stop-the-whole-system
rm -r /mnt/daos0/control_raft # the new directory must still get the service user as its owner
block restore-a-backup
shown recovery ^Successfully
healthy first

eventually reports "POOL_UNLISTED.*$uuid"
fails kv get pond box greeting
block list-a-pool-again
[ "$(kv get pond box greeting)" = later ]
dmg pool destroy --recursive pond

# Two recoveries that know nothing of each other.
block stop-the-whole-system
daos_server ms recover --force
ssh host2 daos_server ms recover --force
for host in host1 host2 host3; do
	ssh $host systemctl start daos_server
done
eventually reports REPLICA_DIVERGED
block settle-a-conflict
shown recovery '^The database of|aside$'
printed '127.0.0.2:10001 has set its database aside'
healthy first

block stop-the-whole-system
rm -r "$HOSTS"/host{1,2,3}/mnt/daos0/control_raft
block rebuild-the-database
eventually replicas_agree 3
eventually joined 3
eventually value_is_intact
block rebuild-the-database 2

# "Finish the repair": host2 comes back with empty storage, and host3 is gone for good.
dmg pool destroy --recursive tank
dmg pool create --scm-size 64MB --ranks 0 -P svc_rf:0 tank
kv cont create tank box
kv put -v hello tank box greeting
block stop-the-whole-system
lose_storage host2
lose_storage host3
daos_server ms recover --force
systemctl start daos_server
ssh host2 systemctl start daos_server
dmg system exclude --ranks 1
dmg system clear-exclude --ranks 1
dmg storage format --replace -l host2 --wait
dmg system exclude --rank-hosts host3
for host in host1 host2 host4; do
	sed -i s/host3/host4/ "$HOSTS/$host"/etc/daos/daos_{server,control,kv}.yml
done
ssh host4 systemctl start daos_server
dmg storage format -l host4 --wait
dmg system replica add host4
dmg system replica remove host3
daos_server reexec
ssh host2 daos_server reexec
eventually replicas_agree 3
dmg system remove host3
joined 3
eventually value_is_intact
eventually dmg system health

# The first replica is installed again, and no other has a database.
dmg pool destroy --recursive tank
dmg pool create --scm-size 64MB --ranks 1 -P svc_rf:0 tank
kv cont create tank box
kv put -v hello tank box greeting
block stop-the-whole-system
ssh host4 systemctl stop daos_server
lose_storage host1
rm -r "$HOSTS"/host{2,4}/mnt/daos0/control_raft
block a-replica-without-storage
eventually value_is_intact
