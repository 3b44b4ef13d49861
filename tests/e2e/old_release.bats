#!/usr/bin/env bats
# The preview of `config check --with-hardware` on a host that has DAOS 2.6.
bats_require_minimum_version 1.5.0
load lib

# A host of 72.5 GiB that is no replica, with 2.6's engine and its example for MD-on-SSD.
setup() {
	new_host
	unshare --mount true 2>/dev/null || skip "needs root"
	CONF=$H/meta/daos_control/engine0/daos_nvme.conf
	mkdir -p "${CONF%/*}"
	config_set '/^system_ram_reserved/d; /^disable_hugepages/d; s/^mgmt_svc_replicas.*/access_points: [192.0.2.1]/'
	config_set 's/targets: 1/targets: 2/; s/class: dir/class: ram/'
	config_set 's/^  log_mask.*/&\n  env_vars: [DAOS_TARGET_OVERSUBSCRIBE=1]/'
	echo "  - {class: file, bdev_list: [$H/drive], bdev_size: 1, bdev_roles: [wal, meta, data]}" >>"$H/conf/server.yml"
	config_line "control_metadata: {path: $H/meta}"
	config_line "engine_path: $H/engine"
	memory 74240
	engine 2.6.5
}
teardown() {
	! mountpoint -q "$H/scm0" || umount "$H/scm0"
	end_host
}

memory() { sed -E "s/^(Mem[A-Za-z]+):.*/\1: $(($1 << 10)) kB/; s/^(Hugepagesize):.*/\1: 2048 kB/" /proc/meminfo >"$H/meminfo"; }
engine() {
	printf '\0%s\0%s\0' "$1" 'DAOS I/O Engine (v%s)' >"$H/engine"
	chmod +x "$H/engine"
}
formatted_by() {
	sed "s|\"filename\": .*\"|\"filename\": \"$H/drive\"|" "$TOP/tests/data/upstream/daos_nvme.conf" >"$CONF"
	[ "$1" != 2.6 ] || sed -i 's/transport_retry_count/retry_count/' "$CONF"
}
# ramdisk SIZE USED
ramdisk() {
	mount -t tmpfs -o "size=$1" tmpfs "$H/scm0"
	fallocate -l "$2" "$H/scm0/vos-0"
}
without_md_on_ssd() { config_set '/^control_metadata/d; /class: file/d'; }

check() {
	# shellcheck disable=SC2016 # for the inner shell
	unshare --mount sh -c 'mount --bind "$0" /proc/meminfo && { [ -z "$1" ] || mount --bind "$2" "$1"; } && shift 2 &&
		exec "$@"' "$H/meminfo" "${THP:-}" "$H/thp" \
		"$BIN/daos_server" config check --with-hardware -o "$H/conf/server.yml"
}
# previews STATUS PATTERN
previews() {
	run check
	echo "$output"
	# shellcheck disable=SC2053 # a pattern
	[[ $status == "$1" && $output == *$2* ]]
}

@test "with the engine of 2.6, a host that is no replica describes the move, and changes nothing" {
	formatted_by 2.6
	find "$H" -printf '%p %T@\n' >"$BATS_TEST_TMPDIR/before"
	previews 1 'is DAOS 2.6.5, but this server needs 2.8*cannot go back*refuses the dmg of 2.6*--allow-unavailable'
	[[ $output == *'2.6.5) must be replaced'*'Engine 2.8.1 gets the library'*'will open the MD-on-SSD pools'* ]]
	[[ $output != *daos_qualify* && $output != *'keeps all its defects'* && $output != *Backups:* ]]
	find "$H" -printf '%p %T@\n' | diff "$BATS_TEST_TMPDIR/before" -
}

@test "a replica describes the takeover and the move" {
	config_set "s/^access_points.*/access_points: ['127.0.0.1:$PORT']/"
	tar -xmf "$TOP/tests/data/upstream/log-only/data.tar.gz" --no-same-owner -C "$H/meta/daos_control" --strip-components 1 host1
	previews 1 'will take over*From DAOS 2.6*Backups:*system_ram_reserved: 16'
}

@test "with new packages, the files of the last server decide" {
	engine 2.8.0
	formatted_by 2.8
	config_line 'disable_engine_corrections: true'
	printf 'port: 1\nmgmt_svc_replicas:\n- a:1\n' >"$H/run/.daos_server.active.yml"
	previews 0 'no problems found'
	[[ $output != *2.6* ]]
	printf 'port: 1\naccess_points:\n- a:1\n' >"$H/run/.daos_server.active.yml"
	previews 1 'From DAOS 2.6'
	rm "$H/run/.daos_server.active.yml"
	formatted_by 2.6
	previews 1 'From DAOS 2.6'
	engine 2.4.2
	previews 1 'is DAOS 2.4.2, but'
	[[ $output != *'From DAOS 2.6'* && $output != *daos_qualify* ]]
}

@test "pools that will not open are an error with a way on, but only with MD-on-SSD" {
	formatted_by 2.6
	config_line 'disable_engine_corrections: true'
	previews 1 'pools of 2.6 will not open*Remove disable_engine_corrections'
	engine 2.8.0
	previews 1 'pools of 2.6 will not open*Remove disable_engine_corrections*a takeover would fail'
	config_set /^disable_engine_corrections/d
	previews 0 'will open the MD-on-SSD pools'
	engine 2.8.9
	previews 1 'pools of 2.6 will not open*daos_qualify'
	printf '#!/bin/sh\n' >"$H/engine"
	previews 0 'will open only if the script passes'

	without_md_on_ssd
	engine 2.6.5
	config_line 'disable_engine_corrections: true'
	previews 1 'From DAOS 2.6'
	[[ $output != *MD-on-SSD* && $output != *DAOS_BS_CLUSTER_MB* && $output != *hotplug* ]]
}

@test "a result counts only if it has the defect as corrected or not found" {
	result() {
		local json
		json=$(jq -cSn --arg library "$(readelf -n "$BIN/daos_server_corrections.so" | sed -n 's/.*Build ID: //p')" \
			"{format: 1, engine: {modules: {daos_engine: \"aa\"}}, library: \$library, defects: [$1]}")
		jq --arg sum "$(printf %s "$json" | sha256sum | cut -c -64)" '.sha256 = $sum' <<<"$json" >"$H/result.json"
		chmod 0644 "$H/result.json"
	}
	config_line "engine_qualification: $H/result.json"
	for row in '' '{id: "old-headers", verdict: "not decided", install: true}'; do
		result "$row"
		previews 1 'pools of 2.6 will not open*qualify the engine again'
	done
	for row in 'verdict: "corrected", install: true' 'verdict: "not found", install: false'; do
		result "{id: \"old-headers\", $row}"
		previews 1 'will open the MD-on-SSD pools'
	done
}

@test "the listed lines are accepted, and leave nothing to list" {
	engine 2.8.0
	formatted_by 2.6
	config_line 'fabric_auth_key: secret'
	previews 0 'shrinks from 52 GiB to 4 GiB. It is not mounted*after the server of 2.6 has stopped*Settings to add:'
	[[ $output == *'D_PROVIDER_AUTH_KEY=KEY in client_env_vars'* && $output != *secret* ]]
	preview=$output
	[ "$(grep -E '^    [a-z_]+: \w+$' <<<"$preview" | xargs)" = \
		'system_ram_reserved: 16 disable_hotplug: true disable_engine_auto_restart: true scm_hugepages_disabled: false' ]
	config_line "$(grep -B1 'At the top level' <<<"$preview" | grep -oE '[a-z_]+: \w+$' | sed '$!s/$/\\/')"
	config_set 's/class: ram/&\n    scm_hugepages_disabled: false/'
	config_set "s/env_vars: \[/&$(sed -n 's/^    \(\w*=\w*\) in env_vars of engine 0.*/\1, /p' <<<"$preview" | xargs) /"
	config_line 'client_env_vars: [D_PROVIDER_AUTH_KEY=secret]'
	previews 0 'keeps its 52 GiB*Settings to add: none'
	[[ $output != *'Settings that keep'* ]]
}

@test "a key that the file has is not listed, also under its old name" {
	config_line 'enable_hotplug: false'
	config_line 'system_ram_reserved: 64'
	previews 1 'keeps its 4 GiB'
	[[ $output != *'disable_hotplug: true'* && $output != *system_ram_reserved:* ]]
}

@test "two engines share the loss, and a variable is listed only for the engine that lacks it" {
	sed -n '/^- targets/,$p' "$H/conf/server.yml" | sed "s/scm0/scm1/; s/engine0/engine1/; s|/drive|&1|
		s/iface_port: .*/iface_port: $(free_port)/; s/env_vars: \[/&DAOS_BS_CLUSTER_MB=64, /" >"$H/second"
	cat "$H/second" >>"$H/conf/server.yml"
	memory 131072
	previews 1 'engine 0 (*) shrinks from 52 GiB to 28 GiB*engine 1 (*) shrinks from 52 GiB to 28 GiB*system_ram_reserved: 16'
	[[ $output == *'CLUSTER_MB=32 in env_vars of engine 0'* && $output != *'CLUSTER_MB=32 in env_vars of engine 1'* ]]
}

@test "a host with PMem and NVMe has no ramdisk to compare, but its transparent hugepages" {
	THP=/sys/kernel/mm/transparent_hugepage/enabled
	[ -e $THP ] || skip "the kernel has no transparent hugepages"
	config_set '/^control_metadata/d; s|class: ram|class: dcpm\n    scm_list: [/dev/pmem99]|'
	config_set "s/{class: file.*/{class: nvme, bdev_list: ['ffff:ff:00.0']}/"
	echo 'always madvise [never]' >"$H/thp"
	previews 1 'From DAOS 2.6*disable_hotplug: true'
	[[ $output != *amdisk* && $output != *'allow_thp: true'* ]]
	echo '[always] madvise never' >"$H/thp"
	previews 1 'Settings to add:*allow_thp: true'
}

@test "a size that memory no longer allows needs the old reserve, and one that it allows does not" {
	config_set 's/class: ram/&\n    scm_size: 40/'
	previews 1 'has 40 GiB, but memory will allow only 4 GiB*system_ram_reserved: 16'
	[[ $output == *'Fix: lower system_ram_reserved (now 64'* ]]
	memory 131072
	previews 1 'keeps its 40 GiB'
	[[ $output != *system_ram_reserved:* ]]
	config_set /scm_size/d
	memory 32768
	previews 1 'has 12 GiB, but memory will allow only 0 GiB*system_ram_reserved: 16'
}

@test "the pools are measured on the mounted ramdisk" {
	engine 2.8.0
	formatted_by 2.6
	ramdisk 52g 1M
	previews 0 'shrinks from 52 GiB to 4 GiB. Its pools take 1.0 MiB and fit'
}

@test "pools that do not fit are an error, until the listed line is added" {
	engine 2.8.0
	formatted_by 2.6
	truncate -s 6G "$H/image" # unlike a tmpfs, it allocates 5 GiB without using any
	mkfs.ext4 -q -O ^has_journal "$H/image"
	mount -o loop,noinit_itable "$H/image" "$H/scm0" || skip "needs a loop device"
	fallocate -l 5G "$H/scm0/vos-0"
	previews 1 'to 4 GiB. Its pools take 5.0 GiB and do not fit*system_ram_reserved: 16*ramdisks will be too small'
	config_line 'system_ram_reserved: 16'
	previews 1 'is mounted there, not a ramdisk*keeps its 52 GiB. Its pools take 5.0 GiB and fit'
	[[ $output != *'too small'* ]]
}

@test "without MD-on-SSD, the mounted ramdisk must keep its size, also against the new hugepages" {
	without_md_on_ssd
	memory $((73 << 10))
	ramdisk 56g 1M
	previews 1 'shrinks from 56 GiB to 7 GiB*Do not unmount it*system_ram_reserved: 15*ramdisks will be too small'
	config_line 'system_ram_reserved: 15'
	previews 1 'keeps its 56 GiB. Its pools take 1.0 MiB and fit'
}

@test "a size that was lowered in the file does not hide that the mounted ramdisk shrinks" {
	config_set 's/class: ram/&\n    scm_size: 4/'
	ramdisk 52g 1M
	previews 1 'shrinks from 52 GiB to 4 GiB'
}
