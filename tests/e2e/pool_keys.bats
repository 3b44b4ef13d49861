#!/usr/bin/env bats
# A certificate that is limited to the pools of a label prefix.
# shellcheck disable=SC2119
# shellcheck source=lib.bash
. "$BATS_TEST_DIRNAME/lib.bash"
load refusals

LIMIT='limited to pools whose labels begin with "job-"'
NEW=11111111-2222-4333-8444-555555555555

teardown() {
	[ -z "${STOPPED:-}" ] || kill -CONT "$STOPPED"
	if [ -n "${N_HOSTS:-}" ]; then end_hosts; else end_host; fi
}

configure() { sed "s/admin\./$1./" "$H/conf/control.yml" >"$H/conf/$1.yml"; }
# issue NAME OPTION...
issue() {
	daos_server cert issue "$H/certs" --name "$1" --key ec:P-256 "${@:2}" >/dev/null
	configure "$1"
}
issue_slurm() { issue slurm --role pools --pool-prefix job-; }
# site_certificate NAME SUBJECT: as a company's CA would sign it.
site_certificate() {
	openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -keyout "$H/certs/$1.key" -subj "$2" |
		openssl x509 -req -CA "$H/certs/daosCA.crt" -CAkey "$H/certs/private/daosCA.key" -days 9 -out "$H/certs/$1.crt"
	chmod 0400 "$H/certs/$1.key"
	configure "$1"
}
as() { "$DMG" -o "$H/conf/$1.yml" "${@:2}"; }
slurm() { as slurm "$@"; }
# refused DMG_ARGUMENT...: in text and in JSON.
refused() {
	fails "$LIMIT" slurm "$@" && fails '"cause": "not-permitted"' slurm -j "$@"
}
call() { "$LIB/mgmt_call" "$H/conf/slurm.yml" "$1" "{\"sys\": \"daos_server-2.8.0\", $2}" 30; }
# create UUID PROPERTIES
create() {
	call PoolCreate "\"uuid\": \"$1\", \"user\": \"root@\", \"user_group\": \"root@\",
		\"tier_bytes\": [33554432, 0], \"properties\": [$2]"
}
label() { echo "{\"number\": 1, \"strval\": \"$1\"}"; }
uuid_of() { dmg_json pool query "$1" | jq -r .response.uuid; }
labels() { dmg_json pool list --no-query | jq -r '[.response.pools[].label] | sort | join(" ")'; }
holds() { [ "$(dmg_json system events --count all "${@:2}" | jq ".response.events // empty | $1")" = true ]; }
# every_rpc NAME POOL
every_rpc() { "$BUILD_DIR/tests/e2e/every_rpc" "$H/conf/$1.yml" 127.0.0.1 "$2" job-new; }
verdicts() { cut -d' ' -f1,2 "$@"; }

@test "cert issue puts the prefix into the role, and refuses a prefix that would limit nothing" {
	new_host
	cd "$H/certs"
	issue_slurm
	daos_server cert show -j slurm.crt | jq -e '.response.certificates[0] |
		.subject == "/O=DAOS/OU=slurm/CN=pools:job-" and .name == "slurm" and .pool_prefix == "job-"'
	daos_server cert show . | grep 'CN=pools:job- '
	issue longest --role pools --pool-prefix "$(printf %058d 0)"
	fails 'needs a --pool-prefix' daos_server cert issue . --name x --role pools
	for prefix in '' 'job-*' 'a/CN=admin' "$NEW" "$(printf %059d 0)"; do
		fails 'needs a --pool-prefix' daos_server cert issue . --name x --role pools --pool-prefix "$prefix"
	done
	fails 'cannot be limited' daos_server cert issue . --name x --role admin --pool-prefix job-
	fails 'unknown role' daos_server cert issue . --name x --role pools:job-
	[ ! -e x.crt ] && [ ! -e x.key ]
}

@test "each method of the policy table treats the holder as a viewer, except for its own pools" {
	new_system
	issue_slurm
	issue eve --role viewer
	dmg pool create --scm-size 32M tank
	dmg pool create --scm-size 32M job-1
	cd "$H"
	every_rpc eve tank >viewer
	[ "$(grep -c ' denied ' viewer)" -gt 60 ]
	[ "$(grep -c ' admitted' viewer)" -gt 20 ]
	every_rpc slurm "$(uuid_of tank)" >other
	diff <(verdicts viewer) <(verdicts other)
	[ "$(grep ' denied ' other | grep -cvF "$LIMIT")" = 0 ]
	[ "$(labels)" = 'job-1 tank' ]

	every_rpc slurm "$(uuid_of job-1)" >own
	[ "$(diff <(verdicts viewer) <(verdicts own) | sed -n 's/^> //p' | xargs)" = "$(printf '%s admitted\n' \
		ContSetOwner PoolCreate PoolDeleteACL PoolDestroy PoolEvict PoolOverwriteACL PoolSetProp PoolUpdateACL PoolDestroyPlan | xargs)" ]
	[ "$(labels)" = tank ]
}

@test "the holder manages its pools by label and UUID, and no other" {
	AGENT_KEY=rsa:2048 new_system
	issue_slurm
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	echo 'A::OWNER@:rw' >"$H/acl"
	dmg pool create --scm-size 32M job
	slurm pool create --size 64M --properties rd_fac:0 job-1
	for pool in job job-1; do
		daos_kv -o "$H/conf/kv.yml" cont create $pool box
	done
	# changes COMMAND POOL
	changes() {
		$1 pool overwrite-acl "$2" -a "$H/acl"
		$1 pool update-acl "$2" -e A::bob@:r
		$1 pool delete-acl "$2" -p u:bob@
		$1 pool set-prop "$2" reclaim:disabled
		$1 pool evict "$2"
		$1 cont set-owner "$2" box --user bob@
	}
	for pool in job "$(uuid_of job)"; do
		changes refused "$pool"
		refused pool destroy --force --recursive "$pool"
		refused pool set-prop "$pool" label:job-2
		fails "$LIMIT" call PoolEvict "\"id\": \"$pool\", \"handles\": [\"$NEW\"]"
		slurm pool query "$pool"
	done
	uuid=$(uuid_of job-1)
	changes slurm job-1
	changes slurm "$uuid"
	call PoolEvict "\"id\": \"job-1\", \"handles\": [\"$NEW\"]"
	refused pool create --scm-size 32M Job-2
	refused pool create --scm-size 32M Job-2 --dry-run
	slurm pool create --scm-size 32M job-2 --dry-run
	refused pool set-prop job-1 label:tank
	refused pool exclude job-1 --ranks 0
	refused system cleanup host
	refused system stop
	slurm pool set-prop job-1 label:job-2

	# The record decides anew for each request, also in a resumed TLS session.
	dmg pool set-prop job-2 label:kept
	refused pool destroy --recursive "$uuid"
	dmg pool set-prop kept label:job-3
	slurm pool destroy --recursive "$uuid"
	fails '"cause": "no-such-pool"' slurm -j pool destroy --force --recursive "$uuid"
	fails '"cause": "no-such-pool"' slurm -j pool destroy --force --recursive job-3
	[ "$(labels)" = job ]

	wait_until 20 holds 'any(.role == "pools" and .name == "slurm" and .pool_label == "job-3" and .result == "ok")
		and any(.pool_label == "kept" and .result == "failed")' --id pool_destroy
	grep 'audit: pool_create result=ok .*pool=job-1 .*role=pools name=slurm serial=' "$H/log/server.log"
	dmg system revoke "$H/certs/slurm.crt"
	dmg system revoke --list | grep ' slurm '
	fails 'has been revoked' slurm pool create --scm-size 32M job-4
}

@test "no limited key closes a pool, or chooses the ranks that are asked" {
	new_system
	issue_slurm
	dmg pool create --scm-size 32M job-1
	fails 'field "destroy" of the request may not be set' call PoolEvict '"id": "job-1", "destroy": true'
	fails 'field "svc_ranks" of the request may not be set' call PoolQuery '"id": "job-1", "svc_ranks": [7]'
	call PoolEvict '"id": "job-1"'
}

@test "a creation takes over no other pool, and a pool without a record is nobody's" {
	new_system
	issue_slurm
	dmg pool create --scm-size 32M tank
	fails "$LIMIT" create "$(uuid_of tank)" "$(label job-1)"
	fails "$LIMIT" create "$(uuid_of tank | tr a-f A-F)" "$(label job-1)"
	fails "$LIMIT" create $NEW "$(label job-1), $(label other)"
	fails "$LIMIT" create $NEW "$(label other), $(label job-1)"
	fails "$LIMIT" create $NEW ''
	dmg system backup "$H/backup"
	create $NEW "$(label job-1)"
	create $NEW "$(label job-1)" # a repetition
	fails "$LIMIT" call PoolSetProp "\"id\": \"job-1\", \"properties\": [$(label job-2), $(label other)]"
	[ "$(labels)" = 'job-1 tank' ]

	stop_server
	daos_server ms restore -o "$H/conf/server.yml" -f -p "$H/backup"
	start_server
	await_ranks 1
	fails "$LIMIT" create $NEW "$(label job-2)"
	fails '"cause": "no-such-pool"' slurm -j pool destroy --force --recursive $NEW
	[ "$(labels)" = tank ]
	dmg pool import $NEW
	slurm pool destroy job-1
}

@test "a change that arrives during a rename does not overtake it" {
	local rename change changes=()
	new_system
	issue_slurm
	slurm pool create --scm-size 32M job-1
	uuid=$(uuid_of job-1)
	mkdir "$H/slow"
	"$TOP/tests/lib/slow_engines" "$H/slow" "$H/run" 3>&- &
	EXTRA_PIDS=$!
	wait_until 20 test -e "$H/slow/ready"
	STOPPED=$(engine_pids)
	kill -STOP "$STOPPED"
	dmg pool set-prop job-1 label:kept 3>&- &
	rename=$!
	wait_until 20 grep " 224 $uuid" "$H/slow/calls"
	for change in "pool destroy --force --recursive $uuid" "pool evict $uuid" "pool update-acl $uuid -e A::bob@:rw" \
		"cont set-owner $uuid box --user bob@" "pool set-prop $uuid label:job-2"; do
		# shellcheck disable=SC2086
		slurm -d $change >"$H/change${#changes[@]}" 2>&1 3>&- &
		changes+=($!)
	done
	for change in "${!changes[@]}"; do
		wait_until 20 grep 'is locked' "$H/change$change"
	done
	kill -CONT "$STOPPED"
	STOPPED=
	wait $rename
	for change in "${!changes[@]}"; do
		wait "${changes[change]}" && false
	done
	# dmg repeats these three until the pool is unlocked.
	[ "$(grep -lF "$LIMIT" "$H"/change[014] | wc -l)" = 3 ]
	[[ $(dmg pool get-acl kept) != *bob@* ]]
	[ "$(labels)" = kept ]
}

@test "only the leader changes a container's owner for the holder" {
	AGENT_KEY=rsa:2048 new_hosts_system 3
	issue_slurm
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	slurm pool create --scm-size 32M job-1
	daos_kv -o "$H/conf/kv.yml" cont create job-1 box
	follower=$NET.$(($(leader_host) % 3 + 1))
	"$BUILD_DIR/tests/e2e/every_rpc" "$H/conf/slurm.yml" "$follower" job-1 job-1 | grep '^ContSetOwner .*not .*leader'
	sed -i "s/^hostlist: .*/hostlist: [$follower]/" "$H/conf/slurm.yml"
	slurm cont set-owner job-1 box --user bob@
}

@test "a site's CA can make the certificate, and health warns its holder of the expiry" {
	new_system
	site_certificate slurm '/O=Example/CN=admin/CN=pools:job-'
	slurm pool create --scm-size 32M job-1
	refused pool create --scm-size 32M tank
	slurm -j system health >"$H/health" || true
	jq -e '.response.problems[] | select(.id == "CERT_EXPIRING") | tostring | test("slurm.crt") and test("cert issue")' "$H/health"
	for cn in pools pools: 'pools:job-*' Pools:job-; do
		site_certificate odd "/CN=$cn"
		fails 'role undefined' as odd pool destroy job-1
		rm "$H"/certs/odd.*
	done
}
