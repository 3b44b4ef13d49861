/*
 * Adapts fixes and ok-to-stop to upstream's server. The checks advise what is best with this
 * project's server. Here a command stays only if it is known to work with upstream's too, so a new
 * fix cannot advise a missing one.
 */
#include "health/upstream.h"

#include <string.h>

#include "health/daos26.h"
#include "health/health_private.h"

static bool
is_upstream(const Health__Host *host)
{
	return host->contact == HEALTH__HOST__CONTACT__UNSUPPORTED;
}

bool
health_service_is_upstream(const struct health_run *run)
{
	for (size_t i = 0; i < run->facts->n_hosts; i++) {
		const Health__Host *host = run->facts->hosts[i];

		if (is_upstream(host) && (host->role != HEALTH__HOST__ROLE__MEMBER ||
					  str_eq(host->address, run->facts->source)))
			return true;
	}
	return false;
}

bool
health_has_upstream_host(const struct health_run *run)
{
	for (size_t i = 0; i < run->facts->n_hosts; i++)
		if (is_upstream(run->facts->hosts[i]))
			return true;
	return false;
}

const Health__Host *
health_find_incompatible(const struct health_run *run)
{
	for (size_t i = 0; i < run->facts->n_hosts; i++)
		if (run->facts->hosts[i]->failure == HEALTH__HOST__FAILURE__INCOMPATIBLE)
			return run->facts->hosts[i];
	return NULL;
}

/* ---- advice ---- */

/* `command` follows its mark. The commands of dmg are those of this project's dmg. */
static bool
works_with_upstream(const char *command)
{
	static const char *const restricted[] = {"dmg ", "daos_server ", "systemctl "};
	static const char *const known[]      = {
            CMD_NAME("daos_server ms recover"),
            CMD_NAME("daos_server ms status"),
            CMD_NAME("dmg check"),
            CMD_NAME("dmg pool destroy"),
            CMD_NAME("dmg pool drain"),
            CMD_NAME("dmg pool exclude"),
            CMD_NAME("dmg pool extend"),
            CMD_NAME("dmg pool list"),
            CMD_NAME("dmg pool query"),
            CMD_NAME("dmg pool rebuild"),
            CMD_NAME("dmg pool reintegrate"),
            CMD_NAME("dmg pool set-prop"),
            CMD_NAME("dmg pool upgrade"),
            CMD_NAME("dmg storage"),
            CMD_NAME("dmg system clear-exclude"),
            CMD_NAME("dmg system drain"),
            CMD_NAME("dmg system exclude"),
            CMD_NAME("dmg system health"),
            CMD_NAME("dmg system leader-query"),
            CMD_NAME("dmg system ok-to-stop"),
            CMD_NAME("dmg system query"),
            CMD_NAME("dmg system reintegrate"),
            CMD_NAME("dmg system self-heal"),
            CMD_NAME("dmg system set-prop"),
            CMD_NAME("dmg system start"),
            CMD_NAME("dmg system stop"),
            CMD_NAME("systemctl start"),
            CMD_NAME("systemctl status"),
        };

	for (size_t i = 0; i < ARRAY_SIZE(known); i++) {
		const char *words = known[i] + MARK_LEN;

		if (strncmp(command, words, strcspn(words, MARK_PREFIX)) == 0)
			return true;
	}
	for (size_t i = 0; i < ARRAY_SIZE(restricted); i++)
		if (str_starts(command, restricted[i]))
			return false;
	return true; /* a program of the clients or of the host */
}

/* `patch` is that of health_daos26_patch(), here and below. */
static bool
has_missing_command(const char *text, int patch)
{
	for (const char *s = text; *s != '\0'; s = marks_skip(s))
		if (marks_at_command(s) && (!works_with_upstream(s + MARK_LEN) ||
					    (patch >= 0 && health_daos26_lacks(s, patch))))
			return true;
	return false;
}

static const struct health_equivalent equivalents[] = {
    {HEALTH_FIX_RESTART, HEALTH_FOLLOW_STOP, ADVICE_NONE},
    {HARM_MAINTENANCE_ENTER_RANK_HOSTS, HEALTH_FOLLOW_STOP, ADVICE_INSPECT},
    {HARM_MAINTENANCE_ENTER_ALLOW_UNAVAILABLE, HEALTH_FOLLOW_STOP, ADVICE_INSPECT},
    {HARM_ROLLING_RESTART_RANKS, HEALTH_FOLLOW_STOP, ADVICE_INSPECT},
    {RUN_REPLICA_LIST, CMD("dmg system leader-query"), ADVICE_NONE},
    {CMD_NAME("dmg system replica list"), CMD_NAME("dmg system leader-query"), ADVICE_NONE},
    {RUN_CERT_RENEW, "issue a new certificate", ADVICE_NONE},
    {RUN_CERT_SHOW, "check the files that transport_config names", ADVICE_NONE},
};

static const struct health_equivalent *
find_equivalent(const char *s, int patch)
{
	const struct health_equivalent *old =
	    patch >= 0 ? health_daos26_equivalent(s, patch) : NULL;

	if (old != NULL)
		return old;
	for (size_t i = 0; i < ARRAY_SIZE(equivalents); i++)
		if (str_starts(s, equivalents[i].ours))
			return &equivalents[i];
	return NULL;
}

static int
use_equivalents(struct health_item_step *step, int patch)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	char                                *text;

	for (const char *s = step->text; *s != '\0';) {
		const struct health_equivalent *e   = find_equivalent(s, patch);
		size_t                          len = e != NULL ? strlen(e->ours) : 1;

		strbuf_add_len(&out, e != NULL ? e->upstream : s,
			       e != NULL ? strlen(e->upstream) : 1);
		if (e != NULL && e->action != ADVICE_NONE)
			step->action = e->action;
		s += len;
	}
	text = strbuf_take(&out);
	if (text == NULL)
		return -ENOMEM;
	free(step->text);
	step->text = text;
	return 0;
}

#define NEEDS_OUR_SERVER "the remedy needs this project's server; to move to it, "

/* What a fix says if its first step has no equivalent. */
static const char *
substitute(enum advice_action action, int patch)
{
	if (action == ADVICE_ADD_REPLICA)
		return "keep a majority of the replicas running";
	return patch >= 0 ? NEEDS_OUR_SERVER HEALTH_FOLLOW_FROM_2_6
			  : NEEDS_OUR_SERVER HEALTH_FOLLOW_MIGRATION;
}

/* A step can depend on those before it, so the fix ends at the first one that does not work. */
static int
adapt_fix(struct health_item_step *steps, int patch)
{
	enum advice_action first = steps[0].action;
	size_t             n     = 0;

	for (; n < HEALTH_MAX_STEPS && steps[n].action != ADVICE_NONE; n++) {
		if (use_equivalents(&steps[n], patch) < 0)
			return -ENOMEM;
		if (has_missing_command(steps[n].text, patch))
			break;
	}
	for (size_t i = n; i < HEALTH_MAX_STEPS; i++) {
		free(steps[i].text);
		steps[i] = (struct health_item_step){0};
	}
	if (n > 0)
		return 0;
	steps[0].text = strdup(substitute(first, patch));
	if (steps[0].text == NULL)
		return -ENOMEM;
	steps[0].action = ADVICE_INSPECT;
	return 0;
}

void
health_adapt_advice(struct health_run *run)
{
	int patch = health_daos26_patch(run->facts);

	if (!health_service_is_upstream(run))
		return;
	vec_foreach (&run->items, item)
		health_note_error(run, adapt_fix(item->steps, patch));
}

/* ---- ok-to-stop ---- */

static const struct health_finding unreported_storage = {
    .summary   = "upstream's server does not report whether these hosts keep pools or the system "
		 "database only in memory, which a reboot erases",
    .fix.steps = {STEP(INSPECT, "before a reboot, follow \"Check what the servers do not report\" "
				"in docs/trial.md")}};

static const struct health_finding unreported_state = {
    .summary   = "these hosts must keep working, but upstream's server does not report whether an "
		 "engine hangs, a drive has failed or a replica lags",
    .fix.steps = {
	STEP(INSPECT, "follow \"Check what the servers do not report\" in docs/trial.md")}};

void
health_warn_of_unreported(struct health_run *run, const bool *stop)
{
	bool is_all = health_service_is_upstream(run);

	for (size_t i = 0; i < run->facts->n_hosts; i++) {
		const Health__Host   *host    = run->facts->hosts[i];
		struct health_finding finding = unreported_storage;

		finding.host = host;
		if (stop[i] && (is_upstream(host) || (is_all && !health_host_facts(host))))
			health_add_condition(run, HEALTH_STOP_UNCHECKED, finding);
	}
	for (size_t i = 0; i < run->facts->n_hosts; i++) {
		struct health_finding finding = unreported_state;

		finding.host = run->facts->hosts[i];
		if (!stop[i] && is_upstream(finding.host))
			health_add_condition(run, HEALTH_STOP_UNCHECKED, finding);
	}
}
