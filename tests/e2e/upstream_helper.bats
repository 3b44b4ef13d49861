#!/usr/bin/env bats
# The in-use check before a request goes to upstream's helper. That helper is a script that records its requests, and
# the host's drives are a directory in place of sysfs. tests/vm/upstream.guest does the same with real devices.
bats_require_minimum_version 1.5.0
load lib

USED=0000:81:00.0
FREE=0000:82:00.0

setup() {
	unshare --mount true 2>/dev/null || skip "needs root and a mount namespace"
	cd "$BATS_TEST_TMPDIR" || return
	install -D "$BIN/daos_server" bin/daos_server
	install -D "$BIN/daos_server_helper" libexec/daos_server_helper
	install /dev/stdin bin/daos_server_helper <<-END
		#!/bin/sh
		{ cat; echo; } >>"$PWD/requests"
		echo '{"Error":null,"Payload":{"Version":"2.8.0"}}'
	END
	drive $USED other
	drive $FREE vfio-pci
}

# drive ADDRESS DRIVER
drive() {
	mkdir -p "sys/bus/pci/devices/$1"
	echo 0x010802 >"sys/bus/pci/devices/$1/class"
	ln -sfn "../../drivers/$2" "sys/bus/pci/devices/$1/driver"
}

nvme() { unshare --mount sh -c 'mount --bind sys /sys && exec bin/daos_server nvme "$@" --ignore-config' sh "$@"; }

# The lists of the last request that changes drivers.
lists() { jq -rs 'map(.Payload | select(.TargetUser != null and .TargetUser != "")) | last | "\(.PCIAllowList)/\(.PCIBlockList)"' requests; }

@test "a prepare names only unused drives, with our helper in libexec and without it" {
	for _ in with without; do
		run -0 nvme prepare
		[[ $output == *"drive $USED stays with the kernel: it is in use by driver other"* ]]
		[ "$(lists)" = "$FREE/" ]
		rm -rf libexec requests
	done
}

@test "a prepare without an unused drive names none, because an empty list means all" {
	run -1 nvme prepare $USED
	[ "$(lists)" = 0000:00:00.0/ ]
}

@test "a reset blocks the drives in use" {
	run -0 nvme reset --pci-block-list 0000:83:00.0
	[ "$(lists)" = "/$USED 0000:83:00.0" ]
}

@test "nothing is sent if the check itself fails" {
	printf '#!/bin/sh\nexit 3\n' >libexec/daos_server_helper
	run -1 nvme prepare
	[[ $output == *"InUseCheck of daos_server_helper ended without an answer"* ]]
	[ "$(lists)" = null/null ]
}
