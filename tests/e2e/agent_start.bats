#!/usr/bin/env bats
# What daos_agent refuses or warns of at its start, that config check agrees, and signals during a start.
load lib

setup() {
	H=
	make_certs
	cp -rp "$BATS_FILE_TMPDIR/certs/." "$BATS_TEST_TMPDIR"
	cd "$BATS_TEST_TMPDIR" || return
	export OPENSSL_CONF=/dev/null
	use_files daosCA.crt agent
}
teardown() { end_host; }

use_files() { echo "transport_config: {ca_cert: $PWD/$1, cert: $PWD/$2.crt, key: $PWD/$2.key}" >agent.yml; }
# issue NAME CN DAYS GENPKEY_OPTION...
issue() {
	openssl genpkey -quiet "${@:4}" -out "$1.key"
	openssl pkey -in "$1.key" -pubout -out "$1.pub"
	openssl req -new -subj "/CN=$2" -key private/daosCA.key | # not every key can sign a request
		openssl x509 -req -CA daosCA.crt -CAkey private/daosCA.key -days "$3" -force_pubkey "$1.pub" -out "$1.crt"
	chmod 0400 "$1.key"
}
configure_openssl() {
	export OPENSSL_CONF=$PWD/openssl.cnf
	printf '%s\n' openssl_conf=a '[a]' "$@" >openssl.cnf
}
# both_say STATUS TEXT: without a socket directory, a start that accepts the files ends too.
both_say() {
	run daos_agent config check -o agent.yml
	[ "$status" = "$1" ]
	[[ $output == *"$2"* ]]
	run daos_agent -o agent.yml -s none
	[[ $output == *"$2"* ]]
	[ "$1" = "$([[ $output == *"socket directory"* ]] && echo 0 || echo 1)" ]
}
start_agent() {
	daos_agent -o agent.yml -s . >out 2>&1 3>&- &
	export EXTRA_PIDS=$!
}

@test "files that no server would accept stop the start" {
	use_files daosCA.crt admin
	both_say 1 'is "admin", an agent needs "agent"'
	use_files agent.crt agent
	both_say 1 "holds no CA certificate"
	use_files private agent
	both_say 1 "name the file itself"
	issue odd agent 90 -algorithm EC -pkeyopt ec_paramgen_curve:secp256k1
	use_files daosCA.crt odd
	both_say 1 "cannot use the curve of the key in $PWD/odd.key (secp256k1)"
	issue exchange agent 90 -algorithm X25519
	use_files daosCA.crt exchange
	both_say 1 "exchange.crt is not usable"
}

@test "a crypto policy that the agent cannot meet stops the start" {
	for module in ssl_conf ssl_conf.site; do
		configure_openssl $module=b '[b]' system_default=c '[c]' CipherString=DEFAULT@SECLEVEL=4
		both_say 1 "too weak"
	done
	configure_openssl ssl_conf=b '[b]' system_default=c '[c]' MaxProtocol=TLSv1.2 CipherString=AES128-SHA
	both_say 1 "allows no cipher"
	configure_openssl providers=b '[b]' base=c '[c]' activate=1
	both_say 1 "TLS cannot be set up"
	configure_openssl random=b '[b]' random=none
	both_say 1 "TLS cannot be set up"
}

@test "a configuration that OpenSSL ignores is reported" {
	configure_openssl '[broken'
	both_say 0 "openssl.cnf has an error in line 3"
	rm openssl.cnf
	both_say 0 "openssl.cnf cannot be read"
	configure_openssl
	run daos_agent config check -o agent.yml
	[ "$output" = "agent.yml: no problems found" ]
}

@test "a reload warns of a near expiry like a start, and refuses another role" {
	issue soon agent 3 -algorithm EC -pkeyopt ec_paramgen_curve:P-256
	start_agent
	wait_until 20 grep -q 'listening on' out
	mv -f soon.crt agent.crt
	mv -f soon.key agent.key
	kill -HUP "$EXTRA_PIDS"
	wait_until 20 grep -q 'agent.crt expires within' out
	both_say 0 "agent.crt expires within"
	mv -f admin.crt agent.crt
	mv -f admin.key agent.key
	kill -HUP "$EXTRA_PIDS"
	wait_until 20 grep -q 'previous certificates stay in use.*an agent needs' out
}

# signal_during_read FIFO FILE SIGNAL...: the open returns once the program reads its configuration.
signal_during_read() {
	local signal
	{
		for signal in "${@:3}"; do kill -"$signal" "$EXTRA_PIDS"; done
		cat "$2"
	} >"$1"
}

@test "HUP, USR1 and USR2 wait for an agent that is starting" {
	mv agent.yml text.yml
	mkfifo agent.yml
	start_agent
	signal_during_read agent.yml text.yml HUP USR1 USR2
	for text in 'reloaded the certificates' 'flushing open pool handles' 'refreshing caches'; do
		wait_until 20 grep -q "$text" out
	done
}

@test "HUP waits for a server that is starting" {
	new_host
	mkfifo server.yml
	daos_server start -o server.yml >out 2>&1 3>&- &
	export EXTRA_PIDS=$!
	signal_during_read server.yml "$H/conf/server.yml" HUP
	wait_until 20 grep -q 'certificates reloaded' out
}

@test "the service manager hears from a ready agent again and again" {
	NOTIFY_SOCKET=$PWD/notify WATCHDOG_USEC=300000 python3 - <<'END'
import os, socket, subprocess
manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
manager.bind(os.environ["NOTIFY_SOCKET"])
manager.settimeout(20)
agent = subprocess.Popen("WATCHDOG_PID=$$ exec daos_agent -o agent.yml -s .", shell=True)
try:
    assert [manager.recv(1000) for _ in range(4)] == [b"READY=1"] + 3 * [b"WATCHDOG=1"]
finally:
    agent.kill()
END
}

@test "a start without TLS is logged" {
	run daos_agent -i -o agent.yml -s none
	[[ $output == *"TLS is off"* ]]
}
