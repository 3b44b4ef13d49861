#!/usr/bin/env bats
# What both dmg programs print for the same system, in a pipe and on a pseudo-terminal of 80 columns.
bats_require_minimum_version 1.5.0
# shellcheck source=hosts.bash
. "$BATS_TEST_DIRNAME/hosts.bash"

# shown pipe|terminal PROGRAM ARGUMENT...: both streams, and the exit status.
shown() {
	local command status=0
	command=$(printf '%q ' env -u NO_COLOR TERM=xterm "$2" -o "$H/conf/control.yml" "${@:3}")
	if [ "$1" = terminal ]; then
		SHELL=/bin/bash script -qec "stty cols 80 rows 24 -onlcr; $command" /dev/null </dev/null || status=$?
	else
		bash -c "$command" </dev/null 2>&1 || status=$?
	fi
	echo "exit status $status"
}

# agree PLACE ARGUMENT...
agree() { diff <(shown "$1" "$UPSTREAM_BIN/dmg" "${@:2}") <(shown "$1" "$BIN/dmg" "${@:2}"); }

# The pools' figures can change between two commands, so a comparison may be repeated.
all_agree() {
	local command place status=0
	while read -ra command; do
		for place in pipe terminal; do
			wait_until 10 agree $place "${command[@]}" >/dev/null || agree $place "${command[@]}" || status=1
		done
	done
	return $status
}

# `system get-attr` is left out, because upstream's prints a dump of its buffer.
@test "both dmg programs print the same, in a pipe and on a terminal" {
	TARGETS=1 new_site 2 upstream
	start_site ours
	create_pool tank
	all_agree <<-END
		system query
		system query -v
		system query -v --rank-hosts $(address 2)
		system leader-query
		system get-prop
		pool list
		pool list -v
		pool query tank
		pool query --health-only tank
		pool query-targets tank --rank 0
		pool get-prop tank
		pool get-acl tank
		storage query usage
		storage query list-devices
		storage query list-pools
		network scan
	END
	dmg pool destroy tank
	dmg system stop
	all_agree <<-END
		system query
		system query -v
		system stop
	END
}
