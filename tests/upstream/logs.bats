#!/usr/bin/env bats
# The packaged logrotate rules with upstream's engine.
# shellcheck source=hosts.bash
. "$BATS_TEST_DIRNAME/hosts.bash"

# A log that was truncated under a writer that does not append would start with a hole.
engine_logs_from_the_start() {
	dmg server set-logmasks -m DEBUG >/dev/null
	[ "$(head -c 1 "$H/1/log/engine0.log" | tr -d '\0')" ]
}

@test "logs: upstream's engine continues its log after each rotation" {
	command -v logrotate >/dev/null || skip "needs logrotate"
	new_site 1 upstream
	start_site ours
	sed "/^ *su /d; s|/var/log/daos/daos_|$H/1/log/|g" "$TOP/packaging/logrotate.d/daos-control-plane-server" >"$H/rules"
	for _ in 1 2; do
		wait_until 30 engine_logs_from_the_start
		logrotate --force --state "$H/state" "$H/rules"
	done
	wait_until 30 engine_logs_from_the_start
	[ -s "$H/1/log/engine0.log.2.gz" ]
	stop_site
}
