/*
 * The cache and the read schedule of one section. While a read runs, its thread owns `read`,
 * `read_json` and `read_request`; everything else belongs to the loop.
 */
#include "console/section.h"

#include <assert.h>
#include <string.h>

#include "loop/job.h"

struct console_section {
	struct loop          *loop;
	struct console_source source;
	struct loop_timer    *idle_timer;

	char         *data;
	uint64_t      version; /* counts changes of data */
	uint64_t      data_ms; /* end of the last successful read */
	struct strbuf error, notice;

	char    *request; /* waits for the next read */
	uint64_t due_ms;  /* of the next periodic read */
	uint64_t interval_ms;

	bool                reading;
	uint64_t            read_start_ms;
	struct console_read read;
	struct strbuf       read_json;
	char               *read_request;
};

static void
run_read(void *arg)
{
	struct console_section *s = arg;

	s->source.read(s->source.state, &s->read);
}

static void
replace_text(struct strbuf *to, struct strbuf *from)
{
	strbuf_fini(to);
	*to   = *from;
	*from = (struct strbuf)STRBUF_INIT;
}

static void
store_data(struct console_section *s, uint64_t now_ms)
{
	char *data;

	if (s->read.unchanged) {
		s->data_ms = now_ms;
		return;
	}
	data = strbuf_take(&s->read_json);
	if (data == NULL) {
		strbuf_add(&s->error, "out of memory");
		return;
	}
	if (s->data == NULL || !str_eq(s->data, data))
		s->version++;
	free(s->data);
	s->data    = data;
	s->data_ms = now_ms;
}

static void
finish_read(void *arg)
{
	struct console_section *s      = arg;
	uint64_t                now_ms = loop_now_ms(s->loop);

	assert(s->reading);
	s->reading     = false;
	s->interval_ms = s->read.interval_ms;
	s->due_ms      = s->interval_ms > 0 ? now_ms + s->interval_ms : UINT64_MAX;
	replace_text(&s->error, &s->read.error);
	replace_text(&s->notice, &s->read.notice);
	if (s->error.len == 0 && strbuf_error(&s->error) == 0)
		store_data(s, now_ms);
	strbuf_fini(&s->read_json);
	free(TAKE_PTR(s->read_request));
}

static void
start_read(struct console_section *s, uint64_t now_ms)
{
	int r;

	assert(!s->reading && s->read_request == NULL);
	s->reading       = true;
	s->read_start_ms = now_ms;
	s->read_request  = TAKE_PTR(s->request);
	s->read = (struct console_read){.request = s->read_request, .interval_ms = s->interval_ms};
	cli_json_init(&s->read.json, &s->read_json);
	r = loop_job_submit(s->loop, run_read, finish_read, s);
	if (r != 0) {
		strbuf_addf(&s->read.error, "unable to start a thread: %s", strerror(-r));
		finish_read(s);
	}
}

static void
on_idle(struct loop_timer *t, void *arg)
{
	struct console_section *s = arg;

	if (s->reading)
		loop_timer_start(t, CONSOLE_IDLE_MS, 0);
	else
		s->source.disconnect(s->source.state);
}

void
console_section_poll(struct console_section *s, uint64_t now_ms)
{
	loop_timer_start(s->idle_timer, CONSOLE_IDLE_MS, 0);
	if (!s->reading && (s->request != NULL || now_ms >= s->due_ms))
		start_read(s, now_ms);
}

int
console_section_request(struct console_section *s, const char *request)
{
	char *copy = strdup(request);

	if (copy == NULL)
		return -ENOMEM;
	free(s->request);
	s->request = copy;
	return 0;
}

const char *
console_section_name(const struct console_section *s)
{
	return s->source.name;
}

const char *
console_section_data(const struct console_section *s)
{
	return s->data;
}

void
console_section_write_status(const struct console_section *s, uint64_t now_ms, struct cli_json *j)
{
	cli_json_object(j);
	cli_json_set_u64(j, "version", s->version);
	cli_json_set_u64(j, "age_ms", s->data != NULL ? now_ms - s->data_ms : 0);
	cli_json_set_u64(j, "interval_ms", s->interval_ms);
	cli_json_set_bool(j, "reading", s->reading);
	cli_json_set_u64(j, "reading_ms", s->reading ? now_ms - s->read_start_ms : 0);
	cli_json_set_string(j, "error", strbuf_str(&s->error));
	cli_json_set_string(j, "notice", strbuf_str(&s->notice));
	cli_json_object_end(j);
}

int
console_section_new(struct loop *l, const struct console_source *source,
		    struct console_section **ret)
{
	struct console_section *s = calloc(1, sizeof(*s));
	int                     r;

	if (s == NULL)
		return -ENOMEM;
	s->loop        = l;
	s->source      = *source;
	s->interval_ms = source->interval_ms;
	r              = loop_timer_new(l, on_idle, s, &s->idle_timer);
	if (r != 0) {
		free(s);
		return r;
	}
	*ret = s;
	return 0;
}

struct console_section *
console_section_free(struct console_section *s)
{
	if (s == NULL)
		return NULL;
	assert(!s->reading);
	s->source.disconnect(s->source.state);
	(void)loop_timer_free(s->idle_timer);
	strbuf_fini(&s->error);
	strbuf_fini(&s->notice);
	free(s->request);
	free(s->data);
	free(s);
	return NULL;
}
