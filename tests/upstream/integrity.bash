# A pool whose every byte has a local copy (overwrite.py).
# shellcheck shell=bash
# shellcheck source=health.bash
. "$BATS_TEST_DIRNAME/health.bash"

DFUSE_PIDS=()

note() { sed "s/^/# [$SECONDS s] /" >&3; }

# logging_site HOSTS: with logs that show aggregation. BATCHED is a value of DAOS_DTX_BATCHED_ULT_MAX.
# SERVER=upstream runs upstream's daos_server. ENGINE_VARIABLES are more of env_vars, and MS_REPLICAS is for new_site.
logging_site() {
	local variables batched=${BATCHED:-}
	[ "${SERVER:-ours}" = ours ] || batched=${batched:-0} # as this server sets it
	# shellcheck disable=SC2086 # a list of assignments
	printf -v variables '%s, ' ${batched:+"DAOS_DTX_BATCHED_ULT_MAX=$batched"} DD_MASK=epc D_LOG_FLUSH=DEBUG D_LOG_FILE_APPEND_PID=1 \
		${ENGINE_VARIABLES:-}
	export NEW_PIDS=1 # as on real hosts
	new_site "$1" upstream "${MS_REPLICAS:-}"
	each_host config_set "s|env_vars: \[|&$variables|; s/log_mask: INFO/log_mask: \"INFO,container=DEBUG\"/"
	each_host config_line "crt_timeout: ${CRT_TIMEOUT_S:-15}"
	[ "${SERVER:-ours}" = ours ] || use_upstream_server
	# No client loses its link here, so the guard is safe with upstream's server too.
	[ "${SERVER:-ours}" = ours ] || each_host config_line 'client_env_vars: [DAOS_CLIENT_GUARD=1]'
	[ -z "${GUARDED_ENGINES:-}" ] || start_guard
	start_site "${SERVER:-ours}"
	export NO_FORMAT=1
	AGENT=$BUILD_DIR/bin/daos_agent start_agent
}

# modelled_site HOSTS: the same with the pool tank. POOL_HOSTS puts the pool on the first hosts only.
modelled_site() {
	local host ranks=
	logging_site "$1"
	for ((host = 1; host <= ${POOL_HOSTS:-0}; host++)); do
		ranks+=,$(ranks_on $host)
	done
	# Without reclaim:time, busy targets would keep old versions, which hide wrong parity.
	META_SIZE=${META_SIZE:-512M} create_pool -P rd_fac:1,reclaim:time ${ranks:+--ranks "${ranks#,}"} tank
	BOXES=()
}

use_upstream_server() {
	each_host config_set /^disable_engine_corrections/d
	DMG=$UPSTREAM_BIN/dmg
}

# new_box CLASS [LABEL]: a container with checksums, by default named after the class of its files.
new_box() {
	daos container create --type POSIX --file-oclass "$1" --dir-oclass RP_2G1 --chunk-size 262144 \
		--properties ec_cell_sz:8192,cksum:crc32,cksum_size:4096 tank "${2:-$1}" >/dev/null
	BOXES+=("${2:-$1}")
}

# mount_box LABEL [DIR]: by default on $H/LABEL, without the caches that would hide what the engines return.
mount_box() {
	local dir=${2:-$H/$1}
	mkdir -p "$dir"
	"$UPSTREAM_BIN/dfuse" --foreground --disable-caching --thread-count 3 ${DFUSE_OPTIONS:+"$DFUSE_OPTIONS"} \
		"$dir" "${POOL:-tank}" "$1" >>"$H/dfuse.out" 2>&1 3>&- &
	DFUSE_PIDS+=($!)
	wait_until 120 mountpoint -q "$dir"
}

teardown() {
	[ ${#DFUSE_PIDS[@]} = 0 ] || kill -KILL "${DFUSE_PIDS[@]}" || true
	[ -n "${BATS_TEST_COMPLETED:-}" ] || tail -n 20 "$H/writers.out" || true
	end_site
}

exec_client() { exec "$BATS_TEST_DIRNAME/overwrite.py" "$UPSTREAM_BIN/../lib64/libdfs.so" tank "$H/copies" "$@"; }
client() (exec_client "$@")

# start_writers PLACE...: returns after FIRST_STEPS (100) overwrites in each.
start_writers() {
	WRITTEN=("${@##*/}")
	exec_client write 0 "$@" >"$H/writers.out" 2>&1 3>&- &
	LOAD_PID=$!
	await_steps "${FIRST_STEPS:-100}"
}

reexec_all() {
	local i
	for ((i = 1; i <= N_HOSTS; i++)); do
		server_command $i reexec
	done
}

# run_fio ROUND OPTION...: partial overwrites in both containers, with a pattern that only this round has.
run_fio() {
	fio --rw=randwrite --bs=4k --size=512k --fallocate=none --verify=pattern --verify_pattern="\"round $1\"%o" \
		--verify_state_save=0 "${@:2}" --name=copies --directory="$H/RP_2G1" --name=coded --directory="$H/EC_2P1G1"
}

write_until_stopped() {
	local round=0
	until [ -e "$H/stop" ]; do
		run_fio $((++round)) --thinktime=20ms
		echo $round >"$H/round"
	done
}

start_job() {
	write_until_stopped >"$H/writers.out" 2>&1 3>&- &
	LOAD_PID=$!
	wait_until 200 test -s "$H/round"
}

end_job() {
	touch "$H/stop"
	wait "$LOAD_PID" # fio ends at a call that fails
	echo "fio has written and verified $(<"$H/round") rounds" | note
}

# The containers of run_fio, with files that it leaves alone.
fill_job_boxes() {
	local box i
	head -c 4M /dev/urandom >"$H/data"
	for box in RP_2G1 EC_2P1G1; do
		new_box $box
		mount_box $box
		for i in 1 2 3 4 5 6; do cp "$H/data" "$H/$box/old$i"; done # fio would overwrite what a step has lost
	done
}

# Mounts them again, and reads those files and the last round.
verify_job_boxes() {
	local box i
	for box in "${BOXES[@]}"; do
		mount_box "$box"
		for i in 1 2 3 4 5 6; do cmp "$H/data" "$H/$box/old$i"; done
	done
	run_fio "$(<"$H/round")" --verify_only
}

steps_in() { echo $(($(cat "$H/copies/$1.steps" 2>/dev/null) + 0)); }
has_steps() { [ "$(steps_in "$1")" -ge "$2" ]; }
# await_steps N: each writer makes N more overwrites.
await_steps() {
	local box
	local -A goal
	for box in "${WRITTEN[@]}"; do
		goal[$box]=$(($(steps_in "$box") + $1))
	done
	for box in "${WRITTEN[@]}"; do
		wait_until "${STEPS_WAIT_S:-400}" has_steps "$box" "${goal[$box]}"
	done
}

# Fails if a call has failed or a read was wrong.
stop_writers() {
	local status=0
	kill "$LOAD_PID"
	wait "$LOAD_PID" || status=$?
	LOAD_PID=
	tail -n 20 "$H/writers.out" | sed 's/^/writer: /' | note
	return "$status"
}

# read_all: by a new client. Returns 1 for wrong bytes, and 2 if a call fails.
read_all() {
	client check "${BOXES[@]}" | note
	return "${PIPESTATUS[0]}"
}

# has_passed ec|vos EPOCH N: that many targets and containers have completed an aggregation beyond the epoch.
# That of VOS, which drops old versions, ends where the ranks agree that the parity is complete. Only the debug log shows that.
has_passed() {
	awk -v kind="$1" -v after="x$2" -v all="$3" '
		/: refresh ec_agg_eph / { agreed["x" substr($12, 1, 16)] = 1 }
		/: Aggregating \{/ { end[FILENAME, $4] = "x" substr($13, 1, 16) }
		/: Aggregating finished\. 0/ && (e = end[FILENAME, $4]) > after && (e in agreed) == (kind == "vos") &&
			!seen[FILENAME, $9]++ { n++ }
		END { exit n < all }' "$H"/*/log/engine?.log*
}
await_pass() { wait_until 400 has_passed "$1" "$2" $((${#BOXES[@]} * $(pool_field '.total_targets - .disabled_targets'))); }

containers_are_consistent() {
	local box status=0
	for box in "${BOXES[@]}"; do
		DAOS_LIMIT_S=1200 daos container check tank "$box" >"$H/check-$box.out" || status=1
		echo "check of $box: $(grep -E '^(checked|skipped|inconsistent):' "$H/check-$box.out" | xargs)" | note
		grep -qx 'inconsistent: 0' "$H/check-$box.out" || status=1
	done
	return $status
}

pool_field() { dmg_json pool query --health-only tank | jq ".response | $1"; }
ranks_on() { rank_of "$1" | paste -sd ,; }
host_of() { dmg_json system query | jq -r ".response.members[] | select(.rank == $1) | .addr" | sed 's/.*\.//; s/:.*//'; }
has_moved() { [ "$(pool_field ".version > $1 and .disabled_targets == $2 and .rebuild.state == \"done\"" 2>/dev/null)" = true ]; }

# moves N COMMAND...: runs it, and waits for the end of its rebuild, with N targets out.
moves() {
	local version targets
	version=$(pool_field .version)
	targets=$(($1 - $(pool_field .disabled_targets)))
	"${@:2}"
	# The map changes once for each target at the start of a rebuild, and again at its end.
	wait_until 600 has_moved $((version + ${targets#-})) "$1"
	echo "rebuilt after: ${*:2}" | note
}

# Reads then need the parity.
lose_rank() {
	dmg pool set-prop tank 'self_heal:exclude;delay_rebuild'
	dmg pool exclude tank --ranks "$1"
}

# fail_and_return_drive HOST: the one without the engine's own metadata.
fail_and_return_drive() {
	local uuid
	uuid=$(device_uuids "$1" '.has_sys_xs | not')
	moves 1 dmg storage set nvme-faulty -l "$(address "$1")" --uuid "$uuid" --force
	moves 0 dmg storage replace nvme -l "$(address "$1")" --old-uuid "$uuid" --new-uuid "$uuid"
}
