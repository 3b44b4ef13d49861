#!/usr/bin/env bats
# daos_kv: its own credentials, and what it answers without a system.
load lib

teardown() { end_host; }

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

@test "an error in the configuration names file and line" {
	printf 'name: a\nprot: 1\n' >"$BATS_TEST_TMPDIR/kv.yml"
	run daos_kv -o "$BATS_TEST_TMPDIR/kv.yml" cont list tank
	[[ $output == *kv.yml*"line 2"* ]]
}

@test "version" {
	[ "$(daos_kv version)" = "daos_kv version $(daos_kv -j version | jq -r .response.version)" ]
}

@test "a value and JSON do not share standard output" {
	for file in '' - /dev/stdout; do
		daos_kv -a "$BATS_TEST_TMPDIR" -j get tank box key ${file:+"$file"} | jq -e '.error | contains("name a file")'
	done
}
