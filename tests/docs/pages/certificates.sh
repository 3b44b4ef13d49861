# shellcheck shell=bash
command -v clush >/dev/null || skip "needs clush"
export servers='host[1-4]' clients=host4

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

issuer=/var/lib/daos-ca
# as NAME DMG_ARGUMENTS...
as() {
	cat /var/lib/daos-ca*/daosCA.crt >trusted.crt
	echo "transport_config: {ca_cert: $PWD/trusted.crt, cert: $issuer/$1.crt, key: $issuer/$1.key}" >"$1.yml"
	dmg -o "$1.yml" "${@:2}"
}
block issue-a-certificate-for-each-person
block issue-a-certificate-for-each-person 2
cp /var/lib/daos-ca/{bob,daosCA}.crt /etc/daos/daos_control.yml ~
sed "s|certs/admin|certs/bob|; s|/etc/daos/certs|$HOME|" ~/daos_control.yml >~/.daos_control.yml # step 3
dmg system set-attr by:bob
rm ~/.daos_control.yml
eventually holds '.events[0].name == "bob"' system events --id system_set_attr
as alice system set-attr by:alice
as monitoring system query
block limit-a-certificate-to-some-pools
as lab-operator pool create --scm-size 32MB lab-1
as lab-operator pool destroy lab-1
fails as lab-operator pool destroy tank 2>&1 |
	grep -F 'pool tank may not be changed: this certificate is limited to pools whose labels begin with "lab-"'
block revoke-a-certificate
shown certificates ^Revoked
dmg system revoke --list | grep -E ' bob +key '
dmg system revoke --undo /var/lib/daos-ca/bob.crt
block without-a-quorum-or-a-key
printed 'This host refuses'
eventually holds '.revoked == []' system revoke --list

eventually dmg system certificates
block see-what-the-servers-trust
printed 'the complete list'

cp /var/lib/daos-ca/server.crt old.crt
engines=$(pgrep -x daos_engine)
# Neither without the CA's directory, nor for a key that was revoked meanwhile.
mv /var/lib/daos-ca /var/lib/offline
fails block renew
[ ! -e /var/lib/daos-ca ]
issuer=/var/lib/offline
echo "transport_config: {ca_cert: $issuer/daosCA.crt, cert: $issuer/alice.crt, key: $issuer/alice.key}" >offline.yml
dmg -o offline.yml system revoke /etc/daos/certs/admin.crt
issuer=/var/lib/daos-ca
(umask 077 && cp -r /var/lib/offline $issuer)
fails block renew
printed 'admin.crt is revoked'
cmp old.crt /var/lib/daos-ca/server.crt
as alice system revoke --undo /etc/daos/certs/admin.crt
# The directory keeps its list if that of the replica cannot be read.
cp /var/lib/daos-ca/revoked_certificates list
mv /var/lib/daos_server/revoked_certificates{,.away}
fails block renew
cmp list /var/lib/daos-ca/revoked_certificates
mv /var/lib/daos_server/revoked_certificates{.away,}
block renew
fails cmp -s "$HOSTS/host4/etc/daos/certs/agent.crt" /var/lib/daos-ca/agent.crt
ssh host4 systemctl start daos_agent
block install-certificates
printed '^replaced .*/server.crt'
shown certificates '^replaced .*/admin.crt'
fails cmp -s old.crt /var/lib/daos-ca/server.crt
for host in host{1..4}; do
	eventually serves "$host" /var/lib/daos-ca/server.crt
done
[ "$(pgrep -x daos_engine)" = "$engines" ]
cmp "$HOSTS/host4/etc/daos/certs/agent.crt" /var/lib/daos-ca/agent.crt
ssh host4 daos_agent server-version
daos_server cert show /var/lib/daos-ca | grep alice

# all_serve FILE: all hosts have reloaded, and the system takes a change.
all_serve() {
	for host in host{1..4}; do
		eventually serves "$host" "$1"
	done
	dmg system set-attr "step:$RANDOM"
	eventually replicas_agree 3
	value_is_intact
}
new_value
mkdir thief
cp /var/lib/daos-ca/{server,agent,admin}.crt thief
cp /var/lib/daos-ca/admin.crt /var/lib/daos-ca/stolen.crt
cp /var/lib/daos-ca/admin.key /var/lib/daos-ca/stolen.key
block the-key-of-a-bundle
block the-key-of-a-bundle
block install-certificates
printed '^replaced .*/server.key'
printed '^replaced .*/admin.key'
value_is_intact # with the old key of the agents
all_serve /var/lib/daos-ca/server.crt
daos_agent bundle install --force --keep-config /var/lib/daos-ca/client.bundle
as stolen system query
block the-key-of-a-bundle 2
shown certificates ^Revoked
value_is_intact
block the-key-of-a-bundle 2
holds '.revoked | map(.name) | sort == ["admin", "agent", "server"]' system revoke --list
for file in thief/*; do
	dmg system revoke --list | grep "$(openssl x509 -noout -serial -in "$file" | cut -d= -f2)"
done
fails as stolen storage scan -l host1
dmg system query

# Only the administrators' key, without the lines for other hosts.
cp /var/lib/daos-ca/admin.crt thief/second.crt
for name in the-key-of-a-bundle.1 install-certificates.1 the-key-of-a-bundle.2; do
	sed '/^clush/d; s/{server,agent,admin}/admin/' "$BLOCKS/$name" | bash -e
done
dmg system revoke --list | grep "$(openssl x509 -noout -serial -in thief/second.crt | cut -d= -f2)"
all_serve /var/lib/daos-ca/server.crt

block replace-the-ca
block replace-the-ca
block replace-the-ca 2
all_serve /var/lib/daos-ca.new/server.crt
cp /var/lib/daos-ca.new/agent.{crt,key} /etc/daos/certs
value_is_intact
as alice system query
fails block replace-the-ca 4
printed 'is trusted, but is not in'
block replace-the-ca 3
shown certificates '^replaced .*/daosCA.crt'
all_serve /var/lib/daos-ca.new/server.crt
eventually block replace-the-ca 4
fails block replace-the-ca 4
issuer=/var/lib/daos-ca.~1~
is_refused() { [[ $(as alice storage scan 2>&1) == *"refuses this program's certificate"* ]]; }
eventually is_refused
ssh host4 daos_agent server-version
[[ $(as alice system health 2>&1) == *'a CA that the servers do not trust'* ]]

# The other procedures, and the next replacement, start from the new CA.
block renew
block install-certificates
all_serve /var/lib/daos-ca/server.crt
block replace-the-ca
fails cmp -s /var/lib/daos-ca{,.new}/daosCA.crt
fails block replace-the-ca 4

block use-a-company-ca
openssl x509 -req -in server.csr -copy_extensions copy -days 90 -out /etc/daos/certs/server.crt \
	-CA /var/lib/daos-ca/daosCA.crt -CAkey /var/lib/daos-ca/private/daosCA.key
install -m 0400 -o daos_server server.key /etc/daos/certs
borrow configure check-a-configuration
block check-a-configuration
shown configure 'no problems'
systemctl reload daos_server
eventually serves host1 /etc/daos/certs/server.crt
joined 3
