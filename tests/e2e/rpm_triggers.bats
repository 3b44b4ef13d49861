#!/usr/bin/env bats
# The triggers on upstream's RPMs. The packages have no files, the database is a scratch one, and systemctl is a mock.

setup_file() {
	command -v rpmbuild >/dev/null || return 0 # bats 1.8 counts a skip here as a failure
	cd "$BATS_FILE_TMPDIR" || return
	mock_programs
	build_ours
	build_upstream daos-server daos_server
	build_upstream daos-client daos_agent
}

setup() {
	command -v rpmbuild >/dev/null || skip "needs rpmbuild"
	cd "$BATS_FILE_TMPDIR" || return
	rm -rf db units services state
	mkdir units services
	scratch_rpm --install daos-control-plane-*.rpm daos-{server,client}-1-*.rpm
}

# Scriptlets find only these.
mock_programs() {
	mkdir path
	ln -s "$(command -v grep)" "$(command -v mkdir)" "$(command -v rm)" path/
	install /dev/stdin path/systemctl <<-END
		#!/bin/bash
		cd "$PWD/services" || exit
		service=\${*: -1}
		case " \$* " in
		*" disable --now "*) rm -f \$service.enabled \$service.active ;;
		*" preset "*) rm -f \$service.enabled ;;
		*" daemon-reload "*) ;;
		*" enable "*) : >\$service.enabled ;;
		*" start "*) : >\$service.active ;;
		*" is-enabled "*) [ -e \$service.enabled ] && echo enabled ;;
		*" is-active "*) [ -e \$service.active ] ;;
		*) exit 1 ;;
		esac
	END
}

build() {
	rpmbuild --quiet -bb --nodeps --dbpath "$PWD/build-db" -D "_topdir $PWD/build" -D "_tmppath $PWD" -D "_rpmdir $PWD" \
		-D '_rpmfilename %%{NAME}-%%{VERSION}-1.rpm' "$@"
}

build_ours() {
	local top=$SOURCE_DIR name=daos-control-plane component
	# shellcheck source=/dev/null
	. "$top/packaging/rpm/build.sh"
	mkdir empty
	{
		cat "$top/packaging/rpm/main.spec"
		for component in server agent; do
			printf '%%package %s\nSummary: -\n' $component
			rpm_triggers $component
			printf '%%description %s\n%%files %s\n' $component $component
		done
	} >$name.spec
	build $name.spec -D "staged $PWD/empty" -D 'package_epoch 1' -D 'package_version 1' -D 'package_release 1' -D 'bundled none' \
		-D "local_unit_dir $PWD/units" -D "service_state_dir $PWD/state"
}

# build_upstream PACKAGE SERVICE: versions 1 and 2, with each call of systemctl that upstream's scriptlets have.
build_upstream() {
	local version
	for version in 1 2; do
		printf '%s\n' "Name: $1" "Version: $version" 'Release: 1' 'Summary: -' 'License: -' %description %files \
			%post "systemctl --no-reload preset $2.service" %preun "systemctl --no-reload disable --now $2.service" \
			%postun 'systemctl daemon-reload' >"$1.spec"
		build "$1.spec"
	done
}

scratch_rpm() { rpm --dbpath "$PWD/db" -D "_install_script_path $PWD/path" -D "_tmppath $PWD" --nodeps --noplugins "$@"; }
select_ours() { echo "ExecStart=/opt/daos-control-plane/bin/$1" >"units/$1.service"; }
upgrade() { scratch_rpm --upgrade daos-{server,client}-2-*.rpm; }
services() { find services -type f -printf '%f\n' | sort | xargs; }

@test "our services are enabled and running again after an upgrade of upstream's packages" {
	select_ours daos_server
	select_ours daos_agent
	touch services/daos_{server,agent}.service.{enabled,active}
	before=$(services)
	upgrade
	[ "$(services)" = "$before" ]
}

@test "our service stays enabled when upstream's package is installed later, or again" {
	scratch_rpm --erase daos-server
	select_ours daos_server
	touch services/daos_server.service.{enabled,active}
	before=$(services)
	scratch_rpm --install daos-server-1-*.rpm
	[ "$(services)" = "$before" ]
	scratch_rpm --reinstall daos-server-1-*.rpm
	[ "$(services)" = "$before" ]
}

@test "a stopped service stays stopped, and a disabled one disabled" {
	select_ours daos_server
	select_ours daos_agent
	touch services/daos_server.service.enabled services/daos_agent.service.active
	upgrade
	[ "$(services)" = 'daos_agent.service.active daos_server.service.enabled' ]
}

@test "nothing is restored for upstream's own service, or after a removal" {
	select_ours daos_server
	touch services/daos_{server,agent}.service.{enabled,active}
	scratch_rpm --upgrade daos-client-2-*.rpm
	scratch_rpm --erase daos-server
	[ -z "$(services)" ]
}
