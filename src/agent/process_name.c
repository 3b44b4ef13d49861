/* Reads /proc/PID/cmdline away from the loop. */
#include "agent/process_name_private.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "loop/job.h"

static void start_next(struct agent_name_queue *q, uid_t uid);

static struct agent_name_lookup *
first_of_user(struct agent_name_queue *q, uid_t uid)
{
	struct agent_name_lookup *lookup;

	TAILQ_FOREACH(lookup, &q->lookups, link)
	if (lookup->uid == uid)
		return lookup;
	return NULL;
}

static void
read_name(void *arg)
{
	struct agent_name_lookup *lookup = arg;
	_cleanup_(closep) int     fd     = -EBADF;
	char                      path[32], arguments[PATH_MAX] = "";

	(void)snprintf(path, sizeof(path), "/proc/%d/cmdline", lookup->pid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd >= 0 && read(fd, arguments, sizeof(arguments) - 1) > 0)
		(void)snprintf(lookup->name, sizeof(lookup->name), "%s", basename(arguments));
}

static void
finish(struct agent_name_lookup *lookup)
{
	TAILQ_REMOVE(&lookup->queue->lookups, lookup, link);
	lookup->waiter->wake(lookup->waiter, 0);
}

static void
name_read(void *arg)
{
	struct agent_name_lookup *lookup = arg;
	struct agent_name_queue  *q      = lookup->queue;
	uid_t                     uid    = lookup->uid;

	finish(lookup);
	start_next(q, uid);
}

static void
start_next(struct agent_name_queue *q, uid_t uid)
{
	struct agent_name_lookup *lookup;

	while ((lookup = first_of_user(q, uid)) != NULL &&
	       loop_job_submit(q->loop, read_name, name_read, lookup) < 0)
		finish(lookup);
}

void
agent_name_queue_init(struct agent_name_queue *q, struct loop *loop)
{
	q->loop = loop;
	TAILQ_INIT(&q->lookups);
}

void
agent_name_queue_add(struct agent_name_queue *q, struct agent_name_lookup *lookup)
{
	lookup->queue   = q;
	lookup->name[0] = '\0';
	TAILQ_INSERT_TAIL(&q->lookups, lookup, link);
	if (first_of_user(q, lookup->uid) == lookup)
		start_next(q, lookup->uid);
}
