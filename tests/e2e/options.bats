#!/usr/bin/env bats
# An option that is given twice, in each program. None of these runs gets as far as a system.
bats_require_minimum_version 1.5.0
load lib

# ignores VALUE COMMAND...: standard error has one such notice, and standard output has none.
ignores() {
	run --separate-stderr "${@:2}"
	# shellcheck disable=SC2154 # run sets it
	echo "$stderr"
	[ "$(grep -c 'more than once' <<<"$stderr")" = 1 ]
	[[ $stderr == *"\"$1\" is ignored"* && $output != *'more than once'* ]]
}

@test "each program names the value that it ignores" {
	cd "$BATS_TEST_TMPDIR"
	ignores first "$BIN/daos_server" config check -o first -o missing
	ignores first "$BIN/daos_agent" config check -o first -o missing
	ignores first "$BIN/daos_kv" -o first -o missing cont list tank
	ignores text "$BIN/daos_hwprobe" --topology text -t numa --help
	ignores 2 "$BIN/daos_engine" --cores 2 -t 3 --help
	ignores first "$BIN/daos_qualify" --output first --output second --version
	ignores first "$TOP/packaging/reboot-hosts" --hosts first --hosts second --hosts second --help
	ignores 2 "$TOP/scripts/quickstart" --hosts 2 --hosts 3 --help
}

@test "the properties of a new pool add up" {
	ignores 1G "$BIN/dmg" -o "$BATS_TEST_TMPDIR/missing" pool create -z 1G -z 2G -P rd_fac:0 -P svc_rf:0 tank
}
