#!/usr/bin/env bats
# The loading of src/corrections, its wrappers and its report, with the stand-in of tests/lib/stand_in.
bats_require_minimum_version 1.5.0
load lib
load reexec
load stand_in

setup() { new_stand_in_host; }
teardown() { end_host; }

@test "all faults are corrected, with lazy binding" {
	[[ $(readelf -d "$H/engine" "$H/modules/libobj.so") != *NOW* ]]
	start
	is_corrected
}

@test "with immediate binding, whose tables are read-only" {
	use_stand_in now now
	[[ $(readelf -d "$H/modules/libobj.so") == *BIND_NOW* ]]
	start
	is_corrected
}

@test "without a procedure linkage table" {
	use_stand_in now no_plt
	start
	is_corrected
}

@test "behind a script, and beside the site's own library" {
	use_script "exec $STAND_IN/engine_lazy"
	start "LD_PRELOAD=$STAND_IN/libsite.so"
	is_corrected
	wait_until 20 server_said "the site's library was called"
}

@test "behind a script without exec, a stop ends the engine" {
	use_script "$STAND_IN/engine_lazy"
	echo exit >>"$H/engine"
	start
	is_corrected
	for option in '' --force; do
		engine=$(pgrep -P "$(pgrep -P "$SERVER_PID" -x engine)")
		dmg system stop ${option:+"$option"}
		[ ! -e "/proc/$engine" ]
		dmg system start
		wait_until 20 all_joined 1
	done
}

@test "a script that drops the library is reported, also after a reexec" {
	use_script "LD_PRELOAD= exec $STAND_IN/engine_lazy"
	start
	shows "$ALL"
	fails_for 'a wrapper script must pass on LD_PRELOAD'
	reexec
	fails_for 'a wrapper script must pass on LD_PRELOAD'
}

@test "the key turns the library off; without it, health advises the restart that corrects the engine" {
	config_line 'disable_engine_corrections: true'
	start
	shows "$ALL"
	reports ENGINE_UNCORRECTED
	[[ $(findings) == *'turned off'*'remove disable_engine_corrections'* ]]

	config_set /disable_engine_corrections/d
	reexec
	reports ENGINE_UNCORRECTED
	[[ $(findings) == *'a restart corrects'* ]]
	run "$TOP/packaging/reboot-hosts" -o "$H/conf/control.yml" --state "$H/state" --dry-run true '{}'
	[[ $output == *'Would reboot'* && $output != *'a restart corrects'* ]]
	restart_engine
	is_corrected

	reexec
	[ "$(grep -c 'runs with corrections' "$H/log/server.out")" = 2 ]
	reports ''
}

@test "a report counts only while its process holds it" {
	start
	is_corrected
	cp "$H/run/.daos_engine0.corrections" "$H/run/copy"
	mv "$H/run/copy" "$H/run/.daos_engine0.corrections"
	reexec
	reports ENGINE_UNCORRECTED
}

@test "each release gets exactly the corrections of its column, also behind a script" {
	use_script "exec $H/release"
	make_version 2.8.0 "$H/release"
	start
	for release in $("$TOP/scripts/engine-table" releases); do
		make_version "$release" "$H/release"
		restart_engine
		diff <("$TOP/scripts/engine-table" corrected "$release" | sed 's/.*/defect &: active/' | sort) \
			<(grep '^defect ' "$H/run/.daos_engine0.corrections" | sort)
		IDS='CORRECT|QUALIF' reports ''
	done
}

@test "health sends a site on 2.8.0 to the newest release; that can be muted, and stops no maintenance" {
	start
	IDS=ENGINE_ reports ENGINE_OUTDATED
	newest=$(IDS=ENGINE_ findings | grep -oP 'engine 2.8.0 can lose data in ways that \K[0-9.]+')
	dmg system rolling-restart
	run "$TOP/packaging/reboot-hosts" -o "$H/conf/control.yml" --state "$H/state" --dry-run true '{}'
	[[ $output == *'Would reboot'* ]]
	dmg system mute ENGINE_OUTDATED --for 4h --reason 'the stop is planned'
	dmg system health
	dmg system unmute ENGINE_OUTDATED

	make_version "$newest" "$H/engine"
	restart_engine
	IDS=ENGINE_ reports ''
}

@test "an unknown version runs as it is, also behind a script" {
	make_unknown_version
	use_script "exec $H/unknown"
	start
	shows "$ALL"
	server_said 'knows none for its version'
	reports ''

	ln -sf "$H/unknown" "$H/engine"
	restart_engine
	shows "$ALL"
	grep '^module daos_engine: ' "$H/run/.daos_engine0.corrections"
	run -1 grep '^defect ' "$H/run/.daos_engine0.corrections"
}

@test "an update to a version without corrections is announced, and reported once it runs" {
	make_unknown_version
	start
	is_corrected
	run -0 dmg system rolling-restart --dry-run
	[[ $output != *Warning* ]]

	ln -sf "$H/unknown" "$H/engine"
	run -0 config_check
	[[ $output == *'is DAOS 2.8.9, which runs without corrections'* ]]
	run -0 dmg system status
	[[ $output == *'; engine 2.8.0'* && $output != *2.8.9* ]]
	run -0 dmg system rolling-restart
	echo "$output"
	[[ $output == *'Warning: rank 0 will start engine 2.8.9, which runs without corrections'*estart* ]]

	IDS=ENGINE_ reports ENGINE_UNQUALIFIED
	[[ $(IDS=ENGINE_ findings) == *'engine 2.8.9 runs without corrections'*daos_qualify* ]]
	run dmg system status
	[[ $output == *'; engine 2.8.9 uncorrected'* ]]
	[ "$(dmg_json system status | jq -c .response.engine_versions)" = '[{"version":"2.8.9","unqualified":true,"ranks":1}]' ]
	dmg system rolling-restart
	run "$TOP/packaging/reboot-hosts" -o "$H/conf/control.yml" --state "$H/state" --dry-run true '{}'
	[[ $output == *'Would reboot'* ]]

	config_line 'disable_engine_corrections: true'
	reexec
	IDS=ENGINE_ reports ENGINE_UNCORRECTED
	run -0 config_check
	[[ $output != *'without corrections'* ]]
}

commits_are() { [ "$(tr '\0' '\n' <"/proc/$(pgrep -P "$SERVER_PID")/environ" | sed -n 's/^DAOS_DTX_BATCHED_ULT_MAX=//p')" = "$1" ]; }
# use_release X.Y.Z
use_release() {
	make_version "$1" "$H/engine"
	restart_engine
}

@test "a release with stale reads commits synchronously by default, and so does an unknown one" {
	start
	commits_are 0
	use_release 2.8.1
	commits_are 0
	IDS=ENGINE_ reports ''
	use_release 2.8.2
	commits_are ''
	IDS=ENGINE_ reports ''
	use_release 2.8.9
	commits_are 0
	IDS=COMMITS reports ''
}

@test "a value in env_vars overrides the synchronous commits" {
	start DAOS_DTX_BATCHED_ULT_MAX=32
	commits_are 32
	IDS='COMMITS|CORRECT' reports ''
}

@test "health says when synchronous commits are needless, and its steps end them" {
	make_version 2.8.2 "$H/engine"
	start DAOS_DTX_BATCHED_ULT_MAX=0
	IDS=ENGINE_ reports ENGINE_SLOW_COMMITS
	[[ $(IDS=COMMITS findings) == *'remove it from env_vars'*'daos_server reexec'*rolling-restart* ]]
	run "$TOP/packaging/reboot-hosts" -o "$H/conf/control.yml" --state "$H/state" --dry-run true '{}'
	[[ $output == *'Would reboot'* ]]
	config_set 's/, DAOS_DTX_BATCHED_ULT_MAX=0//'
	reexec
	dmg system rolling-restart
	commits_are ''
	IDS=ENGINE_ reports ''
}

@test "a script gets synchronous commits, and may drop them only for a release without stale reads" {
	make_version 2.8.2 "$H/release"
	use_script "exec $H/release"
	start
	commits_are 0
	IDS=ENGINE_ reports ENGINE_SLOW_COMMITS
	use_script "exec env -u DAOS_DTX_BATCHED_ULT_MAX $H/release"
	restart_engine
	IDS='ENGINE_|CORRECT' reports ''
	make_version 2.8.1 "$H/release"
	restart_engine
	fails_for 'a wrapper script must pass on DAOS_DTX_BATCHED_ULT_MAX'
}

@test "an engine that the server has taken over without synchronous commits gets them by health's restart" {
	use_script "exec env -u DAOS_DTX_BATCHED_ULT_MAX $STAND_IN/engine_lazy"
	start
	use_script "exec $STAND_IN/engine_lazy"
	reexec
	reports ENGINE_UNCORRECTED
	[[ $(findings) == *'of the engine: stale reads"'*'rolling-restart --drain'*'pause the writers'* ]]
	dmg system rolling-restart
	commits_are 0
	reports ''
}

@test "a correction that the running engine revokes is reported without a line on its standard error" {
	start
	is_corrected
	echo 'defect zeroed-byte: a structure has an unknown layout' >>"$H/run/.daos_engine0.corrections"
	reports CORRECTION_FAILED
	[[ $(findings) == *'zeroed bytes: a structure has an unknown layout'* ]]
}

@test "a function that is right already is no failure" {
	start STAND_IN_MERGE=fixed
	is_corrected
}

@test "another layout of the extents leaves that defect uncorrected, and no other" {
	start STAND_IN_MERGE=reordered
	shows epochs
	fails_for 'wrong blocks: merge_recx() in libobj.so: it does not behave as in the known release'
	server_said "runs with corrections for wrong parity, skipped objects, $LATER"
}

@test "a failed probe turns off the corrections that need the function" {
	use_script "STAND_IN_DIFFERS=\$(cat $H/part) exec $STAND_IN/engine_lazy"
	echo sizes >"$H/part"
	start
	shows small
	echo batches >"$H/part"
	restart_engine
	shows 'holes failing undone'
	echo errors >"$H/part"
	restart_engine
	shows 'objects restart rebuild keys encoding snapshot parity holes early twice merged lagging discard times version outdated added orphaned'
}

@test "an engine that has started with fewer corrections is reported, and a restart is advised only if it helps" {
	start
	is_corrected
	report=$(grep -v '^defect \(zeroed-byte\|small-extents\):' "$H/run/.daos_engine0.corrections")
	echo "$report" >"$H/run/.daos_engine0.corrections"
	reexec
	reports ENGINE_UNCORRECTED
	[[ $(findings) == *'these faults of the engine: wrong blocks, zeroed bytes"'* ]]

	make_unknown_version
	ln -sf "$H/unknown" "$H/engine"
	reports CORRECTION_FAILED
	[[ $(findings) == *'a restart would run a program that gets none'* ]]
}

@test "a layout that shows only in a later call revokes its correction" {
	start STAND_IN_OTHER_LAYOUT=1
	fails_for 'wrong blocks: a structure has an unknown layout'
	server_said "runs with corrections for wrong parity, skipped objects, $LATER"
}

@test "the epochs of a container are found wherever the engine has them, whatever its version" {
	use_script "STAND_IN_CONTAINER=\$(cat $H/layout) exec $STAND_IN/engine_lazy"
	echo 2.8.2 >"$H/layout"
	start
	is_corrected
	echo moved >"$H/layout"
	restart_engine
	is_corrected
}

@test "an unknown layout of those epochs turns their corrections off, and no other" {
	use_script "STAND_IN_CONTAINER=\$(cat $H/layout) exec $STAND_IN/engine_lazy"
	echo reordered >"$H/layout"
	start
	shows 'merged lagging'
	fails_for 'vos_aggregate() in libcont.so: it does not behave as in the known release'
	for layout in longer-start longer-middle longer-end shorter; do
		echo $layout >"$H/layout"
		restart_engine
		shows 'merged lagging'
		[ "$(grep '^defect .*: a structure has an unknown layout' "$H/run/.daos_engine0.corrections" | cut -d: -f1 | xargs)" = 'defect destroyed-snapshot defect lagging-drain' ]
	done
}

@test "a correction stays off unless every call reaches it" {
	use_stand_in now changed
	start
	shows 'objects rebuild keys encoding early lagging'
	fails_for 'ds_pool_child_lookup() in librebuild.so: it is not imported'
	fails_for 'ds_cont_fetch_ec_agg_boundary() in libobj.so: some calls could bypass the wrapper'
}

@test "an engine that cannot get the correction for the pools of DAOS 2.6 is reported" {
	mv "$H/modules/libbio.so" "$H/modules/libother.so"
	use_script "LD_PRELOAD=\$LD_PRELOAD:$H/modules/libother.so exec $STAND_IN/engine_lazy"
	cp "$STAND_IN/libsite.so" "$H/modules/libbio.so"
	start
	shows headers
	fails_for 'old-headers: bio_read() in libbio.so: it is not imported'
}

@test "a library that LD_PRELOAD cannot name is reported" {
	mv "$INSTALLED" "$H/my bin"
	INSTALLED="$H/my bin" start
	shows "$ALL"
	fails_for 'which has a space or a colon'
}

@test "the library exports nothing, and needs only the C library" {
	[ -z "$(nm --dynamic --defined-only "$BIN/daos_server_corrections.so")" ]
	[ "$(readelf -d "$BIN/daos_server_corrections.so" | grep -o '\[lib.*\]')" = '[libc.so.6]' ]
}

@test "after a release that stores the times of writes, an older one runs only with its corrections" {
	newer=$("$TOP/scripts/engine-table" releases | xargs -n 1 | tail -n 1)
	make_version "$newer" "$H/newer"
	config_line 'disable_engine_corrections: true'
	start
	ln -sf "$H/newer" "$H/engine"
	restart_engine

	dmg system stop --upgrade
	ln -sf "$STAND_IN/engine_lazy" "$H/engine"
	stop_server
	start_installed
	wait_until 20 server_said 'would write wrong parity'
	run -1 dmg system start
	[[ $output == *'would write wrong parity'*'disable_engine_corrections is set'* ]]

	config_set /disable_engine_corrections/d
	reexec
	dmg system start --wait
	is_corrected

	config_line 'disable_engine_corrections: true'
	reexec
	run -1 dmg system rolling-restart
	[[ $output == *'could not start again'*'would write wrong parity'* ]]
	all_joined 1
	config_set /disable_engine_corrections/d
	reexec

	dmg system stop
	use_script "LD_PRELOAD= exec $STAND_IN/engine_lazy"
	run -1 dmg system start
	[[ $output == *'would write wrong parity'*'must pass on LD_PRELOAD'* ]]

	make_unknown_version
	ln -sf "$H/unknown" "$H/engine"
	dmg system start --wait
}
