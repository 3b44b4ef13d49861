#!/usr/bin/env bats
# What this server and upstream's ask of the helper and the engines of the reference host. See comparison/README.md.

TOOLS=$BATS_TEST_DIRNAME/comparison

# lives VARIANT SERVER...: all at once, each on a host of its own.
lives() {
	local server status=0
	local -A pids
	RECORDS=${KEEP:-$BATS_TEST_TMPDIR}/$1
	mkdir -p "$RECORDS"
	for server in "${@:2}"; do
		"$TOOLS/life" "$server" "$1" "$RECORDS/$server" >"$RECORDS/$server.out" 2>&1 3>&- &
		pids[$server]=$!
	done
	for server in "${@:2}"; do
		wait "${pids[$server]}" || { status=1 && tail -v -n 60 "$RECORDS/$server.out"; }
	done
	return $status
}

compare() {
	local status=0
	lives "$1" upstream ours reexec
	"$TOOLS/figures" "$RECORDS"/{upstream,ours,reexec} >&3 || status=1
	echo "upstream -> ours"
	"$TOOLS/compare" "$TOOLS/differences.txt" "$1" "$RECORDS"/{upstream,ours} || status=1
	echo "ours -> ours with a reexec before each step"
	"$TOOLS/compare" "$TOOLS/reexec.txt" "$1" "$RECORDS"/{ours,reexec} || status=1
	return $status
}

@test "both servers on the plain host" { compare plain; }
@test "both servers on a host with VMDs" { compare vmd; }
@test "both servers on a host with control_metadata.device" { compare metadata-device; }
@test "both servers on a host with sub-NUMA clustering" { compare snc; }
@test "both servers on a host with persistent memory" { compare pmem; }
@test "both servers on an idle, monitored host" { compare idle; }
