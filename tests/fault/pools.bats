#!/usr/bin/env bats
# Pools of three hosts whose processes are killed, stopped, starved or damaged while something is done with them.
# Afterwards a pool exists everywhere or nowhere, space adds up, values whose put was acknowledged are there, and no
# command took longer than its deadline. scripts/faults runs this, the default tests do not.
#
# "At every step" means: an operation is first timed undisturbed; that time is divided by STEPS, and the operation is
# repeated with the fault at a random moment of each part.
load ../e2e/lib
load seed

STEPS=${STEPS:-5}
DEADLINE=150 # of any command, in seconds; those of pools give up after less

setup_file() { export AGENT_KEY=rsa:2048; }
setup() { H=; SERVER_PID=; N_HOSTS=0; use_seed; }
teardown() {
	[ -z "$H" ] || umount --lazy "$H/2/scm0" 2>/dev/null || true
	end_hosts
}

# ---- the system ----

# begin [CONFIGURE]: three hosts with files for large values; CONFIGURE is run for each before its server starts.
begin() {
	set +o functrace # bats would follow each command of all these functions
	new_hosts 3
	each_host add_device
	each_host "${1:-true}"
	each_host start_server
	each_host wait_until 20 await_format
	dmg storage format
	wait_until 60 all_joined 3
	wait_until 20 replicas_added 2
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	EMPTY=$(space)
}
add_device() {
	printf '  - class: file\n    bdev_list: [%s]\n    bdev_size: 3\n' "$H/aio0" >>"$H/conf/server.yml"
	config_set '/disable_hugepages/d; s/targets: 1/targets: 2/'
}

# timed COMMAND…: dmg or daos_kv, which must end by themselves.
timed() {
	local rc=0
	timeout "$DEADLINE" "$@" || rc=$?
	[ $rc != 124 ] || { echo "no end within $DEADLINE s: $*" | tee -a "$H/hung" >&2; }
	return $rc
}
admin() { timed "$DMG" -o "$H/conf/control.yml" "$@"; }
kv() { timed "$BIN/daos_kv" -o "$H/conf/kv.yml" "$@"; }
q() { admin -j pool query tank 2>/dev/null | jq -r ".response | $1"; }
q_is() { [ "$(q "$1")" = "$2" ]; }

# host_of RANK
host_of() {
	local addr
	addr=$(dmg_json system query | jq -r ".response.members[] | select(.rank == $1) | .addr")
	addr=${addr%:*}
	echo "${addr##*.}"
}

# ---- faults ----

# victims WHO: numbers of hosts, chosen before the operation begins.
victims() {
	case $1 in
	leader*) leader_host ;;
	follower*) echo $(($(leader_host) % 3 + 1)) ;;
	service*) host_of "$(q .svc_ldr)" ;;
	all) echo 1 2 3 ;;
	esac
}
# hit WHO HOST…: `…engine` ends a host's engine, else its server goes too. All at once; then they are waited for.
hit() {
	local who=$1 i
	shift
	for i in "$@"; do
		case $who in
		*engine) kill -KILL "$(on "$i" engine_pids)" 2>/dev/null || true ;;
		*) kill -KILL "${HOSTS[$i]}" ;;
		esac
	done
	for i in "$@"; do
		[[ $who = *engine ]] || on "$i" wait_until 20 server_dead
	done
}

now_ms() { echo $(($(date +%s%N) / 1000000)); }
pause_ms() { read -r -t "$(printf '%d.%03d' $(($1 / 1000)) $(($1 % 1000)))" <> <(:) || true; }

is_up() {
	on "$1" server_alive || on "$1" start_server
}
ranks_up() {
	admin system start >/dev/null 2>&1 || true
	all_joined 3
}
# bring_back: all that was killed runs again.
bring_back() {
	each_host stop_if_dead
	for i in 1 2 3; do is_up $i; done
	wait_until 100 ranks_up
}
# recover: and nobody is at work any more.
recover() {
	bring_back
	wait_until 100 settled_or_kept
	[ "$(states)" = Creating ] || return 0
	echo "# the creation has left too few service replicas, so its pool is destroyed" >&3
	wait_until 60 destroyed
}
# The leader keeps an unfinished pool whose service exists but cannot answer. See `Creating` in docs/pools.md.
settled_or_kept() {
	local uuid
	settled && return
	uuid=$(dmg_json pool list -n | jq -er '.response.pools[] | select(.state == "Creating") | .uuid') || return 1
	[ "$(parts | grep -c pool_services)" = 1 ] && grep -q "pool $uuid is kept and looked for later" "$H"/[1-3]/log/server.log
}
stop_if_dead() { server_alive || SERVER_PID=; }
states() { admin -j pool list -n 2>/dev/null | jq -r '.response.pools[]?.state' | sort -u; }
settled() { dmg_json pool list -n >/dev/null 2>&1 && [[ $(states) == @(|Ready) ]]; }
exists() { [ -n "$(states)" ]; }

# ---- what must hold ----

# parts: what hosts keep of pools, one line each: host, what, pool.
parts() {
	(cd "$H" && find ./[1-3]/scm0 ./[1-3]/scm0/pool_services -mindepth 1 -maxdepth 1 -name '*-*-*-*-*' | sort)
}
nothing_left() { [ -z "$(parts)" ]; }
# space: bytes that pools may have, on all devices.
space() {
	dmg_json storage query usage | jq -c '[.response.HostStorage[].storage | (.nvme_devices[]?.smd_devices[]?.avail_bytes)] | add'
}
space_is_back() { [ "$(space)" = "$EMPTY" ]; }

# whole: the pool has all targets it was made with, if need be after its ranks were taken back.
whole() {
	local rank
	for rank in $(q '.disabled_ranks[]?'); do
		admin pool reintegrate --ranks="$rank" tank || true
	done
	q_is '.active_targets == .total_targets and .total_targets > 0' true
}
parts_match() { [ "$(parts | grep -cv pool_services)" = "$(q .total_engines)" ]; }
# judge: the pool is everywhere or nowhere; then it goes, and everything is as it was.
judge() {
	recover
	if exists; then
		wait_until 100 whole
		wait_until 60 parts_match || { parts >&2; return 1; }
		usable
		wait_until 60 destroyed
	fi
	wait_until 60 nothing_left || { parts >&2; return 1; }
	wait_until 20 space_is_back
	[ ! -e "$H/hung" ]
}
destroyed() { admin pool destroy --force --recursive tank || ! exists; }
usable() {
	kv cont create tank judged
	kv put -v here tank judged a
	[ "$(kv get tank judged a)" = here ]
}

# at_every_step WHO PREPARE OPERATION: judges after each.
at_every_step() {
	local who=$1 prepare=$2 operation=$3 step begun usual at pid hosts rc
	$prepare
	begun=$(now_ms)
	$operation
	usual=$(($(now_ms) - begun))
	check_after "$operation" 0
	judge
	for ((step = 0; step < STEPS; step++)); do
		at=$((usual * (step * 1000 + RANDOM % 1001) / (STEPS * 1000)))
		$prepare
		hosts=$(victims "$who")
		$operation >"$H/operation.out" 2>&1 3>&- &
		pid=$!
		pause_ms $at
		# shellcheck disable=SC2086
		hit "$who" $hosts
		bring_back
		rc=0
		wait $pid || rc=$?
		echo "# $operation, $who killed after $at of $usual ms: status $rc, $(tail -n 1 "$H/operation.out" | cut -c 1-150)" >&3
		check_after "$operation" $rc
		judge
	done
}
pool() { admin pool create --scm-size=64M --nvme-size=2GiB tank; }
none() { :; }

@test "pools: engine of the leader killed while a pool is made" { begin; at_every_step leader-engine none pool; }
@test "pools: another engine killed while a pool is made" { begin; at_every_step follower-engine none pool; }
@test "pools: leader killed while a pool is made" { begin; at_every_step leader none pool; }
@test "pools: follower killed while a pool is made" { begin; at_every_step follower none pool; }
@test "pools: all killed while a pool is made" { begin; at_every_step all none pool; }

ready() { pool; }
destroy() { admin pool destroy --force --recursive tank; }
@test "pools: engine of the leader killed while a pool is destroyed" { begin; at_every_step leader-engine ready destroy; }
@test "pools: another engine killed while a pool is destroyed" { begin; at_every_step follower-engine ready destroy; }
@test "pools: leader killed while a pool is destroyed" { begin; at_every_step leader ready destroy; }
@test "pools: the engine that leads the pool killed while it is destroyed" { begin; at_every_step service-engine ready destroy; }
@test "pools: all killed while a pool is destroyed" { begin; at_every_step all ready destroy; }


on_two() { admin pool create --scm-size=64M --nvme-size=2GiB --ranks=0,1 tank; }
extend() { admin pool extend --ranks=2 tank; }
@test "pools: the engine that leads the pool killed while it is extended" { begin; at_every_step service-engine on_two extend; }
@test "pools: leader killed while a pool is extended" { begin; at_every_step leader on_two extend; }
@test "pools: all killed while a pool is extended" { begin; at_every_step all on_two extend; }

exclude() { admin pool exclude --ranks=2 tank; }
@test "pools: the engine that leads the pool killed while a rank is excluded" { begin; at_every_step service-engine ready exclude; }
@test "pools: all killed while a rank is excluded" { begin; at_every_step all ready exclude; }

# What an acknowledged command has promised is there; containers and values of others always are.
make_container() { kv cont create tank made; }
put_value() { kv put -v "$(date +%N)" tank kept b; }
room() { q '.tier_stats[1].free'; }
filled() {
	pool
	ROOM=$(room)
	kv cont create tank kept
	kv put -v first tank kept a
	head -c 3000000 /dev/urandom >"$H/large"
	kv put tank kept large "$H/large"
}
kept() { # also asked where errexit does not count
	[ "$(kv get tank kept a)" = first ] &&
		kv get tank kept large "$H/large.out" &&
		cmp "$H/large" "$H/large.out"
}
check_after() {
	recover
	case $1 in
	make_container) kept && { [ "$2" != 0 ] || [[ $(kv cont list tank) == *" made"* ]]; } ;;
	put_value) kept && { [ "$2" != 0 ] || kv get tank kept b; } ;;
	destroy_container) whole_or_gone "$2" ;;
	put_large) kept && { [ "$2" != 0 ] || { kv get tank kept new "$H/new.out" && cmp "$H/large" "$H/new.out"; }; } ;;
	esac
}
has_kept() { [[ $(kv cont list tank) == *" kept"* ]]; }
room_is_back() { [ "$(room)" = "$ROOM" ]; }
destroy_container() { kv cont destroy tank kept; }
whole_or_gone() {
	if has_kept; then
		[ "$1" != 0 ] && kept
	else
		wait_until 60 room_is_back
	fi
}
put_large() { kv put tank kept new "$H/large"; }
@test "pools: the engine that leads the pool killed while a container is made" { begin; at_every_step service-engine filled make_container; }
@test "pools: all killed while a container is made" { begin; at_every_step all filled make_container; }
@test "pools: the engine that leads the pool killed while a container is destroyed" { begin; at_every_step service-engine filled destroy_container; }
@test "pools: all killed while a container is destroyed" { begin; at_every_step all filled destroy_container; }
@test "pools: all killed while a value is put" { begin; at_every_step all filled put_value; }
@test "pools: all killed while a large value is put" { begin; at_every_step all filled put_large; }
@test "pools: another engine killed while a large value is put" { begin; at_every_step follower-engine filled put_large; }

# ---- other faults ----

@test "pools: an engine hangs while a pool is made" {
	begin
	for who in leader follower; do
		host=$(victims $who)
		pid=$(on "$host" engine_pids)
		kill -STOP "$pid"
		pool || true
		kill -CONT "$pid"
		judge
	done
}

@test "pools: an engine hangs while a pool is destroyed" {
	begin
	pool
	pid=$(on "$(victims follower)" engine_pids)
	kill -STOP "$pid"
	destroy || true
	kill -CONT "$pid"
	judge
}

@test "pools: two get one label" {
	begin
	for _ in 1 2 3 4 5; do
		pool >"$H/one" 2>&1 3>&- &
		pid=$!
		first=0 second=0
		pool >"$H/two" 2>&1 || second=$?
		wait $pid || first=$?
		[ $((first + second)) = 1 ]
		grep -q 'already exists in the system' "$H/one" "$H/two"
		judge
	done
}

@test "pools: queries while one is destroyed" {
	begin
	for _ in 1 2 3 4 5; do
		pool
		while ! [ -e "$H/gone" ]; do
			admin pool query tank >/dev/null 2>&1 || true
			admin pool list >/dev/null 2>&1 || true
		done 3>&- &
		pid=$!
		destroy
		touch "$H/gone"
		wait $pid
		rm "$H/gone"
		judge
	done
}

# A value larger than what is left is refused; what is there stays, and room that is made can be used.
@test "pools: a pool is full" {
	begin
	admin pool create --scm-size=64M tank
	kv cont create tank kept
	kv put -v first tank kept a
	head -c 4000000 /dev/urandom >"$H/large"
	n=0
	while kv put tank kept "n$n" "$H/large" 2>"$H/full"; do n=$((n + 1)); done
	grep -q 'DER_NOSPACE' "$H/full"
	for ((i = 0; i < n; i++)); do
		kv get tank kept "n$i" "$H/out"
		cmp "$H/large" "$H/out"
	done
	[ "$(kv get tank kept a)" = first ]
	for ((i = 0; i < n; i++)); do kv delete tank kept "n$i"; done
	kv put tank kept again "$H/large"
	kv cont destroy -f tank kept
	judge
}

# Nothing is left of a pool for which one rank has no room.
small_disk() { [ "$H" != "${H%/2}/2" ] || mount -t tmpfs -o size=100m tmpfs "$H/scm0"; }
@test "pools: one rank has no room for a pool" {
	begin small_disk
	run admin pool create --scm-size=200M tank
	[ "$status" = 1 ]
	[[ $output == *DER_NOSPACE* ]]
	judge
	admin pool create --scm-size=40M tank
	judge
}

# The shard with a bit turned, or cut off, is named and not used; the others serve, and the pool can be destroyed.
@test "pools: a damaged file" {
	begin
	for damage in flip cut; do
		filled
		host=$(victims follower)
		on "$host" stop_server KILL
		file=$(find "$H/$host/scm0" -name vos-0)
		case $damage in
		flip) printf '\377' | dd of="$file" bs=1 seek=5000 conv=notrunc status=none ;;
		cut) truncate -s 8192 "$file" ;;
		esac
		recover
		kv put -v x tank kept z || true # on that target or another
		admin pool query tank           # looks at all of them
		wait_until 60 destroyed
		wait_until 60 nothing_left
		wait_until 20 space_is_back
	done
	grep -q "$file" "$H/$host/log/engine0.log"
}
