#!/usr/bin/env bats
# How a server uses or ignores the result of daos_qualify, with the stand-in of tests/lib/stand_in.
bats_require_minimum_version 1.5.0
load lib
load reexec
load stand_in

# Each defect with wrappers, and what the stand-in shows if only that one is not installed.
DEFECTS='skipped-objects objects
parity-after-restart restart rebuild keys times
parity-after-snapshot snapshot
garbage-after-snapshot snapshot
zeroed-byte zeroed
failing-rebuild failing
dropped-batch undone
overwritten-snapshot twice
destroyed-snapshot merged
late-snapshot
removed-parity parity
failed-discard discard
writes-during-move moved
racing-opens opens
inherited-epoch epochs
small-extents small
hole-epochs holes
overlooked-writes rebuild keys
early-aggregation encoding early
lagging-drain lagging
old-headers headers
draining-targets drains
copying-upgrade copies
stored-times times
old-version version outdated added orphaned
outdated-rebuild outdated added orphaned
failed-addition added
revived-shards
orphaned-reclaim orphaned
second-extension
unprepared-task
failed-commit
unsettled-transactions unsettled'
export IDS='CORRECT|QUALIF'

setup() {
	new_stand_in_host
	RESULT=$H/conf/result.json
	REPORT=$H/run/.daos_engine0.corrections
	PROGRAM=$H/unknown
	make_unknown_version
	rebuild "$PROGRAM"
}
teardown() { end_host; }

build_id() { readelf -n "$1" | sed -n 's/.*Build ID: //p'; }

# rebuild FILE: replaces it by a copy with another build ID, as an update does.
rebuild() {
	objcopy --dump-section .note.gnu.build-id="$H/note" "$1" "$1.new"
	truncate -s -8 "$H/note"
	head -c 8 /dev/urandom >>"$H/note"
	objcopy --update-section .note.gnu.build-id="$H/note" "$1.new"
	mv "$1.new" "$1"
}

# qualify [FILTER]: writes a result for the installed files, with all defects corrected. The filter edits it.
qualify() {
	local file json
	json=$(for file in "$H"/modules/*; do echo "{\"${file##*/}\": \"$(build_id "$file")\"}"; done |
		jq -cSs --arg program "$(build_id "$PROGRAM")" --arg defects "$DEFECTS" \
			--arg library "$(build_id "$INSTALLED/daos_server_corrections.so")" '
			def defect($id): .defects[] | select(.id == $id);
			{format: 1, engine: {version: "2.8.9", modules: (add + {daos_engine: $program})}, library: $library,
			 defects: ($defects / "\n" | map({id: (. / " ")[0], verdict: "corrected", install: true}))} | '"${1:-.}")
	jq --arg sum "$(printf %s "$json" | sha256sum | cut -c -64)" '.sha256 = $sum' <<<"$json" >"$RESULT.new"
	chmod 0644 "$RESULT.new"
	mv "$RESULT.new" "$RESULT"
}

# use_result [FILTER]
use_result() {
	ln -sf "$PROGRAM" "$H/engine"
	config_line "engine_qualification: $RESULT"
	qualify "$@"
}

health_says() { [[ $(findings) == *"$1"* ]]; }
is_ignored_because() {
	local text="result.json is ignored, because $1"
	wait_until 30 health_says "$text"
	run -0 config_check
	[[ $output == *"$text"* ]]
}

@test "a running system moves from 2.8.0 to a qualified engine" {
	start
	qualify
	config_line "engine_qualification: $RESULT"
	reexec
	is_ignored_because 'it is for another build of the engine (daos_engine differs)'
	dmg system rolling-restart
	shows ''
	reports QUALIFICATION_IGNORED

	ln -sf "$PROGRAM" "$H/engine"
	reports ''
	run -0 config_check
	[[ $output != *ignored* && $output != *'without corrections'* ]]
	run -0 dmg system rolling-restart
	[[ $output != *Warning* ]]
	server_said 'matches the result of daos_qualify'
	is_corrected
	run dmg system status
	[[ $output == *'; engine 2.8.9'* && $output != *uncorrected* ]]
}

@test "once an unknown engine is qualified, health advises the restart, also behind a script" {
	use_script "exec $PROGRAM"
	start
	reports ENGINE_UNQUALIFIED
	qualify
	diff <(jq -r '"library: \(.library)", (.engine.modules | to_entries[] | "module \(.key): \(.value)")' "$RESULT" | sort) \
		<(grep -E '^(module|library)' "$REPORT" | sort)
	config_line "engine_qualification: $RESULT"
	reexec
	reports ENGINE_UNCORRECTED
	restart_engine
	is_corrected
}

@test "each defect can be withdrawn alone, also from 2.8.0" {
	cp "$STAND_IN/engine_lazy" "$PROGRAM"
	use_result
	start
	while read -r -u 4 id symptoms; do
		qualify "defect(\"$id\").install = false"
		restart_engine
		shows "$symptoms"
		run -1 grep "^defect $id:" "$REPORT"
	done 4<<<"$DEFECTS"
}

@test "the defects that 2.8.1 has added are corrected" {
	use_result
	start STAND_IN_2_8_1=1
	shows ''
	qualify 'defect("unprepared-task").install = false'
	restart_engine
	shows unprepared
	qualify 'defect("late-snapshot").install = false'
	restart_engine
	shows late
	qualify 'defect("failed-commit").install = false'
	restart_engine
	shows commits
}

@test "defects that share a wrapper can be installed without the others" {
	use_result
	start
	while read -r -u 4 ids cured; do
		qualify ".defects[] |= (.install = (.id | test(\"$ids\")))"
		restart_engine
		shows "$(tr ' ' '\n' <<<"$ALL" | grep -vxE "$cured" | xargs)"
	done 4<<-END
		after-restart restart
		after-snapshot snapshot
		failing-rebuild failing
		dropped-batch undone
		hole-epochs holes
		destroyed-snapshot merged
		removed-parity parity
		early-aggregation encoding|early
		stored-times nothing
		overlooked-writes nothing
	END
	grep -x 'defect overlooked-writes: it needs the correction of parity-after-restart' "$REPORT"
}

@test "wrappers are installed whatever the verdict, but only a good verdict removes a fault" {
	use_result '.defects[].verdict = "not decided"'
	start
	shows ''
	reports ENGINE_UNQUALIFIED

	qualify 'defect("hole-epochs").verdict = "remains" | defect("racing-opens") += {verdict: "not found", install: false} |
		.defects += [{id: "stale-reads", verdict: "not found", install: false}]'
	restart_engine
	shows opens
	fails_for 'wrong blocks: daos_qualify did not find hole-epochs corrected'
	server_said 'was found to have no stale reads, racing opens'
	IDS=COMMITS reports ''
}

@test "a result that leaves one correctable defect is reported, also if no guard asks for that defect" {
	is_reported() {
		shows headers
		IDS='CORRECT|ENGINE_|QUALIF' reports CORRECTION_FAILED
		health_says 'did not find old-headers corrected'
		run -0 config_check
		[[ $output == *'runs without corrections for old-headers and'* ]]
		run -0 dmg system rolling-restart --dry-run
		[[ $output != *Warning* ]]
	}
	use_result 'del(defect("old-headers"))'
	start
	is_reported
	qualify 'defect("old-headers") += {verdict: "remains", install: false}'
	restart_engine
	is_reported
}

@test "a corrected defect counts only while its wrappers are active" {
	use_result '.defects += [{id: "moved-shards", verdict: "not found", install: false}]'
	start STAND_IN_OTHER_LAYOUT=1
	fails_for 'wrong blocks: a structure has an unknown layout'
}

@test "after an update of a module or of the library, the result lasts only as long as the process" {
	use_result
	start
	for file in "$H/modules/libpool.so" "$INSTALLED/daos_server_corrections.so"; do
		rebuild "$file"
		reexec
		is_ignored_because 'it is for another build of'
		health_says "${file##*/}"
		reports QUALIFICATION_IGNORED
		run -0 dmg system rolling-restart
		[[ $output == *'Warning: rank 0 will start engine 2.8.9'*daos_qualify* ]]
		shows "$ALL"
		reports 'QUALIFICATION_IGNORED ENGINE_UNQUALIFIED'

		qualify
		restart_engine
		is_corrected
	done
}

@test "the modules that a script selects are the ones that count" {
	use_result
	cp -r "$H/modules" "$H/other"
	rebuild "$H/other/libobj.so"
	use_script "LD_LIBRARY_PATH=$H/other:$STAND_IN exec $PROGRAM"
	start
	shows "$ALL"
	server_said '(libobj.so differs)'
	reports 'QUALIFICATION_IGNORED ENGINE_UNQUALIFIED'

	use_script "LD_PRELOAD= exec $PROGRAM"
	restart_engine
	wait_until 30 health_says 'a wrapper script must pass on LD_PRELOAD'
}

@test "a module without a build ID is known by its contents, and stripping changes no ID" {
	objcopy --remove-section .note.gnu.build-id "$H/modules/libpool.so"
	use_result 'del(.engine.modules["libpool.so"])'
	start
	shows "$ALL"
	server_said '(libpool.so differs)'
	qualify ".engine.modules[\"libpool.so\"] = \"$(sed -n 's/^module libpool.so: //p' "$REPORT")\""
	dmg system stop --force
	strip "$H"/modules/* "$INSTALLED/daos_server_corrections.so"
	dmg system start
	is_corrected

	objcopy --remove-section .note.gnu.build-id "$STAND_IN/libpool_now.so" "$H/new"
	mv "$H/new" "$H/modules/libpool.so"
	restart_engine
	shows "$ALL"
}

@test "a damaged, missing or unprotected file is ignored, and 2.8.0 keeps its corrections" {
	ignores() {
		restart_engine
		is_ignored_because "$1"
		server_said "$1"
		[ "$(grep -c '^defect .*: active' "$REPORT")" = "$("$BATS_TEST_DIRNAME/../../scripts/engine-table" corrected 2.8.0 | wc -w)" ]
		qualify '.defects = []'
	}
	cp "$STAND_IN/engine_lazy" "$PROGRAM"
	use_result '.defects = []'
	start
	shows "$ALL"
	sed -i 's/2\.8\.9/2.8.8/' "$RESULT"
	ignores 'it is damaged or was edited'
	chmod g+w "$RESULT"
	ignores 'users other than its owner may write it'
	rm "$RESULT"
	ignores 'it cannot be read: No such file'
	rm "$RESULT"
	mkfifo "$RESULT"
	ignores 'it cannot be read'
	if chown 12345 "$RESULT"; then
		ignores 'its owner (uid 12345) is neither root nor'
	fi

	config_set 's|^engine_qualification:.*|engine_qualification: result.json|'
	run -1 config_check
	[[ $output == *'must be an absolute path'* ]]
}

@test "the corrections of each release work without those of the defects that it has fixed" {
	use_script "STAND_IN_CONTAINER=2.8.2 exec $H/release"
	make_version 2.8.0 "$H/release"
	start
	for release in $("$TOP/scripts/engine-table" releases); do
		make_version "$release" "$H/release"
		restart_engine
		# The stand-in has every defect.
		unwrapped=$(grep -vwf <("$TOP/scripts/engine-table" corrected "$release" | sed 's/^/^/') <<<"$DEFECTS" | cut -d ' ' -f 2- | xargs -n 1)
		shows "$(xargs -n 1 <<<"$ALL" | grep -xF "$unwrapped" | xargs)"
	done
}
