/*
 * Container handles under which I/O comes to this rank. Each is asked of the pool's service once; the service takes it back
 * when it is closed or evicted.
 */
#include "common/str.h"
#include "engine/pools.h"

#define HANDLES_MAX 65536

struct check {
	struct engine *e;
	struct uuid    pool;
	struct uuid    handle;
	uint64_t       revocations; /* when it began */
	eng_grant_cb   cb;
	void          *arg;
};

static struct eng_known_handle *
find(const struct engine *e, const char *pool, const char *handle)
{
	vec_foreach (&e->pools->handles, h)
		if (str_eq(h->handle.s, handle) && str_eq(h->pool.s, pool))
			return h;
	return NULL;
}

static void
remember(struct engine *e, const struct check *c, const struct eng_grant *g)
{
	struct eng_known_handle h = {
	    .pool = c->pool, .handle = c->handle, .cont = g->cont, .may_write = g->may_write,
	    .values_lost = g->values_lost};

	/* Not when one was taken back meanwhile: it may have been this one. */
	if (c->revocations != e->pools->revocations || find(e, h.pool.s, h.handle.s) != NULL)
		return;
	if (e->pools->handles.n == HANDLES_MAX)
		vec_remove(&e->pools->handles, 0);
	(void)vec_push(&e->pools->handles, h); /* without memory it is asked again */
}

static void
checked(int32_t status, const void *body, size_t len, void *arg)
{
	struct check          c    = *(struct check *)arg;
	Eng__HandleCheckResp *resp = NULL;
	struct eng_grant      g;

	free(arg);
	if (status == 0) {
		resp   = eng__handle_check_resp__unpack(NULL, len, body);
		status = resp != NULL ? resp->status : -DER_PROTO;
	}
	if (status == 0 && uuid_from_text(resp->cont, &g.cont) < 0)
		status = -DER_PROTO;
	if (status == 0) {
		g.may_write = resp->may_write;
		g.values_lost = rank_is_among(c.e->group.rank, resp->lost_ranks, resp->n_lost_ranks);
		remember(c.e, &c, &g);
	}
	if (resp != NULL)
		eng__handle_check_resp__free_unpacked(resp, NULL);
	c.cb(status, status == 0 ? &g : NULL, c.arg);
}

static int
ask(struct engine *e, const char *pool, const char *handle, const uint32_t *svc_ranks, size_t n,
    struct check *c)
{
	Eng__HandleCheckReq     req = ENG__HANDLE_CHECK_REQ__INIT;
	uint8_t                 buf[2 * UUID_TEXT_LEN];
	struct eng_pool_request q = {.pool        = pool,
				     .svc_ranks   = svc_ranks,
				     .n_svc_ranks = n,
				     .method      = ENG__POOL_METHOD__HANDLE_CHECK,
				     .body        = buf};

	if (uuid_from_text(pool, &c->pool) < 0 || uuid_from_text(handle, &c->handle) < 0)
		return -EINVAL;
	req.cont_handle = c->handle.s;
	q.len           = eng__handle_check_req__pack(&req, buf);
	return eng_ask_pool(e, &q, checked, c);
}

void
eng_handle_check(struct engine *e, const char *pool, const char *handle, const uint32_t *svc_ranks,
		 size_t n_svc_ranks, eng_grant_cb cb, void *arg)
{
	const struct eng_known_handle *h = find(e, pool, handle);
	struct eng_grant               g;
	struct check                  *c;
	int                            r = -ENOMEM;

	if (h != NULL) {
		g = (struct eng_grant){
		    .cont = h->cont, .may_write = h->may_write, .values_lost = h->values_lost};
		cb(0, &g, arg);
		return;
	}
	c = malloc(sizeof(*c));
	if (c != NULL) {
		*c = (struct check){
		    .e = e, .revocations = e->pools->revocations, .cb = cb, .arg = arg};
		r = ask(e, pool, handle, svc_ranks, n_svc_ranks, c);
	}
	if (r == 0)
		return;
	free(c);
	cb(der_from_errno(r), NULL, arg);
}

void
eng_handles_forget(struct engine *e, const char *pool)
{
	size_t kept = 0;

	e->pools->revocations++;
	vec_foreach (&e->pools->handles, h) {
		if (!str_eq(h->pool.s, pool))
			e->pools->handles.v[kept++] = *h;
	}
	e->pools->handles.n = kept;
}
