#!/usr/bin/env bats
# bundle create and bundle install, in directories of the test. tests/docs runs them on three hosts.
load lib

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
# refuses TEXT COMMAND...
refuses() {
	run "${@:2}"
	echo "$output"
	[[ $status = 1 && $output == *"$1"* ]]
}

@test "bundles are private, and each has only the key of its role" {
	[ "$(stat -c %a ca/{server,admin,client}.bundle | xargs)" = "600 600 600" ]
	for pair in server:server admin:admin client:agent; do
		[ "$(grep -o 'BEGIN PRIVATE KEY' "ca/${pair%:*}.bundle" | wc -l)" = 1 ]
		jq -j ".files[\"certs/${pair#*:}.key\"]" "ca/${pair%:*}.bundle" | cmp - "ca/${pair#*:}.key"
	done
	cat ca/private/daosCA.key >>ca/daosCA.crt
	refuses 'also holds a private key' create ca --servers a --force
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
	[ ! -e new ]

	run create ca --servers 127.0.0.1 --template template.yml
	[[ $status = 0 && $output == *"kept ca/server.bundle"* && $output != *created* ]]
	refuses 'give --force' create ca --servers 'n[001-100]' --name lab --port 10002
	cmp ca/admin.bundle "$BATS_FILE_TMPDIR/ca/admin.bundle"
	create ca --servers 'n[001-100]' --name lab --port 10002 --force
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
	sed -n 's/^ *- \(DAOS_DTX_BATCHED_ULT_MAX\)/\1/p' etc/daos_server.yml | xargs
}

@test "a template's engines commit synchronously, unless it decides that or uses a directory" {
	[ "$(commits)" = '' ]
	sed -i 's/class: dir/class: ram/; s/^- targets.*/&\n  env_vars: [OTHER=1]/' template.yml
	[ "$(commits)" = DAOS_DTX_BATCHED_ULT_MAX=0 ]
	grep -e '- OTHER=1' etc/daos_server.yml
	grep '^#.*Cost:' etc/daos_server.yml
	put daos_server --skip-host-check ca/server.bundle | grep -x "kept $ETC/daos_server.yml"

	sed -i 's/OTHER=1/DAOS_DTX_BATCHED_ULT_MAX=32/' template.yml
	[ "$(commits)" = DAOS_DTX_BATCHED_ULT_MAX=32 ]
	[ "$(grep -c '^#' etc/daos_server.yml)" = 0 ]
	sed -i 's/env_vars:.*/env_pass_through: [DAOS_DTX_BATCHED_ULT_MAX]/' template.yml
	[ "$(commits)" = DAOS_DTX_BATCHED_ULT_MAX ]
}

@test "without a template, a host's own engines keep their way of committing" {
	create ca --servers 127.0.0.1 --force
	mkdir etc
	sed 's/class: dir/class: ram/' template.yml >etc/daos_server.yml
	put daos_server --force --skip-host-check ca/server.bundle
	[ "$(grep -c DAOS_DTX_BATCHED_ULT_MAX etc/daos_server.yml)" = 0 ]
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

@test "a bundle of version 1 is read, and its certificates are checked" {
	refuses 'certs/daosCA.crt is not usable' put dmg "$TOP/tests/stored/admin-1.bundle"
	[ ! -e etc ]
}
