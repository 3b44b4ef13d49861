# shellcheck shell=bash
new_system 3
export job=17 size=256MB user=root group=root
block a-pool-for-each-job
kv cont create job-17 box

# Only a missing pool counts as success.
DAOS_CONTROL_CONFIG=/missing.yml fails block a-pool-for-each-job 2
holds '.pools | length == 1' pool list
block a-pool-for-each-job 2
holds '.pools | length == 0' pool list
block a-pool-for-each-job 2
