#!/usr/bin/env bats
# Users and groups whose names have a domain, from a real SSSD. Upstream's agent sends the names that
# releases up to 0.8.0 sent, so it stands for the time before an upgrade.
bats_require_minimum_version 1.5.0
# shellcheck source=hosts.bash
. "$BATS_TEST_DIRNAME/hosts.bash"

ANA=7001 ROBIN=7002 KIM=7003 LEE=7004

setup() { command -v sssd >/dev/null || skip "needs sssd-proxy and libnss-sss"; }
teardown() {
	[ -z "${SSSD_PID:-}" ] || { kill "$SSSD_PID" && wait "$SSSD_PID"; } || true
	umount --quiet --lazy /etc/{passwd,group,nsswitch.conf} /var/lib/sss || true
	end_site
}

as() { HOME=$H/public D_LOG_FILE=$H/public/$1.log timeout 120 setpriv --reuid "$1" --regid "$1" --clear-groups "${@:2}"; }
daos_as() { as "$1" "$UPSTREAM_BIN/daos" "${@:2}"; }
kv_as() { as "$1" "$H/public/daos_kv" -a "$H" "${@:2}"; }
# fails_with TEXT COMMAND...
fails_with() {
	run "${@:2}"
	echo "$output"
	[[ $status != 0 && $output == *"$1"* ]]
}

# ana is a local user. Only SSSD sees the files with the others, and serves them as NAME@lab.example.
start_sssd() {
	chmod 0755 "$H"
	mkdir -m 1777 "$H/public"
	mkdir "$H/sssd"
	printf '%s\n' root:x:0:0::/:/bin/sh ana:x:$ANA:$ANA::/:/bin/sh >"$H/passwd"
	printf '%s\n' root:x:0: ana:x:$ANA: >"$H/group"
	printf '%s\n' root:x:0:0::/:/bin/sh robin:x:$ROBIN:$ROBIN::/:/bin/sh kim:x:$KIM:$KIM::/:/bin/sh lee:x:$LEE:$LEE::/:/bin/sh >"$H/sssd/passwd"
	printf '%s\n' root:x:0: robin:x:$ROBIN: kim:x:$KIM: lee:x:$LEE: physics:x:7100:kim >"$H/sssd/group"
	printf '%s\n' 'passwd: files sss' 'group: files sss' 'hosts: files' >"$H/nsswitch.conf"
	install -m 0600 /dev/stdin "$H/sssd/sssd.conf" <<-END
		[sssd]
		services = nss
		domains = lab.example
		[domain/lab.example]
		id_provider = proxy
		proxy_lib_name = files
		auth_provider = none
		use_fully_qualified_names = true
	END
	for file in passwd group nsswitch.conf; do mount --bind "$H/$file" "/etc/$file"; done
	mount -t tmpfs -o mode=0755 none /var/lib/sss
	mkdir -p /var/lib/sss/{db,mc,pubconf,pipes/private}
	# shellcheck disable=SC2016
	unshare --mount sh -c 'mount --bind "$0/passwd" /etc/passwd && mount --bind "$0/group" /etc/group &&
		mount -t tmpfs none /run && exec sssd --interactive --logger=stderr --config "$0/sssd.conf"' \
		"$H/sssd" >"$H/sssd.log" 2>&1 3>&- &
	SSSD_PID=$!
	wait_until 30 getent passwd $ROBIN || { cat "$H/sssd.log" && false; }
	[ "$(id -Gn kim@lab.example)" = "kim@lab.example physics@lab.example" ]
}

upgrade_agent() {
	stop_agent
	AGENT=$BIN/daos_agent start_agent
}

# robin is also an administrator, with a copy of the key.
dmg_as_robin() {
	install -d -o $ROBIN "$H/robin"
	install -o $ROBIN -m 0400 "$H/certs"/{daosCA.crt,admin.crt,admin.key} "$H/robin"
	install "$BIN/dmg" "$H/robin"
	sed "s|$H/certs/|$H/robin/|g" "$H/conf/control.yml" >"$H/robin/control.yml"
	as $ROBIN "$H/robin/dmg" -o "$H/robin/control.yml" "$@"
}

@test "upstream's engine matches the entries of users and groups with a domain" {
	new_site 1 upstream
	start_site ours
	start_sssd
	dmg_as_robin pool create --meta-size 512M --data-size 2560MiB tank
	dmg pool get-acl tank | grep -x '# Owner: robin@lab.example'
	dmg pool update-acl tank --entry A:G:physics@lab.example:r
	dmg pool update-acl tank --entry A::ana@:rw

	start_agent
	fails_with DER_NO_PERM daos_as $ROBIN pool query tank
	fails_with DER_NO_PERM daos_as $KIM pool query tank
	dmg pool update-acl tank --entry A::EVERYONE@:rw
	# libdaos names the owner robin@lab.example@, and the engine opens such a container for nobody.
	daos_as $ROBIN container create tank early || true
	daos_as $ROBIN container list tank | grep early
	fails_with DER_INVAL daos_as $ROBIN container query tank early
	dmg pool delete-acl tank --principal EVERYONE@

	upgrade_agent
	daos_as $ROBIN pool query tank
	daos_as $KIM pool query tank
	fails_with DER_NO_PERM daos_as $LEE pool query tank
	dmg pool update-acl tank --entry A::EVERYONE@:rw
	dmg pool update-acl tank --entry A::lee@lab.example:r
	daos_as $LEE pool query tank
	fails_with DER_NO_PERM daos_as $LEE container create tank refused

	# The agent has no part in that name. These are the two ways of docs/pools.md.
	fails_with DER_INVAL daos_as $ROBIN container query tank early
	dmg container set-owner tank early --user robin@lab.example --group robin@lab.example
	daos_as $ROBIN container query tank early
	fails_with DER_INVAL daos_as $ROBIN container create --type POSIX tank own
	daos_as $ANA container create --type POSIX tank box
	daos_as $ANA container set-owner tank box --no-check --user robin@lab.example --uid $ROBIN --group physics@lab.example --gid 7100
	head -c 3000000 /dev/urandom >"$H/public/value"
	daos_as $ROBIN filesystem copy --src "$H/public/value" --dst daos://tank/box
	daos_as $KIM filesystem copy --src daos://tank/box/value --dst "$H/public/read"
	cmp "$H/public/value" "$H/public/read"
	daos_as $ROBIN container get-acl tank box | grep -x '# Owner: robin@lab.example'
	fails_with DER_NO_PERM daos_as $LEE container query tank box
}

@test "the owner of a container of the embedded engine keeps it when the agent is upgraded" {
	new_site 1 embedded
	start_site ours
	start_sssd
	install "$BIN/daos_kv" "$H/public"
	META_SIZE=64M create_pool tank
	dmg pool update-acl tank --entry A::EVERYONE@:rc
	start_agent
	kv_as $ROBIN cont create tank box
	kv_as $ROBIN put -v hello tank box key
	dmg container set-owner tank box --group ana # only the owner's entry is left for robin

	upgrade_agent
	[ "$(kv_as $ROBIN get tank box key)" = hello ]
	kv_as $ROBIN put -v again tank box key
	fails_with DER_NO_PERM kv_as $KIM get tank box key
	fails_with DER_NO_PERM kv_as $KIM cont destroy tank box
	kv_as $ROBIN cont destroy tank box
}
