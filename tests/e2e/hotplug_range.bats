#!/usr/bin/env bats
# Engines read the hotplug range of daos_nvme.conf as one object or, from 2.8.2, as a list.
bats_require_minimum_version 1.5.0
load lib
load reference_host

teardown() { end_reference_host; }

# install_engine VERSION object|list: what the program says, and what it reads.
install_engine() {
	inside sed -i "s/\x002\.8\.[0-9]\x00/\x00$1\x00/" /var/opt/bin/daos_engine
	rm -f "$H/lab/range-list"
	[ "$2" = object ] || touch "$H/lab/range-list"
}

# change_engine VERSION object|list
change_engine() {
	dmg system stop --force
	install_engine "$@"
	step "$1"
	dmg system start --wait
}

# go_back: to 2.8.1. The mocked engine takes no corrections, without which the server refuses that.
go_back() {
	stop_server
	find "$H" -name superblock -exec sed -i '/^# write_times/d' {} +
	install_engine 2.8.1 object
	step back
	start_server
	await_entries 2 engine request SetUp
}

# wrap_engine LINE...: engine_path names a script with these lines.
wrap_engine() {
	printf '%s\n' '#!/bin/sh' "$@" | inside install /dev/stdin /var/opt/bin/wrapper
	configure '.engines[0].engine_path = "/var/opt/bin/wrapper"'
}

conf() { find "$H" -path '*/engine0/daos_nvme.conf'; }
range() { jq -c '.daos_data.config[] | select(.method == "hotplug_busid_range") | .params' "$(conf)"; }
launches() { count engine0 request start; }
has_logged() { grep -q -- "$1" "$H/log/server.out"; }
health_says() { [[ $(dmg system health --refresh | tr -s ' \n' ' ') == *"$1"* ]]; }
config_check() { as_server daos_server config check -o /etc/daos/daos_server.yml; }

@test "an update to 2.8.2 and the way back convert the range, and keep a drive that was added" {
	new_reference_host
	configure '.engines[].storage[1].bdev_list |= .[:-1]'
	install_engine 2.8.1 object
	start_server
	format_host
	dmg storage nvme-rebind -l localhost -a "${DRIVES[7]}"
	dmg storage nvme-add-device -l localhost -e 0 -a "${DRIVES[7]}"
	cp "$(conf)" "$H/before"
	stop_server
	install_engine 2.8.2 list
	step update
	start_server
	await_entries 2 engine request SetUp
	[ "$(launches)" = 1 ]
	has_logged 'engine 0: converted .*daos_nvme.conf: hotplug_busid_range from the object .* to the list 0000:'
	range | jq -e --argjson bus $((16#${DRIVES[7]:5:2})) 'any(.domain == 0 and .begin <= $bus and $bus <= .end)'
	grep "${DRIVES[7]}" "$(conf)"

	go_back
	[ "$(launches)" = 1 ]
	has_logged 'from the list .* to the object'
	cmp "$H/before" "$(conf)"
	no_violations
}

@test "2.8.2 takes a new drive in an old slot, and a new bdev_hotplug_range applies at a restart" {
	new_reference_host
	install_engine 2.8.2 list
	start_server
	format_host
	dmg storage set nvme-faulty --force -l localhost --uuid "$(uuid_of "${DRIVES[13]}")"
	machine pull "${DRIVES[13]}"
	await_entries 1 engine1 event '.* unplugged'
	machine insert "${DRIVES[13]}"
	dmg storage nvme-rebind -l localhost -a "${DRIVES[13]}"
	await_entries 1 engine1 event 'Detected hot plugged.*'

	stop_server
	configure '.engines[0].storage[1].bdev_hotplug_range = ["0:0-7F", "0001:3b"]'
	start_server
	wait_until 60 has_logged 'engine 0: converted .* to the list 0000:00-7f, 0001:3b'
	[ "$(range)" = '[{"domain":0,"begin":0,"end":127},{"domain":1,"begin":59,"end":59}]' ]
}

@test "an engine that says 2.8.1 and reads a list starts at the second try, and then at the first" {
	new_reference_host
	install_engine 2.8.1 list
	start_server
	format_host
	[ "$(launches)" = 2 ]
	has_logged 'engine 0 has refused hotplug_busid_range as one object; starting it once more with a list'
	run ! has_logged 'exited unexpectedly\|before it was ready'
	change_engine 2.8.1 list
	[ "$(launches)" = 1 ]
	change_engine 2.8.1 object
	[ "$(launches)" = 2 ]
}

@test "behind a wrapper script and without a log, the file gets the form that the engine reads" {
	new_reference_host
	# shellcheck disable=SC2016
	wrap_engine 'unset D_LOG_FILE' 'exec /var/opt/bin/daos_engine "$@"'
	install_engine 2.8.2 list
	start_server
	format_host
	[ "$(launches)" = 2 ]
	stop_server
	step restart
	start_server
	await_entries 2 engine request SetUp
	[ "$(launches)" = 1 ]
	go_back
	[ "$(launches)" = 2 ]
}

@test "a file that the site maintains stays, and the check, the start and health name its wrong form" {
	local cause='daos_nvme.conf: it cannot read hotplug_busid_range as one object'

	new_reference_host
	configure '.control_metadata.allow_spdk_conf_override = true'
	start_server
	format_host
	cp "$(conf)" "$H/before"
	config_check
	dmg system stop --force
	install_engine 2.8.2 list
	run -1 config_check
	[[ $output == *'hotplug_busid_range as one object, but DAOS 2.8.2 starts only with a list'*'"domain"'* ]]
	step start
	run -1 dmg system start
	[[ $output == *"$cause"* ]]
	[ "$(launches)" = 1 ]
	wait_until 60 health_says "$cause"
	cmp "$H/before" "$(conf)"

	stop_server
	configure 'del(.control_metadata.allow_spdk_conf_override)'
	config_check
	start_server
	await_entries 2 engine request SetUp
}

@test "an engine that logs another error is not started twice" {
	new_reference_host
	# shellcheck disable=SC2016
	wrap_engine 'echo >>/var/log/tries' 'echo "bio  ERR  src/bio/bio_config.c:572 check() invalid roles" >>$D_LOG_FILE' 'exit 1'
	start_server --auto-format
	wait_until 60 has_logged 'engine 0 refuses .*daos_nvme.conf: invalid roles'
	[ "$(wc -l <"$H/log/tries")" = 1 ]
}
