# Helpers for tests of daos_server reexec. Servers run from $INSTALLED, so that a test can replace their program.
# shellcheck shell=bash

# Call it after new_host or new_hosts.
use_installed_programs() {
	INSTALLED=$H/bin
	mkdir "$INSTALLED"
	ln -s "$BIN"/{daos_engine,daos_hwprobe} "$INSTALLED"
	upgrade
}

start_installed() { BIN=$INSTALLED start_server "$@"; }

# Replaces the file as a package manager does. The running server's file is then deleted.
upgrade() {
	cp "$BIN/daos_server" "$INSTALLED/new"
	mv "$INSTALLED/new" "$INSTALLED/daos_server"
}

# install_script: the new program is the script on standard input.
install_script() {
	cat >"$INSTALLED/new"
	chmod +x "$INSTALLED/new"
	mv "$INSTALLED/new" "$INSTALLED/daos_server"
}

# Installs a program that passes the check, then waits between the old and the new server until leave_gap.
# A shell would reap the engines.
install_with_gap() {
	rm -f "$H/gap"
	mkfifo "$H/gap"
	install_script <<-END
		#!$(command -v python3) -S
		import os, sys
		if not sys.argv[-1].startswith("--reexec-check"):
		    open("$H/in_gap", "w").close()
		    open("$H/gap").read()
		    os.remove("$H/in_gap")
		os.execv("$BIN/daos_server", sys.argv)
	END
}

reexec() { "$BIN/daos_server" reexec -o "$H/conf/server.yml" "$@"; }

start_reexec() {
	"$BIN/daos_server" reexec -o "$H/conf/server.yml" >"$H/reexec.out" 2>&1 3>&- &
	REEXEC_PID=$!
}
reexec_printed() { grep -q "$1" "$H/reexec.out"; }
# finish_reexec STATUS TEXT
finish_reexec() {
	local status=0
	wait "$REEXEC_PID" || status=$?
	cat "$H/reexec.out"
	[ "$status" = "$1" ] && reexec_printed "$2"
}

enter_gap() {
	install_with_gap
	start_reexec
	wait_until 60 test -e "$H/in_gap"
}
leave_gap() { : >"$H/gap"; }

runs_installed_file() { [ "/proc/$SERVER_PID/exe" -ef "$INSTALLED/daos_server" ]; }
logged() { grep -q "$1" "$H/log/server.log"; }
# What must be the same after a reexec.
members() { dmg_json system query | jq -c '.response.members | map([.rank, .uuid, .state, .incarnation]) | sort'; }
