#!/usr/bin/env bats
# Our dmg judges systems that run upstream's engine or upstream's server.
# shellcheck source=health.bash
. "$BATS_TEST_DIRNAME/health.bash"

@test "health and ok-to-stop with upstream's engine" {
	new_site 3 upstream
	start_site ours
	dmg pool create --scm-size 256M -P rd_fac:1,svc_rf:1 mirrored
	expect '^OK$' health
	expect '^Yes' ok-to-stop 127.0.1.3
	expect 'STOP_POOL_REDUNDANCY.*2 fault domains would be down and the pool tolerates 1' ok-to-stop '127.0.1.[2-3]'

	rank=$(rank_of 3)
	dmg pool exclude mirrored --ranks "$rank"
	expect "POOL_DEGRADED.*1 of 3 targets are excluded.*dmg pool reintegrate mirrored --ranks $rank" health
	dmg pool reintegrate mirrored --ranks "$rank"
	expect POOL_REBUILDING health
	expect '^OK$' health

	dmg system stop --force --ranks "$rank"
	expect "RANK_NOT_JOINED (ranks $rank," health
	expect '^STOP_POOL' ok-to-stop 127.0.1.2
}

@test "health of upstream's server before the format" {
	new_site 1 embedded
	ip address add 127.0.1.1/32 dev lo
	PATH=$PROGRAMS:$UPSTREAM_BIN:$PATH unshare --ipc --pid --fork --mount-proc --propagation unchanged \
		"$UPSTREAM_BIN/daos_server" start -o "$H/1/conf/server.yml" >"$H/1/log/server.out" 2>&1 3>&- &
	HOSTS[1]=$(wait_until 10 pgrep -P $!)
	expect SYSTEM_UNFORMATTED health
}

@test "health and ok-to-stop with upstream's server" {
	new_site 3 embedded
	start_site upstream
	dmg pool create --scm-size 64M --ranks "$(rank_of 1)" tank
	expect '^\[WARN\] SERVER_UNSUPPORTED' health
	dmg system health --ignore SERVER_UNSUPPORTED
	expect '^Yes' ok-to-stop 127.0.1.3
	expect '^STOP_POOL_REDUNDANCY' ok-to-stop 127.0.1.1
	on 2 stop_server KILL
	on 3 stop_server KILL
	expect MS_NO_QUORUM health
}

@test "after a restore, health names the missing and the unlisted pool of upstream's engine" {
	new_site 1 upstream
	start_site ours
	dmg pool create --scm-size 256M old
	dmg system backup "$H/backup"
	dmg pool destroy old
	new=$(dmg_json pool create --scm-size 256M new | jq -r .response.uuid)
	expect '^OK$' health
	stop_site
	ms_on 1 restore -f -p "$H/backup"
	start_site ours
	expect '^\[ERROR\] POOL_MISSING (pool old)' health
	expect "^\[WARN\] POOL_UNLISTED.*$new" health
	dmg pool destroy --force --recursive old
	[ -d "$H/1/scm0/$new" ]
}

@test "upstream's engine works with the rank numbers and the map version that a restore skips to" {
	new_site 3 upstream
	N_HOSTS=2 start_site ours
	dmg system backup "$H/backup"
	N_HOSTS=2 stop_site
	ms_on 1 restore -f -p "$H/backup"
	start_site ours
	[ "$(rank_of 3)" -gt 256 ]
	dmg pool create --scm-size 256M -P rd_fac:0 tank
	expect '^OK$' health
	start_agent
	head -c 8M /dev/urandom >"$H/value"
	timeout 120 "$UPSTREAM_BIN/daos" container create --type POSIX --file-oclass SX tank box
	timeout 120 "$UPSTREAM_BIN/daos" filesystem copy --src "$H/value" --dst daos://tank/box
	timeout 120 "$UPSTREAM_BIN/daos" filesystem copy --src daos://tank/box/value --dst "$H/read"
	cmp "$H/value" "$H/read"
}
