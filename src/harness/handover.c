/* Only an instance at rest is handed over: stopped, awaiting a format, retrying its join, or ready. */
#include "harness/handover.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#include "common/inherit.h"
#include "harness/embedded.h"
#include "harness/harness_private.h"
#include "loop/adopt.h"

#define STREAMS      2
#define MEMORY_BYTES (HAR_INSTANCES_MAX * sizeof(struct loop_child_memory))

static const char *
pipe_name(size_t engine, size_t stream, char name[INHERIT_NAME_SIZE])
{
	(void)snprintf(name, INHERIT_NAME_SIZE, "engine-%zu.%s", engine,
		       stream == 0 ? "out" : "err");
	return name;
}

/* A join is idempotent, but the set-up by a leader on this host is not. */
static bool
is_retrying_join(const struct har_instance *i)
{
	return i->join_retried && i->set_up == NULL && i->work == NULL;
}

const char *
har_instance_activity(const struct har_instance *i)
{
	struct loop_child_state child;

	if (i->state != HAR_STATE_STOPPED && i->state != HAR_STATE_AWAIT_FORMAT &&
	    i->state != HAR_STATE_READY && !is_retrying_join(i))
		return har_state_name(i->state);
	if (i->child != NULL && loop_child_describe(i->child, &child) < 0)
		return "stopping";
	if (i->work != NULL)
		return "changing its storage";
	/* A health probe of a broken pool may run most of the time, and can be dropped. */
	return har_calls_must_finish(i) ? HAR_ACTIVITY_REQUEST : NULL;
}

static ProtobufCBinaryData
partial_line(const struct loop_child_stream *stream)
{
	return (ProtobufCBinaryData){.len  = stream->partial_len,
				     .data = (uint8_t *)stream->partial};
}

static void
save_process(const struct har_instance *i, const struct loop_child_state *child,
	     struct har_saved *s)
{
	const struct notify *n = &i->notify;

	srv__notify_ready_req__init(&s->ready);
	s->ready.uri              = n->uri;
	s->ready.secondaryuris    = n->secondary_uris;
	s->ready.n_secondaryuris  = n->n.n_secondary_uris;
	s->ready.nctxs            = n->n.nctxs;
	s->ready.secondarynctxs   = n->secondary_nctxs;
	s->ready.n_secondarynctxs = n->n.n_secondary_nctxs;
	s->ready.ntgts            = n->n.ntgts;
	s->ready.incarnation      = n->n.incarnation;
	s->ready.drpclistenersock = n->drpc_path;
	s->ready.check_mode       = n->n.check_mode;
	s->ready.instanceidx      = i->idx;

	handover__process__init(&s->process);
	s->process.pid            = child->pid;
	s->process.binary         = i->binary;
	s->process.ready          = &s->ready;
	s->process.partial_stdout = partial_line(&child->streams[0]);
	s->process.partial_stderr = partial_line(&child->streams[1]);
	s->process.config_text    = har_settings_save(i);

	s->engine.phase   = i->state == HAR_STATE_READY ? HANDOVER__ENGINE__PHASE__READY
							: HANDOVER__ENGINE__PHASE__JOINING;
	s->engine.process = &s->process;
}

int
har_instance_save(const struct har_instance *i, struct har_saved *ret)
{
	Handover__Engine       *e = &ret->engine;
	struct loop_child_state child;

	*ret = (struct har_saved){.engine = HANDOVER__ENGINE__INIT};
	if (i->has_superblock)
		har_superblock_format(&i->sb, &ret->superblock);
	e->superblock          = (char *)strbuf_str(&ret->superblock);
	e->last_error          = (char *)i->last_error;
	e->format_done         = i->format_done;
	e->replace             = i->replace;
	e->check_mode          = i->check_mode;
	e->start_requested     = i->want_start;
	e->start_in_check_mode = i->want_check_mode;
	e->given_up            = i->given_up;
	e->start_failed        = i->start_failed;
	if (i->state == HAR_STATE_AWAIT_FORMAT)
		e->phase = HANDOVER__ENGINE__PHASE__AWAIT_FORMAT;
	if ((i->state == HAR_STATE_READY || is_retrying_join(i)) &&
	    loop_child_describe(i->child, &child) == 0)
		save_process(i, &child, ret);
	return strbuf_error(&ret->superblock);
}

void
har_saved_fini(struct har_saved *saved)
{
	strbuf_fini(&saved->superblock);
}

void
har_saved_for_crash(const struct har_instance *i, struct har_saved *saved)
{
	Handover__Engine *e = &saved->engine;

	saved->process.partial_stdout = saved->process.partial_stderr = (ProtobufCBinaryData){0};
	if (i->state == HAR_STATE_READY)
		return;
	e->phase   = HANDOVER__ENGINE__PHASE__STOPPED;
	e->process = NULL;
	if (i->state != HAR_STATE_STOPPED && i->state != HAR_STATE_STOPPING && !i->give_up) {
		e->start_requested     = true;
		e->start_in_check_mode = i->check_mode;
	}
}

int
har_memory_open(struct har_harness *h)
{
	_cleanup_(closep) int fd = inherit_claim(HAR_FD_MEMORY);
	void                 *memory;

	if (fd < 0 && fd != -ENOENT)
		return fd;
	if (fd < 0)
		fd = memfd_create("daos_server-engines", MFD_CLOEXEC);
	if (fd < 0 || ftruncate(fd, MEMORY_BYTES) != 0)
		return -errno;
	memory = mmap(NULL, MEMORY_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (memory == MAP_FAILED)
		return -errno;
	h->memory    = memory;
	h->memory_fd = TAKE_FD(fd);
	return 0;
}

void
har_memory_close(struct har_harness *h)
{
	if (h->memory == NULL)
		return;
	(void)munmap(h->memory, MEMORY_BYTES); /* it is mapped */
	closep(&h->memory_fd);
}

int
har_harness_memory_fd(const struct har_harness *h)
{
	return h->memory_fd;
}

void
har_enlarge_inherited_pipes(void)
{
	char name[INHERIT_NAME_SIZE];

	for (size_t i = 0; i < HAR_INSTANCES_MAX; i++) {
		for (size_t k = 0; k < STREAMS; k++) {
			_cleanup_(closep) int fd = inherit_claim(pipe_name(i, k, name));

			if (fd >= 0)
				(void)fcntl(fd, F_SETPIPE_SZ, (int)MIB); /* or it stays as it is */
		}
	}
}

int
har_harness_offer_pipes(const struct har_harness *h)
{
	char name[INHERIT_NAME_SIZE];
	int  r = 0;

	for (size_t i = 0; r == 0 && i < h->n; i++) {
		struct loop_child_state child;

		if (h->instances[i].child == NULL)
			continue;
		r = loop_child_describe(h->instances[i].child, &child);
		for (size_t k = 0; r == 0 && k < STREAMS; k++)
			if (child.streams[k].fd >= 0)
				r = inherit_offer(pipe_name(i, k, name), child.streams[k].fd);
	}
	return r;
}

void
har_harness_withdraw_pipes(const struct har_harness *h)
{
	char name[INHERIT_NAME_SIZE];

	for (size_t i = 0; i < h->n; i++)
		for (size_t k = 0; k < STREAMS; k++)
			inherit_withdraw(pipe_name(i, k, name));
}

static int
restore_process(struct har_instance *i, const Handover__Process *p, const struct har_notify *notify)
{
	const ProtobufCBinaryData partial[STREAMS] = {p->partial_stdout, p->partial_stderr};
	struct loop_child_state   child = {.pid = p->pid, .memory = &i->h->memory[i->idx]};
	char                      name[INHERIT_NAME_SIZE];

	i->binary = strdup(p->binary);
	if (i->binary == NULL)
		return -ENOMEM;
	for (size_t k = 0; k < STREAMS; k++)
		child.streams[k] =
		    (struct loop_child_stream){.fd      = inherit_claim(pipe_name(i->idx, k, name)),
					       .partial = partial[k].data,
					       .partial_len = partial[k].len};
	return har_instance_adopt_take(i, &child, notify);
}

/* Its exit is handled as that of any engine that was told to stop. */
static int
kill_leftover(struct har_instance *i, pid_t pid, struct fault *f)
{
	Handover__Process process = HANDOVER__PROCESS__INIT;
	int               r;

	process.pid    = pid;
	process.binary = (char *)"daos_engine";
	r              = restore_process(i, &process, NULL);
	if (r == -ECHILD)
		return 0;
	if (r < 0)
		return fault_plain(f, r, "engine %u (pid %d) cannot be stopped: %s", i->idx,
				   (int)pid, strerror(-r));
	i->state    = HAR_STATE_STOPPING;
	i->expected = true;
	(void)har_process_signal(i, SIGKILL); /* it may have exited */
	return 0;
}

int
har_instance_restore(struct har_instance *i, const Handover__Engine *saved, struct fault *f)
{
	pid_t             left = i->h->memory[i->idx].pid; /* by a crash */
	struct har_notify notify;
	int               r = 0;

	i->has_superblock = !str_empty(saved->superblock);
	if (i->has_superblock)
		r = har_superblock_parse(i->superblock_path, saved->superblock,
					 strlen(saved->superblock), &i->sb, f);
	if (r < 0)
		return r;
	(void)snprintf(i->last_error, sizeof(i->last_error), "%s", saved->last_error);
	i->format_done     = saved->format_done;
	i->replace         = saved->replace;
	i->check_mode      = saved->check_mode;
	i->want_start      = saved->start_requested;
	i->want_check_mode = saved->start_in_check_mode;
	i->given_up        = saved->given_up;
	i->start_failed    = saved->start_failed;
	if (saved->phase == HANDOVER__ENGINE__PHASE__AWAIT_FORMAT)
		i->state = HAR_STATE_AWAIT_FORMAT;
	if (saved->phase < HANDOVER__ENGINE__PHASE__READY)
		return left != 0 ? kill_leftover(i, left, f) : 0;
	if (left != 0 && left != saved->process->pid) { /* it was restarted after the save */
		i->want_start = true;
		return kill_leftover(i, left, f);
	}
	notify = har_notify_from_request(saved->process->ready);
	r      = restore_process(i, saved->process, &notify);
	if (r < 0)
		return fault_plain(f, r, "engine %u (pid %d) cannot be taken over: %s", i->idx,
				   saved->process->pid, strerror(-r));
	har_faults_examine(i);
	i->is_embedded = har_embedded_owns_storage(i);
	i->was_ready   = saved->phase == HANDOVER__ENGINE__PHASE__READY;
	i->state       = i->was_ready ? HAR_STATE_READY : HAR_STATE_JOINING;
	return 0;
}

void
har_harness_resume(struct har_harness *h)
{
	h->started = true;
}

void
har_harness_repeat_starts(struct har_harness *h)
{
	for (size_t i = 0; i < h->n; i++)
		if (h->instances[i].want_start && h->instances[i].state == HAR_STATE_STOPPED)
			har_instance_request_start(&h->instances[i],
						   h->instances[i].want_check_mode);
}

struct har_notify
har_notify_from_request(const Srv__NotifyReadyReq *req)
{
	return (struct har_notify){
	    .uri               = req->uri,
	    .secondary_uris    = (const char *const *)req->secondaryuris,
	    .n_secondary_uris  = req->n_secondaryuris,
	    .nctxs             = req->nctxs,
	    .secondary_nctxs   = req->secondarynctxs,
	    .n_secondary_nctxs = req->n_secondarynctxs,
	    .ntgts             = req->ntgts,
	    .incarnation       = req->incarnation,
	    .drpc_path         = req->drpclistenersock,
	    .check_mode        = req->check_mode,
	};
}
