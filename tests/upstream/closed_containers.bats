#!/usr/bin/env bats
# The procedures of docs/repair.md for containers that an exclusion closes, with upstream's engine.
bats_require_minimum_version 1.5.0
# shellcheck source=health.bash
. "$BATS_TEST_DIRNAME/health.bash"

export pool=tank

start_pool() {
	new_site "$1" upstream 1
	write_control "'$(address 1)'"
	start_site ours
	start_agent
	create_pool -P "$2" tank
}

@test "containers that two exclusions have closed get all their data back" {
	start_pool 5 rd_fac:1
	fill tank mirrored RP_2GX
	fill tank coded EC_2P1GX --dir-oclass RP_2G1
	fill tank bare SX --properties rd_fac:0 --dir-oclass S1
	fill tank open RP_3G1 --properties rd_fac:2 --dir-oclass RP_3G1
	export ranks=3-4
	dmg pool exclude tank --ranks "$ranks"
	wait_until 240 is_rebuilt tank 4
	expect 'POOL_RD_FAC_EXCEEDED.*were closed.*Reopen closed containers' health
	for container in mirrored coded bare; do is_damaged "tank/$container"; done

	container=open new=copy block repair reopen-closed-containers.1
	block repair reopen-closed-containers.2
	wait_until 240 is_rebuilt tank 0
	for container in mirrored coded bare; do
		block repair reopen-closed-containers.3
		is_intact "tank/$container"
	done
	is_intact tank/copy
	expect '^OK$' health
}

@test "the rebuild that reopens containers ends although the excluded hosts had lost power" {
	SITE_BUFFERS=1 start_pool 5 rd_fac:1
	fill tank coded EC_2P1GX --dir-oclass RP_2G1
	ranks=$(rank_of 4),$(rank_of 5)
	cut_power 4 5
	expect RANK_AWAITED health
	run -0 dmg system exclude --ranks "$ranks"
	[[ $output == *'are closed and data becomes unavailable: tank'* ]]
	wait_until 400 is_rebuilt tank 4
	is_damaged tank/coded

	dmg system clear-exclude --ranks "$ranks"
	start_host ours 4
	start_host ours 5
	wait_until 240 all_joined 5
	block repair reopen-closed-containers.2
	wait_until 400 is_rebuilt tank 0
	container=coded block repair reopen-closed-containers.3
	is_intact tank/coded
	fill tank after RP_2GX
	is_intact tank/after
}

@test "a pool without redundancy can wait for a failed rank" {
	start_pool 3 rd_fac:0,svc_rf:1
	fill tank bare SX
	block repair pools-without-redundancy.1
	expect '^OK$' health
	kill -KILL "$(on 3 engine_pids)"
	wait_until 120 grep -qs 'exclude ranks: DER_NO_PERM' "$H"/*/log/*engine*
	dmg system start --wait
	is_intact tank/bare
	expect '^OK$' health
}

@test "health names a pool without exclude that does not serve a restarted rank, and the way on" {
	start_pool 4 rd_fac:0
	create_pool --ranks 0-2 -P rd_fac:0,svc_rf:1 narrow
	dmg pool destroy tank
	fill narrow bare S1
	pool=narrow block repair pools-without-redundancy.1
	dmg system stop --force --ranks 3
	wait_until 120 grep -qs 'exclude ranks: DER_NO_PERM' "$H"/*/log/*engine*
	# A restart of the rank that leads the pool would clear the pool's queue.
	rank=$(dmg_json pool query narrow | jq 'if .response.svc_ldr == 2 then 1 else 2 end')
	dmg system stop --force --ranks "$rank"
	dmg system start --ranks "$rank" --wait
	expect "POOL_UNAVAILABLE (pool narrow) .*set-prop narrow 'self_heal:exclude;rebuild'" health

	dmg pool set-prop narrow 'self_heal:exclude;rebuild'
	dmg pool query narrow
	dmg pool set-prop narrow self_heal:rebuild
	is_intact narrow/bare
	settles RANK_NOT_JOINED
}
