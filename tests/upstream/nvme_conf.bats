#!/usr/bin/env bats
# The hotplug range of daos_nvme.conf, between the engines of UPSTREAM_BIN and of OTHER_BIN, which read different forms.
bats_require_minimum_version 1.5.0
# shellcheck source=hosts.bash
. "$BATS_TEST_DIRNAME/hosts.bash"

# form_of BIN: as jq names it.
form_of() { [ "$(cell_of hotplug-range-object "$1")" = fixed ] && echo array || echo object; }
form() { jq -r '.daos_data.config[] | select(.method == "hotplug_busid_range") | .params | type' "$CONF"; }
daos() { timeout 120 "$UPSTREAM_BIN/daos" "$@"; }
launches() { grep -c 'Starting I/O Engine' "$H/1/log/server.out"; }
health_says() { [[ $(dmg system health --refresh | tr -s ' \n' ' ') == *"$1"* ]]; }

# Loop devices get a list only if a range is configured.
setup() {
	[ -n "${OTHER_BIN:-}" ] || skip 'needs OTHER_BIN'
	[ "$(form_of "$UPSTREAM_BIN")" != "$(form_of "$OTHER_BIN")" ]
	new_site 1 upstream
	on 1 config_set 's/{class: kdev,/& bdev_hotplug_range: ["0001:3b-3f"],/'
	CONF=$(metadata_of 1)/engine0/daos_nvme.conf
}

# runs_with BIN: the engine of that directory starts, and the file reads back.
runs_with() {
	ln -sf "$1/daos_engine" "$PROGRAMS"
	start_site ours
	[ "$(form)" = "$(form_of "$1")" ]
	start_agent
	rm -f "$H/read"
	daos filesystem copy --src daos://tank/box/value --dst "$H/read"
	cmp "$H/value" "$H/read"
}

store_file() {
	start_site ours
	create_pool tank
	start_agent
	head -c 3M /dev/urandom >"$H/value"
	daos container create --type POSIX tank box
	daos filesystem copy --src "$H/value" --dst daos://tank/box
	stop_site
}

# As nvme-add-device does, which takes only class nvme. A file that is written anew would name the drive otherwise.
add_drive() {
	new_drive 1 ssd2
	on 1 config_set "s|slots/ssd1|&, $H/1/slots/ssd2|"
	jq --arg path "$H/1/slots/ssd2" '.subsystems[0].config |=
		.[:-1] + [{params: {block_size: 0, name: "AIO_added_2_1_7", filename: $path}, method: "bdev_aio_create"}] + .[-1:]' \
		"$CONF" >"$H/conf.json"
	cp "$H/conf.json" "$CONF"
}

@test "nvme_conf: a host goes to the other engine and back, and keeps a drive that was added" {
	store_file
	add_drive
	for bin in "$OTHER_BIN" "$UPSTREAM_BIN"; do
		runs_with "$bin"
		[ "$(launches)" = 1 ]
		grep 'converted .*daos_nvme.conf' "$H/1/log/server.out"
		[ "$(device_uuids 1 | wc -l)" = 3 ]
		stop_site
	done
	diff <(jq . "$H/conf.json") <(jq . "$CONF")
}

@test "nvme_conf: behind a wrapper script, each engine starts at the second try" {
	printf '#!/bin/sh\nexec %s "$@"\n' "$PROGRAMS/daos_engine" >"$H/wrapper"
	chmod +x "$H/wrapper"
	on 1 config_line "engine_path: $H/wrapper"
	store_file
	for bin in "$OTHER_BIN" "$UPSTREAM_BIN"; do
		runs_with "$bin"
		[ "$(launches)" = 2 ]
		grep 'has refused hotplug_busid_range' "$H/1/log/server.out"
		run ! grep 'exited unexpectedly' "$H/1/log/server.out"
		stop_site
	done
}

@test "nvme_conf: the start's error and health name a kept file that the engine refuses" {
	local cause="refuses $CONF: it cannot read hotplug_busid_range"

	start_site ours
	stop_site
	on 1 config_set 's/^control_metadata: {/&allow_spdk_conf_override: true, /'
	on 1 config_line "engine_path: $PROGRAMS/daos_engine"
	ln -sf "$OTHER_BIN/daos_engine" "$PROGRAMS"
	run -1 server_command 1 config check
	[[ $output == *"but DAOS $(release_of "$OTHER_BIN") starts only with"* ]]
	start_host ours 1
	wait_until 120 health_says "$cause"
	dmg system health || true
	run -1 dmg system start
	echo "$output"
	[[ $output == *"$cause"* ]]
}

@test "nvme_conf: a takeover keeps upstream's file, and its preview names a conversion for the other engine" {
	local preview=(in_host 1 env PATH="$PROGRAMS:$PATH" daos_server config check --with-hardware -o "$H/1/conf/server.yml")

	on 1 config_set 's/bdev_hotplug_range: [^,]*/bdev_busid_range: 0x80-0x8f/' # which every release knows
	start_site upstream
	stop_site
	cp "$CONF" "$H/before"
	run "${preview[@]}"
	[[ $output == *'What will change'* && $output != *daos_nvme.conf* ]]
	ln -sf "$OTHER_BIN/daos_engine" "$PROGRAMS"
	run "${preview[@]}"
	[[ $output == *'daos_nvme.conf keeps its drives, and changes hotplug_busid_range from the '*80-8f*80-8f* ]]
	use_engine upstream
	start_site ours
	cmp "$H/before" "$CONF"
}
