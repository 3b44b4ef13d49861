/*
 * The kinds of changes: what each adds to the log, and how it answers.
 */
#include <stdio.h>
#include <inttypes.h>
#include <string.h>

#include "common/advice.h"
#include "common/log.h"
#include "common/ranks.h"
#include "common/str.h"
#include "common/version.h"

#include "system/changes_private.h"
#include "system/reservation.h"
#include "system/defect.h"
#include "system/former_domains.h"
#include "system/stale_state_private.h"

static void
release_nothing(struct sys_op *op)
{
	(void)op;
}

/* ---- joins ---- */

struct join_op {
	struct sys_op            op;
	struct sys_join_req     *reqs;
	struct sys_join_outcome *outcomes;
	size_t                   n;
	size_t                   judged; /* the first so many */
	sys_join_cb              cb;
	void                    *arg;
};

static void
req_fini(struct sys_join_req *r)
{
	free((char *)r->uuid);
	free((char *)r->addr);
	free((char *)r->uri);
	free((char *)r->fault_domain);
	for (size_t i = 0; r->secondary_uris != NULL && i < r->n_secondary_uris; i++)
		free((char *)r->secondary_uris[i]);
	free((char **)r->secondary_uris);
	free((uint32_t *)r->secondary_nctxs);
}

static bool
dup_text(const char **s)
{
	*s = strdup(*s != NULL ? *s : "");
	return *s != NULL;
}

/*
 * Turns the borrowed copy *r into one that owns its strings; on failure what it owns is freed by
 * req_fini().
 */
static int
req_own(struct sys_join_req *r)
{
	struct sys_join_req from  = *r;
	const char        **uris  = calloc(from.n_secondary_uris + 1, sizeof(*uris));
	uint32_t           *nctxs = calloc(from.n_secondary_nctxs + 1, sizeof(*nctxs));
	bool                ok    = uris != NULL && nctxs != NULL;

	r->secondary_uris  = uris;
	r->secondary_nctxs = nctxs;
	ok &= dup_text(&r->uuid);
	ok &= dup_text(&r->addr);
	ok &= dup_text(&r->uri);
	ok &= dup_text(&r->fault_domain);
	for (size_t i = 0; uris != NULL && i < from.n_secondary_uris; i++) {
		uris[i] = from.secondary_uris[i];
		ok &= dup_text(&uris[i]);
	}
	if (nctxs != NULL && from.n_secondary_nctxs > 0)
		memcpy(nctxs, from.secondary_nctxs, from.n_secondary_nctxs * sizeof(*nctxs));
	return ok ? 0 : -ENOMEM;
}

/*
 * A replacement whose answer was lost comes again: its member has the new UUID by now. Asked as a rule,
 * that would be a UUID which exists already.
 */
static bool
is_replaced_already(const struct sys_members *ms, const struct sys_join_req *req,
		    struct sys_join_outcome *out)
{
	const struct sys_member *m;
	struct uuid              uuid;

	if (!req->replace || req->rank != DAOS_RANK_NIL || uuid_from_text(req->uuid, &uuid) < 0)
		return false;
	m = sys_members_by_uuid(ms, &uuid);
	if (m == NULL || m->state != SYS_MEMBER_JOINED || !str_eq(m->addr, req->addr) ||
	    !str_eq(m->uri, req->uri))
		return false;
	*out = (struct sys_join_outcome){.result     = SYS_JOIN_REPLACED,
					 .reason     = SYS_JOIN_OK,
					 .rank       = m->rank,
					 .state      = m->state,
					 .prev_state = m->state};
	return true;
}

/* A join that comes again, because its answer was lost or late, finds its member as it would store it. */
static bool
is_stored(const struct sys_members *ms, const struct sys_member *m)
{
	const struct sys_member *stored = sys_members_by_rank(ms, m->rank);

	return stored != NULL && sys_member_same(stored, m);
}

/* A member that an administrator removed would come back when its host boots. */
static bool
was_removed(const struct sys_state *s, const struct sys_join_req *req, struct sys_join_outcome *out)
{
	struct uuid uuid;
	char        key[sizeof(SYS_ATTR_REMOVED) + sizeof(uuid.s)];
	const char *rank;

	if (req->uuid == NULL || uuid_from_text(req->uuid, &uuid) < 0)
		return false;
	(void)snprintf(key, sizeof(key), SYS_ATTR_REMOVED "%s", uuid.s);
	rank = sys_state_attr(s, key);
	if (rank == NULL)
		return false;
	*out = (struct sys_join_outcome){
	    .result = SYS_JOIN_REFUSED, .reason = SYS_JOIN_ADMIN_EXCLUDED, .rank = DAOS_RANK_NIL};
	(void)fault_plain(&out->fault, -EINVAL, "rank %s was removed from the system", rank);
	fault_advise(&out->fault, ADVICE(STOP_SERVER, .hosts = req->addr),
		     "disable daos_server on its host");
	fault_advise(&out->fault, ADVICE(FORCE_FORMAT_HOSTS, .hosts = req->addr),
		     "if its data is not needed, add the host anew with " CMD_HARM(
			 FORCE_FORMAT_HOSTS, "dmg storage format --force -l " HOST_ARG),
		     req->addr);
	return true;
}

/*
 * New storage of the first replica asks for rank 0. Its server takes any rank after this text. Other
 * storage of this system has had its number before a rollback of the database gave it out again.
 */
static bool
asks_for_removed_rank(const struct sys_state *s, const struct sys_join_req *req,
		      struct sys_join_outcome *out)
{
	struct sys_members ms = sys_state_members(s);
	char               key[sizeof(SYS_ATTR_REMOVED) + RANK_TEXT_MAX];

	(void)snprintf(key, sizeof(key), SYS_ATTR_REMOVED "%u", req->rank);
	if (req->had_rank || sys_members_by_rank(&ms, req->rank) != NULL ||
	    sys_state_attr(s, key) == NULL)
		return false;
	*out = (struct sys_join_outcome){
	    .result = SYS_JOIN_REFUSED, .reason = SYS_JOIN_RANK_EXISTS, .rank = DAOS_RANK_NIL};
	(void)fault_plain(&out->fault, -EINVAL, "rank %u belongs to another host, which was removed",
			  req->rank);
	return true;
}

/* All ranks change at once, or a new pool could take the host for two domains. */
static int
rename_host(struct sys_txn *t, const struct sys_join_req *req)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < sys_state_members(&t->scratch).n; i++) {
		struct sys_member m = *sys_state_members(&t->scratch).v[i];

		if (!sys_join_renames(req, &m))
			continue;
		m.fault_domain = TEXT(req->fault_domain);
		r              = sys_txn_put_member(t, &m);
	}
	return r;
}

static int
join_one(struct sys_txn *t, const struct sys_join_req *req, struct sys_join_outcome *out)
{
	struct sys_join_env    env = {.members   = sys_state_members(&t->scratch),
				      .next_rank = sys_state_first_new_rank(&t->scratch),
				      .providers =
					  sys_state_attr(&t->scratch, SYS_ATTR_FABRIC_PROVIDERS),
				      .labels = sys_state_attr(&t->scratch, SYS_ATTR_DOMAIN_LABELS)};
	struct sys_member      m;
	uint32_t               next;
	_cleanup_(freep) char *labels = NULL;
	int                    r;

	if (is_replaced_already(&env.members, req, out) || was_removed(&t->scratch, req, out) ||
	    asks_for_removed_rank(&t->scratch, req, out))
		return 0;
	r = sys_join_decide(&env, req, out, &m, &next, &labels);
	if (r < 0 || out->result == SYS_JOIN_REFUSED)
		return r;
	r = is_stored(&env.members, &m) ? 0 : sys_txn_put_member(t, &m);
	sys_member_fini(&m);
	if (r ==
	    -EPROTO) { /* its place in the tree is taken by a domain that is called like a rank */
		*out = (struct sys_join_outcome){.result = SYS_JOIN_REFUSED,
						 .reason = SYS_JOIN_BAD_FAULT_DOMAIN,
						 .rank   = DAOS_RANK_NIL};
		(void)fault_set(&out->fault, FAULT_SERVER_CONFIG_FAULT_DOMAIN_INVALID,
				"invalid fault domain: %s conflicts with an existing fault domain", req->fault_domain);
		return 0;
	}
	if (r == 0 && out->renames_host)
		r = rename_host(t, req);
	else if (r == 0 && !str_empty(out->former_domain))
		r = sys_txn_note_former_domain(t, out->rank, out->former_domain);
	if (r == 0 && next != env.next_rank)
		r = sys_txn_set_next_rank(t, next);
	if (r == 0 && !str_empty(labels))
		r = sys_txn_set_attr(t, SYS_ATTR_DOMAIN_LABELS, labels);
	return r;
}

static int
join_evaluate(struct sys_op *op, struct sys_txn *t, struct fault *f)
{
	struct join_op *j = (struct join_op *)op;

	(void)f;
	for (; j->judged < j->n && !sys_txn_is_full(t); j->judged++) {
		int r = join_one(t, &j->reqs[j->judged], &j->outcomes[j->judged]);

		if (r < 0)
			return r;
	}
	return 0;
}

static bool
join_has_more(const struct sys_op *op)
{
	const struct join_op *j = (const struct join_op *)op;

	return j->judged < j->n;
}

static void
join_finish(struct sys_op *op, int err, const struct fault *f)
{
	struct join_op *j = (struct join_op *)op;

	j->cb(err, f, err == 0 ? j->outcomes : NULL, err == 0 ? j->n : 0, op->db->state.map_version,
	      j->arg);
}

static void
join_release(struct sys_op *op)
{
	struct join_op *j = (struct join_op *)op;

	for (size_t i = 0; i < j->n; i++)
		req_fini(&j->reqs[i]);
	free(j->reqs);
	free(j->outcomes);
}

static const struct sys_op_type join_type = {.action   = "join members",
					     .evaluate = join_evaluate,
					     .finish   = join_finish,
					     .has_more = join_has_more,
					     .release  = join_release};

int
sys_db_join(struct sys_db *db, const struct sys_join_req *reqs, size_t n, sys_join_cb cb, void *arg)
{
	struct join_op *j;

	if (n > SYS_JOIN_BATCH_MAX)
		return -E2BIG;
	for (size_t i = 0; i < n; i++) {
		if (reqs[i].n_secondary_uris > SYS_MAX_SECONDARY ||
		    reqs[i].n_secondary_nctxs > SYS_MAX_SECONDARY)
			return -E2BIG;
	}
	j = op_new(&join_type, sizeof(*j));
	if (j == NULL)
		return -ENOMEM;
	j->cb       = cb;
	j->arg      = arg;
	j->reqs     = calloc(n + 1, sizeof(*j->reqs));
	j->outcomes = calloc(n + 1, sizeof(*j->outcomes));
	if (j->reqs == NULL || j->outcomes == NULL)
		return no_memory(&j->op);
	for (; j->n < n; j->n++) {
		j->reqs[j->n] = reqs[j->n];
		if (req_own(&j->reqs[j->n]) < 0) {
			j->n++;
			return no_memory(&j->op);
		}
	}
	return sys_db_submit_take(db, &j->op);
}

static void
find_incarnation(const struct sys_op *op, uint32_t rank, uint64_t *ret)
{
	const struct join_op *j = (const struct join_op *)op;

	for (size_t i = 0; op != NULL && op->type == &join_type && i < j->n; i++)
		if (j->reqs[i].rank == rank)
			*ret = j->reqs[i].incarnation;
}

uint64_t
sys_db_pending_incarnation(const struct sys_db *db, uint32_t rank)
{
	uint64_t incarnation = 0;

	find_incarnation(db->running, rank, &incarnation);
	for (const struct sys_op *op = db->head; op != NULL; op = op->next)
		find_incarnation(op, rank, &incarnation);
	return incarnation;
}

/* ---- results ---- */

struct results_op {
	struct sys_op           op;
	struct sys_rank_result *results;
	size_t                  n;
	size_t                  judged; /* the first so many */
	bool                    update_on_fail;
	sys_done_cb             cb;
	void                   *arg;
};

static int
results_evaluate(struct sys_op *op, struct sys_txn *t, struct fault *f)
{
	struct results_op *u = (struct results_op *)op;

	for (size_t i = u->judged; i < u->n; i++) { /* all of them, before any is stored */
		struct sys_members ms = sys_state_members(&t->scratch);
		bool               apply;
		int r = sys_results_check(&ms, &u->results[i], 1, u->update_on_fail, &apply, f);

		if (r < 0)
			return r;
	}
	for (; u->judged < u->n && !sys_txn_is_full(t); u->judged++) {
		const struct sys_rank_result *res = &u->results[u->judged];
		struct sys_members            ms  = sys_state_members(&t->scratch);
		bool                          apply;
		int r = sys_results_check(&ms, res, 1, u->update_on_fail, &apply, f);

		if (r == 0 && apply)
			r = put_state(t, sys_members_by_rank(&ms, res->rank), res->state, res->msg);
		if (r < 0)
			return r;
	}
	return 0;
}

static bool
results_has_more(const struct sys_op *op)
{
	const struct results_op *u = (const struct results_op *)op;

	return u->judged < u->n;
}

static void
results_finish(struct sys_op *op, int err, const struct fault *f)
{
	struct results_op *u = (struct results_op *)op;

	u->cb(err, f, u->arg);
}

static void
results_release(struct sys_op *op)
{
	struct results_op *u = (struct results_op *)op;

	for (size_t i = 0; i < u->n; i++)
		free((char *)u->results[i].msg);
	free(u->results);
}

static const struct sys_op_type results_type = {.action   = "update members",
						.evaluate = results_evaluate,
						.finish   = results_finish,
						.has_more = results_has_more,
						.release  = results_release};

int
sys_db_update_members(struct sys_db *db, const struct sys_rank_result *results, size_t n,
		      bool update_on_fail, sys_done_cb cb, void *arg)
{
	struct results_op *u = op_new(&results_type, sizeof(*u));

	if (u == NULL)
		return -ENOMEM;
	u->update_on_fail = update_on_fail;
	u->cb             = cb;
	u->arg            = arg;
	u->results        = calloc(n + 1, sizeof(*u->results));
	if (u->results == NULL)
		return no_memory(&u->op);
	for (; u->n < n; u->n++) {
		u->results[u->n] = results[u->n];
		if (!dup_text(&u->results[u->n].msg))
			return no_memory(&u->op);
	}
	return sys_db_submit_take(db, &u->op);
}

/* ---- events ---- */

struct event_op {
	struct sys_op          op;
	bool                   died; /* else: declared dead */
	uint32_t               rank;
	uint64_t               incarnation;
	char                  *msg;
	enum sys_event_verdict verdict;
	sys_event_cb           cb;
	void                  *arg;
};

/* NULL keeps the recorded reason, which says how the engine ended. */
static const char *
dead_reason(const struct sys_member *m)
{
	if (!str_empty(m->info) && m->state != SYS_MEMBER_JOINED && m->state != SYS_MEMBER_READY)
		return NULL;
	return "declared dead: it stopped answering the other ranks";
}

static int
event_evaluate(struct sys_op *op, struct sys_txn *t, struct fault *f)
{
	struct event_op   *e  = (struct event_op *)op;
	struct sys_members ms = sys_state_members(&t->scratch);

	(void)f;
	e->verdict = e->died ? sys_event_engine_died(&ms, e->rank, e->incarnation)
			     : sys_event_rank_dead(&ms, e->rank, e->incarnation);
	if (e->verdict != SYS_EVENT_APPLY)
		return 0;
	return put_state(t, sys_members_by_rank(&ms, e->rank),
			 e->died ? SYS_MEMBER_ERRORED : SYS_MEMBER_EXCLUDED,
			 e->died ? e->msg : dead_reason(sys_members_by_rank(&ms, e->rank)));
}

static void
event_finish(struct sys_op *op, int err, const struct fault *f)
{
	struct event_op *e = (struct event_op *)op;

	e->cb(err, f, e->verdict, e->arg);
}

static void
event_release(struct sys_op *op)
{
	free(((struct event_op *)op)->msg);
}

static const struct sys_op_type died_type = {.action   = "engine died",
					     .evaluate = event_evaluate,
					     .finish   = event_finish,
					     .release  = event_release};
static const struct sys_op_type dead_type = {.action   = "rank dead",
					     .evaluate = event_evaluate,
					     .finish   = event_finish,
					     .release  = event_release};

static int
submit_event(struct sys_db *db, bool died, uint32_t rank, uint64_t incarnation, const char *msg,
	     sys_event_cb cb, void *arg)
{
	struct event_op *e = op_new(died ? &died_type : &dead_type, sizeof(*e));

	if (e == NULL)
		return -ENOMEM;
	e->died        = died;
	e->rank        = rank;
	e->incarnation = incarnation;
	e->cb          = cb;
	e->arg         = arg;
	e->msg         = strdup(msg != NULL ? msg : "");
	if (e->msg == NULL)
		return no_memory(&e->op);
	return sys_db_submit_take(db, &e->op);
}

int
sys_db_engine_died(struct sys_db *db, uint32_t rank, uint64_t incarnation, const char *msg,
		   sys_event_cb cb, void *arg)
{
	return submit_event(db, true, rank, incarnation, msg, cb, arg);
}

int
sys_db_rank_dead(struct sys_db *db, uint32_t rank, uint64_t incarnation, sys_event_cb cb, void *arg)
{
	return submit_event(db, false, rank, incarnation, NULL, cb, arg);
}

/* ---- attributes ---- */

struct attrs_op {
	struct sys_op    op;
	struct sys_attr *attrs;
	size_t           n;
	sys_done_cb      cb;
	void            *arg;
};

/* By key, and for equal keys in the order of the request. */
static int
compare_attrs(const void *a, const void *b)
{
	const struct sys_attr *x = *(const struct sys_attr *const *)a;
	const struct sys_attr *y = *(const struct sys_attr *const *)b;
	int                    d = strcmp(x->key, y->key);

	return d != 0 ? d : (x > y) - (x < y);
}

/* Stores the last value of each key, if it differs. */
static int
attrs_evaluate(struct sys_op *op, struct sys_txn *t, struct fault *f)
{
	struct attrs_op                         *a       = (struct attrs_op *)op;
	_cleanup_(freep) const struct sys_attr **sorted  = calloc(a->n + 1, sizeof(*sorted));
	_cleanup_(freep) struct sys_attr        *changed = calloc(a->n + 1, sizeof(*changed));
	const struct sys_state                  *s       = &t->scratch;
	size_t                                   n       = 0, slot = 0;
	bool                                     in_order = true;

	if (sorted == NULL || changed == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < a->n; i++) {
		sorted[i] = &a->attrs[i];
		in_order  = in_order && (i == 0 || strcmp(a->attrs[i - 1].key, a->attrs[i].key) <= 0);
	}
	if (!in_order)
		qsort(sorted, a->n, sizeof(*sorted), compare_attrs);
	for (size_t i = 0; i < a->n; i++) {
		const char *key = sorted[i]->key, *value = sorted[i]->value;
		const char *stored = "";

		slot = sys_state_attr_seek(s, slot, key);
		if (slot < s->attrs.n && str_eq(s->attrs.v[slot].key, key))
			stored = s->attrs.v[slot].value;
		if (!str_starts(key, SYS_ATTR_USER) && !str_starts(key, SYS_ATTR_PROP) &&
		    !str_starts(key, SYS_ATTR_MGMT))
			return fault_plain(f, -EINVAL, "attribute \"%s\" has no namespace", key);
		if (SYS_HAS_DEFECT(DELETE_IS_LOST) && str_empty(value))
			continue;
		if ((i + 1 == a->n || !str_eq(key, sorted[i + 1]->key)) &&
		    !str_eq(stored, value))
			changed[n++] = *sorted[i];
	}
	return sys_txn_set_attrs(t, changed, n);
}

static void
attrs_finish(struct sys_op *op, int err, const struct fault *f)
{
	struct attrs_op *a = (struct attrs_op *)op;

	a->cb(err, f, a->arg);
}

static void
attrs_release(struct sys_op *op)
{
	struct attrs_op *a = (struct attrs_op *)op;

	for (size_t i = 0; i < a->n; i++) {
		free((char *)a->attrs[i].key);
		free((char *)a->attrs[i].value);
	}
	free(a->attrs);
}

static const struct sys_op_type attrs_type = {.action   = "set attributes",
					      .evaluate = attrs_evaluate,
					      .finish   = attrs_finish,
					      .release  = attrs_release};

int
sys_db_set_attrs(struct sys_db *db, const struct sys_attr *attrs, size_t n, sys_done_cb cb,
		 void *arg)
{
	struct attrs_op *a = op_new(&attrs_type, sizeof(*a));

	if (a == NULL)
		return -ENOMEM;
	a->cb    = cb;
	a->arg   = arg;
	a->attrs = calloc(n + 1, sizeof(*a->attrs));
	if (a->attrs == NULL)
		return no_memory(&a->op);
	for (; a->n < n; a->n++) {
		struct sys_attr *to = &a->attrs[a->n];
		bool             ok;

		*to = attrs[a->n];
		ok  = dup_text(&to->key);
		ok &= dup_text(&to->value);
		if (!ok) {
			a->n++;
			return no_memory(&a->op);
		}
	}
	return sys_db_submit_take(db, &a->op);
}

/* ---- map version ---- */

struct bump_op {
	struct sys_op op;
	sys_done_cb   cb;
	void         *arg;
};

static int
bump_evaluate(struct sys_op *op, struct sys_txn *t, struct fault *f)
{
	(void)op;
	(void)f;
	return sys_txn_bump_map(t);
}

static void
bump_finish(struct sys_op *op, int err, const struct fault *f)
{
	struct bump_op *b = (struct bump_op *)op;

	b->cb(err, f, b->arg);
}

static const struct sys_op_type bump_type = {.action   = "raise map version",
					     .evaluate = bump_evaluate,
					     .finish   = bump_finish,
					     .release  = release_nothing};

int
sys_db_bump_map(struct sys_db *db, sys_done_cb cb, void *arg)
{
	struct bump_op *b = op_new(&bump_type, sizeof(*b));

	if (b == NULL)
		return -ENOMEM;
	b->cb  = cb;
	b->arg = arg;
	return sys_db_submit_take(db, &b->op);
}

/* ---- fabric providers ---- */

struct providers_op {
	struct sys_op              op;
	char                      *providers;
	char                      *before;
	enum sys_providers_verdict verdict;
	sys_providers_cb           cb;
	void                      *arg;
};

static int
providers_evaluate(struct sys_op *op, struct sys_txn *t, struct fault *f)
{
	struct providers_op *p      = (struct providers_op *)op;
	const char          *stored = sys_state_attr(&t->scratch, SYS_ATTR_FABRIC_PROVIDERS);
	size_t               joined = 0;
	bool changing = str_eq(sys_state_attr(&t->scratch, SYS_ATTR_GROUP_UPDATE_PAUSED), "true");
	int                  r;

	p->verdict = SYS_PROVIDERS_SAME;
	if (stored != NULL && strcmp(stored, p->providers) == 0)
		return 0;
	if (stored == NULL) {
		p->verdict = SYS_PROVIDERS_STORED;
		return sys_txn_set_attr(t, SYS_ATTR_FABRIC_PROVIDERS, p->providers);
	}
	/* A host that began a change by mistake can take it back: its engines were restarted. */
	vec_foreach (&t->scratch.members, m)
		joined += (*m)->state == SYS_MEMBER_JOINED &&
			  !(changing && str_eq((*m)->addr, op->db->address));
	if (joined > 0) {
		(void)fault_plain(
		    f, -EBUSY,
		    "cannot change system provider \"%s\" to \"%s\": %zu member(s) already joined",
		    stored, p->providers, joined);
		fault_advise(f, ADVICE(EDIT_CONFIG), "set provider back to %s", stored);
		fault_advise(f, ADVICE(STOP_RANKS),
			     "Or stop all engines before the change: " CMD_HARM(STOP_RANKS,
										"dmg system stop"));
		return -EBUSY;
	}
	p->verdict = SYS_PROVIDERS_CHANGED;
	free(p->before); /* of an earlier try */
	p->before = strdup(stored);
	if (p->before == NULL)
		return -ENOMEM;
	r          = sys_txn_set_attr(t, SYS_ATTR_GROUP_UPDATE_PAUSED, "true");
	return r < 0 ? r : sys_txn_set_attr(t, SYS_ATTR_FABRIC_PROVIDERS, p->providers);
}

static void
providers_finish(struct sys_op *op, int err, const struct fault *f)
{
	struct providers_op *p = (struct providers_op *)op;

	p->cb(err, f, p->verdict, p->verdict == SYS_PROVIDERS_CHANGED ? p->before : NULL, p->arg);
}

static void
providers_release(struct sys_op *op)
{
	struct providers_op *p = (struct providers_op *)op;

	free(p->providers);
	free(p->before);
}

static const struct sys_op_type providers_type = {.action   = "record fabric providers",
						  .evaluate = providers_evaluate,
						  .finish   = providers_finish,
						  .release  = providers_release};

int
sys_db_check_providers(struct sys_db *db, const char *providers, sys_providers_cb cb, void *arg)
{
	struct providers_op *p = op_new(&providers_type, sizeof(*p));

	if (p == NULL)
		return -ENOMEM;
	p->cb        = cb;
	p->arg       = arg;
	p->providers = strdup(providers);
	if (p->providers == NULL)
		return no_memory(&p->op);
	return sys_db_submit_take(db, &p->op);
}
