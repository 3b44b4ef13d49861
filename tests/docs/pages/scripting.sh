# shellcheck shell=bash
new_system 3
# shellcheck disable=SC2034 # shown reads it
output=$(fails dmg --json pool query tank)
shown scripting .
echo slurm:x:902:902::/:/bin/false >>/etc/passwd
echo slurm:x:902: >>/etc/group
block a-pool-for-each-job
block a-pool-for-each-job 2
block a-pool-for-each-job 3
rm /etc/daos/certs/admin.key
export DAOS_CONTROL_CONFIG=/etc/slurm/daos/control.yml

# run_script NAME JOB [USER]: as slurmctld does.
run_script() {
	runuser -u slurm -- env -i SLURM_JOB_ID="$2" SLURM_JOB_USER="${3:-root}" SLURM_JOB_GROUP="${3:-root}" "/etc/slurm/daos/$1"
}
run_script prolog 1017
kv cont create job-1017 box

# A repetition keeps the pool, and no job gets another user's.
run_script prolog 1017
fails run_script prolog 1017 alice
kv cont list job-1017 | grep box

# Only a missing pool counts as success.
mv /etc/slurm/daos/slurm.key{,.away}
fails run_script epilog 1017
mv /etc/slurm/daos/slurm.key{.away,}
holds '.pools | length == 1' pool list
run_script epilog 1017
holds '.pools | length == 0' pool list
run_script epilog 1017

run_script prolog 1018 robin@lab.example
run_script prolog 1018 robin@lab.example
run_script epilog 1018
