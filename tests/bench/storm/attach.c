/*
 * Mode attach: a job starts, and the agents of its nodes ask for the attach information of all ranks.
 * Each client has its own connection and one call in flight, and disconnects after its last call.
 */
#include <stdio.h>
#include <string.h>

#include "mgmt/mgmt.pb-c.h"
#include "storm.h"

#define RETRY_MS 1000

struct job;

struct agent {
	struct job         *job;
	struct rpc_channel *channel;
	struct loop_timer  *retry;
	uint32_t            calls_left;
};

struct job {
	struct storm *storm;
	struct agent *agents;
	uint32_t      running;
	uint64_t      answers, retries;
	size_t        ranks; /* in the last answer */
	double        deadline;
};

static void ask(struct loop_timer *t, void *arg);

static void
finish(struct agent *a)
{
	a->channel = rpc_channel_free(a->channel);
	a->retry   = loop_timer_free(a->retry);
	if (--a->job->running == 0)
		loop_stop(a->job->storm->loop);
}

static void
check_answer(struct job *job, const Mgmt__GetAttachInfoResp *resp)
{
	job->answers++;
	job->ranks = resp->n_rank_uris;
	if (resp->n_rank_uris == 0 || resp->n_ms_ranks == 0 || resp->client_net_hint == NULL)
		storm_check_problem(&job->storm->check,
				    "an answer lacks ranks or the network hint");
}

/* Like an agent, it tries again when the server was too busy for the connection or the call. */
static void
answered(const struct rpc_status *st, const ProtobufCMessage *msg, void *arg)
{
	struct agent *a = arg;
	char          text[1024];

	if (st->code == RPC_OK) {
		check_answer(a->job, (const Mgmt__GetAttachInfoResp *)msg);
		if (--a->calls_left > 0)
			ask(NULL, a);
		else
			finish(a);
	} else if ((st->code == RPC_UNAVAILABLE || st->code == RPC_DEADLINE_EXCEEDED) &&
		   storm_now_s() < a->job->deadline) {
		loop_timer_start(a->retry, RETRY_MS + a->job->retries++ % RETRY_MS, 0);
	} else {
		storm_check_problem(&a->job->storm->check, "a request failed: %s",
				    rpc_status_format(st, text, sizeof(text)));
		finish(a);
	}
}

static void
ask(struct loop_timer *t, void *arg)
{
	struct agent          *a   = arg;
	struct storm          *s   = a->job->storm;
	Mgmt__GetAttachInfoReq req = MGMT__GET_ATTACH_INFO_REQ__INIT;
	int                    r;

	req.sys       = s->opts.sys;
	req.all_ranks = true;
	r = rpc_channel_call(a->channel, &mgmt__mgmt_svc__descriptor, "GetAttachInfo", &req.base,
			     s->opts.try_ms, answered, a, NULL);
	if (r < 0) {
		storm_check_problem(&s->check, "a request could not be made: %s", strerror(-r));
		finish(a);
	}
}

static int
start_agent(struct job *job, uint32_t index)
{
	struct storm            *s      = job->storm;
	struct agent            *a      = &job->agents[index];
	const struct storm_addr *server = &s->opts.servers.v[index % s->opts.servers.n];
	struct rpc_channel_opts  opts   = {.host       = server->host,
					   .port       = server->port,
					   .tls        = s->tls,
					   .component  = SEC_COMPONENT_AGENT,
					   .connect_ms = s->opts.try_ms};
	int                      r      = rpc_channel_new(s->io, &opts, &a->channel);

	a->job        = job;
	a->calls_left = MAX(s->opts.calls / s->opts.clients, 1U);
	if (r == 0)
		r = loop_timer_new(s->loop, ask, a, &a->retry);
	if (r == 0) {
		loop_timer_start(a->retry, 0, 0);
		job->running++;
	}
	return r;
}

static void
print_figures(const struct job *job, double seconds, double cpu)
{
	storm_figure("attach_answers", (double)job->answers, "calls");
	storm_figure("attach_ranks", (double)job->ranks, "ranks");
	storm_figure("attach_retries", (double)job->retries, "calls");
	storm_figure("attach_seconds", seconds, "s");
	if (job->storm->opts.server_pid != 0) {
		storm_figure("server_cpu", cpu, "s");
		storm_figure("server_peak", storm_server_rss_mib(job->storm, true), "MiB");
	}
}

int
storm_attach(struct storm *s)
{
	double     begin = storm_now_s(), cpu = storm_server_cpu_s(s);
	struct job job = {.storm    = s,
			  .agents   = calloc(s->opts.clients, sizeof(*job.agents)),
			  .deadline = begin + s->opts.deadline_ms / 1e3};
	int        r   = job.agents == NULL ? -ENOMEM : 0;

	for (uint32_t i = 0; r == 0 && i < s->opts.clients; i++)
		r = start_agent(&job, i);
	if (r == 0) {
		loop_run(s->loop);
		print_figures(&job, storm_now_s() - begin, storm_server_cpu_s(s) - cpu);
	} else {
		fprintf(stderr, "storm: %s\n", strerror(-r));
	}
	for (uint32_t i = 0; job.agents != NULL && i < s->opts.clients; i++) {
		(void)rpc_channel_free(job.agents[i].channel); /* always NULL */
		(void)loop_timer_free(job.agents[i].retry);    /* always NULL */
	}
	free(job.agents);
	return r;
}
