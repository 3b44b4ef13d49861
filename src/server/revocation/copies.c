/*
 * A host keeps its list in two files, so that it needs no replica after a restart. One is in the
 * service's state directory, which is there before any storage is mounted. Without systemd that is
 * socket_dir, which a reboot may empty. The other is beside the place of the system database.
 */
#include <string.h>

#include "common/fs.h"
#include "common/log.h"
#include "server/revocation/revocation_private.h"
#include "storage/storage.h"

#define STATE_NAME     "revoked_certificates"
#define STORAGE_SUFFIX ".revoked"
#define HEADER         "version: 1\n"
#define FILE_MODE      0660
#define FILE_MAX_BYTES (16 * MIB)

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
	_cleanup_(freep) char *text = NULL;
	size_t                 len  = 0;
	int                    r    = fs_read_file(path, FILE_MAX_BYTES, &text, &len);

	if (r == 0 && str_starts(text, HEADER))
		srv_revocation_merge_text(s, text + strlen(HEADER), len - strlen(HEADER), path);
	else if (r != -ENOENT && r != -ENOTDIR)
		log_error("%s is not used: %s; this host gets the revoked certificates from the "
			  "replicas",
			  path, r == 0 ? "it is damaged or of a newer release" : strerror(-r));
}

static void
write_files(void *arg)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	struct save                         *w    = arg;

	strbuf_add(&text, HEADER);
	sec_revocations_format(&w->list, &text);
	for (size_t i = 0; i < ARRAY_SIZE(w->paths); i++)
		if (w->paths[i] != NULL)
			w->errors[i] =
			    strbuf_error(&text)
				?: fs_write_atomic(w->paths[i], text.s, text.len, FILE_MODE);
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

int
srv_copies_init(struct srv_revocation *s)
{
	struct srv_copies *c        = &s->copies;
	const char        *state    = getenv("STATE_DIRECTORY");
	const char        *raft_dir = stor_raft_dir(s->deps.storage);

	if (str_empty(state))
		state = s->deps.host->cfg->socket_dir;
	/* systemd separates several directories by colons. */
	c->state_path =
	    str_format("%.*s/" STATE_NAME,
		       (int)(fs_is_dir(state) ? strlen(state) : strcspn(state, ":")), state);
	if (raft_dir != NULL)
		c->storage_path = str_format("%s" STORAGE_SUFFIX, raft_dir);
	if (c->state_path == NULL || (raft_dir != NULL && c->storage_path == NULL))
		return -ENOMEM;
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
