#!/usr/bin/env bats
# daos_switch beside upstream's units. The system's directories are scratch ones in a mount namespace, and systemctl is a mock.
bats_require_minimum_version 1.5.0

setup() {
	{ [ "$(id -u)" = 0 ] && [ -d /etc/systemd ] && [ -d /usr/lib/systemd ] && unshare --mount true; } || skip "needs root and namespaces"
	cd "$BATS_TEST_TMPDIR" || return
	mkdir -p opt/daos-control-plane/{bin,lib/systemd/system} local etc/system lib/system run/systemd/system path var/daos_server
	touch opt/daos-control-plane/bin/{daos_server,daos_agent,daos_inspect,dmg} lib/system/daos_{server,agent}.service
	for name in daos_server daos_agent; do
		echo "ExecStart=/opt/daos-control-plane/bin/$name" >opt/daos-control-plane/lib/systemd/system/$name.service
	done
	install /dev/stdin opt/daos-control-plane/bin/daos_server <<-'END'
		#!/bin/sh
		echo "$*" >>calls
		[ ! -e unconverted ] || { echo 'not converted' >&2 && exit 1; }
	END
	cp "$SOURCE_DIR/packaging/rpm/daos_switch" path
	install /dev/stdin path/systemctl <<-'END'
		#!/bin/sh
		case $1 in
		is-active) if [ -e "$2.active" ]; then echo active; else echo inactive; fi ;;
		is-enabled) echo enabled ;;
		*) echo "$*" >>calls ;;
		esac
	END
}

switch() {
	# shellcheck disable=SC2016
	unshare --mount sh -ec 'for pair in opt:/opt local:/usr/local etc:/etc/systemd lib:/usr/lib/systemd run:/run var:/var/lib; do
			mount --no-mtab --bind "${pair%:*}" "${pair#*:}"
		done
		PATH=$PWD/path:/usr/bin:/bin exec daos_switch "$@"' - "$@"
}

selected() { find etc local ! -type d -printf '%f\n' | LC_ALL=C sort | xargs; }

@test "the server, the agent and their commands are selected together or singly" {
	switch control-plane
	[ "$(selected)" = 'daos_agent daos_agent.service daos_inspect daos_server daos_server.service dmg' ]
	grep -x 'ExecStart=/opt/daos-control-plane/bin/daos_agent' etc/system/daos_agent.service
	grep -x -e '--quiet reenable daos_agent.service' calls
	switch upstream agent
	[[ $(switch status) = control-plane && $(switch status agent) = upstream ]]
	switch control-plane server # as an upgrade does
	[ "$(selected)" = 'daos_server daos_server.service dmg' ]
	switch upstream
	[ -z "$(selected)" ]
}

@test "the guard stops with the switch to upstream's agent, and not with an upgrade" {
	switch control-plane
	touch daos_agent_guard.service.active
	switch control-plane
	switch upstream server
	run ! grep guard calls
	switch upstream agent
	grep -x 'stop daos_agent_guard.service' calls
}

@test "each part brings the manual page of its configuration file" {
	mkdir -p opt/daos-control-plane/share/man/man5
	touch opt/daos-control-plane/share/man/man5/daos_{server,control,agent}.yml.5.gz
	switch control-plane
	switch upstream agent
	[ "$(cd local/share/man/man5 && echo *)" = 'daos_control.yml.5.gz daos_server.yml.5.gz' ]
}

@test "a running server stops the switch, and a running agent does not" {
	touch daos_{server,agent}.service.active
	run -1 switch control-plane
	[[ $output == *'systemctl stop daos_server'* && -z $(selected) ]]
	rm daos_server.service.active
	switch control-plane | grep 'daos_agent.service still runs the former program'
}

@test "upstream's server is selected only if the server finds its database exported, or by force" {
	switch control-plane
	before=$(selected)
	touch unconverted
	run -1 switch upstream
	[[ $output == *'not converted'*'--force'* && $(selected) = "$before" ]]
	switch upstream agent
	mkdir etc/system/daos_server.service.d
	echo 'ExecStart=/usr/bin/daos_server start -o /site/server.yml' >etc/system/daos_server.service.d/site.conf
	run -1 switch upstream server
	grep -x 'ms check-export -o /site/server.yml' calls
	switch upstream server --force 2>&1 | grep 'not converted'
	[ "$(switch status)" = upstream ]
	switch upstream
}

@test "the check reads the configuration that the service would, or the one that is named" {
	mkdir etc/system/daos_server.service.d
	# drop_in ARGUMENTS [SETTING]
	drop_in() {
		rm -f etc/system/*.d/* calls
		switch control-plane
		printf '[Service]\nEnvironment=A=1 "CONF=/site/c.yml"\n%s\nExecStart=\nExecStart=/usr/bin/daos_server start %s\n' "${2:-}" "$1" \
			>etc/system/daos_server.service.d/site.conf
	}
	reads() { switch upstream "${@:2}" && grep -xF "ms check-export -o $1" calls; }
	drop_in '-o /site/%H.yml'
	reads "/site/$HOSTNAME.yml"
	# shellcheck disable=SC2016
	variable='--config=${CONF}'
	drop_in "$variable"
	reads /site/c.yml
	drop_in $'\\\n  -o \\\n  "/site/a b.yml"'
	reads '/site/a b.yml'
	drop_in --auto-format
	reads /etc/daos/daos_server.yml
	drop_in "$variable" EnvironmentFile=/site/env
	run -1 switch upstream
	[[ $output == *'name it with --config'* && $(switch status) = control-plane ]]
	reads /site/named.yml server --config /site/named.yml
}

@test "a service without a configuration is switched back only if it never ran" {
	[ ! -e /etc/daos/daos_server.yml ] || skip "this host has a configuration"
	switch control-plane
	touch unconverted
	run -1 switch upstream
	rmdir var/daos_server
	switch upstream
}

@test "a site's own unit of the agent stays, and a copy of ours is taken over" {
	echo 'ExecStart=/site/daos_agent' >etc/system/daos_agent.service
	run -1 switch control-plane agent
	switch control-plane 2>&1 | grep 'agent was not switched'
	switch upstream
	grep /site/ etc/system/daos_agent.service
	cp opt/daos-control-plane/lib/systemd/system/daos_agent.service etc/system
	switch control-plane
	grep 'Written by daos_switch' etc/system/daos_agent.service
}

@test "a client host needs no server" {
	rm opt/daos-control-plane/bin/{daos_server,dmg}
	touch daos_server.service.active
	switch control-plane
	[[ $(selected) = 'daos_agent daos_agent.service daos_inspect' && $(switch status) = control-plane ]]
	run -1 switch control-plane server
}
