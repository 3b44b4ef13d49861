#!/usr/bin/env bats
# dmg system health and ok-to-stop, with each problem brought about by its real cause.
# shellcheck source=lib.bash
. "$BATS_TEST_DIRNAME/lib.bash"
# shellcheck source=pools.bash
. "$BATS_TEST_DIRNAME/pools.bash"

teardown() {
	local pid
	for pid in ${FROZEN:-}; do
		kill -CONT "$pid" 2>/dev/null || true
	done
	[ -z "${WATCHER:-}" ] || kill "$WATCHER"
	[ -z "${SHAPED:-}" ] || tc qdisc del dev lo root
	[ -z "${MOUNTED:-}" ] || umount -l "$MOUNTED"
	[ -n "${BATS_TEST_COMPLETED:-}" ] || cat "$BATS_TEST_TMPDIR/report" >&2
	if [ -n "${N_HOSTS:-}" ]; then end_hosts; else end_host; fi
}

# report ARGUMENT...: keeps the JSON of `dmg system ARGUMENT...`.
report() { dmg_json system "$@" >"$BATS_TEST_TMPDIR/report" 2>/dev/null; }
# field ID KEY: of the problems or reasons with that id in the last report.
field() { jq -r ".response | (.problems // .reasons)[] | select(.id == \"$1\") | .$2" "$BATS_TEST_TMPDIR/report"; }
ids() { jq -r '.response | [(.problems // .reasons)[].id] | unique | join(" ")' "$BATS_TEST_TMPDIR/report"; }
# shows ID...: the command fails and reports at least these.
shows() {
	local id found
	! report health || return 1
	found=" $(ids) "
	for id; do
		[[ $found == *" $id "* ]] || return 1
	done
}
shows_only() { ! report health && [ "$(ids)" = "$*" ]; }
healthy() { report health; }
# refuses HOSTS ID...: ok-to-stop says no for exactly these reasons.
refuses() { ! report ok-to-stop "$1" && [ "$(ids)" = "${*:2}" ]; }
# apply_fix ID: runs the dmg command that ends the problem's fix.
apply_fix() {
	local fix words
	fix=$(field "$1" fix | head -n 1)
	read -ra words <<<"${fix##*dmg }"
	dmg "${words[@]}"
}
freeze() {
	FROZEN+=" $1"
	kill -STOP "$1"
}
# corrupt_memory PID OLD NEW: replaces an attribute's value in the process's heap, where it follows its key and a zero.
# The cached log entry stays intact: a new leader sends it again, and the followers would stop.
corrupt_memory() {
	python3 - "$@" <<-'PY'
		import re, sys
		pid, old, new = sys.argv[1], sys.argv[2].encode(), sys.argv[3].encode()
		with open(f"/proc/{pid}/mem", "r+b", 0) as memory:
		    for fields in map(str.split, open(f"/proc/{pid}/maps").readlines()):
		        start, end = (int(word, 16) for word in fields[0].split("-"))
		        if fields[1] == "rw-p" and fields[5:] in ([], ["[heap]"]) and end - start < 1 << 26:
		            memory.seek(start)
		            for match in re.finditer(b"(?<=\0)" + old, memory.read(end - start)):
		                memory.seek(start + match.start())
		                memory.write(new)
	PY
}

@test "servers, replicas and ranks, from an unformatted system to a dead one" {
	new_hosts 3
	shows_only SERVER_UNREACHABLE SYSTEM_UNREACHABLE
	[ "$(field SERVER_UNREACHABLE hosts)" = "$NET.[1-3]:$PORT" ]
	refuses "$NET.1" STOP_UNKNOWN
	each_host start_server
	wait_until 20 shows_only SYSTEM_UNFORMATTED
	apply_fix SYSTEM_UNFORMATTED
	wait_until 30 healthy

	"$DMG" -o "$H/conf/control.yml" system health --watch >"$H/watch" 3>&- &
	WATCHER=$!
	wait_until 20 grep -q 'Z OK$' "$H/watch"
	dmg system stop --ranks 1
	wait_until 20 grep -qx '    dmg -o /.*/control.yml system start --ranks 1' "$H/watch"
	grep -q '^\[WARN\] RANK_NOT_JOINED (ranks 1, hosts [^ ]*)$' "$H/watch"
	kill "$WATCHER"
	WATCHER=

	dmg system exclude --ranks 1
	wait_until 20 shows_only RANK_ADMIN_EXCLUDED
	wait_until 20 dmg system health --ignore CLOCK_SKEW,RANK_ADMIN_EXCLUDED
	run dmg system health --ignore RANK_ADMIN_EXCLUDE
	[[ $status = 1 && $output == *"did you mean RANK_ADMIN_EXCLUDED"* ]]
	apply_fix RANK_ADMIN_EXCLUDED
	wait_until 20 shows_only RANK_NOT_JOINED
	apply_fix RANK_NOT_JOINED
	wait_until 30 healthy

	wait_until 20 report ok-to-stop "$NET.3"
	wait_until 20 refuses "$NET.[2-3]" STOP_MS_QUORUM
	run dmg system ok-to-stop "$NET.[3-4]"
	[[ $status = 1 && $output == *"$NET.4 is neither a replica nor the host of a rank"* ]]
	run dmg system ok-to-stop "$NET.2" "$NET.3"
	[[ $status = 1 && $output == *"unexpected arguments"* ]]

	# The first host of the list, which began as the leader.
	freeze "${HOSTS[1]}"
	first_is_down() { shows SERVER_UNREACHABLE && [ "$(field REPLICA_DOWN hosts)" = "$NET.1:$PORT" ]; }
	wait_until 20 first_is_down
	kill_host 1
	wait_until 20 refuses "$NET.2" STOP_MS_QUORUM
	[[ $(field STOP_MS_QUORUM hosts) == "$NET.[1-"* ]]
	wait_until 20 report ok-to-stop "$NET.1"

	kill_host 2
	wait_until 20 shows MS_NO_QUORUM
	[ "$(field MS_NO_QUORUM hosts)" = "$NET.[1-2]:$PORT" ]
	[ "$(jq -r .response.status "$BATS_TEST_TMPDIR/report")" = ERROR ]
	# A fix refers to no problem that the short report leaves out.
	run dmg system health
	for id in MS_NO_QUORUM $(grep -oP 'as \K[A-Z_]+(?= says)' <<<"$output"); do
		grep -qE "^\[[A-Z]+\] $id" <<<"$output"
	done
	freeze "${HOSTS[3]}"
	shows SYSTEM_UNREACHABLE
	kill_host 3
}

@test "a leader without an engine checks the pools, and the successor of a hung one is seen" {
	new_hosts_system 3
	uuid=$(dmg_json pool create --scm-size 16MiB --nsvc 3 tank | jq -r .response.uuid)
	wait_until 20 healthy
	leader=$(leader_host)
	rank=$(dmg_json system query | jq ".response.members[] | select(.addr == \"$NET.$leader:$PORT\") | .rank")
	dmg system stop --ranks "$rank"
	knows_pool_map() { shows POOL_DEGRADED && [[ $(field POOL_DEGRADED summary) == *"ranks of the pool are not"* ]]; }
	wait_until 20 knows_pool_map
	apply_fix RANK_NOT_JOINED

	# The election ends during the wait for the hung host. A slow machine may take longer, so this is repeated.
	sees_successor() {
		local pid seen=0
		wait_until 30 dmg system health --ignore POOL_DEGRADED
		pid=${HOSTS[$(leader_host)]}
		freeze "$pid"
		shows REPLICA_DOWN && [[ $(ids) != *MS_NO_LEADER* ]] || seen=1
		kill -CONT "$pid"
		return $seen
	}
	wait_until 10 sees_successor

	# A pool that changes during that wait is asked again.
	wait_until 30 dmg system health --ignore POOL_DEGRADED
	freeze "${HOSTS[$(($(leader_host) % 3 + 1))]}"
	follows_change() {
		local asker
		report health &
		asker=$!
		dmg system leader-query # waits for the hung host too, but less
		dmg pool set-prop "$uuid" "label:tank$RANDOM"
		! wait "$asker" && [[ $(ids) == *REPLICA_DOWN* && $(ids) != *POOL_UNCHECKED* ]]
	}
	wait_until 10 follows_change
}

@test "a wrong clock, another build, and an engine that was never formatted" {
	faketime=$(faketime_library) || skip "libfaketime is not installed"
	commit=$(daos_server -j version | jq -r '.response.revision // empty')
	[ -n "$commit" ] || skip "not built from a repository"
	new_hosts 3 1
	mkdir "$H/other"
	LC_ALL=C sed "s/build:$commit/build:${commit//?/0}/" "$BIN/daos_server" >"$H/other/daos_server"
	chmod +x "$H/other/daos_server"
	ln -s "$BIN"/{daos_engine,daos_hwprobe} "$H/other"
	on 1 start_server
	BIN=$H/other on 2 start_server
	# A wrapper keeps the library away from everything but the server.
	mkdir "$H/slow"
	cat >"$H/slow/daos_server" <<-SH
		#!/bin/sh
		ASAN_OPTIONS=\$ASAN_OPTIONS:verify_asan_link_order=0 LD_PRELOAD=$faketime FAKETIME=+90 \\
		DONT_FAKE_MONOTONIC=1 exec $BIN/daos_server "\$@"
	SH
	chmod +x "$H/slow/daos_server"
	BIN=$H/slow on 3 start_server
	each_host wait_until 20 await_format
	dmg storage format --wait
	wait_until 20 shows_only CLOCK_SKEW VERSION_MIXED
	[ "$(field CLOCK_SKEW hosts)" = "$NET.3:$PORT" ]
	[[ $(field CLOCK_SKEW summary) == *"ahead of"* ]]
	[[ $(field VERSION_MIXED 'hosts + .summary') == *"$NET.2:$PORT"*"build 000000000000"* ]]

	on 3 stop_server
	rm -r "$H/3/scm0/"*
	on 3 start_server
	wait_until 20 shows ENGINE_WITHOUT_RANK RANK_NOT_JOINED
	[[ $(field RANK_NOT_JOINED fix) == *"is mounted"*"lost for good"*": dmg storage format --replace -l $NET.3:$PORT"* ]]

	# Only a host without the database is left.
	kill_host 1
	wait_until 20 shows MS_NO_QUORUM SYSTEM_UNCHECKED
}

@test "servers without FactsSvc are judged by the requests that they have" {
	new_hosts 2 1
	mkdir "$H/older"
	LC_ALL=C sed 's/health\.FactsSvc/health.FactsOld/g' "$BIN/daos_server" >"$H/older/daos_server"
	chmod +x "$H/older/daos_server"
	ln -s "$BIN"/{daos_engine,daos_hwprobe} "$H/older"
	BIN=$H/older on 1 start_server
	on 2 start_server
	wait_until 20 shows SYSTEM_UNFORMATTED
	each_host wait_until 20 await_format
	dmg storage format --wait
	rank=$(dmg_json system query | jq ".response.members[] | select(.addr == \"$NET.1:$PORT\") | .rank")
	dmg pool create --scm-size 16MiB --ranks "$rank" tank
	wait_until 20 shows_only SERVER_UNSUPPORTED VERSION_MIXED
	[ "$(field SERVER_UNSUPPORTED hosts)" = "$NET.1:$PORT" ]
	wait_until 20 report ok-to-stop "$NET.2"
	wait_until 20 refuses "$NET.1" STOP_MS_QUORUM STOP_POOL_REDUNDANCY STOP_POOL_SERVICE
	kill_host 2
	wait_until 20 shows SERVER_UNREACHABLE
}

@test "certificates count as loaded, not as they are on disk" {
	new_system 1
	wait_until 20 healthy
	cp -rp "$H/certs" "$H/long"
	daos_server cert renew --days 10 "$H/certs"
	cp -f "$H/long/clients/"* "$H/certs/clients"
	wait_until 20 shows_only CERT_EXPIRING
	[[ $(field CERT_EXPIRING summary) == "your certificate $H/certs/admin.crt expires on"* ]]
	[[ $(field CERT_EXPIRING summary) != *server.crt* ]]
	kill -HUP "$SERVER_PID"
	server_expires() { shows CERT_EXPIRING && [[ $(field CERT_EXPIRING summary) == *"the server certificate"* ]]; }
	wait_until 20 server_expires

	mapfile -t past < <(validity -1)
	openssl x509 -in "$H/certs/agent.crt" -signkey "$H/certs/agent.key" "${past[@]}" -out "$H/certs/clients/old.crt"
	echo garbage >"$H/certs/clients/broken.crt"
	wait_until 20 shows CERT_EXPIRED CERT_UNCHECKED
	[[ $(field CERT_EXPIRED summary) == *clients/old.crt* && $(field CERT_UNCHECKED summary) == *clients/broken.crt* ]]

	rm "$H"/certs/clients/{old,broken}.crt
	daos_server cert renew "$H/certs"
	kill -HUP "$SERVER_PID"
	wait_until 20 healthy

	# A client that is connected outlives a reload, but not the replacement of its CA.
	"$DMG" -o "$H/conf/control.yml" system health --watch >"$H/watch" 3>&- &
	WATCHER=$!
	wait_until 20 grep -q 'Z OK$' "$H/watch"
	kill -HUP "$SERVER_PID"
	echo garbage >"$H/certs/clients/broken.crt"
	wait_until 20 grep -q CERT_UNCHECKED "$H/watch"
	[[ $(<"$H/watch") != *SYSTEM_UNREACHABLE* ]]
	daos_server cert create --key ec:P-256 --days 5 "$H/short"
	cat "$H/short/daosCA.crt" >>"$H/certs/daosCA.crt"
	kill -HUP "$SERVER_PID"
	trusts_both() { [ "$(dmg_json system certificates | jq '[.response.servers[0].certificates[] | select(.use == "ca")] | length')" = 2 ]; }
	wait_until 20 trusts_both
	rm -rf "$H/certs"
	mv "$H/short" "$H/certs"
	kill -HUP "$SERVER_PID"
	wait_until 20 grep -qz 'SERVER_UNREACHABLE[^[]*handshake failed' "$H/watch"
	wait_until 20 shows CERT_EXPIRING
	[[ $(field CERT_EXPIRING summary) == *"the CA certificate $H/certs/daosCA.crt"* ]]
}

@test "pools, devices and engines" {
	new_host 2
	printf '  - class: file\n    bdev_list: [%s]\n    bdev_size: 2\n' "$H/aio1" >>"$H/conf/server.yml"
	config_set "s|^    scm_mount: $H/scm0|&\n  - class: file\n    bdev_list: [$H/aio0]\n    bdev_size: 2|; /disable_hugepages/d"
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	kv() { daos_kv -o "$H/conf/kv.yml" "$@"; }
	start_server
	wait_until 20 await_format
	dmg storage format --wait
	dmg pool create --scm-size 16MiB --nvme-size 0 --nsvc 1 tank
	wait_until 20 healthy
	wait_until 20 refuses localhost STOP_MS_QUORUM STOP_POOL_REDUNDANCY STOP_POOL_SERVICE
	service=$(field STOP_POOL_SERVICE ranks)
	other=$((1 - service))

	dmg pool exclude tank --ranks $other
	wait_until 20 shows_only POOL_DEGRADED
	apply_fix POOL_DEGRADED
	wait_until 20 healthy

	dmg pool create --scm-size 16MiB --nvme-size 0 --ranks "$service" small
	kv cont create small box
	head -c 1M /dev/urandom >"$H/value"
	for ((i = 0; i < 14; i++)); do
		kv put small box "key$i" "$H/value"
	done
	wait_until 20 shows_only POOL_NEARLY_FULL
	[ "$(field POOL_NEARLY_FULL pool)" = small ]
	for size in 1M 512K 256K 128K 64K; do
		head -c $size /dev/urandom >"$H/value"
		while kv put small box "key$((i++))" "$H/value"; do :; done
	done
	wait_until 20 shows_only POOL_FULL
	dmg pool destroy --recursive small

	engine=$(engine_pids | head -n 1)
	freeze "$engine"
	wait_until 20 shows RANK_UNRESPONSIVE
	kill -CONT "$engine"
	dmg system stop --force
	wait_until 20 shows SYSTEM_STOPPED POOL_UNAVAILABLE RANK_NOT_JOINED
	dmg check enable
	wait_until 20 shows_only CHECKER_ENABLED
	dmg check disable

	stop_server
	mv "$H/aio1" "$H/aio1.away"
	start_server
	wait_until 30 shows DEVICE_FAULTY
	[[ $(field DEVICE_FAULTY summary) == "device "*" is unplugged" ]]
	uuid=$(dmg_json storage query list-devices | jq -r 'first(.. | objects | select(.ctrlr?.dev_state == "NORMAL") | .uuid)')
	dmg storage set nvme-faulty -l 127.0.0.1 -u "$uuid" --force
	is_faulty() { shows DEVICE_FAULTY && [[ $(field DEVICE_FAULTY summary) == *"device $uuid is faulty"* ]]; }
	wait_until 20 is_faulty
}

@test "replicas that elect, lag or diverge" {
	if [ "$(ip -o link | wc -l)" != 1 ] || ! tc qdisc add dev lo root tbf rate 1gbit burst 1m limit 4m; then
		skip "needs a network namespace and the tbf queueing discipline"
	fi
	SHAPED=1
	new_hosts_system 3
	dmg system set-attr marker:intact-value-4711
	# A slow machine may miss an election, so this is repeated.
	sees_election() {
		local leader seen=0
		wait_until 30 healthy
		leader=$(leader_host)
		kill_host "$leader"
		shows MS_NO_LEADER || seen=1
		on "$leader" start_server
		return $seen
	}
	wait_until 5 sees_election
	wait_until 30 healthy

	# Large packets are lost, as with a wrong MTU: heartbeats pass, and the missing entry does not.
	on 3 stop_server
	dmg system set-attr "large:$(head -c 90000 /dev/zero | tr '\0' x)"
	tc qdisc change dev lo root tbf rate 1gbit burst 16k limit 4m
	on 3 start_server
	wait_until 30 shows REPLICA_LAGGING
	[ "$(field REPLICA_LAGGING hosts)" = "$NET.3:$PORT" ]
	wait_until 20 refuses "$NET.2" STOP_MS_QUORUM
	tc qdisc change dev lo root tbf rate 1gbit burst 1m limit 4m

	# Two copies disagree, so no majority can repair either.
	kill_host 3
	freeze "${HOSTS[2]}"
	corrupt_memory "${HOSTS[2]}" intact-value-4711 broken-value-4711
	kill -CONT "${HOSTS[2]}"
	dmg system set-attr next:change
	wait_until 30 shows REPLICA_DIVERGED
	[ "$(field REPLICA_DIVERGED hosts)" = "$NET.[1-2]:$PORT" ]
}

@test "rebuild states and redundancy, as upstream's engine reports them" {
	new_host
	script_engine
	config_set '/disable_hugepages/d'
	printf '  - class: file\n    bdev_list: [%s]\n    bdev_size: 1\n' "$H/aio0" >>"$H/conf/server.yml"
	start_server
	wait_until 20 await_format
	dmg storage format --wait
	dmg pool create --scm-size 64MiB --nvme-size 1GiB tank
	answer PoolGetProp '{"properties": [{"number": 11, "numval": 1}]}'
	pool() {
		answer PoolQuery '{"total_targets": 8, "enabled_ranks": "[0]", "rebuild": {'"$1"'},
			"tier_stats": [{"total": 800, "free": 400, "min": 50, "mean": 50}]}'
	}
	pool '"state": "DONE"'
	wait_until 20 healthy
	answer SmdDevs '{"status": -1005}'
	run dmg storage query list-devices # health alone would ask again only after five minutes
	wait_until 20 shows_only DEVICE_UNCHECKED
	answer SmdDevs
	pool '"state": "BUSY"'
	wait_until 20 shows_only POOL_REBUILDING
	pool '"state": "IDLE", "status": -2027'
	wait_until 20 shows_only POOL_REBUILDING
	[ "$(field POOL_REBUILDING fix)" = "dmg pool rebuild start tank" ]
	pool '"state": "DONE", "status": -1007'
	wait_until 20 shows_only POOL_REBUILD_FAILED
	answer PoolQuery '{"status": -1011}'
	wait_until 20 shows_only POOL_UNCHECKED
	[[ $(field POOL_UNCHECKED summary) == *DER_TIMEDOUT* ]]
	wait_until 20 refuses 127.0.0.1 STOP_MS_QUORUM STOP_POOL_SERVICE STOP_UNKNOWN
	answer PoolDestroy '{"status": -1025}'
	run mgmt PoolDestroy '{"id": "tank", "force": true, "recursive": true}'
	wait_until 20 shows_only POOL_NOT_READY
}

@test "a large system is judged from what the leader has collected" {
	new_host
	script_engine # a real engine would declare the simulated ranks dead
	start_server --auto-format
	await_ranks 1
	storm=("$BUILD_DIR/tests/bench/storm" --server "127.0.0.1:$PORT" --state "$H/storm" --host-port "$(free_port)"
		--ca "$H/certs/daosCA.crt" --cert "$H/certs/server.crt" --key "$H/certs/server.key" --engines 2)
	"${storm[@]}" --hosts 80 join
	"${storm[@]}" hosts >"$H/hosts" 3>&- &
	EXTRA_PIDS=$!
	wait_until 20 grep -q hosts_listening "$H/hosts"
	# More hosts hang than are asked at once, and their answers from before the joins no longer count.
	freeze "$EXTRA_PIDS"
	unchecked_after_joins() { "${storm[@]}" rejoin && shows SERVER_UNCHECKED; }
	wait_until 5 unchecked_after_joins
	kill -CONT "$EXTRA_PIDS"
	wait_until 30 healthy
	kill -KILL "$EXTRA_PIDS"
	# Nobody asks for these hosts again: the background refresh finds them.
	wait_until 40 shows SERVER_UNREACHABLE
	run report health --refresh
	[[ $(field RANK_UNRESPONSIVE ranks) == *1-160* ]]
	[ "$(field SERVER_UNREACHABLE hosts)" = "127.1.0.[1-80]:${storm[6]}" ]
}

@test "a full replica is reported, and named when too few have space" {
	local value
	new_hosts 3 3
	mount -t tmpfs -o size=40m tmpfs "$H/3/scm0" || skip "no mounts here"
	MOUNTED=$H/3/scm0
	each_host start_server
	each_host wait_until 20 await_format
	dmg storage format
	wait_until 30 all_joined 3
	wait_until 30 healthy
	[ "$(leader_host)" != 3 ]
	dd if=/dev/zero of="$H/3/scm0/filler" bs=64k status=none || true
	wait_until 20 shows REPLICA_DISK_FULL
	[ "$(field REPLICA_DISK_FULL hosts)" = "$NET.3:$PORT" ]

	kill_host $((3 - $(leader_host)))
	value=$(head -c 100000 /dev/zero | tr '\0' x)
	for _ in {1..40}; do
		run dmg system set-attr "key:$RANDOM$value"
		[ "$status" = 0 ] || break
	done
	[[ $output == *"too few replicas"*"is full on $NET.3:$PORT"* ]]
	wait_until 20 shows MS_NO_SPACE
}

@test "self-healing that is turned off is a warning until the fix is applied" {
	new_host
	start_server --auto-format
	wait_until 20 healthy
	dmg system set-prop self_heal:none
	shows_only SELF_HEAL_DISABLED
	dmg system set-prop "$(field SELF_HEAL_DISABLED fix | cut -d "'" -f 2)"
	apply_fix SELF_HEAL_DISABLED
	healthy

	dmg pool create --scm-size 32M -P self_heal:none tank
	wait_until 20 shows_only SELF_HEAL_DISABLED
	[ "$(field SELF_HEAL_DISABLED pool)" = tank ]
	dmg pool set-prop tank self_heal:exclude # the embedded engine has no rebuild
	wait_until 20 healthy
}

@test "a ramdisk is a reason against a stop only if a pool or the database depends on it" {
	[ "$(id -u)" = 0 ] || skip "needs root"
	new_hosts 2 1
	each_host config_set 's/class: dir/class: ram\n    scm_size: 4/'
	each_host start_server --auto-format
	await_ranks 2
	dmg system ok-to-stop --strict "$NET.2"
	refuses "$NET.1" STOP_MS_QUORUM STOP_VOLATILE_STORAGE
	[[ $(dmg system maintenance enter "$NET.2") == *"the hosts may be shut down" ]]
	dmg system maintenance exit "$NET.2"
	rank=$(dmg_json system query | jq ".response.members[] | select(.addr == \"$NET.2:$PORT\").rank")
	dmg pool create --scm-size 16MiB --ranks "$rank" tank
	refuses "$NET.2" STOP_POOL_REDUNDANCY STOP_POOL_SERVICE STOP_VOLATILE_STORAGE
	[ "$(field STOP_VOLATILE_STORAGE pool) $(field STOP_VOLATILE_STORAGE ranks)" = "tank $rank" ]
	# This engine drains no values.
	[[ $(field STOP_VOLATILE_STORAGE fix) == *'values elsewhere'*--force && $(<"$BATS_TEST_TMPDIR/report") != *--drain* ]]
	[[ $(field STOP_VOLATILE_STORAGE fix) == *'a restart of daos_server erases them too'*'mount namespace'*--force ]]
	for _ in first repeated; do
		output=$(dmg system maintenance enter "$NET.2" --force)
		[[ $output == *"Ramdisk warning (ranks $rank)"*copy*"do not reboot a host whose pools are only on a ramdisk"* ]]
		[[ $output != *"may be shut down"* && $output != *--drain* ]]
	done
	dmg_json system maintenance enter "$NET.2" | jq -e '.response | .reasons == [] and .conditions[0].id == "STOP_CONTAINER_REDUNDANCY"'
}

@test "a wrong system name in the client's configuration is named" {
	new_host
	start_server --auto-format
	wait_until 20 healthy
	sed -i '/^name:/d' "$H/conf/control.yml"
	echo 'name: stale' >>"$H/conf/control.yml"
	names_it() { shows SERVER_UNREACHABLE && [[ $(field SERVER_UNREACHABLE summary) == *'stale != '* ]]; }
	wait_until 20 names_it
	[[ $(field SERVER_UNREACHABLE fix) == 'set name in daos_control.yml'* ]]
	[[ $(field SYSTEM_UNREACHABLE fix) == 'set name in daos_control.yml'* ]]
}

@test "an idle replica on a failed file system does not count for a stop" {
	new_hosts 3 3
	truncate -s 150M "$H/disk"
	mkfs.ext4 -q -E nodiscard "$H/disk" || skip "needs mkfs.ext4"
	mount -o loop,errors=remount-ro "$H/disk" "$H/3/scm0" || skip "needs a loop device"
	MOUNTED=$H/3/scm0
	each_host start_server --auto-format
	wait_until 30 all_joined 3
	wait_until 30 healthy

	mount -o remount,abort "$MOUNTED"
	is_down() { shows REPLICA_DOWN && [ "$(field REPLICA_DOWN hosts)" = "$NET.3:$PORT" ]; }
	wait_until 20 is_down
	wait_until 20 refuses "$NET.2" STOP_MS_QUORUM
}

media_errors_are() { [ "$(dmg_json system events --id device_media_error | jq -r '[.response.events[].ranks] | join(" ")')" = "$1" ]; }

@test "a failed file system under an engine is named by puts, an event and health" {
	export AGENT_KEY=rsa:2048
	new_hosts 2 1
	truncate -s 150M "$H/disk"
	mkfs.ext4 -q -E nodiscard "$H/disk" || skip "needs mkfs.ext4"
	mount -o loop,errors=remount-ro "$H/disk" "$H/2/scm0" || skip "needs a loop device"
	MOUNTED=$H/2/scm0
	each_host start_server --auto-format
	await_ranks 2
	rank=$(dmg_json system query | jq ".response.members[] | select(.addr == \"$NET.2:$PORT\").rank")
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	kv=("$BIN/daos_kv" -o "$H/conf/kv.yml")
	dmg pool create --scm-size 32M --ranks $((1 - rank)) --nsvc 1 tank
	dmg pool extend tank --ranks "$rank"
	"${kv[@]}" cont create tank box
	wait_until 20 healthy

	mount -o remount,abort "$MOUNTED"
	for key in $(seq 64); do
		"${kv[@]}" put -v x tank box "$key" || break
	done
	run "${kv[@]}" put -v x tank box "$key"
	[[ $output == *"rank $rank reports an I/O error"*DER_IO* ]]
	shows STORAGE_FAILED
	[ "$(field STORAGE_FAILED ranks)" = "$rank" ]
	wait_until 20 media_errors_are "$rank"
}

# offers ID PATTERN: health reports the problem, and the first command on a line of its own matches.
# No other such command stops or destroys anything.
offers() {
	local text commands
	text=$(dmg system health 2>/dev/null) || true
	commands=$(sed -n 's/^    //p' <<<"$text")
	echo "$text" >"$BATS_TEST_TMPDIR/report"
	# shellcheck disable=SC2053 # it is a pattern
	[[ $text == *"] $1"* && ${commands%%$'\n'*} == $2 ]] &&
		! grep -E 'format|destroy|erase| stop| exclude| remove| ms | enter' <<<"$commands"
}

@test "in an outage the harmless command stands out, and each step is printed once" {
	new_hosts_system 3
	dmg system exclude --ranks 1
	wait_until 30 grep -q 'join failed.*administratively excluded' "$H"/?/log/server.out
	dmg system clear-exclude --ranks 1
	wait_until 20 offers RANK_NOT_JOINED 'dmg system start --ranks 1'
	[[ $(dmg system health --verbose) != *ENGINE_REFUSED* ]]
	dmg system start --ranks 1 --wait
	dmg pool create --scm-size 16MiB tank
	dmg system stop --ranks 0
	wait_until 20 offers RANK_NOT_JOINED 'dmg system start --ranks 0'
	dmg system exclude --ranks 0
	wait_until 20 offers RANK_ADMIN_EXCLUDED 'dmg system clear-exclude --ranks 0'
	dmg system clear-exclude --ranks 0
	dmg system stop
	wait_until 20 offers SYSTEM_STOPPED 'dmg system start*'

	on 2 stop_server
	on 3 stop_server
	wait_until 20 offers MS_NO_QUORUM 'systemctl start daos_server'
	[ "$(grep -c 'further steps must wait.*hosts follow' "$BATS_TEST_TMPDIR/report")" = 1 ]
	[[ $(tail -n 1 "$BATS_TEST_TMPDIR/report") == *'see dmg system health --verbose' ]]
	[[ $(dmg system health --verbose) == *'blank system:'*'first start daos_server'* ]]
	shows MS_NO_QUORUM
	jq -e '.response.next_steps.blank.actions[0].action == "start-server"' "$BATS_TEST_TMPDIR/report"

	on 2 start_server
	on 3 start_server
	wait_until 30 dmg system stop
	dmg system erase
	wait_until 20 offers SYSTEM_UNFORMATTED ''
	grep -q 'to undo the erase' "$BATS_TEST_TMPDIR/report"
}

@test "a rank with damaged or missing storage gets one fix, which is not merely its start" {
	new_hosts 2 1
	on 1 start_server --auto-format
	await_ranks 1
	on 2 start_server --auto-format
	await_ranks 2
	dmg system stop --ranks 1
	mv "$H/2/scm0/superblock" "$H/superblock"
	echo 'a: [' >"$H/2/scm0/superblock"
	run dmg system start --ranks 1
	[ "$status" = 1 ]
	names_cause() { [[ $(dmg system health --refresh) == *'is damaged'*'Fix: remove the cause'* ]]; }
	wait_until 20 names_cause

	on 2 stop_server
	rm -r "$H/2/scm0"
	on 2 start_server
	lacks_storage() { offers RANK_NOT_JOINED '' && grep -q 'is not formatted' "$BATS_TEST_TMPDIR/report"; }
	wait_until 20 lacks_storage
	[ "$(grep -c 'after mounting it' "$BATS_TEST_TMPDIR/report")" = 1 ]
	[ "$(grep -c 'Replace a rank.*format --replace' "$BATS_TEST_TMPDIR/report")" = 1 ]
	[ "$(grep 'Replace a rank' "$BATS_TEST_TMPDIR/report" | grep -vc 'as above for RANK_NOT_JOINED$')" = 1 ]
}

@test "the error of a pool in the list keeps its fix" {
	new_hosts_system 3
	dmg pool create --scm-size 16MiB tank
	on 2 stop_server
	on 3 stop_server
	advises_start() { [[ $(dmg pool list 2>&1) == *'ERROR: '*$'\n    systemctl start daos_server\n'* ]]; }
	wait_until 20 advises_start
}
