#!/usr/bin/env bats
# What dmg shows on a terminal, and that a pipe, a log and JSON get none of it: see docs/reference/commands.md.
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
# Other programs write to the engines' file system. The two columns go by position, so a moved cell still shows.
without_free_space() { sed -E '/^127\.0\.0\.1 .* % /s/^(.{20}).{18}/\1/' <<<"$output"; }

@test "states and severities have colour only on a terminal that allows it" {
	new_system 2
	dmg system stop --hosts 127.0.0.1
	run -0 shell 80 "d --log-file $H/dmg.log system status"
	[[ $output == *"${ESC}[33mstopped${ESC}[0m"* ]]
	run -1 shell 80 'd system health'
	[[ $output == "${ESC}[1;31mERROR${ESC}[0m"* && $output == *"m[ERROR] SYSTEM_STOPPED${ESC}[0m"* ]]
	run -1 shell 160 "d --log-file $H/dmg.log system extend --ranks 9"
	[[ $output == *"${ESC}[1;31mERROR: dmg: system extend failed: the system has no ranks 9"*"${ESC}[0m"* ]]
	grep stopped "$H/dmg.log"
	run ! env LC_ALL=C grep -P '[^ -~]' "$H/dmg.log"
	both='{ d %s system status; d %s system extend --ranks 9; }'
	for way in "NO_COLOR=1; ${both//%s/}" "TERM=dumb; ${both//%s/}" "unset TERM; ${both//%s/}" "${both//%s/-j}" \
		"${both//%s/-J}" "${both//%s/} 2>&1 | cat"; do
		run shell 80 "$way"
		[[ ${output,,} == *stopped* && $output == *'ERROR'*'has no ranks'* && $output != *"$ESC"* ]]
	done
	run -1 shell 80 "${both//%s/} 2>$H/errors"
	[[ $output == *"${ESC}[33mstopped"* && $(<"$H/errors") == *ERROR* && $(<"$H/errors") != *"$ESC"* ]]
	run -1 shell 80 "${both//%s/} >$H/table"
	[[ $output == *"${ESC}[1;31mERROR"* && $(<"$H/table") == *stopped* && $(<"$H/table") != *"$ESC"* ]]
}

@test "our commands fit the width, unless the terminal is dumb" {
	new_system 2
	dmg pool create --scm-size 32M tank
	for command in 'system replica list' 'system hosts' 'system events' 'system maintenance frobnicate' \
		'pool acknowledge a-pool-with-a-long-name'; do
		run shell 60 "d $command"
		fits 60
		run shell 60 "TERM=dumb d $command"
		run ! fits 60
	done
	run -1 shell 50 'd pool acknowledge a-pool-with-a-long-name'
	[[ $output == *'ERROR: dmg: pool acknowledge failed: '*'unable to find pool service with label'* ]]
	run -0 shell 60 'TERM=dumb d system events'
	[ "$(plain | grep .)" = "$(dmg system events | grep .)" ]
}

@test "a command of DAOS 2.8 prints the same on a terminal as in a pipe" {
	new_system 2
	dmg pool create --scm-size 32M tank
	for command in 'system query -v' 'system query --ranks 0,9' 'system leader-query' 'pool list -v' 'pool get-prop tank' \
		'system frobnicate' 'pool query a-pool-with-a-long-name' 'pool destroy nothing' 'pool create --scm-size 32M tank' \
		'storage query usage' 'storage scan -l 127.0.0.1:1' "-j system query --ranks 0 --ranks 1"; do
		run shell 50 "d $command 2>&1 | cat"
		piped=$(without_free_space)
		run shell 50 "d $command"
		diff <(echo "$piped") <(without_free_space)
	done
	jq -e '.response.warnings[0] | contains("is ignored")' <<<"$output"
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
