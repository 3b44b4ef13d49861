/*
 * An engine keeps its open files when their file system is unmounted, covered or turns read-only, and
 * fails only at its next start. The superblock tells the formatted storage from any other. The
 * directory's inode also tells it from a copy, which lacks what the engine has written since.
 */
#include "server/health/storage_watch.h"

#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/fs.h"
#include "common/fs_probe.h"
#include "common/ranks.h"
#include "harness/superblock.h"
#include "storage/storage.h"

/* The directory that a path led to when the watch first saw that process. */
struct place {
	pid_t pid;
	dev_t device;
	ino_t inode;
};

struct srv_storage_watch {
	const struct cfg_server *cfg;
	const struct stor_host  *storage;
	size_t                   n_paths;
	struct place             places[]; /* by engine, then by path */
};

struct walk {
	struct srv_storage_watch *watch;
	struct srv_storage_check *check;
	unsigned                  engine;
	struct place             *place;
	bool                      has_seen_superblock;
};

static bool
has_moved(struct place *known, pid_t pid, const char *dir)
{
	struct stat st;

	if (stat(dir, &st) != 0)
		return errno == ENOENT || errno == ENOTDIR;
	if (known->pid != pid)
		*known = (struct place){pid, st.st_dev, st.st_ino};
	return known->device != st.st_dev || known->inode != st.st_ino;
}

/* A damaged superblock proves nothing about the storage. */
static bool
lacks_superblock(const struct walk *x)
{
	struct har_superblock sb;
	int r = har_superblock_read(stor_superblock_path(x->watch->storage, x->engine), &sb, NULL);

	return r == -ENOENT || (r == 0 && !str_eq(sb.uuid.s, x->check->engines[x->engine].uuid.s));
}

/* The first path of an engine is the one with its superblock. */
static int
check_path(struct walk *x, const struct srv_state_path *p, struct place *place)
{
	pid_t                  pid      = x->check->engines[x->engine].pid;
	_cleanup_(freep) char *copy     = strdup(p->path);
	bool                   is_first = !x->has_seen_superblock;
	const char            *dir;
	int                    r;

	x->has_seen_superblock = true;
	/* While the engine does not run, the server may be unmounting it. */
	if (copy == NULL || (pid == 0 && p->kind == SRV_STATE_MOUNT_POINT))
		return 0;
	dir = p->kind == SRV_STATE_FILE ? dirname(copy) : copy;
	r   = fs_check_failed(dir);
	if (r == -EROFS && p->kind == SRV_STATE_FILE && !fs_probe_is_read_only(p->path))
		r = 0;
	if (pid == 0)
		return r;
	if (has_moved(place, pid, dir)) {
		x->check->is_database_replaced |= p->has_database;
		return SRV_STORAGE_REPLACED;
	}
	return r == 0 && is_first && lacks_superblock(x) ? SRV_STORAGE_REPLACED : r;
}

static void
visit(const struct srv_state_path *p, void *arg)
{
	struct walk               *x     = arg;
	struct srv_engine_storage *e     = &x->check->engines[x->engine];
	struct place              *place = x->place++;

	/* The engine itself reports its block devices. */
	if (e->error != 0 || (p->engines & (1U << x->engine)) == 0 || p->kind == SRV_STATE_DEVICE)
		return;
	e->error = check_path(x, p, place);
	if (e->error != 0)
		(void)snprintf(e->path, sizeof(e->path), "%s (%s)", p->name, p->path);
}

void
srv_storage_watch_check(struct srv_storage_watch *w, struct srv_storage_check *check)
{
	for (unsigned i = 0; i < w->cfg->n_engines; i++) {
		struct walk x = {w, check, i, &w->places[i * w->n_paths], false};

		if (check->engines[i].rank != DAOS_RANK_NIL)
			srv_state_paths_each(w->cfg, visit, &x);
	}
}

static void
count(const struct srv_state_path *p, void *arg)
{
	++*(size_t *)arg;
}

int
srv_storage_watch_new(const struct cfg_server *cfg, const struct stor_host *storage,
		      struct srv_storage_watch **ret)
{
	struct srv_storage_watch *w;
	size_t                    n = 0;

	srv_state_paths_each(cfg, count, &n);
	w = calloc(1, sizeof(*w) + (cfg->n_engines * n * sizeof(struct place)));
	if (w == NULL)
		return -ENOMEM;
	w->cfg     = cfg;
	w->storage = storage;
	w->n_paths = n;
	*ret       = w;
	return 0;
}

struct srv_storage_watch *
srv_storage_watch_free(struct srv_storage_watch *w)
{
	free(w);
	return NULL;
}
