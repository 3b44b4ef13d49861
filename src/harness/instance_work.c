/*
 * The blocking steps of an instance, each a value handed to a worker and back: storage checks,
 * mounts and superblock writes. A worker sees only its struct har_work and the immutable storage
 * description.
 */
#include <stdlib.h>
#include <string.h>

#include "common/advice.h"
#include "common/fs.h"
#include "common/log.h"
#include "common/str.h"
#include "config/config.h"
#include "harness/harness_private.h"
#include "harness/starts.h"
#include "loop/job.h"
#include "storage/absent.h"
#include "storage/drivers.h"
#include "storage/replacement.h"
#include "storage/storage.h"

static void
work_free(struct har_work *w)
{
	free(w->superblock_path);
	free(w->socket_dir);
	free(w->system);
	free(w->fault_domain);
	free(w->log_path);
	free(w);
}

static int
run_check(struct har_work *w)
{
	struct stor_need need = {0};
	int              r;

	r = stor_engine_check(w->storage, w->idx, &need, &w->f);
	if (r < 0) { /* the failure is reported with the rank, if there is one */
		w->has_superblock = har_superblock_read(w->superblock_path, &w->sb, NULL) == 0 &&
				    str_eq(w->sb.system, w->system);
		return r;
	}
	w->need_format = need.metadata || need.scm || need.superblock;
	w->need_scm    = need.scm;
	log_debug("engine %u: storage %s: %s", w->idx,
		  w->need_format ? "needs a format" : "is formatted", need.reason);
	return 0;
}

static int
check_system_name(struct har_work *w)
{
	if (str_eq(w->sb.system, w->system))
		return 0;
	fault_plain(&w->f, -EINVAL, "superblock %s belongs to system %s, this server's is %s",
		    w->superblock_path, w->sb.system, w->system);
	fault_resolve(&w->f,
		      "set name: %s in the configuration or, if that system's pools are not "
		      "needed, " ADVICE_FOLLOW_DISCARD,
		      w->sb.system);
	return -EINVAL;
}

/* An engine that lacks what could not be freed says so itself. */
static void
clean_up(const struct har_work *w)
{
	struct fault f = FAULT_INIT;
	char         text[1200];

	if (stor_engine_clean(w->storage, w->idx, &f) < 0)
		log_debug("engine %u: clean-up: %s", w->idx, fault_format(&f, text, sizeof(text)));
}

/* A drive may have been late or in use when the server started. The engine decides whether it needs it. */
static void
prepare_drives(const struct har_work *w)
{
	struct fault f = FAULT_INIT;
	char         text[1200];
	int          r = stor_engine_prepare_drives(w->storage, w->idx, &f);

	if (r < 0)
		log_error("engine %u: NVMe drives are not prepared: %s", w->idx,
			  f.set ? fault_format(&f, text, sizeof(text)) : strerror(-r));
}

/* A missing one is no error. */
static int
read_superblock(struct har_work *w)
{
	int r = har_superblock_read(w->superblock_path, &w->sb, &w->f);

	if (r == 0)
		r = check_system_name(w);
	w->has_superblock = r == 0;
	return r == -ENOENT ? 0 : r;
}

/* The superblock is read first: when something else is wrong its rank is known. */
static int
run_prepare(struct har_work *w)
{
	int r;

	/* The launch writes there on the loop. If that would hang, this thread waits instead. */
	(void)fs_check_failed(w->socket_dir);
	clean_up(w);
	prepare_drives(w);
	r = stor_engine_mount(w->storage, w->idx, &w->f);
	if (r == 0)
		r = read_superblock(w);
	if (r == 0)
		r = har_nvme_conf_prepare(w);
	if (r == 0)
		r = stor_engine_check_memory(w->storage, w->idx, &w->f);
	w->replace = stor_replacement_is_pending(w->storage, w->idx);
	if (r < 0 || w->has_superblock)
		return r;
	har_superblock_init(&w->sb, w->system, w->fault_domain);
	r                 = har_superblock_write(w->superblock_path, &w->sb, &w->f);
	w->has_superblock = r == 0;
	return r;
}

/* A start that is not recorded only shortens the list. */
static void
record_start(const struct har_work *w)
{
	struct har_superblock before;
	int                   r = har_superblock_read(w->superblock_path, &before, NULL);

	if (r == 0)
		r = har_starts_add(w->superblock_path, before.incarnation, w->sb.incarnation);
	if (r < 0)
		log_error("engine %u: its start is not recorded in %s.starts: %s", w->idx,
			  w->superblock_path, strerror(-r));
}

static void
run(void *arg)
{
	struct har_work *w = arg;

	switch (w->kind) {
	case WORK_CHECK:
		w->err = run_check(w);
		stor_claim(w->storage, w->idx);
		break;
	case WORK_PREPARE:
		w->err = run_prepare(w);
		stor_record_mount_point(w->storage, w->idx);
		stor_claim(w->storage, w->idx);
		break;
	case WORK_START:
	case WORK_SUPERBLOCK:
		if (w->kind == WORK_START)
			record_start(w);
		w->err = har_superblock_write(w->superblock_path, &w->sb, &w->f);
		if (w->err == 0 && w->sb.valid_rank) /* beside a rank, a leftover record is ignored */
			(void)stor_replacement_set(w->storage, w->idx, false, NULL);
		break;
	case WORK_RESET:
		w->err = stor_superblock_remove(w->storage, w->idx, &w->f);
		break;
	case WORK_AFTER_EXIT:
		w->err = stor_engine_after_exit(w->storage, w->idx, &w->f);
		break;
	}
	if (w->err < 0 && !w->f.set)
		fault_plain(&w->f, w->err, "%s", strerror(-w->err));
}

static void
finish(void *arg)
{
	struct har_work     *w = arg;
	struct har_instance *i = w->i;

	if (i != NULL) {
		i->work = NULL;
		w->done(i, w);
	}
	work_free(w);
}

int
har_work_start(struct har_instance *i, enum work_kind kind,
	       void (*done)(struct har_instance *i, struct har_work *w))
{
	struct har_harness *h = i->h;
	struct har_work    *w;
	int                 r;

	if (i->work != NULL)
		return -EBUSY;
	w = calloc(1, sizeof(*w));
	if (w == NULL)
		return -ENOMEM;
	w->i               = i;
	w->kind            = kind;
	w->storage         = h->opts.storage;
	w->idx             = i->idx;
	w->superblock_path = strdup(i->superblock_path);
	w->socket_dir      = strdup(h->opts.cfg->socket_dir);
	w->system          = strdup(h->opts.cfg->name);
	w->fault_domain    = strdup(h->fault_domain);
	w->sb              = i->sb;
	w->done            = done;
	if (w->superblock_path == NULL || w->socket_dir == NULL || w->system == NULL || w->fault_domain == NULL ||
	    (kind == WORK_PREPARE && har_nvme_conf_plan(i, w) < 0)) {
		work_free(w);
		return -ENOMEM;
	}
	i->work = w;
	r       = loop_job_submit(h->loop, run, finish, w);
	if (r < 0) {
		i->work = NULL;
		work_free(w);
	}
	return r;
}
