#!/usr/bin/env bats
# Servers start on the storage of upstream's server. tests/upstream does this with its real programs.
# shellcheck disable=SC2119 # the arguments of new_system and start_server are optional
# shellcheck source=lib.bash
. "$BATS_TEST_DIRNAME/lib.bash"

DATA=$TOP/tests/data/upstream
DB=scm0/control_raft

teardown() { if [ -n "${N_HOSTS:-}" ]; then end_hosts; else end_host; fi; }

ms() { "$BIN/daos_server" ms "$@" -o "$H/conf/server.yml"; }
attr() { dmg_json system get-attr | jq -r ".response.attributes.$1"; }
kv() { "$BIN/daos_kv" -o "$H/conf/kv.yml" "$@"; }
logged() { grep -q "$1" "$H/log/server.out"; }
converged() {
	dmg_json system replica list | jq -e --argjson n "$1" '
		[.response.replicas[] | select(.state == "running" and (.role == "voter" or .role == "leader"))] |
		length == $n and (map([.generation, .checksum]) | unique | length == 1)' >/dev/null
}
# sample NAME HOST: that host's storage, with loopback addresses of the same length. The snapshots would
# no longer match their checksums, and the logs are complete without them.
sample() {
	tar -xmf "$DATA/$1/data.tar.gz" --no-same-owner --exclude snapshots -C "$H/scm0" --strip-components 1 "host$2"
	LC_ALL=C sed -i "s/10\.77\.0\./127.0.0./g; s/\(127\.0\.0\..\):10001/\1:$PORT/g" "$H/$DB/daos_system.db" "$H/scm0/superblock"
	cp -a "$H/$DB" "$H/original"
}
# upstream_log TERM VALUE [MEMBERS]: a log that ends by setting the attribute `from`.
upstream_log() {
	"$TOP/tests/lib/upstream_db.py" "$H/$DB" --term "$1" --members "${3:-0}" --commands <(echo "[[8, {\"from\": \"$2\"}]]")
}
# as_upstream FILE FILTER DMG_ARGUMENT...: dmg answers what upstream's dmg answered.
as_upstream() { diff <(jq -S ".response | $2" "$DATA/$1") <(dmg_json "${@:3}" | jq -S ".response | $2"); }

@test "three replicas wait for a majority, take everything over and keep upstream's files" {
	new_hosts 3
	for i in 1 2 3; do on $i sample snapshot-and-tail $i; done
	on 3 start_server
	on 3 wait_until 20 logged 'waits for a majority: 1 of 3'
	diff -r "$H/3/original" "$H/3/$DB"
	on 2 start_server
	wait_until 30 converged 2
	as_upstream snapshot-and-tail/system-query.json \
		'.members | map(select(.rank != 1) | [.rank, .uuid, .incarnation, .fault_domain]) | sort' system query
	as_upstream snapshot-and-tail/pool-list.json '.pools | map([.uuid, .label, .state, .svc_reps]) | sort' pool list -n
	as_upstream snapshot-and-tail/get-attr.json . system get-attr
	as_upstream snapshot-and-tail/get-prop.json 'sort_by(.key)' system get-prop
	rank_is 2 adminexcluded

	dmg system set-attr later:yes
	on 1 start_server
	wait_until 30 converged 3
	[ "$(on 1 attr later)" = yes ]
	for i in 1 2 3; do
		diff -r "$H/$i/original" "$H/$i/$DB.upstream"
		grep -q 'ms export' "$H/$i/$DB/daos_system.db"
	done

	# Host 1 misses the export, and must not bring its old database back.
	kill_host 1
	dmg system set-attr later:changed
	each_host stop_server KILL
	on 2 ms export
	on 3 ms export
	each_host start_server
	wait_until 30 converged 3
	[ "$(on 1 attr later)" = changed ]
}

@test "three replicas take over the database of DAOS 2.6.5" {
	new_hosts 3
	for i in 1 2 3; do on $i sample daos-2.6.5 $i; done
	each_host start_server
	wait_until 30 converged 3
	as_upstream daos-2.6.5/system-query.json '.members | map([.rank, .uuid, .fault_domain]) | sort' system query
	as_upstream daos-2.6.5/pool-list.json '.pools | map([.uuid, .label, .state, .svc_reps]) | sort' pool list -n
	as_upstream daos-2.6.5/get-attr.json . system get-attr
	rank_is 3 adminexcluded
	dmg system set-attr later:yes
	for i in 1 2 3; do diff -r "$H/$i/original" "$H/$i/$DB.upstream"; done
}

@test "the converting replica accepts no change alone; ms recover lifts that" {
	new_hosts 3
	for i in 1 2; do on $i sample snapshot-and-tail $i; done
	on 1 upstream_log 9 newest
	# Host 2 can vote, but cannot store anything.
	trap '' XFSZ
	on 2 start_server
	on 2 wait_until 20 logged 'its log ends'
	refuse_writes() { prlimit --pid "$SERVER_PID" --fsize=0; }
	on 2 refuse_writes
	on 1 start_server
	on 1 wait_until 30 logged 'took over'
	each_host stop_server KILL

	on 1 start_server
	on 1 wait_until 20 logged 'accepts no changes\|this replica leads'
	run timeout 1 "$DMG" -o "$H/1/conf/control.yml" system set-attr from:alone
	[ "$status" != 0 ]
	on 1 stop_server KILL
	on 1 ms recover -f
	on 1 start_server
	on 1 dmg system set-attr recovered:yes
	[ "$(on 1 attr from)" = newest ]
}

@test "a log beside two unformatted replicas is taken over and accepts changes" {
	new_hosts 3
	on 1 sample log-only 1
	each_host start_server
	on 1 wait_until 30 logged 'this replica leads'
	on 1 dmg system set-attr later:yes
}

@test "of five replicas the newest log wins over stale, blank and damaged ones" {
	new_hosts 5 5
	for i in 1 2 3 4 5; do
		# as DAOS 2.6.0 writes it, without an incarnation
		printf '%s\n' 'version: 1' "uuid: 22222222-0000-4000-8000-00000000000$i" 'system: daos_server' "rank: 1$i" \
			'uri: ""' 'validrank: true' "hostfaultdomain: /host$i" >"$H/$i/scm0/superblock"
	done
	on 2 upstream_log 2 longer 4
	on 3 upstream_log 2 stale
	on 4 upstream_log 3 newest
	on 5 upstream_log 4 damaged
	truncate -s 9000 "$H/5/$DB/daos_system.db"
	each_host start_server
	wait_until 30 converged 4
	[ "$(on 1 attr from)" = newest ]
	on 5 logged "$H/5/$DB/daos_system.db"
	[ "$(ls "$H/5/$DB")" = daos_system.db ]
}

@test "one replica: upstream's stray database is ignored, and export and takeover lose nothing" {
	new_system
	sed 's/admin\./agent./' "$H/conf/control.yml" >"$H/conf/kv.yml"
	dmg pool create --scm-size 64M tank
	kv cont create tank box
	echo value | kv put tank box key
	dmg system set-attr from:us
	run ms export
	[[ $status == 1 && $output == *"stop daos_server"* && $output != *socket_dir* ]]
	stop_server

	# Without a stop file, upstream's server started a database of its own.
	upstream_log 2 stray
	start_server
	[ "$(attr from)" = us ]
	grep -q stray "$H/$DB.upstream/daos_system.db"
	stop_server

	ms export
	grep -rq rank_key "$H/$DB.exported"
	[ "$(jq -c '.System.Attributes | keys' "$H/$DB"/snapshots/*/state.bin)" = '["from","mgmt.fabric_providers"]' ]
	cp -a "$H/$DB" "$H/original"
	# What takeovers leave that are killed before the exchange.
	cp -a "$H/$DB.exported" "$H/$DB.seed"
	cp -a "$H/$DB.exported" "$H/$DB.upstream.2"
	start_server
	await_ranks 1
	[ "$(attr from) $(kv get tank box key)" = "us value" ]
	diff -r "$H/original" "$H/$DB.upstream.2"
	stop_server

	rm -r "${H:?}/$DB"
	upstream_log 2 damaged
	truncate -s 9000 "$H/$DB/daos_system.db"
	start_server
	run timeout 60 "$DMG" -o "$H/conf/control.yml" system query
	[[ $status == 1 && $output == *"$H/$DB/daos_system.db"* ]]
}

@test "upstream's control metadata and device file count as formatted, also after a reboot" {
	[ "$(id -u)" = 0 ] || skip "needs root"
	new_host
	config_set 's/class: dir/class: ram\n    scm_size: 4/'
	config_line "control_metadata: {path: $H/meta}"
	echo "  - {class: file, bdev_list: [$H/bdev], bdev_size: 1, bdev_roles: [wal, meta, data]}" >>"$H/conf/server.yml"
	truncate -s 1G "$H/bdev"
	sample log-only 1
	config_line "$(sed -n s/^hostfaultdomain/fault_path/p "$H/scm0/superblock")"
	meta=$H/meta/daos_control
	mkdir -p "$meta/engine0"
	mv "$H/$DB" "$meta"
	mv "$H/scm0/superblock" "$meta/engine0"
	sed "s|/opt/demo/aio1|$H/bdev|; s/_0_1_0/_0_1_7/" "$DATA/daos_nvme.conf" | tee "$H/nvme.conf" >"$meta/engine0/daos_nvme.conf"
	start_server
	wait_until 30 engines_ready 1
	as_upstream log-only/system-query.json '.members | map([.rank, .uuid, .fault_domain]) | sort' system query
	as_upstream log-only/pool-list.json '.pools | map([.uuid, .label]) | sort' pool list -n
	as_upstream log-only/get-attr.json . system get-attr
	as_upstream log-only/get-prop.json 'sort_by(.key)' system get-prop
	cmp "$H/nvme.conf" "$meta/engine0/daos_nvme.conf"
	diff -r "$H/original" "$meta/control_raft.upstream"
}
