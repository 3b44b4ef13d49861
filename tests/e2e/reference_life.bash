# The life of the reference host, as steps that work with this server and with upstream's. Load it after reference_host.
# shellcheck shell=bash

ranks_are() { [ "$(dmg -j system query 2>/dev/null | jq -r '[.response.members[]?.state] | join(" ")')" = "$1 $1" ]; }
await_engines() {
	await_entries 2 engine reply SetUp
	wait_until 60 ranks_are joined
}
# An erase restarts the server, whose engines also ask just before that.
asks_for_format() { [ "$(sed -n '/listening on/,$p' "$H/log/server.out" | grep -c 'format required on instance')" -ge 2 ]; }
has_variant() { [[ $(<"$H/lab/variants") == *$1* ]]; }
# shows COUNT TEXT COMMAND...: the command succeeds, and that many lines have the text.
shows() {
	local output
	output=$("${@:3}") && [ "$(grep -c -- "$2" <<<"$output")" = "$1" ] && return
	echo "expected $1 lines with '$2' from ${*:3}: $output" >&2
	return 1
}
drives_in_state() { shows "$1" "State:$2" dmg storage query list-devices; }

life_scan() { shows 1 '16 controllers' dmg storage scan; }

life_generate() {
	local options=(--use-tmpfs-scm --control-metadata-path /var/daos/meta)
	! has_variant pmem || options=()
	! has_variant snc || options+=(--num-engines 2) # upstream wants drives on every node otherwise
	dmg config generate --ms-replicas 127.0.0.1 "${options[@]}" >"$H/conf/generated.yml"
	shows 2 'fabric_iface: ib' cat "$H/conf/generated.yml"
}

life_first_start() {
	start_server
	wait_until 60 asks_for_format
}

life_format() {
	dmg storage format
	await_engines
}

life_query() {
	life_scan
	dmg storage query usage
	shows 16 State:NORMAL dmg storage query list-devices --health
}

life_shutdown() { reboot_host; }

life_boot() {
	start_server
	await_engines
}

life_stop() {
	dmg system stop
	wait_until 60 ranks_are stopped
}

life_start() {
	dmg system start
	await_engines
}

life_leds() {
	shows 16 QUICK_BLINK dmg storage led identify -l 127.0.0.1
	shows 16 LED: dmg storage led check -l 127.0.0.1
	shows 16 LED:OFF dmg storage led identify --reset -l 127.0.0.1
}

# By docs/repair.md, "Replace a drive by hotplug".
life_replace() {
	local slot=${DRIVES[13]} old
	old=$(uuid_of "$slot")
	dmg storage set nvme-faulty --force -l 127.0.0.1 --uuid "$old"
	machine pull "$slot"
	await_entries 1 engine event '.* unplugged'
	machine insert "$slot"
	has_variant vmd || dmg storage nvme-rebind -l 127.0.0.1 -a "$slot"
	await_entries 1 engine event 'Detected hot plugged.*'
	drives_in_state 1 NEW
	dmg storage replace nvme -l 127.0.0.1 --old-uuid "$old" --new-uuid "$(uuid_of "$slot")"
	drives_in_state 16 NORMAL
}

life_forced_format() {
	local old
	old=$(uuid_of "${DRIVES[0]}")
	dmg storage format --force -l 127.0.0.1
	await_engines
	[ "$(uuid_of "${DRIVES[0]}")" != "$old" ]
}
