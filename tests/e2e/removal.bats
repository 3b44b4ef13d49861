#!/usr/bin/env bats
# The removal of several hosts, in the steps that the pools' services need.
# shellcheck disable=SC2030,SC2031 # each case has its own variables
bats_require_minimum_version 1.5.0
# shellcheck source=reservations.bash
. "$BATS_TEST_DIRNAME/reservations.bash"

service_of() { dmg_json pool list -n | jq -c ".response.pools[] | select(.label == \"$1\") | .svc_reps | sort"; }
ranks_of() { for host; do member "$host" rank; done | sort -n | paste -sd ,; }
has_members() { [ "$(dmg_json system query | jq '.response.members | length')" -le "$1" ]; }

@test "three hosts with a pool's whole service go in steps, also without dmg and with a new leader" {
	new_fast_system 6
	dmg pool create --scm-size 32M -P svc_rf:1 --ranks "$(ranks_of 4 5 6)" tank
	dmg pool create --scm-size 32M -P svc_rf:0 --ranks "$(ranks_of 6)" single
	dmg system extend --hosts "$NET.1" --wait

	# Neither pool could keep its service, so not even the drain begins.
	fails 'STOP_POOL_SERVICE*only service replica*svc_rf:1' remove "$NET.[4-6]"
	dmg pool destroy single
	fails 'STOP_POOL_SERVICE*further fault domain' remove "$NET.[4-6]"
	unreserved
	pool_lacks tank ''

	dmg system extend --hosts "$NET.[2-3]" --wait
	fails 'neither a replica nor' remove "$NET.[4-7]"
	run -0 dmg system remove "$NET.[4-6]" --dry-run
	[[ $output == *'Planned step 1 of 3: remove '*'Planned step 3 of 3: remove '* ]]
	unreserved

	"$DMG" -o "$H/conf/control.yml" system remove "$NET.[4-6]" >"$H/out" 2>&1 3>&- &
	job=$!
	wait_until 20 grep -q 'Planned step 3 of 3' "$H/out"
	kill -KILL $job
	wait_until 60 has_members 5
	dmg system replica transfer "$NET.$(($(leader_host) % 3 + 1))"
	run dmg system remove "$NET.[4-6]"
	echo "$output"
	if [[ $output != *'neither'*'replica'* ]]; then # otherwise the leader has finished meanwhile
		[ "$status" = 0 ]
		[[ $output == *'are not in the system; the removal of the others has begun'*': removed'* ]]
	fi
	has_members 3
	unreserved
	wait_until 30 dmg system health
	[ "$(service_of tank)" = "[$(ranks_of 1 2 3)]" ]
}
