#!/usr/bin/env bats
# packaging/reboot-hosts: what it takes for a reboot, what it leaves behind, and its treatments.
# shellcheck disable=SC2030,SC2031 # each case has its own variables
bats_require_minimum_version 1.5.0
# shellcheck source=reservations.bash
. "$BATS_TEST_DIRNAME/reservations.bash"

setup() {
	new_fast_system 3
	wait_until 30 dmg system health
	SCRIPT=("$TOP/packaging/reboot-hosts" -o "$H/conf/control.yml" --state "$H/my state")
	REQUEST=(sh -c "echo {} >>'$H/requests'")
	: >"$H/requests"
}

teardown() {
	[ -z "${JOB:-}" ] || kill "$JOB" 2>/dev/null || true
	[ ! -e "$H/out" ] || cat "$H/out"
	end_hosts
}

start_script() {
	env --default-signal=INT "${SCRIPT[@]}" "$@" "${REQUEST[@]}" >"$H/out" 2>&1 3>&- &
	JOB=$!
}
# script_ends STATUS
script_ends() {
	local ended=0
	wait "$JOB" || ended=$?
	JOB=
	[ $ended = "$1" ]
}
requested() { [ "$(wc -l <"$H/requests")" = "$1" ]; }
last_host() { sed -n '$s/.*\.//p' "$H/requests"; }

# reboots_all OPTION STATE: each host is rebooted once, while its reservation has that state.
reboots_all() {
	"${SCRIPT[@]}" --dry-run "$1" "${REQUEST[@]}"
	start_script "$1"
	for step in 1 2 3; do
		wait_until 120 requested $step
		reservations_are state "$2"
		on "$(last_host)" stop_server
		on "$(last_host)" start_server
	done
	script_ends 0
	[ "$(sort "$H/requests" | xargs)" = "$NET.1 $NET.2 $NET.3" ]
	unreserved
}

@test "a host that stays up is never done, whoever starts its ranks" {
	stays_up() { run -1 "${SCRIPT[@]}" --timeout 1 "${REQUEST[@]}" && echo "$output" && requested "$1"; }
	stays_up 1
	host=$(last_host)
	stays_up 2
	dmg system maintenance exit "$NET.$host"
	wait_until 30 dmg system health
	stays_up 3
	dmg system start --ranks "$(member "$host" rank)" --wait
	stays_up 4
	[ "$(sort -u "$H/requests")" = "$NET.$host" ]
}

@test "an interruption names the host in maintenance, and both ways on work" {
	for signal in TERM:143 INT:130; do
		: >"$H/requests"
		start_script
		wait_until 60 requested 1
		wait_until 60 grep 'Waiting for the ranks' "$H/out"
		kill "-${signal%:*}" "$JOB"
		script_ends "${signal#*:}"
		grep "leaves $NET.$(last_host):$PORT in maintenance" "$H/out"
		[ "$signal" = TERM:143 ] || break
		bash -c "$(sed -n '/to give up/{n;p}' "$H/out")"
		unreserved
		[ ! -e "$H/my state" ]
		wait_until 30 dmg system health
	done
	first=$(last_host)
	on "$first" stop_server
	on "$first" start_server
	bash -c "exec $(sed -n '/To continue/{n;p}' "$H/out")" 3>&- &
	JOB=$!
	wait_until 90 requested 2
	[ "$(last_host)" != "$first" ]
}

@test "--drain" {
	dmg pool create --scm-size 32M -P rd_fac:0,svc_rf:1 tank
	wait_until 30 dmg system health
	reboots_all --drain drained
	pool_lacks tank ''
}

@test "--degrade" {
	reboots_all --degrade degraded
}

# add_host [LINE]: starts a fourth host, with that line in its configuration.
add_host() {
	# shellcheck disable=SC2034 # lib.bash reads it
	N_HOSTS=4
	on 4 write_host 1 "$REPLICAS"
	[ -z "${1:-}" ] || on 4 config_line "$1"
	on 4 config_line "control_addr: $NET.4"
	on 4 config_line "fault_path: /host4"
	on 4 start_server
	on 4 wait_until 20 await_format
}
# serve_reboots STEP...: restarts the server of each of these requests.
serve_reboots() {
	for step in "$@"; do
		wait_until 120 requested "$step"
		on "$(last_host)" stop_server
		on "$(last_host)" start_server
	done
}
# retire HOST: an administrator excludes its rank.
retire() { dmg system exclude --ranks "$(member "$1" rank)"; }

@test "a retired rank beside a joined one is named, and not awaited" {
	add_host
	dmg storage format -l "$NET.4" --wait
	old=$(member 4 rank)
	on 4 stop_server
	rm -r "$H/4/scm0" && mkdir "$H/4/scm0"
	on 4 start_server
	on 4 wait_until 20 await_format
	dmg storage format --new-rank -l "$NET.4" --wait
	dmg system exclude --ranks "$old"
	wait_until 30 dmg system health
	run -0 "${SCRIPT[@]}" --dry-run "${REQUEST[@]}"
	dry_run=$output
	start_script --timeout 30
	serve_reboots 1 2 3 4
	script_ends 0
	grep -x 'All hosts have rebooted' "$H/out"
	[[ $dry_run == *"Rank $old of $NET.4 is adminexcluded, and stays so"* && $dry_run != *'Would not'* ]]
	unreserved
}

@test "a host whose ranks are all excluded is named in the dry run and at the end" {
	left_out="  $NET.3: an administrator has excluded all its ranks ($(member 3 rank))"
	retire 3
	wait_until 30 dmg system health --ignore RANK_ADMIN_EXCLUDED
	run -0 "${SCRIPT[@]}" --dry-run --ignore RANK_ADMIN_EXCLUDED "${REQUEST[@]}"
	[[ $output == *$'Would not reboot these hosts:\n'"$left_out"* ]]
	start_script --ignore RANK_ADMIN_EXCLUDED
	serve_reboots 1 2
	script_ends 0
	[ "$(sort "$H/requests" | xargs)" = "$NET.1 $NET.2" ]
	[ "$(tail -n 1 "$H/out")" = "$left_out" ]
	run -1 grep 'All hosts' "$H/out"
}

@test "a replica without a rank is named" {
	REPLICAS=${REPLICAS/$NET.3/$NET.4} add_host 'engine_path: /bin/false'
	dmg storage format -l "$NET.4"
	dmg system replica add "$NET.4"
	run "${SCRIPT[@]}" --dry-run "${REQUEST[@]}"
	[[ $output == *"  $NET.4: it is a replica without a rank"* ]]
}

@test "the wait ends when an administrator excludes the last rank of the host" {
	start_script --ignore RANK_ADMIN_EXCLUDED
	wait_until 60 grep 'Waiting for the ranks' "$H/out"
	first=$(last_host)
	retire "$first"
	serve_reboots 2 3
	script_ends 0
	[[ $(tail -n 1 "$H/out") == "  $NET.$first: an administrator has excluded all its ranks"* ]]
	unreserved
}

@test "the wait ends when an engine fails at its start" {
	start_script
	wait_until 60 grep 'Waiting for the ranks' "$H/out"
	host=$(last_host)
	on "$host" stop_server
	on "$host" config_line 'engine_path: /bin/false'
	on "$host" start_server
	wait_until 60 grep "of $NET.$host have failed at their start" "$H/out"
	script_ends 1
}

@test "the target of a linked configuration may be replaced during the run" {
	cd "$H"
	mkdir v1
	cp conf/control.yml v1
	ln -s v1 now
	REQUEST=(sh -c "cp -a v1 v2 && ln -sfn v2 now && rm -r v1 && echo {} >>requests")
	start_script -o now/control.yml
	serve_reboots 1
	script_ends 1 # the command fails for the second host
	grep '^\[2/3\] Rebooting' "$H/out"
	[ "$(grep -cF -- " -o $H/now/control.yml " "$H/out")" = 2 ]
}

@test "the command gets a name only if it leads back to the host" {
	install -D /dev/stdin "$H/names/getent" <<-END
		#!/bin/bash
		case \$1.\$2 in
		hosts.$NET.1) echo "$NET.1 node1.site node1" ;;
		hosts.$NET.3) echo "$NET.3 node1.site" ;;
		ahosts.node1.site) echo "$NET.1 STREAM" ;;
		ahosts.host2) echo "$NET.2 STREAM" ;;
		esac
	END
	PATH=$H/names:$PATH
	REQUEST=(sh -c "echo {name} {} >>'$H/requests'")
	run -1 "${SCRIPT[@]}" "${REQUEST[@]}"
	[[ $output == *"no name leads to $NET.3"* ]]
	unreserved
	run -0 "${SCRIPT[@]}" --dry-run --hosts "$NET.[1-2]:$PORT" "${REQUEST[@]}"
	[[ $output == *"The name of $NET.2 is host2"* ]]
	run -1 "${SCRIPT[@]}" --timeout 1 --hosts "$NET.1:$PORT" "${REQUEST[@]}"
	[ "$(<"$H/requests")" = "node1.site $NET.1" ]
}

@test "a run names what it skips, and does not count the reboots of a run that has rested for long" {
	printf '%s\n' "begun $NET.1:$PORT" "started $NET.1:$PORT" "done $NET.1:$PORT" >"$H/my state"
	touch -d '2020-02-03 04:05' "$H/my state"
	start_script --max-hosts 1 --hosts "$NET.[1-2]:$PORT"
	serve_reboots 1
	script_ends 0
	grep "Continuing the run that stopped on 2020-02-03 04:05.*: $NET.1$" "$H/out"
	[ "$(tail -n 1 "$H/out")" = "  $NET.1: an earlier run rebooted it, by 2020-02-03 04:05" ]
	run -1 grep '^All' "$H/out"
}

@test "a run goes on without a drained host that stays down, and leaves it in maintenance" {
	add_host
	dmg storage format -l "$NET.4" --wait
	wait_until 30 dmg system health
	start_script --drain --timeout 1 --hosts "$NET.4:$PORT"
	script_ends 1
	on 4 stop_server
	run -0 "${SCRIPT[@]}" --drain --timeout 1 --hosts "$NET.4:$PORT" "${REQUEST[@]}"
	[[ $output == *"Going on without $NET.4"*"  $NET.4: it is drained, and stays in maintenance"* ]]
	reservations_are state drained

	dmg system maintenance enter "$NET.4" --drain --reason mainboard
	echo "begun /host4" >"$H/my state"
	start_script --drain --hosts "$NET.[3-4]:$PORT"
	serve_reboots 2
	script_ends 0
	[ "$(tail -n 1 "$H/out")" = "  $NET.4: it is drained, and stays in maintenance (mainboard)" ]
	reservations_are reason mainboard
}

@test "control characters in a fault domain stay text" {
	install -D /dev/stdin "$H/old/dmg" <<-END
		#!/bin/bash
		[[ \$* = *' -j system query' || \$* = *' plan '* ]] || exec '$BIN/dmg' "\$@"
		'$BIN/dmg' "\$@" | jq '(.. | objects | select(.fault_domain == "/host3")).fault_domain = "/a\u001b[2j\nb"'
	END
	for option in --dry-run '--dry-run --max-hosts 1'; do
		# shellcheck disable=SC2086 # words
		PATH=$H/old:$PATH run -0 "${SCRIPT[@]}" $option "${REQUEST[@]}"
		[[ $output == *"/3] Would reboot $NET.3 in "'/a\x1b[2j\x0ab'* ]]
	done
}

@test "a run continues although its reboots have given the hosts other fault domains" {
	each_host config_set 's|^fault_path: /host|fault_path: /rack|'
	start_script
	serve_reboots 1
	wait_until 120 grep '2/3. Waiting for the ranks' "$H/out"
	kill "$JOB"
	script_ends 143
	serve_reboots 2
	await_ranks 3
	start_script
	goes_on_or_ends() { requested 3 || has_ended "$JOB"; }
	wait_until 120 goes_on_or_ends
	requested 3
	serve_reboots 3
	script_ends 0
	[ "$(sort "$H/requests" | xargs)" = "$NET.1 $NET.2 $NET.3" ]
	unreserved
}

@test "the unfinished step comes before a host that the earlier run had passed" {
	read -r address domain < <(dmg_json system query -r 2 | jq -r '.response.members[] | "\(.addr) \(.fault_domain)"')
	dmg pool create --scm-size 32M tank
	dmg system maintenance enter "$address" --reason reboot-hosts --allow-unavailable
	echo "begun $domain" >"$H/my state"
	run -1 "${SCRIPT[@]}" --allow-unavailable --timeout 1 "${REQUEST[@]}"
	[ "$(<"$H/requests")" = "${address%:*}" ]
	[[ $output != *'not safe to stop'* ]]
}

# in_container BOOT_ID OPTION... COMMAND...: the options are those of unshare.
in_container() {
	[ -e "$H/in_container" ] || install /dev/stdin "$H/in_container" <<-'END'
		#!/bin/sh
		echo "$1" >"$0.$1"
		exec unshare --mount sh -c 'mount --bind "$0.$1" /proc/sys/kernel/random/boot_id && shift && exec unshare "$@"' "$0" "$@"
	END
	"$H/in_container" "$@"
}

@test "in a container, the script recognizes its machine by the kernel" {
	in_container other --time --boottime 100 true || skip 'needs mount and time namespaces'
	run -0 "${SCRIPT[@]}" --dry-run "${REQUEST[@]}"
	[[ $output != *'Leaving out'* ]]

	mkdir "$H/bin"
	install /dev/stdin "$H/bin/daos_server" <<<"#!/bin/sh"$'\n'"exec '$H/in_container' third '$BIN/daos_server' \"\$@\""
	on 3 stop_server
	BIN=$H/bin on 3 start_server
	wait_until 30 dmg system health
	run -0 in_container third "${SCRIPT[@]}" --dry-run "${REQUEST[@]}"
	[[ $output == *'[2/2] Would reboot'*$'hosts:\n'"  $NET.3: this script runs on it"$'\n'OK ]]

	# A container with a boot ID of its own: on the kernel of the hosts, and on one that has booted earlier.
	run -0 in_container other "${SCRIPT[@]}" --dry-run "${REQUEST[@]}"
	[[ $output == *"  $NET.2: this script runs on it"* ]]
	run -0 in_container other --time --boottime 100 "${SCRIPT[@]}" --dry-run "${REQUEST[@]}"
	[[ $output != *'Leaving out'* ]]
}

@test "health for maintenance passes what a restart cures, and the absence of the named hosts alone" {
	fit() { dmg system health --refresh --for-maintenance "$@"; }
	add_host
	dmg storage format -l "$NET.4" --wait
	on 4 config_set 's/log_mask: INFO/log_mask: ERR/'
	"$BIN/daos_server" reexec -o "$H/4/conf/server.yml"
	wait_until 30 fit
	run -1 dmg system health --refresh
	[[ $output == *ENGINE_SETTINGS_OUTDATED* ]]

	dmg system maintenance enter "$NET.4"
	on 4 stop_server
	run -1 fit
	[[ $output == *HOST_MAINTENANCE* && $output != *ENGINE_SETTINGS_OUTDATED* ]]
	wait_until 30 fit --without "$NET.4"
	run -1 fit --without "$NET.3"
	dmg system stop --ranks "$(member 3 rank)"
	run -1 fit --without "$NET.4"
	[[ $output == *RANK_NOT_JOINED* && $output != *HOST_MAINTENANCE* ]]
	fit --without "$NET.[3-4]"
	run -1 fit --without "$NET.5"
	run -1 dmg system health --without "$NET.4"
	[[ $output == *'needs --for-maintenance'* ]]
}
