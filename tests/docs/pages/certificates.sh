# shellcheck shell=bash
# serves HOST FILE: the server presents this certificate.
serves() {
	local session
	session=$(openssl s_client -connect "$1:10001" -alpn h2 2>/dev/null | tr -d '\0') || true
	[[ $session == *"$(openssl x509 -in "$2")"* ]]
}

block create-a-private-ca
openssl verify -CAfile /var/lib/daos-ca/daosCA.crt /var/lib/daos-ca/{server,admin,agent}.crt
new_system 3
ssh host4 systemctl start daos_server

# as NAME DMG_ARGUMENTS...
as() {
	cat /var/lib/daos-ca*/daosCA.crt >trusted.crt
	echo "transport_config: {ca_cert: $PWD/trusted.crt, cert: /var/lib/daos-ca/$1.crt, key: /var/lib/daos-ca/$1.key}" >"$1.yml"
	dmg -o "$1.yml" "${@:2}"
}
block issue-a-certificate-for-each-person
block issue-a-certificate-for-each-person 2
as alice system set-attr by:alice
as monitoring system query
block revoke-a-certificate
printed ' bob +key '
dmg system revoke /var/lib/daos-ca/bob.crt
block if-you-are-locked-out
holds '.revoked == []' system revoke --list

block watch-for-expiry
printed '"state": "valid"'

cp /var/lib/daos-ca/server.crt old.crt
engines=$(pgrep -x daos_engine)
block renew
fails cmp -s old.crt /var/lib/daos-ca/server.crt
block renew 2
for host in host{1..4}; do
	eventually serves "$host" /var/lib/daos-ca/server.crt
done
[ "$(pgrep -x daos_engine)" = "$engines" ]

# all_serve FILE: all hosts have reloaded, and the system takes a change.
all_serve() {
	for host in host{1..4}; do
		eventually serves "$host" "$1"
	done
	dmg system set-attr "step:$RANDOM"
	eventually replicas_agree 3
	value_is_intact
}
# use_agent PATH: this client host gets PATH.crt and PATH.key.
use_agent() {
	cp "$1.crt" /etc/daos/certs/agent.crt
	cp "$1.key" /etc/daos/certs/agent.key
	value_is_intact
}
new_value
block replace-a-stolen-key
value_is_intact
use_agent /var/lib/daos-ca/agent2
block replace-a-stolen-key 2
block replace-a-stolen-key 3
all_serve /var/lib/daos-ca/server2.crt
block replace-a-stolen-key 4

block replace-the-ca
block replace-the-ca 2
all_serve /var/lib/daos-ca2/server.crt
use_agent /var/lib/daos-ca2/agent
as alice system query
block replace-the-ca 3
all_serve /var/lib/daos-ca2/server.crt
is_refused() { [[ $(as alice storage scan 2>&1) == *"refuses this program's certificate"* ]]; }
eventually is_refused

block use-a-company-ca
openssl x509 -req -in server.csr -copy_extensions copy -days 90 -out /etc/daos/certs/server.crt \
	-CA /var/lib/daos-ca2/daosCA.crt -CAkey /var/lib/daos-ca2/private/daosCA.key
install -m 0400 -o daos_server server.key /etc/daos/certs
block check-and-reload
eventually serves host1 /etc/daos/certs/server.crt
joined 3
