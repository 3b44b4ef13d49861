#!/usr/bin/env bats
# Configuration files that must be refused: which file, line, key and what to do; nothing is touched.
load lib

setup() { new_host; }
teardown() { end_host; }

refused() { # [-J] TEXT…; only JSON lines have the codes of faults
	if [ "$1" = -J ]; then shift && run_server -J; else run_server; fi
	[ "$status" = 1 ]
	for text in "$@"; do
		[[ $output == *"$text"* ]] || { echo "missing \"$text\" in: $output"; return 1; }
	done
	[ -z "$(ls -A "$H/scm0")" ]
	[ ! -e "$H/run/daos_server.sock" ]
}

check_refused() {
	run "$BIN/daos_server" config check -o "$H/conf/server.yml"
	[ "$status" = 1 ]
	for text in "$@"; do
		[[ $output == *"$text"* ]] || { echo "missing \"$text\" in: $output"; return 1; }
	done
}

@test "a good file passes config check" {
	run "$BIN/daos_server" config check -o "$H/conf/server.yml"
	[ "$status" = 0 ]
}

@test "missing file" {
	rm "$H/conf/server.yml"
	refused "failed to load config from $H/conf/server.yml"
}

@test "unreadable file" {
	[ "$(id -u)" != 0 ] || skip "root reads everything"
	chmod 0 "$H/conf/server.yml"
	refused "failed to load config from $H/conf/server.yml"
}

@test "not YAML" {
	echo '{ broken: [' >"$H/conf/server.yml"
	refused "failed to load config from $H/conf/server.yml"
}

@test "a system name on the command line has the same limit as in the file" {
	run_server -g 0123456789abcdef
	[ "$status" = 1 ]
	[[ $output == *'invalid system name: "0123456789abcdef"'* ]]
}

@test "empty file has no provider" {
	: >"$H/conf/server.yml"
	refused "provider"
}

@test "unknown key with a suggestion and its line" {
	line=$(grep -n 'scm_mount' "$H/conf/server.yml" | cut -d: -f1)
	config_set 's/scm_mount/scm_mont/'
	refused "line $line" "scm_mont" "did you mean scm_mount?"
	check_refused "server.yml:$line:5" "scm_mont" "did you mean scm_mount?"
}

@test "duplicate key" {
	config_line 'port: 1'
	refused "port"
	check_refused "server.yml:"
}

@test "wrong type" {
	config_set "s/^port: .*/port: many/"
	refused "line 2" "port"
	check_refused "server.yml:2:7" "port"
}

@test "out of range" {
	config_set 's/targets: 1/targets: -1/'
	refused -J "targets" "code = 701"
	check_refused "server.yml:" "targets"
}

@test "all problems are told at once" {
	config_set 's/targets: 1/targets: 0/; s/^system_ram_reserved: .*/system_ram_reserved: 0/'
	config_line 'telemetry_port: -3'
	check_refused targets system_ram_reserved telemetry_port
}

@test "faults keep their code" {
	config_set "s/^mgmt_svc_replicas: .*/mgmt_svc_replicas: ['h1','h2']/"
	refused -J "serverconfig: code = 706"
}

@test "notices end where the first error is" {
	config_set 's/^system_ram_reserved: .*/system_ram_reserved: 0/'
	refused -J "serverconfig: code = 734"
	[[ $output != *"only one MS replica"* ]]
	config_set 's/^system_ram_reserved: .*/system_ram_reserved: 1/; s/targets: 1/targets: 0/'
	refused -J "only one MS replica" "serverconfig: code = 701"
}

@test "-J changes what is logged, not what is asked for" {
	[ "$("$BIN/daos_server" -J version)" = "$("$BIN/daos_server" version)" ]
	[ "$("$BIN/daos_server" -J dump-topology)" = "$("$BIN/daos_server" dump-topology)" ]
}

@test "socket directory missing" {
	rmdir "$H/run"
	run_server
	[ "$status" = 1 ]
	[[ $output == *"$H/run"* ]]
}

@test "port in use" {
	python3 -c "
import signal, socket
s = socket.socket(); s.bind(('0.0.0.0', $PORT)); s.listen()
print('ready', flush=True); signal.pause()" >"$H/holder" 3>&- &
	EXTRA_PIDS=$!
	wait_until 10 grep -q ready "$H/holder"
	run_server
	[ "$status" = 1 ]
	[[ $output == *"unable to listen on 0.0.0.0:$PORT"* ]]
}

@test "fabric interface that does not exist" {
	config_set 's/fabric_iface: lo/fabric_iface: nosuch0/'
	refused "nosuch0"
}

@test "a provider that no fabric library has" {
	config_set 's/^provider:.*/provider: bogus/'
	refused 'scan fabric: engine 0: there is no fabric provider "bogus"' "set provider to"
}

@test "second server on the same directories" {
	start_server
	run_server
	[ "$status" = 1 ]
	[[ $output == *"$SERVER_PID"* || $output == *"$H/run"* ]]
	server_alive
}

@test "config sample needs no file, and its output passes config check once the required keys are added" {
	"$BIN/daos_server" config sample >"$H/sample.yml"
	grep -qx '#system_ram_reserved: 64' "$H/sample.yml"
	cat "$H/conf/server.yml" >>"$H/sample.yml"
	"$BIN/daos_server" config check -o "$H/sample.yml"

	"$BIN/daos_agent" config sample >"$H/sample.yml"
	grep -qx '#runtime_dir: /var/run/daos_agent' "$H/sample.yml"
	"$BIN/daos_agent" -i config check -o "$H/sample.yml"
}

@test "config sample fails when it cannot print the sample" {
	for program in daos_server daos_agent; do
		run bash -c '"$0" config sample >/dev/full' "$BIN/$program"
		[ "$status" = 1 ]
		[[ $output == *"cannot write the sample"* ]]
		run "$BIN/$program" -j config sample
		[ "$status" = 1 ]
		[[ $output == *"JSON output"* ]]
	done
}

@test "a hint for a key of another file names that file" {
	for row in 'provider: a=belongs in daos_server.yml' 'fabric_iface: a=did you mean fabric_ifaces?' \
		'scm_mount: a=belongs in daos_server.yml' 'servers: a=former key of daos_server.yml' \
		'credential_config: {port: 1}=belongs in the top level of daos_agent.yml'; do
		run daos_agent config check -o <(echo "${row%=*}")
		[[ $output == *"${row#*=}"* && $output != *engines* ]]
	done
	run "$DMG" -o <(echo 'targets: 1') system query
	[[ $output == *"unmarshal errors"*"field targets not found"*"belongs in daos_server.yml"* ]]
	config_line 'cache_expiration: 1'
	check_refused "belongs in daos_agent.yml"
}

@test "settings without effect get a notice" {
	config_line 'hyperthreads: true\nkernel_config_path: /boot/config\nbypass_health_chk: true'
	config_set 's/^  log_mask.*/&\n  modules: vos\n  provider: ofi+verbs\n  env_vars: [A, CRT_TIMEOUT=30, B=1, B=2]/'
	printf '    %s\n' 'scm_size: 8' 'bdev_list: [/dev/sdx]' >>"$H/conf/server.yml"
	run daos_server config check -o "$H/conf/server.yml"
	[ "$status" = 0 ]
	[ "$(grep -o '[^ .]* has no effect' <<<"$output" | cut -d' ' -f1 | xargs)" = \
		"hyperthreads kernel_config_path bypass_health_chk modules provider env_vars[0] env_vars[1] env_vars[3] scm_size bdev_list" ]
	start_server
	grep -q 'crt_timeout replaces it' "$H/log/server.out"
}
