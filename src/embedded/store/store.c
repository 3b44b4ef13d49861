/*
 * The loop's side of the store: checks what is asked for, makes a job of it, and gives it to the
 * target's thread.
 */
#include <string.h>
#include <uuid/uuid.h>

#include "common/str.h"
#include "store/store_private.h"

struct store {
	struct store_opts opts;
	struct smd       *smd;
	struct answers   *answers;
	struct target    *targets;
	unsigned          n_started;
	bool              closing; /* callbacks may still ask for something: refused */
};

/* ---- life ---- */

static int
copy_opts(struct store *s, const struct store_opts *o)
{
	struct store_device *devices = calloc(MAX(o->n_devices, 1UL), sizeof(*devices));

	s->opts         = *o;
	s->opts.dir     = strdup(o->dir);
	s->opts.devices = devices;
	s->targets      = calloc(o->targets, sizeof(*s->targets));
	if (devices == NULL || s->opts.dir == NULL || s->targets == NULL)
		return -ENOMEM;
	if (o->n_devices > 0)
		memcpy(devices, o->devices, o->n_devices * sizeof(*devices));
	return 0;
}

struct unfinished {
	VEC(struct smd_shard) rows;
	int err;
};

static void
note_unfinished(const struct smd_shard *row, void *arg)
{
	struct unfinished *u = arg;

	if (row->state != SMD_READY && u->err == 0)
		u->err = vec_push(&u->rows, *row);
}

/* Shards that a crash left half made or half removed go. */
static int
clean_up(struct store *s, struct fault *f)
{
	struct unfinished u = {0};
	int               r;

	smd_each(s->smd, note_unfinished, &u);
	r = u.err;
	vec_foreach (&u.rows, row) {
		if (r == 0)
			r = shard_remove(s->opts.dir, row->pool, row->target);
		if (r == 0)
			r = smd_remove(s->smd, row->pool, row->target);
	}
	vec_fini(&u.rows);
	return r < 0 ? fault_plain(f, r, "removing an unfinished shard in %s: %s", s->opts.dir,
				   strerror(-r))
		     : 0;
}

static int
start_targets(struct store *s)
{
	int r = 0;

	for (unsigned i = 0; i < s->opts.targets && r == 0; i++) {
		struct target *t = &s->targets[i];

		t->opts    = &s->opts;
		t->smd     = s->smd;
		t->answers = s->answers;
		t->index   = i;
		r          = target_start(t);
		s->n_started += r == 0;
	}
	return r;
}

int
store_open(struct loop *l, const struct store_opts *o, struct store **ret, struct fault *f)
{
	struct store *s;
	int           r;

	if (o->targets == 0 || o->targets > STORE_TARGETS_MAX)
		return fault_plain(f, -EINVAL, "%u targets: 1 to %d are possible", o->targets,
				   STORE_TARGETS_MAX);
	s = calloc(1, sizeof(*s));
	r = s != NULL ? copy_opts(s, o) : -ENOMEM;
	if (r == 0)
		r = answers_new(l, &s->answers);
	if (r < 0) {
		store_close(s);
		return fault_plain(f, r, "%s: %s", o->dir, strerror(-r));
	}
	r = smd_open(o, &s->smd, f);
	if (r == 0)
		r = clean_up(s, f);
	if (r == 0) {
		r = start_targets(s);
		if (r < 0)
			(void)fault_plain(f, r, "threads of targets: %s", strerror(-r));
	}
	if (r < 0) {
		store_close(s);
		return r;
	}
	*ret = s;
	return 0;
}

struct store *
store_close(struct store *s)
{
	if (s == NULL)
		return NULL;
	s->closing = true;
	for (unsigned i = 0; i < s->n_started; i++)
		target_stop(&s->targets[i]);
	answers_free(s->answers);
	smd_close(s->smd);
	free(s->targets);
	free((char *)s->opts.dir);
	free((struct store_device *)s->opts.devices);
	free(s);
	return NULL;
}

/* ---- jobs ---- */

static int
new_job(const struct store *s, enum job_op op, const struct uuid *pool, unsigned target, void *arg,
	struct job **ret)
{
	struct job *j;

	if (target >= s->opts.targets)
		return -EINVAL;
	if (s->closing)
		return -ECANCELED;
	j = calloc(1, sizeof(*j));
	if (j == NULL)
		return -ENOMEM;
	if (uuid_parse(pool->s, j->pool) != 0) {
		free(j);
		return -EINVAL;
	}
	j->op  = op;
	j->arg = arg;
	*ret   = j;
	return 0;
}

/* A job about an entry: with the container, and the key unless it has no bytes. */
static int
new_entry_job(const struct store *s, enum job_op op, const struct store_at *at, size_t min_key,
	      void *arg, struct job **ret)
{
	struct job *j;
	int         r;

	if (at->key_len < min_key || at->key_len > STORE_KEY_MAX)
		return -EINVAL;
	r = new_job(s, op, &at->pool, at->target, arg, &j);
	if (r < 0)
		return r;
	if (uuid_parse(at->cont.s, j->key_bytes) != 0) {
		free(j);
		return -EINVAL;
	}
	if (at->key_len > 0)
		memcpy(j->key_bytes + 16, at->key, at->key_len);
	j->key = (MDB_val){.mv_data = j->key_bytes, .mv_size = 16 + at->key_len};
	*ret   = j;
	return 0;
}

int
store_shard_create(struct store *s, const struct uuid *pool, unsigned target, uint64_t scm_bytes,
		   uint64_t data_bytes, uint32_t maker, store_done_cb cb, void *arg)
{
	struct job *j;
	int         r = scm_bytes < STORE_SHARD_MIN || scm_bytes > INT64_MAX
			    ? -EINVAL
			    : new_job(s, JOB_CREATE, pool, target, arg, &j);

	if (r < 0)
		return r;
	j->cb.done    = cb;
	j->scm_bytes  = scm_bytes - scm_bytes % 4096;
	j->data_bytes = data_bytes;
	j->maker      = maker;
	target_submit(&s->targets[target], j);
	return 0;
}

int
store_shard_destroy(struct store *s, const struct uuid *pool, unsigned target, store_done_cb cb,
		    void *arg)
{
	struct job *j;
	int         r = new_job(s, JOB_DESTROY, pool, target, arg, &j);

	if (r < 0)
		return r;
	j->cb.done = cb;
	target_submit(&s->targets[target], j);
	return 0;
}

int
store_shard_space(struct store *s, const struct uuid *pool, unsigned target, store_space_cb cb,
		  void *arg)
{
	struct job *j;
	int         r = new_job(s, JOB_SPACE, pool, target, arg, &j);

	if (r < 0)
		return r;
	j->cb.space = cb;
	target_submit(&s->targets[target], j);
	return 0;
}

struct each_shard {
	store_shard_fn fn;
	void          *arg;
};

static void
show_shard(const struct smd_shard *row, void *arg)
{
	struct each_shard      *e = arg;
	struct store_shard_info i = {.target     = row->target,
				     .scm_bytes  = row->scm_bytes,
				     .data_bytes = row->data_bytes,
				     .maker      = row->maker,
				     .data_id    = row->n_clusters > 0 ? row->clusters[0] + 1 : 0,
				     .damage     = row->damaged && row->damage == NULL ? "damaged"
										       : row->damage};

	if (row->state != SMD_READY)
		return;
	uuid_unparse_lower(row->pool, i.pool.s);
	if (row->n_clusters > 0)
		uuid_unparse_lower(row->device, i.device.s);
	e->fn(&i, e->arg);
}

void
store_shards(struct store *s, store_shard_fn fn, void *arg)
{
	struct each_shard e = {.fn = fn, .arg = arg};

	smd_each(s->smd, show_shard, &e);
}

int
store_device_info(struct store *s, const struct uuid *device, struct store_device_info *ret)
{
	uint8_t raw[16];

	return uuid_parse(device->s, raw) == 0 ? smd_device_info(s->smd, raw, ret) : -ENOENT;
}

int
store_device_set_faulty(struct store *s, const struct uuid *device)
{
	uint8_t raw[16];

	return uuid_parse(device->s, raw) == 0 ? smd_set_faulty(s->smd, raw) : -ENOENT;
}

int
store_put(struct store *s, const struct store_at *at, const void *value, size_t len,
	  store_done_cb cb, void *arg)
{
	struct job *j;
	int         r = len == 0 || len > STORE_PART_BYTES ? -EINVAL
							   : new_entry_job(s, JOB_PUT, at, 1, arg, &j);

	if (r < 0)
		return r;
	j->cb.done = cb;
	j->data    = value;
	j->len     = len;
	target_submit(&s->targets[at->target], j);
	return 0;
}

int
store_put_begin(struct store *s, const struct store_at *at, uint64_t size_bytes, store_begin_cb cb,
		void *arg)
{
	struct job *j;
	int         r = size_bytes == 0 || size_bytes > STORE_VALUE_MAX
			    ? -EINVAL
			    : new_entry_job(s, JOB_BEGIN, at, 1, arg, &j);

	if (r < 0)
		return r;
	j->cb.begin   = cb;
	j->size_bytes = size_bytes;
	target_submit(&s->targets[at->target], j);
	return 0;
}

int
store_put_part(struct store *s, const struct store_at *at, uint64_t version, uint32_t part,
	       const void *data, size_t len, store_done_cb cb, void *arg)
{
	struct job *j;
	int         r = len == 0 || len > STORE_PART_BYTES ? -EINVAL
							   : new_entry_job(s, JOB_PART, at, 1, arg, &j);

	if (r < 0)
		return r;
	j->cb.done = cb;
	j->version = version;
	j->part    = part;
	j->data    = data;
	j->len     = len;
	target_submit(&s->targets[at->target], j);
	return 0;
}

int
store_put_end(struct store *s, const struct store_at *at, uint64_t version, store_done_cb cb,
	      void *arg)
{
	struct job *j;
	int         r = new_entry_job(s, JOB_END, at, 1, arg, &j);

	if (r < 0)
		return r;
	j->cb.done = cb;
	j->version = version;
	target_submit(&s->targets[at->target], j);
	return 0;
}

int
store_get(struct store *s, const struct store_at *at, uint64_t version, uint32_t part,
	  store_get_cb cb, void *arg)
{
	struct job *j;
	int         r = new_entry_job(s, JOB_GET, at, 1, arg, &j);

	if (r < 0)
		return r;
	j->cb.get  = cb;
	j->version = version;
	j->part    = part;
	target_submit(&s->targets[at->target], j);
	return 0;
}

int
store_delete(struct store *s, const struct store_at *at, store_done_cb cb, void *arg)
{
	struct job *j;
	int         r = new_entry_job(s, JOB_DELETE, at, 1, arg, &j);

	if (r < 0)
		return r;
	j->cb.done = cb;
	target_submit(&s->targets[at->target], j);
	return 0;
}

int
store_list(struct store *s, const struct store_at *at, unsigned max, store_list_cb cb, void *arg)
{
	struct job *j;
	int         r = max == 0 ? -EINVAL : new_entry_job(s, JOB_LIST, at, 0, arg, &j);

	if (r < 0)
		return r;
	j->cb.list = cb;
	j->max     = MIN(max, STORE_LIST_MAX);
	target_submit(&s->targets[at->target], j);
	return 0;
}

int
store_cont_destroy(struct store *s, const struct store_at *at, store_done_cb cb, void *arg)
{
	struct job *j;
	int         r = new_entry_job(s, JOB_CONT_DESTROY, at, 0, arg, &j);

	if (r < 0)
		return r;
	j->cb.done = cb;
	target_submit(&s->targets[at->target], j);
	return 0;
}
