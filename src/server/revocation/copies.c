/*
 * A host keeps its list in two files, so that it needs no replica after a restart. One is in the
 * service's state directory, which is there before any storage is mounted. Without systemd that is
 * socket_dir, which a reboot may empty. The other is beside the place of the system database.
 */
#include <string.h>

#include "common/fs.h"
#include "common/log.h"
#include "common/state_dir.h"
#include "server/revocation/local.h"
#include "server/revocation/revocation_private.h"
#include "storage/storage.h"

#define STORAGE_SUFFIX ".revoked"
#define FILE_MODE      0660

struct save {
	struct srv_revocation *s;
	uint64_t               changes;
	struct sec_revocations list;
	const char            *paths[2]; /* the second may be NULL */
	int                    errors[2];
};

/* It blocks, which happens once for each file and start. */
static void
load(struct srv_revocation *s, const char *path)
{
	_cleanup_(sec_revocations_fini) struct sec_revocations from = {0};

	srv_revocation_merge_read(s, &from, sec_revocations_read(path, &from), path);
}

static void
write_files(void *arg)
{
	struct save *w = arg;

	for (size_t i = 0; i < ARRAY_SIZE(w->paths); i++)
		if (w->paths[i] != NULL)
			w->errors[i] = sec_revocations_write(w->paths[i], &w->list, FILE_MODE);
}

static void
save_free(struct save *w)
{
	sec_revocations_fini(&w->list);
	free(w);
}

static void
files_written(void *arg)
{
	struct save       *w = arg;
	struct srv_copies *c = &w->s->copies;

	for (size_t i = 0; i < ARRAY_SIZE(w->paths); i++)
		if (w->paths[i] != NULL && w->errors[i] < 0)
			log_error("the revoked certificates cannot be written to %s: %s",
				  w->paths[i], strerror(-w->errors[i]));
	c->busy  = false;
	c->saved = w->changes;
	srv_revocation_wake(w->s);
	save_free(w);
}

static void
save(struct srv_revocation *s)
{
	struct srv_copies *c = &s->copies;
	struct save       *w = calloc(1, sizeof(*w));

	if (w != NULL) {
		w->s        = s;
		w->changes  = s->changes;
		w->paths[0] = c->state_path;
		w->paths[1] = str_empty(c->storage.s) ? NULL : c->storage_path;
		c->busy     = sec_revocations_copy(&w->list, &s->list) == 0 &&
			  loop_work_submit(s->loop, write_files, files_written, w) == 0;
		if (c->busy)
			return;
		save_free(w);
	}
	log_error("the revoked certificates cannot be written: out of memory");
	c->saved = s->changes;
}

/* The superblock of engine 0 shows that its storage is mounted, and a new one that it is formatted. */
static void
watch_storage(struct srv_revocation *s)
{
	const struct har_instance *first = har_harness_get(s->deps.harness, 0);
	struct srv_copies         *c     = &s->copies;

	if (first == NULL || c->storage_path == NULL ||
	    str_eq(har_instance_uuid(first)->s, c->storage.s))
		return;
	c->storage = *har_instance_uuid(first);
	if (str_empty(c->storage.s))
		return;
	load(s, c->storage_path);
	c->saved = 0;
}

void
srv_copies_advance(struct srv_revocation *s)
{
	if (s->copies.busy)
		return;
	watch_storage(s);
	if (s->copies.saved != s->changes)
		save(s);
}

static char *
state_path(const struct cfg_server *cfg)
{
	_cleanup_(freep) char *dir = state_dir_dup(cfg->socket_dir);

	return dir != NULL ? str_format("%s/" SEC_REVOCATIONS_FILE, dir) : NULL;
}

void
srv_revocation_read_copies(const struct cfg_server *cfg, struct sec_revocations *list)
{
	struct stor_host_opts  opts       = {.cfg = cfg, .uid = geteuid(), .gid = getegid()};
	struct stor_host      *storage    = NULL;
	struct fault           f          = FAULT_INIT;
	_cleanup_(freep) char *in_state   = state_path(cfg);
	_cleanup_(freep) char *on_storage = NULL;

	if (stor_host_new(&opts, &storage, &f) == 0 && stor_raft_dir(storage) != NULL)
		on_storage = str_format("%s" STORAGE_SUFFIX, stor_raft_dir(storage));
	(void)stor_host_free(storage); /* always NULL */
	/* The server reports a damaged file, and this user may not be allowed to read one. */
	(void)sec_revocations_read(SERVICE_STATE_DIR "/" SEC_REVOCATIONS_FILE, list);
	if (in_state != NULL)
		(void)sec_revocations_read(in_state, list);
	if (on_storage != NULL)
		(void)sec_revocations_read(on_storage, list);
}

int
srv_copies_init(struct srv_revocation *s)
{
	struct srv_copies *c        = &s->copies;
	const char        *raft_dir = stor_raft_dir(s->deps.storage);

	c->state_path = state_path(s->deps.host->cfg);
	if (raft_dir != NULL)
		c->storage_path = str_format("%s" STORAGE_SUFFIX, raft_dir);
	if (c->state_path == NULL || (raft_dir != NULL && c->storage_path == NULL))
		return -ENOMEM;
	/* The directory of the CA gets a copy before each renewal, also of an empty list. */
	if (!fs_exists(c->state_path))
		(void)sec_revocations_write(c->state_path, &s->list,
					    FILE_MODE); /* save() reports */
	load(s, c->state_path);
	if (c->storage_path != NULL)
		load(s, c->storage_path);
	return 0;
}

void
srv_copies_fini(struct srv_revocation *s)
{
	free(s->copies.state_path);
	free(s->copies.storage_path);
}
