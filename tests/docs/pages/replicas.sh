# shellcheck shell=bash
command -v clush >/dev/null || skip "needs clush"
export clients=host4

# give_list REPLICAS HOST: step 1 for another host and list.
give_list() {
	daos_server bundle create ~/bundles --config-only --force --servers 'host[1-4]' --replicas "$1"
	ssh "$2" daos_server bundle install --force - <~/bundles/server.bundle
	safely "$2" ssh "$2" systemctl restart daos_server
}

configure 1
rm -r /var/lib/daos-ca # no step needs it
start_system 1
for host in host2 host3 host4; do
	ssh $host systemctl start daos_server
	dmg storage format -l $host --wait
done
ssh host4 systemctl start daos_agent
new_value
block check-the-replicas
printed ' leader +running'

block add-replicas
for host in host2 host3; do
	safely $host ssh $host systemctl restart daos_server
done
block add-replicas 2
block add-replicas 3
block update-the-clients
eventually replicas_agree 3
eventually grep 'reloaded access_points' "$HOSTS/host4/var/log/agent.log"
grep -e '^- host3' "$HOSTS/host4/run/daos_server/.daos_server.active.yml"
systemctl stop daos_server
dmg system set-attr without:host1
ssh host4 daos_agent server-version
systemctl start daos_server
eventually replicas_agree 3
eventually joined 4
eventually value_is_intact

give_list host1,host2,host4 host4
block replace-a-replica
eventually replicas_agree 3
[ "$(dmg system replica list | grep -o '^127[0-9.]*' | sort | xargs)" = '127.0.0.1 127.0.0.2 127.0.0.4' ]
give_list host1,host2,host4 host3
eventually value_is_intact
