#!/usr/bin/env bats
# Bundles without certificates, and what the JSON of bundle install says of a change. The host is a
# directory of the test, which the bundles of a CA have set up for the system lab on port 10002.
load lib
load refusals

setup_file() {
	cd "$BATS_FILE_TMPDIR" || return
	sed "s|/var/lib/daos|$PWD/data|; s|/var/log/daos|$PWD|" "$TOP/packaging/examples/server-template.yml" >template.yml
	"$BIN/daos_server" bundle create ca --key ec:P-256 --servers '127.0.0.[1-3]' --replicas 127.0.0.2 \
		--name lab --port 10002 --template template.yml
}

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	cp -a "$BATS_FILE_TMPDIR"/{ca,template.yml} .
	for role in server admin client; do put $role ca 2>/dev/null; done
}

create() { "$BIN/daos_server" bundle create new --config-only --force --servers '127.0.0.[1-4]' "$@"; }
# put ROLE DIRECTORY OPTION...
put() {
	local -A programs=([server]=daos_server [admin]=dmg [client]=daos_agent)
	"$BIN/${programs[$1]}" bundle install --dir "$PWD/etc" --owner "$(id -un)" "${@:3}" "$2/$1.bundle"
}
# effect ROLE DIRECTORY OPTION...: the response's summary, and each changed key.
effect() {
	put "$@" -j | jq -r '.response | [.changed, .apply, (.files[].changes[] | "\(.key) \(.old) \(.new) \(.apply)")] | join("; ")'
}
state() { find "$@" -printf '%p %m %i %T@\n' | sort; }

@test "a template changes without the CA, and each host keeps what is not given" {
	rm -r ca
	create --template template.yml -j | jq -e '.response | [.name, .port, .replicas, .config_only] == [null, null, null, true]'
	[ "$(cat new/* | grep -c -e '-----BEGIN')" = 0 ]
	[ "$(echo new/*)" = 'new/admin.bundle new/client.bundle new/server.bundle' ]
	[ "$(effect server new --force)" = 'false; none' ]
	[ "$(effect client new --force)" = 'false; none' ]

	echo 'telemetry_port: 9191' >>template.yml
	create --template template.yml | grep -x 'Replicas: as on each host'
	before=$(state etc)
	refuses 'differ' put server new
	[ "$(effect server new --dry-run)" = 'true; reexec; telemetry_port 0 9191 reexec' ]
	[ "$(effect server new --dry-run --force)" = 'true; reexec; telemetry_port 0 9191 reexec' ]
	[ "$(state etc)" = "$before" ]
	before=$(state etc/certs)
	[ "$(effect server new --force)" = 'true; reexec; telemetry_port 0 9191 reexec' ]
	[ "$(effect server new --force)" = 'false; none' ]
	[ "$(state etc/certs)" = "$before" ]
	[ "$(grep -c -x -e 'name: lab' -e 'port: 10002' -e '- 127.0.0.2' etc/daos_server.yml)" = 3 ]

	# Neither the directory's earlier bundles nor a forgotten template change a host.
	create --replicas 127.0.0.3 --name other --port 10003
	create
	[ "$(effect server new --force)" = 'false; none' ]
	# Nor is a server without engines scanned for drives.
	sed -i '/^engines:/,/scm_mount:/d' etc/daos_server.yml
	[ "$(effect server new --force --dry-run)" = 'false; none' ]
}

@test "the lists of replicas and hosts change, and the other settings of dmg and the agent stay" {
	printf '# ours\nfabric_ifaces: [{numa_node: 0, devices: [{iface: lo, domain: lo}]}]\n' >>etc/daos_agent.yml
	mv etc/certs/admin.key etc/certs/alice.key
	sed -i 's/admin.key/alice.key/' etc/daos_control.yml
	create --replicas '127.0.0.[2-4]' --template template.yml
	[ "$(effect client new --force)" = 'true; reload; access_points [127.0.0.2] [127.0.0.2, 127.0.0.3, 127.0.0.4] reload' ]
	grep -x '# ours' etc/daos_agent.yml
	[ "$(effect admin new --force)" = 'true; none; hostlist [127.0.0.[1-3]] [127.0.0.[1-4]] none' ]
	[ "$(effect client new)" = 'false; none' ]
	[ "$(effect admin new)" = 'false; none' ]

	echo 'control_addr: 127.0.0.1' >>etc/daos_server.yml
	create --replicas '127.0.0.[2-4]'
	[[ $(effect server new --force --skip-host-check) == 'true; reexec; mgmt_svc_replicas [127.0.0.2] '* ]]
	create --replicas '127.0.0.[1-3]'
	[[ $(effect server new --force --skip-host-check) == 'true; restart; mgmt_svc_replicas '* ]]

	sed -i 's/^- 127.*/- 127.0.0.1:10005/' etc/daos_control.yml
	refuses 'with --port' put admin new --force
	echo "{hostlist: [a], transport_config: {ca_cert: $PWD/ca/daosCA.crt, cert: $PWD/ca/admin.crt, key: $PWD/ca/admin.key}}" >etc/daos_control.yml
	refuses 'without braces' put admin new --force
}

@test "the JSON names the least that applies a change" {
	with() {
		sed "$1" template.yml >changed.yml
		create --template changed.yml >/dev/null 2>&1
		effect server new --force --dry-run --skip-host-check
	}
	[ "$(with 's/^- targets.*/&\n  crt_timeout: 5/')" = 'true; restart_engines; engines[0].crt_timeout 0 5 restart_engines' ]
	[ "$(with '1i allow_thp: true')" = 'true; restart; allow_thp false true restart' ]
	[ "$(with 's/targets: 2/targets: 3/')" = 'true; format; engines[0].targets 2 3 format' ]
	[ "$(with '1i # a note')" = 'true; none' ]
	put server new --force -j | jq -e '[.response.files[] | [.action, .changed, .text_only]] == [["saved", false, false], ["replaced", true, true]]'

	"$BIN/daos_server" cert renew --days 2000 ca
	"$BIN/daos_server" bundle create ca --force
	[ "$(effect server ca --force --keep-config)" = 'true; reload' ]
	[ "$(effect admin ca --force --keep-config)" = 'true; none' ]
	rm etc/daos_agent.yml
	put client ca --dry-run -j | jq -e '.response.had_settings == false'
	[ "$(effect client ca --force)" = 'true; restart' ]
	put client ca -j | jq -e '.response.had_settings'
}

@test "an outdated bundle of the CA renews the certificates, and brings no setting back" {
	create --replicas '127.0.0.[2-4]' --template template.yml
	for role in server admin client; do put $role new --force; done
	"$BIN/daos_server" cert renew --days 2000 ca
	"$BIN/daos_server" bundle create ca --force
	before=$(state etc/*.yml)
	for role in server admin client; do
		refuses 'may be outdated' put $role ca --force
		put $role ca --force --keep-config
	done
	cmp ca/server.crt etc/certs/server.crt
	[ "$(state etc/*.yml)" = "$before" ]

	# A new comment keeps the mark, and a bundle with the present settings removes it.
	echo '# a note' >>template.yml
	create --template template.yml
	put server new --force
	refuses 'may be outdated' put server ca --force
	cp etc/daos_server.yml copy.yml
	"$BIN/daos_server" bundle create ca --force --servers '127.0.0.[1-4]' --replicas '127.0.0.[2-4]' --template copy.yml
	put server ca --force
	[ "$(grep -c -e --config-only etc/daos_server.yml)" = 0 ]
	sed -i '/--config-only/d' etc/daos_control.yml
	echo '- other' >>etc/daos_control.yml
	put admin ca --force
}

@test "a directory holds bundles of one kind" {
	create
	before=$(state ca new)
	refuses 'another directory' "$BIN/daos_server" bundle create ca --config-only --force --servers a
	refuses 'give --config-only' "$BIN/daos_server" bundle create new --servers a
	refuses 'give --force' "$BIN/daos_server" bundle create new --config-only --servers a
	refuses 'needs --servers' "$BIN/daos_server" bundle create new --config-only
	refuses 'leave out --key' create --days 3
	[ "$(state ca new)" = "$before" ]
	cp ca/admin.bundle new
	refuses 'another directory' create
}

@test "a host needs its certificates, and a file for what it is to keep" {
	create --template template.yml
	refuses 'does not apply' put server new --force --keep-config
	echo 'no_such_key: 1' >>etc/daos_server.yml
	refuses 'no_such_key' put server new --force
	rm etc/daos_{server,agent}.yml
	refuses '--name, --port and --replicas' put server new --force
	refuses '--name, --port and --replicas' put client new --force
	create --template template.yml --name lab --port 10002 --replicas 127.0.0.2
	put server new
	put client new

	echo 'transport_config: {allow_insecure: true}' >etc/daos_control.yml
	refuses 'allow_insecure' put admin new --force
	rm etc/certs/agent.key
	refuses 'agent.key' put client new --force
	rm -r etc
	for role in server admin client; do refuses "Update the CA's bundles\" in docs/configure.md, and first install $role.bundle" put $role new --force; done
	[ ! -e etc ]
}

@test "a server's bundle carries the result of daos_qualify without certificates too" {
	install -m 0644 "$TOP/tests/stored/qualification-1.json" result.json
	echo "engine_qualification: $PWD/result.json" >>template.yml
	create --template template.yml
	[[ $(effect server new --force) == 'true; restart_engines; engine_qualification null '* ]]
	cmp result.json etc/engine_qualification.json
}

@test "a stored bundle of version 3 is installed, and a damaged one is not" {
	mkdir stored
	with() { jq "$1" "$TOP/tests/stored/client-3.bundle" >stored/client.bundle && put client stored --force; }
	refuses 'checksum' with '.keeps = []'
	refuses 'unknown setting' with '.keeps += [1]'
	refuses 'which settings' with 'del(.keeps)'
	refuses 'unknown file' with '.files["certs/agent.key"] = "x"'
	refuses 'file is missing' with '.files = {}'
	with .
	[ "$(grep -c -x -e 'name: "lab"' -e 'port: 10002' -e '- node[1-3]' etc/daos_agent.yml)" = 5 ]
}
