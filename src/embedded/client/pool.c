/*
 * A pool: where its service is, who leads it, and the connection that the service keeps for us.
 */
#include <string.h>

#include "client/client_private.h"
#include "common/str.h"
#include "embedded/pool_ext.h"

#define PROBE_MS 1000
#define PAUSE_MS 50
#define HEDGE_MS 100
#define TRY_MS   30000

static uint64_t
now_ms(const struct daos_kv_system *s)
{
	return loop_now_ms(s->loop);
}

/* ---- where the service is ---- */

static int
take_place(struct daos_kv_pool *p, const struct dae_answer *a, const char *id,
	   struct daos_kv_error *e)
{
	Eng__PoolFindResp *m = eng__pool_find_resp__unpack(NULL, a->len, a->data);
	int                r = 0;

	if (m == NULL)
		return dae_error(e, -EPROTO, "pool %s: an answer is not understood", id);
	if (m->status != 0)
		r = dae_refused(e, m->status, "pool %s", id);
	else if (uuid_from_text(m->uuid, &p->uuid) < 0 || m->n_svc_ranks == 0)
		r = dae_error(e, -EHOSTUNREACH, "pool %s: its service is nowhere", id);
	else
		p->svc_ranks.n = 0;
	for (size_t i = 0; i < m->n_svc_ranks && r == 0; i++)
		r = vec_push(&p->svc_ranks, m->svc_ranks[i]);
	eng__pool_find_resp__free_unpacked(m, NULL);
	return r == -ENOMEM ? dae_error(e, r, "out of memory") : r;
}

/* Whether the answer of one rank leaves room for a better one from another. */
static bool
is_inconclusive(int r)
{
	return r == -EHOSTUNREACH || r == -EAGAIN || r == -ETIMEDOUT;
}

/* Consumes the answers that have come, and counts the others. */
static int
take_places(struct daos_kv_pool *p, struct dae_answer **answers, size_t n, size_t *ret_waiting,
	    const char *id, struct daos_kv_error *e)
{
	int r = -EHOSTUNREACH;

	*ret_waiting = 0;
	for (size_t i = 0; i < n && is_inconclusive(r); i++) {
		const struct dae_answer *a = answers[i];

		*ret_waiting += a != NULL && !a->done;
		if (a == NULL || !a->done)
			continue;
		if (a->err == 0 && a->status == 0)
			r = take_place(p, a, id, e);
		answers[i] = dae_answer_free(answers[i]);
	}
	return r;
}

static void
hedge_due(struct loop_timer *t, void *arg)
{
	*(bool *)arg = true;
}

/* Asks one rank after the other, without waiting long for one: its server may hang. */
static int
ask_for_place(struct daos_kv_pool *p, const char *id, struct daos_kv_error *e)
{
	struct daos_kv_system               *s = p->system;
	size_t                               n = s->attach.ms_ranks.n, asked = 0, waiting = 0;
	_cleanup_(freep) struct dae_answer **answers = calloc(n + 1, sizeof(*answers));
	Eng__PoolFindReq                     req     = ENG__POOL_FIND_REQ__INIT;
	struct loop_timer                   *hedge;
	bool                                 due = false;
	int                                  r   = -EHOSTUNREACH;

	if (answers == NULL || loop_timer_new(s->loop, hedge_due, &due, &hedge) < 0)
		return dae_error(e, -ENOMEM, "out of memory");
	req.id = (char *)id; /* only read */
	while (is_inconclusive(r) && (asked < n || waiting > 0)) {
		if (asked < n && (waiting == 0 || due)) {
			(void)dae_start(s, s->attach.ms_ranks.v[asked],
					ENG__CLIENT_OPCODE__OPCODE_FIND, &req.base,
					10ULL * PROBE_MS, &answers[asked]); /* or NULL */
			asked++;
			due = false;
			loop_timer_start(hedge, HEDGE_MS, HEDGE_MS);
		} else {
			loop_run_once(s->loop, true);
		}
		r = take_places(p, answers, asked, &waiting, id, e);
	}
	for (size_t i = 0; i < asked; i++)
		dae_answer_free(answers[i]);
	loop_timer_free(hedge);
	return is_inconclusive(r) ? -EHOSTUNREACH : r;
}

/* Asks the ranks on hosts of the management service, until one knows. */
static int
find_service(struct daos_kv_pool *p, const char *id, struct daos_kv_error *e)
{
	struct daos_kv_system *s   = p->system;
	uint64_t               end = now_ms(s) + s->timeout_ms;
	int                    r   = -EHOSTUNREACH;

	(void)dae_error(e, r, "pool %s: no rank that knows it answers", id);
	do {
		r = ask_for_place(p, id, e);
		if (r != -EHOSTUNREACH)
			return r;
		dae_pause(s, PAUSE_MS);
	} while (now_ms(s) < end);
	return r;
}

/* Repeated questions for the service's ranks: they change, and a restored record may be stale. */
struct lookup {
	struct dae_answer *answer;
	size_t             turn;
	uint64_t           due_ms;
};

static void
lookup_fini(struct lookup *l)
{
	l->answer = dae_answer_free(l->answer);
}

/* Never waits: the search for a leader does not depend on the management service. */
static void
lookup_continue(struct daos_kv_pool *p, struct lookup *l)
{
	struct daos_kv_system *s   = p->system;
	Eng__PoolFindReq       req = ENG__POOL_FIND_REQ__INIT;
	size_t                 waiting;

	/* After an error the known ranks stay. */
	(void)take_places(p, &l->answer, 1, &waiting, p->uuid.s, NULL);
	if (waiting > 0 || now_ms(s) < l->due_ms || s->attach.ms_ranks.n == 0)
		return;
	req.id    = p->uuid.s;
	l->due_ms = now_ms(s) + PROBE_MS;
	(void)dae_start(s, s->attach.ms_ranks.v[l->turn++ % s->attach.ms_ranks.n],
			ENG__CLIENT_OPCODE__OPCODE_FIND, &req.base, 2ULL * PROBE_MS,
			&l->answer); /* or NULL */
}

/* ---- who leads it ---- */

/* Asks all replicas at once; a call without a method is answered by the leader alone. */
static bool
find_leader(struct daos_kv_pool *p)
{
	struct daos_kv_system *s       = p->system;
	Eng__PoolCall          call    = ENG__POOL_CALL__INIT;
	struct dae_answer    **answers = calloc(MAX(p->svc_ranks.n, 1UL), sizeof(*answers));
	size_t                 waiting = answers != NULL ? p->svc_ranks.n : 0;

	call.pool       = p->uuid.s;
	p->leader_known = false;
	for (size_t i = 0; i < waiting; i++)
		(void)dae_start(s, p->svc_ranks.v[i], ENG__CLIENT_OPCODE__OPCODE_POOL, &call.base,
				PROBE_MS, &answers[i]); /* NULL: cannot be asked */
	while (waiting > 0 && !p->leader_known) {
		waiting = 0;
		for (size_t i = 0; i < p->svc_ranks.n && !p->leader_known; i++) {
			const struct dae_answer *a = answers[i];

			waiting += a != NULL && !a->done;
			if (a == NULL || !a->done || a->err != 0 || a->status != 0)
				continue;
			p->leader       = p->svc_ranks.v[i];
			p->leader_known = true;
		}
		if (waiting > 0 && !p->leader_known)
			loop_run_once(s->loop, true);
	}
	for (size_t i = 0; answers != NULL && i < p->svc_ranks.n; i++)
		dae_answer_free(answers[i]);
	free(answers);
	return p->leader_known;
}

static bool
is_elsewhere(const struct dae_answer *a)
{
	return a->err != 0 || a->status == -DER_NOTLEADER || a->status == -DER_NOTREPLICA ||
	       a->status == -DER_AGAIN;
}

int
dae_ask_pool(struct daos_kv_pool *p, Eng__PoolMethod method, const ProtobufCMessage *msg,
	     const ProtobufCMessageDescriptor *d, ProtobufCMessage **ret, struct daos_kv_error *e)
{
	struct daos_kv_system *s            = p->system;
	uint64_t               end          = now_ms(s) + s->timeout_ms;
	Eng__PoolCall          call         = ENG__POOL_CALL__INIT;
	_cleanup_(freep) void *body         = malloc(protobuf_c_message_get_packed_size(msg) + 1);
	uint64_t               search_start = now_ms(s);
	struct dae_answer     *a;

	_cleanup_(lookup_fini) struct lookup lookup = {.due_ms = search_start + PROBE_MS};

	if (body == NULL)
		return dae_error(e, -ENOMEM, "out of memory");
	call.method    = method;
	call.pool      = p->uuid.s;
	call.body.len  = protobuf_c_message_pack(msg, body);
	call.body.data = body;
	while (now_ms(s) < end) {
		if (!p->leader_known && !find_leader(p)) {
			if (now_ms(s) - search_start >= s->search_ms)
				return dae_refused(
				    e, -DER_NO_SERVICE,
				    "pool %s: its service has no leader; most of its "
				    "replicas must run",
				    p->uuid.s);
			lookup_continue(p, &lookup);
			vec_foreach (&p->svc_ranks, rank)
				dae_look_up_rank(s, *rank);
			dae_pause(s, PAUSE_MS);
			continue;
		}
		if (dae_start(s, p->leader, ENG__CLIENT_OPCODE__OPCODE_POOL, &call.base,
			      MIN(end - now_ms(s), (uint64_t)TRY_MS), &a) < 0)
			return dae_error(e, -EIO, "rank %u cannot be asked", p->leader);
		dae_wait(s, a);
		if (is_elsewhere(a)) {
			p->leader_known = false;
			search_start    = now_ms(s);
			dae_answer_free(a);
			dae_pause(s, PAUSE_MS);
			continue;
		}
		*ret = a->status == 0 ? protobuf_c_message_unpack(d, NULL, a->len, a->data) : NULL;
		if (*ret == NULL)
			(void)dae_refused(e, a->status != 0 ? a->status : -DER_PROTO, "pool %s",
					  p->uuid.s);
		dae_answer_free(a);
		return *ret != NULL ? 0 : -EIO;
	}
	return dae_error(e, -ETIMEDOUT, "pool %s: its service does not answer within %llu s",
			 p->uuid.s, (unsigned long long)s->timeout_ms / 1000);
}

/* ---- connections ---- */

static int
join(struct daos_kv_pool *p, const char *id, bool writes, struct daos_kv_error *e)
{
	Eng__PoolConnectReq    req = ENG__POOL_CONNECT_REQ__INIT;
	ProtobufCMessage      *m;
	_cleanup_(freep) void *credential = NULL;
	int32_t                status;
	int                    r;

	_cleanup_(pool_ext_freep) Embedded__PoolExtension *ext = NULL;

	r = dae_source_credential(p->system->source, p->system->timeout_ms, &credential,
				  &req.credential.len, e);
	if (r < 0)
		return r;
	uuid_new(&p->handle);
	req.credential.data = credential;
	req.handle          = p->handle.s;
	req.flags = writes ? ENG__ACCESS_FLAGS__ACCESS_READ_WRITE : ENG__ACCESS_FLAGS__ACCESS_READ;
	r         = dae_ask_pool(p, ENG__POOL_METHOD__POOL_CONNECT, &req.base,
				 &eng__pool_connect_resp__descriptor, &m, e);
	if (r < 0)
		return r;
	status = ((const Eng__PoolConnectResp *)m)->status;
	(void)pool_ext_read(m, &ext); /* it only explains the status */
	protobuf_c_message_free_unpacked(m, NULL);
	if (status != 0 && ext != NULL && !str_empty(ext->reason))
		return dae_refused(e, status, "pool %s: %s", id, ext->reason);
	return status != 0 ? dae_refused(e, status, "pool %s", id) : 0;
}

static void
pool_free(struct daos_kv_pool *p)
{
	vec_fini(&p->svc_ranks);
	free(p);
}

int
daos_kv_pool_connect(struct daos_kv_system *s, const char *pool, bool writes,
		     struct daos_kv_pool **ret, struct daos_kv_error *e)
{
	struct daos_kv_pool *p = calloc(1, sizeof(*p));
	int                  r;

	if (p == NULL)
		return dae_error(e, -ENOMEM, "out of memory");
	p->system = s;
	r         = find_service(p, pool, e);
	if (r == 0)
		r = join(p, pool, writes, e);
	if (r < 0) {
		pool_free(p);
		return r;
	}
	dae_source_notify(s->source, &p->uuid, &p->handle, true);
	*ret = p;
	return 0;
}

void
daos_kv_pool_disconnect(struct daos_kv_pool *p)
{
	Eng__PoolDisconnectReq req = ENG__POOL_DISCONNECT_REQ__INIT;
	ProtobufCMessage      *m   = NULL;

	if (p == NULL)
		return;
	req.handle = p->handle.s;
	/* What is not closed is evicted by the agent or an administrator. */
	if (dae_ask_pool(p, ENG__POOL_METHOD__POOL_DISCONNECT, &req.base,
			 &eng__status_resp__descriptor, &m, NULL) == 0) {
		protobuf_c_message_free_unpacked(m, NULL);
		dae_source_notify(p->system->source, &p->uuid, &p->handle, false);
	}
	pool_free(p);
}
