#!/usr/bin/env bats
# What dmg shows on a terminal, and that a pipe, a log and JSON get none of it: see docs/scripting.md.
bats_require_minimum_version 1.5.0
load lib

teardown() { end_host; }

ESC=$'\e'

# shell COLUMNS 'COMMAND': on a terminal with colours, where `d` is dmg.
shell() {
	SHELL=/bin/bash NO_COLOR='' script -qfec "stty cols $1 rows 24; d() { $DMG -o $H/conf/control.yml \"\$@\"; }; $2" /dev/null </dev/null
}
plain() { tr '\r' '\n' <<<"$output" | sed "s/$ESC\[[0-9;]*[mK]//g"; }
fits() { [ "$(plain | wc -L)" -le "$1" ]; }

@test "states and severities have colour only on a terminal that allows it" {
	new_system 2
	dmg system stop --hosts 127.0.0.1
	run -0 shell 80 'd system query'
	[[ $output == *"${ESC}[33mStopped${ESC}[0m"* ]]
	run -1 shell 80 'd system health'
	[[ $output == "${ESC}[1;31mERROR${ESC}[0m"* && $output == *"m[ERROR] SYSTEM_STOPPED${ESC}[0m"* ]]
	run -1 shell 80 "d --log-file $H/dmg.log system query --ranks 0,9"
	[[ $output == *"${ESC}[1;31mERROR: dmg: system query failed: non-existent ranks 9${ESC}[0m"* ]]
	grep Stopped "$H/dmg.log"
	run ! env LC_ALL=C grep -P '[^ -~]' "$H/dmg.log"
	for way in 'NO_COLOR=1 d %s' 'TERM=dumb d %s' 'unset TERM; d %s' 'd -j %s' 'd -J %s' 'd %s 2>&1 | cat'; do
		run shell 80 "${way/\%s/system query --ranks 0,9}"
		[[ ${output,,} == *stopped* && $output == *ERROR* && $output != *"$ESC"* ]]
	done
	run -1 shell 80 "d system query --ranks 0,9 2>$H/errors"
	[[ $output == *"${ESC}[33mStopped"* && $(<"$H/errors") == *ERROR* && $(<"$H/errors") != *"$ESC"* ]]
	run -0 shell 80 "d system query --ranks 0,9 >$H/table || true"
	[[ $output == *"${ESC}[1;31mERROR"* && $(<"$H/table") == *Stopped* && $(<"$H/table") != *"$ESC"* ]]
}

@test "tables, errors and the progress bar fit the width, and keep what scripts match" {
	new_system 2
	dmg pool create --scm-size 32M tank
	for command in 'system query -v' 'system replica list' 'pool list -v' 'pool get-prop tank' 'system frobnicate' \
		'system events'; do
		run shell 80 "d $command"
		fits 80
	done
	run -0 shell 60 "d support collect-log -t $H/logs3"
	[ "$(plain | grep '^\[' | wc -L)" -lt 60 ]
	run -0 shell 160 'd system query -v'
	[ "$(plain | grep .)" = "$(dmg system query -v | grep .)" ]
	run -1 shell 50 'd pool query a-pool-with-a-long-name'
	fits 50
	[[ $output == *'ERROR: dmg: pool query failed: '*'unable to find pool service with label'* ]]
	# As upstream's functional tests read the result.
	run -0 shell 80 'd system stop'
	[ "$(python3 -c 'import re, sys; print([m[:2] for m in re.findall(r"(?:\[*([0-9-,]+)\]*)\s+([A-Za-z]+)\s+(.*)", sys.argv[1])])' "$output")" = "[('0-1', 'stop')]" ]
}

@test "normal waiting is progress, on a terminal and in a pipe" {
	new_host
	mkfifo "$H/gate"
	printf '#!/bin/sh\n[ ! -e %s ] || read -r _ <%s\nexec %s "$@"\n' "$H/slow" "$H/gate" "$BIN/daos_engine" >"$H/engine"
	chmod +x "$H/engine"
	config_line "engine_path: $H/engine"
	start_server --auto-format
	await_ranks 1
	touch "$H/slow"
	for way in 'd %s' 'd %s 2>&1 | cat'; do
		: >"$H/out"
		shell 80 "${way/\%s/system rolling-restart --hosts 127.0.0.1}" >"$H/out" 3>&- &
		job=$!
		wait_until 30 grep -E 'system rolling-restart: ([3-9]|[0-9]{2,}) s, the ranks are starting' "$H/out"
		echo >"$H/gate"
		wait $job
		run ! grep NOTICE "$H/out"
	done
}
