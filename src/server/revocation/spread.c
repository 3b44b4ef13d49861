/*
 * A round brings the lists of this host and its peers into agreement. Each peer first gets the
 * digest and the latest changes, and answers with its whole list if the digests differ. If they
 * still differ after the merge, it gets the whole list too.
 */
#include <stdio.h>

#include "common/crc.h"
#include "server/revocation/revocation_private.h"

#define CALL_MS       3000ULL
#define BYTES_PER_MS  128 /* longer lists get more time */
#define CONNECT_MS    2000
#define KEEP_MS       1 /* uses a connection that is open anyway */
#define BATCH_HOSTS   2048U
#define BATCH_BYTES   (32 * MIB)
#define REPEAT_MS     1000ULL
#define REPEAT_MAX_MS 5000ULL
#define EMPTY_REPEATS 6

static void send_batch(struct srv_revocation *s);

/* ---- the peers ---- */

static bool
asks_all(const struct srv_revocation *s)
{
	return srv_db_is_replica(s->deps.database);
}

static void
add_peer(struct srv_revocation *s, const char *address, bool is_replica)
{
	const struct srv_net *net  = &s->deps.host->net;
	struct srv_peer       peer = {.is_replica = is_replica};

	if (str_eq(address, net->control_addr) || str_eq(address, net->replica_addr))
		return;
	(void)snprintf(peer.address, sizeof(peer.address), "%s", address);
	(void)vec_push(&s->spread.peers, peer); /* else it asks after its next start */
}

static int
compare_peers(const void *left, const void *right)
{
	const struct srv_peer *a = left;
	const struct srv_peer *b = right;

	return strcmp(a->address, b->address) ?: b->is_replica - a->is_replica;
}

static void
add_members(struct srv_revocation *s)
{
	struct sys_members members = sys_db_members(srv_db_get(s->deps.database));
	struct srv_peer   *v;
	size_t             n = 0;

	for (size_t i = 0; i < members.n; i++)
		add_peer(s, members.v[i]->addr, false);
	v = s->spread.peers.v;
	if (s->spread.peers.n > 0)
		qsort(v, s->spread.peers.n, sizeof(*v), compare_peers);
	for (size_t i = 0; i < s->spread.peers.n; i++)
		if (n == 0 || !str_eq(v[i].address, v[n - 1].address))
			v[n++] = v[i];
	s->spread.peers.n = n;
}

/* Hosts begin with different replicas. */
static void
plan_round(struct srv_revocation *s)
{
	const struct srv_net *net   = &s->deps.host->net;
	struct srv_spread    *p     = &s->spread;
	size_t                first = crc32c(0, net->control_addr, strlen(net->control_addr));

	p->batch   = ctl_fanout_cancel(p->batch);
	p->wanted  = false;
	p->peers.n = 0;
	for (size_t i = 0; i < net->replicas.n; i++)
		add_peer(s, net->replicas.v[(first + i) % net->replicas.n], true);
	if (srv_revocation_leads(s))
		add_members(s);
	strbuf_fini(&p->recent);
	sec_revocations_sort(&p->news);
	/* What a host has read from its files is news to nobody else. */
	if (p->news.entries.n < s->list.entries.n)
		sec_revocations_format(&p->news, &p->recent);
	sec_revocations_fini(&p->news);
}

static size_t
count_peers(const struct srv_spread *p, enum srv_peer_state state)
{
	size_t n = 0;

	vec_foreach (&p->peers, peer)
		n += peer->state == state;
	return n;
}

/* ---- a batch ---- */

static void
take_answer(struct srv_revocation *s, struct srv_peer *peer, const Admin__SyncRevokedResp *resp)
{
	if (resp->certificate != NULL) {
		(void)snprintf(peer->serial, sizeof(peer->serial), "%s", resp->certificate->serial);
		(void)snprintf(peer->key_id, sizeof(peer->key_id), "%s", resp->certificate->key_id);
	}
	srv_revocation_merge_text(s, resp->entries.data, resp->entries.len, peer->address);
	if (resp->digest == s->digest)
		peer->state = SRV_PEER_CURRENT;
	else
		peer->state = s->spread.whole.len > 0 ? SRV_PEER_FAILED : SRV_PEER_NEEDS_LIST;
}

static void
on_result(size_t index, const char *host, const struct rpc_status *status,
	  const ProtobufCMessage *resp, void *arg)
{
	struct srv_revocation *s    = arg;
	struct srv_peer       *peer = &s->spread.peers.v[s->spread.asked.v[index]];

	if (status->code == RPC_OK)
		take_answer(s, peer, (const Admin__SyncRevokedResp *)resp);
	else if (status->code == RPC_UNIMPLEMENTED) /* it asks after its upgrade */
		peer->state = SRV_PEER_UNSUPPORTED;
}

static void
on_batch_done(void *arg)
{
	struct srv_revocation *s = arg;

	s->spread.batch = NULL;
	strbuf_fini(&s->spread.whole);
	if (!s->spread.wanted)
		send_batch(s);
}

/* The chosen peers count as failed until they answer. */
static int
start_batch(struct srv_revocation *s, enum srv_peer_state state, const struct strbuf *entries)
{
	struct srv_spread *p = &s->spread;
	size_t             max =
            asks_all(s) ? MIN((size_t)BATCH_HOSTS, (size_t)BATCH_BYTES / (entries->len + 1)) : 1;
	const char            *hosts[BATCH_HOSTS];
	struct ctl_fanout_opts opts = {.service     = &admin__revocation_svc__descriptor,
				       .method      = "SyncRevoked",
				       .req         = &p->req.base,
				       .hosts       = hosts,
				       .deadline_ms = CALL_MS + entries->len / BYTES_PER_MS,
				       .connect_ms  = CONNECT_MS,
				       .keep_ms     = KEEP_MS,
				       .on_result   = on_result,
				       .on_done     = on_batch_done,
				       .arg         = s};

	p->req         = (Admin__SyncRevokedReq)ADMIN__SYNC_REVOKED_REQ__INIT;
	p->req.sys     = s->deps.host->cfg->name;
	p->req.digest  = s->digest;
	p->req.entries = (ProtobufCBinaryData){entries->len, (uint8_t *)entries->s};
	p->asked.n     = 0;
	for (size_t i = 0; i < p->peers.n && p->asked.n < max; i++) {
		if (p->peers.v[i].state != state)
			continue;
		p->peers.v[i].state = SRV_PEER_FAILED;
		if (vec_push(&p->asked, i) == 0)
			hosts[opts.n_hosts++] = p->peers.v[i].address;
	}
	if (opts.n_hosts == 0 || strbuf_error(entries) < 0)
		return -ENOMEM;
	return ctl_fanout_start(s->deps.client, &opts, &p->batch, NULL);
}

/* ---- the round ---- */

static bool
has_enough(const struct srv_revocation *s)
{
	return !asks_all(s) && count_peers(&s->spread, SRV_PEER_CURRENT) > 0;
}

static void
end_round(struct srv_revocation *s)
{
	struct srv_spread *p = &s->spread;
	bool gives_up        = asks_all(s) && s->list.entries.n == 0 && p->repeats >= EMPTY_REPEATS;

	p->settled = true;
	p->repeats++;
	strbuf_fini(&p->recent);
	srv_revocation_wake(s);
	if (count_peers(p, SRV_PEER_FAILED) > 0 && !has_enough(s) && !gives_up)
		loop_timer_start(p->timer, MIN(REPEAT_MS * p->repeats, REPEAT_MAX_MS), 0);
	else if (!asks_all(s) && !har_harness_has_rank(s->deps.harness))
		srv_spread_request(s, REPEAT_MAX_MS); /* the leader does not know this host */
}

static void
send_batch(struct srv_revocation *s)
{
	struct srv_spread *p = &s->spread;

	while (!has_enough(s)) {
		bool pending = count_peers(p, SRV_PEER_PENDING) > 0;
		bool behind  = count_peers(p, SRV_PEER_NEEDS_LIST) > 0;

		if (!pending && !behind)
			break;
		strbuf_fini(&p->whole);
		if (behind)
			sec_revocations_format(&s->list, &p->whole);
		if (behind ? start_batch(s, SRV_PEER_NEEDS_LIST, &p->whole) == 0
			   : start_batch(s, SRV_PEER_PENDING, &p->recent) == 0)
			return;
	}
	end_round(s);
}

static void
on_timer(struct loop_timer *timer, void *arg)
{
	struct srv_revocation *s = arg;

	if (s->deps.host->stopping)
		return;
	if (s->spread.wanted)
		s->spread.repeats = 0;
	/* A host that is no replica may have learned other replicas since its last attempt. */
	if (s->spread.wanted || !asks_all(s))
		plan_round(s);
	vec_foreach (&s->spread.peers, peer)
		if (peer->state == SRV_PEER_FAILED)
			peer->state = SRV_PEER_PENDING;
	send_batch(s);
}

void
srv_spread_request(struct srv_revocation *s, uint64_t delay_ms)
{
	struct srv_spread *p = &s->spread;

	if (!p->wanted || delay_ms == 0)
		loop_timer_start(p->timer, delay_ms, 0);
	p->wanted  = true;
	p->settled = false;
}

int
srv_spread_init(struct srv_revocation *s)
{
	return loop_timer_new(s->loop, on_timer, s, &s->spread.timer);
}

void
srv_spread_fini(struct srv_revocation *s)
{
	struct srv_spread *p = &s->spread;

	p->batch = ctl_fanout_cancel(p->batch);
	p->timer = loop_timer_free(p->timer);
	vec_fini(&p->peers);
	vec_fini(&p->asked);
	sec_revocations_fini(&p->news);
	strbuf_fini(&p->recent);
	strbuf_fini(&p->whole);
}
