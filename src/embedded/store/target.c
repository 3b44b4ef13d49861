/*
 * A target's thread. It takes all jobs that wait, does the writes to one shard that stand in a row
 * in one transaction, and answers them when that is durable.
 */
#include <string.h>
#include <sys/eventfd.h>
#include <time.h>
#include <uuid/uuid.h>

#include "common/log.h"
#include "common/open_files.h"
#include "common/str.h"
#include "store/label.h"
#include "store/store_private.h"

#define GROUP_MAX_WRITES 1024
#define GROUP_MAX_READS  32
#define READ_BYTES       (16 * MIB) /* from the device, under way at a time */
#define ANSWER_BYTES     (2 * MIB)
#define GROUP_MAX_BYTES  (32 * MIB) /* LMDB keeps what a transaction changes in memory */
#define OPEN_MAX         64         /* shards kept open by a target; each takes two descriptors */
#define OTHER_FDS        5          /* of a target: device, first block, ring, a new shard */
#define REPORT_PAUSE_S   60

/* ---- answers ---- */

#define SPARES_MAX GROUP_MAX_READS

struct answers {
	int             fd; /* eventfd, tells the loop that there are some */
	struct loop_fd *watch;
	pthread_mutex_t lock;
	struct job     *head, **tail;
	/* Buffers of reads, because fresh memory costs as much as reading into it. */
	void  *spares[SPARES_MAX];
	size_t n_spares;
	/* the loop's: */
	bool           running; /* callbacks, which may ask for more */
	struct target *held;    /* targets to wake when they have all run */
};

static void *
take_spare(struct answers *a)
{
	void *p;

	pthread_mutex_lock(&a->lock);
	p = a->n_spares > 0 ? a->spares[--a->n_spares] : NULL;
	pthread_mutex_unlock(&a->lock);
	return p;
}

static void
keep_spare(struct answers *a, void *buffer)
{
	pthread_mutex_lock(&a->lock);
	if (a->n_spares < SPARES_MAX)
		a->spares[a->n_spares++] = TAKE_PTR(buffer);
	pthread_mutex_unlock(&a->lock);
	free(buffer);
}

static void
answer(struct answers *a, struct job *j)
{
	bool ok = j->err == 0;

	switch (j->op) {
	case JOB_SPACE:
		j->cb.space(j->err, ok ? &j->space : NULL, j->arg);
		break;
	case JOB_BEGIN:
		j->cb.begin(j->err, j->version, j->arg);
		break;
	case JOB_GET:
		j->cb.get(j->err, ok ? &j->value : NULL, j->arg);
		break;
	case JOB_LIST:
		j->cb.list(j->err, j->items, ok ? j->n_items : 0, j->arg);
		break;
	case JOB_REPORT:
		j->cb.report(j->buffer, j->arg);
		break;
	default:
		j->cb.done(j->err, j->arg);
		break;
	}
	free(j->items);
	vec_fini(&j->bulks);
	if (j->is_spare)
		keep_spare(a, j->buffer);
	else
		free(j->buffer);
	free(j);
}

static void
wake(struct target *t)
{
	pthread_mutex_lock(&t->lock);
	pthread_cond_signal(&t->wake);
	pthread_mutex_unlock(&t->lock);
}

static void
run_answers(struct answers *a)
{
	struct job    *list, *next;
	struct target *t;

	pthread_mutex_lock(&a->lock);
	list    = a->head;
	a->head = NULL;
	a->tail = &a->head;
	pthread_mutex_unlock(&a->lock);
	a->running = true;
	for (; list != NULL; list = next) {
		next = list->next;
		answer(a, list);
	}
	a->running = false;
	while ((t = a->held) != NULL) {
		a->held    = t->next_held;
		t->is_held = false;
		wake(t);
	}
}

static void
answers_arrived(struct loop_fd *w, int fd, int events, int error, void *arg)
{
	uint64_t count;

	(void)!read(fd, &count, sizeof(count)); /* empty: they were seen already */
	run_answers(arg);
}

int
answers_new(struct loop *l, struct answers **ret)
{
	struct answers *a = calloc(1, sizeof(*a));
	int             r;

	if (a == NULL)
		return -ENOMEM;
	pthread_mutex_init(&a->lock, NULL);
	a->tail = &a->head;
	a->fd   = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	r       = a->fd < 0 ? -errno : loop_fd_new(l, a->fd, answers_arrived, a, &a->watch);
	if (r == 0)
		r = loop_fd_want(a->watch, LOOP_READABLE);
	if (r < 0) {
		answers_free(a);
		return r;
	}
	*ret = a;
	return 0;
}

struct answers *
answers_free(struct answers *a)
{
	if (a == NULL)
		return NULL;
	run_answers(a);
	loop_fd_free(a->watch);
	closep(&a->fd);
	while (a->n_spares > 0)
		free(a->spares[--a->n_spares]);
	pthread_mutex_destroy(&a->lock);
	free(a);
	return NULL;
}

void
answers_add(struct answers *a, struct job *list)
{
	uint64_t one = 1;

	if (list == NULL)
		return;
	pthread_mutex_lock(&a->lock);
	*a->tail = list;
	while (*a->tail != NULL)
		a->tail = &(*a->tail)->next;
	pthread_mutex_unlock(&a->lock);
	(void)!write(a->fd, &one, sizeof(one)); /* full: the loop knows already */
}

/* Says on the loop what an administrator has to know. */
static void
report(struct target *t, char *text_take)
{
	struct job *j = t->opts->report != NULL ? calloc(1, sizeof(*j)) : NULL;

	if (j == NULL || text_take == NULL) {
		free(j);
		free(text_take);
		return;
	}
	j->op        = JOB_REPORT;
	j->buffer    = text_take;
	j->cb.report = t->opts->report;
	j->arg       = t->opts->report_arg;
	answers_add(t->answers, j);
}

/* A record or value that is not what was stored. */
static void
report_damage(struct target *t, const struct shard *s, const struct job *j)
{
	char cont[UUID_TEXT_LEN + 1];

	uuid_unparse_lower(j->key_bytes, cont);
	report(t, str_format("%s: an entry of container %s is damaged", s->path, cont));
}

/* ---- file descriptors ---- */

/* The targets share half of the limit. Pool services and connections need the other half. */
static size_t
shards_per_target(unsigned targets)
{
	uint64_t fds = open_files_limit() / 2 / targets;

	return fds < OTHER_FDS + 2 ? 1 : MIN((fds - OTHER_FDS) / 2, (uint64_t)OPEN_MAX);
}

/* Reports err if it means that no descriptor is left. Returns err. */
static int
check_descriptors(struct target *t, int err)
{
	struct timespec now;

	if (err != -EMFILE && err != -ENFILE)
		return err;
	clock_gettime(CLOCK_MONOTONIC, &now);
	if (now.tv_sec < t->quiet_until)
		return err;
	t->quiet_until = now.tv_sec + REPORT_PAUSE_S;
	if (err == -ENFILE)
		report(t, str_format("target %u: %s (ENFILE); raise fs.file-max", t->index,
				     strerror(ENFILE)));
	else
		report(t, str_format("target %u: %s (EMFILE): the limit is %ju; raise LimitNOFILE "
				     "or `ulimit -n` of daos_server",
				     t->index, strerror(EMFILE), (uintmax_t)open_files_limit()));
	return err;
}

/* ---- shards of this target ---- */

/* Its space stays known: opening it again for nothing else would cost too much. */
static void
forget(struct target *t, size_t i)
{
	struct shard      *s = t->shards.v[i];
	struct store_space space;

	if (shard_space(s, &space) == 0)
		smd_set_space(t->smd, s->pool, t->index, &space);
	shard_close(s);
	vec_remove(&t->shards, i);
}

static void
close_shard(struct target *t, const uint8_t pool[16])
{
	for (size_t i = 0; i < t->shards.n; i++)
		if (memcmp(t->shards.v[i]->pool, pool, 16) == 0) {
			forget(t, i);
			return;
		}
}

static int
open_bulk(struct target *t, const struct store_device *d)
{
	_cleanup_(freep) char *block = store_label_block_path(t->opts->dir, &d->uuid);

	if (block == NULL)
		return -ENOMEM;
	return check_descriptors(t, bulk_open(d->path, d->labelled ? block : NULL, &t->bulk));
}

/* The device's descriptor when the device can be used, else NULL. */
static struct bulk *
find_bulk(struct target *t, int device_index)
{
	int r;

	if (device_index < 0 || smd_device_faulty(t->smd, device_index))
		return NULL;
	if (t->bulk != NULL && t->bulk_index == device_index)
		return t->bulk;
	t->bulk       = bulk_close(t->bulk);
	t->bulk_index = device_index;
	r             = open_bulk(t, &t->opts->devices[device_index]);
	if (r < 0)
		log_debug("%s: %s", t->opts->devices[device_index].path, strerror(-r));
	return t->bulk;
}

static int
find_usable(struct target *t, const uint8_t pool[16], struct smd_shard *ret)
{
	if (smd_find(t->smd, pool, t->index, ret) < 0 || ret->state != SMD_READY)
		return -ENOENT;
	return ret->damaged ? -EBADMSG : 0;
}

static void
note_damage(struct target *t, const uint8_t pool[16], const struct fault *f)
{
	smd_set_damage(t->smd, pool, t->index, f->description);
	report(t, strdup(f->description));
}

static int
open_shard(struct target *t, const uint8_t pool[16], struct shard **ret)
{
	struct fault     f = FAULT_INIT;
	struct smd_shard row;
	int              r = find_usable(t, pool, &row);

	if (r < 0)
		return r;
	r = vec_reserve(&t->shards, t->shards.n + 1);
	if (r == 0)
		r = shard_open(t->opts->dir, &row, ret, &f);
	if (r == -EBADMSG)
		note_damage(t, pool, &f);
	if (r == 0)
		smd_set_opened(t->smd, pool, t->index);
	return r;
}

/* The pool's shard, opened when it is not; it becomes the latest used. */
static int
find_shard(struct target *t, const uint8_t pool[16], struct shard **ret)
{
	struct shard *s = NULL;
	int           r = 0;

	for (size_t i = t->shards.n; i-- > 0 && s == NULL;)
		if (memcmp(t->shards.v[i]->pool, pool, 16) == 0) {
			s = t->shards.v[i];
			vec_remove(&t->shards, i);
		}
	if (s == NULL) {
		if (t->shards.n == t->open_max)
			forget(t, 0);
		r = check_descriptors(t, open_shard(t, pool, &s));
	}
	if (r < 0)
		return r;
	s->bulk                    = find_bulk(t, s->device_index);
	s->idle_ms                 = t->opts->idle_ms != 0 ? t->opts->idle_ms : STORE_IDLE_MS;
	t->shards.v[t->shards.n++] = s;
	*ret                       = s;
	return 0;
}

/* Pools are queried far more often than they are used. */
static int
find_space(struct target *t, const uint8_t pool[16], struct store_space *ret)
{
	struct fault     f = FAULT_INIT;
	struct smd_shard row;
	int              r;

	vec_foreach (&t->shards, s)
		if (memcmp((*s)->pool, pool, 16) == 0)
			return shard_space(*s, ret);
	r = find_usable(t, pool, &row);
	if (r < 0)
		return r;
	if (row.space_known) {
		*ret = row.space;
		return 0;
	}
	r = check_descriptors(t, shard_look(t->opts->dir, &row, ret, &f));
	if (r == 0)
		smd_set_space(t->smd, pool, t->index, ret);
	if (r == -EBADMSG)
		note_damage(t, pool, &f);
	return r;
}

static int
query_space(struct target *t, const uint8_t pool[16], struct store_space *ret)
{
	struct smd_shard row;
	int              r = find_space(t, pool, ret);

	if (r == 0 && smd_find(t->smd, pool, t->index, &row) == 0 && row.n_clusters > 0)
		ret->device_unavailable =
		    row.device_index < 0 || smd_device_faulty(t->smd, row.device_index);
	return r;
}

static int destroy(struct target *t, const uint8_t pool[16]);

static int
create(struct target *t, struct job *j)
{
	struct smd_shard row;
	struct fault     f = FAULT_INIT;
	int              r = smd_find(t->smd, j->pool, t->index, &row);

	if (r == 0 && row.state == SMD_READY) {
		if (row.scm_bytes != j->scm_bytes || row.data_bytes != j->data_bytes)
			return -EEXIST;
		return row.damaged ? -EBADMSG : 0;
	}
	if (r == 0) /* a removal failed half-way */
		r = destroy(t, j->pool);
	if (r < 0 && r != -ENOENT)
		return r;
	r = smd_add(t->smd, j->pool, t->index, j->scm_bytes, j->data_bytes, j->maker);
	if (r < 0)
		return r;
	r = smd_find(t->smd, j->pool, t->index, &row);
	if (r == 0)
		r = check_descriptors(t, shard_create(t->opts->dir, &row, &f));
	if (r == 0)
		r = smd_set_state(t->smd, j->pool, t->index, SMD_READY);
	if (r < 0) {
		log_debug("shard not made: %s", f.description);
		(void)shard_remove(t->opts->dir, j->pool, t->index); /* else the next start does */
		(void)smd_remove(t->smd, j->pool, t->index);
	}
	return r;
}

static int
destroy(struct target *t, const uint8_t pool[16])
{
	struct smd_shard row;
	int              r = smd_find(t->smd, pool, t->index, &row);

	if (r == -ENOENT) /* earlier releases could leave a file without its row */
		return shard_remove(t->opts->dir, pool, t->index);
	if (r < 0)
		return r;
	close_shard(t, pool);
	r = smd_set_state(t->smd, pool, t->index, SMD_DESTROYING);
	if (r == 0)
		r = shard_remove(t->opts->dir, pool, t->index);
	return r < 0 ? r : smd_remove(t->smd, pool, t->index);
}

/* ---- reads ---- */

/* Ends a read: what the device said, and whether it gave back what was written. */
static int
end_read(struct target *t, struct job *j)
{
	struct shard *s;
	int           r = j->err;

	if (r == 0)
		r = value_check(j);
	if (r == 0 || r == -ENOENT || r == -ESTALE || find_shard(t, j->pool, &s) < 0)
		return r;
	if (j->err == 0)
		smd_device_error(t->smd, s->device_index,
				 r == -EBADMSG ? SMD_CHECKSUM_ERROR : SMD_READ_ERROR);
	if (r == -EBADMSG)
		report_damage(t, s, j);
	return r;
}

static int
begin_read(struct target *t, struct job *j)
{
	struct shard *s;
	MDB_txn      *txn;
	int           r;

	if (j->op == JOB_SPACE)
		return query_space(t, j->pool, &j->space);
	r = find_shard(t, j->pool, &s);
	if (r < 0)
		return r;
	r = shard_errno(mdb_txn_begin(s->env, NULL, MDB_RDONLY, &txn));
	if (r < 0)
		return r;
	if (j->op == JOB_GET) {
		j->buffer   = take_spare(t->answers);
		j->is_spare = j->buffer != NULL;
	}
	r = value_read(s, txn, j);
	mdb_txn_abort(txn);
	return r;
}

static size_t
device_bytes(const struct job *j)
{
	size_t n = 0;

	vec_foreach (&j->bulks, b)
		n += b->len;
	return n;
}

/*
 * Reads of a list in order: while one is checked and answered, the device reads for those behind it. Answers of small values
 * go together.
 */
static void
read_group(struct target *t, struct job *list)
{
	struct job *next      = list; /* not begun */
	size_t      under_way = 0, unanswered = 0;

	for (struct job *j = list, *following; j != NULL; j = following) {
		for (; next != NULL && under_way < READ_BYTES; next = next->next) {
			next->err = begin_read(t, next);
			under_way += device_bytes(next);
		}
		if (j->reads.left > 0)
			bulk_wait_for(t->bulk, &j->reads);
		under_way -= device_bytes(j);
		unanswered += device_bytes(j);
		j->err    = end_read(t, j);
		following = j->next;
		if (following != NULL && unanswered < ANSWER_BYTES)
			continue;
		j->next = NULL;
		answers_add(t->answers, list);
		list       = following;
		unanswered = 0;
	}
}

/* ---- writes ---- */

/* Does the jobs of a list in one transaction; an error is everybody's. */
static int
write_all(struct shard *s, struct job *list)
{
	MDB_txn *txn;
	int      r = shard_begin(s, &txn);

	if (r < 0)
		return r;
	for (struct job *j = list; j != NULL; j = j->next) {
		j->err = value_write(s, txn, j);
		if (j->err < 0 && !value_is_refusal(j->err)) {
			r = j->err;
			break;
		}
	}
	if (r == 0)
		return shard_commit(s, txn);
	shard_abort(s, txn);
	return r;
}

/* Some entries a transaction, so that none gets too large. */
static int
destroy_container(struct target *t, struct job *j)
{
	struct shard *s;
	MDB_txn      *txn;
	int           r = find_shard(t, j->pool, &s), more;

	if (r < 0)
		return r;
	do {
		r = shard_begin(s, &txn);
		if (r < 0)
			return r;
		more = value_clear(s, txn, j);
		if (more < 0) {
			shard_abort(s, txn);
			return more;
		}
		r = shard_commit(s, txn);
	} while (r == 0 && more == 1);
	return r;
}

static void
write_group(struct target *t, struct job *list)
{
	struct shard *s = NULL;
	struct job   *next;
	int           r = find_shard(t, list->pool, &s);

	if (r == 0) {
		r = write_all(s, list);
		if (s->bulk_failed)
			smd_device_error(t->smd, s->device_index, SMD_WRITE_ERROR);
		s->bulk_failed = false;
	}
	if (r == 0)
		return;
	if (list->next == NULL) {
		list->err = r;
		if (r == -EBADMSG && s != NULL)
			report_damage(t, s, list);
		return;
	}
	/* one of them fails: which, shows when each is alone */
	for (struct job *j = list; j != NULL; j = next) {
		next    = j->next;
		j->next = NULL;
		write_group(t, j);
		j->next = next;
	}
}

/* Cuts the jobs that can be done together off the list's head. */
static struct job *
take_group(struct job **list)
{
	struct job *first = *list, *last = first;
	bool        writes = first->op >= _JOB_WRITES;
	size_t      n = 1, bytes = first->len;

	while (last->next != NULL && last->next->op >= _JOB_READS &&
	       (last->next->op >= _JOB_WRITES) == writes &&
	       n < (writes ? GROUP_MAX_WRITES : GROUP_MAX_READS) &&
	       bytes + last->next->len <= GROUP_MAX_BYTES &&
	       (!writes || memcmp(last->next->pool, first->pool, sizeof(first->pool)) == 0)) {
		last = last->next;
		bytes += last->len;
		n++;
	}
	*list      = last->next;
	last->next = NULL;
	return first;
}

/* ---- jobs ---- */

static int
run_alone(struct target *t, struct job *j)
{
	switch (j->op) {
	case JOB_CREATE:
		return create(t, j);
	case JOB_DESTROY:
		return destroy(t, j->pool);
	default:
		return destroy_container(t, j);
	}
}

static void
run_jobs(struct target *t, struct job *list)
{
	while (list != NULL) {
		struct job *j = list;

		if (j->op >= _JOB_READS && j->op < _JOB_WRITES) {
			read_group(t, take_group(&list));
			continue;
		}
		if (j->op >= _JOB_WRITES) {
			j = take_group(&list);
			write_group(t, j);
		} else {
			list    = j->next;
			j->next = NULL;
			j->err  = run_alone(t, j);
		}
		answers_add(t->answers, j);
	}
}

static void *
run(void *arg)
{
	struct target *t = arg;
	struct job    *list;
	bool           stop;

	do {
		pthread_mutex_lock(&t->lock);
		while (t->head == NULL && !t->stop)
			pthread_cond_wait(&t->wake, &t->lock);
		list    = t->head;
		stop    = t->stop;
		t->head = NULL;
		t->tail = &t->head;
		pthread_mutex_unlock(&t->lock);
		if (!stop)
			run_jobs(t, list);
	} while (!stop);
	for (struct job *j = list; j != NULL; j = j->next)
		j->err = -ECANCELED;
	answers_add(t->answers, list);
	while (t->shards.n > 0)
		forget(t, t->shards.n - 1);
	vec_fini(&t->shards);
	t->bulk = bulk_close(t->bulk);
	return NULL;
}

int
target_start(struct target *t)
{
	int r;

	t->open_max = shards_per_target(t->opts->targets);
	pthread_mutex_init(&t->lock, NULL);
	pthread_cond_init(&t->wake, NULL);
	t->tail    = &t->head;
	r          = -pthread_create(&t->thread, NULL, run, t);
	t->started = r == 0;
	return r;
}

void
target_submit(struct target *t, struct job *j)
{
	struct answers *a = t->answers;

	pthread_mutex_lock(&t->lock);
	*t->tail = j;
	t->tail  = &j->next;
	pthread_mutex_unlock(&t->lock);
	if (!a->running) {
		wake(t);
	} else if (!t->is_held) { /* what callbacks ask for is then done together */
		t->is_held   = true;
		t->next_held = a->held;
		a->held      = t;
	}
}

void
target_stop(struct target *t)
{
	if (!t->started)
		return;
	pthread_mutex_lock(&t->lock);
	t->stop = true;
	pthread_cond_signal(&t->wake);
	pthread_mutex_unlock(&t->lock);
	(void)pthread_join(t->thread, NULL); /* fails only for a thread that is none */
	pthread_cond_destroy(&t->wake);
	pthread_mutex_destroy(&t->lock);
}
