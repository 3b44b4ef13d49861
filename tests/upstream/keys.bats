#!/usr/bin/env bats
# The certificates of `daos_server cert issue` with upstream's server and dmg.
# shellcheck source=hosts.bash
. "$BATS_TEST_DIRNAME/hosts.bash"

# as DMG NAME ARGUMENT...
as() {
	sed "s/admin\./$2./" "$H/conf/control.yml" >"$H/conf/$2.yml"
	"$1" -o "$H/conf/$2.yml" "${@:3}"
}
# refused TEXT DMG NAME ARGUMENT...
refused() {
	run as "${@:2}"
	echo "$output"
	[[ $status != 0 && $output == *$1* ]]
}

@test "a person's certificate works with upstream's programs, and a viewer's changes nothing" {
	new_site 1 embedded
	daos_server cert issue "$H/certs" --role admin --name alice --key rsa:2048
	daos_server cert issue "$H/certs" --role viewer --name eve --key rsa:2048
	start_site upstream
	for program in "$UPSTREAM_BIN/dmg" "$BIN/dmg"; do
		as "$program" alice system set-attr by:alice
		refused PermissionDenied "$program" eve -j system set-attr by:eve
		refused PermissionDenied "$program" eve -j system query
	done
	refused 'does not support revocation' "$BIN/dmg" alice system revoke 01
	stop_site

	start_site ours
	as "$UPSTREAM_BIN/dmg" eve system query
	refused 'viewer does not have permission' "$UPSTREAM_BIN/dmg" eve system set-attr by:eve
	as "$UPSTREAM_BIN/dmg" alice system set-attr again:alice
	on 1 logged 'audit: system_set_attr result=ok .* name=alice'
	dmg system revoke "$H/certs/alice.crt"
	refused revoked "$UPSTREAM_BIN/dmg" alice storage scan
	stop_site
}

@test "upstream's server refuses a certificate that is limited to pools, and its dmg can use one" {
	new_site 1 embedded
	daos_server cert issue "$H/certs" --role pools --pool-prefix job- --name slurm --key rsa:2048
	start_site upstream
	for program in "$UPSTREAM_BIN/dmg" "$BIN/dmg"; do
		refused PermissionDenied "$program" slurm -j pool create --scm-size 64M job-1
		refused PermissionDenied "$program" slurm -j system query
	done
	sed -i 's/^port: .*/port: 10001/' "$H/conf/slurm.yml"
	"$BUILD_DIR/tests/e2e/every_rpc" "$H/conf/slurm.yml" "$NET.1" job-1 job-1 >"$H/answers"
	[ "$(grep -c ' denied ' "$H/answers")" -gt 60 ]
	[ "$(grep -cvE '^\w+ (denied|unimplemented) ' "$H/answers")" = 0 ]
	stop_site

	start_site ours
	as "$UPSTREAM_BIN/dmg" slurm pool create --scm-size 64M job-1
	refused 'begin with "job-"' "$UPSTREAM_BIN/dmg" slurm pool create --scm-size 64M tank
	as "$UPSTREAM_BIN/dmg" slurm pool destroy job-1
	stop_site
}

@test "a limited certificate manages its pools with upstream's engine, and cannot take one without a record" {
	local uuid
	new_site 1 upstream
	daos_server cert issue "$H/certs" --role pools --pool-prefix job- --name slurm --key rsa:2048
	start_site ours
	dmg system backup "$H/backup"
	as "$BIN/dmg" slurm pool create -P rd_fac:0 --meta-size 256M --data-size 2560MiB job-1
	as "$BIN/dmg" slurm pool update-acl job-1 --entry A::bob@:r
	as "$BIN/dmg" slurm pool evict job-1
	as "$BIN/dmg" slurm pool set-prop job-1 label:job-2
	uuid=$(dmg_json pool query job-2 | jq -r .response.uuid)
	stop_site
	nsenter --target "${NAMESPACES[1]}" --net --mount "$BIN/daos_server" ms restore -o "$H/1/conf/server.yml" -f -p "$H/backup"
	start_site ours
	run "$LIB/mgmt_call" "$H/conf/slurm.yml" PoolCreate "{\"sys\": \"daos_server-2.8.0\", \"uuid\": \"$uuid\",
		\"tier_bytes\": [268435456, 2684354560], \"properties\": [{\"number\": 1, \"strval\": \"job-3\"}]}"
	[[ $status != 0 && $output == *'another pool has the UUID'* ]]
	dmg pool import "$uuid"
	as "$BIN/dmg" slurm pool destroy "$uuid"
}
