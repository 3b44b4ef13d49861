#!/usr/bin/env bats
# dmg system stop --upgrade, and the start after it. The engines are mocks that carry upstream's version strings.
bats_require_minimum_version 1.5.0
load lib
load pools

setup_file() { export AGENT_KEY=rsa:2048; }
teardown() { end_hosts; }

name_engine() { script_engine && config_set "s|^engine_path:.*|engine_path: $H/engine|"; }

# new_site HOSTS [REPLICAS]
new_site() {
	new_hosts "$1" "${2:-1}"
	each_host engine_of 2.8.0
	each_host name_engine
	each_host start_server
	each_host wait_until 20 await_format
	dmg storage format
	await_ranks "$1"
	wait_until 20 replicas_added $((${2:-1} - 1))
}

# install_package VERSION: as upstream's RPM and our triggers do.
install_package() { engine_of "$1" && stop_server && start_server; }
has_no_engine() { ! pgrep -P "$SERVER_PID" -x engine >/dev/null; }
stays_stopped() { wait_until 30 server_said 'stays stopped' && wait_until 20 has_no_engine; }
states() { dmg_json system query | jq -r '[.response.members[].state] | join(" ")'; }

@test "no engine joins between the stop and the start, with any release, server or leader" {
	new_site 3 3
	dmg system stop --upgrade
	on 1 install_package 2.8.1
	on 2 install_package 2.8.0
	on 3 install_package 2.8.1
	each_host stays_stopped
	[ "$(states)" = 'stopped stopped stopped' ]
	run -1 dmg system health
	[[ $output == *'stopped for an upgrade'*'dmg system start --wait'* ]]
	[[ $(dmg system events) != *engine_died* ]]

	dmg system stop --upgrade
	run -1 dmg system start --wait
	[[ $output == *'different releases'* && $output == *"2.8.0 on $NET.2"* ]]
	[ "$(states)" = 'stopped stopped stopped' ]

	on 2 install_package 2.8.1
	dmg system start --wait
	all_joined 3
	dmg system start --wait
}

@test "after the start, and after a plain stop, engines join at their server's start" {
	new_site 2
	dmg system stop --upgrade
	dmg system start --wait
	on 2 install_package 2.8.0
	on 2 wait_until 30 engines_ready 1
	dmg system stop
	each_host install_package 2.8.1
	wait_until 30 all_joined 2
}

@test "a host that was off joins only with the release of the others" {
	new_site 3
	late=$(sed -n 's/^rank: //p' "$H/3/scm0/superblock")
	dmg system stop --upgrade
	on 3 stop_server
	on 1 install_package 2.8.1
	on 2 install_package 2.8.1
	run -1 dmg system start --wait
	wait_until 30 all_joined 2

	on 3 start_server
	on 3 wait_until 30 server_said 'has engine 2.8.0, but the system was started with 2.8.1'
	run -1 dmg system health
	[[ $output == *'was started with 2.8.1'* ]]
	run -1 dmg system start --ranks "$late"
	[[ $output == *'different releases'* ]]
	all_joined 2

	dmg system stop
	run -1 dmg system start --wait --ranks "$late"
	[[ $output == *'was started with 2.8.1'* ]]
	dmg system start --wait --ranks "$(seq 0 2 | grep -vx "$late" | paste -sd,)"

	on 3 install_package 2.8.1
	wait_until 30 all_joined 3
}

@test "the end of a maintenance starts no rank during the stop, and later only the same release" {
	new_site 3
	dmg system maintenance enter "$NET.3"
	dmg system stop --upgrade
	run -1 dmg system maintenance exit "$NET.3"
	[[ $output == *'stopped for an upgrade'* ]]
	on 1 install_package 2.8.1
	on 2 install_package 2.8.1
	dmg system start --wait
	run -1 dmg system maintenance exit "$NET.3"
	[[ $output == *2.8.0* && $output == *2.8.1* ]]
	all_joined 2
	on 3 engine_of 2.8.1
	dmg system maintenance exit "$NET.3"
	all_joined 3
}

@test "behind scripts whose release no server knows yet, the first join decides" {
	new_site 2
	dmg system stop --upgrade
	use_script() {
		printf '#!/bin/sh\nuntil [ -e %s ]; do sleep 0.05; done\nexec %s "$@"\n' "$H/go" "$H/engine" >"$H/script"
		chmod +x "$H/script"
		config_set "s|^engine_path:.*|engine_path: $H/script|"
	}
	each_host use_script
	on 1 install_package 2.8.1
	on 2 install_package 2.8.0
	dmg system start >"$H/start.out" 2>&1 3>&- &
	has_started() { [[ $(dmg system health) != *'stopped for an upgrade'* ]]; }
	wait_until 30 has_leader
	wait_until 30 has_started
	touch "$H/1/go"
	wait_until 30 all_joined 1
	touch "$H/2/go"
	wait $! || true
	grep 'has engine 2.8.0, but the system was started with 2.8.1' "$H/start.out"
}

@test "a script may run another path after the stop, under the same server" {
	new_site 2
	use_path() {
		engine_of "$1"
		mv "$H/engine" "$H/engine-$1"
		printf '#!/bin/sh\nexec %s "$@"\n' "$H/engine-$1" | install /dev/stdin "$H/engine"
	}
	for version in 2.8.0 2.8.1; do
		dmg system stop --upgrade
		each_host use_path $version
		dmg system start --wait
		[ "$(dmg_json system status | jq -r '.response.engine_versions | map("\(.version) \(.ranks)")[]')" = "$version 2" ]
	done
}

@test "a dry run and wrong options stop nothing" {
	new_site 1
	run -0 dmg system stop --upgrade --dry-run
	[[ $output == *'nothing was changed'* ]]
	run -1 dmg system stop --upgrade --ranks 0
	run -1 dmg system stop --upgrade --ranks ''
	run -1 dmg system stop --upgrade --rank-hosts "$NET.1"
	run -1 dmg system stop --upgrade --full
	run -1 dmg system stop --ignore-pools
	all_joined 1
	on 1 install_package 2.8.0
	on 1 wait_until 30 engines_ready 1
}

@test "the stop is refused while a pool may move data, and its repetition needs no pool" {
	new_site 1
	dmg pool create --scm-size 64MiB tank
	rebuild() { on 1 answer PoolQuery '{"total_targets": 8, "enabled_ranks": "[0]", "rebuild": {'"$1"'}}'; }
	for state in '"state": "BUSY"' '"state": "IDLE", "status": -2027' '"state": "DONE", "status": -1007'; do
		rebuild "$state"
		run -1 dmg system stop --upgrade --dry-run
		run -1 dmg system stop --upgrade
		[[ $output == *'pool tank is moving data'*--ignore-pools* ]]
	done
	on 1 answer PoolQuery '{"status": -1011}'
	run -1 dmg system stop --upgrade
	[[ $output == *'pool tank does not answer'* ]]
	all_joined 1

	dmg system stop --upgrade --ignore-pools
	dmg system stop --upgrade
	rebuild '"state": "DONE"'
	dmg system start --wait
	dmg system stop --upgrade
}

@test "a release that does not start is taken back without an override" {
	new_site 1
	dmg pool create --scm-size 64MiB tank
	dmg system stop --upgrade
	on 1 engine_of 2.8.1
	echo 'exit 1' >"$H/1/scm0/fake_engine.script"
	run -1 dmg system start --wait
	dmg system stop --upgrade
	on 1 engine_of 2.8.0
	rm "$H/1/scm0/fake_engine.script"
	dmg system start --wait
}

@test "after a release that does not start, the refusal of the former one does not insist on it" {
	new_site 1
	dmg system stop --upgrade
	on 1 engine_of 2.8.1
	echo 'exit 1' >"$H/1/scm0/fake_engine.script"
	run -1 dmg system start --wait
	rm "$H/1/scm0/fake_engine.script"
	on 1 stop_server
	on 1 engine_of 2.8.0
	on 1 start_server
	on 1 wait_until 20 server_said 'unless you have given all hosts 2.8.0; then: dmg system start --ranks 0'
	dmg system start --ranks 0 --wait
}
