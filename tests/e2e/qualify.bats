#!/usr/bin/env bats
# daos_qualify without upstream's engine: its refusals, and that its sandbox leaves nothing. tests/qualify has the verdicts.
bats_require_minimum_version 1.5.0
load lib

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	mkdir upstream
	ln -s /bin/false upstream/daos
}

teardown() { [ -z "${command_pid:-}" ] || kill -KILL "$command_pid" 2>/dev/null || true; }

qualify() { "$BUILD_DIR/bin/daos_qualify" "$@"; }

# engine_does SCRIPT
engine_does() {
	printf '#!/bin/sh\ncd "%s"\n%s\n' "$PWD" "$1" >upstream/daos_engine
	chmod +x upstream/daos_engine
}

# exec_with_memory GIB: becomes the command. Other tests then do not decide whether there is enough.
exec_with_memory() {
	echo "MemAvailable: $(($1 << 20)) kB" >upstream/meminfo
	exec env --default-signal unshare --mount sh -c \
		'mount --bind upstream/meminfo /proc/meminfo && mount -t tmpfs none /sys/fs/cgroup && exec "$@"' \
		sh "$BUILD_DIR/bin/daos_qualify" --engine upstream/daos_engine
}

need_sandbox() { unshare --net --mount --pid --fork true 2>/dev/null || skip "needs root and namespaces"; }

has_no_process_in() {
	local link
	for link in /proc/[0-9]*/ns/pid; do
		has_ended "${link//[^0-9]/}" || [ "$(readlink "$link")" != "$1" ] || return 1
	done
}

@test "a missing engine and a bad output file are refused at once, with a way on" {
	PATH=$BUILD_DIR/bin:/usr/bin run -1 qualify
	[[ $output == *"upstream's daos_engine is not on PATH"*--engine* ]]
	run -1 qualify --engine upstream
	[[ $output == *'upstream is not a program'* ]]
	run -1 qualify --output missing/result
	[[ $output == *'cannot write to missing: No such file'* ]]
	echo kept >result
	run -1 --separate-stderr qualify --json --output result
	jq -e '.response == null and .status != 0 and (.error | test("result exists"))' <<<"$output"
	[ "$(<result)" = kept ]
}

@test "an unknown case is refused with the known ones, and chosen cases take no file" {
	for list in zeroed-byte,nothing '' stored-times; do
		run -2 qualify --cases "$list"
		[[ $output == *"there is no case \"${list#*,}\""*'destroyed-snapshot, dropped-batch'* ]]
	done
	run -2 qualify --cases zeroed-byte --output result
	[[ $output == *'not allowed with'* ]]
	touch engine_qualification.json
	run -1 qualify --cases zeroed-byte --engine upstream
	[[ $output == *'upstream is not a program'* ]]
}

@test "a lack of memory or an engine that does not start gives the reason, and no result" {
	need_sandbox
	engine_does 'echo "libmercury is missing" >&2; exit 3'
	run -1 exec_with_memory 2
	[[ $output == *'needs 18 GiB of memory, and 2.0 GiB are available'* ]]
	run -1 exec_with_memory 64
	[[ $output == *'the engine does not start: a server or an engine failed'*'libmercury is missing'* ]]
	[ "$(ls -A)" = upstream ]
}

@test "the system has its own namespaces, and no signal leaves anything behind" {
	local signal mounts kind
	need_sandbox
	mounts=$(</proc/self/mountinfo)
	engine_does 'readlink /proc/self/ns/* >new; ! test -w /proc/sys/vm/swappiness && mv new seen; exec sleep infinity'
	for signal in INT TERM KILL; do
		exec_with_memory 64 2>said 3>&- &
		command_pid=$!
		wait_until 60 test -e seen
		for kind in ipc mnt net pid; do
			run -1 grep -xF "$(readlink /proc/self/ns/$kind)" seen
		done
		run -1 has_no_process_in "$(grep -m 1 ^pid: seen)"
		kill -$signal "$command_pid"
		wait "$command_pid" || true
		[ $signal = KILL ] || grep interrupted said
		wait_until 60 has_no_process_in "$(grep -m 1 ^pid: seen)"
		rm seen said
		[ "$(ls -A)" = upstream ]
		[ ! -e /run/daos_qualify ]
		[ "$(</proc/self/mountinfo)" = "$mounts" ]
	done
}
