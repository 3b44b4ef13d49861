/*
 * dmg pool create: options to a request, and the pool that came of it.
 */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/acl.h"
#include "common/error_cause.h"
#include "common/pool_prop.h"
#include "control/pool/pool_plan.h"
#include "control/pool/pool_redundancy.h"
#include "control/request.h"
#include "plan/plan.pb-c.h"
#include "pool.h"
#include "pool_left_out.h"
#include "show/message_json.h"

/* ---- options ---- */

int
dmg_parse_pool_size(const char *value, void *target, struct strbuf *why)
{
	struct pool_size_amount amount;
	struct fault            f = FAULT_INIT;

	return dmg_keep_value(pool_size_amount_parse(value, &amount, &f), &f, value, target, why);
}

int
dmg_parse_size(const char *value, void *target, struct strbuf *why)
{
	if (strchr(value, '%') != NULL) { /* a share is for the whole pool alone */
		strbuf_addf(why, "invalid size \"%s\"", value);
		return -EINVAL;
	}
	return dmg_parse_pool_size(value, target, why);
}

int
dmg_parse_ratios(const char *value, void *target, struct strbuf *why)
{
	struct pool_size_ratios ratios;
	struct fault            f = FAULT_INIT;

	return dmg_keep_value(pool_size_ratios_parse(value, &ratios, &f), &f, value, target, why);
}

int
dmg_parse_new_pool_settings(const char *value, void *target, struct strbuf *why)
{
	_cleanup_(pool_settings_fini) struct pool_settings s     = {0};
	struct dmg_texts                                  *texts = target;
	struct fault                                       f     = FAULT_INIT;
	int                                                r     = 0;

	if (texts->n == DMG_TEXTS_MAX) {
		strbuf_add(why, "too many lists of properties");
		return -E2BIG;
	}
	for (size_t i = 0; r == 0 && i < texts->n; i++)
		r = pool_settings_add(&s, texts->v[i], &f);
	if (r == 0)
		r = pool_settings_add(&s, value, &f);
	return dmg_keep_value(r, &f, value, &texts->v[texts->n++], why);
}

/* ---- the pool ---- */

static void
write_pool(struct cli_json *j, const void *data)
{
	const struct daosctl_pool_created *p = data;

	cli_json_object(j);
	cli_json_set_string(j, "uuid", p->uuid);
	cli_json_set_u64(j, "svc_ldr", p->svc_leader);
	dmg_json_ranks(j, "svc_reps", p->svc_ranks, p->n_svc_ranks);
	dmg_json_ranks(j, "tgt_ranks", p->ranks, p->n_ranks);
	cli_json_list(j, "tier_bytes", p->n_tiers);
	for (size_t i = 0; i < p->n_tiers; i++)
		cli_json_u64(j, p->tier_bytes[i]);
	cli_json_list_end(j, p->n_tiers);
	cli_json_set_u64(j, "mem_file_bytes", p->mem_file_bytes);
	cli_json_set_bool(j, "md_on_ssd_active", p->md_on_ssd);
	cli_json_object_end(j);
}

/* Bytes on all ranks and on each. */
static char *
size_text(uint64_t bytes, size_t n_ranks)
{
	return str_format("%s (%s / rank)", dmg_size(bytes * n_ranks), dmg_size(bytes));
}

#define FACTS_MAX 16

/* Rows of the tiers and their shares in the title. */
static size_t
describe_tiers(const struct daosctl_pool_created *p, uint64_t total, struct cli_fact *v,
	       char names[][32], struct strbuf *title)
{
	size_t n = MIN(p->n_tiers, (size_t)FACTS_MAX - 6);

	for (size_t i = 0; i < n; i++) {
		double share = total > 0 ? 100 * (double)p->tier_bytes[i] / (double)total : 0;

		strbuf_addf(title, "%s%.2f%%", i == 0 ? "" : ",", share);
		if (p->md_on_ssd)
			(void)snprintf(names[i], sizeof(names[i]), "%s Storage",
				       i == 0 ? "Metadata" : "Data");
		else
			(void)snprintf(names[i], sizeof(names[i]), "Storage tier %zu (%s)", i,
				       i == 0 ? "SCM" : "NVMe");
		v[i] = (struct cli_fact){names[i], size_text(p->tier_bytes[i], p->n_ranks)};
	}
	strbuf_add(title, " storage tier ratio");
	return n;
}

/* Prints the n facts in v, which it frees, and then the pool's ranks and sizes. */
static int
print_facts(struct cli_call *call, const struct daosctl_pool_created *p, const char *verb,
	    struct cli_fact v[FACTS_MAX], size_t n, struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf title = STRBUF_INIT;
	_cleanup_(strbuf_fini) struct strbuf out   = STRBUF_INIT;
	char                                 names[FACTS_MAX][32];
	uint64_t                             total = 0;
	bool                                 whole = true;

	for (size_t i = 0; i < p->n_tiers; i++)
		total += p->tier_bytes[i];
	v[n++] = (struct cli_fact){"Storage Ranks", dmg_ranks_text(p->ranks, p->n_ranks)};
	v[n++] = (struct cli_fact){"Total Size", strdup(dmg_size(total * p->n_ranks))};
	strbuf_addf(&title, "Pool %s with ", verb);
	n += describe_tiers(p, total, &v[n], names, &title);
	if (p->md_on_ssd)
		v[n++] =
		    (struct cli_fact){"Memory File Size", size_text(p->mem_file_bytes, p->n_ranks)};
	for (size_t i = 0; i < n; i++)
		whole = whole && v[i].value != NULL;
	if (whole)
		cli_facts(strbuf_str(&title), v, n, &out);
	for (size_t i = 0; i < n; i++)
		free(v[i].value);
	strbuf_add_char(&out, '\n');
	return whole ? dmg_print_text(call, &out, e) : cli_error_set(e, -ENOMEM, "out of memory");
}

static int
print_pool(struct cli_call *call, const struct daosctl_pool_created *p, struct cli_error *e)
{
	struct cli_fact v[FACTS_MAX];
	size_t          n = 0;

	if (p->n_tiers == 0 || p->n_ranks == 0)
		return cli_error_set(e, -EBADMSG, "create response had 0 %s",
				     p->n_tiers == 0 ? "storage tiers" : "target ranks");
	v[n++] = (struct cli_fact){"UUID", strdup(p->uuid)};
	v[n++] = (struct cli_fact){"Service Leader", str_format("%u", p->svc_leader)};
	v[n++] = (struct cli_fact){"Service Ranks", dmg_ranks_text(p->svc_ranks, p->n_svc_ranks)};
	return print_facts(call, p, "created", v, n, e);
}

/* ---- the dry run ---- */

static const char *
describe_space(const Plan__PoolPlan *plan)
{
	if (str_eq(plan->space, "uncertain"))
		return "\nNothing was changed.\n";
	if (str_eq(plan->space, "enough"))
		return "\nNothing was changed, and the ranks have enough free space.\n";
	return "\nNothing was changed, and the free space of the ranks was not checked.\n";
}

static int
print_members(struct cli_call *call, const Plan__PoolPlan *plan, struct cli_error *e)
{
	static const char *const                     titles[] = {"Rank", "Host", "Fault Domain"};
	_cleanup_(cli_table_freep) struct cli_table *t = cli_table_new(titles, ARRAY_SIZE(titles));

	if (t == NULL)
		return cli_error_set(e, -ENOMEM, "out of memory");
	for (size_t i = 0; i < plan->n_members; i++) {
		const Plan__PlannedRank *m = plan->members[i];

		cli_table_row(t);
		cli_table_cell(t, 0, "%u", m->rank);
		cli_table_cell(t, 1, "%s", m->addr);
		cli_table_cell(t, 2, "%s", m->fault_domain);
	}
	return dmg_print_table(call, t, describe_space(plan), e);
}

static int
print_plan(struct cli_call *call, const Plan__PoolPlan *plan, struct cli_error *e)
{
	const struct daosctl_pool_created pool = {.ranks          = plan->tgt_ranks,
						  .n_ranks        = plan->n_tgt_ranks,
						  .tier_bytes     = plan->tier_bytes,
						  .n_tiers        = plan->n_tier_bytes,
						  .mem_file_bytes = plan->mem_file_bytes,
						  .md_on_ssd      = plan->md_on_ssd_active};
	struct cli_fact                   v[FACTS_MAX];

	v[0] = (struct cli_fact){
	    "rd_fac", str_format("%u%s", plan->rd_fac,
				 plan->single_copy ? " (the embedded engine keeps one copy)" : "")};
	return print_facts(call, &pool, "would be created", v, 1, e) ?: print_members(call, plan, e);
}

/* ---- the command ---- */

static void
set_sizes(struct daosctl_pool_create_req *req, const struct pool_size_request *s)
{
	req->n_ranks   = s->n_ranks;
	req->mem_ratio = s->mem_ratio;
	if (s->style == POOL_SIZE_SHARE) {
		req->share = s->tier_ratio.v[0];
	} else if (s->style == POOL_SIZE_TOTAL) {
		req->total_bytes = s->total_bytes;
		memcpy(req->tier_ratio, s->tier_ratio.v, sizeof(req->tier_ratio));
	} else {
		memcpy(req->tier_bytes, s->tier_bytes, sizeof(req->tier_bytes));
	}
}

/* Owners as they are sent. */
static int
complete_owner(const char *text, char **owned, const char **ret, struct cli_error *e)
{
	int r = text != NULL ? acl_principal_parse(text, owned, NULL) : 0;

	if (r != 0) /* it was checked before */
		return cli_error_set(e, r, "%s", strerror(-r));
	*ret = *owned;
	return 0;
}

/* Says what is asked for. */
static void
announce(const struct cli_call *call, const struct pool_size_request *s)
{
	_cleanup_(freep) char *line = pool_size_announcement(s);

	if (line != NULL)
		cli_print(call, line);
}

/* The properties were checked before. */
static void
parse_properties(const struct dmg_texts *properties, struct pool_settings *s)
{
	for (size_t i = 0; i < properties->n; i++)
		(void)pool_settings_add(s, properties->v[i], NULL);
}

static bool
has_property(const struct dmg_texts *properties, const char *name)
{
	_cleanup_(pool_settings_fini) struct pool_settings s = {0};

	parse_properties(properties, &s);
	return pool_settings_find(&s, name) != NULL;
}

static uint64_t
given_rd_fac(const struct dmg_texts *properties)
{
	_cleanup_(pool_settings_fini) struct pool_settings s = {0};
	const struct pool_setting                         *given;

	parse_properties(properties, &s);
	given = pool_settings_find(&s, "rd_fac");
	return given != NULL ? given->value.number : 0;
}

#define SVC_RF_MAX 4

/* Both engines store --nsvc as svc_rf, rounded down, and then apply the given properties. */
static void
warn_of_unused_nsvc(const struct dmg_pool_create_args *a)
{
	_cleanup_(pool_settings_fini) struct pool_settings s = {0};
	const struct pool_setting                         *given;
	unsigned                                           rf;

	if (a->n_svc == 0)
		return;
	parse_properties(&a->properties, &s);
	given = pool_settings_find(&s, "svc_rf");
	rf    = given != NULL ? (unsigned)given->value.number : MIN((a->n_svc - 1) / 2, SVC_RF_MAX);
	if (2 * rf + 1 != a->n_svc)
		cli_notice("--nsvc %u is %s svc_rf:%u, which means %u pool service replica%s",
			   a->n_svc, given != NULL ? "overridden by" : "rounded down to", rf,
			   2 * rf + 1, rf == 0 ? "" : "s");
}

static void
warn_of_request(const struct dmg_pool_create_args *a)
{
	warn_of_unused_nsvc(a);
	for (size_t i = 0; i < a->properties.n; i++)
		dmg_warn_of_settings(a->properties.v[i]);
}

static void
warn_of_drains(const Plan__PoolPlan *plan)
{
	_cleanup_(strbuf_fini) struct strbuf warning = STRBUF_INIT;

	ctl_warn_of_planned_drains(plan, &warning);
	if (warning.len > 0)
		cli_notice("%s", strbuf_str(&warning));
}

static void
warn_of_doubts(const Plan__PoolPlan *plan)
{
	_cleanup_(freep) char *ranks = dmg_ranks_text(plan->uncertain_ranks, plan->n_uncertain_ranks);

	if (plan->n_uncertain_ranks > 0)
		cli_notice("the creation can fail for little free space or a faulty drive on "
			   "ranks %s; see " CMD("dmg storage query usage"),
			   ranks ?: "of the pool");
}

static int
explain_failure(struct cli_call *call, const struct dmg_pool_create_args *a,
		const struct daosctl_pool_create_req *req, int r, const struct daosctl_error *error,
		struct cli_error *e)
{
	(void)dmg_error(e, r, error);
	dmg_explain_left_out(call, req, error, has_property(&a->properties, "rd_fac"), e);
	if (call->json && e->cause == NULL &&
	    dmg_creation_awaits_ranks(call, req, error, given_rd_fac(&a->properties)))
		e->cause = CAUSE_POOL_WAITING;
	return r;
}

static int
dry_run(struct cli_call *call, const struct dmg_pool_create_args *a,
	const struct daosctl_pool_create_req *req, struct cli_error *e)
{
	_cleanup_(ctl_reply_freep) ProtobufCMessage *plan = NULL;
	struct daosctl_error                         error;
	Plan__PoolPlan                               shown;
	int r = ctl_pool_create_plan(dmg_control(call), req, &plan, &error);

	if (r != 0)
		return explain_failure(call, a, req, r, &error, e);
	warn_of_request(a);
	warn_of_drains((const Plan__PoolPlan *)plan);
	warn_of_doubts((const Plan__PoolPlan *)plan);
	shown = *(const Plan__PoolPlan *)plan;
	if (str_empty(shown.space))
		shown.space = TEXT("unchecked");
	cli_print_envelope(call, show_message_json, &shown.base, NULL);
	return call->json ? 0 : print_plan(call, (const Plan__PoolPlan *)plan, e);
}

static int
create(struct cli_call *call, const struct dmg_pool_create_args *a,
       const struct pool_size_request *size, const struct daosctl_pool_create_req *req,
       struct cli_error *e)
{
	struct daosctl_pool_created created;
	struct daosctl_error        error;
	int r = daosctl_pool_create(dmg_control(call), req, &created, &error);
	/* Only the answer tells whether the system uses MD-on-SSD, where a low ratio is usual. */
	const char *notice = pool_size_notice(size, r == 0 && created.md_on_ssd);
	bool        has_rd_fac = has_property(&a->properties, "rd_fac");

	if (notice != NULL)
		cli_print_notice(notice);
	if (r != 0)
		return explain_failure(call, a, req, r, &error, e);
	warn_of_request(a);
	dmg_note_left_out(call, req, &created, has_rd_fac);
	r = call->json ? 0 : print_pool(call, &created, e);
	cli_print_envelope(call, write_pool, &created, NULL);
	daosctl_pool_created_fini(&created);
	return r;
}

/* `label` is `label:NAME`. An empty name is none: the service tells whether it wants one. */
static int
add_label(struct dmg_texts *properties, const char *label, struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf why = STRBUF_INIT;
	int                                  r;

	if (has_property(properties, POOL_PROP_LABEL))
		return cli_error_set(e, -EINVAL,
				     "can't set label property: the label \"%s\" is given already",
				     strchr(label, ':') + 1);
	r = dmg_parse_new_pool_settings(label, properties, &why);
	return r == 0 ? 0 : cli_error_set(e, r, "%s", strbuf_str(&why));
}

int
dmg_pool_create(struct cli_call *call, void *args, struct cli_error *e)
{
	struct dmg_pool_create_args   *a     = args;
	_cleanup_(freep) char         *label = str_format("label:%s", a->label);
	_cleanup_(freep) char         *user = NULL, *group = NULL;
	_cleanup_(acl_fini) struct acl acl = {0};
	struct pool_size_request       size;
	struct daosctl_pool_create_req req = {.ranks = a->ranks, .n_svc_ranks = a->n_svc};
	struct fault                   f   = FAULT_INIT;
	int                            r;

	if (label == NULL)
		return cli_error_set(e, -ENOMEM, "out of memory");
	r = str_empty(a->label) ? 0 : add_label(&a->properties, label, e);
	if (r == 0)
		r = complete_owner(a->user, &user, &req.user, e);
	if (r == 0)
		r = complete_owner(a->group, &group, &req.group, e);
	if (r == 0 && !str_empty(a->acl_file))
		r = dmg_read_acl_file(a->acl_file, &acl, e);
	if (r != 0)
		return r;
	a->size.ranks_given = !str_empty(a->ranks);
	r                   = pool_size_request_make(&a->size, &size, &f);
	if (r != 0)
		return cli_error_from_fault(e, r, &f);
	set_sizes(&req, &size);
	req.properties   = a->properties.v;
	req.n_properties = a->properties.n;
	req.acl          = (const char *const *)acl.entries.v;
	req.n_acl        = acl.entries.n;
	if (a->dry_run)
		return dry_run(call, a, &req, e);
	announce(call, &size);
	return create(call, a, &size, &req, e);
}
