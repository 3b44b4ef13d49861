/* Routes the requests of the endpoint. The answer to a scrape waits while a worker makes its text. */
#include "server/exporter/exporter.h"

#include <stdlib.h>
#include <sys/queue.h>

#include "http/http.h"
#include "loop/job.h"
#include "server/exporter/probes.h"

#define SCRAPES_MAX 128 /* running or waiting for a thread */

struct srv_exporter {
	struct loop             *loop;
	struct srv_exporter_opts opts;
	struct http_server      *http;
	LIST_HEAD(, scrape) scrapes;
	unsigned n_scrapes;
};

/* Work of one request; lives until the worker is done. */
struct scrape {
	LIST_ENTRY(scrape) link;
	struct srv_exporter *e; /* NULL: freed meanwhile */
	struct http_request *req;
	struct srv_source    sources[SRV_EXPORTER_SOURCES_MAX];
	size_t               n_sources;
	uint64_t             started_ms;
	struct strbuf        control_plane; /* constant once the scrape has started */
	struct strbuf        text;
	int                  err;
};

static const char page[] = "<html>\n"
			   "<head><title>DAOS Engine Telemetry</title></head>\n"
			   "<body>\n"
			   "<h1>DAOS Engine Telemetry</h1>\n"
			   "<p><a href=\"/metrics\">Metrics</a></p>\n"
			   "</body>\n"
			   "</html>\n";

static void
answer(struct http_request *req, const char *type, const char *text, size_t len)
{
	http_respond(req, &(struct http_response){
			      .status = 200, .content_type = type, .body = text, .body_len = len});
}

/* ---- scrapes ---- */

static void
scrape_free(struct scrape *s)
{
	strbuf_fini(&s->control_plane);
	strbuf_fini(&s->text);
	free(s);
}

static void
scrape_work(void *arg)
{
	struct scrape *s = arg;

	s->err = srv_metrics_print(s->sources, s->n_sources, &s->text);
	strbuf_add(&s->text, strbuf_str(&s->control_plane));
}

static void
scrape_done(void *arg)
{
	struct scrape *s = arg;

	if (s->e != NULL) {
		LIST_REMOVE(s, link);
		s->e->n_scrapes--;
	}
	if (s->err < 0 || strbuf_error(&s->control_plane) < 0 || strbuf_error(&s->text) < 0)
		http_respond_text(s->req, 500, "out of memory\n");
	else
		answer(s->req, "text/plain; version=0.0.4; charset=utf-8", strbuf_str(&s->text),
		       s->text.len);
	scrape_free(s);
}

/* Scrapes of one round of the loop share the work, so that a burst of them cannot delay raft. */
static void
print_control_plane(const struct srv_exporter *e, struct scrape *s)
{
	const struct scrape *latest = LIST_FIRST(&e->scrapes);

	if (latest != NULL && latest->started_ms == s->started_ms &&
	    strbuf_error(&latest->control_plane) == 0)
		strbuf_add(&s->control_plane, strbuf_str(&latest->control_plane));
	else
		e->opts.print(&s->control_plane, e->opts.arg);
}

static int
scrape_start(struct srv_exporter *e, struct http_request *req)
{
	struct scrape *s = e->n_scrapes < SCRAPES_MAX ? calloc(1, sizeof(*s)) : NULL;
	int            r;

	if (s == NULL)
		return -ENOMEM;
	*s           = (struct scrape){.e = e, .req = req, .started_ms = loop_now_ms(e->loop)};
	s->n_sources = e->opts.sources(s->sources, e->opts.arg);
	print_control_plane(e, s);
	r = loop_job_submit(e->loop, scrape_work, scrape_done, s);
	if (r < 0) {
		scrape_free(s);
		return r;
	}
	LIST_INSERT_HEAD(&e->scrapes, s, link);
	e->n_scrapes++;
	return 0;
}

/* ---- requests ---- */

/* Returns false if the path is not a probe's. */
static bool
answer_probe(struct srv_exporter *e, struct http_request *req)
{
	_cleanup_(strbuf_fini) struct strbuf body = STRBUF_INIT;
	struct srv_probe_request             probe = {.path = http_request_path(req)};
	struct srv_export_status             status;
	unsigned                             code;

	probe.verbose   = http_request_query(req, "verbose") != NULL;
	probe.n_exclude = http_request_query_all(req, "exclude", probe.exclude, SRV_PROBE_EXCLUDE_MAX);
	e->opts.status(&status, e->opts.arg);
	code = srv_probe_answer(&probe, &status, &body);
	if (code != 0)
		http_respond_text(req, code, strbuf_str(&body));
	return code != 0;
}

static void
on_request(struct http_request *req, void *arg)
{
	if (http_reject_unless_get(req))
		return;
	if (str_eq(http_request_path(req), "/metrics")) {
		if (scrape_start(arg, req) < 0)
			http_respond_text(req, 503, "too many scrapes\n");
	} else if (!answer_probe(arg, req)) {
		answer(req, "text/html; charset=utf-8", page, sizeof(page) - 1);
	}
}

/* ---- start and end ---- */

int
srv_exporter_new(struct loop *l, const struct srv_exporter_opts *opts, struct srv_exporter **ret,
		 struct fault *f)
{
	struct srv_exporter    *e    = calloc(1, sizeof(*e));
	struct http_server_opts http = {.fd = opts->fd, .on_request = on_request, .arg = e};
	int                     r;

	if (e == NULL)
		return -ENOMEM;
	e->loop = l;
	e->opts = *opts;
	r       = http_server_new(l, &http, &e->http, f);
	if (r < 0) {
		free(e);
		return r;
	}
	*ret = e;
	return 0;
}

struct srv_exporter *
srv_exporter_free(struct srv_exporter *e)
{
	struct scrape *s;

	if (e == NULL)
		return NULL;
	LIST_FOREACH(s, &e->scrapes, link)
		s->e = NULL;
	http_server_free(e->http);
	free(e);
	return NULL;
}
