#!/usr/bin/env bats
# daos_inspect with upstream's engine, agent, daos and libdaos.
# shellcheck disable=SC2154 # run sets stderr
bats_require_minimum_version 1.5.0
# shellcheck source=health.bash
. "$BATS_TEST_DIRNAME/health.bash"

export pool=tank
PATH=$PATH:$UPSTREAM_BIN

# start_pool HOSTS
start_pool() {
	new_site "$1" upstream 1
	write_control "'$(address 1)'"
	start_site ours
	start_agent
	create_pool -P "rd_fac:$(($1 > 1))" tank
}

# inspect STATUS COMMAND...
inspect() {
	run --separate-stderr "${@:2}"
	printf '%s\n' "$output" "$stderr"
	[ "$status" = "$1" ]
}
has_row() { tr -s ' ' <<<"$output" | sed 's/ $//' | grep -Fx -- "$1"; }
as_nobody() { env -u D_LOG_FILE setpriv --reuid nobody --regid nogroup --clear-groups "$H/daos_inspect" "$@"; }

@test "it finds closed, less redundant and foreign containers, beside a writer" {
	start_pool 3
	daos container create tank busy
	fill tank box RP_2G1
	start_load tank busy
	inspect 0 daos_inspect containers
	has_row 'tank 1 2 0 0 0'

	fill tank bare SX --properties rd_fac:0 --dir-oclass S1
	daos container create tank by-rank --properties rd_fac:1,rd_lvl:rank
	daos container create tank
	daos container create -- tank -a:b._
	inspect 3 daos_inspect containers tank
	has_row 'tank 1 6 0 2 0'
	has_row 'tank bare less-redundant rd_fac 0, rd_lvl node'

	daos container create tank foreign
	daos container set-owner tank foreign --user nobody@ --group nogroup@
	create_pool -P rd_fac:0 --user nobody@ --group nogroup@ private
	inspect 1 daos_inspect containers
	[[ $stderr == *'1 further pool'*'may not open 1 container'* ]]
	inspect 1 daos_inspect containers private missing
	[[ $output == *DER_NO_PERM*DER_NONEXIST* ]]

	# An ordinary user has no certificate, and still gets the pools' rd_fac.
	chmod 0755 "$H"
	install "$BIN/daos_inspect" "$H"
	dmg pool update-acl tank --entry A::nobody@:r
	inspect 1 as_nobody --json containers
	jq -e '.response | .unlisted_pools == 0 and (.pools[] | select(.label == "tank") | .rd_fac == 1 and
		([.containers[] | select(.state != "unchecked") | [.label, .state]] == [["foreign", "ok"]]))' <<<"$output"
	inspect 0 as_nobody containers private

	dmg pool exclude tank --ranks 2
	wait_until 240 is_rebuilt tank 2
	expect 'CONTAINERS_UNCHECKED.*daos_inspect containers tank' health
	inspect 2 block repair look-for-closed-containers.1
	has_row 'tank 1 7 1 1 1'
	has_row 'tank bare closed rd_fac 0, rd_lvl node'
	has_row 'tank by-rank less-redundant rd_fac 1, rd_lvl rank'
	has_row 'tank foreign unchecked permission denied'
	is_damaged tank/bare
	is_intact tank/box
	stop_load

	# A pool without engines gives no OK.
	dmg system stop --force
	inspect 1 daos_inspect containers --timeout 5s tank
	[[ $output == *'no answer within 5 s'* ]]
	inspect 1 daos_inspect containers --timeout 5s
}

# Through the library, because daos would take much longer than the check.
create_containers() {
	python3 - "${LIBDAOS:-$UPSTREAM_BIN/../lib64/libdaos.so.2}" "$1" <<-'END'
		import concurrent.futures, ctypes, sys
		daos, pool = ctypes.CDLL(sys.argv[1], ctypes.RTLD_GLOBAL), ctypes.c_uint64()
		assert daos.daos_init() == 0 and daos.daos_pool_connect2(b"tank", None, 2, ctypes.byref(pool), None, None) == 0
		def create(n): return daos.daos_cont_create_with_label(pool, b"c%d" % n, None, None, None)
		assert not any(concurrent.futures.ThreadPoolExecutor(8).map(create, range(int(sys.argv[2]))))
		assert daos.daos_pool_disconnect(pool, None) == 0
	END
}
has_child() { pgrep -P "$1" -f 'ask-libdaos -- [^ ]+ [^ ]+ ' >/dev/null; }

# A pool's leader opens and closes one container at a time, and waits for every target in each. With idle.so alone,
# the time would be that of the targets' sleep.
wake_idle_engines() {
	"${CC:-cc}" -O2 -shared -fPIC -o "$BATS_TEST_TMPDIR/wake_idle.so" "$BATS_TEST_DIRNAME/wake_idle.c" -ldl
	ENGINE_PRELOAD=${ENGINE_PRELOAD:+$ENGINE_PRELOAD:$BATS_TEST_TMPDIR/wake_idle.so}
}

@test "it checks a thousand containers, and leaves no handle after an interruption" {
	local n=${CONTAINERS:-1000} TIMEFORMAT='%R s, and %U + %S s of CPU' kind
	wake_idle_engines
	start_pool "${SERVERS:-3}"
	create_containers "$n"
	for kind in new used; do # the targets create a container when it is first opened
		{ time daos_inspect containers >"$H/out"; } 2>"$H/time"
		echo "# $n $kind containers: $(<"$H/time"); load $(cut -d' ' -f1 /proc/loadavg)" >&3
		grep "^OK: $n containers" "$H/out"
	done

	for signal in TERM INT; do # to the process group, as a terminal sends it
		setsid env --default-signal=INT daos_inspect containers >"$H/out" 2>&1 3>&- &
		wait_until 60 has_child $!
		kill -$signal -- -$!
		wait $! || [ "$(kill -l $?)" = $signal ]
		grep interrupted "$H/out"
	done
	wait_until 120 dmg pool destroy --recursive tank # refused while a handle is open
}
