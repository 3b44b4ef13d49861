/*
 * Keeps I/O errors away from libraft, which aborts the process on most of them.
 *
 * After the first error the replica is cut off: nothing is written or sent any more, so no peer
 * can rely on something that was not stored. libraft sees writes that take long. They are cancelled
 * when it closes, which replica.c begins in the same round of the loop.
 */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/fs.h"
#include "replica/replica_private.h"

/* An append or a snapshot that libraft waits for. */
struct rep_write {
	struct rep_io               *rio;
	struct rep_write            *next;
	struct raft_io_append        append;
	struct raft_io_append       *append_req;
	raft_io_append_cb            append_cb;
	struct raft_io_snapshot_put  put;
	struct raft_io_snapshot_put *put_req;
	raft_io_snapshot_put_cb      put_cb;
};

struct snapshot_read {
	struct rep_io               *rio;
	struct raft_io_snapshot_get  get;
	struct raft_io_snapshot_get *req;
	raft_io_snapshot_get_cb      cb;
};

static struct rep_io *
rio_of(struct raft_io *io)
{
	return container_of(io, struct rep_io, io);
}

/* Records a libraft status. Returns the status to pass to libraft. */
static int
absorb(struct rep_io *rio, int status)
{
	if (status != 0)
		rio->refused = true;
	return 0;
}

/* A write to an open file succeeds after somebody has removed the file, but stores nothing. */
static bool
is_usable(struct rep_io *rio)
{
	char path[PATH_MAX];

	if (rio->refused)
		return false;
	(void)snprintf(path, sizeof(path), "%s/metadata1", rio->dir);
	if (fs_exists(path))
		return true;
	(void)snprintf(rio->io.errmsg, sizeof(rio->io.errmsg), "its files were removed");
	rio->refused = true;
	return false;
}

static struct rep_write *
write_new(struct rep_io *rio)
{
	struct rep_write *w = calloc(1, sizeof(*w));

	if (w == NULL)
		return NULL;
	w->rio         = rio;
	w->next        = rio->writes;
	w->append.data = w;
	w->put.data    = w;
	rio->writes    = w;
	return w;
}

/* Finishes the write that *link points to. */
static void
write_finish(struct rep_write **link, int status)
{
	struct rep_write *w = *link;

	*link = w->next;
	if (w->append_cb != NULL)
		w->append_cb(w->append_req, status);
	else
		w->put_cb(w->put_req, status);
	free(w);
}

static void
written(struct rep_write *w, int status)
{
	struct rep_write **link = &w->rio->writes;

	(void)absorb(w->rio, status);
	if (w->rio->refused)
		return;
	while (*link != w)
		link = &(*link)->next;
	write_finish(link, 0);
}

static void
on_appended(struct raft_io_append *req, int status)
{
	written(req->data, status);
}

static int
append(struct raft_io *io, struct raft_io_append *req, const struct raft_entry entries[],
       unsigned n, raft_io_append_cb cb)
{
	struct rep_io    *rio = rio_of(io);
	struct rep_write *w   = write_new(rio);

	if (w == NULL)
		return RAFT_NOMEM;
	w->append_req = req;
	w->append_cb  = cb;
	if (!is_usable(rio))
		return 0;
	return absorb(rio, rio->files.append(io, &w->append, entries, n, on_appended));
}

static void
on_put(struct raft_io_snapshot_put *req, int status)
{
	written(req->data, status);
}

static int
snapshot_put(struct raft_io *io, unsigned trailing, struct raft_io_snapshot_put *req,
	     const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb cb)
{
	struct rep_io    *rio = rio_of(io);
	struct rep_write *w   = write_new(rio);

	if (w == NULL)
		return RAFT_NOMEM;
	w->put_req = req;
	w->put_cb  = cb;
	if (!is_usable(rio))
		return 0;
	return absorb(rio, rio->files.snapshot_put(io, trailing, &w->put, snapshot, on_put));
}

/*
 * When a snapshot cannot be read, libraft frees pointers that it never set. It gets an empty
 * snapshot instead, which send_message() drops.
 */
static int
fail_read(struct rep_io *rio, struct raft_io_snapshot_get *req, raft_io_snapshot_get_cb cb)
{
	struct raft_snapshot *empty = raft_malloc(sizeof(*empty));
	struct raft_buffer   *buf   = raft_calloc(1, sizeof(*buf));

	rio->refused = true;
	if (empty == NULL || buf == NULL) {
		raft_free(empty);
		raft_free(buf);
		return RAFT_NOMEM;
	}
	*empty = (struct raft_snapshot){.index = UINT64_MAX, .bufs = buf, .n_bufs = 1};
	cb(req, empty, 0);
	return 0;
}

static void
on_read(struct raft_io_snapshot_get *get, struct raft_snapshot *snapshot, int status)
{
	struct snapshot_read *r = get->data;

	if (status == 0) {
		r->cb(r->req, snapshot, 0);
	} else {
		raft_free(snapshot);
		(void)fail_read(r->rio, r->req, r->cb); /* the replica stops either way */
	}
	free(r);
}

static int
snapshot_get(struct raft_io *io, struct raft_io_snapshot_get *req, raft_io_snapshot_get_cb cb)
{
	struct rep_io        *rio = rio_of(io);
	struct snapshot_read *r;

	if (!is_usable(rio))
		return fail_read(rio, req, cb);
	r = malloc(sizeof(*r));
	if (r == NULL)
		return RAFT_NOMEM;
	*r = (struct snapshot_read){.rio = rio, .get = {.data = r}, .req = req, .cb = cb};
	if (rio->files.snapshot_get(io, &r->get, on_read) == 0)
		return 0;
	free(r);
	return fail_read(rio, req, cb);
}

static int
truncate_log(struct raft_io *io, raft_index index)
{
	struct rep_io *rio = rio_of(io);

	return is_usable(rio) ? absorb(rio, rio->files.truncate(io, index)) : 0;
}

static int
set_term(struct raft_io *io, raft_term term)
{
	struct rep_io *rio = rio_of(io);

	/* A replica that waits for its log has no metadata file before its first term. */
	if (rio->waits ? rio->refused : !is_usable(rio))
		return 0;
	return absorb(rio, rio->files.set_term(io, term));
}

static int
set_vote(struct raft_io *io, raft_id id)
{
	struct rep_io *rio = rio_of(io);

	return is_usable(rio) ? absorb(rio, rio->files.set_vote(io, id)) : 0;
}

static int
send_message(struct raft_io *io, struct raft_io_send *req, const struct raft_message *message,
	     raft_io_send_cb cb)
{
	struct rep_io *rio = rio_of(io);

	if (rio->refused || rio->files_closed != NULL || rio->files.send(io, req, message, cb) != 0)
		cb(req, RAFT_NOCONNECTION);
	return 0;
}

static void
on_closed(struct raft_io *io)
{
	struct rep_io *rio = rio_of(io);

	while (rio->writes != NULL)
		write_finish(&rio->writes, RAFT_CANCELED);
	rio->files_closed(io);
}

static void
close_files(struct raft_io *io, raft_io_close_cb cb)
{
	struct rep_io *rio = rio_of(io);

	rio->files_closed = cb;
	rio->files.close(io, on_closed);
}

void
rep_io_errors_attach(struct rep_io *rio)
{
	rio->files           = rio->io;
	rio->io.append       = append;
	rio->io.snapshot_put = snapshot_put;
	rio->io.snapshot_get = snapshot_get;
	rio->io.truncate     = truncate_log;
	rio->io.set_term     = set_term;
	rio->io.set_vote     = set_vote;
	rio->io.send         = send_message;
	rio->io.close        = close_files;
}
