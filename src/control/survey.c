/*
 * Each host is probed independently, as soon as an answer names it. A server without HealthSvc is
 * asked LeaderQuery instead, which gives the replicas and the leader but no cause.
 */
#include "control/survey.h"

#include "control/control_private.h"
#include "control/host_probe.h"

#define PROBE_MS 1800 /* a diagnosis that starts after 1 s is ready after 3 s */

struct probe {
	struct run             *run;
	struct ctl_host_health *health;
	struct ctl_host_probe  *request;
};

/* Whose replica list counts most. */
enum authority { AUTHORITY_NONE, AUTHORITY_CONFIG, AUTHORITY_DATABASE, AUTHORITY_LEADER };

struct run {
	struct ctl_client            *client;
	const struct ctl_survey_opts *opts;
	struct ctl_survey            *survey;
	struct probe                  probes[CTL_SURVEY_HOSTS_MAX];
	size_t                        n_active;
	enum authority                authority;
};

const char *
ctl_engine_down_cause(const Health__Engine *engine)
{
	switch (engine->state) {
	case HEALTH__ENGINE__STATE__FAILED:
		return engine->cause;
	case HEALTH__ENGINE__STATE__STOPPED:
		return "the engine is stopped (start it with dmg system start)";
	case HEALTH__ENGINE__STATE__UNFORMATTED:
		return "the engine's storage is not formatted";
	default:
		return NULL;
	}
}

static void
take_replicas(struct run *run, enum authority authority, char *const *replicas, size_t n)
{
	struct ctl_survey *s = run->survey;

	if (n == 0 || authority <= run->authority)
		return;
	n              = MIN(n, (size_t)CTL_SURVEY_HOSTS_MAX);
	run->authority = authority;
	s->replicas    = ctl_arena_texts(s->memory, replicas, n);
	s->n_replicas  = s->replicas != NULL ? n : 0;
}

static const char *
all_engines_down_cause(const Health__HostStatusResp *m)
{
	const char *result = "no engine is configured";

	for (size_t i = m->n_engines; i > 0; i--) {
		result = ctl_engine_down_cause(m->engines[i - 1]);
		if (result == NULL)
			break;
	}
	return result;
}

static void
take_status(struct probe *p, const Health__HostStatusResp *m)
{
	static const enum ctl_db_state states[] = {
	    [HEALTH__DATABASE__STATE__STARTING]   = CTL_DB_STARTING,
	    [HEALTH__DATABASE__STATE__NO_REPLICA] = CTL_DB_NO_REPLICA,
	    [HEALTH__DATABASE__STATE__EMPTY]      = CTL_DB_EMPTY,
	    [HEALTH__DATABASE__STATE__RUNNING]    = CTL_DB_RUNNING,
	    [HEALTH__DATABASE__STATE__FAILED]     = CTL_DB_FAILED,
	};
	struct ctl_arena       *memory       = p->run->survey->memory;
	struct ctl_host_health *h            = p->health;
	const Health__Database *db           = m->database;
	const char             *engine_cause = all_engines_down_cause(m);
	enum authority          authority    = AUTHORITY_CONFIG;

	if (db == NULL || (unsigned)db->state >= ARRAY_SIZE(states))
		return;
	h->address       = ctl_arena_text(memory, m->address);
	h->db            = states[db->state];
	h->db_cause      = ctl_arena_text(memory, db->cause);
	h->is_superseded = db->deserted;
	h->is_leader     = db->is_leader;
	h->leader_age_ms = db->leader_age_ms;
	h->members       = db->members;
	h->engine_cause  = engine_cause != NULL ? ctl_arena_text(memory, engine_cause) : NULL;
	if (h->db == CTL_DB_RUNNING)
		authority = h->is_leader ? AUTHORITY_LEADER : AUTHORITY_DATABASE;
	take_replicas(p->run, authority, m->replicas, m->n_replicas);
}

static void on_reply(const struct ctl_host_reply *reply, void *arg);

static void
start_probe(struct probe *p)
{
	struct ctl_host_probe_opts opts = {.address  = p->health->host,
					   .question = CTL_ASK_STATUS,
					   .limit_ms = PROBE_MS,
					   .keep_ms  = ctl_client_keep_ms(p->run->client),
					   .cb       = on_reply,
					   .arg      = p};

	if (ctl_host_probe_start(p->run->client, &opts, &p->request) == 0)
		p->run->n_active++;
}

static void
add_host(struct run *run, const char *host)
{
	struct ctl_survey *s = run->survey;
	size_t             i = s->n_hosts;

	if (str_empty(host) || i == CTL_SURVEY_HOSTS_MAX || ctl_survey_find(s, host) != NULL)
		return;
	s->hosts[i]    = (struct ctl_host_health){.host          = ctl_arena_text(s->memory, host),
						  .leader_age_ms = UINT64_MAX};
	run->probes[i] = (struct probe){.run = run, .health = &s->hosts[i]};
	s->n_hosts++;
	start_probe(&run->probes[i]);
}

static void
on_reply(const struct ctl_host_reply *reply, void *arg)
{
	struct probe *p   = arg;
	struct run   *run = p->run;

	p->request = NULL;
	run->n_active--;
	if (reply->has_responded)
		p->health->db = CTL_DB_UNKNOWN;
	if (reply->status != NULL)
		take_status(p, reply->status);
	if (!str_empty(reply->leader))
		p->health->leader_age_ms = 0;
	take_replicas(run, AUTHORITY_CONFIG, reply->voters, reply->n_voters);
	if (run->opts->only_if_leaderless && ctl_host_has_leader(&run->survey->hosts[0]))
		return;
	for (size_t i = 0; i < run->survey->n_replicas; i++)
		add_host(run, run->survey->replicas[i]);
}

void
ctl_survey_run(struct ctl_client *c, const struct ctl_survey_opts *opts, struct ctl_survey *ret)
{
	struct run run = {.client = c, .opts = opts, .survey = ret};

	*ret = (struct ctl_survey){0};
	if (ctl_arena_new(&ret->memory) != 0)
		return;
	add_host(&run, opts->first);
	if (!opts->only_if_leaderless)
		add_host(&run, ctl_client_preferred(c));
	for (size_t i = 0; !opts->only_if_leaderless && i < CTL_MS_CANDIDATES; i++)
		add_host(&run, ctl_client_host(c, i));
	while (run.n_active > 0 && (opts->stop == NULL || !*opts->stop))
		(void)loop_run_once(ctl_client_loop(c), true);
	for (size_t i = 0; i < ret->n_hosts; i++)
		ctl_host_probe_cancel(run.probes[i].request);
	if (ctl_arena_error(ret->memory) != 0)
		ctl_survey_fini(ret);
}

void
ctl_survey_fini(struct ctl_survey *s)
{
	ctl_arena_free(s->memory);
	*s = (struct ctl_survey){0};
}
