#!/usr/bin/env bats
# What a job's prolog and epilog are told during a hold.
bats_require_minimum_version 1.5.0
# shellcheck source=reservations.bash
. "$BATS_TEST_DIRNAME/reservations.bash"

@test "pool create names the lower rd_fac, and pool destroy says when to try again" {
	new_site_of 3
	start_site ours
	create_pool before
	rank=$(member 3 rank)
	wait_until 120 dmg system maintenance enter "$NET.3"

	run -1 --separate-stderr dmg_json pool destroy before
	echo "$output"
	jq -e '.cause == "pool-waiting-for-host" and (.error | test("try again when .* planned until 2"))' <<<"$output"
	run -0 create_pool during
	echo "$output"
	[[ $output == *"left out of the pool: "*"(ranks $rank)"*'rd_fac:1 instead of rd_fac:2'* ]]

	dmg system maintenance exit "$NET.3"
	dmg pool destroy before
	dmg pool extend during --ranks "$rank" --wait=10m
	dmg pool set-prop during rd_fac:2
}
