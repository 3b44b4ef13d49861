# shellcheck shell=bash
configure 3
for host in host{1..4}; do
	block give-each-host-its-path 1 "$host"
	echo 'fault_cb: /etc/daos/fault-domain' >>"$HOSTS/$host/etc/daos/daos_server.yml"
done
start_system 3
ssh host4 systemctl start daos_server
dmg storage format -l host4 --wait
echo "hostlist: ['host[1-4]']" >/etc/daos/daos_control.yml
block give-each-host-its-path 2
printed 'Fault Domain'
domains_are() { holds "[.members[].fault_domain] | join(\" \") == \"$1\"" system query; }
domains_are '/rack0 /rack1 /rack2 /rack2'

output=$(dmg system rolling-restart --dry-run)
[ "$(grep -c 'Would restart ranks' <<<"${output:?}")" = 3 ]
printed 'Would restart ranks 2-3'
dmg system maintenance enter 'host[3-4]'
dmg system maintenance exit 'host[3-4]'

# restart_with PATH: host4 starts with that fault domain.
restart_with() {
	printf '#!/bin/sh\necho %s\n' "$1" >"$HOSTS/host4/etc/daos/fault-domain"
	ssh host4 runuser -u daos_server -- daos_server config check
	ssh host4 systemctl restart daos_server
}
dmg system maintenance enter host4
restart_with /rack2/host4
eventually grep 'need layers = 1' "$HOSTS/host4/var/log/daos/daos_server.log"
restart_with /rack3
dmg system maintenance exit host4
domains_are '/rack0 /rack1 /rack2 /rack3'

# The page's way to another number of levels.
dmg system stop
dmg system erase
for host in host{1..4}; do
	printf '#!/bin/sh\necho /rack/%s\n' "$host" >"$HOSTS/$host/etc/daos/fault-domain"
	ssh "$host" systemctl restart daos_server
done
dmg storage format --wait
holds '[.members[].fault_domain] | length == 4 and all(startswith("/rack/host"))' system query
