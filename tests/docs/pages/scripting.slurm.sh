# shellcheck shell=bash
# The prolog and the epilog under Slurm, all on host1, which has no administrator's key by then.
for program in munged slurmctld slurmd sbatch; do
	command -v $program >/dev/null || skip "needs Slurm and munge"
done
# shellcheck source=scripting.sh
. "$SOURCE_DIR/tests/docs/pages/scripting.sh"
echo alice:x:903:904::/tmp:/bin/sh >>/etc/passwd
echo staff:x:904: >>/etc/group

# Slurm resolves no name on a host that has only the address 127.0.0.1.
ip address add 127.0.0.5/8 dev lo
install -d -m 0755 /run/munge /var/spool/slurmd
install -d -m 0700 /etc/munge /var/lib/munge /var/log/munge
install -d -o slurm /var/spool/slurmctld
mungekey --create
munged
cat >/etc/slurm/slurm.conf <<-END
	ClusterName=test
	SlurmctldHost=host1
	SlurmUser=slurm
	StateSaveLocation=/var/spool/slurmctld
	ProctrackType=proctrack/linuxproc
	SlurmdParameters=config_overrides
	SchedulerParameters=batch_sched_delay=0
	NodeName=host1 CPUs=1
	PartitionName=all Nodes=host1 Default=YES
	$(sed -n 's/^ *\(\w*logSlurmctld=\)/\1/p' "$SOURCE_DIR/docs/scripting.md")
END
echo CgroupPlugin=cgroup/v1 >/etc/slurm/cgroup.conf # which touches no cgroup that is not used
slurmctld -D >>/var/log/service.log 2>&1 &
slurmd -D >>/var/log/service.log 2>&1 &

# submit COMMAND: prints the job's id.
submit() { runuser -u alice -- sbatch --parsable --chdir /tmp --wrap "$1"; }
is_idle() { [ "$(sinfo -h -o %T)" = idle ]; }
# job_is JOB STATE. A job is COMPLETING until its epilog has ended.
job_is() { [ "$(squeue -h -t all -j "$1" -o %T)" = "$2" ]; }
has_no_pool() { holds '.pools | length == 0' pool list --no-query; }
# was_destroyed JOB: by the limited certificate.
was_destroyed() {
	holds "any(.events[]; .result == \"ok\" and .role == \"pools\" and .name == \"slurm\")" \
		system events --id pool_destroy --pool "job-$1"
}
eventually is_idle

echo "--- a job that completes"
job=$(submit 'touch started; until [ -e finish ]; do sleep 0.2; done')
eventually test -e /tmp/started
dmg pool get-acl "job-$job" | grep -x '# Owner: alice@'
dmg pool get-acl "job-$job" | grep -x '# Owner Group: staff@'
touch /tmp/finish
eventually job_is "$job" COMPLETED
eventually was_destroyed "$job"
has_no_pool

echo "--- a job that is cancelled while it runs, and one that has not started"
job=$(submit 'touch running; sleep infinity')
eventually test -e /tmp/running
waiting=$(submit true)
dmg pool update-acl "job-$job" --entry A::root@:rw
kv cont create "job-$job" box
scancel "$waiting" "$job"
eventually job_is "$job" CANCELLED
eventually job_is "$waiting" CANCELLED
eventually was_destroyed "$job"
has_no_pool

mapfile -t engines < <(sed -n 's/.* is ready: rank=.* pid=//p' "$HOSTS"/host[123]/var/log/service.log)
is_creating() { holds '.pools[0].state == "Creating"' pool list --no-query; }

echo "--- a job that is cancelled while the engines create its pool"
kill -STOP "${engines[@]}"
job=$(submit true)
eventually is_creating
scancel "$job"
eventually pgrep -f "^dmg --json pool destroy .* job-$job"
kill -CONT "${engines[@]}"
eventually job_is "$job" CANCELLED
eventually was_destroyed "$job"
has_no_pool

echo "--- a job that is cancelled while its creation waits for another"
kill -STOP "${engines[@]}"
dmg pool create --size 256MB job-first &
first=$!
eventually is_creating
job=$(submit true)
eventually pgrep -f "^dmg --json pool create job-$job "
scancel "$job"
eventually job_is "$job" CANCELLED
kill -CONT "${engines[@]}"
wait $first
eventually fails pgrep -f "^dmg --json pool create job-$job "
dmg pool destroy job-first
has_no_pool

# pools_created JOB N
pools_created() { holds "[.events[] | select(.result == \"ok\")] | length == $2" system events --id pool_create --pool "job-$1"; }
# runs_again JOB PID: another process than that one works on the job's pool.
runs_again() { pgrep -f "^dmg --json pool .* job-$1" | grep -qvx "$2"; }

# finish_prolog JOB: the engines go on, and the job runs once.
finish_prolog() {
	kill -CONT "${engines[@]}"
	eventually job_is "$1" COMPLETED
	scontrol show job "$1" | grep -w Restarts=0
	eventually was_destroyed "$1"
	has_no_pool
}

echo "--- a reconfiguration while the engines create the pool"
kill -STOP "${engines[@]}"
job=$(submit true)
eventually is_creating
first=$(pgrep -f "^dmg --json pool create job-$job ")
scontrol reconfigure
[[ $(slurmctld -V) == *' 22.'* ]] || eventually runs_again "$job" "$first"
finish_prolog "$job"

echo "--- a requeue, after which the job has an empty pool"
# shellcheck disable=SC2016 # the job expands it
job=$(submit 'touch run$SLURM_RESTART_COUNT; sleep infinity')
eventually test -e /tmp/run
dmg pool update-acl "job-$job" --entry A::root@:rw
kv cont create "job-$job" box
scontrol requeue "$job"
eventually job_is "$job" PENDING
eventually was_destroyed "$job"
scontrol update "JobId=$job" StartTime=now
eventually test -e /tmp/run1
pools_created "$job" 2
dmg pool update-acl "job-$job" --entry A::root@:rw
kv cont create "job-$job" box
scancel "$job"
eventually job_is "$job" CANCELLED
eventually has_no_pool

echo "--- a job whose prolog fails"
run_script prolog $((job + 1))
job=$(runuser -u alice -- sbatch --parsable --no-requeue --chdir /tmp --wrap 'touch unwanted')
eventually job_is "$job" CANCELLED
eventually has_no_pool
test ! -e /tmp/unwanted
