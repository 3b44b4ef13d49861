/*
 * libraft changes several files in two operations, and cannot load what a crash between them leaves:
 *
 * - It stores a received snapshot, then removes all segments.
 * - To truncate the log it writes a shorter copy of one segment, then removes that segment and the
 *   later ones, oldest first.
 *
 * Neither removes a committed entry that is not in the snapshot, and nothing is appended meanwhile.
 * Segments count as leftovers only if their terms agree with that.
 */
#include "replica/leftovers.h"

#include <endian.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "common/fs.h"
#include "common/little_endian.h"
#include "common/log.h"
#include "replica/node_private.h"

/* Index and term of the last truncation. Only this tells its gap from a lost segment. */
#define TRUNCATION_FILE "metadata.truncation"

#define FORMAT_BYTES       8
#define ENTRY_HEADER_BYTES 16

static const char *
path_of(const char *dir, const char *name, char path[PATH_MAX])
{
	(void)snprintf(path, PATH_MAX, "%s/%s", dir, name);
	return path;
}

static int
read_file(const char *dir, const char *name, char **ret, size_t *ret_len)
{
	char path[PATH_MAX];

	return fs_read_file(path_of(dir, name, path), REP_MAX_FILE_BYTES, ret, ret_len);
}

/* The term of an entry in a closed segment; 0: it cannot be read. */
static uint64_t
term_in(const char *dir, const struct segment *seg, uint64_t index)
{
	_cleanup_(freep) char *buf   = NULL;
	uint64_t               first = seg->first;
	size_t                 len;
	struct rep_batch       b;

	if (read_file(dir, seg->name, &buf, &len) < 0)
		return 0;
	for (size_t off = FORMAT_BYTES; off < len; off = b.end, first += b.n) {
		if (rep_batch_read((const uint8_t *)buf, len, off, &b) != REP_BATCH_OK)
			return 0;
		if (index - first < b.n)
			return le_get64(b.headers + ENTRY_HEADER_BYTES * (index - first));
	}
	return 0;
}

static bool
is_unused(const char *dir, const struct segment *seg)
{
	_cleanup_(freep) char *buf = NULL;
	size_t                 len;

	return read_file(dir, seg->name, &buf, &len) == 0 &&
	       rep_all_zero((const uint8_t *)buf, len);
}

/* Whether the n closed segments are of a log that neither reaches nor continues the snapshot. */
static bool
is_replaced_by_snapshot(const struct rep_stored_log *log, size_t n, uint64_t last_term)
{
	uint64_t index = log->snapshot_index;

	if (log->segments[n - 1].last < index || last_term < log->snapshot_term)
		return true;
	for (size_t i = 0; i < n; i++) {
		const struct segment *seg = &log->segments[i];
		uint64_t              term;

		if (index < seg->first || index > seg->last)
			continue;
		term = term_in(log->dir, seg, index);
		return term != 0 && term != log->snapshot_term;
	}
	return false;
}

static bool
read_truncation(const char *dir, uint64_t *ret_index, uint64_t *ret_term)
{
	_cleanup_(freep) char *buf = NULL;
	size_t                 len;

	if (read_file(dir, TRUNCATION_FILE, &buf, &len) < 0 || len != 2 * sizeof(uint64_t))
		return false;
	*ret_index = le_get64((const uint8_t *)buf);
	*ret_term  = le_get64((const uint8_t *)buf + sizeof(uint64_t));
	return true;
}

/*
 * The first of the n closed segments that a truncation was removing, or n. A leader has only
 * entries of earlier terms removed.
 */
static size_t
first_truncated(const struct rep_stored_log *log, size_t n, uint64_t last_term)
{
	const struct segment *v = log->segments;
	uint64_t              index, term;
	size_t                i;

	for (i = 1; i < n; i++)
		if (v[i].first == v[i - 1].first)
			return v[i - 1].last >= log->snapshot_index && last_term < log->term ? i
											     : n;
	if (!read_truncation(log->dir, &index, &term) || index <= log->snapshot_index ||
	    last_term >= term)
		return n;
	i = 0;
	while (i < n && v[i].last < index)
		i++;
	return i < n && v[i].first > index ? i : n;
}

size_t
rep_leftovers_find(const struct rep_stored_log *log, size_t *ret_first)
{
	const struct segment *v = log->segments;
	size_t                n = 0, first;
	uint64_t              last_term;

	*ret_first = 0;
	while (n < log->n_segments && !v[n].open)
		n++;
	last_term = n > 0 ? term_in(log->dir, &v[n - 1], v[n - 1].last) : 0;
	if (last_term == 0)
		return 0;
	first = is_replaced_by_snapshot(log, n, last_term) ? 0 : first_truncated(log, n, last_term);
	for (size_t i = n; i < log->n_segments && first < n; i++)
		if (!is_unused(log->dir, &v[i]))
			return 0;
	*ret_first = first;
	return n - first;
}

int
rep_leftovers_remove(const char *dir, const struct segment *leftovers, size_t n, struct fault *f)
{
	char path[PATH_MAX];

	for (size_t i = n; i > 0; i--) {
		int r = unlink(path_of(dir, leftovers[i - 1].name, path)) == 0 ? fs_fsync_dir(dir)
									       : -errno;

		if (r < 0) {
			(void)fault_plain(f, r, "cannot remove the obsolete log segment %s: %s",
					  path, strerror(-r));
			fault_resolve(f, "check that the file system of %s is sound and writable",
				      dir);
			return r;
		}
		log_debug("removed the obsolete log segment %s", path);
	}
	(void)unlink(path_of(dir, TRUNCATION_FILE, path)); /* there seldom is one */
	return 0;
}

static int
truncate_log(struct raft_io *io, raft_index index)
{
	struct rep_io         *rio      = container_of(io, struct rep_io, io);
	const struct rep_node *n        = container_of(rio, struct rep_node, rio);
	const uint64_t         record[] = {htole64(index), htole64(n->raft.current_term)};
	char                   path[PATH_MAX];

	/* libraft calls this before every append, also when there is nothing to remove. */
	if (index <= rio->last_index && fs_write_atomic(path_of(rio->dir, TRUNCATION_FILE, path),
							record, sizeof(record), REP_FILE_MODE) < 0)
		log_debug("cannot write %s; a crash during the truncation may look like damage",
			  path);
	return rio->truncate(io, index);
}

void
rep_leftovers_attach(struct rep_io *rio)
{
	rio->truncate    = rio->io.truncate;
	rio->io.truncate = truncate_log;
}
