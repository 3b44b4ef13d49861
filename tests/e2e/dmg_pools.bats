#!/usr/bin/env bats
# dmg's pool commands against real engines: what they print is for the goldens, what they do is here.
load lib

# Two engines serve all cases; each cleans up behind itself.
setup_file() {
	new_system 2
	export H PORT SERVER_PID
}
teardown_file() { end_host; }

@test "a pool is made, changed and destroyed with dmg" {
	run dmg pool create --size 1% tank
	[ "$status" = 0 ]
	[[ $output == *"Storage Ranks        : [0-1]"* ]]
	dmg pool set-prop tank reclaim:disabled,label:vat
	[[ $(dmg pool get-prop vat reclaim) == *"(reclaim) disabled"* ]]
	[[ $(dmg pool query-targets --rank 1 vat) == *"state up_in"* ]]
	dmg pool destroy vat
	[ "$(dmg_json pool list | jq -c .response.pools)" = null ]
}

shares_fit() {
	local avail total
	avail=$(df --output=avail -B1 "$H" | tail -1)
	total=$(dmg_json storage query usage | jq '[.response.HostStorage[].storage.scm_namespaces[].mount.usable_bytes] | add')
	[ "$total" -gt 0 ] && [ "$total" -le "$avail" ]
}

@test "all engines of a disk can be given their share of it" {
	wait_until 20 shares_fit # another program can free space between the two readings
	# What cannot succeed does not take space either.
	run dmg pool create --scm-size "$(df --output=size -B1 "$H" | tail -1)B" --ranks 0 huge
	[[ $output == *DER_NOSPACE* ]]
}

@test "a list does not wait for pools without a leader" {
	dmg pool create --scm-size 17M --ranks 0 alive
	dmg pool create --scm-size 17M --ranks 1 gone
	dmg pool create --scm-size 17M lonely
	dmg system stop --ranks 1
	run timeout 5 "$BIN/dmg" -o "$H/conf/control.yml" pool list
	[ "$status" = 1 ]
	[[ $output == *'"gone"'*' unsuccessful'* && $output == *'"lonely"'*' unsuccessful'* ]]
	[[ $output == *"alive "* ]]
	dmg system start --ranks 1 --wait
	for pool in alive gone lonely; do
		wait_until 30 dmg pool query $pool # its service starts after its rank
		dmg pool destroy $pool
	done
}
