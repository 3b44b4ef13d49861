# What run checks before it erases anything. Sourced, not run.
# shellcheck shell=bash disable=SC2016,SC2154 # remote commands; the variables of run

declare -A host_at # the named host that has an address
other_hosts=()     # those that do not run this script
erased_pool=none

refuse() { die "nothing was changed: $*"; }

check_this_host() {
	local tool
	for tool in dmg daos jq ssh cc; do
		type -P $tool >/dev/null || refuse "this host needs the command $tool"
	done
	dmg system maintenance enter --help >/dev/null 2>&1 || refuse "$(type -P dmg) is upstream's: run daos_switch control-plane"
	[ -S "${DAOS_AGENT_DRPC_DIR:-/run/daos_agent}/daos_agent.sock" ] || refuse "start daos_agent on this host"
	libdaos=$(ldd "$(type -P daos)" | awk '$1 ~ /^libdaos\.so/ { print $3 }')
	[ -f "$libdaos" ] || refuse "$(type -P daos) finds no libdaos: install upstream's client"
	cc -o "$work/load" "$top/tests/bench/libdaos_load.c" -ldl || refuse "cannot compile the client"
	[[ $("$work/load" 2>&1) == usage:* ]] || refuse "cannot run a program in $work: set TMPDIR to another directory"
}

# Runs on a server. Without engine_path, the service takes the first engine on its PATH. The text is that of src/common/engine_mark.h.
has_upstream_engine() {
	local programs program pid
	pid=$(systemctl show --property MainPID --value daos_server)
	programs=$(sed -En 's/^[ -]*engine_path: *//p' "$config" | tr -d "\"'" | grep .) ||
		programs=$(PATH=$(tr '\0' '\n' <"/proc/$pid/environ" | sed -n 's/^PATH=//p') type -P daos_engine) || return 1
	while read -r program; do
		[ -x "$program" ] && ! grep -qF 'daos_engine: block devices of the kernel' "$program" || return 1
	done <<<"$programs"
}

check_server() {
	local addresses address
	on -n "$1" true || refuse "$1 needs ssh as root without a password"
	on -n "$1" systemctl --quiet is-active daos_server || refuse "run systemctl start daos_server on $1"
	on -n "$1" 'daos_server reexec --help >/dev/null &&
		[ "$(command -v daos_server)" -ef "/proc/$(systemctl show --property MainPID --value daos_server)/exe" ]' ||
		refuse "on $1, the service and the command daos_server must be the same program of this project: see daos_switch status"
	on "$1" config="$active_config" bash <<<"$(declare -f has_upstream_engine); has_upstream_engine" ||
		refuse "$1 would not run upstream's engine: install it, or set engine_path"
	on -n "$1" '! grep -qF -e --auto-format "/proc/$(systemctl show --property MainPID --value daos_server)/cmdline"' ||
		refuse "start the server of $1 without --auto-format"
	addresses=$(on -n "$1" ip -o -4 address show scope global | awk '{ sub("/.*", "", $4); print $4 }')
	for address in $addresses; do
		host_at[$address]=$1
	done
}

# Which host reboots depends on the leader after the format, so each must be able to.
check_reboot() {
	local id
	id=$(boot_id "$1") || refuse "cannot tell whether $1 is the host of this script"
	[ "$id" != "$(</proc/sys/kernel/random/boot_id)" ] || return 0
	# The exit status would also accept enabled-runtime, which a reboot undoes.
	on -n "$1" '[ "$(systemctl is-enabled daos_server)" = enabled ]' ||
		refuse "the server of $1 would not start after a reboot: run systemctl enable daos_server there"
	other_hosts+=("$1")
}

# check_system_of HOST: all replicas and members that this host knows must be named. The hosts may be of several systems.
check_system_of() {
	local control=$work/one.yml known name address
	control_config "$1" >"$control"
	known=$(on -n "$1" cat "$active_config" | sed -n '/^mgmt_svc_replicas:/,/^[a-z]/s/^ *- *//p' | tr -d "\"'")
	[ -n "$known" ] || refuse "$active_config on $1 names no replicas"
	require_named "$1" "$known"
	if dmg -j system query >"$work/members" 2>/dev/null || grep -q 'no engine has joined' "$work/members"; then
		known=$(jq -r '.response.members[]?.addr' "$work/members" && query '.replicas[]' system leader-query) ||
			refuse "cannot tell which hosts the system of $1 has: see dmg system health"
		require_named "$1" "$known"
		check_pools "$1"
	elif ! grep -q 'uninitialized\|storage format required' "$work/members"; then
		refuse "cannot tell which hosts the system of $1 has: see dmg system health"
	fi
}

# check_pools HOST: only the pool that an interrupted run has left may be erased.
check_pools() {
	local pools others
	pools=$(query '.pools // [] | map(if .label != "" then .label else .uuid end) | join("\n")' pool list --no-query) ||
		refuse "cannot list the pools of the system of $1: see dmg system health"
	others=$(sed '/^acceptance$/d' <<<"$pools" | paste -s -d ' ')
	[ -z "$others" ] || refuse "the system of $1 has pools: $others. Use a spare system, or first destroy them"
	erased_pool=${pools:-$erased_pool}
}

# require_named HOST NAMES_OR_ADDRESSES
require_named() {
	local name addresses address
	for name in $2; do
		addresses=$(getent ahostsv4 "${name%:*}" | cut -d ' ' -f 1) || refuse "cannot resolve ${name%:*}, a replica of $1"
		for address in $addresses; do
			[ -z "${host_at[$address]:-}" ] || continue 2
		done
		refuse "the system of $1 also has ${name%:*}, which --erase does not name"
	done
}

check_and_list() {
	local host
	check_this_host
	for host in "${hosts[@]}"; do
		check_server "$host"
		check_reboot "$host"
	done
	for host in "${hosts[@]}"; do
		[[ " ${host_at[*]} " == *" $host "* ]] || refuse "--erase names $host twice, or that host has no network address of its own"
	done
	for host in "${hosts[@]}"; do
		check_system_of "$host"
	done
	[ ${#hosts[@]} -ge 3 ] || refuse "the test needs at least three servers"
	[ ${#other_hosts[@]} -ge 2 ] || refuse "the test reboots a server, so at least two must not share the kernel of this host"
	say "One of these hosts will reboot: ${other_hosts[*]}"
	say "Pools that will be erased: $erased_pool"
	say "Storage that will be erased:"
	for host in "${hosts[@]}"; do # a running system refuses the plan for all its hosts at once
		dmg storage format --force --dry-run -l "$host" || refuse "the format of $host would fail"
	done
}
