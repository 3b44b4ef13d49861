#!/usr/bin/env bats
# Collected logs are private, and what another user planted in their way is not followed.
load lib

setup() {
	new_host
	echo "a log line" | tee "$H/log/server.log" >"$H/log/engine0.log"
	echo precious >"$H/victim"
}
teardown() { end_host; }

collect() { timeout 20 "$BIN/daos_server" support collect-log -o "$H/conf/server.yml" --log-type control,server "$@"; }

@test "files and archive are private and replace links" {
	local host
	host=$H/out/$(hostname)
	umask 0
	mkdir -p "$host"/{ControlLogs,ExtraLogs}
	for file in "$host"/{ControlLogs/server.log,ExtraLogs/server.yml,ExtraLogs.errors} "$H"/out.{tar.gz,archive}; do
		ln -s "$H/victim" "$file"
	done
	collect -t "$H/out" -c "$H/conf" --stop-on-error
	[ "$(stat -c %a "$host" "$host/ControlLogs/server.log" | xargs)" = "700 600" ]
	collect -t "$H/out" -z
	[ "$(stat -c %a "$H/out.tar.gz")" = 600 ]
	[ "$(tar xzOf "$H/out.tar.gz" --wildcards '*/server.log')" = "a log line" ]
	[ "$(cat "$H/victim")" = precious ]
}

@test "another user's folders, links and FIFOs are refused" {
	[ "$(id -u)" = 0 ] || skip "needs root to make another user's files"
	mkdir -p "$H"/{theirs,elsewhere,out}
	ln -s "$H/elsewhere" "$H/link"
	ln -s "$H/elsewhere" "$H/out/$(hostname)"
	ln -s "$H/victim" "$H/log/engine0.log.link"
	chown -h nobody "$H"/{theirs,link,log/engine0.log.link}
	for folder in theirs link link/below out; do
		run collect -t "$H/$folder" --stop-on-error
		[ "$status" = 1 ]
		[[ $output == *"another user"* || $output == *"symbolic link"* ]]
	done
	run dmg support collect-log -t "$H/theirs"
	[[ $output == *"another user"* ]]
	[ -z "$(find "$H"/{theirs,elsewhere} -mindepth 1)" ]

	mkfifo "$H/log/engine0.log.fifo"
	collect -t "$H/new"
	[ "$(ls "$H"/new/*/EngineLogs)" = engine0.log ]
}

@test "a transfer without a configured program is an error" {
	run collect -t "$H/out" -T somewhere --stop-on-error
	[ "$status" = 1 ]
	[[ $output == *file_transfer_exec* ]]
}

@test "a program that was replaced on disk still runs itself" {
	cp "$BIN/daos_server" "$H/"
	exec {program}<"$H/daos_server"
	rm "$H/daos_server"
	PATH=/nonexistent "/proc/self/fd/$program" support collect-log -o "$H/conf/server.yml" -t "$H/out"
	grep -q version "$H"/out/*/DmgNodeLogs/daos_server_version
}

@test "a server collects beside the folder of another user's dmg" {
	[ "$(id -u)" = 0 ] || skip "needs root to run dmg as another user"
	start_server
	dmg storage format --wait
	cp "$BIN/dmg" "$H/"
	chmod 1777 "$H"
	chown -R nobody "$H/certs"
	run runuser -u nobody -- "$H/dmg" -o "$H/conf/control.yml" support collect-log -t "$H/out" -e control -z -s
	echo "$output"
	[ "$status" = 0 ]
	[[ $output == *"$H/out.server"* ]]
	[ "$(stat -c %U:%a "$H"/out{,.server}.tar.gz | xargs)" = "nobody:600 root:600" ]
	tar tzf "$H/out.server.tar.gz" | grep ControlLogs/server.log
}

@test "an archive replaces an earlier archive, and no other file" {
	echo mine >"$H/out.tar.gz"
	echo older >"$H/out.tar.gz.1"
	run collect -t "$H/out" -z
	[ "$status" = 0 ]
	[[ $output == *"is kept as $H/out.tar.gz.2"* ]]
	echo "a newer line" >"$H/log/server.log"
	collect -t "$H/out" -z
	gzip -t "$H/out.tar.gz"
	[ "$(tar xzOf "$H/out.tar.gz" --wildcards '*/server.log')" = "a newer line" ]
	[ "$(cat "$H"/out.tar.gz.* | xargs)" = "older mine" ]
	ln -s out.tar.gz "$H/link.tar.gz"
	collect -t "$H/link" -z
	[ "$(readlink "$H/link.tar.gz.1")" = out.tar.gz ]
}

@test "a transfer leaves a file beside the folder alone" {
	config_line "support_config: {file_transfer_exec: /bin/true}"
	echo mine >"$H/out.transfer"
	collect -t "$H/out" -T somewhere --stop-on-error
	[ "$(cat "$H/out.transfer")" = mine ]
}
