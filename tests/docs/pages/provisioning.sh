# shellcheck shell=bash
configure 1
systemctl start daos_server
block format
printed '^engine 0: '
[ -z "$(ls -A /mnt/daos0)" ]
block format 2
printed '^/mnt/daos0 +CTL_SUCCESS'
eventually joined 1
