/*
 * Requests about the checker, and its findings.
 */
#include <daos_control/check.h>
#include <string.h>

#include "common/der.h"
#include "common/keyval.h"
#include "control/control_private.h"
#include "mgmt/check.pb-c.h"
#include "mgmt/svc.pb-c.h"
#include "mgmt/system.pb-c.h"

/* ---- names ---- */

/* The part of an enumeration's name behind its prefix, `CIC_`. */
static const char *
name_of(const ProtobufCEnumDescriptor *d, int value, size_t prefix)
{
	const ProtobufCEnumValue *v = protobuf_c_enum_descriptor_get_value(d, value);

	return v != NULL ? v->name + prefix : "UNKNOWN";
}

#define PREFIX 4 /* of each enumeration of the checker */

static const char *
kind_name(int kind)
{
	return name_of(&chk__check_inconsist_class__descriptor, kind, PREFIX);
}

static const char *
action_name(int action)
{
	return name_of(&chk__check_inconsist_action__descriptor, action, PREFIX);
}

/* With or without the prefix. */
static int
find_name(const ProtobufCEnumDescriptor *d, const char *name, int *ret)
{
	for (unsigned i = 0; i < d->n_values; i++)
		if (str_eq(d->values[i].name, name) || str_eq(d->values[i].name + PREFIX, name)) {
			*ret = d->values[i].value;
			return 0;
		}
	return -EINVAL;
}

#define KINDS_MAX 64

/* Refuses names that are no inconsistencies. */
static int
restrict_kinds(struct keyvals *kv, const char *what, struct fault *f)
{
	const ProtobufCEnumDescriptor *d = &chk__check_inconsist_class__descriptor;
	const char                    *names[KINDS_MAX];
	size_t                         n = MIN((size_t)d->n_value_names, (size_t)KINDS_MAX);

	for (size_t i = 0; i < n; i++)
		names[i] = d->values_by_name[i].name + PREFIX;
	return keyvals_restrict(
	    kv, &(struct keyval_rules){.what = what, .allowed = names, .n_allowed = n}, f);
}

/* ---- policies as they are sent ---- */

struct policies {
	struct ctl_arena            *arena;
	Mgmt__CheckInconsistPolicy **v;
	size_t                       n;
};

static int
read_policies(const char *text, struct policies *ret, struct daosctl_error *e)
{
	_cleanup_(keyvals_fini) struct keyvals kv = {0};
	struct fault                           f  = FAULT_INIT;
	int                                    r  = keyvals_parse(text, &kv, &f);
	Mgmt__CheckInconsistPolicy            *rows;

	if (r == 0)
		r = restrict_kinds(&kv, "settable", &f);
	if (r != 0) {
		ctl_error_from_fault(e, &f);
		return r;
	}
	rows   = ctl_arena_alloc(ret->arena, kv.list.n, sizeof(*rows));
	ret->v = ctl_arena_alloc(ret->arena, kv.list.n, sizeof(*ret->v));
	if (rows == NULL || ret->v == NULL)
		return ctl_error_set(e, -ENOMEM, "out of memory");
	for (size_t i = 0; i < kv.list.n; i++) {
		int kind = 0, action = 0;

		(void)find_name(&chk__check_inconsist_class__descriptor, kv.list.v[i].key, &kind);
		if (find_name(&chk__check_inconsist_action__descriptor, kv.list.v[i].value,
			      &action) != 0)
			return ctl_error_set(e, -EINVAL, "invalid inconsistency action \"%s\"",
					     kv.list.v[i].value);
		mgmt__check_inconsist_policy__init(&rows[i]);
		rows[i].inconsist_cas = (Chk__CheckInconsistClass)kind;
		rows[i].inconsist_act = (Chk__CheckInconsistAction)action;
		ret->v[ret->n++]      = &rows[i];
	}
	return 0;
}

int
daosctl_check_policies_valid(const char *policies, struct daosctl_error *e)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *a = NULL;
	int                                          r = ctl_arena_new(&a);

	return r == 0 ? read_policies(policies, &(struct policies){.arena = a}, e)
		      : ctl_error_set(e, r, "out of memory");
}

static int
read_names(const char *names, struct keyvals *ret, struct daosctl_error *e)
{
	struct fault f = FAULT_INIT;
	int          r = names != NULL ? keyvals_parse_keys(names, ret, &f) : 0;

	if (r == 0)
		r = restrict_kinds(ret, "gettable", &f);
	if (r != 0)
		ctl_error_from_fault(e, &f);
	return r;
}

int
daosctl_check_names_valid(const char *names, struct daosctl_error *e)
{
	_cleanup_(keyvals_fini) struct keyvals kv = {0};

	return read_names(names, &kv, e);
}

/* ---- requests without an answer worth showing ---- */

static int
tell(struct daosctl *c, const char *method, const ProtobufCMessage *m, struct daosctl_error *e)
{
	return ctl_ms_sync(
	    c, &(struct ctl_sync_opts){.method = method, .req = m, .plain_contact = true}, e);
}

/* The same. Returns 1 if the answer only shows that an earlier copy has changed the checker's state. */
static int
change_state(struct daosctl *c, const char *method, const ProtobufCMessage *m,
	     struct daosctl_error *e)
{
	_cleanup_(rpc_status_fini) struct rpc_status status       = RPC_STATUS_INIT;
	bool                                         was_repeated = false;
	int                                          r            = ctl_ms_sync(c,
										&(struct ctl_sync_opts){.method = method,
													.req = m,
													.plain_contact = true,
													.ret_status = &status,
													.ret_was_repeated = &was_repeated},
										e);

	return was_repeated && status.daos_status == -DER_ALREADY ? 1 : r;
}

/* Frees the results. */
static int
check_results(struct daosctl_rank_results *results, const char *mode, struct daosctl_error *e)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < results->n; i++)
		if (results->v[i].errored)
			r = ctl_error_set(e, -EREMOTEIO,
					  "the checker is %s, but rank %u failed: %s", mode,
					  results->v[i].rank, results->v[i].msg);
	daosctl_rank_results_fini(results);
	return r;
}

static int
take_started(const ProtobufCMessage *message, void *arg)
{
	const Mgmt__SystemStartResp *m = (const Mgmt__SystemStartResp *)message;

	return ctl_take_rank_results(m->results, m->n_results, "", "", arg);
}

static int
start_checker_ranks(struct daosctl *c, struct daosctl_error *e)
{
	Mgmt__SystemStartReq        m = MGMT__SYSTEM_START_REQ__INIT;
	struct daosctl_rank_results results;
	struct ctl_sync_opts        opts = {
		   .method = "SystemStart", .req = &m.base, .take = take_started, .arg = &results};

	m.check_mode            = true;
	m.ignore_admin_excluded = true;
	return ctl_ms_sync(c, &opts, e) ?: check_results(&results, "enabled", e);
}

static int
stop_checker_ranks(struct daosctl *c, struct daosctl_error *e)
{
	_cleanup_(daosctl_system_query_resp_fini) struct daosctl_system_query_resp found = {0};
	_cleanup_(strbuf_fini) struct strbuf ranks = STRBUF_INIT;
	struct daosctl_system_query_req      query = {.state_mask = DAOSCTL_STATE_CHECKER_STARTED};
	struct daosctl_system_stop_req       stop  = {.graceful = true};
	struct daosctl_rank_results          results;
	int                                  r = daosctl_system_query(c, &query, &found, e);

	if (r != 0 || found.n_members == 0)
		return r;
	for (size_t i = 0; i < found.n_members; i++)
		strbuf_addf(&ranks, "%s%u", i > 0 ? "," : "", found.members[i].rank);
	if (strbuf_error(&ranks) != 0)
		return ctl_error_set(e, -ENOMEM, "out of memory");
	stop.filter.ranks = strbuf_str(&ranks);
	return daosctl_system_stop(c, &stop, &results, e) ?: check_results(&results, "disabled", e);
}

/* The leader stores the mode first, and may be lost before it has started or stopped the ranks. */
int
daosctl_check_enable(struct daosctl *c, struct daosctl_error *e)
{
	Mgmt__CheckEnableReq m = MGMT__CHECK_ENABLE_REQ__INIT;
	int                  r = change_state(c, "SystemCheckEnable", &m.base, e);

	return r > 0 ? start_checker_ranks(c, e) : r;
}

int
daosctl_check_disable(struct daosctl *c, struct daosctl_error *e)
{
	Mgmt__CheckDisableReq m = MGMT__CHECK_DISABLE_REQ__INIT;
	int                   r = change_state(c, "SystemCheckDisable", &m.base, e);

	return r > 0 ? stop_checker_ranks(c, e) : r;
}

int
daosctl_check_start(struct daosctl *c, const struct daosctl_check_start_req *req,
		    struct daosctl_error *e)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *a        = NULL;
	struct policies                              policies = {0};
	Mgmt__CheckStartReq                          m        = MGMT__CHECK_START_REQ__INIT;
	int                                          r        = ctl_arena_new(&a);

	if (r != 0)
		return ctl_error_set(e, r, "out of memory");
	policies.arena = a;
	if (req->policies != NULL)
		r = read_policies(req->policies, &policies, e);
	if (r != 0)
		return r;
	m.flags      = req->flags;
	m.n_uuids    = req->n_pools;
	m.uuids      = (char **)(uintptr_t)req->pools; /* only read */
	m.n_policies = policies.n;
	m.policies   = policies.v;
	return tell(c, "SystemCheckStart", &m.base, e);
}

int
daosctl_check_stop(struct daosctl *c, const char *const *pools, size_t n, struct daosctl_error *e)
{
	Mgmt__CheckStopReq m = MGMT__CHECK_STOP_REQ__INIT;
	int                r;

	m.n_uuids = n;
	m.uuids   = (char **)(uintptr_t)pools; /* only read */
	r         = change_state(c, "SystemCheckStop", &m.base, e);
	return MIN(r, 0);
}

int
daosctl_check_repair(struct daosctl *c, uint64_t seq, uint32_t action, struct daosctl_error *e)
{
	Mgmt__CheckActReq m = MGMT__CHECK_ACT_REQ__INIT;

	m.seq = seq;
	m.act = (Chk__CheckInconsistAction)action;
	return tell(c, "SystemCheckRepair", &m.base, e);
}

int
daosctl_check_set_policies(struct daosctl *c, const char *text, struct daosctl_error *e)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *a        = NULL;
	struct policies                              policies = {0};
	Mgmt__CheckSetPolicyReq                      m        = MGMT__CHECK_SET_POLICY_REQ__INIT;
	int                                          r        = ctl_arena_new(&a);

	if (r != 0)
		return ctl_error_set(e, r, "out of memory");
	policies.arena = a;
	r              = read_policies(text, &policies, e);
	if (r != 0)
		return r;
	m.n_policies = policies.n;
	m.policies   = policies.v;
	return tell(c, "SystemCheckSetPolicy", &m.base, e);
}

int
daosctl_check_set_all(struct daosctl *c, const char *action, struct daosctl_error *e)
{
	const ProtobufCEnumDescriptor       *d    = &chk__check_inconsist_class__descriptor;
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	for (unsigned i = 0; i < d->n_values; i++)
		strbuf_addf(&text, "%s%s:%s", i == 0 ? "" : ",", d->values[i].name + PREFIX,
			    action);
	if (strbuf_error(&text) != 0)
		return ctl_error_set(e, -ENOMEM, "out of memory");
	return daosctl_check_set_policies(c, strbuf_str(&text), e);
}

/* ---- findings ---- */

static int
by_uuid(const void *a, const void *b)
{
	const struct daosctl_check_pool *x = a, *y = b;

	return strcmp(x->uuid, y->uuid);
}

static int
by_kind(const void *a, const void *b)
{
	const struct daosctl_check_report *x = a, *y = b;

	if (x->kind != y->kind)
		return x->kind < y->kind ? -1 : 1;
	return (x->seq > y->seq) - (x->seq < y->seq);
}

/* The rank an entry is from; an entry without targets is from nobody in particular. */
static uint32_t
rank_of(const Mgmt__CheckQueryPool *m)
{
	return m->n_targets > 0 ? m->targets[0]->rank : UINT32_MAX;
}

/* Whether an earlier entry is about the same pool and, with `rank`, from the same rank. */
static bool
seen_before(const Mgmt__CheckQueryResp *m, size_t i, bool rank)
{
	for (size_t k = 0; k < i; k++)
		if (str_eq(m->pools[k]->uuid, m->pools[i]->uuid) &&
		    (!rank || rank_of(m->pools[k]) == rank_of(m->pools[i])))
			return true;
	return false;
}

static void
take_pool(struct ctl_arena *a, const Mgmt__CheckQueryPool *m, struct daosctl_check_pool *ret)
{
	bool     checking = m->status == CHK__CHECK_POOL_STATUS__CPS_CHECKING;
	uint64_t misc     = m->time != NULL ? m->time->misc_time : 0;

	*ret = (struct daosctl_check_pool){
	    .uuid        = ctl_arena_text(a, m->uuid),
	    .status      = name_of(&chk__check_pool_status__descriptor, (int)m->status, 0),
	    .phase       = name_of(&chk__check_scan_phase__descriptor, (int)m->phase, 0),
	    .unchecked   = m->status == CHK__CHECK_POOL_STATUS__CPS_UNCHECKED,
	    .start_time  = m->time != NULL ? m->time->start_time : 0,
	    .remaining_s = checking ? misc : 0,
	    .elapsed_s   = checking ? 0 : misc,
	};
}

/* Ranks tell about the same pools: the first says how it is, the others count. */
static void
take_pools(struct ctl_arena *a, const Mgmt__CheckQueryResp *m, struct daosctl_check_state *ret)
{
	struct daosctl_check_pool *v = ctl_arena_alloc(a, m->n_pools, sizeof(*v));

	for (size_t i = 0; v != NULL && i < m->n_pools; i++)
		if (!seen_before(m, i, false))
			take_pool(a, m->pools[i], &v[ret->n_pools++]);
	for (size_t i = 0; v != NULL && i < m->n_pools; i++)
		for (size_t k = 0; k < ret->n_pools && !seen_before(m, i, true); k++)
			v[k].n_ranks += str_eq(v[k].uuid, m->pools[i]->uuid);
	if (ret->n_pools > 1)
		qsort(v, ret->n_pools, sizeof(*v), by_uuid);
	ret->pools = v;
}

static bool
removes_pool(const Chk__CheckReport *m)
{
	return m->action == CHK__CHECK_INCONSIST_ACTION__CIA_DISCARD &&
	       (m->class_ == CHK__CHECK_INCONSIST_CLASS__CIC_POOL_NONEXIST_ON_ENGINE ||
		m->class_ == CHK__CHECK_INCONSIST_CLASS__CIC_POOL_NONEXIST_ON_MS);
}

static const struct daosctl_check_choice *
take_choices(struct ctl_arena *a, const Chk__CheckReport *m, size_t n)
{
	struct daosctl_check_choice *v = ctl_arena_alloc(a, n, sizeof(*v));

	for (size_t i = 0; v != NULL && i < n; i++) {
		if (i < m->n_act_choices)
			v[i].action = (uint32_t)m->act_choices[i];
		v[i].msg    = ctl_arena_text(a, i < m->n_act_msgs ? m->act_msgs[i] : "");
		v[i].detail = ctl_arena_text(a, i < m->n_act_details ? m->act_details[i] : "");
	}
	return v;
}

static void
take_report(struct ctl_arena *a, const Chk__CheckReport *m, struct daosctl_check_report *ret)
{
	size_t n = MAX(m->n_act_choices, m->n_act_msgs);

	*ret = (struct daosctl_check_report){
	    .seq          = m->seq,
	    .kind         = (uint32_t)m->class_,
	    .action       = (uint32_t)m->action,
	    .kind_name    = kind_name((int)m->class_),
	    .action_name  = action_name((int)m->action),
	    .result       = m->result,
	    .interactive  = m->action == CHK__CHECK_INCONSIST_ACTION__CIA_INTERACT,
	    .dry_run      = m->result == CHK__CHECK_RESULT__DRY_RUN,
	    .removed_pool = removes_pool(m),
	    .rank         = m->rank,
	    .target       = m->target,
	    .pool_uuid    = ctl_arena_text(a, m->pool_uuid),
	    .pool_label   = ctl_arena_text(a, m->pool_label),
	    .cont_uuid    = ctl_arena_text(a, m->cont_uuid),
	    .cont_label   = ctl_arena_text(a, m->cont_label),
	    .object       = ctl_arena_text(a, m->objid),
	    .dkey         = ctl_arena_text(a, m->dkey),
	    .akey         = ctl_arena_text(a, m->akey),
	    .timestamp    = ctl_arena_text(a, m->timestamp),
	    .msg          = ctl_arena_text(a, m->msg),
	    .choices      = take_choices(a, m, n),
	};
	ret->n_choices = ret->choices != NULL ? n : 0;
}

static const char *
phase_text(Chk__CheckScanPhase phase)
{
	static const char *const texts[] = {
	    "Preparing check engine",
	    "Comparing pool list on MS and storage nodes",
	    "Comparing pool membership on MS and storage nodes",
	    "Cleaning up pool entries",
	    "Comparing container list on PS and storage nodes",
	    "Cleaning up container entries",
	    "DTX resync and cleanup",
	    "Scrubbing objects",
	    "Rebuilding objects",
	    "EC and VOS aggregation",
	    "Check completed",
	};

	return (unsigned)phase < ARRAY_SIZE(texts) ? texts[phase] : "Unknown";
}

static int
take_state(const ProtobufCMessage *message, void *arg)
{
	const Mgmt__CheckQueryResp                  *m   = (const Mgmt__CheckQueryResp *)message;
	struct daosctl_check_state                  *ret = arg;
	_cleanup_(ctl_arena_freep) struct ctl_arena *a   = NULL;
	struct daosctl_check_report                 *v;
	int                                          r = ctl_arena_new(&a);

	if (r != 0)
		return r;
	*ret = (struct daosctl_check_state){
	    .status     = name_of(&chk__check_inst_status__descriptor, (int)m->ins_status, PREFIX),
	    .phase      = name_of(&chk__check_scan_phase__descriptor, (int)m->ins_phase, PREFIX),
	    .phase_text = phase_text(m->ins_phase),
	    .running    = m->ins_status == CHK__CHECK_INST_STATUS__CIS_RUNNING,
	    .completed  = m->ins_status == CHK__CHECK_INST_STATUS__CIS_COMPLETED,
	    .start_time = m->time != NULL ? m->time->start_time : 0,
	    .leader     = m->leader,
	};
	take_pools(a, m, ret);
	v = ctl_arena_alloc(a, m->n_reports, sizeof(*v));
	for (size_t i = 0; v != NULL && i < m->n_reports; i++)
		take_report(a, m->reports[i], &v[i]);
	if (v != NULL && m->n_reports > 1)
		qsort(v, m->n_reports, sizeof(*v), by_kind);
	ret->reports   = v;
	ret->n_reports = m->n_reports;
	return ctl_arena_hand_over(&a, &ret->memory);
}

void
daosctl_check_state_fini(struct daosctl_check_state *s)
{
	(void)ctl_arena_free(s->memory);
	*s = (struct daosctl_check_state){0};
}

int
daosctl_check_query(struct daosctl *c, const char *const *pools, size_t n_pools,
		    const uint64_t *seqs, size_t n_seqs, struct daosctl_check_state *ret,
		    struct daosctl_error *e)
{
	Mgmt__CheckQueryReq        m = MGMT__CHECK_QUERY_REQ__INIT;
	struct daosctl_check_state resp;
	int                        r;

	m.n_uuids = n_pools;
	m.uuids   = (char **)(uintptr_t)pools; /* both only read */
	m.n_seqs  = n_seqs;
	m.seqs    = (uint64_t *)(uintptr_t)seqs;
	r         = ctl_ms_sync(
		    c,
		    &(struct ctl_sync_opts){
			.method = "SystemCheckQuery", .req = &m.base, .take = take_state, .arg = &resp},
		    e);
	if (r == 0)
		*ret = resp;
	return r;
}

/* ---- policies as they are received ---- */

static int
take_policies(const ProtobufCMessage *message, void *arg)
{
	const Mgmt__CheckGetPolicyResp              *m = (const Mgmt__CheckGetPolicyResp *)message;
	struct daosctl_check_policies               *ret = arg;
	_cleanup_(ctl_arena_freep) struct ctl_arena *a   = NULL;
	struct daosctl_check_policy                 *v;
	int                                          r = ctl_arena_new(&a);

	if (r != 0)
		return r;
	v = ctl_arena_alloc(a, m->n_policies, sizeof(*v));
	for (size_t i = 0; v != NULL && i < m->n_policies; i++)
		v[i] = (struct daosctl_check_policy){
		    .kind   = kind_name((int)m->policies[i]->inconsist_cas),
		    .action = action_name((int)m->policies[i]->inconsist_act)};
	*ret = (struct daosctl_check_policies){.flags = m->flags, .v = v, .n = m->n_policies};
	return ctl_arena_hand_over(&a, &ret->memory);
}

void
daosctl_check_policies_fini(struct daosctl_check_policies *p)
{
	(void)ctl_arena_free(p->memory);
	*p = (struct daosctl_check_policies){0};
}

int
daosctl_check_get_policies(struct daosctl *c, const char *names, bool last,
			   struct daosctl_check_policies *ret, struct daosctl_error *e)
{
	_cleanup_(keyvals_fini) struct keyvals     kv    = {0};
	_cleanup_(freep) Chk__CheckInconsistClass *kinds = NULL;
	Mgmt__CheckGetPolicyReq                    m     = MGMT__CHECK_GET_POLICY_REQ__INIT;
	struct daosctl_check_policies              resp;
	int                                        r = read_names(names, &kv, e);

	if (r != 0)
		return r;
	kinds = calloc(kv.list.n + 1, sizeof(*kinds));
	if (kinds == NULL)
		return ctl_error_set(e, -ENOMEM, "out of memory");
	for (size_t i = 0; i < kv.list.n; i++) {
		int kind = 0;

		(void)find_name(&chk__check_inconsist_class__descriptor, kv.list.v[i].key, &kind);
		kinds[i] = (Chk__CheckInconsistClass)kind;
	}
	m.n_classes = kv.list.n;
	m.classes   = kinds;
	m.last_used = last;
	r           = ctl_ms_sync(c,
				  &(struct ctl_sync_opts){.method        = "SystemCheckGetPolicy",
							  .req           = &m.base,
							  .plain_contact = true,
							  .take          = take_policies,
							  .arg           = &resp},
				  e);
	if (r == 0)
		*ret = resp;
	return r;
}
