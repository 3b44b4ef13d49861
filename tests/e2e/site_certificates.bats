#!/usr/bin/env bats
# Certificates as a site's own CA issues them, and the site's crypto policy.
load lib

BOTH=extendedKeyUsage=serverAuth,clientAuth
CA=basicConstraints=critical,CA:TRUE

setup_file() { openssl genrsa -traditional -out "$BATS_FILE_TMPDIR/rsa.key" 2048; }
setup() {
	new_host
	cd "$H/certs" || return
	cp daosCA.crt root.crt
	cp private/daosCA.key root.key
}
teardown() { end_host; }

# issue NAME ISSUER SUBJECT EXTENSION...: makes NAME.crt, and NAME.key if there is none.
issue() {
	local dates
	mapfile -t dates < <(validity "${DAYS:-9}")
	[ -e "$1.key" ] || openssl ecparam -genkey -name prime256v1 -out "$1.key"
	chmod 0400 "$1.key"
	openssl req -new -key "$1.key" -subj "$3" ${REQUEST:+-config "$REQUEST"} |
		openssl x509 -req -CA "$2.crt" -CAkey "$2.key" "${dates[@]}" -out "$1.crt" \
			-extfile <(printf '%s\n' "${@:4}") 2>/dev/null
}
# replace FILE COMMAND...: the command's output becomes the file.
replace() {
	"${@:2}" >new
	chmod 0400 new
	mv -f new "$1"
}
use_rsa() { replace "$1.key" cat "$BATS_FILE_TMPDIR/rsa.key"; }
says() {
	local text
	for text; do
		[[ $output == *"$text"* ]] || { echo "missing \"$text\" in: $output"; return 1; }
	done
}
check() { daos_server config check -o "$H/conf/server.yml" "$@"; }
refused() {
	run check
	[ "$status" = 1 ]
	says "$@"
}
works() {
	start_server
	dmg system leader-query
	stop_server
}
# handshake NAME OPTION...: under TLS 1.2 a refused client certificate fails the handshake itself.
handshake() { openssl s_client -connect "127.0.0.1:$PORT" -alpn h2 -tls1_2 -cert "$1.crt" -key "$1.key" "${@:2}" </dev/null; }
policy() { printf '%s\n' 'openssl_conf=a' '[a]' 'ssl_conf=b' '[b]' 'system_default=c' '[c]' "$@" >"$H/policy.cnf"; }

@test "certificates signed with any SHA-2 or SHA-3 digest, or with PSS, are accepted" {
	openssl req -x509 -key "$BATS_FILE_TMPDIR/rsa.key" -subj /CN=root -days 9 -addext $CA -out root.crt
	replace daosCA.crt cat root.crt
	for how in -sha224 -sha384 -sha512 -sha3-224 -sha3-256 -sha3-384 -sha3-512 "-sha512-256 -sigopt rsa_padding_mode:pss"; do
		for role in server admin; do
			openssl req -new -key $role.key -subj /CN=$role -out request
			# shellcheck disable=SC2086
			replace $role.crt openssl x509 -req -in request -CA root.crt -CAkey "$BATS_FILE_TMPDIR/rsa.key" -days 9 $how
		done
		works
	done
}

@test "an intermediate CA is trusted without its root, and its sister CA is not" {
	issue issuing root /CN=issuing $CA
	issue sister root /CN=sister $CA
	issue server issuing /CN=server $BOTH
	issue admin issuing /CN=admin $BOTH
	issue stranger sister /CN=admin $BOTH
	issue web issuing /CN=admin extendedKeyUsage=serverAuth
	issue child admin /CN=admin $BOTH
	cp issuing.crt daosCA.crt
	cat issuing.crt root.crt >>server.crt
	cat sister.crt root.crt >sister.chain
	start_server
	dmg system leader-query
	handshake admin
	run handshake stranger -cert_chain sister.chain
	says "alert unknown ca"
	run handshake web
	says "alert unsupported certificate"
	run handshake child -cert_chain admin.crt
	[ "$status" = 1 ]
}

@test "subjects and extensions of company CAs work" {
	printf '%s\n' '[req]' distinguished_name=dn string_mask=MASK:0x800 '[dn]' >bmp.cnf
	issue server root /DC=org/CN=Users/CN=server extendedKeyUsage=anyExtendedKeyUsage subjectAltName=DNS:other.example
	REQUEST=bmp.cnf issue admin root /CN=Users/CN=admin extendedKeyUsage=anyExtendedKeyUsage
	works
	for name in server admin; do
		use_rsa $name
		issue $name root /CN=$name keyUsage=critical,keyEncipherment nsCertType=server
	done
	works
}

@test "a CA bundle may hold two CAs of one name and a damaged entry; a chain may be reversed" {
	openssl req -new -x509 -key agent.key -subj "/O=DAOS/CN=DAOS CA" -out second.crt
	cp agent.key second.key
	issue issuing root /CN=issuing $CA authorityKeyIdentifier=none
	issue server issuing /CN=server $BOTH
	issue admin second /CN=admin authorityKeyIdentifier=none
	replace server.crt cat issuing.crt server.crt
	{ head -n 3 root.crt; printf %s "$(cat second.crt)"; cat root.crt; } >daosCA.crt
	works
	run check
	says "skipping a certificate" "block 1 is truncated"
}

@test "files may be DER, indented, annotated or symbolic links" {
	replace server.crt openssl x509 -in server.crt -outform DER
	replace server.key openssl pkey -in server.key -outform DER
	replace admin.crt openssl x509 -in admin.crt -text
	replace admin.crt sed G admin.crt
	replace admin.key sed 's/^/    /' admin.key
	replace root.crt sed '1s/^/\xef\xbb\xbf/; s/$/\r/' root.crt
	ln -sf root.crt daosCA.crt
	works
}

@test "joined files may have byte order marks and no last newline, and text may follow a marker" {
	openssl req -new -x509 -key agent.key -subj /CN=other -out other.crt
	printf '\xef\xbb\xbf%s' "$(<other.crt)" "$(<root.crt)" >daosCA.crt
	replace server.crt sed '/END/s/$/ # the server/' server.crt
	works
}

@test "a file that cannot be used is named with the cause" {
	use_rsa rsa
	replace server.key openssl pkey -in admin.key -aes128 -passout pass:secret
	replace server.crt openssl req -new -key admin.key -subj /CN=server
	replace daosCA.crt openssl crl2pkcs7 -nocrl -certfile root.crt
	refused "server.key is not usable: the key is encrypted" "CERTIFICATE REQUEST" "PKCS#7"
	replace server.key openssl rsa -in rsa.key -traditional -aes128 -passout pass:secret
	replace server.crt openssl pkcs12 -export -in admin.crt -inkey admin.key -passout pass:secret
	replace daosCA.crt sed 's/^/# /' root.crt
	refused "the key is encrypted" "PKCS#12" "daosCA.crt is not usable: it holds no certificate"
	ln -sf gone server.key
	replace server.crt sed 3d admin.crt
	replace daosCA.crt true
	refused "symbolic link to a missing file" "block 1 is damaged" "it is empty"
	replace server.key iconv -t UTF-16LE admin.key
	replace server.crt iconv -t UTF-16 admin.crt
	replace daosCA.crt iconv -t UTF-32 root.crt
	refused "without a byte order mark" "the text is UTF-16" "the text is UTF-32"
}

@test "a missing extended key usage is refused on loading" {
	issue server root /CN=server extendedKeyUsage=serverAuth
	refused "server.crt" "lacks clientAuth"
	run_server
	says "server.crt" "lacks clientAuth"
	issue admin root /CN=admin extendedKeyUsage=serverAuth
	run dmg system query
	says "admin.crt" "lacks clientAuth"
}

@test "config check reports all certificate problems; missing files are errors with --with-hardware" {
	rm -r clients
	run check
	[ "$status" = 0 ]
	says "notice: transport_config.client_cert_dir" "not all certificate files"
	DAYS=-1 issue server root /CN=host1 $BOTH
	replace server.key cat admin.key
	chmod 0600 server.key
	run check --with-hardware
	[ "$status" = 1 ]
	says "error: transport_config.client_cert_dir" "has expired" "mode is 0600" "another certificate" '"host1"'
}

@test "make-certificates refuses to keep expired certificates, or those of a former CA" {
	DAYS=-1 issue admin root /CN=admin $BOTH
	run "$TOP/scripts/make-certificates" --key ec:P-256 .
	[ "$status" = 1 ]
	says "admin.crt has expired"
	rm -f admin.*
	"$TOP/scripts/make-certificates" --key ec:P-256 .
	rm daosCA.crt
	run "$TOP/scripts/make-certificates" --key ec:P-256 .
	says "daosCA.crt is missing"
	cmp root.key private/daosCA.key
}

@test "static RSA is offered unless the crypto policy or the configuration forbids it" {
	use_rsa server
	issue server root /CN=server $BOTH
	start_server
	handshake admin -cipher AES256-GCM-SHA384
	stop_server
	for rule in MinProtocol=TLSv1.3 'CipherString=DEFAULT:!kRSA' ''; do
		policy "${rule:-MinProtocol=TLSv1.2}"
		[ -n "$rule" ] || config_set '/^transport_config/a\  disable_static_rsa: true'
		OPENSSL_CONF=$H/policy.cnf start_server
		run handshake admin -cipher AES256-GCM-SHA384
		says alert
		[ -z "$rule" ] || grep 'cannot connect' "$H/log/server.out"
		dmg system leader-query
		stop_server
	done
}

@test "dmg follows the crypto policy" {
	start_server
	policy CipherString=DEFAULT@SECLEVEL=4
	OPENSSL_CONF=$H/policy.cnf run dmg system leader-query
	says admin.crt "too weak"
	policy MaxProtocol=TLSv1.2 CipherString=AES128-SHA
	OPENSSL_CONF=$H/policy.cnf run dmg system leader-query
	says "allows no cipher"
}
