#!/usr/bin/env bats
# Planned work and a dead host fail or delay no unrelated request about pools.
load reservations
load pools
load reexec

U3=11111111-0000-4000-8000-000000000003

# scripted_system HOSTS: the engines answer what the test says. $was leads.
scripted_system() {
	new_hosts "$1" "$1"
	each_host script_engine
	each_host start_server --auto-format
	await_ranks "$1"
	wait_until 20 replicas_added $(($1 - 1))
	was=$(leader_host)
}

called() { [[ $(each_host calls "$1") == *"$2"* ]]; }
# received COUNT: the leader has queued so many creations.
received() { [ "$(grep -c 'waits for earlier creations' "$H/$was/log/server.log")" -ge "$1" ]; }
paused() { on "$was" logged 'changes of pools are paused, and 1 still run'; }
asked_to_destroy() { each_host calls PoolDestroy | sed -n "s/.* id=$1 .*svc_ranks=\(\[[0-9,]*\]\).*/\1/p"; }

# beside_creations COMMAND...: it begins while one creation runs and another is queued, and all succeed.
beside_creations() {
	local running queued command
	on "$was" answer PoolCreate "{\"_wait\": \"$H/go\", \"svc_reps\": [0]}"
	create "$U1" running 3>&- &
	running=$!
	wait_until 20 called PoolCreate "$U1"
	create "$U2" queued 3>&- &
	queued=$!
	wait_until 20 received 1
	"$@" 3>&- &
	command=$!
	wait_until 20 paused
	[ "$(leader_host)" = "$was" ]
	touch "$H/go"
	wait "$running"
	wait "$command"
	wait "$queued"
	[ "$(each_host calls PoolCreate | wc -l)" = 2 ]
	[ -z "$(each_host calls PoolDestroy)" ]
}

@test "a transfer of leadership waits for the running creation, and the next leader gets the queued one" {
	scripted_system 3
	beside_creations dmg system replica transfer "$NET.$((was % 3 + 1))"
	[[ $(on $((was % 3 + 1)) calls PoolCreate) == *$U2* ]]
}

@test "the removal of the leading replica waits for the running creation" {
	scripted_system 3
	beside_creations dmg system replica remove "$NET.$was"
	[[ $(on "$was" calls PoolCreate) != *$U2* ]]
}

@test "a reexec of the only replica goes before the queued creation" {
	scripted_system 1
	beside_creations on 1 reexec
	sed '1,/executing /d' "$H/1/log/server.log" | grep -qF '(queued) created'
}

@test "a destruction asks the ranks that were given a shard, and all ranks after a change of the leader" {
	scripted_system 3
	create "$U1" plain '"ranks": [1]'
	create "$U2" grown '"ranks": [1]'
	create "$U3" inherited '"ranks": [1]'
	on "$was" answer PoolExtend '{"status": -1007}'
	run mgmt PoolExtend '{"id": "grown", "ranks": [2]}'
	[[ $output == *NOSPACE* ]]
	dmg pool destroy --recursive plain
	dmg pool destroy --recursive grown
	dmg system replica transfer "$NET.$((was % 3 + 1))"
	dmg pool destroy --recursive inherited
	[ "$(asked_to_destroy "$U1") $(asked_to_destroy "$U2") $(asked_to_destroy "$U3")" = '[1] [1,2] [0,1,2]' ]
}

@test "the 258th creation is refused with a cause, and the others succeed" {
	local i clients=()
	scripted_system 1
	on 1 answer PoolCreate "{\"_wait\": \"$H/go\", \"svc_reps\": [0]}"
	for i in $(seq 257); do
		normal_build dmg_json pool create --scm-size=1GB "p$i" >/dev/null 2>&1 3>&- &
		clients+=($!)
	done
	wait_until 60 received 256
	[ "$(dmg_json pool create --scm-size=1GB late | jq -r .cause)" = too-many-creations ]
	touch "$H/go"
	for i in "${clients[@]}"; do wait "$i"; done
}

# ---- with the embedded engine ----

job() { dmg pool create --scm-size=32MB --ranks="$2" "$1" && dmg pool destroy --force --recursive "$1"; }
is_creating() { [[ $(dmg_json pool list -n) == *Creating* ]]; }

@test "pools on other hosts come and go while a creation waits for a host that hangs" {
	local engine client
	new_hosts 4
	each_host config_set 's/^  log_mask: INFO/&\n  env_vars: [SWIM_SUSPECT_TIMEOUT=600000]/'
	each_host start_server --auto-format
	await_ranks 4
	wait_until 20 replicas_added 2
	engine=$(on 4 engine_pids)
	kill -STOP "$engine"
	dmg pool create --scm-size=32MB --ranks="$(member 4 rank)" affected 3>&- &
	client=$!
	wait_until 20 is_creating
	job unrelated "$(member 2 rank)"
	is_creating
	kill -CONT "$engine"
	wait "$client"
}

# start_jobs RANKS: four loops create and destroy pools until finish_jobs, which fails if a command has.
start_jobs() {
	local i
	loops=()
	for i in 1 2 3 4; do
		(while [ -d "$H" ] && [ ! -e "$H/end" ]; do job "job$i" "$1" || exit 1; done) >>"$H/jobs" 2>&1 3>&- &
		loops+=($!)
	done
	wait_until 20 grep -qs succeeded "$H/jobs"
}
finish_jobs() {
	local loop
	touch "$H/end"
	for loop in "${loops[@]}"; do
		wait "$loop" || { grep -A3 ERROR "$H/jobs" && false; }
	done
	[ "$(dmg_json pool list -n | jq '.response.pools | length')" = 0 ]
	[ -z "$(find "$H"/*/scm0 -maxdepth 1 -name '*-*-*-*-*')" ]
}

@test "no job fails while the leader's host is restarted and its server is replaced" {
	local first
	new_fast_system 4
	start_jobs "$(member 4 rank)"
	first=$(leader_host)
	dmg system rolling-restart --rank-hosts "$NET.$first:$PORT"
	has_leader "$first"
	on "$(leader_host)" reexec
	finish_jobs
}

@test "no job fails while the host of the only replica is restarted and its server is replaced" {
	new_hosts_system 2 1
	start_jobs "$(member 2 rank)"
	dmg system rolling-restart --rank-hosts "$NET.1:$PORT"
	on 1 reexec
	finish_jobs
}
