#!/usr/bin/env bats
# A client that only writes outlives a power failure of the hosts. See "Stale connections" in spec/engine-defects.md.
bats_require_minimum_version 1.5.0
# shellcheck source=integrity.bash
. "$BATS_TEST_DIRNAME/integrity.bash"

# One chunk, so the client always asks the same replica. The others connect to the client for the data.
write_chunk() { dd if="$H/data" bs=256k status=none >&"$file"; }

# The write after the power failure goes on in the background.
write_after_power_failure() {
	"${CC:-cc}" -shared -fPIC -o "$BATS_TEST_TMPDIR/same_pid.so" "$BATS_TEST_DIRNAME/same_pid.c" -ldl
	ENGINE_PRELOAD=${ENGINE_PRELOAD:+$ENGINE_PRELOAD:}$BATS_TEST_TMPDIR/same_pid.so
	CRT_TIMEOUT_S=10 modelled_site 3
	new_box RP_3G1
	mount_box RP_3G1
	head -c 64k /dev/urandom >"$H/data"
	exec {file}>"$H/RP_3G1/file"
	write_chunk
	cut_power 1 2 3
	start_site ours
	{ write_chunk && touch "$H/written"; } 3>&- &
	LOAD_PID=$!
	wait_until 300 has_written_or_repeats
}

timeouts() { cat "$H"/?/log/engine0.log* | grep -c 'bulk transfer failed: -1011'; }
has_written() { [ -e "$H/written" ]; }
# Each of the six targets may cost one timeout.
has_written_or_repeats() { has_written || [ "$(timeouts)" -gt 6 ]; }

write_has_ended() {
	has_written && return
	echo "the write waits after $(timeouts) failed transfers"
	return 1
}

@test "known: a client's write goes on after a power failure, although the engines get their former pids" {
	write_after_power_failure
	known_defect same-pid 'the write waits after' write_has_ended
}

@test "remedy: that write ends once the client's host has closed its stale connections" {
	local host
	write_after_power_failure
	for host in 1 2 3; do
		fabric_address=$NET.$host block engine-faults stale-connections.1
	done
	wait_until 120 has_written
	cat "$H/data" "$H/data" | cmp - "$H/RP_3G1/file"
}
