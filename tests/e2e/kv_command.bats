#!/usr/bin/env bats
# daos_kv: its own credentials, and what it answers without a system.
load lib

teardown() {
	if [ -n "${HAS_RULES:-}" ]; then
		while ip rule delete pref 10 2>/dev/null; do :; done
		ip rule add pref 0 lookup local
		ip rule delete pref 100
	fi
	end_host
}

# The capability lets that user read the test's files.
as_nobody() { setpriv --reuid nobody --inh-caps +dac_override --ambient-caps +dac_override "$@"; }

@test "an EC agent key signs, and a user in 300 groups keeps them" {
	new_system
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	dmg pool create --scm-size=64MB tank
	daos_kv -o "$H/conf/kv.yml" cont create tank box
	setpriv --groups 70001 true || skip "setting groups needs root"
	echo 'A:G:70300@:rw' >"$H/acl"
	dmg pool overwrite-acl tank -a "$H/acl"
	run daos_kv -o "$H/conf/kv.yml" cont list tank
	[[ $output == *DER_NO_PERM* ]]
	setpriv --groups "$(seq -s, 70001 70300)" daos_kv -o "$H/conf/kv.yml" cont list tank
}

@test "a file over the size limit is refused" {
	truncate -s 3G "$BATS_TEST_TMPDIR/big"
	run daos_kv -a "$BATS_TEST_TMPDIR" put tank box key "$BATS_TEST_TMPDIR/big"
	[ "$status" = 1 ]
	[[ $output == *"big: larger than 1 GiB, the limit of a value"* ]]
}

@test "a value in the place of the file is answered with -v" {
	run daos_kv -a "$BATS_TEST_TMPDIR" put tank box key hello
	[[ $status = 1 && $output == *"hello: No such file"*"-v TEXT"* ]]
}

@test "an error in the configuration names file and line" {
	printf 'name: a\nprot: 1\n' >"$BATS_TEST_TMPDIR/kv.yml"
	run daos_kv -o "$BATS_TEST_TMPDIR/kv.yml" cont list tank
	[[ $output == *kv.yml*"line 2"* ]]
}

@test "version" {
	[ "$(daos_kv version)" = "daos_kv version $(daos_kv -j version | jq -r .response.version)" ]
}

@test "--version and the manual page of each program name this project's release" {
	for program in daos_kv dmg daos_server daos_agent; do
		release=$("$BIN/$program" version --build | cut -d' ' -f1,2)
		[ "$("$BIN/$program" --version 2>&1 >/dev/null)" = "$release" ]
		[ "$("$BIN/$program" --version 2>/dev/null)" = "$("$BIN/$program" version 2>&1)" ]
		[[ $("$BIN/$program" manpage | grep '^\.TH') == *"$release"* ]]
	done
}

@test "a value and JSON do not share standard output" {
	for file in '' - /dev/stdout; do
		daos_kv -a "$BATS_TEST_TMPDIR" -j get tank box key ${file:+"$file"} | jq -e '.error | contains("name a file")'
	done
}

@test "a client without a route to rank 0 uses a pool on rank 1" {
	[ "$(ls /sys/class/net)" = lo ] || skip "no network of our own to add a rule to"
	as_nobody true || skip "changing the user needs root"
	new_host 2
	ip address replace 127.0.9.1/32 dev lo label lo:1
	ip address replace 127.0.9.2/32 dev lo label lo:2
	config_set '0,/fabric_iface: lo$/s//&:1/; s/fabric_iface: lo$/&:2/'
	start_server --auto-format
	await_ranks 2
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	dmg pool create --scm-size=64MB --ranks 1 --user nobody@ tank
	uri=$(dmg_json system query --ranks 0 | jq -r '.response.members[0].fabric_uri')
	uri=${uri#*//}
	# The rules apply to the client's user only, so the ranks still reach each other.
	client() { as_nobody "$BIN/daos_kv" -o "$H/conf/kv.yml" "$@"; }
	ip rule add pref 100 lookup local
	HAS_RULES=1
	ip rule delete pref 0
	ip rule add pref 10 to "${uri%:*}" uidrange "$(id -u nobody)-$(id -u nobody)" unreachable
	client cont create tank box
	client put tank box key --value hello
	[ "$(client get tank box key)" = hello ]

	ip rule add pref 10 to 127.0.9.0/24 uidrange "$(id -u nobody)-$(id -u nobody)" unreachable
	run client get tank box key
	[[ $status == 1 && $output == *'no rank can be reached'* ]]
}
