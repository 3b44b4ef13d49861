#!/usr/bin/env bats
# A restore or a recovery takes the database back in time. It must not cost the engines anything.
# shellcheck source=lib.bash
. "$BATS_TEST_DIRNAME/lib.bash"
# shellcheck source=pools.bash
. "$BATS_TEST_DIRNAME/pools.bash"
load refusals

NOT_REPLICA='{"status": -2020}'

setup_file() { export AGENT_KEY=rsa:2048; }
teardown() { if [ -n "${N_HOSTS:-}" ]; then end_hosts; else end_host; fi; }

ms() { "$BIN/daos_server" ms "$@" -f -o "$H/conf/server.yml"; }
kv() { "$BIN/daos_kv" -o <(sed 's/admin\./agent./' "$H/conf/control.yml") "$@"; }
# The report is searched with each problem on one line.
health_says() { dmg system health 2>&1 | sed -z 's/\n  */ /g' | tee "$H/report" | grep -c "$1" >/dev/null; }
listed() { [[ $(pools) == *"$1"* ]]; }
was_judged() { grep -q "pool $U1 is kept" "$H/log/server.log" || [ -n "$(calls PoolDestroy)" ]; }
nothing_was_destroyed() {
	wait_until 20 was_judged
	[ -z "$(calls PoolDestroy)" ]
}
rank_of() { dmg_json system query | jq ".response.members[] | select(.addr == \"$NET.$1:$PORT\") | .rank"; }
identity() { sed -n 's/^# system_id: //p' "$H/scm0/superblock"; }
served_identity() { dmg system backup - | "$BIN/daos_server" ms verify - | sed -n 's/^  Identity: //p'; }

# some_hosts N: the first of N hosts is the only replica. It and the second run.
some_hosts() {
	new_hosts "$1" 1
	on 1 start_server --auto-format
	on 2 start_server --auto-format
	await_ranks 2
}

@test "a pool that was being created is kept, and is ready once its service answers" {
	new_scripted_system
	answer PoolCreate "{\"_wait\": \"$H/go\"}"
	create "$U1" tank 3>&- &
	wait_until 20 listed state=Creating
	dmg system backup "$H/backup"
	touch "$H/go"
	wait $!
	stop_server

	answer PoolQuery "$NOT_REPLICA"
	ms restore -p "$H/backup" | tee "$H/out"
	"$BIN/daos_server" ms export -o "$H/conf/server.yml" -p "$H/export" >>"$H/out" 2>&1
	start_server
	nothing_was_destroyed
	grep 'Pool tank .* Creating. Its data is kept' "$H/out"
	grep "upstream's server will delete it" "$H/out"
	mkdir "$H/scm0/$U1"
	wait_until 20 health_says 'POOL_NOT_READY.*may hold data'
	fails 'may hold data' create "$U1" tank
	fails 'may hold data' dmg pool destroy tank

	answer PoolQuery
	dmg system stop --force
	dmg system start
	wait_until 20 listed state=Ready
	[ -z "$(calls PoolDestroy)" ]
}

# A creation that is repeated after a failure uses the same UUID, so either pool may be in use by now.
deletions_are_not_resumed() {
	new_scripted_system
	create "$U1" tank
	answer PoolDestroy '{"status": -1007}'
	answer PoolCreate '{"status": -1007}'
	fails NOSPACE dmg pool destroy --force --recursive tank
	fails NOSPACE create "$U2" pond
	dmg system backup "$H/backup"
	stop_server
	rm "$H/scm0/fake_engine.calls"
	mkdir "$H/scm0/$U2"
	answer PoolDestroy
	answer PoolQuery "$NOT_REPLICA"

	(cd "$H" && ms "$@")
	start_server
	nothing_was_destroyed
	wait_until 20 health_says "POOL_UNLISTED.*$U2"
	listed state=Destroying
	[ -z "$(calls PoolDestroy)" ]
	dmg pool destroy --force --recursive tank
	[[ $(calls PoolDestroy) == *"$U1"* && $(calls PoolDestroy) != *"$U2"* ]]
}
@test "a restore resumes no deletion" { deletions_are_not_resumed restore -p backup; }
@test "a recovery resumes no deletion" { deletions_are_not_resumed recover; }

@test "a pool that was being destroyed returns to service if all its ranks still have it" {
	new_scripted_system
	create "$U1" tank
	answer PoolDestroy '{"status": -1007}'
	fails NOSPACE dmg pool destroy --force --recursive tank
	stop_server
	ms recover
	start_server
	wait_until 20 listed state=Ready
	[[ $(calls PoolQuery) == *query_mask=1* ]]
}

@test "health names a pool that only the database knows, and one that only the engines know" {
	new_system 2
	dmg pool create --scm-size 32M old.
	dmg system backup "$H/backup"
	old=$(dmg_json pool query old. | jq -r .response.uuid)
	dmg pool destroy old.
	new=$(dmg_json pool create --scm-size 32M new | jq -r .response.uuid)
	dmg system health
	stop_server
	ms restore -p "$H/backup"
	start_server
	await_ranks 2
	wait_until 20 health_says '^\[ERROR\] POOL_MISSING (pool old\.)'
	fails "dmg pool destroy --force --recursive $old" dmg system health
	fails 'Only if pool old. was destroyed' dmg system health
	grep "^\[WARN\] POOL_UNLISTED (.*$new" "$H/report" | grep 'ranks 0-1'
	fails '--force --recursive' dmg pool destroy old.
	dmg pool destroy --force --recursive old.
	fails 'does not list' dmg system rolling-restart --dry-run
	fails "$new" dmg system health
	[[ $output != *POOL_MISSING* && -d $H/scm0/$new ]]
}

# filled_pool LABEL [OPTION...]: prints the UUID of a new pool, whose key `name` has that UUID.
filled_pool() {
	local uuid
	uuid=$(dmg_json pool create --scm-size 32M "${@:2}" "$1" | jq -r .response.uuid)
	kv cont create "$1" box >/dev/null
	kv put -v "$uuid" "$1" box name
	echo "$uuid"
}
leads_to() { [ "$(kv get "$1" box name)" = "$2" ]; }

@test "pool import lists pools again with their own labels, also swapped ones" {
	new_system 2
	first=$(filled_pool tank)
	second=$(filled_pool staging)
	pond=$(filled_pool pond)
	dmg system backup "$H/backup"
	dmg pool set-prop tank label:spare
	dmg pool set-prop staging label:tank
	dmg pool set-prop spare label:staging
	dmg pool destroy --recursive pond
	new_pond=$(filled_pool pond)
	late=$(filled_pool late --ranks 1)
	stop_server
	ms restore -p "$H/backup"
	start_server
	await_ranks 2

	wait_until 20 health_says "^\[ERROR\] POOL_LABEL_MISMATCH (pool tank).* is staging,.*dmg pool import $first"
	wait_until 20 health_says "POOL_LABEL_MISMATCH (pool staging)" # until then it keeps its listed label
	dmg pool import "$first"
	wait_until 20 health_says "POOL_LABEL_MISMATCH.*dmg pool import $second"
	dmg pool import "$second"
	leads_to tank "$second"
	leads_to staging "$first"

	wait_until 20 health_says "POOL_UNLISTED.*dmg pool import $late"
	[ "$(dmg pool import "$late")" = "Pool $late is listed as late" ]
	[ "$(dmg_json pool import "$late" | jq -r .response.label)" = late ]
	leads_to late "$late"
	size=$(dmg_json pool query late | jq '.response.tier_stats[0].total')
	dmg pool extend late --ranks 0
	[ "$(dmg_json pool query late | jq '.response.tier_stats[0].total')" = $((2 * size)) ]

	fails "pool $pond is listed with the label pond" dmg pool import "$new_pond"
	fails 'is listed with the label tank' dmg pool import "$new_pond" --label tank
	fails 'invalid label' dmg pool import "$new_pond" --label 'a b'
	fails 'is not a UUID' dmg pool import pond
	fails 'do not serve this pool' dmg pool import "$U1"
	dmg pool import "$new_pond" --label lake
	leads_to lake "$new_pond"
	dmg pool destroy --force --recursive pond
	dmg pool acknowledge tank staging
	wait_until 20 health_says 'POOL_UNCHECKED.*dmg pool acknowledge lake'
	dmg_json pool acknowledge --all | jq -e '[.response.pools[] | select(.acknowledged).id] | sort == ["lake", "late"]'
	wait_until 20 health_says '^OK'
}

@test "a rank that was replaced after the backup returns with its data" {
	some_hosts 2
	rank=$(rank_of 2)
	dmg pool create --scm-size 32M --ranks "$(rank_of 1)" tank
	dmg system backup "$H/backup"
	dmg system stop --ranks "$rank"
	on 2 stop_server
	find "$H/2/scm0" -mindepth 1 -delete
	on 2 start_server
	on 2 wait_until 20 await_format
	dmg storage format --replace -l "$NET.2" --wait
	dmg pool extend tank --ranks "$rank"
	kv cont create tank box
	for key in a b c d e f; do kv put -v "$key" tank box "$key"; done

	each_host stop_server
	on 1 ms restore -p "$H/backup" # the database that it replaces knows the new UUID
	each_host start_server
	await_ranks 2

	each_host stop_server
	rm -r "$H/1/scm0/control_raft"
	on 1 ms restore -p "$H/backup"
	each_host start_server
	wait_until 20 health_says 'POWER_ON_WAIT.*Fix: see RANK_NOT_JOINED' # a start would be refused again
	wait_until 20 health_says 'Fix: .*dmg system set-uuid'
	uuid=$(sed -n "s/.*Fix: .*dmg system set-uuid $rank //p" "$H/report")
	on 2 wait_until 20 grep -q "dmg system set-uuid $rank $uuid" "$H/2/log/server.out"
	wait_until 20 rank_is "$rank" errored
	fails 'not a UUID' dmg system set-uuid "$rank" 12
	fails 'all-zero' dmg system set-uuid "$rank" 00000000-0000-0000-0000-000000000000
	fails 'no rank 7' dmg system set-uuid 7 "$uuid"
	fails 'stop it first' dmg system set-uuid "$(rank_of 1)" "$U1"
	dmg system set-uuid "$rank" "$uuid"
	await_ranks 2
	fails "rank $rank has the UUID" dmg system set-uuid "$(rank_of 1)" "$uuid"
	for key in a b c d e f; do [ "$(kv get tank box "$key")" = "$key" ]; done
}

@test "a rank that was added after the backup keeps its number, and running engines learn of new ranks" {
	some_hosts 4
	dmg system backup "$H/backup"
	on 3 start_server --auto-format
	await_ranks 3
	for _ in 1 2 3 4; do # raises the map version that host 2 has seen
		dmg system stop --force --ranks 2
		dmg system start --ranks 2 --wait
	done
	on 3 stop_server
	on 1 stop_server
	rm -r "$H/1/scm0/control_raft"
	first=$(on 1 ms restore -p "$H/backup" | tee "$H/restored" | sed -n 's/^New ranks are numbered from \(.*\)\./\1/p')
	grep "The numbers 2 to $((first - 1)) are skipped, because" "$H/restored"
	on 1 start_server
	on 4 start_server --auto-format
	wait_until 30 all_joined 3
	on 3 start_server
	await_ranks 4
	[ "$(rank_of 3) $(rank_of 4)" = "2 $first" ]
	dmg pool create --scm-size 32M tank
	[ "$(dmg_json pool query tank | jq .response.total_engines)" = 4 ]
}

@test "--other-system makes a separate system, and a plain restore cannot join it to the backup's" {
	new_system 1
	original=$(served_identity)
	dmg system backup "$H/backup"
	stop_server
	run ms restore -p "$H/backup" --other-system
	[[ $status == 0 && $output == *'hosts that may be live'* ]]
	[[ -n $(identity) && $(identity) != "$original" ]]
	[[ $output == *"superblocks get the new identity $(identity)"*'a conflict results'* ]]
	[[ $output != *'are set aside'* ]]
	ms restore -p "$H/backup" # the host has one of the backup's engines
	[ "$(identity)" = "$original" ]
	start_server
	await_ranks 1
	stop_server

	find "$H/scm0" -mindepth 1 -delete
	start_server --auto-format
	await_ranks 1
	spare=$(served_identity)
	dmg pool create --scm-size 32M pond # a new system without pools would be replaced
	stop_server
	fails "$original, this host's is $spare" ms restore -p "$H/backup"
	[[ $output == *'another system'*'ms verify'* ]]
	run ms restore -p "$H/backup" --other-system
	[[ $status == 0 && $output == *"identity of this host's system, $spare, and replaces"* ]]
	fails 'another system' ms restore -p "$H/backup"
	start_server
	[ "$(served_identity) $(identity)" = "$spare $spare" ]
}

@test "health advises no plain format when only the members remember the system" {
	new_hosts_system 2 1
	on 1 stop_server
	mv "$H/1/scm0" "$H/disk"
	on 1 start_server
	wait_until 20 health_says 'SYSTEM_UNFORMATTED.*is mounted.*ms restore'
	[ "$(grep -c 'storage format' "$H/report")" = 0 ]
	grep -q 'To give up all pools instead, see dmg system health --verbose' "$H/report"
}

@test "health reports an engine that a replica has forgotten with its snapshot, and no new host gets its rank" {
	new_hosts 3 1
	on 1 start_server --auto-format
	await_ranks 1
	on 1 stop_server
	cp -a "$H/1/scm0" "$H/snapshot"
	on 1 start_server
	on 2 start_server
	dmg storage format --wait -l "$NET.2"
	on 1 stop_server
	rm -r "$H/1/scm0"
	mv "$H/snapshot" "$H/1/scm0"
	on 1 start_server
	wait_until 20 health_says "^\\[ERROR\\] RANK_UNLISTED (ranks 1, hosts $NET.2:"
	wait_until 20 grep -q 'new ranks skip numbers' "$H/1/log/server.log"
	on 3 start_server --auto-format
	on 3 wait_until 30 engines_ready 1
	[ "$(rank_of 3)" -gt 1 ]
	on 2 stop_server
	on 2 start_server
	await_ranks 3
	[ "$(rank_of 2)" = 1 ]
}

@test "a forgotten host that joins keeps new hosts from the ranks of others" {
	new_hosts 4 1
	on 1 start_server --auto-format
	await_ranks 1
	on 1 stop_server
	cp -a "$H/1/scm0" "$H/snapshot"
	on 1 start_server
	for i in 2 3; do
		on "$i" start_server --auto-format
		await_ranks "$i"
	done
	for i in 1 2 3; do on "$i" stop_server KILL; done
	rm -r "$H/1/scm0"
	mv "$H/snapshot" "$H/1/scm0"
	for i in 1 2; do on "$i" start_server; done
	await_ranks 2
	on 4 start_server --auto-format
	await_ranks 3
	[ "$(rank_of 4)" -gt 2 ]
}

@test "a host that saw the replica die reports the rank that the replica has forgotten" {
	new_hosts 2 1
	each_host config_set 's/^  log_mask: INFO/&\n  env_vars: [SWIM_PROTOCOL_PERIOD_LEN=500, SWIM_PING_TIMEOUT=500, SWIM_SUSPECT_TIMEOUT=2000]/'
	on 1 start_server --auto-format
	await_ranks 1
	on 1 stop_server
	cp -a "$H/1/scm0" "$H/snapshot"
	on 1 start_server
	on 2 start_server --auto-format
	await_ranks 2
	dmg pool create --scm-size 32M tank # both engines have the group map
	on 1 stop_server KILL
	wait_until 30 grep -q swim_rank_dead "$H/2/log/server.log"
	rm -r "$H/1/scm0"
	mv "$H/snapshot" "$H/1/scm0"
	on 1 start_server
	wait_until 60 grep -q 'new ranks skip numbers' "$H/1/log/server.log"
}

@test "after a restore health does not vouch for storage that may be as old as the backup" {
	some_hosts 2
	filled_pool tank --ranks 1
	dmg system backup "$H/backup"
	each_host stop_server
	rm -r "$H/1/scm0/control_raft"
	on 1 ms restore -p "$H/backup"
	each_host start_server
	await_ranks 2
	wait_until 20 dmg system health --ignore POOL_UNCHECKED
	health_says 'newest storage: dmg pool acknowledge tank'
	dmg pool acknowledge tank
	wait_until 20 health_says '^OK'
}

@test "health finds the database after the engines were reordered" {
	new_system 2
	stop_server
	config_set 's/scm0$/scm2/; s/scm1$/scm0/; s/scm2$/scm1/'
	start_server
	wait_until 20 health_says "another of its engines has one: $H/scm0/control_raft"
	[[ $(grep -o 'Fix: .*' "$H/report") != *restore* ]]
}

@test "a forced format saves the database after the engines were reordered" {
	new_system 2
	stop_server
	config_set 's/scm0$/scm2/; s/scm1$/scm0/; s/scm2$/scm1/'
	start_server
	run dmg storage format --force -l 127.0.0.1
	[[ $status = 0 && $output == *"saved the system database as $H/run/backups/"* ]]
	"$BIN/daos_server" ms verify "$H"/run/backups/*-final-*.backup | grep 'Ranks: 2'
}
