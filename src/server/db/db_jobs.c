/* Each job can be repeated after a crash: the directory is examined again, and nothing is deleted. */
#include "server/db/db_jobs.h"

#include <assert.h>
#include <string.h>

#include "migrate/migrate.h"
#include "server/db/db_private.h"
#include "system/image.h"

void
srv_db_job_init(struct srv_db_job *job, struct srv_db *s, struct srv_takeover *takeover)
{
	const struct srv_net *net = &s->host->net;
	/* Only the configured list decides which replica bootstraps. */
	bool         first    = s->life.state == SRV_LIFE_BOOTSTRAPPING;
	char *const *replicas = first ? net->configured.v : net->replicas.v;
	size_t       n        = first ? net->configured.n : net->replicas.n;

	*job = (struct srv_db_job){.arg         = s,
				   .state       = s->life.state,
				   .dir         = stor_raft_dir(s->storage),
				   .address     = net->replica_addr,
				   .system_id   = har_harness_system_id(s->harness),
				   .followed    = har_harness_database(s->harness),
				   .was_serving = s->life.next == SRV_LIFE_SERVING,
				   .target      = s->life.target,
				   .reason      = s->life.reason,
				   .vote        = s->life.vote,
				   .takeover    = takeover,
				   .fault       = FAULT_INIT};
	for (size_t i = 0; job->err == 0 && i < n; i++) {
		char *copy = strdup(replicas[i]);

		job->err = copy != NULL ? vec_push(&job->replicas, copy) : -ENOMEM;
		if (job->err < 0)
			free(copy);
	}
}

void
srv_db_job_fini(struct srv_db_job *job)
{
	vec_free_all(&job->replicas);
	job->takeover = srv_takeover_free(job->takeover);
}

static struct sys_db_opts
options(const struct srv_db_job *job)
{
	return (struct sys_db_opts){.dir             = job->dir,
				    .address         = job->address,
				    .system_id       = job->system_id,
				    .followed_number = job->followed.number,
				    .replicas        = (const char *const *)job->replicas.v,
				    .n_replicas      = job->replicas.n};
}

/*
 * Keeps a second record of the generation beside the directory. It only spares a later restore a
 * conflict, so errors are ignored: a full disk must not keep the database closed.
 */
static void
remember(struct srv_db_job *job, const struct sys_generation *g)
{
	(void)sys_generation_remember(job->dir, g, NULL);
}

/* The members are polled before the log is applied, so they are read from the files. */
static void
read_members(struct srv_db_job *job)
{
	struct sys_image image;

	if (sys_image_load(job->dir, &image, NULL) < 0)
		return; /* opening reports the error */
	srv_member_sample_pick(sys_image_members(&image), &job->members);
	sys_image_fini(&image);
}

static int
examine(struct srv_db_job *job)
{
	struct srv_life_directory *d    = &job->directory;
	struct sys_db_opts         opts = options(job);
	struct sys_generation      last;
	int r = srv_takeover_new(job->dir, &job->takeover, &job->kept, &job->fault);

	if (r == 0)
		r = sys_db_inspect(&opts, &d->found, &job->group, &job->fault);
	if (r < 0)
		return r;
	d->n_voters = sys_group_voters(&job->group);
	for (size_t i = 0; i < job->group.n_servers; i++)
		d->is_in_group =
		    d->is_in_group || str_eq(job->group.servers[i].address, job->address);
	d->has_traces = rep_dir_was_set_aside(job->dir) || mig_dir_has_backup(job->dir);
	if (job->takeover != NULL) {
		srv_takeover_describe(job->takeover, d);
		return 0;
	}
	if (d->found == SYS_DB_NOTHING) {
		/* A damaged file does no harm here, because ADOPTING writes it again. */
		(void)sys_generation_read(job->dir, &d->generation, NULL);
		/* The next copy may have the same generation. At worst, a poll corrects the record. */
		(void)sys_conflicts_remove(job->dir);
		return 0;
	}
	r = sys_generation_read(job->dir, &d->generation, &job->fault);
	if (r < 0)
		return r;
	/* If this fails, the identity is still in the attribute. */
	(void)sys_generation_complete(job->dir, &d->generation, NULL);
	job->is_first_open = !sys_generation_recall(job->dir, &last) || last.id != d->generation.id;
	remember(job, &d->generation);
	sys_superseded_read(job->dir, &d->generation, &job->superseded);
	d->other_running_id = job->superseded.other_running_id;
	job->conflicts_err  = sys_conflicts_read(job->dir, &d->generation, &job->conflicts);
	if (!job->was_serving)
		read_members(job);
	return 0;
}

static int
adopt(struct srv_db_job *job)
{
	int r = sys_generation_adopt(job->dir, &job->target, &job->fault);

	if (r == 0)
		remember(job, &job->target);
	return r;
}

static int
set_aside(struct srv_db_job *job)
{
	int r = 0;

	assert(job->reason != SRV_DISCARD_NONE);
	if (job->reason == SRV_DISCARD_TAKEOVER)
		r = mig_make_blank(job->dir, &job->kept, &job->fault);
	else if (sys_db_exists(job->dir))
		r = rep_dir_set_aside(job->dir, job->kept.path, sizeof(job->kept.path),
				      &job->fault);
	if (r < 0) {
		job->kept.path[0] = '\0';
		return r;
	}
	/* A removed replica receives no new copy. */
	return job->reason == SRV_DISCARD_REMOVED ? r : adopt(job);
}

static int
run(struct srv_db_job *job)
{
	struct sys_db_opts opts = options(job);

	switch (job->state) {
	case SRV_LIFE_EXAMINING:
		return examine(job);
	case SRV_LIFE_BOOTSTRAPPING:
	case SRV_LIFE_MOVING:
		return sys_db_prepare(&opts, &job->fault);
	case SRV_LIFE_CONVERTING:
		return srv_takeover_convert(job->takeover, job->address, &job->vote, &job->kept,
					    job->summary, &job->fault);
	case SRV_LIFE_SETTING_ASIDE:
		return set_aside(job);
	case SRV_LIFE_ADOPTING:
		return adopt(job);
	default:
		assert(job->state == SRV_LIFE_AMENDING);
		return sys_generation_write(job->dir, &job->target, &job->fault);
	}
}

void
srv_db_job_run(void *job)
{
	((struct srv_db_job *)job)->err = run(job);
}
