# shellcheck shell=bash
# set_replicas HOST LIST
set_replicas() { sed -i "/^- host/d; s/^mgmt_svc_replicas:.*/mgmt_svc_replicas: [$2]/" "$HOSTS/$1/etc/daos/daos_server.yml"; }

configure 1
start_system 1
for host in host2 host3 host4; do
	ssh $host systemctl start daos_server
	dmg storage format -l $host --wait
done
new_value
block check-the-replicas
printed ' leader +running'

for host in host2 host3; do
	set_replicas $host host1,host2,host3
	safely $host ssh $host systemctl restart daos_server
done
block add-replicas
for host in host1 host4; do
	set_replicas $host host1,host2,host3
	ssh $host daos_server reexec
done
echo "hostlist: ['host[1-3]']" >/etc/daos/daos_control.yml
eventually replicas_agree 3
systemctl stop daos_server
dmg system set-attr without:host1
systemctl start daos_server
eventually replicas_agree 3
eventually joined 4
eventually value_is_intact

set_replicas host4 host1,host2,host4
safely host4 ssh host4 systemctl restart daos_server
block replace-a-replica
eventually replicas_agree 3
[ "$(dmg system replica list | grep -o '^127[0-9.]*' | sort | xargs)" = '127.0.0.1 127.0.0.2 127.0.0.4' ]
set_replicas host3 host1,host2,host4
safely host3 ssh host3 systemctl restart daos_server
eventually value_is_intact
