# Helpers for tests of replicas that disagree.
# shellcheck shell=bash

ms() { "$BIN/daos_server" ms "$@" -o "$H/conf/server.yml"; }
attr() { dmg_json system get-attr | jq -r ".response.attributes.$1"; }
logged() { grep -q "$1" "$H/log/server.out"; }
generation() { dmg_json system replica list | jq -r '.response.replicas[] | select(.role == "leader") | .generation'; }
# converged N: N replicas run and vote, one of them leads, and all have the same database.
converged() {
	dmg_json system replica list | jq -e --argjson n "$1" '
		[.response.replicas[] | select(.state == "running" and (.role == "voter" or .role == "leader"))] |
		length == $n and (map(select(.role == "leader")) | length == 1) and
		(map([.generation, .checksum]) | unique | length == 1)' >/dev/null
}

# conflict: the health report's line about one, without the fix; fails if there is none.
conflict() {
	dmg_json system health 2>/dev/null | jq -er '.response.problems[] |
		select(.id == "REPLICA_DIVERGED" and .severity == "ERROR" and (.fix | contains("dmg system replica choose HOST"))) | .summary'
}
# has_event ID TEXT
has_event() { dmg_json system events --count all | jq -e --arg id "$1" --arg text "$2" 'any(.response.events[]; .id == $id and (.message | contains($text)))' >/dev/null; }
nothing_set_aside() { [ -z "$(find "$H" -name 'control_raft.old*')" ]; }
