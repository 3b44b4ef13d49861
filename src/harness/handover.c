/* Only an instance at rest is handed over: stopped, awaiting a format, retrying its join, or ready. */
#include "harness/handover.h"

#include <stdio.h>
#include <string.h>

#include "common/inherit.h"
#include "harness/harness_private.h"
#include "loop/adopt.h"

#define STREAMS 2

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
	return har_calls_have_change(i) ? "working on a request" : NULL;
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
	e->storage_in_doubt    = i->doubt;
	e->format_done         = i->format_done;
	e->replace             = i->replace;
	e->check_mode          = i->check_mode;
	e->start_requested     = i->want_start;
	e->start_in_check_mode = i->want_check_mode;
	e->given_up            = i->given_up;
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
restore_process(struct har_instance *i, const Handover__Process *p)
{
	const ProtobufCBinaryData partial[STREAMS] = {p->partial_stdout, p->partial_stderr};
	struct loop_child_state   child            = {.pid = p->pid};
	struct har_notify         notify           = har_notify_from_request(p->ready);
	char                      name[INHERIT_NAME_SIZE];

	i->binary = strdup(p->binary);
	if (i->binary == NULL)
		return -ENOMEM;
	for (size_t k = 0; k < STREAMS; k++)
		child.streams[k] =
		    (struct loop_child_stream){.fd      = inherit_claim(pipe_name(i->idx, k, name)),
					       .partial = partial[k].data,
					       .partial_len = partial[k].len};
	return har_instance_adopt_take(i, &child, &notify);
}

int
har_instance_restore(struct har_instance *i, const Handover__Engine *saved, struct fault *f)
{
	int r = 0;

	i->has_superblock = !str_empty(saved->superblock);
	if (i->has_superblock)
		r = har_superblock_parse(i->superblock_path, saved->superblock,
					 strlen(saved->superblock), &i->sb, f);
	if (r < 0)
		return r;
	(void)snprintf(i->last_error, sizeof(i->last_error), "%s", saved->last_error);
	i->doubt           = saved->storage_in_doubt;
	i->format_done     = saved->format_done;
	i->replace         = saved->replace;
	i->check_mode      = saved->check_mode;
	i->want_start      = saved->start_requested;
	i->want_check_mode = saved->start_in_check_mode;
	i->given_up        = saved->given_up;
	if (saved->phase == HANDOVER__ENGINE__PHASE__AWAIT_FORMAT)
		i->state = HAR_STATE_AWAIT_FORMAT;
	if (saved->phase < HANDOVER__ENGINE__PHASE__READY)
		return 0;
	r = restore_process(i, saved->process);
	if (r < 0)
		return fault_plain(f, r, "engine %u (pid %d) cannot be taken over: %s", i->idx,
				   saved->process->pid, strerror(-r));
	i->was_ready = saved->phase == HANDOVER__ENGINE__PHASE__READY;
	i->state     = i->was_ready ? HAR_STATE_READY : HAR_STATE_JOINING;
	return 0;
}

void
har_harness_resume(struct har_harness *h)
{
	h->started = true;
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
