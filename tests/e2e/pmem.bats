#!/usr/bin/env bats
# daos_server scm with the real libndctl, on a mocked sysfs and a mock of ipmctl.
bats_require_minimum_version 1.5.0
load lib

setup() {
	unshare --mount true || skip "needs a mount namespace"
	H=$BATS_TEST_TMPDIR
	SYS=$H/sys
	mkdir -p "$SYS"/{class/nd,dev/char,bus/nd/devices} "$H/sbin"
	install /dev/stdin "$H/sbin/ipmctl" <<-END
		#!/bin/sh
		echo "\$*" >>$H/ipmctl.log
		case \$* in
		'show -o nvmxml -region') cat $H/regions ;;
		'show -d ConfigurationStatus -dimm -socket '*) cat $H/status\$6 2>/dev/null || echo 'ConfigurationStatus=Not configured' ;;
		esac
	END
	echo 'There are no Regions defined in the system.' >"$H/regions"
	bus 0 ACPI.NFIT
}

scm() {
	# shellcheck disable=SC2016 # the inner shell expands them
	unshare --mount sh -c 'mount --bind "$0/sys" /sys && mount --bind "$0/sbin" /usr/sbin && exec "$@"' \
		"$H" "$BIN/daos_server" scm "$@" --ignore-config
}

# attributes DIRECTORY NAME=VALUE...
attributes() {
	local pair
	for pair in "${@:2}"; do
		[[ ${pair%%=*} == */* || ! -d $1 ]] && mkdir -p "$(dirname "$1/${pair%%=*}")"
		echo "${pair#*=}" >"$1/${pair%%=*}"
	done
}

# bus NUMBER PROVIDER: later modules and regions are on it.
bus() {
	BUS=$SYS/devices/ndbus$1
	attributes "$BUS" commands= provider="$2" wait_probe=1 "ndctl$1/dev=250:$1"
	[ "$2" != ACPI.NFIT ] || attributes "$BUS" nfit/revision=1
	ln -s .. "$BUS/ndctl$1/device"
	ln -sr "$BUS/ndctl$1" "$SYS/class/nd/"
	ln -sr "$BUS/ndctl$1" "$SYS/dev/char/250:$1"
}

# module SOCKET [FLAGS]
module() {
	attributes "$BUS/nmem$1" "dev=249:$1" commands=cmd_call modalias=nd:t1 flags= "nfit/id=8089-a2-$1" \
		"nfit/handle=0x${1}001" "nfit/phys_id=0x2$1" nfit/family=0 nfit/dsm_mask=0 "nfit/flags=${2:-}"
	ln -sr "$BUS/nmem$1" "$SYS/bus/nd/devices/"
}

# region NUMBER [MODULE]: one namespace fills it.
region() {
	local dir=$BUS/region$1 size=$((126 << 30)) type=$((3 + $#))
	attributes "$dir" size=$size mappings=$(($# - 1)) read_only=0 modalias=nd:t2 nstype=$type set_cookie=0x1 \
		numa_node=0 align=0x1000000 available_size=0 persistence_domain=memory_controller
	[ $# = 1 ] || attributes "$dir" "mapping0=nmem$2,0,$size,0"
	attributes "$dir/namespace$1.0" nstype=$type size=$size force_raw=0 numa_node=0 'sector_size=[512]' alt_name= \
		modalias=nd:t$type "uuid=00000000-0000-4000-8000-00000000000$1" holder= "block/pmem$1/dev="
	ln -sr "$dir" "$SYS/bus/nd/devices/"
	ln -s /sys "$dir/driver"
	ln -s /sys "$dir/namespace$1.0/driver"
}

ipmctl_lists_region() { echo "<RegionList><Region><SocketID>0x000$1</SocketID></Region></RegionList>" >"$H/regions"; }

@test "new modules get their regions, although the firmware has not mapped them" {
	module 0 'map_fail '
	module 1 'map_fail '
	run -0 scm prepare --force
	[[ $output == *reboot* ]]
	grep -x 'create -f -goal PersistentMemoryType=AppDirect' "$H/ipmctl.log"
}

@test "new modules beside a prepared socket get their region by its number" {
	module 0
	module 1 'map_fail '
	region 0 0
	ipmctl_lists_region 0
	run -0 scm prepare --force
	[[ $output == *'socket 1 has PMem modules but no region'* ]]
	run -1 grep create "$H/ipmctl.log"
	run -0 scm prepare --force --socket 1
	grep 'create .*-socket 1' "$H/ipmctl.log"
}

@test "a prepare does not replace a region that only ipmctl sees, or may see" {
	module 0
	ipmctl_lists_region 0
	run -1 scm prepare --force
	[[ $output == *'socket 0 is unhealthy'* ]]
	module 1 'map_fail '
	echo 'ConfigurationStatus=Failed - Broken interleave' >"$H/status1"
	run -1 scm prepare --force --socket 1
	[[ $output == *'socket 1 is unhealthy'* ]]
	rm "$H/regions"
	run -1 scm prepare --force
	[[ $output == *'ipmctl show failed'* ]]
	run -1 grep create "$H/ipmctl.log"
	ipmctl_lists_region 0
	run -0 scm reset --force --socket 0
	grep 'create .*-socket 0' "$H/ipmctl.log"
}

@test "a module without a region has the firmware's size, or an unknown one" {
	local record=$SYS/firmware/dmi/entries/17-0
	module 0
	module 1
	mkdir -p "$record"
	python3 -c 'import struct, sys; sys.stdout.buffer.write(struct.pack("<BBH8xH14xI2x", 17, 32, 0x21, 0x7FFF, 128 << 10))' >"$record/raw"
	run -0 scm scan
	grep 'unknown .*8089-a2-0' <<<"$output"
	grep '128 GiB .*8089-a2-1' <<<"$output"
}

@test "a socket whose modules were not mapped is reported, and a reset requests a new region" {
	module 0
	module 1
	region 0 0
	run -0 scm prepare --force
	[[ $output == *'socket 1 has PMem modules but no region'* ]]
	module 2 'map_fail ' # the kernel ends each flag with a space
	ipmctl_lists_region 2
	run -1 scm prepare --force
	[[ $output == *'socket 2 is unhealthy'*8089-a2-2*'scm reset --socket 2'* ]]
	run -0 scm prepare --force --socket 0
	run -1 grep create "$H/ipmctl.log"
	run -0 scm reset --force --socket 2
	grep 'create .*-socket 2' "$H/ipmctl.log"
}

@test "regions without modules do not count in a prepare" {
	module 0
	region 0 0
	bus 1 e820
	region 1
	region 2
	rm "$BUS/region1/namespace1.0/driver"
	run -0 scm prepare --force
	[[ $output == *pmem0* && $output != *pmem2* ]]
	run -0 scm scan
	[[ $output == *pmem2* ]]
}
