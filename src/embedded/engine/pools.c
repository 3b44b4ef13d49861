/*
 * Replicas of pool services on this rank: opened when a pool is created or this engine starts, closed and removed with
 * the pool.
 */
#include "engine/io.h"
#include "engine/pools.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "common/dir.h"
#include "common/fs.h"
#include "common/str.h"
#include "engine/elog.h"
#include "engine/ranks.h"

#define REPORT_AGAIN_MS 2000
#define DIR_MODE        0770

char *
eng_replica_address(uint32_t rank, char buf[ENG_ADDRESS_MAX])
{
	(void)snprintf(buf, ENG_ADDRESS_MAX, "%u", rank);
	return buf;
}

struct eng_replica *
eng_replica_find(struct engine *e, const char *pool)
{
	if (e->pools == NULL) /* the engine ends, and the store's last work asks */
		return NULL;
	vec_foreach (&e->pools->replicas, r)
		if (str_eq((*r)->pool.s, pool))
			return *r;
	return NULL;
}

struct eng_replica *
eng_replica_leading(struct engine *e, const char *pool)
{
	struct eng_replica *r = eng_replica_find(e, pool);

	return r != NULL && r->svc != NULL && ps_svc_is_leader(r->svc) ? r : NULL;
}

size_t
eng_replica_ranks(const struct eng_replica *r, uint32_t *ret)
{
	struct rep_info i;
	size_t          n = 0;

	rep_node_info(ps_svc_node(r->svc), &i);
	for (size_t s = 0; s < i.n_servers && n < PS_REPLICAS_MAX; s++) {
		uint32_t rank;
		size_t   at = n;

		if (!i.servers[s].voter || str_to_u32(i.servers[s].address, 10, &rank) < 0)
			continue;
		for (; at > 0 && ret[at - 1] > rank; at--)
			ret[at] = ret[at - 1];
		ret[at] = rank;
		n++;
	}
	return n;
}

/* ---- telling the server ---- */

/* The replica may be gone when the server answers. */
struct told {
	struct engine *e;
	struct uuid    pool;
};

static void
reported(int err, void *arg)
{
	struct told         t = *(struct told *)arg;
	struct eng_replica *r = eng_replica_find(t.e, t.pool.s);

	free(arg);
	if (r == NULL || r->svc == NULL || !ps_svc_is_leader(r->svc) || err == 0)
		return;
	eng_debug(mgmt, MGMT, "pool %s: the server did not take the list of replicas: %s", t.pool.s,
		  strerror(-err));
	loop_timer_start(r->report_timer, REPORT_AGAIN_MS, 0);
}

static void
report(struct loop_timer *t, void *arg)
{
	struct eng_replica *r    = arg;
	struct told        *told = malloc(sizeof(*told));
	uint32_t            ranks[PS_REPLICAS_MAX];
	struct rep_info     i;

	if (r->svc == NULL || !ps_svc_is_leader(r->svc)) {
		free(told);
		return;
	}
	rep_node_info(ps_svc_node(r->svc), &i);
	if (told != NULL) {
		*told = (struct told){.e = r->e, .pool = r->pool};
		if (eng_report_pool_replicas(r->e, r->pool.s, ranks, eng_replica_ranks(r, ranks),
					     i.term, reported, told) == 0)
			return;
	}
	free(told);
	loop_timer_start(t, REPORT_AGAIN_MS, 0);
}

void
eng_replica_report(struct eng_replica *r)
{
	loop_timer_start(r->report_timer, 0, 0);
}

/* ---- life of a replica ---- */

static int32_t
reopen(const struct ps_state *s, struct ps_edit *e, void *arg)
{
	return ps_rule_reopen(s, e);
}

static void
reopened(int32_t status, void *arg)
{
	/* a failure is the next leader's: this one has lost its place or ends */
}

/*
 * A destroy closes a pool before it is marked as being destroyed. When everybody ended in between nobody would go on with that, and
 * nobody could use the pool; a destroy that does go on does not need it closed any more.
 */
static void
take_connections(struct eng_replica *r)
{
	if (ps_svc_state(r->svc)->pool.closed)
		(void)ps_svc_change(r->svc, "reopen", reopen, reopened, r); /* as reopened() */
}

static void
on_leadership(bool is_leader, void *arg)
{
	struct eng_replica *r = arg;

	eng_log(mgmt, INFO, "pool %s: this rank %s its service", r->pool.s,
		is_leader ? "leads" : "no longer leads");
	if (r->founding != NULL)
		eng_founding_goes_on(r);
	else if (is_leader)
		eng_replica_report(r);
	if (is_leader) {
		take_connections(r);
		eng_replica_heal(r);
	}
}

static void
on_fatal(const struct fault *f, void *arg)
{
	struct eng_replica *r = arg;

	eng_log(mgmt, ERROR, "pool %s: its service on this rank has stopped: %s", r->pool.s,
		f->description);
}

static struct eng_replica *
replica_free(struct eng_replica *r)
{
	if (r == NULL)
		return NULL;
	(void)loop_timer_free(r->report_timer); /* always NULL */
	(void)loop_timer_free(r->heal_timer);   /* always NULL */
	free(r->dir);
	free(r);
	return NULL;
}

static struct eng_replica *
replica_new(struct engine *e, const char *pool)
{
	struct eng_replica *r = calloc(1, sizeof(*r));

	if (r == NULL)
		return NULL;
	r->e         = e;
	r->transport = (struct rep_transport){.send = eng_links_send, .arg = r};
	r->dir       = str_format("%s/%s/%s", e->opts.storage, ENG_POOL_DIR, pool);
	if (r->dir == NULL || uuid_from_text(pool, &r->pool) < 0 ||
	    loop_timer_new(e->loop, report, r, &r->report_timer) < 0 ||
	    loop_timer_new(e->loop, eng_replica_heal_now, r, &r->heal_timer) < 0)
		return replica_free(r);
	return r;
}

int
eng_replica_open(struct engine *e, const char *pool, struct eng_replica **ret, struct fault *f)
{
	char                address[ENG_ADDRESS_MAX];
	struct eng_replica *r = replica_new(e, pool);
	struct ps_svc_opts  opts;
	int                 n;

	if (r == NULL || vec_reserve(&e->pools->replicas, e->pools->replicas.n + 1) < 0) {
		(void)replica_free(r); /* always NULL */
		return fault_plain(f, -ENOMEM, "out of memory");
	}
	opts = (struct ps_svc_opts){.host          = e->pools->host,
				    .dir           = r->dir,
				    .address       = eng_replica_address(e->group.rank, address),
				    .transport     = &r->transport,
				    .on_leadership = on_leadership,
				    .on_fatal      = on_fatal,
				    .arg           = r};
	n    = ps_svc_open(e->loop, &opts, &r->svc, f);
	if (n < 0) {
		(void)replica_free(r); /* always NULL */
		return n;
	}
	e->pools->replicas.v[e->pools->replicas.n++] = r;
	if (ret != NULL)
		*ret = r;
	return 0;
}

/* A replica on its way out. */
struct closing {
	struct eng_replica *r;
	bool                remove;
	loop_fn             done;
	void               *arg;
};

/* Moved away first, so that what a crash leaves is never taken for a replica. */
static void
remove_files(struct engine *e, const char *pool, const char *dir)
{
	_cleanup_(freep) char *zombie = str_format("%s/ZOMBIES/svc-%s", e->opts.storage, pool);
	_cleanup_(freep) char *parent = fs_join(dir, "..");
	int                    r;

	if (zombie == NULL || parent == NULL || !fs_exists(dir))
		return;
	(void)fs_remove_tree(zombie); /* a failure shows in rename() */
	r = rename(dir, zombie) == 0 ? fs_fsync_dir(parent) : -errno;
	if (r == 0)
		r = fs_remove_tree(zombie);
	if (r < 0)
		eng_log(mgmt, ERROR, "%s: cannot be removed: %s", dir, strerror(-r));
}

static void
replica_closed(void *arg)
{
	struct closing c = *(struct closing *)arg;
	struct engine *e = c.r->e;

	free(arg);
	if (c.remove)
		remove_files(e, c.r->pool.s, c.r->dir);
	(void)replica_free(c.r); /* always NULL */
	e->pools->closing--;
	if (c.done != NULL)
		c.done(c.arg);
}

static void
replica_close(struct eng_replica *r, bool remove, loop_fn done, void *arg)
{
	struct eng_pools *p   = r->e->pools;
	struct ps_svc    *svc = r->svc;
	struct closing   *c   = malloc(sizeof(*c));

	assert(c != NULL); /* a few bytes; without them the files could not be given back */
	*c = (struct closing){.r = r, .remove = remove, .done = done, .arg = arg};
	for (size_t i = 0; i < p->replicas.n; i++) {
		if (p->replicas.v[i] == r) {
			vec_remove(&p->replicas, i);
			break;
		}
	}
	loop_timer_stop(r->report_timer);
	loop_timer_stop(r->heal_timer);
	if (r->founding != NULL)
		eng_founding_cancel(r);
	p->closing++;
	r->svc = NULL;
	ps_svc_close(svc, replica_closed, c);
}

void
eng_replica_destroy(struct engine *e, const char *pool, loop_fn done, void *arg)
{
	struct eng_replica    *r   = eng_replica_find(e, pool);
	_cleanup_(freep) char *dir = NULL;

	if (r != NULL) {
		replica_close(r, true, done, arg);
		return;
	}
	dir = str_format("%s/%s/%s", e->opts.storage, ENG_POOL_DIR, pool);
	if (dir != NULL)
		remove_files(e, pool, dir);
	if (done != NULL)
		done(arg);
}

/* ---- start and end ---- */

static bool
is_half_removed(const char *name)
{
	return str_starts(name, "svc-");
}

static bool
is_half_made(const char *name)
{
	return str_ends(name, ".new");
}

/* What a crash left in a directory below the storage's. */
static void
remove_leftovers(struct engine *e, const char *name, bool (*is_one)(const char *name))
{
	_cleanup_(freep) char *dir = str_format("%s/%s", e->opts.storage, name);

	dir_foreach (dir, entry) {
		_cleanup_(freep) char *path = NULL;

		if (!is_one(entry.name))
			continue;
		path = str_format("%s/%s", dir, entry.name);
		if (path == NULL || fs_remove_tree(path) < 0)
			eng_log(mgmt, ERROR, "%s/%s cannot be removed", dir, entry.name);
	}
}

static void
start_next(void *arg)
{
	struct engine    *e = arg;
	struct eng_pools *p = e->pools;
	struct fault      f = FAULT_INIT;
	char             *pool;

	if (p->n_starting == 0 || e->state == ENG_STATE_STOPPING)
		return;
	pool = p->starting[--p->n_starting];
	if (eng_replica_find(e, pool) == NULL && eng_replica_open(e, pool, NULL, &f) < 0)
		eng_log(mgmt, ERROR, "pool %s: its service cannot start on this rank: %s", pool,
			f.description);
	free(pool);
	if (p->n_starting > 0 && loop_post(e->loop, start_next, e) < 0)
		eng_log(mgmt, ERROR, "no memory to start %zu services of pools", p->n_starting);
}

void
eng_pools_start(struct engine *e)
{
	_cleanup_(freep) char *dir = str_format("%s/%s", e->opts.storage, ENG_POOL_DIR);
	struct eng_pools      *p   = e->pools;

	if (dir == NULL || fs_mkdir_all(dir, DIR_MODE) < 0) {
		eng_log(mgmt, ERROR, "%s/%s: %s", e->opts.storage, ENG_POOL_DIR, strerror(errno));
		return;
	}
	remove_leftovers(e, "ZOMBIES", is_half_removed);
	remove_leftovers(e, ENG_POOL_DIR, is_half_made);
	dir_foreach (dir, entry) {
		struct uuid uuid;
		char      **v;

		if (uuid_from_text(entry.name, &uuid) < 0)
			continue;
		v = realloc(p->starting, (p->n_starting + 1) * sizeof(*v));
		if (v == NULL)
			break;
		p->starting      = v;
		v[p->n_starting] = strdup(uuid.s);
		if (v[p->n_starting] == NULL)
			break;
		p->n_starting++;
	}
	if (p->n_starting > 0 && loop_post(e->loop, start_next, e) < 0)
		eng_log(mgmt, ERROR, "no memory to start services of pools");
}

int
eng_pools_open(struct engine *e, struct fault *f)
{
	int r;

	e->pools = calloc(1, sizeof(*e->pools));
	if (e->pools == NULL)
		return fault_plain(f, -ENOMEM, "out of memory");
	r = rep_host_new(e->loop, &e->pools->host);
	if (r == 0)
		r = eng_shards_serve(e);
	if (r == 0)
		r = eng_links_serve(e);
	if (r == 0)
		r = eng_pool_calls_serve(e);
	if (r == 0)
		r = eng_find_serve(e);
	if (r == 0)
		r = eng_io_serve(e);
	return r < 0 ? fault_plain(f, r, "requests about pools cannot be served: %s", strerror(-r))
		     : 0;
}

void
eng_pools_close(struct engine *e)
{
	struct eng_pools *p = e->pools;

	if (p == NULL)
		return;
	eng_searches_cancel(e);
	eng_questions_cancel(e);
	while (p->replicas.n > 0)
		replica_close(p->replicas.v[p->replicas.n - 1], false, NULL, NULL);
	while (p->closing > 0)
		(void)loop_run_once(e->loop, true); /* each has its own end */
	while (p->n_starting > 0)
		free(p->starting[--p->n_starting]);
}

void
eng_pools_free(struct engine *e)
{
	struct eng_pools *p = e->pools;

	if (p == NULL)
		return;
	eng_links_free(e);
	(void)rep_host_free(p->host); /* always NULL */
	free(p->starting);
	vec_fini(&p->replicas);
	vec_fini(&p->handles);
	vec_fini(&p->marks);
	free(p);
	e->pools = NULL;
}
