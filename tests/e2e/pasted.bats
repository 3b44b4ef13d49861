#!/usr/bin/env bats
# A command that is pasted from a message reaches the system that it was printed for.
bats_require_minimum_version 1.5.0
load lib

teardown() { end_host; }

# advised COMMAND...: the first command that it prints on a line of its own.
advised() { "$@" 2>&1 | sed -n 's/^    \(d[a-z_]* \)/\1/p' | head -n 1; }

@test "dmg repeats its file, unless every shell would read that one" {
	new_system 2
	dmg system stop --ranks 1
	cd "$H"
	cp conf/control.yml "it's a \$file"
	command=$(advised "$DMG" -o "it's a \$file" system health)
	[[ $command == "dmg -o '/"*"' system start --ranks 1" ]]
	[ "$(DAOS_CONTROL_CONFIG="it's a \$file" advised "$DMG" system health)" = "$command" ]
	[ "$(advised "$DMG" -o <(cat conf/control.yml) system health)" = "dmg -o FILE system start --ranks 1" ]
	[ "$(advised dmg system health)" = "dmg system start --ranks 1" ]
	[[ $(DAOS_CONTROL_CONFIG=other advised dmg system health) == "dmg -o /"*/conf/control.yml* ]]
	"$DMG" -o conf/control.yml -j system health | jq -e '.response.problems[0].fix == "dmg system start --ranks 1"'
	cd /
	DAOS_CONTROL_CONFIG=$H/other bash -c "$command"
	await_ranks 2
}

@test "a path keeps its links, because their targets can be replaced" {
	new_system 2
	dmg system stop --ranks 1
	cd "$H"
	mkdir v1
	cp conf/{control,server}.yml v1
	ln -s v1 now
	expected="dmg -o $H/now/control.yml system start --ranks 1"
	[ "$(advised "$DMG" -o "$H/now/control.yml" system health)" = "$expected" ]
	[ "$(advised "$DMG" -o now/control.yml system health)" = "$expected" ]
	[ "$(DAOS_CONTROL_CONFIG=now/control.yml advised "$DMG" system health)" = "$expected" ]
	[ "$(cd now && advised "$DMG" -o control.yml system health)" = "$expected" ]
	[[ $(advised "$DMG" -o /dev/stdin system health <now/control.yml) == "dmg -o /"*"/v1/control.yml system start"* ]]
}

@test "errors and commands within sentences have -o and -i too" {
	new_host
	start_server --insecure --auto-format
	wait_until 30 engines_ready 1
	run -1 "$DMG" -i -o "$H/conf/control.yml" storage format --force
	[[ $output == *"/control.yml -i system erase"* && ! $output =~ dmg\ (system|storage) ]]
}

@test "daos_server repeats its file after the words of a command" {
	new_host
	run -1 daos_server ms recover --force -o "$H/conf/server.yml"
	[[ $output == *"daos_server ms restore -o /"*"/conf/server.yml -p FILE"* ]]
}
