# shellcheck shell=bash
# Only the blocks without upstream's client.
export socket_dir=/var/run/daos_server
configure 3
sed -i '/^ *nr_xs_helpers:/a\  env_vars: [DAOS_DTX_BATCHED_ULT_MAX=0]' /etc/daos/daos_server.yml
start_system 3
block check-the-setting
printed '^1$'
fails block check-the-setting 1 host2
printed '^0$'
