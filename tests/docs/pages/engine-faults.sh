# shellcheck shell=bash
# Only the blocks without upstream's client. tests/upstream/engine_faults.bats shows that they repair the parity.
export socket_dir=/var/run/daos_server pool=tank rank=1
configure 3
sed -i '/^ *nr_xs_helpers:/a\  env_vars: [DAOS_DTX_BATCHED_ULT_MAX=0]' /etc/daos/daos_server.yml
start_system 3
block check-the-setting
printed '^1$'
fails block check-the-setting 1 host2
printed '^0$'

dmg pool create --scm-size 64MB tank
block repair-by-rebuilding-the-rank
eventually holds '.disabled_ranks == [1] and .rebuild.state != "busy"' pool query tank
block repair-by-rebuilding-the-rank 2
eventually holds '.active_targets == 3' pool query tank
