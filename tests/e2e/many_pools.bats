#!/usr/bin/env bats
# Health, lists and maintenance share the turns of pools that answer slowly.
load reservations

POOLS=40 # more than are asked at once

# slow_down NAME HOST...: the calls to the hosts' engines are delayed by $H/NAME/delay_ms, and logged in $H/NAME/calls.
slow_down() {
	local host dirs=()
	for host in "${@:2}"; do
		dirs+=("$H/$host/run")
	done
	mkdir "$H/$1"
	echo 0 >"$H/$1/delay_ms"
	touch "$H/$1/pools_only"
	"$SOURCE_DIR/tests/lib/slow_engines" "$H/$1" "${dirs[@]}" 3>&- &
	PROXIES+=($!)
	wait_until 20 test -e "$H/$1/ready"
}
delay() { echo "$1" | tee "$H"/*/delay_ms >/dev/null; }
has_calls() { [ "$(wc -l <"$H/$1/calls")" -ge "$2" ]; }

setup() {
	new_hosts_system 3
	lead=$(leader_host)
	others=($((lead % 3 + 1)) $(((lead + 1) % 3 + 1)))
	seq -f p%g $POOLS | xargs -P 4 -L 1 "$BIN/dmg" -o "$H/conf/control.yml" pool create --scm-size 17MB --ranks "$(member "$lead" rank)" >/dev/null 2>&1
	dmg system health --refresh
	slow_down leader "$lead"
	slow_down others "${others[@]}"
}

teardown() {
	[ -z "${PROXIES:-}" ] || { kill "${PROXIES[@]}" && wait "${PROXIES[@]}"; } || true
	end_hosts
}

@test "slow pools are asked once for a list, fail no health check, and are left alone by the hold of another host" {
	local refresh
	# The leader's own queries go to its engine alone.
	delay 300
	dmg pool list
	run ! has_calls others $((2 * POOLS))

	delay 3000
	: >"$H/leader/calls"
	dmg system health --refresh 3>&- &
	refresh=$!
	wait_until 20 has_calls leader 32
	dmg system health
	delay 0
	wait $refresh

	# The new leader needs longer for all pools than dmg waits for one answer.
	delay 600
	dmg system replica transfer "$NET.${others[0]}"
	dmg system health

	delay 0
	: >"$H/others/calls"
	dmg system maintenance enter "$NET.${others[1]}"
	dmg system maintenance exit "$NET.${others[1]}"
	run ! grep -E ' (224|252) ' "$H/others/calls" # PoolSetProp, PoolSelfHealEval
}
