# The steps of run. Each runs in a subshell, which the first failed command ends. Sourced, not run.
# shellcheck shell=bash disable=SC2016,SC2154 # jq filters; the variables of run

# ---- clients ----

# Clients name the pool by its UUID, so an agent of another system cannot lead them to a pool with the same label.
pool() { cat "$work/pool"; }

verify() {
	rm -f "$work/copy"
	daos filesystem copy --src "daos://$(pool)/files/value" --dst "$work/copy"
	cmp "$work/value" "$work/copy"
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

step_format() {
	local addresses address
	if dmg system query; then
		dmg system stop --force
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

# Not on the leader, which may be the only replica.
step_maintenance() {
	local host=${hosts[-1]} leader before
	leader=$(leader)
	[ "$host" != "$leader" ] || host=${hosts[0]}
	before=$(members)
	dmg system maintenance enter "$host" --reason acceptance
	on "$host" systemctl restart daos_server
	dmg system maintenance exit "$host"
	all_joined
	[ "$(members)" != "$before" ]
	verify
}

crash_is_reported() { [[ $(health) == *SERVER_CRASHED* ]]; }
crash() {
	local leader
	leader=$(leader)
	on "$leader" systemctl kill --kill-who main --signal ABRT daos_server
	eventually crash_is_reported
	eventually dmg system set-attr acceptance:crashed
}
step_crash() { under_load crash; }

step_backup() {
	dmg system set-attr acceptance:saved
	dmg system backup "$work/backup"
	on "${hosts[0]}" daos_server ms verify - <"$work/backup"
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
