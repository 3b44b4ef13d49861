#!/usr/bin/env bats
# scripts/quickstart: from nothing to a joined rank, twice, stopped, started again, wiped.
load lib

setup() { Q=$(mktemp -d "${TMPDIR:-/tmp}/daos-quick.XXXXXX"); }
teardown() {
	quickstart --wipe >/dev/null || true
	rm -rf "${CLONE:-$Q}"
}

# The script keeps these. Its own keys take seconds.
give_certificates() { AGENT_KEY=rsa:2048 make_certs && mkdir -p "$Q" && cp -rp "$BATS_FILE_TMPDIR/certs" "$Q"; }

quickstart() { "$TOP/scripts/quickstart" --build "$BUILD_DIR" --dir "$Q" "$@" 3>&-; }

@test "from nothing to a joined rank, again without harm, stop, start, wipe" {
	run quickstart --port "$(free_port)" --scm dir
	[ "$status" = 0 ]
	[[ $output == *"greeting: stored by quickstart"*"0    "*"Joined"*"Pool "*"ntarget=1, disabled=0"*"state=Ready"* ]]
	uuid=$(grep ^uuid "$Q/scm0/superblock")
	run quickstart
	[ "$status" = 0 ]
	[[ $output == *"running already"*"formatted already"*"Joined"* ]]
	[ "$(daos_kv -a "$Q/run/agent" get demo box greeting)" = "stored by quickstart" ]
	run quickstart --stop
	[ "$status" = 0 ]
	[ ! -e "$Q/run/agent/daos_agent.sock" ]
	[[ $output == *"stopped"* ]]
	run quickstart
	[ "$status" = 0 ]
	[[ $output == *"Joined"*"Pool "*"state=Ready"* ]]
	[ "$(grep ^uuid "$Q/scm0/superblock")" = "$uuid" ]
	run quickstart --wipe
	[ "$status" = 0 ]
	[ ! -e "$Q/scm0" ]
}

# type_clone COMMAND: it must clone what the README's variable names. This directory stands in for the clone.
type_clone() (
	# shellcheck disable=SC2317 # the command calls it
	git() { [ "$2" = '/srv/our repository' ] && ln -s . "$3"; }
	REPOSITORY_URL='/srv/our repository' eval "$1"
)

# Types the commands on standard input into one shell. The console runs until it has printed its link.
type_commands() {
	local command
	while read -r command; do
		echo "\$ $command"
		case $command in
		'git clone '*) type_clone "$command" ;;
		scripts/test*) eval "${command%%#*} --help" ;; # it is running
		'dmg console'*)
			rm -f "$Q/console"
			eval "exec $command" </dev/null >"$Q/console" 3>&- &
			wait_until 30 grep -s http://127.0.0.1 "$Q/console"
			kill $!
			wait $!
			;;
		*) eval "$command" </dev/null 3>&- ;;
		esac
	done
}

@test "each command of the README and of the closing lines works as printed" {
	CLONE=$Q
	Q=$CLONE/build/quickstart
	mkdir -p "$CLONE/scripts" "$Q"
	cd "$CLONE"
	give_certificates
	ln -s "$TOP"/scripts/{test,lib.sh,summary.sh} scripts
	# It uses the programs under test, and leaves a quick start of the real tree alone.
	install /dev/stdin scripts/quickstart <<-END
		#!/bin/sh
		exec '$TOP/scripts/quickstart' --build '$BUILD_DIR' --dir '$Q' --port $(free_port) --scm dir "\$@"
	END
	unset -f dmg
	PATH=${PATH//"$BIN:"/}
	(
		type_commands < <(scripts/quickstart 3>&- | sed -n '/To try it:$/,$s/^    //p') >closing
		[[ $(<closing) == *Health:*value*http://* ]]
	)
	# shellcheck disable=SC2016 # the backticks are Markdown's
	type_commands < <(sed -n '/^```/,/^```/d; s/^    //p' "$TOP/README.md"; grep -oP '`\Kdmg [^`]+' "$TOP/README.md" | sed 's/$/ --help/') >readme
	[[ $(<readme) == *'$ dmg system status'*Health:*/host3*'stored by quickstart'*http://*stopped* ]]
}

@test "an option nobody knows is named" {
	run quickstart --frobnicate
	[ "$status" = 1 ]
	[[ $output == *"--frobnicate"* ]]
}

@test "another port than the system was made with is refused" {
	give_certificates
	run quickstart --port "$(free_port)" --scm dir
	[ "$status" = 0 ]
	run quickstart --port 1
	[ "$status" = 1 ]
	[[ $output == *"--wipe"* ]]
}
