#!/usr/bin/env bats
# A key for each person: issuing, the role viewer, names in the history, revocation and rotation.
# shellcheck disable=SC2119
# shellcheck source=lib.bash
. "$BATS_TEST_DIRNAME/lib.bash"
# shellcheck source=generations.bash
. "$BATS_TEST_DIRNAME/generations.bash"
load refusals

teardown() {
	[ -z "${FOLLOWER:-}" ] || kill "$FOLLOWER" 2>/dev/null || true
	if [ -n "${N_HOSTS:-}" ]; then end_hosts; else end_host; fi
}

# issue ROLE NAME [OPTION...]: a certificate in $H/certs, and a configuration that uses it.
issue() {
	daos_server cert issue "$H/certs" --role "$1" --name "$2" --key ec:P-256 "${@:3}" >/dev/null
	sed "s/admin\./$2./" "$H/conf/control.yml" >"$H/conf/$2.yml"
}
as() { "$DMG" -o "$H/conf/$1.yml" "${@:2}"; }
serial() { openssl x509 -noout -serial -in "$H/certs/$1.crt" | cut -d= -f2; }
revoke() { dmg system revoke "$H/certs/$1.crt" "${@:2}"; }
revoked() { dmg_json system revoke --list | jq -r '[.response.revoked[].name] | sort | join(" ")'; }
# accepts HOST NAME and refuses HOST NAME: a request that needs no replica.
accepts() { as "$2" -l "$NET.$1" storage scan >/dev/null; }
refuses() { [[ $(as "$2" -l "$NET.$1" storage scan 2>&1) == *"certificate has been revoked"* ]]; }
# has_backlog HOST N: so many connections wait for the server to accept them.
has_backlog() { [ "$(ss -Hltn "sport = :$PORT" src "$NET.$1" | awk '{print $2}')" -ge "$2" ]; }
holds() { [ "$(dmg_json system events --count all "${@:2}" | jq ".response.events // empty | $1")" = true ]; }
reloads() { grep -c 'certificates reloaded' "$H/log/server.log" || true; }
has_reloaded() { [ "$(reloads)" -gt "$1" ]; }
reload() {
	local before
	before=$(reloads)
	kill -HUP "$SERVER_PID"
	wait_until 20 has_reloaded "$before"
}
# use PATH: the server of this host gets PATH.crt and PATH.key.
use() {
	install -m 0644 "$1.crt" "$H/certs/server.crt"
	install -m 0400 "$1.key" "$H/certs/server.key"
	reload
}

@test "issue makes a key or signs a request, and replaces nothing" {
	new_host
	cd "$H/certs"
	daos_server cert issue . --role admin --name alice --key ec:P-256 --days 36500 >said
	grep -x "Serial: $(serial alice)" said
	[ "$(stat -c %a alice.key alice.crt | xargs)" = "400 644" ]
	openssl verify -x509_strict -purpose sslclient -CAfile daosCA.crt alice.crt
	[ "$(openssl x509 -noout -enddate -in alice.crt)" = "$(openssl x509 -noout -enddate -in daosCA.crt)" ]
	daos_server cert show -j alice.crt | jq -e --arg serial "$(serial alice)" \
		'.response.certificates[0] | .name == "alice" and .serial == $serial and .subject == "/O=DAOS/OU=alice/CN=admin"'

	openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -keyout ../bob.key -out bob.csr \
		-subj /CN=admin -addext basicConstraints=CA:TRUE
	daos_server cert issue -j . --role viewer --name bob --request bob.csr |
		jq -e '.response.certificates[0] | .subject == "/O=DAOS/OU=bob/CN=viewer" and (.is_ca | not)'
	[ ! -e bob.key ]
	[ "$(openssl x509 -noout -pubkey -in bob.crt)" = "$(openssl pkey -pubout -in ../bob.key)" ]

	openssl req -new -newkey rsa:1024 -noenc -keyout ../weak.key -out weak.csr -subj /CN=x
	openssl req -in bob.csr -outform DER | LC_ALL=C sed 's/admin/other/' >altered.csr
	before=$(sha256sum ./*.*)
	fails 'exists already' daos_server cert issue . --role viewer --name alice
	fails 'unknown role' daos_server cert issue . --role client --name carol
	fails 'a name has' daos_server cert issue . --role admin --name ../carol
	fails reserved daos_server cert issue . --role viewer --name admin
	fails weaker daos_server cert issue . --role admin --name carol --request weak.csr
	fails 'signature is wrong' daos_server cert issue . --role admin --name carol --request altered.csr
	fails 'no PKCS#10' daos_server cert issue . --role admin --name carol --request alice.crt
	fails 'does not exist' daos_server cert issue clients --role admin --name carol
	[ "$(sha256sum ./*.*)" = "$before" ]
}

@test "a viewer reads, and the history and the log name whoever changes something" {
	new_system
	issue admin alice
	issue viewer eve
	as alice pool create --scm-size 32M tank
	as alice system set-attr secret:value
	for command in 'system query' 'system events' 'system leader-query' 'system replica list' 'system get-prop' \
		'system revoke --list' 'pool list' 'pool query tank' 'pool get-acl tank' 'pool get-prop tank' 'storage query usage'; do
		# shellcheck disable=SC2086
		as eve $command
	done
	[ "$(as eve -j system health | jq -c '[.response.problems[].id]')" = \
		"$(dmg_json system health | jq -c '[.response.problems[].id]')" ]
	for command in 'pool destroy tank' 'system stop' 'system set-attr a:b' 'system get-attr' "system backup $H/backup" \
		'system revoke 01' 'server set-logmasks'; do
		# shellcheck disable=SC2086
		fails 'viewer does not have permission' as eve $command
		output=$(grep -v '^Pool-destroy command failed: ' <<<"$output" | for_people)
		[[ $output != *'rpc error'* && $output != *mgmt.* && $output != *permission*permission* ]]
	done

	wait_until 20 holds "map([.role, .name, .serial]) == [[\"admin\", \"alice\", \"$(serial alice)\"]]" --id pool_create
	wait_until 20 holds 'map([.role, .name, .result]) == [["viewer", "eve", "failed"]]' --id pool_destroy
	dmg system events --count all | grep "pool_create .*by alice (admin) from 127.0.0.1, certificate $(serial alice)]"
	grep "audit: system_set_attr result=ok caller=127.0.0.1 role=admin name=alice serial=$(serial alice): set=secret" \
		"$H/log/server.log"
}

@test "requests that change nothing are folded, and real changes are not" {
	new_system
	for i in {1..70}; do
		dmg system del-attr "absent$i" >/dev/null
	done
	dmg system set-attr real:change
	dmg system stop
	dmg system start
	wait_until 20 holds 'any(.id == "system_start") and any(.message == "set=real" and .count == 1)'
	wait_until 20 holds 'map(select(.message | startswith("delete"))) | length < 70 and (map(.count) | add == 70)'
}

@test "a revocation reaches every host, and stays through restarts, a restore and an erase" {
	new_hosts_system 3 1
	issue admin alice
	issue viewer eve
	issue admin bob
	dmg system backup "$H/backup"
	for host in 1 2 3; do
		accepts "$host" alice # leaves a session
	done
	on 3 stop_server
	"$DMG" -o "$H/conf/alice.yml" system events --follow --count all >"$H/followed" 2>&1 3>&- &
	FOLLOWER=$!
	wait_until 20 grep -q leader_elected "$H/followed"

	fails 'this command itself' as alice system revoke "$H/certs/alice.crt"
	fails 'this command itself' as alice system revoke "$(serial eve)" "$(serial alice)"
	fails 'neither a file nor a serial' dmg system revoke alice
	fails 'certificate of a CA' revoke daosCA
	[ -z "$(revoked)" ]
	as bob -j system revoke "$H/certs/alice.crt" "$(serial eve)" |
		jq -e --arg down "$NET.3:$PORT" '.response | .changed == 2 and .unreached == [$down]'
	wait_until 60 grep 'still trying: .*has been revoked' "$H/followed"
	for host in 1 2; do
		refuses "$host" alice
		refuses "$host" eve
	done
	dmg system revoke --list | grep "$(serial alice) *alice *key .* bob"
	on 3 start_server
	wait_until 20 refuses 3 alice

	# Host 2 has no replica to ask, and has lost its socket directory. Then it is the only one that knows.
	each_host stop_server
	rm "$H"/?/run/revoked_certificates "$H"/[13]/scm0/control_raft.revoked
	on 2 start_server
	refuses 2 alice
	accepts 2 bob
	daos_server ms restore -o "$H/1/conf/server.yml" -f -p "$H/backup"
	on 1 start_server
	on 3 start_server
	wait_until 30 refuses 1 alice
	wait_until 30 refuses 3 alice
	wait_until 20 holds 'length == 1' --id revocations_merged

	dmg system revoke --undo "$H/certs/eve.crt"
	accepts 2 eve
	await_ranks 3
	dmg system stop
	dmg system erase
	wait_until 30 accepts 1 bob
	refuses 1 alice
}

@test "10,000 revocations are in a backup, and reach a host that was never formatted" {
	new_hosts 2 1
	on 1 start_server --auto-format
	on 2 start_server
	await_ranks 1
	issue admin alice
	# shellcheck disable=SC2046
	dmg system revoke $(seq -f '7%039g' 9999) "$H/certs/alice.crt"
	wait_until 30 refuses 2 alice
	dmg system backup "$H/backup"
	each_host stop_server
	rm "$H"/?/run/revoked_certificates "$H/1/scm0/control_raft.revoked"
	daos_server ms restore -o "$H/1/conf/server.yml" -f -p "$H/backup" | grep 'dmg system revoke --list'
	on 1 start_server
	wait_until 30 refuses 1 alice
	[ "$(dmg_json system revoke --list | jq '.response.revoked | length')" = 10000 ]
}

@test "a server's certificate is revoked only after its replacement, and root gets back in without quorum" {
	new_hosts_system 4
	issue admin alice
	issue server second
	leader=$(leader_host)
	for host in "$leader" $((leader % 3 + 1)) $(((leader + 1) % 3 + 1)); do
		fails "the replica $NET." dmg system revoke "$(serial server)" --force
		on "$host" use "$H/certs/second"
	done
	fails "the server $NET.4:$PORT uses" revoke server
	[[ $output == *'stop and exclude its ranks, and then run dmg system revoke --force'* ]]
	dmg_json system revoke "$H/certs/server.crt" --force | jq -e --arg cut "$NET.4:$PORT" '.response.unreached == [$cut]'
	fails revoked dmg system stop --rank-hosts "$NET.4:$PORT"
	on 4 use "$H/certs/second"

	as alice system revoke "$H/certs/admin.crt"
	fails 'has been revoked' dmg system query
	on 1 stop_server
	on 3 stop_server
	daos_server cert unrevoke -o "$H/2/conf/server.yml" "$(serial admin)"
	fails 'is not revoked' daos_server cert unrevoke -o "$H/2/conf/server.yml" "$H/certs/admin.crt"
	on 2 dmg storage scan
	on 1 start_server
	wait_until 30 on 1 dmg storage scan
	wait_until 30 on 4 dmg storage scan
	[ "$(revoked)" = server ]
}

@test "a host that missed the revocation of its own certificate serves nobody until it has another" {
	new_hosts 2 1
	on 1 start_server --auto-format
	await_ranks 1
	issue admin alice
	issue server second
	on 1 use "$H/certs/second"
	dmg system revoke "$H"/certs/{server,alice}.crt
	on 2 start_server
	on 2 wait_until 30 grep -q 'learns no revocations' "$H/2/log/server.log"
	fails 'learns no revocations' as alice storage format -l "$NET.2"
	fails 'learns no revocations' as alice storage scan -l "$NET.2"
	fails 'no server collected anything' dmg support collect-log -l "$NET.2" --target-folder "$H/support"
	fails 'learns no revocations' dmg system certificates
	# These connections wait in the listening socket, so they are ahead of the next process's poll.
	prlimit --core=0 --pid "${HOSTS[2]}"
	CRASHES_EXPECTED=1
	kill -STOP "${HOSTS[2]}"
	callers=()
	for _ in 1 2 3 4; do
		accepts 2 alice &
		callers+=($!)
	done
	wait_until 30 has_backlog 2 4
	kill -ABRT "${HOSTS[2]}"
	kill -CONT "${HOSTS[2]}"
	for caller in "${callers[@]}"; do
		if wait "$caller"; then false; fi
	done
	wait_until 60 grep 'it recovered and took over' "$H/2/log/server.log"
	[ ! -e "$H/2/scm0/superblock" ]
	on 2 use "$H/certs/second"
	wait_until 30 refuses 2 alice
	dmg storage format -l "$NET.2" --wait
}

@test "replicas that all start with a revoked key say so, and root gets them back" {
	new_hosts_system 3
	issue server second
	revoke second
	each_host stop_server
	for host in 1 2 3; do
		install -m 0400 "$H/certs/second.key" "$H/$host/certs/server.key"
		cp "$H/certs/second.crt" "$H/$host/certs/server.crt"
	done
	each_host start_server
	for host in 1 2 3; do
		wait_until 30 grep -q 'revoked' "$H/$host/log/server.log"
	done
	fails 'that are not revoked' dmg system health
	for host in 1 2 3; do
		daos_server cert unrevoke -o "$H/$host/conf/server.yml" "$H/certs/second.crt" || [ "$host" != 1 ]
	done
	wait_until 60 dmg system certificates
}

@test "old and new agent keys sign credentials side by side, until one is revoked" {
	new_system
	dmg pool create --scm-size 32M tank
	issue agent two
	issue agent three
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/agent.yml"
	fails DER_NO_PERM daos_kv -o "$H/conf/two.yml" cont list tank
	cat "$H/certs/two.crt" >>"$H/certs/clients/agent.crt"
	cp "$H/certs/three.crt" "$H/certs/clients"
	for name in agent two three; do
		daos_kv -o "$H/conf/$name.yml" cont list tank
	done
	fails 'holds 2 certificates' dmg system revoke "$H/certs/clients/agent.crt"
	revoke agent
	fails 'has been revoked' daos_kv -o "$H/conf/agent.yml" cont list tank
	daos_kv -o "$H/conf/two.yml" cont list tank
	dmg system certificates
	dmg system revoke "$H"/certs/{two,three}.crt
	fails 'all agent certificates in client_cert_dir are revoked' dmg system certificates
}

@test "a CA's directory records a revocation while the CA's key is offline" {
	new_system
	cp -rp "$H/certs" "$H/ca"
	rm -r "$H/ca/private"
	daos_server cert create "$H/ca"
	[ ! -e "$H/ca/private" ]
	touch "$H/ca/server.bundle"
	dmg system revoke "$H/ca/agent.crt"
	fails 'ca/agent.crt is revoked' daos_server cert create "$H/ca"
}

# On a quarter of the clock's speed, a busy machine causes no election, while all timers keep their proportions.
start_slowed() {
	mkdir "$H/slow"
	install /dev/stdin "$H/slow/daos_server" <<-SH
		#!/bin/sh
		ASAN_OPTIONS=\$ASAN_OPTIONS:verify_asan_link_order=0 LD_PRELOAD=$1 FAKETIME='+0 x0.25' exec $BIN/daos_server "\$@"
	SH
	BIN=$H/slow start_server --auto-format
}
# trust FILE...
trust() {
	cat "$@" >"$H/certs/daosCA.crt"
	reload
}
# replicates KEY: every link from the leader carries a change, and the history has all events up to it.
replicates() {
	dmg system set-attr "$1:done"
	wait_until 60 converged 3
	wait_until 60 holds "any(.message == \"set=$1\")"
}

@test "the replacement of the CA and of all keys causes no election" {
	faketime=$(faketime_library) || skip "libfaketime is not installed"
	new_hosts 3
	each_host start_slowed "$faketime"
	wait_until 120 converged 3
	replicates old
	before=$(dmg system events --id leader_elected)
	[[ $before == *leader_elected* ]]
	daos_server cert create --key ec:P-256 "$H/new"
	cp "$H/certs/daosCA.crt" "$H/old.crt"
	cat "$H/new/daosCA.crt" >>"$H/certs/daosCA.crt"

	each_host trust "$H/old.crt" "$H/new/daosCA.crt"
	sed -i "s|$H/certs/admin|$H/new/admin|" "$H/conf/control.yml"
	replicates both
	each_host use "$H/new/server"
	replicates keys
	each_host trust "$H/new/daosCA.crt"
	replicates new
	[ "$(dmg system events --id leader_elected)" = "$before" ]
}

@test "a client_cert_dir that others can write is refused by the check, a reload and the start" {
	new_system
	fix="chmod go-w $H/certs/clients"
	chmod g+w "$H/certs/clients"
	fails "$fix" daos_server config check -o "$H/conf/server.yml"
	kill -HUP "$SERVER_PID"
	wait_until 20 grep 'old ones stay in use.*other users can add certificates' "$H/log/server.log"
	stop_server
	fails "$fix" timeout 30 "$BIN/daos_server" start -o "$H/conf/server.yml"
	$fix
	chmod o+w "$H/certs/clients/agent.crt"
	fails "chmod go-w $H/certs/clients/agent.crt" daos_server config check -o "$H/conf/server.yml"
	chmod o-w "$H/certs/clients/agent.crt"
	start_server
	await_ranks 1
}

@test "a reload takes another CA only after both were loaded" {
	new_system
	daos_server cert create --key ec:P-256 "$H/new"
	cp -a "$H/certs" "$H/old"
	sed -i "s|$H/certs|$H/old|" "$H/conf/control.yml"
	sed "s|$H/old|$H/new|" "$H/conf/control.yml" >"$H/conf/new.yml"
	cp -p --remove-destination "$H"/new/{daosCA.crt,server.crt,server.key} "$H/certs"
	kill -HUP "$SERVER_PID"
	wait_until 20 grep -E 'certificates reloaded|old ones stay' "$H/log/server.log"
	fails 'another CA in place of the loaded one' dmg system certificates

	trust "$H"/{old,new}/daosCA.crt
	trust "$H/new/daosCA.crt"
	as new system query
}

@test "a replica that keeps a replaced CA gets no change after the others have reloaded" {
	new_hosts_system 3
	leader=$(leader_host)
	left=$((leader % 3 + 1))
	daos_server cert create --key ec:P-256 "$H/new"
	for host in "$leader" $((left % 3 + 1)); do
		cat "$H/new/daosCA.crt" >>"$H/$host/certs/daosCA.crt"
		on "$host" use "$H/new/server"
		on "$host" trust "$H/new/daosCA.crt"
	done
	sed "s|$H/certs|$H/new|; s|^hostlist.*|hostlist: [$NET.$leader, $NET.$((left % 3 + 1))]|" "$H/conf/control.yml" >"$H/conf/new.yml"
	as new system set-attr after:the-new-secret
	on "$left" stop_server
	grep -rqa the-new-secret "$H/$leader/scm0/control_raft"
	run grep -rqa the-new-secret "$H/$left/scm0/control_raft"
	[ "$status" = 1 ]
}

@test "revoke says what it revoked, and health shows revoked agents and a missed reload" {
	new_hosts_system 2 1
	reports() { [ "$(dmg_json system health --refresh | jq -r '[.response.problems[].id | select(startswith("CERT"))] | join(" ")')" = "$1" ]; }
	daos_server cert create --key ec:P-256 "$H/new"
	fails 'not issued by a CA in ca_cert' dmg system revoke "$H/new/admin.crt"
	dmg system revoke "$H/new/admin.crt" --force
	dmg system revoke 0123 | grep 'cannot be checked'
	issue viewer eve
	revoke eve | grep -x "  eve, serial $(serial eve)"
	fails 'your certificate is revoked' as eve system health
	[[ $output != *systemctl* ]]

	revoke agent
	wait_until 20 reports CERT_REVOKED
	issue agent two
	for host in 1 2; do
		cp "$H/certs/two.crt" "$H/$host/certs/clients"
		cat "$H/new/daosCA.crt" >>"$H/$host/certs/daosCA.crt"
	done
	on 1 reload
	wait_until 20 reports 'CERT_CA_MIXED CERT_CA_MIXED'
	cat "$H/new/daosCA.crt" >>"$H/2/certs/daosCA.crt" # a repetition does not count
	on 2 reload
	wait_until 20 reports ''
}

@test "a revocation reaches a removed host, also when the system has a new identity" {
	new_hosts_system 2 1
	issue admin bob
	issue admin carol
	dmg system remove "$NET.2:$PORT"
	accepts 2 bob
	revoke bob
	wait_until 20 refuses 2 bob

	on 1 dmg system stop
	on 1 dmg system erase
	wait_until 30 on 1 dmg storage format --wait
	on 1 dmg system revoke "$H/certs/carol.crt"
	wait_until 20 refuses 2 carol
}

@test "root revokes without a quorum, and other hosts follow" {
	new_hosts_system 4
	issue admin bob
	on 1 stop_server
	on 3 stop_server
	"$DMG" -o "$H/conf/control.yml" system revoke --undo 01 >"$H/gave-up" 2>&1 3>&- &
	FOLLOWER=$!
	fails 'uses the certificate' daos_server cert revoke -o "$H/2/conf/server.yml" "$H/certs/server.crt"
	daos_server cert revoke -o "$H/2/conf/server.yml" "$H/certs/bob.crt"
	refuses 2 bob
	wait_until 20 refuses 4 bob
	fails 'may be stale' dmg system certificates -l "$NET.2,$NET.4"
	grep -x '  Revoked certificates: 1' <<<"$output"
	wait_until 60 grep -x '    daos_server cert unrevoke CERT' "$H/gave-up"
	[ "$(for_people <"$H/gave-up" | grep -c 'has no quorum')" = 1 ]
	[[ $(for_people <"$H/gave-up") != *'ms recover'* ]]
	on 1 start_server
	wait_until 30 refuses 1 bob
	wait_until 30 holds 'length == 1' --id revocation_made_locally
	wait_until 30 dmg system certificates -l "$NET.[1-2]"
}

@test "a revoked key of the servers is neither loaded again, nor renewed, nor packaged" {
	new_system
	cp -a "$H/certs" "$H/ca"
	daos_server bundle create "$H/ca" --servers 127.0.0.1 --port "$PORT" --template "$H/conf/server.yml"
	issue server second
	use "$H/certs/second"
	dmg system revoke "$H/ca/server.crt"
	fails 'ca/server.crt is revoked' daos_server cert renew "$H/ca"
	daos_server cert issue "$H/ca" --role viewer --name eve --key ec:P-256
	dmg system revoke "$H/ca/eve.crt"
	fails 'ca/eve.crt is revoked' daos_server cert renew "$H/ca" --name eve
	fails 'ca/server.crt is revoked' daos_server bundle create "$H/ca" --force
	daos_server cert show "$H/ca" | grep 'server.crt .* revoked'
	cp -a "$H/conf/server.yml" "$H/daos_server.yml"
	fails 'server.crt is revoked' daos_server bundle install --dir "$H" --owner "$(id -un)" --force --keep-config "$H/ca/server.bundle"

	cp -p --remove-destination "$H"/ca/server.{crt,key} "$H/certs"
	fails 'it is revoked' daos_server config check -o "$H/conf/server.yml"
	fails 'it is revoked' daos_server cert show -o "$H/conf/server.yml"
	fails 'it is revoked' daos_server reexec -o "$H/conf/server.yml"
	kill -HUP "$SERVER_PID"
	wait_until 20 grep 'old ones stay in use.*it is revoked' "$H/log/server.log"
	fails 'Problem: certificates were not reloaded' dmg system certificates
	[[ $output == *"$(serial second)"* ]]
	prlimit --core=0 --pid "$SERVER_PID"
	CRASHES_EXPECTED=1
	kill -ABRT "$SERVER_PID"
	wait_until 60 grep 'it recovered and took over' "$H/log/server.log"
	fails 'Problem: certificates were not reloaded' dmg system certificates
	[[ $output == *"$(serial second)"* ]]

	mv "$H/ca/server.crt" "$H/ca/old.crt"
	fails 'is revoked' daos_server bundle create "$H/ca" --force # the key is still there
	dmg system revoke --undo "$H/ca/old.crt"
	daos_server bundle create "$H/ca" --force
}

@test "system certificates shows what each server trusts, and fails for a CA or signer too many" {
	new_hosts_system 2 1
	issue viewer eve
	as eve -j system certificates --ca "$H/certs/daosCA.crt" | jq -e --arg serial "$(serial server)" \
		--argjson ca "$(daos_server cert show -j "$H/certs/daosCA.crt")" '.response.servers | length == 1 and (.[0] |
		.has_all_revocations and (.certificates | map(.use) == ["ca", "server", "signer", "signer"]
		and .[1].serial == $serial and all(.ca_key_id == $ca.response.certificates[0].key_id)))'

	daos_server cert create --key ec:P-256 "$H/new"
	fails 'is not loaded' dmg system certificates --ca "$H/new/daosCA.crt"
	fails 'holds no certificate' dmg system certificates --ca "$H/certs/admin.key"
	fails 'the text is UTF-16' dmg system certificates --ca <(iconv -t UTF-16 "$H/certs/daosCA.crt")
	cp "$H/new/agent.crt" "$H/2/certs/clients/stray.crt"
	fails 'stray.crt in client_cert_dir can sign' on 1 dmg system certificates # host 2 is found as a member
	dmg system certificates -l "$NET.1"
	cat "$H/new/daosCA.crt" >>"$H/2/certs/daosCA.crt"
	on 2 reload
	dmg system certificates
	fails 'is trusted, but is not in' dmg system certificates --ca "$H/certs/daosCA.crt"

	# Host 2 cannot reach the replica, and is no member any more.
	dmg system remove "$NET.2:$PORT"
	on 2 stop_server
	on 2 config_set "s/^mgmt_svc_replicas.*/mgmt_svc_replicas: ['$NET.9:$PORT']/"
	revoke eve
	fails '1 host had errors' dmg system certificates
	on 2 start_server
	fails "differ from a replica's" dmg system certificates
}

@test "the history has a reformat as a success, and one event for each copy of data" {
	new_hosts_system 2 1
	dmg storage format --force -l "$NET.2"
	wait_until 20 holds 'map(select(.message | test("^reformat: destroyed rank")).result) == ["ok"]' --id storage_format
	dmg system backup "$H/backup"
	dmg support collect-log -l "$NET.1" --target-folder "$H/support" || true # this machine may lack its tools
	dmg system set-attr 'a key:value'
	wait_until 20 holds 'any(.message == "set=\"a key\"")'
	holds 'map([.name, .result]) == [["admin", "ok"]]' --id system_backup
	holds "map(select(.result == \"ok\").message) | length > 0 and length < 4 and all(. == \"folder=$H/support\")" --id support_collect_log
}

@test "a stored entry with the largest time does not block a revocation" {
	new_host
	printf 'version: 1\n9007199254740992\tundone\t01\t\t\t\n' >"$H/run/revoked_certificates"
	start_server --auto-format
	await_ranks 1
	dmg system revoke 01
	dmg system revoke --list | grep '^01 '
}

@test "a server says when it starts without TLS" {
	new_host
	start_server --insecure
	grep 'TLS is off' "$H/log/server.log"
}
