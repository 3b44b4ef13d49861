/*
 * A fixed number of slots, each for one child with its timer and its output. The loop runs only while
 * the caller waits for a slot. What a response means is left to the caller.
 */
#include "runner.h"

#include <assert.h>
#include <string.h>

#include "common/escape.h"
#include "loop/loop.h"

#define OUTPUT_MAX_BYTES (256U << 20) /* the list of a million containers fits */
#define QUOTE_MAX_BYTES  200
#define GRACE_MS         3000
#define LOG_LINE_PART    " DAOS[" /* libdaos logs errors also in a run that succeeds */

static const int signals[] = {SIGINT, SIGTERM};

struct slot {
	struct loop_child *child; /* NULL: the slot is free */
	struct loop_timer *deadline;
	struct strbuf      output;
	struct strbuf      complaint; /* the first other line of standard error, escaped */
	uint64_t           timeout_ms;
	const char        *name;
	insp_item_cb       on_item;
	insp_reply_cb      cb;
	void              *arg;
};

struct insp_runner {
	struct loop        *loop;
	struct loop_signal *watches[ARRAY_SIZE(signals)];
	struct slot         slots[INSP_RUNNING_MAX];
	int                 signum;
};

/* Kills a child that still runs. The agent then closes its handles. */
static void
release(struct slot *s)
{
	s->child = loop_child_free(s->child);
	if (s->deadline != NULL)
		loop_timer_stop(s->deadline);
	strbuf_fini(&s->output);
	strbuf_fini(&s->complaint);
	s->output = s->complaint = (struct strbuf)STRBUF_INIT;
}

static void
deliver(struct slot *s, const struct insp_reply *reply)
{
	if (s->cb != NULL)
		s->cb(reply, s->arg);
	release(s);
}

static void
on_line(struct loop_child *child, bool is_stderr, const char *line, void *arg)
{
	struct slot *s = arg;

	if (is_stderr) {
		if (s->complaint.len == 0 && strstr(line, LOG_LINE_PART) == NULL)
			escape_add_len(&s->complaint, line, strnlen(line, QUOTE_MAX_BYTES));
	} else if (s->on_item != NULL && line[0] == '[') {
		json_t *item = json_loads(line, 0, NULL);

		if (s->cb != NULL) {
			loop_timer_start(s->deadline, s->timeout_ms, 0);
			s->on_item(item, s->arg);
		}
		json_decref(item);
	} else if (s->output.len < OUTPUT_MAX_BYTES) {
		strbuf_add(&s->output, line);
		strbuf_add_char(&s->output, '\n');
	} else {
		(void)loop_child_kill(child, SIGKILL); /* it may have ended already */
	}
}

static void
explain_failure(const struct slot *s, const struct loop_exit *how, struct strbuf *why)
{
	char text[64];

	if (s->output.len >= OUTPUT_MAX_BYTES)
		strbuf_addf(why, "%s printed too much", s->name);
	else if (how->code == 0)
		strbuf_addf(why, "%s printed no JSON result", s->name);
	else
		strbuf_addf(why, "%s ended with %s", s->name,
			    loop_exit_format(how, text, sizeof(text)));
	if (s->complaint.len > 0)
		strbuf_addf(why, ": %s", strbuf_str(&s->complaint));
}

static void
on_child_exit(struct loop_child *child, const struct loop_exit *how, void *arg)
{
	_cleanup_(strbuf_fini) struct strbuf why = STRBUF_INIT;
	struct slot                         *s   = arg;
	json_t *envelope        = json_loads(strbuf_str(&s->output), JSON_REJECT_DUPLICATES, NULL);
	json_t *error           = json_object_get(envelope, "error");
	json_t *status          = json_object_get(envelope, "status");
	struct insp_reply reply = {.response = json_object_get(envelope, "response")};

	if (json_string_length(error) > 0) {
		reply.error = json_string_value(error);
	} else if (how->code != 0 || reply.response == NULL || !json_is_null(error) ||
		   !json_is_integer(status) || json_integer_value(status) != 0) {
		explain_failure(s, how, &why);
		reply.error = strbuf_str(&why);
	}
	deliver(s, &reply);
	json_decref(envelope);
}

static void
on_deadline(struct loop_timer *timer, void *arg)
{
	_cleanup_(strbuf_fini) struct strbuf why = STRBUF_INIT;
	struct slot                         *s   = arg;

	strbuf_addf(&why, "%s gave no answer within %g s", s->name, (double)s->timeout_ms / 1000);
	deliver(s, &(struct insp_reply){.error = strbuf_str(&why)});
}

/* A child that is killed while it connects leaves a handle that the agent does not know. */
static void
on_signal(int signum, void *arg)
{
	struct insp_runner *r = arg;

	r->signum = signum;
	for (struct slot *s = r->slots; s < r->slots + INSP_RUNNING_MAX; s++) {
		if (s->child != NULL && s->cb != NULL)
			loop_timer_start(s->deadline, GRACE_MS, 0);
		if (s->child != NULL && s->on_item != NULL)
			(void)loop_child_kill(s->child, SIGTERM); /* it may have ended already */
		s->cb = NULL;
	}
}

/* A shell ignores SIGINT for a job in the background. */
static bool
is_ignored(int signum)
{
	struct sigaction action;

	return sigaction(signum, NULL, &action) == 0 && action.sa_handler == SIG_IGN;
}

int
insp_runner_new(uint64_t timeout_ms, struct insp_runner **ret)
{
	struct insp_runner *r = calloc(1, sizeof(*r));
	int                 err;

	if (r == NULL)
		return -ENOMEM;
	(void)signal(SIGCHLD, SIG_DFL); /* if the caller ignores it, no exit status is kept */
	err = loop_new(&r->loop);
	for (size_t i = 0; err == 0 && i < INSP_RUNNING_MAX; i++) {
		r->slots[i].timeout_ms = timeout_ms;
		err = loop_timer_new(r->loop, on_deadline, &r->slots[i], &r->slots[i].deadline);
	}
	for (size_t i = 0; err == 0 && i < ARRAY_SIZE(signals); i++)
		if (!is_ignored(signals[i]))
			err = loop_signal_new(r->loop, signals[i], on_signal, r, &r->watches[i]);
	if (err < 0) {
		insp_runner_free(r);
		return err;
	}
	*ret = r;
	return 0;
}

struct insp_runner *
insp_runner_free(struct insp_runner *r)
{
	if (r == NULL)
		return NULL;
	for (size_t i = 0; i < INSP_RUNNING_MAX; i++) {
		release(&r->slots[i]);
		loop_timer_free(r->slots[i].deadline);
	}
	for (size_t i = 0; i < ARRAY_SIZE(signals); i++)
		loop_signal_free(r->watches[i]);
	loop_free(r->loop);
	free(r);
	return NULL;
}

static void
wait_for_at_most(struct insp_runner *r, size_t limit)
{
	for (bool wait = false;; wait = true) {
		size_t running = 0;

		(void)loop_run_once(r->loop, wait); /* the slots tell what is active */
		for (size_t i = 0; i < INSP_RUNNING_MAX; i++)
			running += r->slots[i].child != NULL;
		if (running <= limit)
			return;
	}
}

void
insp_runner_start(struct insp_runner *r, const char *name, const char *const *argv,
		  insp_item_cb on_item, insp_reply_cb cb, void *arg)
{
	_cleanup_(strbuf_fini) struct strbuf why = STRBUF_INIT;
	struct slot                         *s   = r->slots;
	int                                  err;

	wait_for_at_most(r, INSP_RUNNING_MAX - 1);
	if (r->signum != 0)
		return;
	while (s->child != NULL)
		s++;
	assert(s < r->slots + INSP_RUNNING_MAX);
	s->name    = name;
	s->on_item = on_item;
	s->cb      = cb;
	s->arg     = arg;
	err        = loop_child_start(r->loop,
				      &(struct loop_child_opts){.path            = argv[0],
								.argv            = (char *const *)argv,
								.envp            = environ,
								.die_with_parent = true,
								.own_group       = true,
								.on_line         = on_line,
								.on_exit         = on_child_exit,
								.arg             = s},
				      &s->child);
	if (err == 0) {
		loop_timer_start(s->deadline, s->timeout_ms, 0);
		return;
	}
	strbuf_addf(&why, "cannot run %s: %s", argv[0], strerror(-err));
	deliver(s, &(struct insp_reply){.error = strbuf_str(&why)});
}

void
insp_runner_finish(struct insp_runner *r)
{
	wait_for_at_most(r, 0);
}

int
insp_runner_signal(const struct insp_runner *r)
{
	return r->signum;
}
