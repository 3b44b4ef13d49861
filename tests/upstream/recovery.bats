#!/usr/bin/env bats
# Follows docs/recovery.md with the unmodified engine of DAOS 2.8.
# shellcheck source=health.bash
. "$BATS_TEST_DIRNAME/health.bash"

is_whole() { dmg_json pool query tank 2>/dev/null | jq -e '.response | .disabled_targets == 0 and .rebuild.state == "done"' >/dev/null; }
lose_database() { rm -r "$(metadata_of "$1")/control_raft"; }

@test "recovery: two replicas lose their database, one of them all its storage, and no data is lost" {
	new_site 3 upstream
	start_site ours
	start_agent
	rank=$(rank_of 3)
	create_pool -P rd_fac:1,svc_rf:1 tank
	fill tank box RP_2GX
	expect '^OK$' health

	stop_agent
	cut_power 1 2 3
	lose_database 2
	lose_storage 3
	ms_on 1 recover --force
	start_host ours 1
	start_host ours 2
	expect POWER_ON_WAIT health

	dmg system exclude --ranks "$rank"
	wait_until 300 is_rebuilt tank 2
	dmg system clear-exclude --ranks "$rank"
	NO_FORMAT=1 start_host ours 3
	dmg storage format --replace -l "$(address 3)" --wait
	dmg system reintegrate --ranks "$rank"
	wait_until 240 is_whole
	start_agent
	is_intact tank/box
	dmg pool acknowledge tank
	expect '^OK$' health
}

restart_is_ready() {
	start_host ours 3
	on 3 wait_until 240 engine_is_up
}

@test "recovery: storage from an older copy is refused, and that of a crash is not" {
	new_site 3 upstream
	start_site ours
	cut_power 3
	cp -a --sparse=always "$H/3/meta" "$H/older"
	restart_is_ready
	cut_power 3

	mv "$H/3/meta" "$H/newest"
	mv "$H/older" "$H/3/meta"
	start_host ours 3
	on 3 wait_until 240 logged 'older than the last start'
	expect 'ENGINE_REFUSED.*older copy' health

	cut_power 3
	rm -r "$H/3/meta"
	mv "$H/newest" "$H/3/meta"
	restart_is_ready
}

is_listed() { dmg pool list --no-query | grep -c "^$1 " >/dev/null; }
is_untouched() { dmg_json pool query "$1" 2>/dev/null | jq -e '.response.disabled_targets == 0' >/dev/null; }
# reads_back POOL: through a new agent and client.
reads_back() {
	wait_until 240 is_listed "$1"
	wait_until 240 is_untouched "$1"
	start_agent
	is_intact "$1/box"
	stop_agent
}
filled_site() {
	new_site 3 upstream
	start_site ours
	start_agent
	create_pool -P rd_fac:1,svc_rf:1 tank
	fill tank box RP_2GX
	stop_agent
}
# Host 1 loses all its storage, and the others their databases.
lose_every_copy() {
	shut_down 1 2 3
	lose_storage 1
	lose_database 2
	lose_database 3
}
format_first_host() {
	NO_FORMAT=1 start_host ours 1
	on 1 wait_until 30 logged 'format required'
	dmg storage format -l "$(address 1)" "$@"
	wait_until 240 all_joined 3
}
ranks() { dmg_json system query | jq -c '[.response.members[] | [.rank, .uuid]]'; }

@test "recovery: a rebuilt database lists the pool and waits for a late host; then all replicas move" {
	filled_site
	before=$(ranks)
	shut_down 1 2 3
	for i in 1 2 3; do lose_database $i; done
	ms_on 1 rebuild --force
	for i in 1 2; do start_host ours $i; done
	wait_until 240 is_listed tank
	start_host ours 3
	wait_until 240 all_joined 3
	reads_back tank
	[ "$(ranks)" = "$before" ]
	dmg system set-prop 'self_heal:exclude;pool_exclude;pool_rebuild'
	dmg pool acknowledge tank
	expect '^OK$' health

	dmg system stop
	each_host stop_server
	sed -i 's/\(port: \|:\)10001/\111001/g' "$H"/conf/*.yml "$H"/[123]/conf/server.yml
	ms_on 1 recover --force
	for i in 1 2 3; do start_host ours $i; done
	for i in 1 2 3; do dmg system set-address "$(address $i)" "$NET.$i:11001"; done
	reads_back tank
	[ "$(ranks)" = "$before" ]
}

@test "recovery: a backup is restored on a replica without storage" {
	filled_site
	rank=$(rank_of 1)
	dmg system backup "$H/backup"
	lose_every_copy
	ms_on 1 restore --force -p "$H/backup"
	for i in 2 3; do start_host ours $i; done
	format_first_host --new-rank
	dmg system exclude --ranks "$rank"
	wait_until 300 is_rebuilt tank 2
	start_agent
	is_intact tank/box
}

@test "recovery: a replica without storage rebuilds the database, and the pool gives up its lost rank" {
	filled_site
	rank=$(rank_of 1)
	lose_every_copy
	for i in 2 3; do start_host ours $i; done
	on 2 wait_until 60 logged 'Starting I/O Engine'
	ms_on 1 rebuild --force -l "$(address 2)"
	format_first_host
	wait_until 240 is_listed tank
	dmg system set-prop 'self_heal:exclude;pool_exclude;pool_rebuild'
	exclusion=$(dmg pool exclude tank --ranks "$rank" 2>&1)
	[ "$(grep -c 'is locked' <<<"$exclusion")" -le 1 ] # the relisting does not wait for that rank
	wait_until 300 is_rebuilt tank 2
	start_agent
	is_intact tank/box
}

# By docs/operations.md, "Undo an erase".
@test "recovery: an erase is undone, and no data is lost" {
	filled_site
	before=$(ranks)
	shut_down 1 2 3
	export NO_FORMAT=1 # --auto-format would complete the erase
	for i in 1 2 3; do start_host ours $i; done
	reads_back tank
	dmg system stop
	dmg system erase
	each_host stop_server
	for i in 1 2 3; do mv "$(metadata_of $i)"/engine0/superblock{.erased,}; done
	ms_on 1 restore --force -p "$(find "$H/1/run/backups" -name '*-final-*.backup')"
	for i in 1 2 3; do start_host ours $i; done
	reads_back tank
	[ "$(ranks)" = "$before" ]
	dmg pool acknowledge tank
	expect '^OK$' health
}
