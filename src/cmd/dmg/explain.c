/* One function for each refusal. It gets the text that follows the refusal's phrase. */
#include "explain.h"

#include <daos_control/pool.h>
#include <daos_control/system.h>
#include <string.h>

#include "common/foreign_phrases.h"
#include "dmg.h"

static void
suggest_pool(struct cli_call *call, const char *rest, struct cli_error *e)
{
	_cleanup_(freep) char        *label  = NULL;
	_cleanup_(freep) const char **labels = NULL;
	struct daosctl_pool_list      pools;
	const char                   *near = NULL;
	size_t                        n    = 0;

	if (*rest != '"' || e->resolution != NULL ||
	    daosctl_pool_list(dmg_control(call), false, &pools, NULL) != 0)
		return;
	label  = strndup(rest + 1, strcspn(rest + 1, "\""));
	labels = calloc(pools.n + 1, sizeof(*labels));
	for (size_t i = 0; labels != NULL && i < pools.n; i++)
		if (!str_empty(pools.v[i].label))
			labels[n++] = pools.v[i].label;
	if (label != NULL)
		near = str_nearest(label, labels, n);
	/* Only the label: a command to copy could destroy a pool that was not meant. */
	if (near != NULL && !str_eq(near, label))
		e->resolution = str_format("did you mean \"%s\"?", near);
	daosctl_pool_list_fini(&pools);
}

/* The library appends the cause if it finds one. */
static void
explain_no_target_ranks(struct cli_call *call, const char *rest, struct cli_error *e)
{
	if (str_starts(rest, ": "))
		cli_error_reword(e, "%s failed: no rank is available; " MARK_REASON "%s",
				 call->command->path, rest + strlen(": "));
	else
		cli_error_reword(e,
				 "%s failed: no rank is available; " MARK_FIX
				 "see why: " CMD("dmg system health"),
				 call->command->path);
}

/* Our server appends the ranks, and the library the cause. */
static void
explain_no_service_ranks(struct cli_call *call, const char *rest, struct cli_error *e)
{
	const char *reason = strstr(rest, ": ");

	if (reason != NULL)
		cli_error_reword(e, "%.*s; " MARK_REASON "%s", (int)(reason - e->text), e->text,
				 reason + strlen(": "));
}

static void
explain_no_pool_ranks(struct cli_call *call, const char *rest, struct cli_error *e)
{
	cli_error_reword(e, "%s failed: there is nothing to do, because no pool %s",
			 call->command->path,
			 str_eq(call->command->path, "system drain") ? "uses these ranks"
								     : "has excluded these ranks");
}

/* A server says this also of a system without ranks. */
static void
explain_all_excluded(struct cli_call *call, const char *rest, struct cli_error *e)
{
	const struct daosctl_system_query_req req = {0};
	struct daosctl_system_query_resp      resp;

	if (daosctl_system_query_states(dmg_control(call), &req, &resp, NULL) != 0)
		return;
	if (resp.n_members == 0)
		cli_error_reword(e,
				 "%s failed: the system has no ranks; " MARK_FIX
				 "see why none has joined: " CMD("dmg system health"),
				 call->command->path);
	daosctl_system_query_resp_fini(&resp);
}

void
dmg_explain(struct cli_call *call, struct cli_error *e)
{
	static const struct {
		const char *phrase;
		void (*explain)(struct cli_call *call, const char *rest, struct cli_error *e);
	} refusals[] = {
	    {FOREIGN_NO_SUCH_LABEL, suggest_pool},
	    {FOREIGN_NO_TARGET_RANKS, explain_no_target_ranks},
	    {FOREIGN_NO_SERVICE_RANKS, explain_no_service_ranks},
	    {FOREIGN_NO_POOL_RANKS, explain_no_pool_ranks},
	    {FOREIGN_ALL_EXCLUDED, explain_all_excluded},
	};

	if (call->json || dmg_control(call) == NULL || e->text == NULL || e->verdict != NULL)
		return;
	daosctl_set_timeout(dmg_control(call), DMG_NOTICE_QUERY_MS);
	for (size_t i = 0; i < ARRAY_SIZE(refusals); i++) {
		const char *found = strstr(e->text, refusals[i].phrase);

		if (found != NULL)
			refusals[i].explain(call, found + strlen(refusals[i].phrase), e);
	}
	e->is_searched |= e->verdict != NULL;
}
