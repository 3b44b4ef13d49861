#!/usr/bin/env bats
# daos_server cert create, show and renew, and the warnings before a certificate expires.
load lib

setup() { cd "$BATS_TEST_TMPDIR" || return; }
teardown() { end_hosts; }

create() { daos_server cert create --key ec:P-256 "$@"; }
field() { jq -r "[.response.certificates[].$1] | join(\" \")"; }
sums() { find ca -type f -name "$1" -exec sha256sum {} + | sort; }
# refused TEXT COMMAND...: exits with 1, says TEXT and changes no file.
refused() {
	local before text code=0
	before=$(sums '*')
	text=$("${@:2}" 2>&1) || code=$?
	echo "$text"
	[[ $code == 1 && $text == *"$1"* && $(sums '*') == "$before" ]]
}
# reissue NAME DAYS EXTENSION
reissue() {
	local dates
	mapfile -t dates < <(validity "$2")
	openssl req -new -key "ca/$1.key" -subj "/CN=$1" |
		openssl x509 -req -CA ca/daosCA.crt -CAkey ca/private/daosCA.key "${dates[@]}" -out "ca/$1.crt" -extfile <(echo "$3")
}

@test "create makes upstream's files and modes, adds what is missing and replaces no key" {
	(umask 077 && create ca)
	[ "$(stat -c %a ca ca/clients ca/private | xargs)" = "755 755 700" ]
	[ "$(stat -c %a ca/{server,admin,agent,private/daosCA}.key | xargs)" = "400 400 400 400" ]
	[ "$(stat -c %a ca/*.crt ca/clients/{admin,agent}.crt | uniq)" = 644 ]
	cp ca/admin.key .
	rm -f ca/admin.crt ca/agent.*
	[ "$(daos_server cert create --json --key rsa:2048 ca | field action)" = "kept kept created created" ]
	[ "$(daos_server cert show -j ca/clients | field key_type)" = "ec:P-256 rsa:2048" ]
	cmp admin.key ca/admin.key
	cmp ca/agent.crt ca/clients/agent.crt
	openssl verify -x509_strict -purpose sslclient -CAfile ca/daosCA.crt ca/{server,admin,agent}.crt
	openssl verify -purpose sslserver -CAfile ca/daosCA.crt ca/server.crt
	run openssl verify -purpose sslserver -CAfile ca/daosCA.crt ca/admin.crt
	[ "$status" != 0 ]
}

@test "bad input and a missing or wrong CA key change nothing" {
	mkdir ca
	for key in rsa:1 rsa:999999 ec:none dsa; do
		refused "unknown key type" daos_server cert create --key $key ca
	done
	refused "from 1 to" create --days 0 ca
	refused "nothing to renew" daos_server cert renew ca
	refused "no .crt file" daos_server cert show ca
	create ca
	create other
	refused "another command" flock ca daos_server cert renew ca
	mv ca/server.key ca/daosCA.crt .
	refused "daosCA.crt is missing" create ca
	mv daosCA.crt ca
	[ "$(create --json ca | field action)" = "kept key missing kept kept" ]
	cp other/server.key ca
	refused "server.key is not the key of" create ca
	refused "server.key is not the key of" daos_server cert renew ca
	mv -f server.key ca
	cat ca/agent.key >>ca/agent.crt
	refused "also holds a private key" daos_server cert renew ca
	cp other/agent.crt ca
	refused "agent.crt was not issued by" daos_server cert renew ca
	truncate -s 200 ca/agent.crt
	refused "agent.crt is not a readable certificate" create ca
	rm -f ca/agent.*
	cp -f other/private/daosCA.key ca/private
	refused "is not the key of a CA" daos_server cert renew ca
	rm -rf ca/private
	refused "company CA" daos_server cert renew ca
	refused "company CA" create ca
}

@test "renew takes upstream's layout and expired certificates, and keeps keys, links, modes and bundles" {
	create --days 5 ca
	create other
	reissue admin -1 subjectAltName=DNS:kept.example
	reissue server 5 authorityKeyIdentifier=keyid,issuer:always
	cat other/daosCA.crt >>ca/daosCA.crt
	cp -r ca old
	mkdir ca/certs
	mv ca/*.* ca/clients ca/certs
	mv ca/certs/server.crt linked
	ln -s "$PWD/linked" ca/certs/server.crt
	chmod 0640 linked
	keys=$(sums '*.key')
	refused "admin.crt has expired" daos_server cert show ca

	daos_server cert renew ca
	[ "$(daos_server cert show -j ca | field state)" = "valid valid valid valid valid valid valid" ]
	[ "$(sums '*.key')" = "$keys" ]
	cmp linked ca/certs/server.crt
	[ "$(stat -c %a linked)" = 640 ]
	openssl x509 -in ca/certs/admin.crt -noout -ext subjectAltName | grep kept.example
	openssl verify -check_ss_sig -CAfile ca/certs/daosCA.crt old/{server,agent}.crt other/server.crt
	openssl verify -CAfile old/daosCA.crt ca/certs/{server,admin,agent}.crt
}

@test "a renewal names the issued certificates, with commands that renew them" {
	create --days 20 ca
	daos_server cert issue ca --key ec:P-256 --role pools --pool-prefix job- --name slurm
	daos_server cert issue ca --key ec:P-256 --role viewer --name eve
	refused "ends with its CA" daos_server cert renew ca --name eve
	[ "$(daos_server cert renew -j ca | field action)" = "renewed renewed renewed renewed" ]
	daos_server cert renew ca 2>notices
	cat notices
	[ "$(grep -o 'ca/.*crt was not renewed' notices | cut -d ' ' -f 1 | xargs)" = "ca/eve.crt ca/slurm.crt" ]
	mkdir old
	cp ca/{eve,slurm}.crt old
	grep -o 'daos_server cert renew .*' notices | bash -e
	for name in eve slurm; do
		openssl x509 -in ca/$name.crt -noout -checkend $((40 * 86400))
		[ "$(daos_server cert show -j ca/$name.crt | field subject)" = "$(daos_server cert show -j old/$name.crt | field subject)" ]
	done
}

@test "an issued certificate is renewed by its name, with its key and within the CA's validity" {
	create --days 50 ca
	create other
	daos_server cert issue ca --key ec:P-256 --days 5 --role pools --pool-prefix job- --name slurm
	daos_server cert issue other --key ec:P-256 --role admin --name stranger
	mv ca/slurm.key .
	cp ca/slurm.crt ca/server.crt .
	[ "$(daos_server cert renew -j ca --name slurm | field action)" = renewed ]
	cmp server.crt ca/server.crt
	openssl verify -CAfile ca/daosCA.crt ca/slurm.crt
	[ "$(openssl x509 -in ca/slurm.crt -noout -enddate)" = "$(openssl x509 -in ca/daosCA.crt -noout -enddate)" ]
	[ "$(openssl x509 -in ca/slurm.crt -noout -subject -pubkey)" = "$(openssl x509 -in slurm.crt -noout -subject -pubkey)" ]

	cp other/stranger.crt ca
	refused "has issued to a holder" daos_server cert renew ca --name stranger
	refused "reserved" daos_server cert renew ca --name daosCA
	refused "a name has" daos_server cert renew ca --name ../slurm
	refused "ca/nobody.crt" daos_server cert renew ca --name nobody
}

@test "an intermediate CA renews the roles within its own validity" {
	create ca
	reissue admin 100 basicConstraints=critical,CA:TRUE
	mv ca/admin.crt ca/daosCA.crt
	mv -f ca/admin.key ca/private/daosCA.key
	rm ca/{server,agent}.crt
	create --days 5 ca
	refused "intermediate CA" daos_server cert renew ca
	[ "$(daos_server cert renew -j --days 90 ca | field action)" = "kept renewed renewed renewed" ]
}

serves_renewed() {
	openssl s_client -connect "$NET.$1:$PORT" -alpn h2 -cert ca/admin.crt -key ca/admin.key </dev/null 2>/dev/null |
		openssl x509 | cmp -s - ca/server.crt
}

@test "servers warn 30 days ahead, and old and renewed hosts work together" {
	create --days 29 ca
	CERTS=ca new_hosts 2 1
	each_host start_server
	daos_server config check -o "$H/1/conf/server.yml" 2>check.out
	daos_server cert show -o "$H/1/conf/server.yml" 2>show.out
	wait_until 20 grep -q 'agent.crt expires within' "$H/1/log/server.log"
	for log in check.out show.out "$H/1/log/server.log"; do
		[ "$(grep -cE '(daosCA|server|admin|agent).crt expires within' "$log")" = 4 ]
	done

	daos_server cert renew --days 31 ca
	cp -rfp ca/. "$H/1/certs"
	kill -HUP "${HOSTS[1]}"
	wait_until 20 serves_renewed 1
	[[ $(daos_server config check -o "$H/1/conf/server.yml" 2>&1) != *expires* ]]
	# The old dmg calls both hosts, and the old host joins at the renewed one.
	each_host wait_until 20 await_format
	dmg storage format
	await_ranks 2
	# The renewed dmg and the renewed leader call the old host.
	on 1 dmg storage scan -l "$NET.2"
	on 1 dmg system stop --force --ranks 0-1
}

@test "make-certificates passes over a missing build, and over the daos_server in PATH" {
	mkdir -p tree/scripts other
	cp "$TOP"/scripts/{make-certificates,lib.sh} tree/scripts
	ln -s "$BUILD_DIR" tree/build
	ln -s /bin/true other/daos_server
	run env BUILD_DIR="$PWD/missing" PATH="$PWD/other:$PATH" tree/scripts/make-certificates --key ec:P-256 ca
	[[ $status == 0 && -z $output ]]
	openssl verify -CAfile ca/daosCA.crt ca/server.crt
}
