#!/usr/bin/env bats
# What every program does with descriptors, paths and files that are not its own, and with host names.
# shellcheck disable=SC2030,SC2031,SC2034 # lib.bash reads SERVER_PID
bats_require_minimum_version 1.5.0
load lib

setup() {
	new_host
	cd "$H" || return
	sed 's/admin\./agent./' conf/control.yml >conf/kv.yml
	{
		sed 's/^hostlist/access_points/' conf/kv.yml
		echo "runtime_dir: $H/run"
		echo "log_file: $H/log/agent.log"
	} >conf/agent.yml
}
teardown() { end_host; }

kv() { daos_kv -o "$H/conf/kv.yml" "$@"; }
agent() { daos_agent -o "$H/conf/agent.yml" "$@"; }
# start_agent [COMMAND PREFIX...]
start_agent() {
	"$@" "$BIN/daos_agent" -o conf/agent.yml <&- >&- 2>&- 3>&- &
	export EXTRA_PIDS=$!
	wait_until 20 grep -qs 'listening on' log/agent.log
}
start_with_pool() {
	start_server --auto-format
	await_ranks 1
	dmg pool create --scm-size=64MB tank
	kv cont create tank box
}
# named NAME COMMAND...: becomes the command, on a host of that name.
named() {
	exec unshare --uts python3 -SB -c 'import os, socket, sys
socket.sethostname(sys.argv[1])
os.execvp(sys.argv[2], sys.argv[2:])' "$@"
}
# on_socket FD COMMAND...: descriptor 0 or 1 of the command is a socket, as under Node.js or systemd.
on_socket() {
	python3 -SB -c 'import socket, subprocess, sys
ours, theirs = socket.socketpair()
if sys.argv[1] == "0":
    ours.sendall(sys.stdin.buffer.read())
    ours.close()
    sys.exit(subprocess.call(sys.argv[2:], stdin=theirs))
status = subprocess.call(sys.argv[2:], stdout=theirs)
theirs.close()
sys.stdout.write(ours.makefile().read())
sys.exit(status)' "$@"
}

@test "closed standard descriptors work like /dev/null, except for data" {
	daos_server start -o conf/server.yml --auto-format <&- >&- 2>&- 3>&- &
	SERVER_PID=$!
	wait_until 20 grep -qs 'listening on' log/server.log
	wait_until 20 all_joined 1
	start_agent
	dmg pool create --scm-size=64MB tank <&- >&- 2>&-
	kv cont create tank box <&- >&- 2>&-
	kv put -v hello tank box key <&- >&- 2>&-
	daos_hwprobe <&- >&- 2>&-
	agent net-scan <&- 2>&- >/dev/null
	if kv get tank box key >&- || dmg system backup - >&-; then false; fi
	kill -TERM "$EXTRA_PIDS"
	wait "$EXTRA_PIDS"
	stop_server
	[ "$SERVER_STATUS" = 0 ]
}

@test "a full standard output is an error" {
	for command in 'dmg version' 'daos_server version' 'daos_agent version' 'daos_kv version' 'daos_engine --help' \
		'daos_hwprobe --version' 'daos_hwprobe' 'daos_agent dump-topology -o -'; do
		run -1 bash -c "$command >/dev/full"
	done
}

@test "input comes from the descriptor, at its offset" {
	start_with_pool
	printf 'header\nbody\n' >file
	for name in '' - /dev/stdin; do
		{ read -r && kv put tank box key $name; } <file
		[ "$(kv get tank box key)" = body ]
	done
	echo socket | on_socket 0 daos_kv -o conf/kv.yml put tank box key
	[ "$(kv get tank box key)" = socket ]
	printf 'header\nA::robin@:r\n' >acl
	{ read -r && dmg pool update-acl tank -a -; } <acl | grep robin
	on_socket 0 "$DMG" -o - system query <conf/control.yml
	{ echo header && cat conf/server.yml; } >server.yml
	{ read -r && daos_server config check -o -; } <server.yml
	daos_agent -o - server-version <conf/agent.yml
	mkfifo fifo
	run -1 kv put tank box key fifo
	[[ $output == *"no program writes to this FIFO"* ]]
}

@test "output goes to a descriptor or through a link, and replaces neither" {
	start_with_pool
	kv put -v hello tank box key
	for command in 'daos_server dump-topology -o' 'agent dump-attachinfo -o' 'dmg manpage -o' \
		'dmg pool get-acl tank -f -O' 'kv get tank box key'; do
		echo mine | tee expected.staging >appended
		$command expected
		[ "$(cat expected.staging)" = mine ]
		$command - | cmp - expected
		$command /dev/fd/1 >>appended
		cat expected.staging expected | cmp - appended
		ln -sfn target link
		$command link
		cmp target expected
		[ -L link ]
	done
	[ ! -e ./- ]
	on_socket 1 daos_kv -o conf/kv.yml get tank box key /dev/fd/1 | grep hello
	dmg --log-file - version
	[ ! -e ./- ]
	dmg system backup /dev/fd/7 7>saved
	daos_server ms verify saved
	[[ $(agent -j dump-attachinfo -o unused 2>&1) == *"--output is not written"* ]]
}

@test "collect-log takes relative paths, and neither packs nor removes the user's files" {
	start_server --auto-format
	await_ranks 1
	mkdir cwd cwd/extra
	cd cwd
	echo extra >extra/extra.log
	for command in "daos_server support collect-log -o $H/conf/server.yml -e control" 'agent support collect-log' \
		'dmg support collect-log -e control'; do
		mkdir -p case/dir
		echo mine | tee case/notes case/dir/notes >case.archive
		$command -t case -c extra -z
		tar tzf case.tar.gz >../list
		grep -q ExtraLogs/extra.log ../list
		run ! grep notes ../list
		[ "$(cat case/notes case/dir/notes case.archive | xargs)" = "mine mine mine" ]
		[[ $command == dmg* ]] || [ "$(echo case/*)" = "case/dir case/notes" ]
		rm -r case case.*
		# shellcheck disable=SC2086
		run -1 $command -t -
	done
	daos_server support collect-log -o <(cat ../conf/server.yml) -t piped
	cmp piped/*/DaosServerConfig/* ../conf/server.yml
}

@test "telemetry config keeps every file that it replaces" {
	echo mine >.prometheus.yml
	ln -s /bin/true prometheus
	for host in a b b; do
		write_control $host
		HOME=$H "$DMG" -o "$H/conf/control.yml" telemetry config -i .
	done
	[ "$(echo .prometheus.*)" = ".prometheus.yml .prometheus.yml.old .prometheus.yml.old.1" ]
	[ "$(cat .prometheus.yml.old)" = mine ]
}

@test "a command that can do nothing fails" {
	start_with_pool
	run -1 dmg support collect-log -t "$H/out" -e admin
	[[ $output == *"no server collected anything"* ]]
	run -1 daos_server support collect-log -o conf/server.yml -t "$H/out" -e admin
	run -1 kv put -v text tank box key conf/kv.yml
	kv put -v text tank box key
	run -1 kv delete tank box key other
	for name in 'c[1-3]' c1,c2 127.0.0.1; do
		run -1 dmg system cleanup "$name"
	done
	[[ $(dmg system cleanup nobody 2>&1) == *"no pool had a connection from nobody"* ]]
}

@test "queries leave no file behind" {
	start_server --auto-format
	await_ranks 1
	rm -rf "$DMG_SESSION_CACHE"
	find "$H" -not -path "$H/scm0/*" | sort >"$BATS_TEST_TMPDIR/before"
	[ "$(agent server-version)" = "DAOS Control Server version 2.8.0" ]
	agent dump-attachinfo | head -n 1 | grep '^name '
	agent config check
	agent support collect-log -t "$BATS_TEST_TMPDIR/out"
	stop_server
	find "$H/scm0" | sort >"$BATS_TEST_TMPDIR/storage"
	rm log/server.log
	for command in 'config check --with-hardware' 'ms status' 'cert show' 'network scan'; do
		# shellcheck disable=SC2086
		daos_server $command -o conf/server.yml
	done
	find "$H/scm0" | sort | diff - "$BATS_TEST_TMPDIR/storage"
	[ ! -e log/server.log ]
	[ -z "$(find "$H" -not -path "$H/scm0/*" | sort | comm -23 - "$BATS_TEST_TMPDIR/before")" ]
}

@test "the agent's check finds a missing daos_hwprobe, root's log and a filter that matches nothing" {
	mkdir alone
	cp "$BIN/daos_agent" alone/
	run -1 env PATH=/nonexistent alone/daos_agent -o conf/agent.yml config check
	[[ $output == *"daos_hwprobe is neither beside daos_agent"* ]]
	echo "exclude_fabric_ifaces: ['cni*']" >>conf/agent.yml
	[[ $(agent config check 2>&1) == *"cni* is not an interface of this host, so it excludes nothing"* ]]
	start_agent
	grep 'excludes nothing' log/agent.log
	setpriv --reuid 65534 true || skip "needs root to be another user"
	chmod 0755 "$H"
	run -1 setpriv --reuid 65534 --regid 65534 --clear-groups alone/daos_agent -i -o conf/agent.yml config check
	[[ $output == *"agent.log cannot be written by this user"* ]]
}

@test "cleanup finds a host's handles with and without its domain" {
	unshare --uts true || skip "needs root to name the host"
	start_with_pool
	head -c 200000 /dev/zero | kv put tank box key
	start_agent named c17.cluster.example
	mkfifo pipe
	for row in "c17.cluster.example -a $H/run" "C17.Cluster.Example. -a $H/run" "c17 -o conf/kv.yml"; do
		# shellcheck disable=SC2086 # the client holds its handle until the pipe is read
		named c17.cluster.example daos_kv ${row#* } get tank box key >pipe 3>&- &
		{
			head -c 1 >/dev/null
			[ "$(dmg_json system cleanup "${row%% *}" | jq -c '[.response.results[].count]')" = '[1]' ]
			cat >/dev/null
		} <pipe
		wait $!
	done
}

@test "a pool's permissions and a container's own are as pools.md says" {
	setpriv --reuid 54321 true || skip "needs root to be another user"
	start_with_pool
	kv put -v hello tank box key
	install "$BIN/daos_kv" .
	chmod 0755 "$H"
	chown -R 54321 certs
	other() { setpriv --reuid 54321 --regid 54321 --clear-groups ./daos_kv -o conf/kv.yml "$@"; }
	dmg pool update-acl tank -e A::54321@:rc
	other cont create tank own
	other cont destroy tank own
	run -1 other get tank box key
	run -1 other cont destroy tank box
	dmg container set-owner tank box --group 54321@
	other put -v shared tank box key
	run -1 other cont destroy tank box
	dmg pool update-acl tank -e A::54321@:rw
	other cont destroy tank box
}

@test "the host's name is escaped in log files" {
	unshare --uts true || skip "needs root to name the host"
	config_line 'fault_path: /host'
	named $'a\e[2J\nb' daos_server start -o conf/server.yml --auto-format >log/server.out 2>&1 3>&- &
	SERVER_PID=$!
	await_ranks 1
	grep -qF 'a\x1b[2J\nb' log/server.log
	grep -qF 'a\x1b[2J\nb' log/engine0.log
	run ! grep -a -e $'\e' -e '^b ' log/*
}

@test "errors name a wrong certificate, a wrong system name and a user without a name" {
	start_with_pool
	for command in 'system query' 'storage scan'; do
		# shellcheck disable=SC2086
		run -1 "$DMG" -o conf/kv.yml $command
		[[ $output == *"wrong certificate: it has the role agent"* ]]
	done
	echo 'fabric_ifaces: [{numa_node: 0, devices: [{iface: lo}]}]' >>conf/agent.yml
	start_agent
	if setpriv --reuid 54321 true; then
		chmod 0755 "$H"
		install "$BIN/daos_kv" .
		run -1 setpriv --reuid 54321 --regid 0 --clear-groups ./daos_kv -a run cont list tank
		[[ $output == *"uid 54321 has no name"* ]]
		run -1 setpriv --regid 54321 --clear-groups ./daos_kv -a run cont list tank
		[[ $output == *"gid 54321 has no name"* ]]
	fi
	kill "$EXTRA_PIDS"
	wait "$EXTRA_PIDS"
	rm log/agent.log
	sed -i 's/^name:.*/name: other/' conf/agent.yml
	start_agent
	run -1 daos_kv -a run cont list tank
	[[ $output == *"the system name in daos_agent.yml is not that of the servers"* ]]
}

@test "certificates and signing requests come from standard input and pipes" {
	daos_server cert create ca --key ec:P-256
	[[ $(daos_server cert show - <certs/admin.crt) == *admin* ]]
	openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout bob.key -subj /CN=bob |
		daos_server cert issue ca --role admin --name bob --request -
	foreign=$(find ca -name bob.crt)
	start_server --auto-format
	await_ranks 1
	run -1 dmg system revoke - <"$foreign"
	[[ $output == *"standard input was not issued by a CA in ca_cert"* ]]
	run -1 dmg system revoke <(cat "$foreign")
	[[ $output == *"was not issued by a CA in ca_cert"* ]]
	[[ $(dmg system revoke --force - <"$foreign") == *"Revoked 1 certificate."*"bob, serial"* ]]
	daos_server cert unrevoke -o conf/server.yml - <"$foreign"
}

@test "daos_kv names the stopped rank that it waits for" {
	end_host
	new_system 2
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	dmg pool create --scm-size 64MB --nsvc 1 tank
	kv cont create tank box
	rank=$((1 - $(dmg_json pool query tank | jq .response.svc_ldr)))
	dmg pool set-prop tank self_heal:none
	dmg system stop --ranks "$rank"
	"$BIN/daos_kv" -o "$H/conf/kv.yml" list tank box 2>"$H/log/kv" 3>&- &
	export EXTRA_PIDS=$!
	wait_until 50 grep "still trying: rank $rank does not answer" "$H/log/kv"
}
