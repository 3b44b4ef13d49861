# The steps of run. Each runs in a subshell, which the first failed command ends. Sourced, not run.
# shellcheck shell=bash disable=SC2016,SC2154 # jq filters; the variables of run

# ---- clients ----

# Clients name the pool by its UUID, so an agent of another system cannot lead them to a pool with the same label.
pool() { cat "$work/pool"; }

compare_file() {
	rm -f "$work/copy"
	daos filesystem copy --src "daos://$(pool)/files/value" --dst "$work/copy"
	cmp "$work/value" "$work/copy"
}

verify() {
	compare_file
	query '.disabled_targets == 0' pool query "$(pool)"
}

load_has_started() { grep -q running "$work/load.out" || ! kill -0 "$load"; }

# under_load FUNCTION: no operation of a running client may fail, and no engine may restart.
under_load() {
	local before status=0
	before=$(members)
	daos container create "$(pool)" "$1"
	: >"$work/load.out"
	timeout --foreground -k 600 0 "$work/load" "$libdaos" "$(pool)" "$1" >"$work/load.out" &
	load=$!
	trap 'kill $load' EXIT
	eventually load_has_started
	kill -0 $load
	"$1"
	trap - EXIT
	kill $load
	wait $load || status=$?
	awk '/^io_/ { printf "; %s %s%s", substr($1, 4), $2, $3 == "s" ? " s" : "" }' "$work/load.out" >"$work/figures"
	[ $status = 0 ]
	[ "$(members)" = "$before" ]
	verify
}

# ---- steps ----

# skip REASON: ends the step, which does not count as passed.
skip() {
	echo "$1" >"$work/skipped"
	exit 0
}

# Neither the host of this script nor the leader, which may be the only replica.
spare_host() {
	local leader
	leader=$(leader)
	printf '%s\n' "${other_hosts[@]}" | grep -vxF "$leader" | tail -n 1
}

is_reported() { [[ " $(health) " == *" $1 "* ]]; }

step_format() {
	local addresses address
	if dmg system query; then
		dmg system stop --force
		dmg system erase
	elif [[ $(dmg system query 2>&1) == *'no engine has joined'* ]]; then
		dmg system erase
	fi
	dmg storage format --force --wait
	eventually all_joined
	addresses=$(query '.members[].addr' system query)
	[ "$(for address in $addresses; do echo "${host_at[${address%:*}]}"; done | sort -u)" = "$(printf '%s\n' "${hosts[@]}" | sort)" ]
}

step_pool() {
	local targets
	query .uuid pool create --size 10% --properties rd_fac:1 acceptance >"$work/pool"
	targets=$(query .total_targets pool query "$(pool)")
	head -c $((64 + 2 * targets))M /dev/urandom >"$work/value"
	# The agent may still have the ranks of the erased system in its cache.
	eventually daos pool query "$(pool)"
	daos container create --type POSIX "$(pool)" files
	daos filesystem copy --src "$work/value" --dst "daos://$(pool)/files"
	verify
}

reexec() {
	local host
	for host in "${hosts[@]}"; do
		on "$host" daos_server reexec
	done
}
step_reexec() { under_load reexec; }

step_maintenance() {
	local host before
	host=$(spare_host)
	before=$(members)
	dmg system maintenance enter "$host" --reason acceptance
	on "$host" systemctl restart daos_server
	dmg system maintenance exit "$host"
	all_joined
	[ "$(members)" != "$before" ]
	verify
}

# has_booted HOST FORMER_BOOT_ID
has_booted() {
	local id
	id=$(boot_id "$1") && [ "$id" != "$2" ]
}

reboot_host() {
	local before start=$SECONDS
	before=$(boot_id "$1")
	on "$1" systemctl reboot || [ $? = 255 ] # the shutdown may close the connection first
	within 1800 has_booted "$1" "$before"
	eventually on "$1" systemctl --quiet is-active daos_server
	printf '; server back after %s s' $((SECONDS - start)) >>"$work/figures"
}

# A hold has a condition if the pools of the host are only on a ramdisk.
step_reboot() {
	local host conditions ranks='.members | map([.rank, .addr]) | sort | tojson' before
	host=$(spare_host)
	before=$(query "$ranks" system query)
	conditions=$(query '.conditions | length' system maintenance enter "$host" --reason acceptance)
	if [ "$conditions" = 0 ]; then
		printf '; held' >"$work/figures"
		reboot_host "$host"
	else
		printf '; drained, because a reboot erases the pools on its ramdisk' >"$work/figures"
		dmg system maintenance exit "$host"
		dmg system maintenance enter "$host" --drain --reason acceptance
		reboot_host "$host"
		dmg storage format --replace -l "$host" --wait
	fi
	dmg system maintenance exit "$host"
	all_joined
	[ "$(query "$ranks" system query)" = "$before" ]
	verify
}

pool_state() { query "$1" pool query --health-only "$(pool)"; }

# await_rebuild CONDITION: until the pool meets that jq condition and has all its redundancy.
await_rebuild() {
	eventually pool_state "($1)"' and .rebuild.state == "done" and (.rebuild.degraded | not)'
	pool_state '.rebuild.status == 0'
}

# survives CONDITION: the pool excludes targets, rebuilds their data, and has the file without them.
# The engine's counts of rebuilt objects and records tell nothing: its clean-up after a rebuild resets them.
survives() {
	local start=$SECONDS
	await_rebuild "$1"
	pool_state '"; \(.disabled_targets) of \(.total_targets) targets excluded and rebuilt after '$((SECONDS - start))' s"' >"$work/figures"
	compare_file
}

becomes_whole() {
	await_rebuild '.disabled_targets == 0'
	all_joined
	verify
	dmg pool acknowledge "$(pool)"
}

# Nothing excludes the rank by hand: the other engines must notice its death.
step_rebuild() {
	local host rank
	host=$(spare_host)
	rank=$(query '.members[0].rank' system query --rank-hosts "$host")
	dmg system stop --force --ranks "$rank"
	survives ".disabled_ranks == [$rank]"
	dmg system start --ranks "$rank" --wait
	dmg system reintegrate --ranks "$rank"
	becomes_whole
}

# drives HOST FILTER: applies the filter to the list of the host's drives.
drives() { query "[.host_storage_map[]?.storage.smd_info.devices[]?] | $2" storage query list-devices -l "$1"; }
# drive_is HOST UUID STATE
drive_is() { drives "$1" "any(.uuid == \"$2\" and .ctrlr.dev_state == \"$3\")"; }

# Prints the UUID and the number of targets of a data drive, or an empty line. An engine ends when its SysXS drive is faulty.
# Without MD-on-SSD, drives have no roles.
data_drive() {
	drives "$1" 'map(select(.ctrlr.dev_state == "NORMAL" and (.has_sys_xs | not) and (.tgt_ids | length > 0) and
		(.role_bits == 0 or (.roles | contains("data")))) | "\(.uuid) \(.tgt_ids | unique | length)") | first // ""'
}

return_drive() { dmg storage replace nvme -l "$1" --old-uuid "$2" --new-uuid "$2"; }
# return_drive_by_restarts HOST UUID RANK: for an uncorrected engine that leads the pool.
return_drive_by_restarts() {
	dmg system rolling-restart --ranks "$3"
	return_drive "$1" "$2"
	dmg system rolling-restart --ranks "$3"
	dmg system reintegrate --ranks "$3"
}

step_drive() {
	local host drive uuid targets before answer
	for host in "${hosts[@]}"; do
		drive=$(data_drive "$host")
		[ -z "$drive" ] || break
	done
	[ -n "$drive" ] || skip "no engine uses a data drive that is not its SysXS drive"
	read -r uuid targets <<<"$drive"
	before=$(members)
	dmg storage set nvme-faulty -l "$host" --uuid "$uuid" --force
	survives ".disabled_targets == $targets"
	drive_is "$host" "$uuid" EVICTED
	eventually is_reported DEVICE_FAULTY
	if ! answer=$(return_drive "$host" "$uuid" 2>&1); then
		echo "$answer"
		[[ $answer =~ rank\ ([0-9]+)\ leads\ pool ]]
		return_drive_by_restarts "$host" "$uuid" "${BASH_REMATCH[1]}"
		before=$(members)
	fi
	becomes_whole
	drive_is "$host" "$uuid" NORMAL
	[ "$(members)" = "$before" ]
}

crash() {
	local leader
	leader=$(leader)
	on "$leader" systemctl kill --kill-who main --signal ABRT daos_server
	eventually is_reported SERVER_CRASHED
	eventually dmg system set-attr acceptance:crashed
}
step_crash() { under_load crash; }

step_backup() {
	dmg system set-attr acceptance:saved
	dmg system backup "$work/backup"
	on "${hosts[0]}" daos_server ms verify - <"$work/backup"
}

# A replica refuses the orders of the restored database until it has set its own copy aside.
has_one_generation() {
	query '.replicas | all(.state == "running") and (map(.generation) | unique | length == 1)' system replica list
}

step_restore() {
	local replica host
	dmg system set-attr acceptance:later
	replica=$(leader)
	dmg system stop
	for host in "${hosts[@]}"; do
		on "$host" systemctl stop daos_server
	done
	on "$replica" daos_server ms restore --force -p - <"$work/backup"
	for host in "$replica" "${hosts[@]}"; do
		on "$host" systemctl start daos_server
	done
	eventually has_one_generation
	eventually query '.attributes.acceptance == "saved"' system get-attr acceptance
	dmg system start --wait
	eventually dmg pool acknowledge "$(pool)"
	verify
}

has_no_error() { [[ $(health) =~ ^(OK|WARN) ]]; }
step_cleanup() {
	eventually has_no_error
	echo "; health $(health)" >"$work/figures"
	dmg pool destroy --force --recursive "$(pool)"
	# The restore has raised the next rank number, which the system for production must not inherit.
	dmg system stop --force
	dmg system erase
}
