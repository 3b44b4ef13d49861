#!/usr/bin/env bats
# What scripts and shells get from dmg: see docs/scripting.md.
bats_require_minimum_version 1.5.0
load lib
load pools

teardown() { if [ -n "${N_HOSTS:-}" ]; then end_hosts; else end_host; fi; }

@test "--wait returns with the embedded engine, which moves no data, and can be repeated" {
	new_system 3
	run -0 dmg storage format --wait=1m
	[[ $output == *'nothing was formatted'* ]]
	run -1 dmg storage format
	dmg system start --wait=1m
	dmg pool create --scm-size 32M -P svc_rf:0 --ranks 0 tank # its service stays there
	dmg pool extend tank --ranks 1
	for command in 'pool extend tank' 'pool drain tank' 'pool reintegrate tank' 'pool exclude tank' 'system reintegrate' 'system drain'; do
		for _ in first again; do
			# shellcheck disable=SC2086 # several words
			dmg $command --ranks 2 --wait=1m
		done
	done
	dmg pool create --scm-size 32M -P svc_rf:0 --ranks 1 silent
	dmg system stop --ranks 1
	run -1 dmg system reintegrate --ranks 2 --wait=1m
	[[ $output == *'rank 2 failed on pool silent' ]]
	run -1 dmg storage format --wait
	[[ $output == *'invoked on a running system'* ]]
	[[ $output == *"127.0.0.1:$PORT: the engine is stopped"*'system health'* && $output != *Erase* ]]
}

@test "a drain prints a notice that many pools share once" {
	new_system 3
	for i in 1 2 3 4 5 6 7 8; do dmg pool create --scm-size 32M -P svc_rf:1 "p$i"; done
	run -0 --separate-stderr dmg system drain --ranks 2
	# shellcheck disable=SC2154 # run sets it
	[[ $stderr == *'rank 2 keeps its replica of the service of pool p'?';'*'; likewise p'*' and 2 more' ]]
	[ "$(grep -c 'keeps its replica' <<<"$stderr")" = 1 ]
}

# target_is STATE VERSION REBUILD: what the scripted engine says about its pool from now on.
target_is() {
	answer PoolQueryTarget "{\"infos\": [{\"state\": \"$1\"}]}"
	answer PoolQuery "{\"uuid\": \"$U1\", \"total_targets\": 1, \"total_engines\": 1, \"version\": $2,
		\"rebuild\": {\"state\": \"$3\", \"objects\": 7}}"
}

@test "--wait shows its progress on a terminal, and outlasts a restart of the server" {
	new_scripted_system
	create "$U1" tank
	target_is DRAIN 2 BUSY
	script -qfec "$DMG -o $H/conf/control.yml pool drain tank --ranks 0 --wait=2m" "$H/out" </dev/null >/dev/null 3>&- &
	job=$!
	wait_until 30 grep -s 'pool drain: .* s, rebuilding, 7 objects moved' "$H/out"
	stop_server
	wait_until 30 grep 'refused the connection' "$H/out"
	target_is DOWN_OUT 3 DONE
	start_server
	wait $job
	grep '^tank 0 *OK' "$H/out"
}

# cause_is CAUSE ARGUMENT...
cause_is() {
	local answer
	! answer=$(dmg_json "${@:2}") && jq -e --arg cause "$1" '(.cause | tostring) == $cause' <<<"$answer"
}

@test "errors about pools have a cause" {
	new_system 2
	dmg pool create --scm-size 32M -P svc_rf:0 --ranks 0 tank
	dmg pool create --scm-size 32M -P svc_rf:0 --ranks 1 other
	cause_is no-such-pool pool query tonk
	cause_is no-such-pool pool destroy "$U1"
	cause_is no-such-pool pool drain tonk --ranks 0-1
	cause_is no-such-pool pool acknowledge tonk
	cause_is label-in-use pool create --scm-size 32M tank
	cause_is label-in-use pool set-prop other label:tank
	cause_is no-space pool create --scm-size 100TB huge
	cause_is null pool create --scm-size 32M --ranks 7 elsewhere
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/agent.yml"
	"$BIN/daos_kv" -o "$H/conf/agent.yml" cont create tank box
	cause_is pool-not-empty pool destroy tank
	cause_is not-permitted -o "$H/conf/agent.yml" pool destroy tank
	cause_is not-permitted -o "$H/conf/agent.yml" storage scan
	dmg system stop --ranks 1
	cause_is pool-waiting-for-host pool query other
	cause_is pool-waiting-for-host pool create --scm-size 32M --ranks 0-1 later
	cause_is null pool create --scm-size 32M --ranks 1,7 never
	dmg_json pool query tank | jq -e 'has("cause") | not'
}

@test "system exclude names the pools that it harms, and does not ask even on a terminal" {
	new_system 4
	dmg pool create --scm-size 32M -P svc_rf:0 --ranks 1 tank
	dmg pool create --scm-size 32M -P svc_rf:0 --ranks 2 other
	exclude="$DMG -o $H/conf/control.yml system exclude --ranks"
	run -0 dmg system exclude --ranks 1 --dry-run
	[[ $output == *tank*'Would exclude ranks 1; nothing was changed' && $output != *other* ]]
	dmg_json system exclude --rank-hosts "127.0.0.1:$PORT" --dry-run | jq -e '.response | .dry_run and .ranks == [0, 1, 2, 3]'
	run -1 dmg system exclude --ranks 1,7 --dry-run
	[[ $output == *'invalid rank(s): 7'* ]]
	dmg_json system query | jq -e 'all(.response.members[]; .state == "joined")'
	run -0 script -qec "$exclude 3" /dev/null <<<no
	[[ $output != *NOTICE* ]]
	run -0 script -qec "$exclude 1" /dev/null <<<no
	[[ $output == *tank*'updated ranks: 1'* && $output != *'(yes/no)'* && $output != *other* ]]
	dmg system stop --ranks 2
	run -0 --separate-stderr dmg system exclude --ranks 2
	[ "$output" = 'updated ranks: 2' ]
	# shellcheck disable=SC2154 # run sets it
	grep 'cannot be used: other$' <<<"$stderr"
}

# warns TEXT ARGUMENT...: with --json, a warning has the text, and standard error is empty.
warns() {
	dmg_json "${@:2}" >"$BATS_TEST_TMPDIR/out" 2>"$BATS_TEST_TMPDIR/err"
	jq -e --arg text "$1" 'any(.response.warnings[]; contains($text))' "$BATS_TEST_TMPDIR/out"
	diff /dev/null "$BATS_TEST_TMPDIR/err"
}

@test "with --json, warnings and overrides are only in the response, and progress is nowhere" {
	new_hosts_system 3
	run -0 --separate-stderr dmg_json system maintenance enter "$NET.3"
	jq -e '.response | has("warnings") | not' <<<"$output"
	warns 'the pools were not checked' system maintenance exit "$NET.3" --force
	warns 'is not in maintenance' system maintenance exit "$NET.3"
	wait_until 30 dmg system health --refresh
	sed -i 's/^  log_mask: INFO$/&\n  env_vars: [SITE_SETTING=1]/' "$H/2/conf/server.yml"
	warns SITE_SETTING system rolling-restart --dry-run
	warns SITE_SETTING system rolling-restart --rank-hosts "$NET.2:$PORT"
	warns 'is ignored' system rolling-restart --dry-run --max-hosts 2 --max-hosts 1
	dmg pool create --scm-size 32M -P svc_rf:0 --ranks 0 tank
	host=$(dmg_json system query --ranks 0 | jq -r '.response.members[0].addr')
	warns tank system exclude --ranks 0 --dry-run
	warns 'Overridden by --force' system maintenance enter "$host" --force --dry-run
	warns 'Overridden by --force' system maintenance enter "$host" --force
	warns '2 replicas' system replica remove "$host"
}

@test "the fix of a refused dry run is a dry run, with the same reason" {
	new_hosts_system 3
	dmg pool create --scm-size 32M -P svc_rf:1 tank
	enter=(system maintenance enter "$NET.3" --dry-run --reason "it's a fan")
	command=$(dmg "${enter[@]}" 2>&1 | sed -n 's/^    dmg .*\(system maintenance enter\)/\1/p')
	[[ $command == *" --allow-unavailable --dry-run --reason 'it'\\''s a fan'" ]]
	run -0 eval "dmg $command"
	[[ $output == *'Overridden by --allow-unavailable'*'nothing was changed' && $output != *Stopping* ]]
	dmg_json system query | jq -e 'all(.response.members[]; .state == "joined")'
	run -1 --separate-stderr dmg_json "${enter[@]}"
	[[ $(jq -r .error <<<"$output") == *"${command##* enter }" ]]
	run -1 dmg system maintenance enter "$NET.3"
	[[ $output == *--allow-unavailable* && $output != *--dry-run* ]]
}

has_no_leader() { [ -z "$(leader)" ]; }

@test "a lost quorum has a cause" {
	new_hosts_system 3
	on 2 stop_server
	on 3 stop_server
	wait_until 30 has_no_leader
	cause_is no-quorum system maintenance enter "$NET.1"
	cause_is no-quorum system rolling-restart
	cause_is server-unreachable storage scan -l "$NET.2"
	on 1 stop_server
	cause_is server-unreachable pool destroy tank
	cause_is server-unreachable system status
}

@test "pool create names the hosts that a maintenance makes it leave out" {
	new_hosts_system 3
	run -0 --separate-stderr dmg pool create --scm-size 32M before
	# shellcheck disable=SC2154 # run sets it
	[[ $stderr != *maintenance* ]]
	dmg pool destroy before
	rank=$(dmg_json system query --rank-hosts "$NET.3:$PORT" | jq '.response.members[0].rank')
	dmg system maintenance enter "$NET.3"
	run -0 dmg_json pool create --scm-size 32M tank
	echo "$output"
	warnings=$(jq -r '.response.warnings[]' <<<"$output")
	[[ $warnings == *"left out of the pool: $NET.3:$PORT (ranks $rank)"* && $warnings != *rd_fac* ]]
	extend=${warnings##*run: }
	for ranks in --nranks=1 --ranks=$(((rank + 1) % 3)); do
		run -0 dmg pool create --size 64M "$ranks" "pool${ranks//[-=]/}"
		[[ $output != *maintenance* ]]
	done
	run -1 dmg pool create --scm-size 32M -P rd_fac:2 wide
	[[ $output == *"not available for the pool: $NET.3:$PORT"* ]]
	cause_is pool-waiting-for-host pool create --scm-size 32M -P rd_fac:2 wide
	cause_is pool-waiting-for-host pool create --size 128M --nranks 3 wide
	cause_is pool-waiting-for-host pool create --scm-size 32M --ranks 0-2 wide
	cause_is pool-waiting-for-host pool extend tank --ranks "$rank"
	cause_is null pool create --scm-size 32M -P rd_fac:3 never
	cause_is null pool create --size 128M --nranks 4 never
	cause_is not-safe system ok-to-stop "$NET.2"
	cause_is not-safe system maintenance enter "$NET.2"
	dmg system maintenance exit "$NET.3"
	eval "$extend"
	dmg_json pool query tank | jq -e '.response.total_engines == 3'
}

# offers LINE: what bash inserts in the place of the last word. bash splits the words at = and :.
# With $ALIAS, the line begins with an alias of that value.
offers() {
	local command=$DMG
	[ -z "${ALIAS:-}" ] || command=other
	COMP_LINE="$command $1" PATH=${DMG%/*}:$PATH bash -c 'BASH_ALIASES[other]=${ALIAS:-dmg}
		. "$1"
		COMP_POINT=${#COMP_LINE}
		read -ra COMP_WORDS <<<"$(sed "s/[=:]/ & /g" <<<"$COMP_LINE")"
		[[ $COMP_LINE != *" " ]] || COMP_WORDS+=("")
		COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
		_dmg dmg "${COMP_LINE##*[ =:]}"
		echo "${COMPREPLY[*]}"' - "$TOP/packaging/bash-completion/dmg" | xargs -r -n 1 | sort | xargs
}

@test "completion offers pool labels, property names and check ids" {
	new_system 1
	for label in tank tape job:17; do dmg pool create --scm-size 17M "$label"; done
	config="-o $H/conf/control.yml"
	[ "$(offers "$config pool query ta")" = 'tank tape' ]
	[ "$(offers "pool drain --ranks 0 --wait --config-path=$H/conf/control.yml tan")" = tank ]
	[ "$(DAOS_CONTROL_CONFIG=$H/conf/control.yml offers 'system events --pool=tap')" = tape ]
	[ "$(HOME=$H offers '-o ~/conf/control.yml pool destroy job:')" = 17 ]
	[ "$(offers "$config pool query tank ")" = '' ]
	[ "$(offers "$config pool create ta")" = '' ]
	[ "$(offers 'pool get-prop tank label,rd')" = label,rd_fac ]
	[ "$(offers 'pool set-prop tank scrub:off,rd')" = off,rd_fac: ]
	[[ $(offers 'pool create -P svc_') == *svc_rf:* && $(offers 'pool create -P svc_') != *svc_list* ]]
	[ "$(offers 'system set-prop self')" = self_heal: ]
	[ "$(offers 'system mute RANK_N')" = RANK_NOT_JOINED ]
	[ "$(offers 'system health --ignore=CLOCK_SKEW,VERS')" = CLOCK_SKEW,VERSION_MIXED ]
	[ "$(offers 'pool qu')" = 'query query-targets' ]

	# Aliases and variables choose the system, and Tab runs nothing else.
	[ "$(ALIAS="dmg $config" offers 'pool query tan')" = tank ]
	[ "$(HOME=$H ALIAS='DAOS_CONTROL_CONFIG=~/conf/control.yml dmg' offers 'pool query tan')" = tank ]
	[ "$(DIR=$H offers "-o \"\${DIR}\"/conf/control.yml pool query tan")" = tank ]
	[ "$(OPTIONS=$config offers "\$OPTIONS pool query tan")" = tank ]
	export DAOS_CONTROL_CONFIG=$H/conf/control.yml
	[ "$(ALIAS="dmg -o \"\$(touch $H/ran)\"" offers 'pool query tan')" = '' ]
	[ "$(ALIAS="touch $H/ran" offers 'pool query tan')" = '' ]
	[ "$(ALIAS="touch $H/ran" offers 'pool qu')" = 'query query-targets' ]
	[ ! -e "$H/ran" ]
	bash -c 'alias other="dmg -j"; . "$1"; complete -p other' - "$TOP/packaging/bash-completion/dmg"
}

@test "completion gives up on a server that hangs, and on a file that never opens" {
	new_system 1
	dmg pool create --scm-size 17M tank
	mkfifo "$H/fifo"
	kill -STOP "$SERVER_PID"
	for config in conf/control.yml fifo; do
		GO_FLAGS_COMPLETION=1 run timeout 20 "$DMG" -o "$H/$config" pool query ''
		outcomes+="$status$output;"
	done
	kill -CONT "$SERVER_PID"
	[ "$outcomes" = '0;0;' ]
}
