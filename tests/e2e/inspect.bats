#!/usr/bin/env bats
# daos_inspect with a stand-in for upstream's daos and libdaos. tests/upstream/inspect.bats has the real ones.
# shellcheck disable=SC2154 # run sets stderr
bats_require_minimum_version 1.5.0
# shellcheck source=lib.bash
. "$BATS_TEST_DIRNAME/lib.bash"

RECORDED=$TOP/tests/data/daos-client
TANK=00000001-0000-4000-8000-000000000000
SCRATCH=00000002-0000-4000-8000-000000000000

setup() {
	cd "$BATS_TEST_TMPDIR" || return
	export FAKE_DAOS=$PWD
	unset D_LOG_FILE
	install -D "$TOP/tests/lib/fake_daos" bin/daos
	install -D "$LIB/fake_libdaos.so" lib64/libdaos.so.2
	PATH=$PWD/bin:$PATH
	jq '.response.pools = []' "$RECORDED/pool-list.json" >pools
	echo 0 >count
	N_POOLS=0 N_CONTAINERS=0
}

edit() { jq "${@:2}" "$1" >new && mv new "$1"; }

# pool LABEL RD_FAC: the first one is $TANK. Later containers belong to it.
pool() {
	printf -v POOL '%08d-0000-4000-8000-000000000000' $((++N_POOLS))
	local id="{uuid: \"$POOL\", \"label\": \"$1\"}"
	edit pools --slurpfile all "$RECORDED/pool-list.json" ".response.pools += [\$all[0].response.pools[0] + $id]"
	jq ".response += $id" "$RECORDED/pool-query.json" | tee "query-$POOL" >"query-$1"
	jq '.response = []' "$RECORDED/container-list.json" >"list-$POOL"
	echo "$2" >"rd_fac-$POOL"
	echo $N_POOLS >count
}

# container LABEL KIND: sets $CONTAINER, and $REPLY_FILE to the script that prints its properties.
container() {
	local -A kinds=([healthy]='0 0 1 2' [no-redundancy]='0 0 0 2' [by-rank]='0 0 1 1' [closed]='0 1 0 2'
		[container-denied]=-1001 [container-missing]=-1005)
	printf -v CONTAINER '%08d-1111-4000-8000-000000000000' $((++N_CONTAINERS))
	# shellcheck disable=SC2016 # a variable of jq
	edit "list-$POOL" --arg name "$1" ".response += [{uuid: \"$CONTAINER\", \"label\": \$name}]"
	REPLY_FILE=prop-$POOL-$CONTAINER
	echo "echo ${kinds[$2]}" >"$REPLY_FILE"
}

# script FILE COMMANDS: daos runs them instead of printing the file.
script() { printf '#!/bin/bash\n%s\n' "$2" | install /dev/stdin "$1"; }

# inspect STATUS ARGUMENT...
inspect() {
	run --separate-stderr daos_inspect "${@:2}"
	printf '%s\n' "$output" "$stderr"
	[ "$status" = "$1" ]
}
has_row() { tr -s ' ' <<<"$output" | sed 's/ $//' | grep -Fx -- "$1"; }
states() { jq -r '[.response.pools[].containers[]?.state] | join(" ")' <<<"$output"; }
holds() { jq -e "$1" <<<"$output"; }

@test "a caller that ignores SIGCHLD gets the result" {
	pool tank 1
	container box healthy
	env --ignore-signal=CHLD daos_inspect containers --timeout 20s
}

@test "all pools are checked by default, with commands that only read" {
	inspect 0 containers
	[[ $output == 'OK: 0 containers in 0 pools'* ]]
	pool tank 1
	container box healthy
	container '' healthy
	pool scratch 0
	container bare no-redundancy
	container by-rank by-rank
	pool empty 2
	inspect 0 containers
	has_row 'tank 1 2 0 0 0'
	has_row 'scratch 0 2 0 0 0'
	has_row 'empty - 0 0 0 0'
	[[ ${lines[-1]} == 'OK: 4 containers in 3 pools'* && -z $stderr ]]
	inspect 0 --json containers scratch
	[ -z "$stderr" ]
	holds '.error == null and .status == 0 and .response.status == "ok" and (.response.pools | length) == 1'
	[ "$(cut -d' ' -f2,3 calls | sort -u | xargs)" = 'container list pool connect pool disconnect pool list pool query' ]
}

@test "closed, unchecked and less redundant containers each have their status, the worst first" {
	pool tank 1
	container box healthy
	container bare no-redundancy
	container by-rank by-rank
	inspect 3 containers
	has_row 'tank bare less-redundant rd_fac 0, rd_lvl node'
	has_row 'tank by-rank less-redundant rd_fac 1, rd_lvl rank'
	[[ $output != *box* && $output != *OK* && $stderr == *'2 containers have less redundancy'*drain* ]]

	container foreign container-denied
	inspect 1 containers
	has_row 'tank foreign unchecked permission denied'
	[[ $stderr == *'less redundancy'*'ERROR: daos_inspect: this user may not open 1 container'*owner* ]]

	container '' closed
	inspect 2 containers
	has_row 'tank 1 5 1 2 1'
	has_row "tank $CONTAINER closed rd_fac 0, rd_lvl node"
	[[ $stderr == *'ERROR: daos_inspect: 1 container is closed'*'Reopen closed containers'* ]]
	inspect 2 --json containers
	[ "$(states)" = 'ok less-redundant less-redundant unchecked closed' ]
	holds '.response.status == "closed" and .status != 0 and (.error | startswith("1 container is closed"))'
	holds ".response.pools[0].containers[4] == {uuid: \"$CONTAINER\", \"label\": null, state: \"closed\", rd_fac: 0, rd_lvl: \"node\", error: null}"
	holds '.response.warnings | length == 2'
}

@test "a pool that daos does not list, or cannot open, is never OK" {
	pool tank 1
	container box healthy
	echo 3 >count
	inspect 1 --json containers
	holds '.response.status == "incomplete" and .response.unlisted_pools == 2'
	[[ $stderr == *'2 further pools'*'daos_inspect containers POOL'* ]]
	inspect 0 containers tank

	cp "$RECORDED/pool-denied.json" query-private
	for name in private missing 'a b' ''; do
		inspect 1 --json containers tank "$name"
		holds '.response.pools | .[0].containers[0].state == "ok" and .[1].containers == null and .[1].error != null'
	done

	pool scratch 1
	cp "$RECORDED/pool-denied.json" "list-$SCRATCH"
	inspect 1 containers
	has_row 'scratch - - - - -'
	[[ $output == *'scratch *'*DER_NO_PERM* && $stderr == *'1 pool and 0 containers could not be read'* ]]

	cp "$RECORDED/no-agent.json" pools
	inspect 1 containers
	[[ -z $output && $stderr == *'cannot list the pools'*DER_AGENT_COMM*daos_agent* ]]
}

@test "without a pool's rd_fac, closed containers are still found, and --rd-fac completes the check" {
	pool tank -1001
	container box healthy
	inspect 1 --json containers
	[[ $(states) = open && $stderr == *--rd-fac* ]]
	holds '.response.pools[0] | .rd_fac == null and (.error | test("DER_NO_PERM"))'

	inspect 0 containers --rd-fac 1 tank
	[[ ${lines[-1]} == OK:*'than --rd-fac asks' ]]
	inspect 3 containers --rd-fac 2 tank
	container bare closed
	inspect 2 containers tank

	echo junk >lib64/libdaos.so.2
	inspect 1 containers --rd-fac 1
	[[ $output == *'tank box '*unchecked*libdaos.so.2* && $stderr == *'cannot be counted'*libdaos.so.2* ]]
}

@test "a connection serves thousands of containers" {
	pool tank 1
	container box healthy
	edit "list-$TANK" '.response = [range(10000; 13000) | {uuid: "000\(.)-2222-4000-8000-000000000000"}] + .response'
	inspect 1 --json containers --rd-fac 1 tank
	holds '.response.pools[0].containers | .[3000].state == "ok" and all(.[:3000][]; .error | test("DER_NONEXIST"))'
	[[ $(grep -c ' connect' calls) = 2 && $(grep -c disconnect calls) = 2 ]]
}

@test "labels reach neither daos nor the terminal as anything but data" {
	pool -x:1. 1
	container -a:b._ closed
	container $'two\nlines \e[2J $(touch made) %s' closed
	inspect 2 containers -- -x:1. "$TANK" -x:1.
	[ "$(grep -c closed <<<"$output")" = 2 ]
	has_row '-x:1. -a:b._ closed rd_fac 0, rd_lvl node'
	[[ $output == *'two\nlines \x1b[2J'* && ! -e made ]]
	inspect 2 --json containers
	holds '.response.pools[0].containers[1].label | startswith("two\nlines \u001b")'
}

@test "a container counts as gone only if the pool no longer lists it" {
	pool tank 1
	container box healthy
	cp "list-$TANK" later
	container brief container-missing
	inspect 1 --json containers
	[ "$(states)" = 'ok unchecked' ]

	cp "list-$TANK" first
	script "$REPLY_FILE" "cp later list-$TANK; echo -1005"
	inspect 0 --json containers
	[ "$(states)" = 'ok gone' ]

	cp first "list-$TANK"
	script "$REPLY_FILE" "rm list-$TANK; echo -1005"
	inspect 1 --json containers
	[ "$(states)" = 'ok unchecked' ]
}

@test "a daos that is missing, crashes or prints something else gives no OK at any step" {
	pool tank 1
	container box healthy
	for file in pools query-tank "list-$TANK"; do
		mv "$file" good
		# shellcheck disable=SC2016 # for the script
		for behavior in 'kill -KILL $$' true 'echo Usage:' 'head -n 5 good' 'cat good good' 'cat good; exit 3' \
			'jq ".response = 7" good' 'jq ".response = [{}]" good' 'jq "del(.response)" good' 'jq ".status = -1" good'; do
			script "$file" "$behavior"
			# shellcheck disable=SC2046 # no word, or one
			inspect 1 containers $([ "$file" = pools ] || echo tank)
			[[ $output != *OK* ]]
		done
		mv good "$file"
	done
	for values in '2 1 2' '0 9 2' '0 1 3'; do
		script "$REPLY_FILE" "echo 0 $values"
		inspect 1 containers
		has_row 'tank box unchecked libdaos gave a value of an unknown form'
	done
	# shellcheck disable=SC2016 # for the script
	script "$REPLY_FILE" 'echo "Assertion failed" >&2; kill -KILL $PPID'
	container bare closed
	inspect 2 containers
	[[ $output == *'tank box '*'unchecked libdaos ended with '*': Assertion failed'* ]]

	echo '#!/missing' >bin/daos
	inspect 1 containers
	[[ $stderr == *"cannot run $PWD/bin/daos"* ]]
	run -1 env PATH="$PWD" "$BIN/daos_inspect" containers
	[[ $output == *'daos is not in PATH'*daos-client* ]]
}

# hanging_containers N: each records its process in `hung`.
hanging_containers() {
	for ((n = 0; n < $1; n++)); do
		container "hangs$n" healthy
		script "$REPLY_FILE" 'echo $$ >>hung; exec sleep 600'
	done
}
are_hanging() { [ -e hung ] && [ "$(wc -l <hung)" = "$1" ]; }
none_hangs() { while read -r pid; do has_ended "$pid" || return; done <hung; }

@test "a pool that stops answering is left out, and the next one is checked" {
	pool tank 1
	hanging_containers 12
	pool scratch 1
	container bare closed
	inspect 2 --json containers --timeout 4s --rd-fac 1 tank scratch
	holds '.response.pools[0] | (.error | test("stopped answering")) and all(.containers[]; .state == "unchecked")'
	holds '.response.pools[0].containers | .[0].error == "libdaos gave no answer within 4 s" and .[11].error == null'
	wait_until 60 none_hangs
}

@test "a list of pools that hangs ends with the way around it" {
	script pools 'exec sleep 600'
	inspect 1 containers --timeout 1s
	[[ $stderr == *'no answer within 1 s'*'daos_inspect containers POOL'* ]]
}

@test "four pools are asked at once; a signal ends that, and what was found is printed" {
	for name in a b c d e; do
		pool $name 1
		container bare closed
		hanging_containers 2
	done
	for signal in INT TERM; do
		rm -f hung calls
		env --default-signal=INT daos_inspect --json containers --rd-fac 1 >out 2>err 3>&- &
		pid=$!
		wait_until 60 are_hanging 4
		kill "-$signal" $pid
		status=0 && wait $pid || status=$?
		[ "$(kill -l $status)" = $signal ]
		wait_until 60 none_hangs
		[ "$(grep -c ' connect' calls)" = 4 ]
		output=$(<out)
		[ "$(states)" = "$(printf 'closed unchecked unchecked %.0s' a b c d)unchecked unchecked unchecked" ]
		grep interrupted err
	done
}

@test "Ctrl-C lets the running checks end, so that they close their handles" {
	pool tank 1
	container slow healthy
	mkfifo go
	script "$REPLY_FILE" 'echo $$ >>hung; read -r line <go; echo 0 0 1 2'
	exec {go}<>go
	setsid env --default-signal=INT daos_inspect containers >out 2>err 3>&- &
	local job=$!
	wait_until 60 are_hanging 1
	kill -STOP $job # holds back its grace period
	kill -INT -- -$job
	echo >&"$go"
	wait_until 60 none_hangs || true
	kill -CONT $job
	status=0 && wait $job || status=$?
	[ "$(kill -l $status)" = INT ]
	[ "$(tail -n 1 calls)" = 'libdaos pool disconnect' ]
}

@test "a timeout also ends the daos behind a wrapper" {
	script pools 'sleep 600 3>&- & echo $! >>hung; wait'
	inspect 1 containers --timeout 4s
	are_hanging 1
	wait_until 60 none_hangs
}

@test "wrong options are refused before daos runs" {
	for option in --timeout=0s --timeout=soon --rd-fac=5 --rd-fac=-1 --force; do
		inspect 1 containers $option
		[[ $stderr == *"${option%=*}"* || $stderr == *'unknown flag'* ]]
	done
	[ ! -e calls ]
}
