# How tests/install/ansible runs playbooks and observes the hosts. Sourced after hosts.sh.
# shellcheck shell=bash disable=SC2154
ca=/var/lib/daos-ca

on() { hosts_on "$1" bash -ec "$2"; }
each_server() {
	local host
	for host in "${servers[@]}"; do on "$host" "$1"; done
}
install_on() { on "$1" "apt-get install -qy $(printf 'daos-control-plane-%s ' "${@:2}")" >>"$hosts_shared/apt.log"; }
same() { [ "$1" = "$2" ] || die "line ${BASH_LINENO[0]} expects something else: $(diff <(tr ' ' '\n' <<<"$1") <(tr ' ' '\n' <<<"$2"))"; }

# ---- playbooks ----

# Runs a command in the home of `user` on the host `controller`.
as_user() { hosts_on "${controller:-control}" runuser -u "${user:-root}" -- sh -c 'cd && exec "$@"' - "$@"; }

# The output of the last run is in `last`, and that of all runs in `output`.
run_playbook() {
	local status=0 began=$SECONDS
	# shellcheck disable=SC2086 # options
	as_user env ANSIBLE_INVENTORY=inventory.yml ANSIBLE_LOG_PATH=/check/ansible.log PYTHONDONTWRITEBYTECODE=1 \
		ANSIBLE_PIPELINING="${pipelining:-false}" \
		ansible-playbook "daos.control_plane.$1" ${verbosity--vvv --diff} "${@:2}" </dev/null 2>&1 |
		tee -a "$hosts_shared/output" >"$hosts_shared/last" || status=$?
	echo "$*: status $status after $((SECONDS - began)) s"
	return $status
}
play() { run_playbook "$@" || die "the playbook has failed; see $hosts_shared/last"; }
play_fails() { ! run_playbook "$@" || die "the playbook has not failed; see $hosts_shared/last"; }
# The check must fail for the reason for which the run does, and neither may change anything.
check_and_run_fail() {
	local before reason
	before=$(state)
	play_fails "$@" --check
	reason=$(reason_of_failure)
	play_fails "$@"
	same "$reason" "$(reason_of_failure)"
	same "$before" "$(state)"
}
reason_of_failure() { sed -n '/FAILED!/,$p' "$hosts_shared/last" | grep -m 1 '^ *"msg": '; }
# The lines that begin with <HOST> are the raw exchange, which a user sees only with -vvv.
said() { grep -v '^<' "$hosts_shared/last" | grep -E -e "$1" >/dev/null || die "$hosts_shared/last lacks: $1"; }

changes_nothing() {
	local before
	before=$(state)
	play "$@"
	said ' changed=0 '
	! grep -E ': ok=[0-9]+ +changed=[1-9]' "$hosts_shared/last" || die "the run reports a change"
	same "$before" "$(state)"
}

# pause_at HOST FILE TEXT: writes a file of systemd that runs /check/pause, which waits once for while_paused.
pause_at() {
	rm -f "$hosts_shared"/{paused,resumed}
	printf '%s\n' '#!/bin/sh' 'test -e /check/resumed || echo >/check/paused' \
		'until test -e /check/resumed; do sleep 0.1; done' >"$hosts_shared/pause"
	: >"$hosts_shared/paused"
	chmod a+rwx "$hosts_shared"/pause{,d}
	on "$1" "install -D -m 0644 /dev/stdin /run/systemd/system/$2 && systemctl daemon-reload" <<<"$3"
}
# while_paused COMMAND...: then waits for the last background job.
while_paused() {
	local job=$!
	until [ -s "$hosts_shared/paused" ]; do
		kill -0 $job 2>/dev/null || die "the playbook has ended before the pause"
		sleep 0.1
	done
	"$@"
	touch "$hosts_shared/resumed"
	wait $job
}
# Also ends the connection that Ansible keeps open.
stop_ssh() {
	on "$1" 'systemctl stop ssh'
	on control "for socket in .ansible/cp/*; do
		[ \"\$(ssh -S \$socket $1 hostname)\" != $1 ] || ssh -S \$socket -O exit $1; done"
}

# ---- the hosts' state, as a line for each host ----

describe() {
	local host
	for host in "${@:2}"; do echo "$host $(on "$host" "$1" | xargs)"; done
}
engines() { describe 'pgrep -x daos_engine' "${servers[@]}"; }
boots() { describe 'cat /proc/sys/kernel/random/boot_id' "${servers[@]}"; }
processes() { describe "pgrep -x 'daos_[sea][^_]*'" "${servers[@]}" client1; }
# A reexec keeps the processes, but not the place of the program in memory.
state() {
	describe "find /etc/daos /run/daos-ansible -type f -printf '%p %T@\n' 2>/dev/null | sort
		find $ca -type f -exec cksum {} + 2>/dev/null | sort
		dpkg-query -W 'daos-*' 2>/dev/null || true
		for pid in \$(pgrep -x 'daos_[sea][^_]*'); do echo \$pid; head -c 12 /proc/\$pid/maps; done" \
		control "${servers[@]}" client1
}
differing() { { diff <(echo "$1") <(echo "$2") || true; } | awk '$1 == ">" { print $2 }' | xargs; }
lasts() { on "$1" "openssl x509 -noout -checkend $((1900 * 86400)) -in $2"; }

store_value() {
	on control 'dmg pool create --scm-size 256MB --user root@ --group root@ tank'
	on client1 'daos_kv cont create tank box && daos_kv put -v hello tank box greeting'
	is_well
}
is_well() {
	on control 'dmg system health'
	same hello "$(on client1 'daos_kv get tank box greeting')"
}

# ---- keys ----

# Prints pieces of the key files that match a pattern: as text, and in each alignment of base64.
key_pieces() {
	on control "for key in \$(find $ca -name '$1'); do
		sed -n '5p; 9p' \$key
		for skip in 301 302 303; do tail -c +\$skip \$key | head -c 45 | base64; done
	done"
}

find_no_key() {
	local host
	step "no key in output, logs and journals, and the CA's key on no host"
	{ key_pieces '*.key' && echo 'PRIVATE KEY'; } >"$hosts_shared/pieces"
	key_pieces daosCA.key >"$hosts_shared/ca-pieces"
	# The search can find what it looks for.
	on control "grep -qFf <(grep -v PRIVATE /check/pieces) $ca/server.bundle && grep -rqFf /check/ca-pieces $ca"
	grep -q '"certificates": {' "$hosts_shared/output"
	on host1 'journalctl | grep -c "control_plane.bundle.*Invoked"'
	on control 'grep -lFf /check/pieces /check/output /check/ansible.log || test $? = 1' | { ! grep .; } || die "a key was printed"
	for host in "${!hosts_address[@]}"; do
		same '' "$(on "$host" 'journalctl --all -o verbose | grep -cFf /check/pieces | grep -vx 0 || true
			grep -rlsFf /check/pieces /var/log /tmp /var/tmp /dev/shm /home /root /run/daos-ansible --exclude-dir=.ssh' || true)"
		[ "$host" = control ] ||
			same '' "$(on "$host" 'grep -rlsFf /check/ca-pieces /etc /home /srv /root /run /tmp /var' || true)"
	done
}
