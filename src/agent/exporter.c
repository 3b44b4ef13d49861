/* The HTTP side of client telemetry. Each user's segments get a budget, as users write them. */
#include "agent/exporter_private.h"

#include <inttypes.h>

#include "agent/client_log_private.h"
#include "http/http.h"
#include "loop/job.h"

#define USER_NODES_MAX  262144
#define USER_TEXT_MAX   (64 * MIB)
#define CONNECTIONS_MAX 64
#define WAITING_MAX     256
#define SUMMARY         "client_exporter_scrape_duration_seconds"
#define SUMMARY_LABELS  "{result=\"success\",source=\"client\"}"

struct agent_exporter {
	struct loop         *loop;
	struct http_server  *server;
	agent_scrape_list_fn list_clients;
	void                *arg;
	VEC(struct http_request *) waiting; /* not empty while a scrape runs */
	uint64_t started_ms;
	uint64_t total_ms;
	uint64_t n_scrapes;

	/* These belong to the thread during a scrape. */
	struct agent_scrape_list list;
	struct strbuf            text;
	uid_t                    over_budget; /* a user whose metrics were cut, or AGENT_NO_USER */
	int                      error;
};

static int
by_user(const void *a, const void *b)
{
	const struct tm_client *x = a, *y = b;

	return x->uid != y->uid ? (x->uid > y->uid) - (x->uid < y->uid) : x->pid - y->pid;
}

static void
scrape(void *arg)
{
	struct agent_exporter *x       = arg;
	struct tm_client      *clients = x->list.clients.v;
	struct tm_scrape      *samples = NULL;
	struct tm_budget       budget  = {0};

	x->error = tm_scrape_new(&samples);
	if (x->list.clients.n > 1)
		qsort(clients, x->list.clients.n, sizeof(*clients), by_user);
	for (size_t i = 0; x->error == 0 && i < x->list.clients.n; i++) {
		int r;

		if (i == 0 || clients[i].uid != clients[i - 1].uid)
			budget =
			    (struct tm_budget){.nodes = USER_NODES_MAX, .bytes = USER_TEXT_MAX};
		/* A segment that is gone, damaged or not this user's spoils no other. */
		r = tm_scrape_add_client(samples, &clients[i], &budget);
		if (r == -ENOMEM)
			x->error = -ENOMEM;
		else if (r == -E2BIG)
			x->over_budget = clients[i].uid;
	}
	if (x->error == 0)
		tm_scrape_print(samples, &x->text);
	(void)tm_scrape_free(samples);
}

static void
respond(void *arg)
{
	struct agent_exporter *x        = arg;
	struct http_response   response = {
	      .status = 200, .content_type = "text/plain; version=0.0.4; charset=utf-8"};

	if (x->over_budget != AGENT_NO_USER)
		agent_client_log(x->over_budget, LOG_LEVEL_NOTICE,
				 "uid:%u: too many metrics; the scrape leaves some out",
				 x->over_budget);
	x->total_ms += loop_now_ms(x->loop) - x->started_ms;
	strbuf_addf(&x->text,
		    "# HELP " SUMMARY " Duration of a scrape.\n# TYPE " SUMMARY " summary\n" SUMMARY
		    "_sum" SUMMARY_LABELS " %.3f\n" SUMMARY "_count" SUMMARY_LABELS " %" PRIu64
		    "\n",
		    (double)x->total_ms / 1000, ++x->n_scrapes);
	response.body     = x->text.s;
	response.body_len = x->text.len;
	vec_foreach (&x->waiting, req) {
		if (x->error < 0 || strbuf_error(&x->text) < 0)
			http_respond_text(*req, 500, "out of memory\n");
		else
			http_respond(*req, &response);
	}
	vec_fini(&x->waiting);
	vec_foreach (&x->list.clients, client)
		free((char *)client->jobid);
	vec_fini(&x->list.clients);
	strbuf_fini(&x->text);
	x->text = (struct strbuf)STRBUF_INIT;
}

static void
serve(struct http_request *req, void *arg)
{
	struct agent_exporter *x = arg;

	if (http_reject_unless_get(req))
		return;
	if (!str_eq(http_request_path(req), "/metrics")) {
		http_respond_text(req, str_eq(http_request_path(req), "/") ? 200 : 404,
				  "The metrics of DAOS clients are at /metrics.\n");
	} else if (x->waiting.n == WAITING_MAX || vec_push(&x->waiting, req) < 0) {
		http_respond_text(req, 503, "too many requests\n");
	} else if (x->waiting.n == 1) {
		x->over_budget = AGENT_NO_USER;
		x->started_ms  = loop_now_ms(x->loop);
		x->error       = x->list_clients(&x->list, x->arg);
		if (x->error < 0 || loop_job_submit(x->loop, scrape, respond, x) < 0) {
			x->error = -ENOMEM;
			respond(x);
		}
	}
}

int
agent_exporter_new(struct loop *loop, uint16_t port, agent_scrape_list_fn list, void *arg,
		   struct agent_exporter **ret, struct fault *f)
{
	_cleanup_(closep) int  fd = -EBADF;
	struct agent_exporter *x  = calloc(1, sizeof(*x));
	int                    r;

	if (x == NULL)
		return -ENOMEM;
	*x = (struct agent_exporter){.loop = loop, .list_clients = list, .arg = arg};
	r  = http_listen("0.0.0.0", port, &fd, f);
	if (r == 0)
		r = http_server_new(loop,
				    &(struct http_server_opts){.fd              = fd,
							       .max_connections = CONNECTIONS_MAX,
							       .on_request      = serve,
							       .arg             = x},
				    &x->server, f);
	if (r < 0) {
		fault_wrap(f, "telemetry_port %u", port);
		free(x);
		return r;
	}
	*ret = x;
	return 0;
}

struct agent_exporter *
agent_exporter_free(struct agent_exporter *x)
{
	if (x != NULL)
		(void)http_server_free(x->server);
	free(x);
	return NULL;
}
