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

block use-a-company-ca
openssl x509 -req -in server.csr -copy_extensions copy -days 90 -out /etc/daos/certs/server.crt \
	-CA /var/lib/daos-ca/daosCA.crt -CAkey /var/lib/daos-ca/private/daosCA.key
install -m 0400 -o daos_server server.key /etc/daos/certs
block check-and-reload
eventually serves host1 /etc/daos/certs/server.crt
joined 3
