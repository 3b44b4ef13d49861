/*
 * libraft stores terms and votes on the loop, and its appends block there on a frozen file system.
 * So another thread makes the same kind of access first. While that is overdue, the replica drops
 * messages and holds requests back, which raft tolerates like a network partition.
 * A trial flush would lengthen every election, so it is made only for a disk that is in doubt.
 */
#include "replica/disk_gate.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "common/fs_probe.h"
#include "replica/node_private.h"

#define WAIT_MS 1000
/* A probe that was overdue counts for so long, or a slow disk would never pass. */
#define LATE_VALID_MS 5000

struct rep_gate {
	const char      *dir;
	struct io_queue *queue;
	enum rep_access  overdue;
	bool             is_in_doubt;
	uint64_t         valid_until_ms[_REP_ACCESS_MAX];
};

/* An empty write changes nothing, but waits for a frozen file system. */
static int
probe_write(const void *dir)
{
	char                  path[PATH_MAX];
	_cleanup_(closep) int fd = -EBADF;

	(void)snprintf(path, sizeof(path), "%s/metadata1", (const char *)dir);
	fd = open(path, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	return fd >= 0 && write(fd, "", 0) == 0 ? 0 : -errno;
}

static int
probe_flush(const void *dir)
{
	return fs_probe_flush(dir);
}

static const struct {
	io_task_fn fn;
	unsigned   valid_ms;
} probes[] = {
    [REP_ACCESS_WRITE] = {probe_write, 5},
    [REP_ACCESS_FLUSH] = {probe_flush, 100},
};

int
rep_gate_new(const char *dir, struct rep_gate **ret)
{
	struct rep_gate *g = calloc(1, sizeof(*g));

	if (g == NULL || io_queue_new(&g->queue) < 0) {
		free(g);
		return -ENOMEM;
	}
	g->dir = dir;
	*ret   = g;
	return 0;
}

struct rep_gate *
rep_gate_free(struct rep_gate *g)
{
	if (g != NULL)
		(void)io_queue_free(g->queue);
	free(g);
	return NULL;
}

bool
rep_gate_is_open(struct rep_gate *g, enum rep_access access)
{
	if (g == NULL)
		return true;
	if (io_queue_wait(g->queue, 0) == -EINPROGRESS)
		return false;
	if (g->overdue != REP_ACCESS_NONE)
		g->valid_until_ms[g->overdue] = rep_clock_ms() + LATE_VALID_MS;
	g->overdue = REP_ACCESS_NONE;
	if (access == REP_ACCESS_FLUSH && !g->is_in_doubt)
		access = REP_ACCESS_WRITE;
	if (access == REP_ACCESS_NONE || rep_clock_ms() < g->valid_until_ms[access])
		return true;
	/* An error is left to the access itself. */
	if (rep_gate_run(g, probes[access].fn, g->dir, strlen(g->dir) + 1) == -EINPROGRESS) {
		g->overdue = access;
		return false;
	}
	g->valid_until_ms[access] = rep_clock_ms() + probes[access].valid_ms;
	return true;
}

int
rep_gate_run(struct rep_gate *g, io_task_fn fn, const void *data, size_t size)
{
	if (g == NULL || io_queue_wait(g->queue, 0) == -EINPROGRESS)
		return -EBUSY;
	return io_queue_run(g->queue, fn, data, size, WAIT_MS);
}

int
rep_node_run_on_disk(const struct rep_node *n, io_task_fn fn)
{
	return rep_gate_run(n->gate, fn, n->dir, strlen(n->dir) + 1);
}

void
rep_node_doubt_disk(struct rep_node *n, bool is_in_doubt)
{
	if (n->gate != NULL)
		n->gate->is_in_doubt = is_in_doubt;
}
