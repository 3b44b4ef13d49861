#!/usr/bin/env bats
# The settings of engines change by an edit, a reexec and a restart of the engines.
# shellcheck disable=SC2030,SC2031 # each case has its own variables
bats_require_minimum_version 1.5.0
load lib
load reexec

teardown() { if [ -n "${N_HOSTS:-}" ]; then end_hosts; else end_host; fi; }

set_variables() { config_set "/^  env_vars:/d; s/^  log_mask:.*/&\n  env_vars: [$1]/"; }
has_variable() { grep -qzx "$1" "/proc/$(engine_pids)/environ"; }
finding() { dmg_json system health | jq -c '.response.problems[] | select(.id == "ENGINE_SETTINGS_OUTDATED")'; }
is_outdated() { [[ $(finding) == *"older settings: $1\""* ]]; }
is_current() { [ -z "$(finding)" ]; }
is_logged() { grep -q "$1" "$H/log/server.log"; }

@test "an engine keeps its settings through reexecs and a crash, and gets the new ones at its next start" {
	new_system
	prlimit --core=0:0 --pid "$SERVER_PID"
	set_variables 'SITE=1, D_DOMAIN=other'
	run -0 dmg system rolling-restart --dry-run
	[[ $output == *'will not apply the edit'*'A reexec refuses engines[0].env_vars (D_DOMAIN)'* ]]
	run -1 reexec
	[[ $output == *'need a restart: engines[0].env_vars (D_DOMAIN)'* ]]
	set_variables '['
	run -0 dmg system rolling-restart --dry-run
	[[ $output == *'will not apply any edit'*'config check'* ]]

	set_variables SITE=1
	config_set 's/log_mask: INFO/log_mask: ERR/; s/engine0.log/new.log/'
	run -0 dmg system rolling-restart --dry-run
	[[ $output == *'will not apply the edit'*'engines[0].env_vars (SITE)'*'daos_server reexec'* ]]
	is_current
	reexec
	run -0 dmg system rolling-restart --dry-run
	[[ $output != *Warning* ]]
	is_outdated 'log_mask, log_file, env_vars (SITE)'
	[[ $(finding) == *'system rolling-restart --ranks 0'* ]]
	run -1 has_variable SITE=1

	set_variables '' # undone
	reexec
	is_outdated 'log_mask, log_file'
	reexec
	export CRASHES_EXPECTED=1
	kill -ABRT "$SERVER_PID"
	wait_until 60 is_logged 'it recovered and took over 1 of 1'
	wait_until 60 is_outdated 'log_mask, log_file'

	dmg server set-logmasks -m DEBUG
	dmg server set-logmasks
	grep -i 'log masks' "$H/log/engine0.log" | tail -n 1 | grep INFO
	dmg support collect-log -t "$H/logs"
	[ -s "$(echo "$H"/logs/*/EngineLogs/engine0.log)" ]
	grep 'log_mask: INFO' "$H"/logs/*/DaosServerConfig/daos_engine0.launched.yml

	dmg system stop
	dmg system start
	has_variable D_LOG_MASK=ERR
	has_variable "D_LOG_FILE=$H/log/new.log"
	[ ! -e "$H/run/.daos_engine0.launched.yml" ]
	reexec
	is_current
}

@test "a setting that prevents the start stops a rolling restart at once, and undoing it brings the host back" {
	new_hosts 3
	each_host start_server --auto-format
	await_ranks 3
	wait_until 60 replicas_added 2
	each_host set_variables D_LOG_SIZE=huge
	each_host reexec
	wait_until 60 "$TOP/packaging/reboot-hosts" -o "$H/conf/control.yml" --state "$H/state" --dry-run true '{}'
	is_outdated 'env_vars (D_LOG_SIZE)'
	local other
	other=$(dmg_json system query -r 1 | jq '.response.members[].incarnation')
	run -1 dmg system rolling-restart
	[[ $output == *'[1/3]'*'rank 0'*'did not start'*'D_LOG_SIZE: "huge"'* && $output != *'[2/3]'* ]]

	each_host set_variables ''
	each_host reexec
	wait_until 60 all_joined 3
	[ "$(dmg_json system query -r 1 | jq '.response.members[].incarnation')" = "$other" ]
	is_current
	dmg system rolling-restart
}

@test "a continued rolling restart brings a correction to the ranks that it has restarted already" {
	local last options
	new_hosts 3
	each_host start_server --auto-format
	await_ranks 3
	wait_until 60 replicas_added 2
	last=$(dmg_json system query -r 2 | jq -r '.response.members[].addr | split(":")[0] | split(".")[3]')
	for options in '' --max-hosts=1; do
		each_host set_variables SITE=withdrawn
		on "$last" set_variables D_LOG_SIZE=huge
		each_host reexec
		run -1 dmg system rolling-restart $options
		[[ $output == *'[3/3]'*'rank 2'*'did not start'* ]]

		each_host set_variables SITE=corrected
		each_host reexec
		wait_until 60 all_joined 3
		run -0 dmg system rolling-restart --dry-run
		[[ $output == *'Ranks 0-1 restart again'*'Would restart ranks 0 '*'Would restart ranks 1 '* ]]
		run -0 dmg system rolling-restart
		[[ $output == *'Restarting ranks 0 '*'Restarting ranks 1 '*'has finished' ]]
		each_host has_variable SITE=corrected
		is_current
	done
}

@test "a reexec starts no engine that was stopped, or whose settings are those that failed" {
	new_system
	set_variables D_LOG_SIZE=huge
	reexec
	dmg system stop
	run -1 dmg system start
	config_line 'ms_backup_keep: 3'
	reexec
	dmg system stop --force
	set_variables ''
	reexec
	run -1 is_logged 'starts again'
	[ -z "$(engine_pids)" ]
	dmg system start
}
