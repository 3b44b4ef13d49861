#!/usr/bin/env bats
# The disks lose all that was not flushed, right after a command has succeeded. tests/fault/power.bats cuts at every step.
load lib
load power_loss

@test "a format survives" { cut_after format; }
@test "a commit survives" { cut_after commit; }
@test "a new pool survives" { cut_after create; }
@test "a destroyed pool stays gone" { cut_after destroy; }
@test "a value survives" { cut_after put; }
@test "a restore survives" { cut_after restore; }
@test "a backup survives" { cut_after backup; }

@test "a backup is lost if the flush of its directory is removed" {
	backup_before
	SKIP_FLUSH='*/backups' backup_run
	lose_power
	run backup_after
	[ "$status" != 0 ]
}
