#!/usr/bin/env bats
# Health and maintenance beside loops that create and destroy pools on all ranks, with the embedded engine.
# shellcheck source=reservations.bash
. "$BATS_TEST_DIRNAME/reservations.bash"

teardown() {
	touch "$H/end"
	wait "${LOOPS[@]}" || true
	end_hosts
}

job_loop() {
	local n=0
	until [ -e "$H/end" ]; do
		n=$((n + 1))
		dmg pool create --scm-size 17MB "job$1-$n" && dmg pool destroy --force --recursive "job$1-$n" || return 1
	done
}

@test "jobs and maintenance do not fail each other" {
	new_fast_system 4
	for i in 1 2 3 4 5 6 7; do dmg pool create --scm-size 17MB "p$i"; done
	for i in 1 2 3; do
		job_loop $i >"$H/jobs$i" 2>&1 3>&- &
		LOOPS+=($!)
	done
	for i in {1..10}; do
		dmg system health
		dmg pool list
		dmg system maintenance enter "$NET.4" --allow-unavailable --dry-run
	done
	run dmg system maintenance enter "$NET.4" --allow-unavailable
	[[ $status == 0 && $output == *' more, I/O that needs the ranks fails'* ]]
	dmg system maintenance exit "$NET.4"
	dmg system maintenance enter "$NET.4" --drain
	dmg system maintenance exit "$NET.4"
	dmg system health
	touch "$H/end"
	for i in "${LOOPS[@]}"; do wait "$i" || { tail -n 5 "$H"/jobs? && false; }; done
}
