#!/usr/bin/env bats
# What `config check --with-hardware` predicts about ports, providers and storage, and what it must let pass.
bats_require_minimum_version 1.5.0
load lib

setup() { new_host; }
teardown() { end_host; }

check() { "$BIN/daos_server" config check --with-hardware -o "$H/conf/server.yml"; }
set_fabric_port() { config_set "s/fabric_iface_port: .*/fabric_iface_port: $1/"; }
mount_scm() { mount -t tmpfs -o "$1" tmpfs "$H/scm0" || skip "cannot mount a file system"; }

# The check runs no engine, so the strings by which it knows upstream's are enough.
use_upstream_engine() {
	printf '\0%s\0%s\0' 2.8.0 'DAOS I/O Engine (v%s)' >"$H/engine"
	chmod +x "$H/engine"
	config_line "engine_path: $H/engine"
	config_set 's/^  log_mask.*/&\n  env_vars: [DAOS_TARGET_OVERSUBSCRIBE=1]/'
}

@test "one port twice is an error only on the same address" {
	set_fabric_port "$PORT"
	config_line 'control_addr: 127.0.0.1'
	run -1 check
	[[ $output == *"error: engines[0].fabric_iface_port: port is $PORT too"* ]]
	config_set "s/^control_addr: .*/control_addr: 127.0.0.2/; s/127.0.0.1:/127.0.0.2:/"
	run -0 check
}

@test "a port inside the range of upstream's engine is a notice" {
	set_fabric_port 31416
	config_line 'telemetry_port: 31418'
	run -0 check
	[[ $output != *"takes the ports"* ]]
	use_upstream_engine
	run -0 check
	[[ $output == *"notice: "*"takes the ports 31416 to 31418"*"telemetry_port is among them"* ]]
	set_fabric_port 31415
	run -0 check
	[[ $output != *"takes the ports"* ]]
}

@test "an unknown provider is an error for the embedded engine, and a notice for another" {
	config_set 's/ofi+tcp/ofi+nosuch/'
	run -1 check
	[[ $output == *"the embedded engine has no provider ofi+nosuch"* ]]
	use_upstream_engine
	run -0 check
	[[ $output == *"NOTICE: engine 0 may not start: the scan does not find provider ofi+nosuch"* ]]
}

@test "other files in scm_mount are an error only while it needs a format" {
	touch "$H/scm0/notes"
	run -1 check
	[[ $output == *"engine 0: a format would fail: "*"files that are not of a DAOS engine"* ]]
	[ "$(ls -A "$H/scm0")" = notes ]
	touch "$H/scm0/superblock"
	run -0 check
}

@test "a missing scm_mount passes and is not created" {
	config_set "s,scm_mount: .*,scm_mount: $H/new/scm,"
	run -0 check
	[ ! -e "$H/new" ]
}

@test "a read-only file system is an error, also for a directory that is yet to be created" {
	mount_scm ro
	run -1 check
	[[ $output == *"scm0 cannot be written on this host: Read-only file system"* ]]
	config_set "s,scm_mount: .*,&/below,"
	run -1 check
	[[ $output == *"below cannot be created on this host: Read-only file system"* ]]
}

@test "too little space for a new database is an error only on a replica" {
	mount_scm size=1m
	run -1 check
	[[ $output == *"4096 KiB are needed"* ]]
	[ -z "$(ls -A "$H/scm0")" ]
	config_line 'control_addr: 127.0.0.2'
	run -0 check
}

@test "files that a ramdisk would hide are an error" {
	config_set 's/class: dir/class: ram\n    scm_size: 4/'
	run check
	[[ $status = 0 ]] || skip "this host cannot have a ramdisk of 4 GiB"
	touch "$H/scm0/notes"
	run -1 check
	[[ $output == *"a format would fail: "*"which a mount would hide"* ]]
	touch "$H/scm0/superblock"
	run -1 check
	[[ $output == *"an engine's data"* && $output != *"move the files"* ]]
}
