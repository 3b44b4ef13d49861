/*
 * Creating pools (ms-pools.md §3), one after the other. A creation that has begun goes on when its
 * caller has gone. The record comes first and is removed or marked when the engines do not follow, so
 * whoever leads then knows what to look for; a repeated request of the same UUID finds what became of it.
 */
#include <string.h>
#include <sys/random.h>

#include "common/der.h"
#include "common/foreign_phrases.h"
#include "common/log.h"
#include "common/pool_prop.h"
#include "common/ranks.h"
#include "common/sysprop.h"
#include "embedded/pool_ext.h"
#include "rpc/message.h"
#include "server/pools/pool_name.h"
#include "server/pools/pool_private.h"

#define PROP_LABEL       1
#define PROP_RD_FAC      11
#define SVC_REPLICAS_MAX 9
#define WAITING_MAX      256

struct srv_create {
	struct srv_pools     *s;
	struct rpc_call      *call;
	Mgmt__PoolCreateReq  *req;
	struct uuid           pool;
	bool                  locked;
	uint64_t              term; /* in which it began */
	Mgmt__PoolCreateResp *resp; /* while its record is being completed */
};

static void     next_create(struct srv_pools *s);
static uint64_t current_term(const struct srv_pools *s);

static struct srv_pool_name
name_of(const struct srv_create *c)
{
	for (size_t i = 0; i < c->req->n_properties; i++) {
		const Mgmt__PoolProperty *p = c->req->properties[i];

		if (p->number == PROP_LABEL && p->value_case == MGMT__POOL_PROPERTY__VALUE_STRVAL)
			return srv_pool_name_of(c->req->uuid, p->strval);
	}
	return srv_pool_name_of(c->req->uuid, NULL);
}

/* ---- the end ---- */

static void
finish(struct srv_create *c, const struct rpc_status *failed, const Mgmt__PoolCreateResp *resp)
{
	struct srv_pools *s = c->s;
	char              text[1200];

	if (c->locked)
		srv_pool_unlock(s, &c->pool);
	if (c->term != 0 && c->term != current_term(s))
		srv_pools_check(s, true); /* it has skipped the locked record */
	srv_pool_check_left(s);
	if (failed != NULL) {
		log_notice("pool %s was not created: %s", name_of(c).s,
			   rpc_status_format(failed, text, sizeof(text)));
		rpc_call_fail(c->call, failed);
	} else {
		rpc_call_reply(c->call, &resp->base);
	}
	if (c->resp != NULL)
		mgmt__pool_create_resp__free_unpacked(c->resp, NULL);
	mgmt__pool_create_req__free_unpacked(c->req, NULL);
	free(c);
	s->creating = false;
	next_create(s);
}

static void
finish_error(struct srv_create *c, int err, const struct fault *f)
{
	struct rpc_status failed = RPC_STATUS_INIT;
	struct fault      copy   = FAULT_INIT;

	if (f != NULL)
		copy = *f;
	srv_error_status(err, &copy, &failed);
	finish(c, &failed, NULL);
	rpc_status_fini(&failed);
}

static void
finish_db_error(struct srv_create *c, int err, const struct fault *f)
{
	struct rpc_status failed = RPC_STATUS_INIT;

	srv_db_status(c->s->database, err, f, &failed);
	finish(c, &failed, NULL);
	rpc_status_fini(&failed);
}

static void
finish_daos(struct srv_create *c, int32_t status, const char *reason)
{
	struct rpc_status failed = RPC_STATUS_INIT;

	rpc_status_from_daos_reason(&failed, status, reason);
	finish(c, &failed, NULL);
	rpc_status_fini(&failed);
}

/* ---- a pool of that UUID is there ---- */

static void
leftover_gone(const struct rpc_status *failed, void *arg)
{
	struct srv_create *c = arg;
	char               text[1200];

	if (failed != NULL)
		log_notice("what is left of pool %s was not removed: %s", name_of(c).s,
			   rpc_status_format(failed, text, sizeof(text)));
	finish_daos(c, -DER_AGAIN, NULL);
}

static void
existing_known(const struct rpc_status *failed, ProtobufCMessage *msg, void *arg)
{
	struct srv_create         *c     = arg;
	const Mgmt__PoolQueryResp *q     = (const Mgmt__PoolQueryResp *)msg;
	Mgmt__PoolCreateResp       resp  = MGMT__POOL_CREATE_RESP__INIT;
	const struct sys_pool     *p     = srv_db_get(c->s->database) == NULL
					       ? NULL
					       : sys_db_pool(srv_db_get(c->s->database), &c->pool);
	struct rank_set            ranks = RANK_SET_INIT;
	_cleanup_(freep) uint32_t *list  = NULL;
	int                        r;

	if (failed != NULL || p == NULL) {
		if (failed != NULL)
			finish(c, failed, NULL);
		else
			finish_db_error(c, -ECANCELED, NULL);
		return;
	}
	r = rank_set_parse(&ranks, p->ranks, NULL);
	if (r == 0)
		r = rank_set_array(&ranks, &list, &resp.n_tgt_ranks);
	rank_set_fini(&ranks);
	if (r < 0) {
		finish_error(c, r, NULL);
		return;
	}
	resp.svc_ldr      = q->svc_ldr;
	resp.svc_reps     = p->replicas;
	resp.n_svc_reps   = p->n_replicas;
	resp.tgt_ranks    = list;
	resp.tier_bytes   = (uint64_t *)(uintptr_t)p->tier_bytes;
	resp.n_tier_bytes = p->n_tiers;
	finish(c, NULL, &resp);
}

static void
meet_existing(struct srv_create *c, const struct sys_pool *p)
{
	struct rpc_status failed = RPC_STATUS_INIT;
	int               r;

	if (p->state == SYS_POOL_READY) {
		Mgmt__PoolQueryReq   req = MGMT__POOL_QUERY_REQ__INIT;
		struct srv_pool_opts o   = {.method  = "PoolQuery",
					    .req     = &req.base,
					    .time_ms = SRV_POOL_TIME_MS,
					    .cb      = existing_known,
					    .arg     = c};

		req.sys = c->req->sys;
		req.id  = c->pool.s;
		r       = srv_pool_call(c->s, &o, &failed);
	} else {
		struct srv_destroy_opts o = {.pool      = c->pool,
					     .force     = true,
					     .recursive = true,
					     .locked    = true,
					     .time_ms   = SRV_POOL_TIME_MS,
					     .cb        = leftover_gone,
					     .arg       = c};

		r = srv_pool_destroy(c->s, &o, &failed);
	}
	if (r < 0)
		finish(c, &failed, NULL);
	rpc_status_fini(&failed);
}

/* ---- what the request lacks ---- */

static const Mgmt__PoolProperty *
find_property(const Mgmt__PoolCreateReq *req, uint32_t number)
{
	for (size_t i = 0; i < req->n_properties; i++) {
		if (req->properties[i]->number == number)
			return req->properties[i];
	}
	return NULL;
}

/* New pools begin with the properties the system has for all, unless the request has others. */
static int
add_system_properties(struct srv_create *c)
{
	Mgmt__PoolCreateReq  *req = c->req;
	const struct sysprop *sys;
	int                   r = 0;

	for (size_t i = 0; r == 0 && (sys = sysprop_at(i)) != NULL; i++) {
		const struct pool_prop *prop = srv_pool_prop_of(sys->key);
		Mgmt__PoolProperty     *p, **list;

		if (prop == NULL || find_property(req, prop->number) != NULL)
			continue;
		p    = calloc(1, sizeof(*p));
		list = realloc(req->properties, (req->n_properties + 1) * sizeof(*list));
		if (list != NULL)
			req->properties = list;
		r = p == NULL || list == NULL
			? -ENOMEM
			: srv_pool_prop_make(prop, srv_system_property(c->s->database, sys), p);
		if (r == 0)
			list[req->n_properties++] = p;
		else
			free(p);
	}
	return r;
}

static int
check_label(const struct srv_pools *s, const Mgmt__PoolCreateReq *req, const char **ret,
	    struct fault *f)
{
	const Mgmt__PoolProperty *p = find_property(req, PROP_LABEL);
	const char               *label =
            p != NULL && p->value_case == MGMT__POOL_PROPERTY__VALUE_STRVAL ? p->strval : "";

	if (str_empty(label))
		return fault_set(f, FAULT_SERVER_POOL_NO_LABEL,
				 "cannot create a pool without a pool label");
	if (sys_db_pool_by_label(srv_db_get(s->database), label) != NULL)
		return fault_set(f, FAULT_SERVER_POOL_DUPLICATE_LABEL,
				 "pool label \"%s\" already exists in the system", label);
	*ret = label;
	return 0;
}

/* ---- ranks ---- */

static int
compare_ranks(const void *a, const void *b)
{
	uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

	return x < y ? -1 : x > y;
}

static int
compare_texts(const void *a, const void *b)
{
	return strcmp(a, b);
}

/* Names them in the order of their texts, as other servers do. */
static int
refuse_ranks(const struct rank_set *invalid, struct fault *f)
{
	size_t n = 0, count = rank_set_count(invalid);
	char(*texts)[RANK_TEXT_MAX] = calloc(count + 1, sizeof(*texts));
	struct strbuf list          = STRBUF_INIT;
	int           r;

	if (texts == NULL)
		return -ENOMEM;
	rank_set_foreach(invalid, rank)(void) rank_format((uint32_t)rank, texts[n++]);
	qsort(texts, n, sizeof(*texts), compare_texts);
	for (size_t i = 0; i < n; i++)
		strbuf_addf(&list, "%s%s", i > 0 ? "," : "", texts[i]);
	r = fault_set(f, FAULT_SERVER_POOL_INVALID_RANKS, "pool request contains invalid %s: %s",
		      count == 1 ? "rank" : "ranks", strbuf_str(&list));
	strbuf_fini(&list);
	free(texts);
	return r;
}

/* The ranks asked for, sorted, each once, all of them up. */
static int
take_named(Mgmt__PoolCreateReq *req, const struct rank_set *up, struct fault *f)
{
	struct rank_set wanted = RANK_SET_INIT, invalid = RANK_SET_INIT;
	uint32_t       *list = NULL;
	size_t          n;
	int             r = rank_set_add_array(&wanted, req->ranks, req->n_ranks);

	rank_set_foreach(&wanted, rank)
	{
		if (r == 0 && !rank_set_has(up, (uint32_t)rank))
			r = rank_set_add(&invalid, (uint32_t)rank);
	}
	if (r == 0 && !rank_set_empty(&invalid))
		r = refuse_ranks(&invalid, f);
	if (r == 0)
		r = rank_set_array(&wanted, &list, &n);
	if (r == 0) {
		free(req->ranks);
		req->ranks   = list;
		req->n_ranks = n;
	}
	rank_set_fini(&wanted);
	rank_set_fini(&invalid);
	return r;
}

/* All that are up, or so many of them at random. */
static int
take_any(Mgmt__PoolCreateReq *req, const struct rank_set *up, struct fault *f)
{
	uint32_t *list = NULL;
	size_t    n, want;
	int       r = rank_set_array(up, &list, &n);

	if (r < 0)
		return r;
	want = req->num_ranks > 0 ? req->num_ranks : n;
	if (want > n) {
		free(list);
		return fault_set(f, FAULT_SERVER_POOL_INVALID_NUM_RANKS,
				 "pool request contains invalid number of ranks (requested: %u, "
				 "available: %zu)",
				 req->num_ranks, n);
	}
	for (size_t i = 0; want < n && i < want; i++) {
		uint64_t draw;
		size_t   other;
		uint32_t rank = list[i];

		if (getrandom(&draw, sizeof(draw), 0) != (ssize_t)sizeof(draw))
			break; /* the first ones are as good */
		other       = i + draw % (n - i);
		list[i]     = list[other];
		list[other] = rank;
	}
	if (list != NULL)
		qsort(list, want, sizeof(*list), compare_ranks);
	free(req->ranks);
	req->ranks   = list;
	req->n_ranks = want;
	return 0;
}

static int
choose_ranks(const struct srv_pools *s, Mgmt__PoolCreateReq *req, struct fault *f)
{
	struct sys_members ms = sys_db_members(srv_db_get(s->database));
	struct rank_set    up = RANK_SET_INIT;
	int                r  = srv_pool_admit(s, SRV_POOL_PLACE, req->ranks, req->n_ranks, f);

	for (size_t i = 0; r == 0 && i < ms.n; i++) {
		if ((ms.v[i]->state & SYS_MEMBERS_AVAILABLE) != 0)
			r = rank_set_add(&up, ms.v[i]->rank);
	}
	if (r == 0)
		r = s->admit(SRV_POOL_PLACE_ANYWHERE, &up, f, s->admit_arg);
	if (r == 0)
		r = req->n_ranks > 0 ? take_named(req, &up, f) : take_any(req, &up, f);
	rank_set_fini(&up);
	if (r == 0 && req->n_ranks == 0)
		return fault_plain(f, -ENOENT, FOREIGN_NO_TARGET_RANKS);
	if (r == 0 && req->num_svc_reps > MIN(req->n_ranks, (size_t)SVC_REPLICAS_MAX))
		return fault_set(
		    f, FAULT_SERVER_POOL_INVALID_SERVICE_REPS,
		    "pool service replicas number should be an odd number between 1 and "
		    "%zu",
		    MIN(req->n_ranks, (size_t)SVC_REPLICAS_MAX));
	return r;
}

/* ---- the request as the engine wants it, and the record ---- */

static int
complete_request(struct srv_create *c, const char **label, struct fault *f)
{
	const struct cfg_server *cfg = c->s->cfg;
	struct srv_size_env      env = {.has_engines = cfg->n_engines > 0};
	Mgmt__PoolCreateReq     *req = c->req;
	int                      r   = check_label(c->s, req, label, f);

	if (r == 0)
		r = choose_ranks(c->s, req, f);
	if (r < 0)
		return r;
	if (env.has_engines) {
		env.has_bdevs = cfg_engine_has_bdevs(&cfg->engines[0]);
		env.md_on_ssd = cfg_engine_md_on_ssd(&cfg->engines[0]);
		env.targets   = (uint32_t)cfg->engines[0].targets;
	}
	free(req->fault_domains);
	req->fault_domains   = NULL;
	req->n_fault_domains = 0;
	r = sys_domain_compress(sys_db_domains(srv_db_get(c->s->database)), req->ranks,
				req->n_ranks, &req->fault_domains, &req->n_fault_domains, f);
	return r < 0 ? r : srv_pool_size(&env, req, f);
}

static int
make_record(const struct srv_create *c, const char *label, struct sys_pool *ret)
{
	const struct har_instance *engine = srv_ready_engine(c->s);
	struct rank_set            ranks  = RANK_SET_INIT;
	int                        r      = 0;

	for (size_t i = 0; r == 0 && i < c->req->n_ranks; i++)
		r = rank_set_add(&ranks, c->req->ranks[i]);
	*ret = (struct sys_pool){.uuid      = c->pool,
				 .state     = SYS_POOL_CREATING,
				 .n_tiers   = SYS_POOL_TIERS,
				 .mem_ratio = c->req->mem_ratio};
	if (engine != NULL) {
		ret->creator             = har_instance_rank(engine);
		ret->creator_incarnation = har_instance_incarnation(engine);
	}
	memcpy(ret->tier_bytes, c->req->tier_bytes, sizeof(ret->tier_bytes));
	ret->label = strdup(label);
	ret->ranks = r == 0 ? rank_set_wire_text(&ranks) : NULL;
	rank_set_fini(&ranks);
	return ret->label != NULL && ret->ranks != NULL ? 0 : -ENOMEM;
}

/* ---- the engines' part ---- */

static uint64_t
current_term(const struct srv_pools *s)
{
	struct rep_info info = {0};

	if (srv_db_get(s->database) != NULL)
		sys_db_info(srv_db_get(s->database), &info);
	return info.term;
}

/* After another leader, the record may be that of a pool which the other has created. */
static bool
owns_record(const struct srv_create *c)
{
	return srv_db_is_elected(c->s->database) && current_term(c->s) == c->term;
}

static void
undone(const struct rpc_status *failed, void *arg)
{
	char text[1200];

	if (failed != NULL)
		log_error("a pool that was not created is not cleaned up yet: %s",
			  rpc_status_format(failed, text, sizeof(text)));
}

/* It is not known what the engines have of the pool: all of them are told to drop it. */
static void
undo(struct srv_create *c)
{
	struct rpc_status       failed = RPC_STATUS_INIT;
	struct srv_destroy_opts o      = {.pool      = c->pool,
					  .force     = true,
					  .recursive = true,
					  .time_ms   = SRV_POOL_TIME_MS,
					  .cb        = undone};

	if (!owns_record(c))
		return;                  /* the next leader does it */
	srv_pool_unlock(c->s, &c->pool); /* the clean-up has it from here on */
	c->locked = false;
	if (srv_pool_destroy(c->s, &o, &failed) < 0)
		undone(&failed, NULL);
	rpc_status_fini(&failed);
}

static void
completed(int err, const struct fault *f, void *arg)
{
	struct srv_create *c = arg;

	if (err == 0) {
		log_info("pool %s created", name_of(c).s);
		finish(c, NULL, c->resp);
		return;
	}
	undo(c);
	finish_db_error(c, err, f);
}

/* What is left when nothing was created: the reason, and the record until it is removed. */
struct refusal {
	struct srv_create *c;
	int32_t            status; /* 0: err and f */
	bool               begun;  /* ranks were asked */
	int                err;
	struct fault       f;
};

static void
record_removed(int err, const struct fault *f, void *arg)
{
	struct refusal *x = arg;

	if (err < 0)
		finish_db_error(x->c, err, f);
	else if (x->status != 0)
		finish_daos(x->c, x->status, x->begun ? x->f.description : NULL);
	else
		finish_error(x->c, x->err, &x->f);
	free(x);
}

static void
left_noted(int err, const struct fault *f, void *arg)
{
	struct refusal    *x = arg;
	struct srv_create *c = x->c;

	if (err == 0)
		err = srv_db_get(c->s->database) == NULL
			  ? -ECANCELED
			  : sys_db_pool_remove(srv_db_get(c->s->database), &c->pool, record_removed,
					       x);
	if (err < 0) {
		free(x);
		finish_db_error(c, err, f);
	}
}

/*
 * The engine that was asked has undone what it could; a rank that did not answer it may keep a part. One that refused because it
 * has such a pool keeps that.
 */
static int
note_left(const struct srv_create *c, struct refusal *x)
{
	const struct sys_pool *p = srv_db_get(c->s->database) == NULL
				       ? NULL
				       : sys_db_pool(srv_db_get(c->s->database), &c->pool);

	return p == NULL || !x->begun || x->status == -DER_EXIST
		   ? 0
		   : srv_pool_note_left(c->s, &c->pool, p->ranks, left_noted, x);
}

static void
remove_record(struct srv_create *c, const struct refusal *why)
{
	struct refusal *x = malloc(sizeof(*x));
	int             r;

	if (x == NULL) {
		finish_db_error(c, -ENOMEM, NULL);
		return;
	}
	*x   = *why;
	x->c = c;
	r    = note_left(c, x);
	if (r <= 0)
		left_noted(r, NULL, x);
}

/* The engine's reason, or the rule behind the bare DER_INVAL of an engine that gives none. */
static void
explain_refusal(const Mgmt__PoolCreateReq *req, const Mgmt__PoolCreateResp *resp, struct fault *f)
{
	_cleanup_(pool_ext_freep) Embedded__PoolExtension *ext    = NULL;
	const Mgmt__PoolProperty                          *rd_fac = find_property(req, PROP_RD_FAC);
	/* The tree is one word of flags, three for the root and for each domain, then the ranks. */
	size_t n_domains = (req->n_fault_domains - 1 - req->n_ranks) / 3 - 1;

	if (pool_ext_read(&resp->base, &ext) == 0 && ext != NULL)
		(void)fault_plain(f, -EREMOTEIO, "%s", ext->reason);
	else if (resp->status == -DER_NO_HDL)
		(void)fault_plain(f, -EREMOTEIO, SRV_POOL_FAULTY_DRIVE_HINT);
	else if (resp->status == -DER_INVAL && rd_fac != NULL &&
		 rd_fac->value_case == MGMT__POOL_PROPERTY__VALUE_NUMVAL)
		(void)pool_prop_check_rd_fac(rd_fac->numval, n_domains, f); /* f tells */
}

static void
engine_answered(int err, const struct fault *f, ProtobufCMessage *msg, void *arg)
{
	struct srv_create     *c    = arg;
	Mgmt__PoolCreateResp  *resp = (Mgmt__PoolCreateResp *)msg;
	struct sys_pool_change ready;

	if (!owns_record(c)) {
		finish_db_error(c, -ECANCELED, NULL);
		return;
	}
	if (err == -EAGAIN) { /* nobody was there to begin */
		bool starts = !fault_is_coded(f);

		remove_record(
		    c, &(struct refusal){.status = starts ? -DER_AGAIN : 0, .err = err, .f = *f});
		return;
	}
	if (err < 0) {
		undo(c);
		finish_error(c, err, f);
		return;
	}
	if (resp->status != 0) {
		struct refusal why = {.status = resp->status, .begun = true};

		explain_refusal(c->req, resp, &why.f);
		remove_record(c, &why);
		return;
	}
	c->resp = rpc_message_copy(msg);
	ready   = (struct sys_pool_change){.set_state  = true,
					   .state      = SYS_POOL_READY,
					   .replicas   = resp->svc_reps,
					   .n_replicas = resp->n_svc_reps};
	err     = c->resp == NULL ? -ENOMEM
		  : srv_db_get(c->s->database) == NULL
		      ? -ECANCELED
		      : sys_db_pool_update(srv_db_get(c->s->database), &c->pool, &ready, completed, c);
	if (err < 0)
		completed(err, NULL, c);
}

static void
recorded(int err, const struct fault *f, void *arg)
{
	struct srv_create *c = arg;

	if (err < 0) {
		finish_db_error(c, err, f);
		return;
	}
	srv_pool_note_creation(c->s, &c->pool, c->req->ranks, c->req->n_ranks);
	err = srv_engine_call(c->s, DRPC_MGMT_POOL_CREATE, &c->req->base,
			      &mgmt__pool_create_resp__descriptor, SRV_CREATE_TIME_MS,
			      engine_answered, c, NULL);
	if (err < 0)
		remove_record(c, &(struct refusal){.err = err, .f = FAULT_INIT});
}

/* ---- one after the other ---- */

static void
begin(struct srv_create *c)
{
	const struct sys_pool *old;
	struct sys_pool        p     = SYS_POOL_INIT;
	const char            *label = NULL;
	struct fault           f     = FAULT_INIT;
	int                    r;

	if (!srv_db_is_leading(c->s->database)) {
		finish_db_error(c, -EAGAIN, NULL);
		return;
	}
	c->term = current_term(c->s);
	r       = add_system_properties(c);
	if (r == 0 && uuid_read(c->req->uuid, &c->pool) < 0)
		r = strlen(c->req->uuid) == UUID_TEXT_LEN
			? fault_plain(&f, -EINVAL,
				      "failed to parse pool UUID \"%s\": invalid UUID format",
				      c->req->uuid)
			: fault_plain(
			      &f, -EINVAL,
			      "failed to parse pool UUID \"%.64s\": invalid UUID length: %zu",
			      c->req->uuid, strlen(c->req->uuid));
	if (r == 0)
		r = srv_pool_lock(c->s, &c->pool, &f);
	c->locked = r == 0;
	old       = r == 0 ? sys_db_pool(srv_db_get(c->s->database), &c->pool) : NULL;
	if (old != NULL && sys_pool_is_held(old)) {
		r = srv_pool_refuse_held(old, &f);
	} else if (old != NULL) {
		meet_existing(c, old);
		return;
	}
	if (r == 0 && srv_pool_is_left(c->s, &c->pool)) {
		finish_daos(c, -DER_AGAIN, NULL); /* what an earlier try left is being removed */
		return;
	}
	if (r == 0)
		r = srv_set_text(&c->req->uuid, c->pool.s);
	if (r == 0)
		r = complete_request(c, &label, &f);
	if (r == 0)
		r = make_record(c, label, &p);
	if (r == 0)
		r = sys_db_pool_add(srv_db_get(c->s->database), &p, recorded, c);
	sys_pool_fini(&p);
	if (r == -EAGAIN || r == -ESHUTDOWN)
		finish_db_error(c, r, NULL);
	else if (r < 0)
		finish_error(c, r, &f);
}

static void
begin_posted(void *arg)
{
	begin(arg);
}

/* Starts the next one that somebody still waits for. */
static void
next_create(struct srv_pools *s)
{
	while (!s->creating && s->creates.n > 0) {
		struct srv_create *c = s->creates.v[0];
		struct fault       f = FAULT_INIT;

		vec_remove(&s->creates, 0);
		s->creating = true;
		if (rpc_call_is_cancelled(c->call))
			finish_error(c, fault_plain(&f, -ECANCELED, "the caller has given up"), &f);
		else if (loop_post(s->loop, begin_posted, c) < 0)
			finish_error(c, -ENOMEM, NULL);
	}
}

void
srv_pool_create_request(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	struct srv_pools          *s = arg;
	struct srv_create         *c;
	struct fault               f      = FAULT_INIT;
	int                        r      = -ENOMEM;
	const Mgmt__PoolCreateReq *req    = (const Mgmt__PoolCreateReq *)msg;
	struct rpc_status          failed = RPC_STATUS_INIT;

	if (srv_pool_check_acl(req->acl, req->n_acl, &failed) < 0) {
		rpc_call_fail(call, &failed);
		rpc_status_fini(&failed);
		return;
	}
	c = calloc(1, sizeof(*c));
	if (c != NULL) {
		*c = (struct srv_create){
		    .s = s, .call = call, .req = rpc_message_copy(msg)};
		if (s->creates.n >= WAITING_MAX)
			r = fault_plain(&f, -EBUSY, "%d pool creations are waiting already",
					WAITING_MAX);
		else if (c->req != NULL)
			r = vec_push(&s->creates, c);
	}
	if (r < 0) {
		if (c != NULL && c->req != NULL)
			mgmt__pool_create_req__free_unpacked(c->req, NULL);
		free(c);
		srv_call_fail(call, r, &f);
		return;
	}
	next_create(s);
}
