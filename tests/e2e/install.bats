#!/usr/bin/env bats
# What `meson install` provides, and the server's side of its systemd unit. tests/install has the full installations.
load lib

setup_file() {
	meson install -C "$BUILD_DIR" --no-rebuild --quiet --destdir "$BATS_FILE_TMPDIR/root"
	PREFIX=$(meson introspect --buildoptions "$BUILD_DIR" | jq -r '.[] | select(.name == "prefix") | .value')
	export PREFIX INSTALLED=$BATS_FILE_TMPDIR/root$PREFIX
}

teardown() { [ -z "${H:-}" ] || end_host; }

@test "the unit runs the installed server, as a user that the installation defines" {
	grep -qx "ExecStart=$PREFIX/bin/daos_server start" "$INSTALLED/lib/systemd/system/daos_server.service"
	user=$(sed -n 's/^User=//p' "$INSTALLED/lib/systemd/system/daos_server.service")
	grep -q "^u $user " "$INSTALLED"/lib/sysusers.d/*.conf
	grep -q "^d /run/daos_server .* $user " "$INSTALLED"/lib/tmpfiles.d/*.conf
}

@test "the unit keeps the server running when the OOM killer ends an engine" {
	grep -qx OOMPolicy=continue "$INSTALLED/lib/systemd/system/daos_server.service"
}

@test "the agent has a unit, a user and a sample that is valid with every key uncommented" {
	grep -qx "ExecStart=$PREFIX/bin/daos_agent start" "$INSTALLED/lib/systemd/system/daos_agent.service"
	grep -q "^u daos_agent " "$INSTALLED"/lib/sysusers.d/*-agent.conf
	sed -E 's/^#([^ ]|  )/\1/' "$INSTALLED/share/doc/daos/examples/daos_agent.yml" >"$BATS_TEST_TMPDIR/agent.yml"
	grep -q '^telemetry_port' "$BATS_TEST_TMPDIR/agent.yml"
	"$BIN/daos_agent" -i -o "$BATS_TEST_TMPDIR/agent.yml" config check
}

@test "the agent's unit starts the guard before it, and may list hosts without a capability" {
	cd "$INSTALLED/lib/systemd/system"
	grep -qx "ExecStart=$PREFIX/bin/daos_agent_guard start" daos_agent_guard.service
	[ "$(grep -cE '^(Wants|After)=.* daos_agent_guard.service$|^SystemCallFilter=.* bpf$|^CapabilityBoundingSet=$' daos_agent.service)" = 4 ]
	# Each of these would hide the guard's mount from the agent.
	[ "$(grep -cE '^(Private|Protect|DynamicUser|MountFlags|[A-Za-z]+Paths)' daos_agent_guard.service)" = 0 ]
}

@test "the agent's unit replaces an agent that hangs, and leaves the handles of running jobs open" {
	[ "$(grep -cxE 'WatchdogSec=[1-9][0-9]*|WatchdogSignal=SIGKILL|Restart=always' "$INSTALLED/lib/systemd/system/daos_agent.service")" = 3 ]
}

@test "the documentation and a valid sample configuration are installed" {
	[ -s "$INSTALLED/share/doc/daos/install.md" ]
	sed '1i transport_config: {allow_insecure: true}' "$INSTALLED/share/doc/daos/examples/daos_server.yml" >"$BATS_TEST_TMPDIR/server.yml"
	"$BIN/daos_server" config check -o "$BATS_TEST_TMPDIR/server.yml"
}

@test "the help names the installed page of the manual" {
	local docs
	docs=$(realpath "$INSTALLED/share/doc/daos")
	"$INSTALLED/bin/dmg" help | grep -F "$docs/concepts.md"
	run "$INSTALLED/bin/daos_server" ms --help
	[[ $output == *"$docs/recovery.md"* && $output != *' docs/'* ]]
}

@test "no link in the installed documentation is dead" {
	cp -r "$INSTALLED/share/doc/daos" "$BATS_TEST_TMPDIR/"
	rm "$BATS_TEST_TMPDIR/daos/examples/example.c" # another package has it
	run "$TOP/tests/lint/links" "$BATS_TEST_TMPDIR/daos"
	[ "${lines[1]}" = 'ok 1 - all links resolve' ]
	grep -q 'tests/vm/README.md. in the source tree)' "$INSTALLED/share/doc/daos/developing.md"
	grep -q '](project/CHANGELOG\.md)' "$INSTALLED/share/doc/daos/README.md"
	grep -q '](project/README\.md)' "$INSTALLED/share/doc/daos/README.md"
	grep -q '](\.\./upgrade\.md)' "$INSTALLED/share/doc/daos/project/CHANGELOG.md"
}

@test "the agent's files alone create what a client host needs, and agree with the server's" {
	[ "$(id -u)" = 0 ] && command -v systemd-tmpfiles >/dev/null || skip "needs root and systemd"
	root=$BATS_TEST_TMPDIR
	mkdir "$root/etc"
	systemd-sysusers --root "$root" - <"$INSTALLED"/lib/sysusers.d/daos-control-plane-agent.conf
	systemd-tmpfiles --root "$root" --create "$INSTALLED"/lib/tmpfiles.d/*-agent.conf
	[ -d "$root/etc/daos/certs" ]
	grep -qx "daos_daemons:x:$(stat -c %g "$root/var/log/daos"):daos_agent" "$root/etc/group"
	[ "$(stat -c %a "$root/var/log/daos")" = 2775 ]
	systemd-sysusers --root "$root" - <"$INSTALLED"/lib/sysusers.d/daos-control-plane.conf
	[ -z "$(systemd-tmpfiles --root "$root" --create "$INSTALLED"/lib/tmpfiles.d/* 2>&1)" ]
}

@test "the agent's unit is sandboxed, and the server's as far as its helper allows" {
	command -v systemd-analyze >/dev/null || skip "needs systemd-analyze"
	units=$INSTALLED/lib/systemd/system
	systemd-analyze security --offline=true --threshold=30 "$units/daos_agent.service"
	systemd-analyze security --offline=true --threshold=85 "$units/daos_server.service"
	# Each of these hides the helper's mounts from the host, or takes away its privileges.
	forbidden='Private|Protect|Restrict|SystemCall|NoNewPrivileges|LockPersonality|MemoryDeny|DynamicUser|MountFlags|[A-Za-z]+Paths'
	[ "$(grep -cE "^($forbidden)" "$units/daos_server.service")" = 0 ]
}

@test "the logrotate rules cover the logs of the samples" {
	logs=$(grep -rhoE '/var/log/daos/[a-z_.0-9]+' "$INSTALLED/share/doc/daos/examples" | sort -u)
	patterns=$(sed -n 's/ {$//p' "$INSTALLED"/share/daos-control-plane/logrotate.d/* | xargs | tr ' ' '|')
	[ "$(wc -l <<<"$logs")" = 3 ]
	for log in $logs; do
		[[ $log == @($patterns) ]]
	done
}

@test "the alert rules and the dashboard are installed" {
	diff -r "$TOP/packaging/monitoring" "$INSTALLED/share/daos-control-plane/monitoring"
}

@test "every program has a manual page with all options of its help" {
	for program in "$INSTALLED"/bin/*; do
		name=${program##*/}
		page=$(sed 's/\\-/-/g' "$INSTALLED/share/man/man8/$name.8")
		[[ $page == ".TH ${name^^} 8 "* ]]
		[[ $name != *_helper ]] || continue
		options=$("$program" --help | grep -oE -- '--[a-z][a-z_-]+' | grep -vx -- --help)
		for option in $options; do
			echo "$name $option"
			[[ $page == *"$option"* ]]
		done
	done
}

@test "every configuration file has a manual page with the keys of the reference" {
	for name in daos_{server,control,agent}.yml; do
		page=$INSTALLED/share/man/man5/$name.5
		[[ $(<"$page") == ".TH ${name^^} 5 "* ]]
		keys=$(sed -n "/^## $name/,/^## /s/^| \`\([^\`]*\).*/\1/p" "$TOP/docs/reference/keys.md")
		[[ $keys == *transport_config.key* ]]
		diff <(echo "$keys") <(sed -n 's/^\.B //p' "$page")
	done
}

@test "the commands have completions and name their build" {
	version=$(meson introspect --projectinfo "$BUILD_DIR" | jq -r .version)
	for name in dmg daos_server daos_agent daos_inspect daos_kv; do
		run bash -c ". '$INSTALLED/share/bash-completion/completions/$name'
			COMP_WORDS=($name vers) COMP_CWORD=1; _$name; echo \$COMPREPLY"
		[ "$output" = version ]
		commit=$("$BIN/$name" -j version | jq -r '.response.revision // "unknown"')
		[ "$("$BIN/$name" version --build)" = "daos-control-plane $version commit $commit" ]
		[ "$("$BIN/$name" -j version --build | jq -r '.response | "\(.project_version) \(.version)"')" = "$version 2.8.0" ]
	done
	grep -q "^| $version |" "$TOP/docs/compatibility.md"
}

@test "a helper on the search path is preferred to the one in libexec" {
	cd "$BATS_TEST_TMPDIR"
	install -D "$BIN/daos_server" bin/daos_server
	for dir in libexec upstream; do
		install -D /dev/stdin $dir/daos_server_helper <<-END
			#!/bin/sh
			echo '{"Error":null,"Payload":{"Version":"from-$dir"}}'
		END
		run env PATH="$PWD/upstream" bin/daos_server nvme scan --ignore-config
		[[ $output == *"from-$dir"* ]]
	done
}

# named_helper NAME PATH: a helper that the server rejects with its name.
named_helper() {
	install -D /dev/stdin "$2" <<-END
		#!/bin/sh
		echo '{"Error":null,"Payload":{"Version":"from-$1"}}'
	END
}

# build_rpms RELEASE: the real layout and spec file around this build's server. The module is an empty file.
# shellcheck disable=SC2034 # the sourced files use the variables
build_rpms() (
	top=$TOP name=daos-control-plane description=Test. stage=$PWD/stage$1
	root=$stage/all/opt/$name
	mkdir -p "$root"/{bin,lib,lib64/pkgconfig}
	cp -r "$INSTALLED/share" "$root"
	cp -r "$INSTALLED"/lib/{{sysusers,tmpfiles}.d,systemd} "$root/lib"
	touch "$root"/{bin/daos_firmware_helper,lib64/pkgconfig/test.pc,lib64/daos_helper_spdk-2.8.0.so}
	cp "$BIN/daos_server" "$root/bin"
	named_helper "release$1" "$root/bin/daos_server_helper"
	"$top/packaging/rpm/arrange" "$stage" "$stage/root"
	# shellcheck source=/dev/null
	. "$top/packaging/components.sh" && . "$top/packaging/rpm/build.sh"
	{ sed 's/w6.gzdio/w0.gzdio/' "$top/packaging/rpm/main.spec" && rpm_subpackages; } >test.spec
	rpmbuild --quiet -bb test.spec --with spdk -D "_topdir $stage/rpm" -D "_rpmdir $PWD/$1" -D "lists $stage" \
		-D "staged $stage/root" -D 'package_epoch 1' -D 'package_version 1' -D "package_release $1" \
		-D 'spdk_version 26.01' -D 'bundled none' -D 'libs_dependencies %{nil}'
)

private_rpm() { rpm --dbpath "$PWD/db" --nodeps --noscripts --notriggers --noplugins "$@"; }
install_rpms() { private_rpm --upgrade --badreloc --relocate "/=$PWD/host" "$@"; }

chosen_helper() {
	PATH=$PWD/upstream host/opt/daos-control-plane/bin/daos_server nvme scan --ignore-config 2>&1 | grep -om 1 'from-[a-z0-9]*'
}

@test "the RPM admin has the whole collection where ansible-core looks, and needs no Ansible" {
	command -v rpmbuild >/dev/null || skip "needs rpmbuild"
	cd "$BATS_TEST_TMPDIR"
	build_rpms 1
	install_rpms 1/*-admin-*.rpm
	diff -r -x .ansible "$TOP/packaging/ansible" host/usr/share/ansible/collections/ansible_collections/daos/control_plane
	needs=$(rpm -qp --requires --recommends 1/*.rpm)
	[[ $needs == *jq* && $needs != *ansible* ]]
	private_rpm --erase daos-control-plane-admin
	[ ! -e host/usr/share/ansible ]
}

@test "the RPM agent has the guard's unit where systemd finds it, and no unit of upstream's name" {
	command -v rpmbuild >/dev/null || skip "needs rpmbuild"
	cd "$BATS_TEST_TMPDIR"
	build_rpms 1
	[ "$(rpm -qlp 1/*.rpm | grep ^/usr/lib/systemd)" = /usr/lib/systemd/system/daos_agent_guard.service ]
	rpm -qlp 1/*-agent-*.rpm | grep -q ^/usr/lib/systemd
}

@test "our helper is selected while the RPM with the SPDK module is installed" {
	command -v rpmbuild >/dev/null || skip "needs rpmbuild"
	cd "$BATS_TEST_TMPDIR"
	named_helper upstream upstream/daos_server_helper
	build_rpms 1
	build_rpms 2
	install_rpms 1/*-server-*.rpm
	[ "$(chosen_helper)" = from-upstream ]
	install_rpms 1/*-spdk-*.rpm
	[ "$(chosen_helper)" = from-release1 ]
	install_rpms 2/*-{server,spdk}-*.rpm
	[ "$(chosen_helper)" = from-release2 ]
	for dir in bin libexec; do # the server looks in the first, and the helper in the second
		[[ $(host/opt/daos-control-plane/$dir/daos_firmware_helper) == *from-release2* ]]
	done
	private_rpm --erase daos-control-plane-spdk
	[ "$(chosen_helper)" = from-upstream ]
	[ -z "$(find host -name daos_firmware_helper -o -name 'daos_helper_spdk*')" ]
}

@test "the server notifies the service manager when it listens and when it stops" {
	new_host
	for address in "$H/notify" "@$H/notify"; do
		NOTIFY_SOCKET=$address python3 - "$PORT" "$BIN/daos_server" start -o "$H/conf/server.yml" <<'END'
import os, re, socket, subprocess, sys
manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
manager.bind(re.sub("^@", "\0", os.environ["NOTIFY_SOCKET"]))
manager.settimeout(60)
server = subprocess.Popen(sys.argv[2:])
try:
    assert manager.recv(100) == b"READY=1"
    socket.create_connection(("127.0.0.1", int(sys.argv[1]))).close()
    server.terminate()
    assert manager.recv(100) == b"STOPPING=1"
    assert server.wait(60) == 0
finally:
    server.kill()
END
	done
}

@test "no program calls a function of Debian 12's glibc that EL9 lacks" {
	# Later versions are not checked: the headers of glibc 2.38 redirect even strtol() to new symbols.
	symbols=$(find "$INSTALLED"/bin/* ! -name daos_qualify -exec objdump -T {} +) # that is a script
	run grep -E 'GLIBC_2\.3[56]' <<<"$symbols"
	echo "$output"
	[ "$status" = 1 ]
}
