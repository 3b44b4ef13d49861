#!/usr/bin/env bats
# Three replicas of the management service, each in a network of its own, are disturbed while clients write, read and
# join; `check` judges what the clients saw. scripts/faults runs this, the default tests do not.
load ../e2e/lib
load network
load seed

setup() { H=; SERVER_PID=; N_HOSTS=0; CLIENTS_PID=; use_seed; }
teardown() {
	[ -z "$CLIENTS_PID" ] || kill "$CLIENTS_PID" 2>/dev/null || true
	connect_all
	end_hosts
	close_networks
}

answered() { grep -c '^done [0-9]' "$H/history" || true; }
answered_at_least() { [ "$(answered)" -ge "$1" ]; }
# progress [N]: N further writes (30) are answered, and there is always a next one.
progress() {
	local now end
	now=$(answered)
	end=$((now + ${1:-30}))
	while [ "$now" -lt $end ]; do
		wait_until 100 answered_at_least $((now + 1))
		read -r -t 0.1 <> <(:) || true # for more than one
		now=$(answered)
	done
}
mark() {
	local up
	read -r up _ </proc/uptime # seconds, with two decimals; the clients' clock
	echo "mark $1 ${up/./}0000000" >>"$H/marks"
}

# find_leader: $LEADER is the leader's host; there may be none just now.
find_leader() {
	LEADER=$(leader_host)
	[ -n "$LEADER" ]
}

# begin [PREPARE]: a system under load; PREPARE is run for each host before its server starts.
begin() {
	set +o functrace # bats would follow each command of all these functions
	unshare --net --mount true || skip "needs root and namespaces"
	open_networks 4 # the last is that of the clients
	new_hosts 3
	export DAOS_FAULT_STEP=$H/step
	each_host "${1:-true}"
	each_host config_set 's/fabric_iface: lo/fabric_iface: eth0/'
	each_host start_server
	each_host wait_until 30 await_format
	dmg storage format
	wait_until 60 all_joined 3
	wait_until 30 replicas_added 2
	dmg system set-prop self_heal:none # the engines that join answer nobody; for this test they live
	: >"$H/marks"
	nsenter --target "${NAMESPACES[4]}" --net "$BUILD_DIR/tests/fault/clients" "$H/certs" "${WRITERS:-4}" 2 "${NOTE_BYTES:-1}" "${PAUSE_MS:-30}" \
		"$NET.1:$PORT" "$NET.2:$PORT" "$NET.3:$PORT" >"$H/history" 3>&- &
	CLIENTS_PID=$!
	progress
}

# states: of each replica the version and the checksum of all it has.
states() {
	dmg_json system replica list | jq -r '.response.replicas[] | "state \(.address) \(.data_version)-\(.checksum)"'
}
# states_equal: $STATES is what was compared last.
states_equal() {
	STATES=$(states 2>/dev/null)
	[ "$(wc -l <<<"$STATES")" = 3 ] && [[ $STATES != *null* ]] && [ "$(cut -d ' ' -f 3 <<<"$STATES" | sort -u | wc -l)" = 1 ]
}

# judge: the clients end, the replicas come to rest, the checker has its say.
judge() {
	local i
	kill "$CLIENTS_PID"
	CLIENTS_PID=
	wait_until 30 has_leader
	wait_until 30 states_equal || true # the checker says it
	echo "$STATES" >"$H/end"
	for i in 1 2 3; do
		on $i dmg_json system query | jq -r --arg host "host$i" '.response.members[] | "member \($host) \(.uuid) \(.rank)"'
	done >>"$H/end"
	run "$TOP/tests/fault/check" "$H/history" "$H/marks" "$H/end"
	echo "$output" | sed 's/^/# /' >&3
	[ "$status" = 0 ]
}

@test "service: undisturbed" {
	begin
	progress 200
	judge
}

@test "service: leader killed" {
	begin
	for _ in 1 2 3; do
		wait_until 60 find_leader
		mark leader-killed
		kill_host $LEADER
		progress
		on $LEADER start_server
		progress
	done
	judge
}

@test "service: follower killed" {
	begin
	for _ in 1 2 3; do
		wait_until 60 find_leader
		follower=$((LEADER % 3 + 1))
		mark follower-killed
		kill_host $follower
		progress
		on $follower start_server
		progress
	done
	judge
}

@test "service: leader stopped" {
	begin
	for _ in 1 2 3; do
		wait_until 60 find_leader
		mark leader-stopped
		kill -STOP "${HOSTS[$LEADER]}"
		progress
		kill -CONT "${HOSTS[$LEADER]}"
		progress
	done
	judge
}

@test "service: follower stopped" {
	begin
	for _ in 1 2 3; do
		wait_until 60 find_leader
		follower=$((LEADER % 3 + 1))
		mark follower-stopped
		kill -STOP "${HOSTS[$follower]}"
		progress
		kill -CONT "${HOSTS[$follower]}"
		progress
	done
	judge
}

@test "service: leader cut off" {
	begin
	for _ in $(seq "${PARTITIONS:-3}"); do
		wait_until 60 find_leader
		mark leader-cut-off
		cut_off $LEADER
		progress
		mark healed
		connect_all
		progress
	done
	judge
}

@test "service: one way cut" {
	begin
	for _ in 1 2 3; do
		wait_until 60 find_leader
		mark leader-unheard
		cut_from $LEADER $((LEADER % 3 + 1))
		cut_from $LEADER $(((LEADER + 1) % 3 + 1))
		progress
		connect_all
		progress
	done
	judge
}

@test "service: all killed" {
	begin
	for _ in 1 2 3; do
		for i in 1 2 3; do kill_host $i; done
		mark all-started
		each_host start_server
		progress
	done
	judge
}

# noise_from A B: garbage on the raft links that host A opens to host B.
noise_from() {
	nsenter --target "${NAMESPACES[$1]}" --net "$BUILD_DIR/tests/fault/garbage" "$H/certs" "$NET.$1:$PORT" "$NET.$2" "$PORT" 20
}

@test "service: garbage between replicas" {
	begin
	wait_until 60 find_leader
	noise_from $((LEADER % 3 + 1)) $LEADER
	progress
	noise_from $LEADER $((LEADER % 3 + 1))
	progress
	for i in 1 2 3; do on $i server_alive; done
	judge
}

# Room for a replica, an engine and little else. Only the host sees it.
small_disk() { nsenter --target "$HOST_NS" --mount --root --wd mount -t tmpfs -o size=64m tmpfs "$H/scm0"; }
fill_disk() {
	nsenter --target "$HOST_NS" --mount --root --wd dd if=/dev/zero of="$H/scm0/filler" bs=64k 2>/dev/null || true
	[ "$(nsenter --target "$HOST_NS" --mount --root --wd stat --file-system --format %a "$H/scm0")" = 0 ]
}
empty_disk() { nsenter --target "$HOST_NS" --mount --root --wd rm "$H/scm0/filler"; }

@test "service: disk of a follower full" {
	NOTE_BYTES=8000 begin small_disk
	wait_until 60 find_leader
	follower=$((LEADER % 3 + 1))
	mark disk-full
	on $follower fill_disk
	progress 500
	mark disk-free
	on $follower empty_disk
	progress
	judge
}

@test "service: disk of the leader full" {
	NOTE_BYTES=8000 begin small_disk
	wait_until 60 find_leader
	mark disk-full
	on $LEADER fill_disk
	progress 500
	mark disk-free
	on $LEADER empty_disk
	progress
	judge
}

# died RANK INCARNATION: the leader hears of an engine that died.
died() {
	"$BUILD_DIR/tests/lib/srv_upcall" "$H/$LEADER/run/daos_server.sock" 304 \
		"{\"sequence\": 1, \"event\": {\"id\": 2, \"type\": 1, \"severity\": 1, \"rank\": $1, \"incarnation\": $2, \"msg\": \"died\"}}"
}

# others: rank and incarnation of the hosts that do not lead, from the answer to a query. Incarnations are too long for jq.
others() {
	python3 -c 'import json, sys
for m in json.load(sys.stdin)["response"]["members"]:
    if m["addr"].startswith("10.") and m["addr"] != sys.argv[1]: print(m["rank"], m["incarnation"])' "$NET.$LEADER:$PORT"
}

@test "service: late event of an old incarnation" {
	begin
	wait_until 60 find_leader
	mapfile -t members < <(dmg_json system query | others)
	read -r late _ <<<"${members[0]}"
	read -r dead incarnation <<<"${members[1]}"
	died "$late" 1
	died "$dead" "$incarnation"
	wait_until 20 rank_is "$dead" errored # events are handled in their order
	rank_is "$late" joined
	judge
}

# The rank of the engine that a client excludes and clears all the time: the first that joined.
spare() { awk '$1 == "join" { print $3; exit }' "$H/history"; }
has_members() { [ "$(dmg_json system query 2>/dev/null | jq '.response.members | length')" -ge "$1" ]; }

@test "service: leader killed during exclude" {
	begin
	wait_until 60 has_members 12 # the engines of the first ranks have done all they do
	for rank in $(seq 3 6 | grep -vx "$(spare)" | head -n 3); do
		wait_until 60 find_leader
		"$DMG" -o "$H/conf/control.yml" system exclude --ranks=$rank >"$H/exclude.out" 2>&1 3>&- &
		pid=$!
		kill_host $LEADER
		excluded=yes
		wait $pid || excluded=unknown
		progress
		[ $excluded = unknown ] || wait_until 20 rank_is $rank adminexcluded
		on $LEADER start_server
		progress
		[ $excluded = unknown ] || wait_until 20 rank_is $rank adminexcluded
		echo "# exclusion of rank $rank: $excluded" >&3
	done
	judge
}

@test "service: follower far behind" {
	WRITERS=12 PAUSE_MS=10 begin
	wait_until 60 find_leader
	follower=$((LEADER % 3 + 1))
	mark follower-killed
	kill_host $follower
	progress 10000 # the log it misses is gone by then: it needs a snapshot
	on $follower start_server
	mark follower-back
	progress
	judge
}

# dies_at STEP: the server that comes to STEP first is killed there (src/system/defect.h); $DEAD is its host.
dies_at() {
	echo "$1" >"$H/step.new"
	mv "$H/step.new" "$H/step"
}
step_taken() { [ ! -e "$H/step" ]; }
find_dead() {
	for DEAD in 1 2 3; do
		[ -z "${HOSTS[$DEAD]}" ] || on $DEAD server_alive || return 0
	done
	return 1
}
await_death() {
	wait_until 60 step_taken
	wait_until 10 find_dead
	kill_host $DEAD # it is dead: only forgotten
}

@test "service: leader dies at each step of a join" {
	begin
	for step in "logged join members" "committed join members" "answered join members"; do
		mark "${step// /-}"
		dies_at "$step"
		await_death
		progress
		on $DEAD start_server
		progress
	done
	judge
}

@test "service: leader dies at each step of becoming one" {
	begin
	for step in "elected leader" "ready leader" "logged raise map version" "committed raise map version"; do
		wait_until 60 find_leader
		mark "${step// /-}"
		dies_at "$step"
		kill_host $LEADER
		await_death
		on $LEADER start_server
		progress
		on $DEAD start_server
		progress
	done
	judge
}

# changed_since VERSION: the leader's database has had at least four changes since.
leader_version() {
	dmg_json system replica list 2>/dev/null | jq '[.response.replicas[].data_version | numbers] | max'
}
changed_since() { [ "$(leader_version)" -ge $(($1 + 4)) ]; }

@test "service: answers of the leader lost" {
	begin
	for _ in 1 2 3 4 5; do
		wait_until 60 find_leader
		mark answers-lost
		before=$(leader_version)
		cut_from $LEADER 4 # what the clients have sent is done, and they hear nothing of it
		wait_until 20 changed_since "$before"
		connect_all
		progress
	done
	judge
}

engines_joined() { [ "$(dmg_json system query --ranks=0-2 2>/dev/null | jq '[.response.members[]? | select(.state == "joined")] | length')" = 3 ]; }
start_engines() { dmg system start --ranks=0-2 >"$H/start.out" 2>&1; engines_joined; }

@test "service: leader killed during system stop" {
	begin
	for _ in 1 2 3; do
		wait_until 60 find_leader
		mark stop
		"$DMG" -o "$H/conf/control.yml" system stop --ranks=0-2 >"$H/stop.out" 2>&1 3>&- &
		pid=$!
		kill_host $LEADER
		wait $pid || true # the engine of the dead host gives no answer
		progress
		on $LEADER start_server
		progress
		wait_until 60 start_engines
	done
	judge
}

@test "service: leader stopped during system stop" {
	begin
	for _ in 1 2 3; do
		wait_until 60 find_leader
		mark stop
		"$DMG" -o "$H/conf/control.yml" system stop --ranks=0-2 >"$H/stop.out" 2>&1 3>&- &
		pid=$!
		kill -STOP "${HOSTS[$LEADER]}"
		progress
		kill -CONT "${HOSTS[$LEADER]}"
		wait $pid || true
		wait_until 60 start_engines
	done
	judge
}

# A device of the host's own, which can fail. Only the host sees what is mounted there.
own_device() {
	truncate -s 96M "$H/disk"
	mkfs.ext4 -q "$H/disk"
	mount_device
}
mount_device() {
	local device
	device=$(losetup --find --show "$H/disk")
	nsenter --target "$HOST_NS" --mount --root --wd mount "$device" "$H/scm0"
	losetup --detach "$device" # when it is unmounted
	echo "$device" >"$H/device"
}
# From now on the device gives an error to all that is written or read.
break_device() {
	python3 - "$(cat "$H/device")" <<-'PYTHON'
		import fcntl, struct, sys
		GET_STATUS64, SET_STATUS64, SIZE_LIMIT = 0x4C05, 0x4C04, 32
		with open(sys.argv[1], "rb") as device:
		    info = bytearray(232)
		    fcntl.ioctl(device, GET_STATUS64, info)
		    struct.pack_into("<Q", info, SIZE_LIMIT, 4096)
		    fcntl.ioctl(device, SET_STATUS64, bytes(info))
	PYTHON
}
unmount_device() { nsenter --target "$HOST_NS" --mount --root --wd umount "$H/scm0"; }

# device_fails I: it does, the system goes on; repaired, with its server started anew, the host is back.
device_fails() {
	mark device-fails
	on "$1" break_device
	progress 200
	on "$1" server_alive
	kill_host "$1"
	wait_until 20 on "$1" unmount_device
	on "$1" mount_device
	mark device-repaired
	on "$1" start_server
	progress
}

@test "service: device of a follower fails" {
	begin own_device
	wait_until 60 find_leader
	device_fails $((LEADER % 3 + 1))
	judge
}

@test "service: device of the leader fails" {
	begin own_device
	wait_until 60 find_leader
	device_fails $LEADER
	judge
}

# disturb HOST KIND, and calm HOST KIND afterwards.
disturb() {
	mark "$2-$1"
	case $2 in
	kill) kill_host "$1" ;;
	stop) kill -STOP "${HOSTS[$1]}" ;;
	cut) cut_off "$1" ;;
	mute) cut_from "$1" $(($1 % 3 + 1)); cut_from "$1" $((($1 + 1) % 3 + 1)) ;;
	esac
}
calm() {
	case $2 in
	kill) on "$1" start_server ;;
	stop) kill -CONT "${HOSTS[$1]}" ;;
	*) connect_all ;;
	esac
}

# The next one begins before the host of the last has caught up. FAULTS_SEED repeats an order.
@test "service: one after the other" {
	local kinds=(kill stop cut mute)
	begin
	for _ in 1 2 3 4 5 6 7 8; do
		host=$((RANDOM % 3 + 1)) kind=${kinds[RANDOM % 4]}
		disturb $host $kind
		progress
		calm $host $kind
	done
	progress
	judge
}

replica() { dmg system replica "$1" "$NET.$2" >"$H/replica.out" 2>&1; }

@test "service: leader killed while a replica is removed and added" {
	begin
	for what in remove add remove add; do
		wait_until 60 find_leader
		[ $what = add ] || follower=$((LEADER % 3 + 1))
		mark $what
		replica $what $follower 3>&- &
		pid=$!
		kill_host $LEADER
		on $LEADER start_server
		wait $pid || wait_until 60 replica $what $follower
		progress
	done
	judge
}

@test "service: replicas alone" {
	"$BUILD_DIR/tests/fault/storm" 10 "$FAULTS_SEED" >"$BATS_TEST_TMPDIR/out" 2>&1 || { cat "$BATS_TEST_TMPDIR/out"; return 1; }
	grep '^# ' "$BATS_TEST_TMPDIR/out" >&3
}
