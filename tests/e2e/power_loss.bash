# Commands, and what must hold when the power fails during or after them. Host 1 is the replica, and host 2 a member.
# shellcheck shell=bash
#
# A scenario is NAME_before, NAME_run and NAME_after. What was acknowledged must be there, and what was interrupted
# must work when it is repeated. With SKIP_FLUSH=PATTERN, the programs do not flush the paths that match.
# shellcheck source=disks.bash
. "$TOP/tests/e2e/disks.bash"

setup_file() { export AGENT_KEY=rsa:2048; }
setup() { need_disks; }
teardown() { end_hosts_on_disks; }

# stepped COMMAND...: with tests/lib/disk_steps.c.
stepped() {
	LD_PRELOAD=$LIB/disk_steps.so HALT_FILE=$BATS_TEST_TMPDIR/halt SKIP_FLUSH=${SKIP_FLUSH:-none} \
		ASAN_OPTIONS=${ASAN_OPTIONS:-}:verify_asan_link_order=0 "$@"
}
boot() { each_host stepped start_server; }
kv() { "$NORMAL_BUILD_DIR/bin/daos_kv" -o "$H/conf/kv.yml" "$@"; }
ms() { "$BIN/daos_server" ms "$@" -o "$H/1/conf/server.yml"; }
attribute() { dmg_json system get-attr a | jq -r .response.attributes.a; }
is_healthy() { normal_build dmg system health >/dev/null; }
was_acknowledged() { [ -z "${INTERRUPTED:-}" ]; }
has_no_pool_files() { ! find "$H"/?/scm0 -name ZOMBIES -prune -o -name '*-*-*-*-*' -print | grep .; }

blank_hosts() {
	new_hosts 2 1
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	each_host config_set '/env_pass_through/d
		s/^  log_mask:.*/&\n  env_pass_through: [LD_PRELOAD, HALT_FILE, SKIP_FLUSH, ASAN_OPTIONS]/'
	new_disk 1 "$H/1/scm0" "$H/backups"
	new_disk 2 "$H/2/scm0"
	boot
}
running_system() {
	blank_hosts
	format_run
	dmg system set-attr a:1
}
come_back() {
	boot
	await_ranks 2
}

lose_power() {
	local pids
	read -ra pids <<<"${HOSTS[*]} $(each_host engine_pids 2>/dev/null | xargs)"
	[ ${#pids[@]} = 0 ] || kill -STOP "${pids[@]}"
	cut_disk 1
	cut_disk 2
	each_host stop_server KILL
	rm -f "$BATS_TEST_TMPDIR/halt"
	boot_disk 1
	boot_disk 2
}

# cut_after SCENARIO
cut_after() {
	"$1_before"
	"$1_run"
	lose_power
	"$1_after"
}

format_before() { blank_hosts; }
format_run() { dmg storage format --wait; }
format_after() {
	boot
	if ! was_acknowledged; then # a host that is formatted refuses
		dmg storage format -l "$NET.1" || true
		dmg storage format -l "$NET.2" || true
	fi
	await_ranks 2
	wait_until 30 is_healthy
}

commit_before() { running_system; }
commit_run() { dmg system set-attr a:2; }
commit_after() {
	come_back
	was_acknowledged || commit_run
	[ "$(attribute)" = 2 ]
}

create_before() { running_system; }
create_run() { dmg pool create --scm-size 32MB tank; }
# The leader finishes or removes the pool. It keeps one whose service lacks a quorum, and health then names the way on.
finish_creation() {
	local fix
	timeout 20 "$DMG" -o "$H/conf/control.yml" pool query tank && return
	fix=$(dmg_json system health | jq -r '.response.problems[]? | select(.id == "POOL_NOT_READY") | .fix' | grep -o 'dmg pool destroy.*' || true)
	eval "$fix"
	create_run
}
create_after() {
	come_back
	was_acknowledged || finish_creation
	kv cont create tank box
	wait_until 30 is_healthy
}

destroy_before() {
	running_system
	create_run
}
destroy_run() { dmg pool destroy --recursive tank; }
destroy_after() {
	! was_acknowledged || has_no_pool_files
	come_back
	was_acknowledged || destroy_run || true # it may be gone
	wait_until 30 has_no_pool_files
	wait_until 30 is_healthy
	[[ $(dmg pool list --no-query) != *tank* ]]
}

put_before() {
	destroy_before
	kv cont create tank box
	head -c 1500000 /dev/urandom >"$H/value"
}
put_run() { kv put tank box key <"$H/value"; }
put_after() {
	come_back
	was_acknowledged || put_run
	kv get tank box key | cmp - "$H/value"
}

backup_before() { running_system; }
backup_run() { stepped dmg system backup "$H/backups/file"; }
backup_after() {
	if was_acknowledged || [ -e "$H/backups/file" ]; then
		"$BIN/daos_server" ms verify "$H/backups/file"
	fi
}

restore_before() {
	running_system
	backup_run
	commit_run
	each_host stop_server
}
restore_run() { stepped ms restore --force -p "$H/backups/file"; }
restore_after() {
	was_acknowledged || restore_run
	come_back
	[ "$(attribute)" = 1 ]
}
