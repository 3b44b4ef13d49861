# Control groups for containers that run side by side. Without their own, their services would share those of the others.
# shellcheck shell=bash

# The control groups of this process in which systemd tracks services, on either version of cgroups.
own_cgroups() {
	local mount
	for mount in $(findmnt -n -o TARGET -t cgroup2); do
		echo "$mount$(sed -n 's/^0:://p' /proc/self/cgroup)"
	done
	sed -n 's|^[0-9]*:name=systemd:|/sys/fs/cgroup/systemd|p' /proc/self/cgroup
}

# Moves the calling subshell into new groups.
enter_new_cgroups() {
	local cgroup
	for cgroup in $(own_cgroups); do
		mkdir "$cgroup/daos-$$-$BASHPID"
		echo $BASHPID >"$cgroup/daos-$$-$BASHPID/cgroup.procs"
	done
}

# Removes the groups of this script's subshells, which must have ended.
remove_cgroups() {
	local cgroup
	for cgroup in $(own_cgroups); do
		find "$cgroup"/daos-$$-* -depth -type d -delete
	done
}
