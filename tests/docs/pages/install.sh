# shellcheck shell=bash
command -v clush >/dev/null || skip "needs clush"
export prefix=/usr/local
separate_networks

# Large RSA keys take long to make. The blocks find small keys, and still make the CA and all certificates.
small_keys() {
	daos_server cert create --key ec:P-256 /var/lib/daos-ca >/dev/null
	rm /var/lib/daos-ca/agent.*
	daos_server cert create --key rsa:2048 /var/lib/daos-ca >/dev/null
	rm -r /var/lib/daos-ca/{*.crt,clients}
}

for host in host1 host2 host3 host4; do # as Debian sets them up
	sed -i "1i 127.0.1.1 $host" "$HOSTS/$host/etc/hosts"
	echo 'multi on' >"$HOSTS/$host/etc/host.conf"
done
small_keys
# The other blocks need the cluster that embedded-engine.md sets up. So do these procedures of other pages.
borrow embedded-engine set-up-a-cluster
borrow maintenance add-a-host
borrow configure change-the-template
borrow configure update-the-cas-bundles
block set-up-a-cluster
grep -x '  fabric_iface: eth0' /etc/daos/daos_server.yml
[ "$(daos_kv get tank box greeting)" = hello ]
[ "$(grep -c '^[a-z]' "$BLOCKS/set-up-a-cluster.1")" -le 8 ]
joined 3
eventually replicas_agree 3
grep -x '  fabric_iface: eth0' "$HOSTS/host2/etc/daos/daos_server.yml"
[ "$(stat -c %U:%a /etc/daos/certs/{server,agent,admin}.key | xargs)" = "daos_server:400 daos_agent:400 root:400" ]
[ "$(cd "$HOSTS/host2" && find etc root var tmp -xdev -samefile "$SOURCE_DIR" -prune -o \
	\( -name '*.key' -o -name '*.bundle' \) -print)" = etc/daos/certs/server.key ]
# shellcheck disable=SC2034 # printed reads it
output=$(ssh host2 daos_server bundle install --start - </var/lib/daos-ca/server.bundle)
printed '^kept /etc/daos/daos_server.yml'
fails printed '^(created|replaced)'

cp "$HOSTS/host4/etc/hosts" /tmp/hosts
sed -i 's/.* host1$/127.0.1.1 host1/' "$HOSTS/host4/etc/hosts"
fails ssh host4 daos_server bundle install - </var/lib/daos-ca/server.bundle
[ -z "$(ls "$HOSTS/host4/etc/daos")" ]
cp /tmp/hosts "$HOSTS/host4/etc/hosts"
block add-a-host
joined 4
eventually holds '.events | length == 1' system events --id storage_format --hosts 192.0.2.4
holds '[.HostStorage[].hosts] | join(",") | contains("4")' storage scan

# A system without a template must not get the engines of the sample.
fails block change-the-template
[ ! -e /etc/daos/daos_server.yml.old-1 ]
cp "$prefix"/share/doc/daos/examples/server-template.yml ~
printf '%s\n' 'ms_backup_dir: /var/backups/daos' 'telemetry_port: 9191' >>~/server-template.yml
clush -bS -w 'host[1-4]' install -d -m 0700 -o daos_server -g daos_server /var/backups/daos
mv /var/lib/{daos-ca,offline}
block change-the-template
printed '^replaced /etc/daos/daos_server.yml'
fails printed ' drops '
clush -bS -f1 -w 'host[1-4]' daos_server reexec
grep -x 'ms_backup_dir: /var/backups/daos' "$HOSTS/host4/run/daos_server/.daos_server.active.yml"
dmg telemetry metrics query -l host1 -m daos_server_info
eventually dmg system health
mv /var/lib/{offline,daos-ca}
fails daos_server bundle install --force /var/lib/daos-ca/server.bundle
block update-the-cas-bundles
daos_server bundle install /var/lib/daos-ca/server.bundle | grep -x 'kept /etc/daos/daos_server.yml'

systemctl stop daos_agent
# A configuration below the prefix would take precedence.
if grep -qF /usr/local/etc/daos /usr/local/bin/daos_agent; then
	install -D /dev/null /usr/local/etc/daos/daos_agent.yml
	fails daos_agent bundle install --start /var/lib/daos-ca/client.bundle 2>refusal
	grep 'service was not started' refusal
	rm /usr/local/etc/daos/daos_agent.yml
fi
for host in host1 host2 host3 host4; do
	ssh "$host" systemctl stop daos_server
done
rm -r /etc/daos/* /var/lib/daos/scm0 /var/lib/daos-ca
small_keys
block start-a-first-system
block start-a-first-system 2
shown install 'no problems found|^Format Summary'
joined 1
value_is_intact

# Bundles extend the system that was set up by hand.
ssh host4 'rm -r /etc/daos/* /var/lib/daos/scm0*'
daos_server bundle create /var/lib/daos-ca --servers host1,host4 --replicas host1 --template /etc/daos/daos_server.yml
block add-a-host
joined 2
# shellcheck disable=SC2034 # printed reads it
output=$(dmg system extend --hosts host4 --dry-run && dmg system extend --hosts host4 --wait)
printed 'Would extend 1 of 1 pool'
printed 'Extended 1 of 1 pool; the rebuilds have ended'
value_is_intact
