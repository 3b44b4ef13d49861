#!/usr/bin/env bats
# The phrases that the functional tests of DAOS 2.8 and public scripts look for in our output. They are interface.
# They were collected by reading those tests. Phrases that only upstream's engine or `daos` print are left out.
load lib
load pools

teardown() { end_host; }

contains() { [[ $output == *"$1"* ]] || { echo "no '$1' in: $output"; return 1; }; }
# fails_with PHRASE ARGUMENT...: dmg exits 1, with the phrase on standard error and in the JSON error.
fails_with() {
	local status=0
	output=$(dmg "${@:2}" 2>&1 >/dev/null) || status=$?
	contains "$1"
	[ "$status" = 1 ]
	output=$(dmg_json "${@:2}" 2>/dev/null | jq -r .error)
	contains "$1"
}
logs() { wait_until 20 grep -qE "$1" "$H/log/server.out"; }

@test "errors in configuration files" {
	new_host
	cp "$H/conf/control.yml" "$H/conf/good.yml"
	echo 'bogus: 1' >>"$H/conf/control.yml"
	run dmg system query
	contains 'unmarshal errors'
	contains 'field bogus not found'
	sed 's/^port:.*/port: abc/' "$H/conf/good.yml" >"$H/conf/control.yml"
	run dmg system query
	contains 'unmarshal errors'
	config_line 'bogus: 1'
	run_server
	contains 'unmarshal errors'
	contains 'field bogus not found'
}

@test "the log of a server, and commands about ranks" {
	new_host
	config_line "telemetry_port: $(free_port)"
	start_server
	logs 'SCM format required[^;]'
	dmg storage format
	logs 'Starting I/O Engine instance'
	logs 'DAOS I/O Engine.*process [0-9]+ started on rank 0'
	logs 'Listening on'
	await_ranks 1
	[[ $(dmg system stop --ranks=0) =~ 0\ +stop\ +OK ]]
	logs 'rank 0.*killed'
	run dmg_json storage query list-devices
	contains 'DAOS I/O Engine instance not started or not responding on dRPC'
	[[ $(dmg system start) =~ 0\ +start\ +OK ]]
}

@test "the log of a server whose storage has no superblock" {
	new_scripted_system
	stop_server
	rm "$H/scm0/superblock"
	start_server
	logs 'Metadata format required'
}

@test "the log of an agent" {
	new_host
	echo "{runtime_dir: $H/run, access_points: ['127.0.0.1:$PORT'], transport_config: {allow_insecure: true}}" >"$H/conf/agent.yml"
	daos_agent start -o "$H/conf/agent.yml" >"$H/log/agent.out" 2>&1 3>&- &
	export EXTRA_PIDS=$!
	wait_until 20 grep -q 'listening on ' "$H/log/agent.out"
}

# config generate needs hardware; tests/unit/config/generate_test.c has the same phrases for it.
@test "errors about replicas" {
	new_host
	for row in 'non-odd=127.0.0.1,127.0.0.2' 'invalid MS replica port=127.0.0.1:abcd' \
		'duplicate MS replica addresses=127.0.0.1,127.0.0.1,127.0.0.1'; do
		config_set "s/^mgmt_svc_replicas:.*/mgmt_svc_replicas: [${row#*=}]/"
		run daos_server config check -o "$H/conf/server.yml"
		contains "${row%=*}"
	done
}

@test "errors about pools" {
	new_scripted_system
	create "$U1" tank
	fails_with 'already exists' pool create --scm-size=32MB tank
	fails_with 'invalid label' pool create --scm-size=32MB "$U2"
	fails_with 'invalid label' pool create --scm-size=32MB "$(printf 'x%.0s' {1..128})"
	fails_with 'invalid redun fac value 9' pool set-prop tank rd_fac:9
	answer PoolCreate '{"status": -1003}'
	fails_with 'Invalid parameters' pool create --scm-size=32MB pool_label_not_set
	answer PoolCreate '{"status": -1007}'
	fails_with 'DER_NOSPACE(-1007)' pool create --scm-size=32MB pond
	answer PoolQuery "{\"_wait\": \"$H/never\"}"
	run mgmt PoolQuery '{"id": "tank"}' 1
	contains 'control.PoolQueryReq request timed out'
	dmg system stop
	fails_with 'unable to find any available service ranks' pool query tank
}

@test "the log of a pool that is too small" {
	new_host
	echo "  - {class: file, bdev_list: [$H/device], bdev_size: 1}" >>"$H/conf/server.yml"
	config_set '/disable_hugepages/d' # the embedded engine uses none
	start_server --auto-format
	await_ranks 1
	run dmg pool create --scm-size=32MB --nvme-size=1MB tank
	logs 'requested NVMe capacity too small'
}

@test "the checker's actions and errors" {
	new_scripted_system
	create "$U1" tank
	dmg system stop
	dmg check enable
	wait_until 20 rank_is 0 checkerstarted
	seq=0
	while read -r class action phrase; do
		"$LIB/srv_upcall" "$H/run/daos_server.sock" 309 "{\"report\": {\"seq\": $((++seq)), \"class\": \"CIC_$class\",
			\"action\": \"CIA_INTERACT\", \"pool_uuid\": \"$U1\", \"act_choices\": [\"CIA_$action\"]}}"
		output=$(dmg_json check query | jq -r ".response.reports[] | select(.seq == $seq) | .act_msgs[0]")
		contains "$phrase"
		[ "$action" != READD ] || [ "$output" = "$phrase" ]
	done <<-END
		POOL_NONEXIST_ON_MS READD Re-add the pool
		CONT_NONEXIST_ON_PS DISCARD Discard the container
		POOL_BAD_LABEL TRUST_PS Update the MS label
		POOL_BAD_LABEL TRUST_MS Reset the pool property using the MS label
		CONT_BAD_LABEL TRUST_TARGET Update the CS label
	END
	fails_with 'finding 0x9 not found' check repair 9 0
	fails_with 'invalid action 100' check repair 1 100
	dmg check repair 1 0
	fails_with 'already resolved' check repair 1 0
	fails_with 'invalid inconsistency action "CIA_X"' check set-policy POOL_NONEXIST_ON_MS:CIA_X
	fails_with 'unable to find pool service' check start invalid_label
}
