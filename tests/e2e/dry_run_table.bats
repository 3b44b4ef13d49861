#!/usr/bin/env bats
# Every command that has --dry-run ends like its dry run, in each state that refuses it.
# shellcheck disable=SC2034 # the rows use the variables
bats_require_minimum_version 1.5.0
load reservations
load reexec

# STATE | exit status of both | text that both print | command
#
# The rows run in this order, on one system. When the state changes, leave_STATE and enter_STATE run, if they
# exist. Hosts 1 to 3 are the replicas, host 4 only has a rank, and host 5 is not part of the system. $R1 to $R4 are
# their ranks. A row with status 0 really runs, so it must leave a system that suits the next rows.
# No row is without a quorum, or reintegrates a stopped rank into a named pool: those commands wait five minutes.
rows() {
	grep . <<-'TABLE'
		installed    | 1 | files differ              | dmg bundle install --dir "$H/etc" "$H/ca/admin.bundle"
		installed    | 1 | files differ              | daos_agent bundle install --dir "$H/etc" --owner "$ME" "$H/ca/client.bundle"
		installed    | 1 | files differ              | daos_server bundle install --dir "$H/etc" --owner "$ME" "$H/ca/server.bundle"
		installed    | 1 | daos_agent.yml            | dmg bundle install --dir "$H/etc/daos_agent.yml" "$H/ca/admin.bundle"
		installed    | 0 |                           | dmg bundle install --dir "$H/etc" --force "$H/ca/admin.bundle"

		blank        | 1 | uninitialized             | dmg pool create --scm-size 32M never
		blank        | 1 | uninitialized             | dmg system exclude --ranks 0
		blank        | 1 |                           | dmg system erase
		foreign_file | 1 | not of a DAOS engine      | dmg storage format -l "$NET.5"

		running      | 1 | running system            | dmg storage format
		running      | 1 | running system            | dmg storage format --force
		running      | 1 | running system            | dmg storage format -l "$NET.1"
		running      | 0 | formatted already         | dmg storage format --wait
		running      | 1 | already exists            | dmg pool create --scm-size 32M wide
		running      | 1 | invalid rank              | dmg pool create --scm-size 32M --ranks 9 never
		running      | 1 | rd_fac                    | dmg pool create --scm-size 32M --ranks "$R1" -P rd_fac:2 never
		running      | 1 | never                     | dmg pool upgrade never
		running      | 1 | never                     | dmg pool destroy never
		running      | 1 | container                 | dmg pool destroy full
		running      | 1 | 9                         | dmg system stop --ranks 9
		running      | 0 | newest layout             | dmg pool upgrade wide
		running      | 1 | not enabled               | dmg check start
		running      | 1 | to be stopped             | dmg system erase
		running      | 1 | invalid rank              | dmg system exclude --ranks 9
		running      | 1 | invalid rank              | dmg system drain --ranks 9
		running      | 1 | never                     | dmg pool exclude never --ranks 0
		running      | 1 | 9                         | dmg pool exclude wide --ranks 9
		running      | 1 |                           | dmg pool exclude wide --ranks "$R4"
		running      | 1 | never                     | dmg pool reintegrate never --ranks 0
		running      | 1 | never                     | dmg pool reintegrate never --keep-data
		running      | 1 |                           | dmg pool reintegrate wide --ranks "$R4"
		running      | 1 | invalid rank              | dmg system reintegrate --ranks 9
		running      | 1 | no pool has excluded      | dmg system reintegrate --ranks "$R1"
		running      | 1 | cannot move               | dmg system drain --ranks "$R3"
		running      | 1 | last targets              | dmg system drain --ranks "$R2"
		running      | 1 | no pool uses              | dmg system drain --ranks "$R4"
		running      | 0 |                           | dmg system drain --ranks "$R4" --wait
		running      | 1 | no ranks 9                | dmg system extend --ranks 9
		running      | 1 | STOP_MS_QUORUM            | dmg system maintenance enter "$NET.[1-2]"
		running      | 1 | STOP_POOL_DRAIN           | dmg system maintenance enter "$NET.3" --drain
		running      | 1 | at most 200 bytes         | dmg system maintenance enter "$NET.4" --reason "$LONG"
		running      | 1 | at most 366 days          | dmg system maintenance enter "$NET.4" --duration 400d
		running      | 1 | STOP_POOL_DRAIN           | dmg system remove "$NET.3"
		running      | 1 | at most 200 bytes         | dmg system remove "$NET.4" --reason "$LONG"
		running      | 1 | no ranks 9                | dmg system rolling-restart --ranks 9
		running      | 1 | a step has 1 to           | dmg system rolling-restart --max-hosts 100000
		running      | 1 | STOP_POOL_DRAIN           | dmg system rolling-restart --drain

		even_list    | 1 | STOP_CANNOT_START         | dmg system maintenance enter "$NET.4"
		even_list    | 1 | CONFIG_INVALID            | reboot-hosts --hosts "$NET.4:$PORT" true {}
		no_program   | 1 | STOP_CANNOT_START         | dmg system maintenance enter "$NET.4"
		no_program   | 1 | STOP_CANNOT_START         | dmg system rolling-restart
		no_program   | 1 | STOP_CANNOT_START         | dmg system rolling-restart --ranks "$R4" --drain --force
		paused       | 1 | engine_path               | dmg system rolling-restart
		paused       | 1 | has not finished          | dmg system rolling-restart --ranks "$R1"

		held         | 1 | already in maintenance by | dmg system maintenance enter "$NET.4"
		held         | 1 | already in maintenance by | dmg system remove "$NET.4"
		held         | 1 | STOP_MAINTENANCE          | dmg system rolling-restart
		held         | 1 | in maintenance            | dmg system extend --ranks "$R4" --pools wide
		held         | 1 | in maintenance            | dmg pool create --scm-size 32M --ranks "$R4" never

		two_systems  | 1 | systems                   | dmg system exclude --ranks "$R4"
		two_systems  | 1 | systems                   | dmg system drain --ranks "$R1"
		two_systems  | 1 | systems                   | dmg pool upgrade wide
		two_systems  | 1 | systems                   | dmg pool destroy empty
		two_systems  | 1 | systems                   | dmg pool exclude wide --ranks "$R3"
		two_systems  | 1 | systems                   | dmg pool reintegrate wide --ranks "$R3"
		two_systems  | 1 | systems                   | dmg system reintegrate --ranks "$R3"
		two_systems  | 1 | systems                   | dmg system stop --ranks "$R4"
		two_systems  | 1 | systems                   | dmg system rolling-restart --ranks "$R4"
		two_systems  | 1 | systems                   | dmg storage format --force

		running      | 0 |                           | dmg system rolling-restart --ranks "$R4"
		running      | 0 |                           | dmg pool create --scm-size 32M --ranks "$R1" small
		running      | 0 |                           | dmg pool exclude wide --ranks "$R3" --wait
		running      | 1 | cannot move               | dmg system drain --ranks "$R3"
		running      | 0 |                           | dmg pool reintegrate wide --ranks "$R3" --wait
		running      | 0 |                           | dmg system extend --ranks "$R4" --pools wide --wait
		running      | 0 |                           | dmg pool exclude wide --ranks "$R4" --wait
		running      | 0 |                           | dmg pool reintegrate wide --ranks "$R4" --wait
		running      | 0 |                           | dmg pool exclude wide --ranks "$R4" --wait
		running      | 0 |                           | dmg system reintegrate --ranks "$R4" --wait
		running      | 0 |                           | dmg system drain --ranks "$R4" --wait
		running      | 0 |                           | dmg system maintenance enter "$NET.4"
		running      | 0 |                           | dmg system exclude --ranks "$R4"
		running      | 1 | administratively excluded | dmg system drain --ranks "$R4"
		running      | 1 | administratively excluded | dmg system stop --ranks "$R4"
		running      | 1 | administratively excluded | dmg system reintegrate --ranks "$R4"
		running      | 0 |                           | dmg system remove "$NET.4"
		running      | 0 |                           | dmg pool destroy empty

		three_hosts  | 0 |                           | dmg system stop
		stopped      | 1 |                           | dmg system drain --ranks "$R1"
		stopped      | 1 | no rank runs              | dmg system rolling-restart
		checker      | 1 | checker                   | dmg system erase
		checker      | 1 | checker                   | dmg system drain --ranks "$R1"
		checker      | 1 | checker                   | dmg system maintenance enter "$NET.1"
		checker      | 1 | checker                   | dmg system remove "$NET.1"
		checker      | 1 | checker                   | dmg pool create --scm-size 32M never
		checker      | 1 | checker                   | dmg pool upgrade wide
		checker      | 1 | checker                   | dmg pool destroy wide
		checker      | 1 | checker                   | dmg pool exclude wide --ranks "$R1"
		checker      | 1 | checker                   | dmg pool reintegrate wide --ranks "$R1"
		checker      | 1 | checker                   | dmg system reintegrate --ranks "$R1"
		host_down    | 1 | nothing was erased        | dmg system erase
		all_up       | 0 |                           | dmg system erase
	TABLE
}

daos_server() { "$BIN/daos_server" "$@"; }
daos_agent() { "$BIN/daos_agent" "$@"; }
reboot-hosts() { "$TOP/packaging/reboot-hosts" -o "$H/conf/control.yml" --state "$H/state" "$@"; }

# ---- the states ----

enter_installed() {
	sed "s|/var/lib/daos|$H/data|; s|/var/log/daos|$H|" "$TOP/packaging/examples/server-template.yml" >"$H/template.yml"
	daos_server bundle create "$H/ca" --key ec:P-256 --servers 127.0.0.1 --template "$H/template.yml"
	mkdir "$H/etc"
	echo 'name: other' | tee "$H"/etc/daos_{control,agent,server}.yml
}

enter_blank() {
	write_control "'$NET.[1-4]'"
	on 5 config_set "s/^mgmt_svc_replicas:.*/mgmt_svc_replicas: ['$NET.5:$PORT']/"
	each_host start_server
	each_host wait_until 60 await_format
}

enter_foreign_file() { touch "$H/5/scm0/foreign"; }
leave_foreign_file() {
	rm "$H/5/scm0/foreign"
	dmg storage format --wait
	wait_until 60 replicas_added 2
	R1=$(member 1 rank) R2=$(member 2 rank) R3=$(member 3 rank) R4=$(member 4 rank)
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	dmg pool create --scm-size 32M -P svc_rf:1 --ranks "$R1,$R2,$R3" wide
	dmg pool create --scm-size 32M --ranks "$R2" empty
	dmg pool create --scm-size 32M --ranks "$R3" full
	kv cont create full box
	kv put -v value full box key
	cp "$H/4/conf/server.yml" "$H/original.yml"
}

# A drain that fails for one pool goes on in the others.
leave_running() { dmg pool reintegrate wide --ranks "$R2,$R3" --wait; }

restore_file() { cp "$H/original.yml" "$H/4/conf/server.yml"; }
enter_even_list() { on 4 config_set "s/^\(mgmt_svc_replicas:.*\)]/\1, '$NET.4:$PORT']/"; }
leave_even_list() { restore_file; }

load_line() { on 4 config_line "$1" && on 4 reexec; }
load_original() { restore_file && on 4 reexec && wait_until 60 all_joined 4; }
enter_no_program() { load_line "engine_path: $H/missing"; }
leave_no_program() { load_original; }

# The restart has stopped at an engine that fails, and whose program is gone by now.
enter_paused() {
	ln -s "$BIN/daos_engine" "$H/engine"
	on 4 config_set 's/^  log_mask: INFO/&\n  env_vars: [D_LOG_SIZE=huge]/'
	load_line "engine_path: $H/engine"
	run -1 dmg system rolling-restart --ranks "$R4"
	rm "$H/engine"
}
leave_paused() { load_original && dmg system rolling-restart; }

# Another administrator's host, whose rank runs again.
enter_held() {
	SUDO_USER=other dmg system maintenance enter "$NET.4"
	dmg system start --ranks "$R4" --wait
}
leave_held() { dmg system maintenance exit "$NET.4"; }

enter_two_systems() {
	on 5 dmg storage format --wait
	write_control "'$NET.[1-5]'"
}
leave_two_systems() { write_control "'$NET.[1-4]'"; }

enter_three_hosts() { write_control "'$NET.[1-3]'"; }
enter_checker() { dmg check enable; }
leave_checker() { dmg check disable && dmg system stop --force; }

enter_host_down() {
	dmg system replica transfer "$NET.1"
	on 3 stop_server
}
enter_all_up() {
	on 3 start_server
	wait_until 60 all_joined 1
	wait_until 60 dmg system stop --force
}

# ---- the comparison ----

if_defined() { ! declare -F "$1" >/dev/null || "$1"; }

# What the commands can change.
snapshot() {
	normal_build dmg_json system query | jq -c '[.response.members[]? | [.rank, .state, .incarnation]]'
	normal_build dmg_json pool list | jq -c '[.response.pools[]? | [.label, .version, .total_targets, .disabled_targets]]'
	reservations
	find "$H/etc" -type f -printf '%p %i\n'
}

# check_run STATUS TEXT COMMAND
check_run() {
	local said status=0
	echo "[$SECONDS s] $STATE: $3"
	said=$(eval "$3" 2>&1 </dev/null) || status=$?
	[[ $status = "$1" && $said == *"$2"* ]] && return
	echo "WRONG in state $STATE: $3: exit status $status, instead of $1 with \"$2\""
	echo "    ${said//$'\n'/$'\n'    }"
	N_WRONG=$((N_WRONG + 1))
}

# check_row STATUS TEXT COMMAND
check_row() {
	local before='' dry="$3 --dry-run"
	[[ $3 != reboot-hosts* ]] || dry=${3/ / --dry-run }
	[ "$1" != 0 ] || [ -z "${R1:-}" ] || before=$(snapshot)
	check_run "$1" "$2" "$dry"
	[ -z "$before" ] || diff <(echo "$before") <(snapshot)
	check_run "$@"
}

@test "each dry run ends as its command does" {
	local state expected text command
	STATE='' N_WRONG=0 ME=$(id -un) LONG=$(printf 'x%.0s' {1..201})
	AGENT_KEY=rsa:2048 new_hosts 5
	while IFS='|' read -r -u 7 state expected text command; do
		if [ "$state" != "$STATE" ]; then
			if_defined "leave_$STATE"
			STATE=$state
			if_defined "enter_$STATE"
		fi
		check_row "$expected" "$text" "$command"
	done 7< <(rows | sed 's/ *| */|/g')
	[ $N_WRONG = 0 ]
}

# with_dry_run PROGRAM [WORD...]: that command and those below it whose help has the option.
with_dry_run() {
	local help word
	help=$("$NORMAL_BUILD_DIR/bin/$1" "${@:2}" --help)
	! grep -qE '^ +(-., )?--dry-run ' <<<"$help" || echo "$*"
	while read -r word; do
		with_dry_run "$@" "$word"
	done < <(sed -nE '/^Available commands:/,/^(Examples|.* Options):/s/^  ([a-z][a-z0-9-]*)  .*/\1/p' <<<"$help")
}

@test "each command that has --dry-run has a row that refuses it" {
	local program command commands missing=0
	commands=$(for program in dmg daos_server daos_agent daos_kv; do with_dry_run $program; done)
	[[ $commands == *'dmg system maintenance enter'*'daos_agent bundle install'* ]]
	while read -r command; do
		rows | grep -qE "^[^|]*\| 1 \|[^|]*\| $command( |\$)" || { echo "no row for: $command" && missing=1; }
	done <<<"$commands"$'\n'reboot-hosts
	[ $missing = 0 ]
}
