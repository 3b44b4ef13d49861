#!/usr/bin/env bats
# The real dpkg and rpm run our removal scripts. The packages have no files, their databases are scratch ones, and systemctl is a mock.
# shellcheck disable=SC2034,SC2016 # the packaging scripts use top and name
bats_require_minimum_version 1.5.0

setup() {
	{ [ "$(id -u)" = 0 ] && [ -d /etc/systemd ] && unshare --mount true; } || skip "needs root and namespaces"
	cd "$BATS_TEST_TMPDIR" || return
	top=$SOURCE_DIR name=daos-control-plane
	# shellcheck source=/dev/null
	. "$top/packaging/components.sh" && . "$top/packaging/rpm/build.sh"
	mkdir -p path sbin etc/system run/systemd/system
	install /dev/stdin path/systemctl <<-END
		#!/bin/sh
		if [ \$1 = show ]; then cat "$PWD/pid"; else echo "\$*" >>"$PWD/calls"; fi
	END
	cp path/systemctl path/deb-systemd-invoke
	install /dev/stdin sbin/daos_switch <<-END
		#!/bin/sh
		if [ \$1 = status ]; then echo control-plane; else echo "\$*" >>"$PWD/calls"; fi
	END
	echo "ExecStart=/opt/$name/bin/daos_server start" >etc/system/daos_server.service
	echo $$ >pid # this shell has children
	sleep infinity 3>&- &
	CHILDLESS=$!
}
teardown() { [ -z "${CHILDLESS:-}" ] || kill "$CHILDLESS"; }

on_host() {
	unshare --mount sh -ec 'for pair in etc:/etc/systemd run:/run sbin:/usr/sbin; do
			mount --no-mtab --bind "${pair%:*}" "${pair#*:}"
		done
		PATH=$PWD/path:/usr/bin:/bin exec "$@"' - "$@"
}
names_the_steps() { [[ $output == *'runs engines'*maintenance*retire*'systemctl stop daos_server'* && ! -e calls ]]; }

@test "dpkg does not remove a server that runs engines, but upgrades it" {
	command -v dpkg-deb >/dev/null || skip "needs dpkg"
	mkdir -p deb/DEBIAN root db/updates
	touch db/status
	printf '%s\n' "Package: $name-server" 'Version: 1' 'Architecture: all' 'Maintainer: -' 'Description: -' >deb/DEBIAN/control
	with_removal_check <"$top/packaging/debian/server.prerm" | install /dev/stdin deb/DEBIAN/prerm
	dpkg-deb --build deb server.deb
	scratch_dpkg() { on_host dpkg --admindir "$PWD/db" --instdir "$PWD/root" --log /dev/null --force-script-chrootless,bad-path "$@"; }
	state() { dpkg-query --admindir db -W -f '${db:Status-Status}' "$name"-server; }

	scratch_dpkg --install server.deb
	run -1 scratch_dpkg --purge "$name"-server
	names_the_steps
	[ "$(state)" = installed ]
	scratch_dpkg --install server.deb
	[ ! -e calls ]
	echo "$CHILDLESS" >pid
	scratch_dpkg --remove "$name"-server
	grep -x 'stop daos_server.service' calls
	[ "$(state)" != installed ]
}

@test "rpm removes neither a server that runs engines nor what it needs, but upgrades them" {
	command -v rpmbuild >/dev/null || skip "needs rpmbuild"
	local part version
	mkdir empty
	{
		cat "$top/packaging/rpm/main.spec"
		for part in libs hwprobe server; do
			printf '%%package %s\nSummary: -\n%%description %s\n%%files %s\n' $part $part $part
			sed -n '/^%preun/,$p' "$top/packaging/rpm/$part.spec" | with_removal_check
		done
	} >test.spec
	for version in 1 2; do
		rpmbuild --quiet -bb --nodeps --dbpath "$PWD/build-db" -D "_topdir $PWD/build" -D "_tmppath $PWD" -D "_rpmdir $PWD/$version" \
			-D "staged $PWD/empty" -D 'package_epoch 1' -D "package_version $version" -D 'package_release 1' -D 'bundled none' test.spec
	done
	scratch_rpm() { on_host rpm --dbpath "$PWD/db" -D "_install_script_path $PWD/path:/usr/bin:/bin" -D "_tmppath $PWD" --noplugins "$@"; }

	scratch_rpm --install --nodeps 1/*.rpm
	scratch_rpm --upgrade --nodeps 2/*.rpm
	run ! scratch_rpm --erase "$name"-{server,hwprobe,libs}
	names_the_steps
	[ "$(scratch_rpm --query --all | grep -c -- -2-1)" = 3 ]
	echo 0 >pid
	scratch_rpm --erase "$name"-{server,hwprobe,libs}
	grep -x 'disable daos_server.service' calls
	grep -x 'upstream server --force' calls
	[ -z "$(scratch_rpm --query --all)" ]
}
