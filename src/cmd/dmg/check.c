/*
 * dmg check.
 */
#include "check.h"

#include <string.h>

#include "common/log.h"
#include "common/vec.h"
#include "pool.h"
#include "show/show.h"

/* ---- options and words ---- */

static int
keep(int r, const struct daosctl_error *error, const char *value, void *target, struct strbuf *why)
{
	if (r != 0)
		strbuf_add(why, error->text);
	else
		*(const char **)target = value;
	return r;
}

int
dmg_parse_policies(const char *value, void *target, struct strbuf *why)
{
	struct daosctl_error error;

	return keep(daosctl_check_policies_valid(value, &error), &error, value, target, why);
}

int
dmg_parse_kinds(const char *value, void *target, struct strbuf *why)
{
	struct daosctl_error error;

	return keep(daosctl_check_names_valid(value, &error), &error, value, target, why);
}

int
dmg_parse_seq(const char *value, void *target, struct strbuf *why)
{
	bool hex = str_starts(value, "0x");
	int  r   = str_to_u64(hex ? value + 2 : value, hex ? 16 : 10, target);

	if (r != 0)
		strbuf_addf(why, "invalid number of a finding: \"%s\"", value);
	return r;
}

int
dmg_parse_choice(const char *value, void *target, struct strbuf *why)
{
	int r = str_to_u32(value, 10, target);

	if (r != 0)
		strbuf_addf(why, "invalid number of an action: \"%s\"", value);
	return r;
}

/* Pools as they are sent. */
struct pools {
	VEC(struct dmg_id) ids;
	const char **v;
};

static void
pools_fini(struct pools *p)
{
	vec_fini(&p->ids);
	free(p->v);
}

static int
read_pools(const struct cli_words *words, struct pools *ret, struct cli_error *e)
{
	int r = vec_reserve(&ret->ids, words->n + 1);

	ret->v = calloc(words->n + 1, sizeof(*ret->v));
	if (r != 0 || ret->v == NULL)
		return cli_error_set(e, -ENOMEM, "out of memory");
	for (size_t i = 0; i < words->n; i++) {
		(void)dmg_parse_id(words->v[i], &ret->ids.v[i], NULL); /* checked before */
		ret->v[i] = ret->ids.v[i].s;
	}
	return 0;
}

/* ---- commands that change something ---- */

int
dmg_check_enable(struct cli_call *call, void *args, struct cli_error *e)
{
	struct daosctl_error error;
	int                  r = daosctl_check_enable(dmg_control(call), &error);

	return dmg_report_success(call, "system checker enabled\n", r, &error, e);
}

int
dmg_check_disable(struct cli_call *call, void *args, struct cli_error *e)
{
	struct daosctl_error error;
	int                  r = daosctl_check_disable(dmg_control(call), &error);

	return dmg_report_success(call, "system checker disabled\n", r, &error, e);
}

static uint32_t
flags_of(const struct dmg_check_args *a)
{
	uint32_t flags = 0;

	if (a->dry_run)
		flags |= DAOSCTL_CHECK_DRY_RUN;
	if (a->reset)
		flags |= DAOSCTL_CHECK_RESET;
	if (a->orphans)
		flags |= DAOSCTL_CHECK_FIND_ORPHANS;
	if (a->failout != NULL)
		flags |=
		    str_eq(a->failout, "on") ? DAOSCTL_CHECK_FAILOUT : DAOSCTL_CHECK_NO_FAILOUT;
	if (a->by_itself != NULL)
		flags |= str_eq(a->by_itself, "on") ? DAOSCTL_CHECK_AUTO : DAOSCTL_CHECK_NO_AUTO;
	return flags;
}

int
dmg_check_start(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_check_args       *a     = args;
	_cleanup_(pools_fini) struct pools pools = {0};
	struct daosctl_error               error;
	int                                r = read_pools(&a->pools, &pools, e);

	if (r != 0)
		return r;
	r = daosctl_check_start(dmg_control(call),
				&(struct daosctl_check_start_req){.pools    = pools.v,
								  .n_pools  = a->pools.n,
								  .flags    = flags_of(a),
								  .policies = a->policies},
				&error);
	return dmg_report_success(call, "system checker started\n", r, &error, e);
}

int
dmg_check_stop(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_check_args       *a     = args;
	_cleanup_(pools_fini) struct pools pools = {0};
	struct daosctl_error               error;
	int                                r = read_pools(&a->pools, &pools, e);

	if (r != 0)
		return r;
	r = daosctl_check_stop(dmg_control(call), pools.v, a->pools.n, &error);
	return dmg_report_success(call, "system checker stopped\n", r, &error, e);
}

int
dmg_check_set_policy(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_policy_args *a   = args;
	bool                          all = a->defaults || a->interactive;
	struct daosctl_error          error;
	int                           r;

	if (a->list == NULL && !all)
		return cli_error_set(e, -EINVAL, "no policies specified");
	if (a->list != NULL && all)
		return cli_error_set(e, -EINVAL,
				     "a list of policies may not be mixed with --reset-defaults or "
				     "--all-interactive");
	if (all)
		r = daosctl_check_set_all(dmg_control(call), a->defaults ? "DEFAULT" : "INTERACT",
					  &error);
	else
		r = daosctl_check_set_policies(dmg_control(call), a->list, &error);
	return dmg_report_success(call, "system checker policies updated\n", r, &error, e);
}

/* The number of the chosen repair of a finding. */
static int
choose_action(const struct daosctl_check_state *s, const struct dmg_repair_args *a, uint32_t *ret,
	      struct cli_error *e)
{
	const struct daosctl_check_report *x   = s->reports;
	unsigned long long                 seq = a->seq;
	_cleanup_(freep) char             *how = NULL;

	if (s->n_reports == 0)
		return cli_error_set(e, -ENOENT, "no report found for seq 0x%llx", seq);
	if (!x->interactive) {
		how = show_resolution(x);
		return cli_error_set(e, -EALREADY, "finding 0x%llx is already resolved: %s", seq,
				     how != NULL ? how : x->action_name);
	}
	if (a->choice >= x->n_choices)
		return cli_error_set(e, -EINVAL, "invalid action %u for seq 0x%llx", a->choice,
				     seq);
	*ret = x->choices[a->choice].action;
	return 0;
}

int
dmg_check_repair(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_repair_args *a = args;
	struct daosctl_check_state    state;
	struct daosctl_error          error;
	uint32_t                      action = 0;
	int r = daosctl_check_query(dmg_control(call), NULL, 0, &a->seq, 1, &state, &error);

	if (r != 0)
		return dmg_error(e, r, &error);
	r = choose_action(&state, a, &action, e);
	daosctl_check_state_fini(&state);
	if (r != 0)
		return r;
	r = daosctl_check_repair(dmg_control(call), a->seq, action, &error);
	return dmg_report_success(call, "Repair request sent\n", r, &error, e);
}

/* ---- commands that show something ---- */

int
dmg_check_query(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_check_args         *a     = args;
	_cleanup_(pools_fini) struct pools   pools = {0};
	_cleanup_(strbuf_fini) struct strbuf out   = STRBUF_INIT;
	struct daosctl_check_state           state;
	struct daosctl_error                 error;
	int                                  r = read_pools(&a->pools, &pools, e);

	if (r != 0)
		return r;
	r = daosctl_check_query(dmg_control(call), pools.v, a->pools.n, NULL, 0, &state, &error);
	if (r != 0)
		return dmg_error(e, r, &error);
	if (!call->json) {
		show_check(&state, a->verbose, &out);
		r = dmg_print_text(call, &out, e);
	}
	cli_print_envelope(call, show_check_json, &state, NULL);
	daosctl_check_state_fini(&state);
	return r;
}

int
dmg_check_get_policy(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_policy_args        *a   = args;
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	struct daosctl_check_policies        policies;
	struct daosctl_error                 error;
	int r = daosctl_check_get_policies(dmg_control(call), a->list, a->last, &policies, &error);

	if (r != 0)
		return dmg_error(e, r, &error);
	if (!call->json) {
		show_check_policies(&policies, &out);
		r = dmg_print_text(call, &out, e);
	}
	cli_print_envelope(call, show_check_policies_json, &policies, NULL);
	daosctl_check_policies_fini(&policies);
	return r;
}
