#!/usr/bin/env bats
# What stands between this server and a start of upstream's: the export, and the check of daos_switch.
# shellcheck disable=SC2119,SC2120 # arguments are optional
bats_require_minimum_version 1.5.0
load lib

DB=scm0/control_raft

teardown() { if [ -n "${N_HOSTS:-}" ]; then end_hosts; else end_host; fi; }

ms() { STATE_DIRECTORY=$H/run "$BIN/daos_server" ms "$@" -o "$H/conf/server.yml"; }
# refuses TEXT COMMAND...
refuses() {
	run -1 "${@:2}"
	echo "$output"
	# shellcheck disable=SC2053 # it is a pattern
	[[ $output == *$1* ]]
}
# put DIR: it becomes the database.
put() {
	rm -rf "${H:?}/$DB"
	cp -a "$1" "$H/$DB"
}
# change VALUE: under this server.
change() {
	start_server
	wait_until 30 dmg system set-attr "v:$1"
	stop_server
}

@test "only a current export passes: not an unconverted, missing or outdated database" {
	new_host
	"$TOP/tests/lib/upstream_db.py" "$H/$DB" --term 5000 --members 0 --commands <(echo '[[8, {"v": "upstream"}]]')
	printf '%s\n' 'version: 1' 'uuid: 22222222-0000-4000-8000-000000000001' 'system: daos_server' 'rank: 0' \
		'uri: ""' 'validrank: true' 'hostfaultdomain: /host' >"$H/scm0/superblock"
	ms check-export
	change ours
	refuses 'is not converted*daos_server ms export' ms check-export
	mv "$H/$DB/daos_system.db" "$H/stop_file"
	refuses 'is not converted' ms check-export
	mv "$H/stop_file" "$H/$DB/daos_system.db"
	ms export --path "$H/trial"
	change later

	mv "$H/$DB" "$H/$DB.mine"
	refuses "holds no database*cp -a*$H/$DB.mine" ms check-export
	put "$H/$DB.upstream"
	refuses "is outdated*cp -a*$H/$DB.mine" ms check-export
	put "$H/trial"
	refuses 'is outdated' ms check-export
	put "$H/$DB.mine"
	ms export
	ms check-export

	# After a second takeover, the first export is outdated, also without a copy to compare it with.
	change again
	ms export --path "$H/second"
	put "$H/$DB.upstream.2"
	refuses 'is outdated*restore a backup' ms check-export
	put "$H/second"
	ms check-export
}

@test "a system that upstream's server has formatted after the way back is not outdated" {
	new_system
	stop_server
	ms export
	rm -r "${H:?}/$DB"
	"$TOP/tests/lib/upstream_db.py" "$H/$DB" --members 1
	refuses 'is outdated' ms check-export
	rm "$H/scm0/superblock"
	printf '%s\n' 'version: 1' 'uuid: 00000000-0000-4000-8000-000000000001' 'system: daos_server' 'rank: 1' \
		'uri: ""' 'validrank: true' 'hostfaultdomain: /host' >"$H/scm0/superblock"
	ms check-export
	rm -r "${H:?}/$DB.exported"
	refuses 'is outdated*a new system*--force*Otherwise' ms check-export
}

@test "a replica that was down passes with another's export, and a host that is no replica without one" {
	new_hosts_system 4
	kill_host 1
	wait_until 30 on 2 dmg system set-attr v:later
	refuses 'stop daos_server' on 2 ms check-export
	each_host stop_server KILL
	on 2 ms export
	on 4 ms check-export
	refuses 'is not converted' on 1 ms check-export
	rm -r "${H:?}/1/$DB"
	refuses 'holds no database' on 1 ms check-export
	on 1 put "$H/2/$DB"
	on 1 ms check-export
}

@test "a host passes that never ran, was never formatted, or was erased" {
	new_host
	ms check-export
	cp "$H/conf/server.yml" "$H/good.yml"
	config_line 'unknown_key: 1'
	ms check-export
	cp "$H/good.yml" "$H/conf/server.yml"
	start_server
	wait_until 20 await_format
	stop_server
	ms check-export

	start_server --auto-format
	await_ranks 1
	stop_server
	config_line 'unknown_key: 1'
	refuses unknown_key ms check-export
	cp "$H/good.yml" "$H/conf/server.yml"
	start_server
	wait_until 30 dmg system stop
	dmg system erase
	wait_until 20 await_format
	stop_server
	ms check-export
}

@test "a host does not pass on a configuration that was not read, also without a state directory" {
	new_system
	stop_server
	check() { STATE_DIRECTORY=$H/none "$BIN/daos_server" ms check-export "$@"; }
	refuses typo.yml check -o "$H/typo.yml"
	[ -e /etc/daos/daos_server.yml ] || refuses --config check
	echo 'engines: [' >"$H/broken.yml"
	refuses broken.yml check -o "$H/broken.yml"
	config_line 'unknown_key: 1'
	refuses unknown_key check -o "$H/conf/server.yml"
}

@test "an export is refused while the CA of a revoked certificate is trusted and valid" {
	new_system
	"$BIN/daos_server" cert issue "$H/certs" --role admin --name bob --key ec:P-256
	dmg system revoke "$H/certs/bob.crt"
	stop_server
	refuses '1 revoked certificate again (bob)*Replace the CA*--force' ms export
	refuses revoked ms export --path "$H/refused"
	[[ ! -e $H/refused && ! -e $H/$DB.exported ]]
	ms export --force --path "$H/forced"

	cp "$H/certs/daosCA.crt" "$H/old.crt"
	"$BIN/daos_server" cert create "$H/new" --key ec:P-256
	cat "$H/new/daosCA.crt" "$H/old.crt" >"$H/certs/daosCA.crt"
	refuses revoked ms export
	cat "$H/new/daosCA.crt" >"$H/certs/daosCA.crt"
	ms export --path "$H/replaced"
	redate() {
		local days
		mapfile -t days < <(validity "$1")
		openssl x509 -in "$H/old.crt" -signkey "$H/certs/private/daosCA.key" "${days[@]}" -out "$H/certs/daosCA.crt"
	}
	redate 30
	refuses revoked ms export
	redate -1
	ms export --path "$H/expired"

	cat "$H/old.crt" >"$H/certs/daosCA.crt"
	start_server
	wait_until 30 dmg system revoke --undo "$H/certs/bob.crt"
	stop_server
	ms export
}

@test "a revocation keeps its CA through an export and a takeover" {
	new_system
	"$BIN/daos_server" cert issue "$H/certs" --role admin --name bob --key ec:P-256
	dmg system revoke "$H/certs/bob.crt"
	stop_server
	cp "$H/certs/daosCA.crt" "$H/old.crt"
	"$BIN/daos_server" cert create "$H/new" --key ec:P-256
	cp -f "$H"/new/{daosCA.crt,{server,admin,agent}.{crt,key}} "$H/certs"
	cp "$H/new/agent.crt" "$H/certs/clients"
	ms export
	start_server
	wait_until 30 dmg system set-attr v:again
	stop_server
	ms export --path "$H/second"

	cat "$H/old.crt" >>"$H/certs/daosCA.crt"
	refuses '(bob)' ms export
	cat "$H/new/daosCA.crt" >"$H/certs/daosCA.crt"
	"$BIN/daos_server" cert issue "$H/new" --role admin --name eve --key ec:P-256
	start_server
	wait_until 30 dmg system revoke "$H/new/eve.crt"
	stop_server
	refuses '1 revoked certificate again (eve)' ms export
}

@test "the stored record of a revocation's CA counts, and without one every CA does" {
	local key
	new_system
	stop_server
	"$BIN/daos_server" cert create "$H/new" --key ec:P-256
	cat "$H/new/daosCA.crt" >"$H/certs/daosCA.crt"
	key=$(openssl x509 -in "$H/certs/daosCA.crt" -noout -pubkey | openssl pkey -pubin -outform der | tail -c 65 | sha256sum | cut -c 1-32)
	"$LIB/set_attribute" "$H/$DB" "127.0.0.1:$PORT" mgmt.revoked.serial.0A "$(printf '1790000000000\trevoked\t0A\t\tbob\tadmin')"
	refuses revoked ms export
	"$LIB/set_attribute" "$H/$DB" "127.0.0.1:$PORT" mgmt.revoked_ca.00000000000000000000000000000000 1
	ms export --path "$H/other"
	"$LIB/set_attribute" "$H/$DB" "127.0.0.1:$PORT" "mgmt.revoked_ca.${key^^}" 1
	refuses revoked ms export
}
