/*
 * The replicas that this host has learned. They are given to the client, and kept in a file beside
 * the place of the system database. A worker reads and writes the file.
 */
#include <string.h>

#include "common/fs.h"
#include "common/log.h"
#include "server/discovery/discovery_private.h"
#include "server/host/failures.h"
#include "storage/storage.h"

#define FILE_SUFFIX ".replicas"
#define FILE_MODE   0660

struct file_work {
	struct srv_discovery *s;
	char                 *path;
	char                 *text;
	int                   err;
};

static void
tell_database(struct srv_discovery *s, const struct srv_learned *learned)
{
	srv_db_set_learned_replicas(s->deps.database, learned->replicas, learned->n_replicas);
}

static void
apply(struct srv_discovery *s, const struct srv_learned *learned)
{
	struct srv_net *net = &s->deps.host->net;
	const char     *replicas[SRV_LEARNED_REPLICAS_MAX];
	int             r;

	s->known.learned = *learned;
	tell_database(s, learned);
	for (size_t i = 0; i < learned->n_replicas; i++)
		replicas[i] = learned->replicas[i];
	r = ctl_client_set_learned_hosts(s->deps.client, replicas, learned->n_replicas);
	if (r == 0 && !net->is_replica)
		r = srv_net_learn_replicas(net, replicas, learned->n_replicas);
	if (r < 0)
		log_error("the list of replicas could not be updated: %s", strerror(-r));
}

void
srv_known_set(struct srv_discovery *s, const struct srv_learned *learned)
{
	if (srv_learned_equal(&s->known.learned, learned))
		return;
	apply(s, learned);
	s->known.loaded  = true; /* the file is older */
	s->known.unsaved = true;
	srv_discovery_wake(s);
}

/* ---- the file ---- */

static void
work_free(struct file_work *w)
{
	w->s->known.busy = false;
	free(w->path);
	free(w->text);
	free(w);
}

static void
read_file(void *arg)
{
	struct file_work *w = arg;

	w->err = fs_read_file(w->path, SRV_LEARNED_MAX_BYTES, &w->text, NULL);
}

static void
take_file(struct srv_discovery *s, const struct file_work *w)
{
	const struct srv_net *net = &s->deps.host->net;
	struct srv_learned    learned;
	int                   r = w->err;

	if (r == 0)
		r = srv_learned_parse(w->text, net->configured.v, net->configured.n, &learned);
	if (r == 0 && learned.system_id == srv_discovery_host_id(s))
		apply(s, &learned);
	else if (r == -ESTALE && net->is_replica &&
		 srv_learned_parse_stale(w->text, &learned) == 0 &&
		 learned.system_id == srv_discovery_host_id(s))
		tell_database(s, &learned); /* its new list may name only hosts that wait like it */
	else if (r == -ESTALE)
		log_info("mgmt_svc_replicas has changed, so the replicas in %s are not used",
			 w->path);
	else if (r < 0 && r != -ENOENT)
		log_notice("%s is not used: %s", w->path,
			   r == -EINVAL ? "it is damaged or of a newer release" : strerror(-r));
}

static void
file_read(void *arg)
{
	struct file_work     *w = arg;
	struct srv_discovery *s = w->s;

	if (!s->detached && !s->known.loaded)
		take_file(s, w);
	s->known.loaded = true;
	work_free(w);
	srv_discovery_wake(s);
}

static void
write_file(void *arg)
{
	struct file_work *w = arg;

	w->err = fs_write_atomic(w->path, w->text, strlen(w->text), FILE_MODE);
}

static void
file_written(void *arg)
{
	struct file_work     *w = arg;
	struct srv_discovery *s = w->s;

	srv_failure_clear(SRV_FAILURE_REPLICA_LIST);
	if (w->err < 0)
		srv_failure_log(
		    SRV_FAILURE_REPLICA_LIST,
		    "%s cannot be written: %s; after a restart this host knows only the "
		    "replicas of its configuration",
		    w->path, strerror(-w->err));
	work_free(w);
	srv_discovery_wake(s);
}

/* Writes the file, or reads it if text is NULL. Without memory, a later wake-up does it. */
static bool
start_work(struct srv_discovery *s, const char *text)
{
	struct file_work *w = calloc(1, sizeof(*w));

	if (w == NULL)
		return false;
	w->s          = s;
	w->path       = str_format("%s" FILE_SUFFIX, stor_raft_dir(s->deps.storage));
	w->text       = text != NULL ? strdup(text) : NULL;
	s->known.busy = true;
	if (w->path != NULL && (text == NULL || w->text != NULL) &&
	    loop_work_submit(s->loop, text != NULL ? write_file : read_file,
			     text != NULL ? file_written : file_read, w) == 0)
		return true;
	work_free(w);
	return false;
}

static void
save(struct srv_discovery *s)
{
	const struct srv_net                *net  = &s->deps.host->net;
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	srv_learned_format(&s->known.learned, net->configured.v, net->configured.n, &text);
	if (strbuf_error(&text) == 0 && start_work(s, strbuf_str(&text)))
		s->known.unsaved = false;
}

/* The file is on the storage of engine 0. Its superblock shows that this is mounted. */
static bool
has_storage(const struct srv_discovery *s)
{
	const struct har_instance *first = har_harness_get(s->harness, 0);

	return first != NULL && !str_empty(har_instance_uuid(first)->s) &&
	       stor_raft_dir(s->deps.storage) != NULL;
}

void
srv_known_advance(struct srv_discovery *s)
{
	if (!har_harness_has_rank(s->harness) && s->known.loaded)
		tell_database(s, &(struct srv_learned){0});
	if (s->known.learned.system_id != 0 && !har_harness_has_rank(s->harness)) {
		apply(s, &(struct srv_learned){0}); /* erased or formatted */
		s->known.unsaved = false;
	}
	if (s->known.busy || !has_storage(s))
		return;
	if (!s->known.loaded)
		(void)start_work(s, NULL); /* see there */
	else if (s->known.unsaved)
		save(s);
}
