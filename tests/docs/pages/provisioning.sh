# shellcheck shell=bash
configure 1
systemctl start daos_server
block format
printed '^engine 0: '
[ -z "$(ls -A /mnt/daos0)" ]
block format 2
shown provisioning '^/mnt/daos0 +CTL_SUCCESS'
shown provisioning '^SCM Mount'
eventually joined 1
