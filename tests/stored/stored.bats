#!/usr/bin/env bats
# Systems that earlier versions stored open whole, take new data, and keep the old data across a restart.
# shellcheck source=system.bash
. "$BATS_TEST_DIRNAME/system.bash"

setup() { new_stored_hosts; }
teardown() { end_hosts; }

@test "a system stored by release 0.1.0" {
	opens_whole ab89080
	# It gets an identity, which its databases and hosts agree on.
	each_host stop_server
	identity=$(sed -n 's/^# system_id: //p' "$H/1/scm0/superblock")
	[[ $identity =~ ^[0-9a-f]{16}$ ]]
	for i in 1 2 3; do
		grep -q "$identity" "$H/$i/scm0/superblock"
		[[ $("$BIN/daos_server" ms status -o "$H/$i/conf/server.yml") == *"System: $identity"* ]]
	done
}

@test "a system with generations and device labels, and its backup" {
	opens_with_backup labels
}

@test "a system with an event history" {
	tar -C "$H" --no-same-owner -xzf "$BATS_TEST_DIRNAME/events.tar.gz"
	start_and_compare events
	stored=$BATS_TEST_DIRNAME/events.events.txt
	diff "$stored" <(describe_events | sed -n "1,$(wc -l <"$stored")p")
}

self_heal_is() { [ "$(dmg_json pool get-prop tank self_heal | jq -r '.response[0].value')" = "$1" ]; }

ends_its_hold() {
	tar -C "$H" --no-same-owner -xzf "$BATS_TEST_DIRNAME/$1.tar.gz"
	start_and_compare "$1"
	[[ $(dmg system maintenance list) == *"$NET.3:$PORT"*maintenance*held*stored* ]]
	wait_until 60 self_heal_is rebuild
	dmg system maintenance exit "$NET.3"
	self_heal_is 'exclude;rebuild'
}

@test "a host that release 0.3.0 put into maintenance" {
	ends_its_hold hold-0.3.0
}

@test "a reservation with a state, and a saved pool policy" {
	ends_its_hold hold
}

@test "a system whose hosts record their database" {
	opens_whole followed
}

@test "a backup that records its generation" {
	"$BIN/daos_server" ms verify - <"$BATS_TEST_DIRNAME/generation.backup" | diff "$BATS_TEST_DIRNAME/generation.backup.txt" -
}
