#!/usr/bin/env bats
# A file of `config generate`, unchanged, starts upstream's engine.
# shellcheck source=hosts.bash
. "$BATS_TEST_DIRNAME/hosts.bash"

# The generated file has a ramdisk and no drives, because `config generate` takes only NVMe drives.
setup() { LAYOUT=ramdisk new_site 1 upstream; }

@test "generate: config check knows that upstream's engine needs more cores" {
	on 1 config_set 's/DAOS_TARGET_OVERSUBSCRIBE=1,//; s/targets: 1/targets: 1000/'
	on 1 config_line "engine_path: $PROGRAMS/daos_engine"
	on 1 config_set 's/class: ram/class: dir/'
	run server_command 1 config check --with-hardware
	[[ $status = 1 && $output == *"needs 1002 cores"* ]]
}

@test "generate: the printed file passes config check and starts upstream's engine" {
	# The default paths, in the host's own mounts.
	for dir in /var/log /mnt; do
		in_host 1 mount -t tmpfs none $dir
	done
	in_host 1 mkdir /var/log/daos /run/daos_server
	# Three cores give one target. The engine has to see them too, and to find its libraries.
	export HWLOC_SYNTHETIC='numa:1 core:3 pu:1'
	in_host 1 "$PROGRAMS/daos_server" config generate --net-class ethernet --use-tmpfs-scm --scm-only >"$H/generated.yml"
	cat "$H/generated.yml"
	cat >"$H/engine" <<-EOT
		#!/bin/sh
		HWLOC_SYNTHETIC='$HWLOC_SYNTHETIC' LD_LIBRARY_PATH='${LD_LIBRARY_PATH:-}' exec $UPSTREAM_BIN/daos_engine "\$@"
	EOT
	chmod +x "$H/engine"
	ln -sf "$H/engine" "$PROGRAMS/daos_engine"
	in_host 1 "$PROGRAMS/daos_server" config check -o "$H/generated.yml"

	PATH=$PROGRAMS:$PATH nsenter --target "${NAMESPACES[1]}" --net --mount --root --wd \
		"$PROGRAMS/daos_server" start --insecure --auto-format -o "$H/generated.yml" \
		>"$H/1/log/server.out" 2>&1 3>&- &
	HOSTS[1]=$!
	on 1 wait_until 90 logged 'started on rank 0'
	"$DMG" --insecure -o <(echo "hostlist: [$NET.1]") system query | grep Joined
}
