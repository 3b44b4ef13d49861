#!/usr/bin/env bats
# bundle create and bundle install, in directories of the test. tests/docs runs them on three hosts.
bats_require_minimum_version 1.5.0
load lib
load refusals

TEMPLATE=$TOP/packaging/examples/server-template.yml

setup_file() {
	sed "s|/var/lib/daos|$BATS_FILE_TMPDIR/data|; s|/var/log/daos|$BATS_FILE_TMPDIR|" "$TEMPLATE" >"$BATS_FILE_TMPDIR/template.yml"
	"$BIN/daos_server" bundle create "$BATS_FILE_TMPDIR/ca" --key ec:P-256 --servers 127.0.0.1 --template "$BATS_FILE_TMPDIR/template.yml"
}

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	cp -a "$BATS_FILE_TMPDIR"/{ca,template.yml} .
	ETC=$PWD/etc
}

create() { "$BIN/daos_server" bundle create --key ec:P-256 "$@"; }
# put PROGRAM ARGUMENT...
put() { "$BIN/$1" bundle install --dir "$ETC" --owner "$(id -un)" "${@:2}"; }
state() { find "$1" -type f -printf '%p %m %i %T@\n' | sort; }

@test "bundles are private, and each has only the key of its role" {
	[ "$(stat -c %a ca/{server,admin,client}.bundle | xargs)" = "600 600 600" ]
	for pair in server:server admin:admin client:agent; do
		[ "$(grep -o 'BEGIN PRIVATE KEY' "ca/${pair%:*}.bundle" | wc -l)" = 1 ]
		jq -j ".files[\"certs/${pair#*:}.key\"]" "ca/${pair%:*}.bundle" | cmp - "ca/${pair#*:}.key"
	done
	cat ca/private/daosCA.key >>ca/daosCA.crt
	refuses 'also holds a private key' create ca --force
}

@test "create checks its arguments first, and replaces bundles only when asked" {
	refuses 'list is empty' create new --servers ''
	refuses 'with --port' create new --servers a:10002
	refuses 'odd number' create new --servers 'a[1-4]' --replicas 'a[1-2]'
	refuses 'b is not in --servers' create new --servers a --replicas b
	refuses 'missing.yml' create new --servers a --template missing.yml
	refuses 'port' create new --servers a --port 70000
	sed 's/targets: 2/targets: -1/' template.yml >bad.yml
	refuses 'target' create new --servers a --template bad.yml
	sed '1i control_addr: 127.0.0.1' template.yml >bad.yml
	refuses 'same control_addr' create new --servers a,b --template bad.yml
	sed '1i fault_path: /rack0/a' template.yml >bad.yml
	refuses 'same fault_path' create new --servers a,b --template bad.yml
	refuses 'creates no CA' create new --servers a --force
	refuses 'give --servers' create new
	[ ! -e new ]

	run create ca --servers 127.0.0.1 --template template.yml
	[[ $status = 0 && $output == *"kept ca/server.bundle"* && $output != *created* ]]
	refuses 'give --force' create ca --servers 'n[001-100]' --replicas 'n[001-003]' --name lab --port 10002
	cmp ca/admin.bundle "$BATS_FILE_TMPDIR/ca/admin.bundle"
	create ca --servers 'n[001-100]' --replicas 'n[001-003]' --name lab --port 10002 --force
	put dmg ca/admin.bundle
	put daos_agent ca/client.bundle
	grep -Fx -- "- 'n[001-100]'" etc/daos_control.yml
	[ "$(grep -c -e "^- 'n00[1-3]'" -e '^port: 10002' -e '^name: "lab"' etc/daos_agent.yml)" = 5 ]
}

@test "install sets modes whatever the umask, can be repeated, and overwrites nothing unasked" {
	run put daos_server --dry-run ca/server.bundle
	[[ $status = 0 && $output == *"would be created $ETC/daos_server.yml"* && ! -e etc ]]
	(umask 077 && put daos_server - <ca/server.bundle)
	[ "$(stat -c %a etc/{,certs,certs/clients,certs/server.key,certs/server.crt,daos_server.yml} | xargs)" = "755 755 755 400 644 644" ]
	"$BIN/daos_server" config check --with-hardware -o etc/daos_server.yml
	before=$(state etc)
	put daos_server -j ca/server.bundle | jq -e '.response.files | length == 5 and all(.action == "kept")'
	[ "$(state etc)" = "$before" ]
	chmod 644 etc/certs/server.key
	put daos_server ca/server.bundle | grep -x "corrected $ETC/certs/server.key"
	[ "$(stat -c %a etc/certs/server.key)" = 400 ]

	echo 'telemetry_port: 9191' >>etc/daos_server.yml
	rm etc/certs/server.crt
	refuses "$ETC/daos_server.yml" put daos_server ca/server.bundle
	[ ! -e etc/certs/server.crt ]
	put daos_server --keep-config ca/server.bundle
	put daos_server --force ca/server.bundle
	grep telemetry_port etc/daos_server.yml.old-1

	create other --servers 127.0.0.1
	before=$(state etc)
	refuses 'another system' put dmg other/admin.bundle
	[ "$(state etc)" = "$before" ]
}

@test "install takes a relative directory" {
	put dmg --dir etc ca/admin.bundle
	grep -F "$PWD/etc/certs/admin.key" etc/daos_control.yml
}

@test "without a template, a host's own engines are kept" {
	create ca --servers 127.0.0.1 --name lab --force
	refuses 'add --skip-prep' put daos_server --dry-run ca/server.bundle
	mkdir etc
	sed 's/targets: 2/targets: 3/' template.yml >etc/daos_server.yml
	refuses 'differ' put daos_server ca/server.bundle
	put daos_server --force ca/server.bundle
	[ "$(grep -c -e 'targets: 3' -e '^name: lab' -e 'fabric_iface: lo' etc/daos_server.yml)" = 3 ]
	echo '# a note' >>etc/daos_server.yml
	put daos_server ca/server.bundle | grep -x "kept $ETC/daos_server.yml"
}

# commits: the entries of DAOS_DTX_BATCHED_ULT_MAX that a host gets from template.yml.
commits() {
	create ca --servers 127.0.0.1 --template template.yml --force >/dev/null
	put daos_server --force --skip-host-check ca/server.bundle >/dev/null
	grep -v '^ *#' etc/daos_server.yml | grep -o 'DAOS_DTX_BATCHED_ULT_MAX[=0-9]*' | xargs
}

@test "a bundle leaves the commits to the server, unless the template decides on them" {
	sed -i 's/class: dir/class: ram/; s/^- targets.*/&\n  env_vars: [OTHER=1]/' template.yml
	[ "$(commits)" = '' ]
	grep -xF '  env_vars: [OTHER=1]' etc/daos_server.yml
	sed -i 's/OTHER=1/DAOS_DTX_BATCHED_ULT_MAX=32/' template.yml
	[ "$(commits)" = DAOS_DTX_BATCHED_ULT_MAX=32 ]
}

@test "a wrong or damaged bundle, or a host that does not fit, installs nothing" {
	refuses 'which dmg installs' put daos_server ca/admin.bundle
	refuses 'which daos_server installs' put daos_agent ca/server.bundle
	refuses 'No such file' put dmg missing
	refuses 'directory' put dmg ca
	refuses 'too large' put dmg - </dev/zero
	refuses 'it is empty' put dmg - </dev/null
	refuses 'cut short' put dmg <(head -c 900 ca/admin.bundle)
	refuses 'not JSON' put dmg ca/admin.key
	refuses 'the text is UTF-16' put dmg <(iconv -t UTF-16 ca/admin.bundle)
	refuses 'checksum' put dmg <(sed 's/10001/10002/' ca/admin.bundle)
	refuses 'unknown file' put dmg <(jq '.files["../other"] = "x"' ca/admin.bundle)
	refuses 'file is missing' put dmg <(jq '.files["certs/admin.key"] = 1' ca/admin.bundle)
	refuses 'role is unknown' put dmg <(jq '.role = "root"' ca/admin.bundle)
	refuses 'later release' put dmg <(jq '.daos_bundle = 2' ca/admin.bundle)
	refuses 'no user' put dmg --owner no-such-user ca/admin.bundle
	refuses 'only letters' put dmg --dir 'etc #' ca/admin.bundle
	refuses 'is empty' put dmg --dir '' ca/admin.bundle
	refuses 'has a template' put daos_server --scm-only ca/server.bundle

	sed -i '1i fabric_iface: missing0' template.yml
	create ca --servers 127.0.0.1 --template template.yml --force
	refuses 'missing0' put daos_server ca/server.bundle
	[ ! -e etc ]
	mkdir -p etc/daos_control.yml
	refuses 'move it away' put dmg --force ca/admin.bundle
	[ ! -e etc/certs ]
}

@test "a bundle may have a byte order mark and other line ends" {
	sed '1s/^/\xef\xbb\xbf/; s/$/\r/' ca/admin.bundle | put dmg -
	cmp ca/admin.crt "$ETC/certs/admin.crt"
}

@test "a bundle of version 1 is read, and its certificates are checked" {
	refuses 'certs/daosCA.crt is not usable' put dmg "$TOP/tests/stored/admin-1.bundle"
	[ ! -e etc ]
}

@test "bundles and records of revocations in stored formats are read" {
	refuses 'certs/daosCA.crt is not usable' put daos_server "$TOP/tests/stored/server-1.bundle"
	jq 'del(.servers)' ca/server.bundle | put daos_server -
	cp "$TOP/tests/stored/server-1.bundle" ca/server.bundle
	cp "$TOP/tests/stored/revoked-1" ca/revoked_certificates
	create ca --force --servers 'node[1-3]' -j | jq -e '.response | .name == "lab" and .replicas == "node2"'
	echo damaged >ca/revoked_certificates
	refuses 'revoked_certificates: it is damaged' create ca --force
}

@test "the server's bundle carries the result of daos_qualify, also through a renewal" {
	[ "$(jq .daos_bundle ca/server.bundle)" = 1 ]
	echo "engine_qualification: $PWD/result.json" >>template.yml
	refuses 'result.json: it cannot be read' create ca --force --servers 127.0.0.1 --template template.yml
	sed 's/remains/corrected/' "$TOP/tests/stored/qualification-1.json" | install -m 0644 /dev/stdin result.json
	refuses 'checksum is wrong' create ca --force --servers 127.0.0.1 --template template.yml
	cp "$TOP/tests/stored/qualification-1.json" result.json
	create ca --force --servers 127.0.0.1 --template template.yml
	rm result.json
	create ca --force
	[ "$(jq .daos_bundle ca/{server,admin,client}.bundle | xargs)" = '2 1 1' ]

	refuses 'a file is missing' put daos_server <(jq 'del(.files["engine_qualification.json"])' ca/server.bundle)
	refuses 'later release' put daos_server <(jq '.daos_bundle = 4' ca/server.bundle)
	refuses 'certs/daosCA.crt is not usable' put daos_server "$TOP/tests/stored/server-2.bundle"
	put daos_server ca/server.bundle
	cmp etc/engine_qualification.json "$TOP/tests/stored/qualification-1.json"
	[ "$(stat -c %a etc/engine_qualification.json)" = 644 ]
	grep -x "engine_qualification: $ETC/engine_qualification.json" etc/daos_server.yml
}

@test "create takes host names as people paste them, and names a wrong one" {
	servers() { create ca --force -j --replicas a --servers "$1" | jq -r .response.servers; }
	for text in $'a\nb\nc\n' $'\xef\xbb\xbfa\r\nb\r\n\r\nc\r\n' 'a;b; c;' $'# servers\n a, # first\n\tb,c,a' $'a\xc2\xa0b c'; do
		[ "$(servers "$text")" = a,b,c ]
	done
	[ "$(servers 'a n[1, 2]')" = 'a,n[1-2]' ]
	[ "$(servers 'a rack[1-2]n[1-2]')" = 'a,rack[1-2]n1,rack[1-2]n2' ]
	refuses '"root@b" is no host name' create new --servers a,root@b
	refuses '"b:10002"' create new --servers a,b:10002
	refuses 'unbalanced' create new --servers 'a[1-2]b[1'
	refuses 'is UTF-16LE' create new --servers $'\xff\xfea'
	refuses 'list is empty' create new --servers '# none'
}

@test "bundles that are created again belong to the same system" {
	create new --servers node2 --name lab --port 10002 --template template.yml | grep -x 'Replicas: node2'
	create new --servers 'node[1-3]' --template template.yml --force -j |
		jq -e '.response | [.name, .port, .servers, .replicas] == ["lab", 10002, "node[1-3]", "node2"]'
	refuses 'replica node2 of the existing bundles' create new --servers node4 --force
	refuses 'need --servers' create new --force --name other

	configs() { jq -r '.servers, (.files | to_entries[] | select(.key | endswith(".yml")).value)' new/*.bundle; }
	before=$(configs)
	"$BIN/daos_server" cert renew new
	create new --force | grep -x 'replaced new/server.bundle'
	[ "$(configs)" = "$before" ]
}

@test "create names each key of the template that it overrides, and no change of placeholders" {
	run -0 create plain --servers 'node[1-6]' --template template.yml
	[[ $output != *ignored* ]]
	printf '%s\n' 'name: lab' 'port: 10002' 'mgmt_svc_replicas: [node6, node2, "node4:10002"]' 'transport_config: {key: /own.key}' >>template.yml
	run -0 create new --servers 'node[1-6]' --template template.yml --name other --port 10003
	[ "$(grep -o '[a-z_.]* of template.yml is ignored' <<<"$output" | cut -d ' ' -f 1 | xargs)" = 'name port mgmt_svc_replicas transport_config.key' ]
	run -0 create same --servers 'node[1-6]' --template template.yml --replicas 'node[2,4,6]'
	[ "$(grep -c ignored <<<"$output")" = 1 ]

	run -0 "$BIN/daos_server" bundle create settings --config-only --servers 'node[2-6]' --template template.yml
	[[ $output == *'mgmt_svc_replicas of template.yml is ignored'*--replicas* ]]
	run -0 "$BIN/daos_server" bundle create settings --config-only --force --servers 'node[1-6]' --template template.yml
	[[ $output != *changes*mgmt_svc_replicas* && $output != *access_points* ]]
}

@test "a new setting is applied by a reexec, and new certificates by a reload" {
	create own --servers 127.0.0.1 --template template.yml
	put daos_server own/server.bundle
	"$BIN/daos_server" cert renew --days 2000 own
	create own --force
	put daos_server --force own/server.bundle 2>&1 | grep 'systemctl reload daos_server'
	echo 'telemetry_port: 9191' | cat template.yml - >changed.yml
	create own --force --servers 127.0.0.1 --template changed.yml
	put daos_server --force own/server.bundle 2>&1 | grep 'apply the new files: daos_server reexec'
}

@test "only --replace-ca changes the CAs of a host, and replaced files are saved" {
	put daos_server ca/server.bundle
	"$BIN/daos_server" cert renew --days 2000 ca
	create ca --force
	put daos_server --force --keep-config ca/server.bundle | grep -x "replaced $ETC/certs/daosCA.crt"

	create other --servers 127.0.0.1 --template template.yml
	cp -a ca both
	cat other/daosCA.crt >>both/daosCA.crt
	create both --force
	before=$(state etc)
	refuses 'another CA' put daos_server --force --keep-config other/server.bundle
	refuses 'another CA' put daos_server --force both/server.bundle
	refuses 'another CA' put daos_agent --force other/client.bundle
	[ "$(state etc)" = "$before" ]
	put daos_server --force --replace-ca other/server.bundle 2>&1 | grep 'needs a restart: it refuses a reload'
	cmp other/server.key etc/certs/server.key
	cmp ca/server.key etc/certs/server.key.old-1
	cmp ca/daosCA.crt etc/certs/daosCA.crt.old-2
	[ "$(stat -c %a etc/certs/server.key.old-1)" = 400 ]

	echo damaged >etc/certs/daosCA.crt
	put daos_server --force other/server.bundle
}

@test "a configuration that stays must use TLS, and is told of other certificates" {
	mkdir etc
	sed '1i transport_config: {allow_insecure: true}' template.yml | sed '1i fabric_iface: lo\nmgmt_svc_replicas: [127.0.0.1]' >etc/daos_server.yml
	echo 'transport_config: {allow_insecure: true}' | tee etc/daos_agent.yml >etc/daos_control.yml
	refuses 'TLS would stay off' put daos_server --keep-config ca/server.bundle
	refuses 'TLS would stay off' put daos_agent --keep-config --force ca/client.bundle
	refuses 'TLS would stay off' put dmg --keep-config ca/admin.bundle
	[ ! -e etc/certs ]
	echo 'hostlist: [a]' >etc/daos_control.yml
	put dmg --keep-config ca/admin.bundle 2>&1 | grep "does not use the installed $ETC/certs/admin.key"
}

@test "install opens the directories of certificates to the service's user" {
	[ "$(id -u)" = 0 ] || skip "needs root"
	put daos_server --owner nobody ca/server.bundle
	chmod 0700 etc/certs etc/certs/clients
	put daos_server --owner nobody ca/server.bundle | grep -x "corrected $ETC/certs/clients"
	[ "$(stat -c %a etc/certs etc/certs/clients | xargs)" = "755 755" ]
	chmod 0600 etc/daos_server.yml
	refuses 'chmod a+r ' put daos_server --owner nobody --keep-config ca/server.bundle
	chmod 0700 etc
	refuses "chmod a+rx $ETC" put daos_server --owner nobody ca/server.bundle
}

# on_host1 HOSTS_FILE COMMAND...: in a network of its own, where eth0 has the address 192.0.2.1.
on_host1() {
	printf '%b' "$1" >hosts
	# shellcheck disable=SC2016
	unshare --net --mount sh -ec 'mount --bind hosts /etc/hosts; mount -t sysfs sysfs /sys
		ip link add eth0 type veth peer name eth1; ip address add 192.0.2.1/24 dev eth0
		for link in lo eth0 eth1; do ip link set $link up; done; exec "$@"' - "${@:2}"
}

@test "a server among several gets no loopback address" {
	on_host1 '' true || skip "needs namespaces"
	install=("$BIN/daos_server" bundle install --dir "$ETC" --owner root --force)
	create new --servers 'host[1-2]' --template template.yml
	refuses 'loopback address' on_host1 '127.0.1.1 host1\n192.0.2.2 host2\n' "${install[@]}" new/server.bundle
	on_host1 '127.0.1.1 host1\n192.0.2.1 host1\n192.0.2.2 host2\n' "${install[@]}" new/server.bundle
	grep 'fabric_iface: eth0' etc/daos_server.yml
	sed '1i fabric_iface: lo' template.yml >lo.yml
	create new --servers 'host[1-2]' --template lo.yml --force
	refuses 'fabric_iface: lo' on_host1 '192.0.2.1 host1\n192.0.2.2 host2\n' "${install[@]}" new/server.bundle
	create new --servers host1 --template template.yml --force
	on_host1 '127.0.1.1 host1\n' "${install[@]}" new/server.bundle
}

@test "create names what a company's CA has left out, and warns of its root" {
	mkdir company
	# sign NAME ISSUER EXTENSION
	sign() {
		openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -keyout "$1.key" -out "$1.crt" \
			-subj "/CN=$1" ${2:+-CA "$2.crt" -CAkey "$2.key"} -config /dev/null -addext "basicConstraints=CA:$3"
	}
	sign root '' TRUE
	sign issuer root TRUE
	for role in server admin agent; do
		sign $role issuer FALSE
		cat issuer.crt >>$role.crt
	done
	cp server.* admin.* company
	cp issuer.crt company/daosCA.crt
	refuses 'company/agent.crt is missing' create company --servers a
	cp agent.* company
	run create company --servers a
	[[ $status = 0 && $output == *"kept company/daosCA.crt"* && $output != *"every CA below"* ]]
	cp root.crt company/daosCA.crt
	create company --force 2>&1 | grep 'holds /CN=root, so every CA below'
}

@test "a closed configuration directory, and a file that hides its host list, are named" {
	unshare --mount true || skip "needs namespaces"
	mkdir -p root-etc/daos home
	cp /etc/{passwd,group,ld.so.cache} root-etc
	echo 'hostlist: [a]' >root-etc/daos/daos_control.yml
	echo 'transport_config: {cert: missing.crt}' >home/.daos_control.yml
	# shellcheck disable=SC2016
	with_etc() { unshare --mount sh -c 'mount --bind root-etc /etc && exec "$@"' - "$@"; }
	refuses 'no hostlist, so only localhost' with_etc env HOME="$PWD/home" "$BIN/dmg" -i system revoke
	chown nobody root-etc/daos
	chmod 0700 root-etc/daos
	refuses 'ermission denied' with_etc setpriv --bounding-set -all "$BIN/daos_server" config check
}

@test "files of only comments, as upstream's packages install, are replaced and saved" {
	for option in --keep-config ''; do
		rm -rf etc
		mkdir etc
		printf '## DAOS configuration\n\n  #name: daos_server\n' | tee etc/daos_{server,agent}.yml >etc/daos_control.yml
		put daos_server $option ca/server.bundle
		put dmg $option ca/admin.bundle
		put daos_agent $option ca/client.bundle
		[ "$(grep -l '^port: 10001' etc/*.yml | wc -l)" = 3 ]
		[ "$(grep -l '^## DAOS' etc/*.yml.old-1 | wc -l)" = 3 ]
	done
}

@test "the installed file is the template's text, and install prints the interface that it chose" {
	put daos_server ca/server.bundle 2>&1 | grep 'chose fabric_iface: lo, which leads to the replica 127.0.0.1'
	[ "$(diff template.yml etc/daos_server.yml | grep -c '^<')" = 0 ]
	[ "$(grep -c -e null -e hyperthreads etc/daos_server.yml)" = 0 ]

	# As release 0.4.0 wrote it: no comments, and keys with their defaults.
	sed -i '/^ *#/d; $a disable_vmd: null' etc/daos_server.yml
	put daos_server ca/server.bundle | grep -x "kept $ETC/daos_server.yml"
	echo '# a note' >>template.yml
	create ca --servers 127.0.0.1 --template template.yml | grep -x 'kept ca/server.bundle'
	create ca --servers 127.0.0.1 --template template.yml --force
	put daos_server --force ca/server.bundle
	grep -x '# a note' etc/daos_server.yml
}

@test "whatever replaces a configuration or a bundle names the settings that it drops or changes" {
	put daos_server ca/server.bundle
	put daos_agent ca/client.bundle
	put dmg ca/admin.bundle
	printf 'ms_backup_dir: /backups\ntelemetry_port: 9191\n' >>etc/daos_server.yml
	sed -i 's/targets: 2/targets: 3/' etc/daos_server.yml
	refuses 'drops telemetry_port, ms_backup_dir;' put daos_server ca/server.bundle
	put daos_server --force --dry-run -j ca/server.bundle | jq -e '.response.dropped == "telemetry_port, ms_backup_dir"'
	run put daos_server --force ca/server.bundle
	[[ $status = 0 && $output == *'dropped telemetry_port, ms_backup_dir'* && $output == *'changes engines[0].targets'* ]]
	echo 'fabric_ifaces: [{numa_node: 0, devices: [{iface: lo, domain: lo}]}]' >>etc/daos_agent.yml
	put daos_agent --force ca/client.bundle 2>&1 | grep 'drops fabric_ifaces$'
	echo '- host4' >>etc/daos_control.yml
	put dmg --force ca/admin.bundle 2>&1 | grep 'changes hostlist$'
	echo 'no_such_key: 1' >>etc/daos_control.yml
	put dmg --force ca/admin.bundle 2>&1 | grep 'drops all its settings'
	create ca --force --servers 127.0.0.1 2>&1 | grep 'ca/server.bundle drops .*engines\[0\]'
}

@test "a configuration that stays must be of the bundle's system" {
	on_host1 '' true || skip "needs namespaces"
	create new --servers 'host[1-3]' --template template.yml
	# keep LINES [OPTION]: installs on host1, whose file has these lines.
	keep() {
		mkdir -p etc
		{ cat template.yml && printf 'fabric_iface: eth0\n%b\n' "$1"; } >etc/daos_server.yml
		on_host1 '192.0.2.1 host1\n192.0.2.2 host2\n192.0.2.3 host3\n192.0.2.4 host4\n' \
			"$BIN/daos_server" bundle install --dir "$ETC" --owner root --keep-config "${@:2}" new/server.bundle
	}
	for lines in '' 'mgmt_svc_replicas: [host1]' 'mgmt_svc_replicas: [host1, host2, host4]' \
		'mgmt_svc_replicas: [host1, host2, host3]\nname: trial' 'mgmt_svc_replicas: [host1, host2, host3]\nport: 10002'; do
		refuses 'could form a second system' keep "$lines"
		[ ! -e etc/certs ]
	done
	# The other roles install the same daosCA.crt, also over that of a trial.
	put dmg new/admin.bundle
	refuses 'could form a second system' keep 'mgmt_svc_replicas: [host1]'
	cp ca/server.crt etc/certs
	refuses 'could form a second system' keep 'mgmt_svc_replicas: [host1]' --force
	refuses 'Only if the file is wrong' keep 'mgmt_svc_replicas: [host1]' --force
	rm -r etc/certs
	run keep 'mgmt_svc_replicas: [host3, "192.0.2.2:10001", HOST1]'
	[[ $status = 0 && $output != *outdated* ]]
	# A server of this CA renews with bundles from before a change of the replicas.
	run keep 'mgmt_svc_replicas: [host4]'
	[[ $status = 0 && $output == *'replicas host4, but the bundle has'* ]]
	rm -r etc/certs
	run keep 'mgmt_svc_replicas: [host2]'
	[[ $status = 0 && $output == *outdated* ]]
}
