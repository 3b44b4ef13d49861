#!/usr/bin/env bats
# The corrections of the pool's map, in the model of map_model/README.md. It starts no engine.
bats_require_minimum_version 1.5.0
# shellcheck source=../lib/known_defect.bash
. "$BATS_TEST_DIRNAME/../lib/known_defect.bash"

setup_file() {
	local installed=$UPSTREAM_BIN/.. source=${UPSTREAM_SOURCE:-}/src
	[ -e "$source/rebuild/rebuild_internal.h" ] || skip 'UPSTREAM_SOURCE does not name the source of DAOS 2.8'
	export MODEL=$BATS_FILE_TMPDIR/map_model D_LOG_MASK=EMIT D_LOG_FILE=/dev/null
	# shellcheck disable=SC2086 # a list of options
	"${CC:-cc}" -O2 -D_GNU_SOURCE -DDAOS_BUILD_RELEASE -rdynamic -o "$MODEL" "$BATS_TEST_DIRNAME"/map_model/*.c \
		"$SOURCE_DIR"/src/corrections/{import,map_changes,added_targets,rebuild_versions,rebuild_restarts}.c \
		-iquote "$SOURCE_DIR/src" -iquote "$BUILD_DIR/src/common" \
		-I"$source/include" -I"$source" -I"$installed/include" ${UPSTREAM_CFLAGS:-} -L"$installed/lib64"{,/daos_srv} \
		-Wl,-rpath,"$installed/lib64:$installed/lib64/daos_srv",--no-as-needed,--allow-shlib-undefined \
		-lpool -lrebuild -ldaos -ldaos_common -lcart -lgurt -luuid
}

# holds ARGUMENT...: no sequence goes wrong. Revived shards are only counted; cases of their own follow below.
holds() {
	run "$MODEL" "$@"
	echo "# $*: ${lines[-1]}" >&3
	[ "$status" = 0 ]
}

# is_right SHAPE STEP...
is_right() {
	run "$MODEL" "$@"
	echo "$output"
	[[ $status = 0 && $output = '1 right, 0 revived, 0 wrong' ]]
}

# shows FAULT WITHOUT STEP...: the sequence is right with all corrections, and has that fault without these.
shows() {
	"$MODEL" hosts "${@:3}" | grep -x '1 right, 0 revived, 0 wrong'
	WITHOUT=$2 "$MODEL" hosts "${@:3}" | grep "^$1:"
}

@test "all sequences of two events are right, and revive no shard" {
	for shape in hosts racks pairs; do
		holds $shape all 2
		[[ ${lines[-1]} = *' 0 revived,'* ]]
	done
}

@test "all sequences of four events keep the data and the writers" { holds hosts all "${LENGTH:-4}"; }
@test "so do those of three events with racks" { holds racks all 3; }
@test "so do those of three events with two engines on each host" { holds pairs all 3; }
@test "so do those of three events with objects on nearly all targets" { holds wide all 3; }

@test "so do seeded sequences of twelve events" {
	local first=${SEED:-1}
	for shape in hosts racks pairs; do
		holds $shape seeds "$first" $((first + ${COUNT:-1000} - 1))
	done
}

@test "without the restart, data is lost and writes block" {
	shows LOST outdated-rebuild exclude:1 start back:1
	shows LOST outdated-rebuild die:1 end back:1
	shows ABORT outdated-rebuild forbid:1 drain:6
	shows BLOCKED outdated-rebuild drain:1 start drive:6
	shows BLOCKED outdated-rebuild exclude:1 start degrade:6 leader
	shows BLOCKED outdated-rebuild extend:7 start exclude:7 settle extend:7
}

@test "without the present version, rebuilds never end" {
	shows STUCK old-version drain:1 die:1 start restart
	shows STUCK old-version drain:1 start forbid:6
}

@test "without the way back, data is lost" {
	shows LOST failed-addition extend:7 start die:7
	shows LOST failed-addition extend:7 end exclude:7
	shows LOST failed-addition die:1 settle die:6 settle back:1 start die:1
}

DELAYED=(drain:6 degrade:4 start wait:5 die:5 resume)

@test "known: a delayed task ends with its rebuild" {
	known_defect 'a delayed task outlasts its rebuild' '^STUCK:' is_right hosts "${DELAYED[@]}"
}

@test "another leader of the pool ends a delayed task" { holds hosts "${DELAYED[@]}" wait:60 leader; }

@test "a pool is extended to a second engine on an old host, and to a new host while targets are out" {
	holds second extend:5
	holds second drain:4 settle extend:6
}

@test "known: a pool is extended to a second engine on an old host while targets are out" {
	known_defect 'a further rank on a host changes the layouts' '^STALE:' is_right second drain:4 settle extend:5
}

@test "known: no shard is revived if the pool's leader changes before a reclaim has ended" {
	is_right hosts extend:7 end wait:2 settle die:7
	known_defect 'stale shards that remain' '^REVIVED:' is_right hosts extend:7 end wait:2 leader settle die:7
}

@test "known: no shard is revived if three changes arrive before a rebuild starts" {
	known_defect 'stale shards that remain' '^REVIVED:' is_right hosts drain:1 extend:7 die:6
}
