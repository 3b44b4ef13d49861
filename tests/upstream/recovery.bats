#!/usr/bin/env bats
# Follows docs/recovery.md with the unmodified engine of DAOS 2.8.0.
# shellcheck source=health.bash
. "$BATS_TEST_DIRNAME/health.bash"

is_whole() { dmg_json pool query tank 2>/dev/null | jq -e '.response | .disabled_targets == 0 and .rebuild.state == "done"' >/dev/null; }

@test "recovery: two replicas lose their database, one of them all its storage, and no data is lost" {
	new_site 3 upstream
	start_site ours
	start_agent
	rank=$(rank_of 3)
	dmg pool create --scm-size 256M -P rd_fac:1,svc_rf:1 tank
	fill tank box RP_2GX
	expect '^OK$' health

	stop_agent
	each_host stop_server
	rm -r "$H/2/scm0/control_raft"
	umount "$H/3/scm0"
	ms_on 1 recover --force
	start_host ours 1
	start_host ours 2
	expect POWER_ON_WAIT health

	dmg system exclude --ranks "$rank"
	wait_until 300 is_rebuilt tank 1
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
	on 3 stop_server KILL
	cp -a --sparse=always "$H/3/scm0" "$H/older"
	restart_is_ready
	on 3 stop_server KILL

	mount -t tmpfs -o size=4g tmpfs "$H/3/scm0"
	cp -a --sparse=always "$H/older/." "$H/3/scm0"
	start_host ours 3
	on 3 wait_until 240 logged 'older than the last start'
	expect 'ENGINE_REFUSED.*older copy' health

	on 3 stop_server KILL
	wait_until 60 umount "$H/3/scm0"
	restart_is_ready
}
