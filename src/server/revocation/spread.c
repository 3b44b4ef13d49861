/*
 * A rollout brings the lists of this host and its peers into agreement. The leader runs one to all
 * hosts that it knows. Every other host polls the replicas, because the leader may not know it.
 */
#include <stdio.h>
#include <string.h>

#include "common/crc.h"
#include "common/log.h"
#include "server/request/gate.h"
#include "server/revocation/revocation_private.h"

#define CALL_MS       3000ULL
#define BYTES_PER_MS  128 /* longer lists get more time */
#define CONNECT_MS    2000
#define KEEP_MS       1 /* uses a connection that is open anyway */
#define BATCH_BYTES   (32 * MIB)
#define REPEAT_MAX_MS 5000
#define EMPTY_PASSES  6
#define FIRST_POLL_MS 5000

#define POLL_MIN_MS      5000ULL
#define POLL_MAX_MS      600000ULL
#define POLL_MS_PER_RANK 20ULL /* so the members of a large system poll 50 times a second at most */
#define POLL_UNPACED_MS  60000ULL /* for a replica that names no pause */

enum step {
	STEP_DELTA, /* the digest and the latest changes; the peer sends its list if it differs */
	STEP_WHOLE, /* the digests still differ */
	STEP_FETCH, /* a replica of another system takes nothing, but says what it has revoked */
};

/* ---- the peers ---- */

static void
add_peer(struct srv_revocation *s, const char *address)
{
	const struct srv_net *net = &s->deps.host->net;

	if (!str_eq(address, net->control_addr) && !str_eq(address, net->replica_addr))
		ctl_rollout_add(s->spread.rollout, address);
}

static void
begin_rollout(struct srv_revocation *s)
{
	struct srv_spread *p = &s->spread;

	p->certificates.n = 0;
	p->poll_ms        = 0;
	strbuf_fini(&p->recent);
	sec_revocations_sort(&p->added);
	/* What a host has read from its files is added to nobody else. */
	if (p->added.entries.n < s->list.entries.n)
		sec_revocations_format(&p->added, &p->recent);
	sec_revocations_fini(&p->added);
}

static void
list_peers(bool is_first_pass, void *arg)
{
	struct srv_revocation *s       = arg;
	struct sys_members     members = {0};

	if (is_first_pass)
		begin_rollout(s);
	vec_foreach (&s->deps.host->net.replicas, replica)
		add_peer(s, *replica);
	if (srv_db_if_leading(s->deps.database) != NULL)
		members = sys_db_members(srv_db_get(s->deps.database));
	for (size_t i = 0; i < members.n; i++)
		add_peer(s, members.v[i]->addr);
}

/* ---- a batch ---- */

/* A replica asks all its peers. Any other host asks one replica after the other, until one answers. */
static size_t
batch_size(const struct srv_revocation *s, size_t request_bytes)
{
	if (s->deps.host->stopping)
		return 0;
	if (srv_db_is_replica(s->deps.database))
		return (size_t)BATCH_BYTES / (request_bytes + 1);
	return ctl_rollout_count(s->spread.rollout, CTL_ROLLOUT_DONE) == 0;
}

static size_t
prepare_batch(unsigned step, struct ctl_fanout_opts *batch, void *arg)
{
	struct srv_revocation *s       = arg;
	struct srv_spread     *p       = &s->spread;
	const struct strbuf   *entries = step == STEP_DELTA ? &p->recent : &p->whole;

	strbuf_fini(&p->whole);
	if (step == STEP_WHOLE)
		sec_revocations_format(&s->list, &p->whole);
	admin__sync_revoked_req__init(&p->sync);
	admin__list_revoked_req__init(&p->fetch);
	p->sync.sys = p->fetch.sys = s->deps.host->cfg->name;
	p->sync.digest             = s->digest;
	if (strbuf_error(entries) == 0) /* else the digests stay different, and the peer fails */
		p->sync.entries = (ProtobufCBinaryData){entries->len, (uint8_t *)entries->s};
	*batch =
	    (struct ctl_fanout_opts){.service = &admin__revocation_svc__descriptor,
				     .method  = step == STEP_FETCH ? "ListRevoked" : "SyncRevoked",
				     .req     = step == STEP_FETCH ? &p->fetch.base : &p->sync.base,
				     .deadline_ms = CALL_MS + entries->len / BYTES_PER_MS,
				     .connect_ms  = CONNECT_MS,
				     .keep_ms     = KEEP_MS};
	return batch_size(s, entries->len);
}

static void
ask_next(struct ctl_rollout_host *peer, enum step step)
{
	peer->state = CTL_ROLLOUT_PENDING;
	peer->step  = step;
}

static void
note_certificate(struct srv_spread *p, const char *address, const Admin__CertificateId *id)
{
	struct srv_peer_certificate c;

	(void)snprintf(c.address, sizeof(c.address), "%s", address);
	(void)snprintf(c.serial, sizeof(c.serial), "%s", id->serial);
	(void)snprintf(c.key_id, sizeof(c.key_id), "%s", id->key_id);
	(void)vec_push(&p->certificates, c); /* else it is like a host that is down */
}

static void
take_answer(struct srv_revocation *s, struct ctl_rollout_host *peer,
	    const Admin__SyncRevokedResp *resp)
{
	if (resp->certificate != NULL && !s->spread.pass_done)
		note_certificate(&s->spread, peer->address, resp->certificate);
	srv_revocation_merge_text(s, resp->entries.data, resp->entries.len, peer->address);
	s->spread.poll_ms = resp->poll_ms ?: POLL_UNPACED_MS;
	if (resp->digest == s->digest)
		peer->state = CTL_ROLLOUT_DONE;
	else if (peer->step == STEP_DELTA)
		ask_next(peer, STEP_WHOLE);
}

/* Another system with the same certificates may lock a key out of this host, but let none in. */
static void
take_foreign_list(struct srv_revocation *s, const char *address, const Admin__ListRevokedResp *resp)
{
	_cleanup_(sec_revocations_fini) struct sec_revocations from = {0};
	int r = sec_revocations_parse((const char *)resp->entries.data, resp->entries.len, &from);
	size_t n = 0;

	vec_foreach (&from.entries, e)
		if (!e->undone)
			from.entries.v[n++] = *e;
	from.entries.n = n;
	srv_revocation_merge_read(s, &from, r, address);
}

/* ---- calls that arrive before the first poll has ended ---- */

bool
srv_revocation_hold_for_first_poll(struct srv_revocation *s, struct rpc_call *call)
{
	struct srv_spread *p = &s->spread;

	return p->first_poll != NULL && vec_push(&p->held, call) == 0;
}

static void
end_first_poll(struct loop_timer *timer, void *arg)
{
	struct srv_spread *p = arg;

	p->first_poll = loop_timer_free(p->first_poll);
	vec_foreach (&p->held, call)
		rpc_call_resume(*call);
	vec_fini(&p->held);
}

/* ---- a host whose certificate the replicas refuse ---- */

bool
srv_revocation_is_cut_off(const struct srv_revocation *s)
{
	struct sec_identity own;

	return s->spread.refused[0] != '\0' && srv_db_if_leading(s->deps.database) == NULL &&
	       sec_tls_identity(s->deps.tls, &own) == 0 && str_eq(own.serial, s->spread.refused);
}

/* A peer says so in the handshake, or else to a call on a connection that is older than the news. */
static bool
is_own_certificate_revoked(const struct rpc_status *status)
{
	return status->tls == RPC_TLS_OWN_REVOKED ||
	       (status->code == RPC_UNAUTHENTICATED && !status->local);
}

/* One replica that answers outweighs those that refuse: their lists may be old. */
static void
note_refusal(struct srv_revocation *s, const char *address, const struct rpc_status *status)
{
	struct srv_spread  *p = &s->spread;
	struct sec_identity own;

	if (status->code == RPC_OK)
		p->refused[0] = '\0';
	if (!is_own_certificate_revoked(status) || p->poll_ms != 0 ||
	    srv_db_if_leading(s->deps.database) != NULL ||
	    sec_tls_identity(s->deps.tls, &own) < 0 || str_eq(own.serial, p->refused))
		return;
	(void)snprintf(p->refused, sizeof(p->refused), "%s", own.serial);
	log_error("replica %s: " SRV_TEXT_CUT_OFF, address);
}

static void
on_result(struct ctl_rollout_host *peer, const struct rpc_status *status,
	  const ProtobufCMessage *resp, void *arg)
{
	struct srv_revocation *s = arg;

	note_refusal(s, peer->address, status);
	if (status->code == RPC_UNIMPLEMENTED) /* upstream's server */
		peer->state = CTL_ROLLOUT_REFUSED;
	else if (status->code == RPC_OK && peer->step == STEP_FETCH)
		take_foreign_list(s, peer->address, (const Admin__ListRevokedResp *)resp);
	else if (status->code == RPC_OK)
		take_answer(s, peer, (const Admin__SyncRevokedResp *)resp);
	else if (status->fault.code == FAULT_SERVER_OTHER_SYSTEM && peer->step != STEP_FETCH &&
		 srv_db_if_leading(s->deps.database) == NULL)
		ask_next(peer, STEP_FETCH);
	if (status->code == RPC_OK || srv_revocation_is_cut_off(s))
		end_first_poll(NULL, &s->spread);
}

/* ---- the rollout ---- */

uint32_t
srv_spread_poll_ms(const struct srv_revocation *s)
{
	const struct sys_db *db    = srv_db_get(s->deps.database);
	uint64_t             ranks = db != NULL ? sys_db_members(db).n : 0;

	return (uint32_t)MIN(MAX(ranks * POLL_MS_PER_RANK, POLL_MIN_MS), POLL_MAX_MS);
}

/* The leader tells its members at once, so their polls may be rare. */
static uint64_t
next_poll_ms(const struct srv_revocation *s)
{
	if (srv_db_is_replica(s->deps.database) || !har_harness_has_rank(s->deps.harness))
		return POLL_MIN_MS;
	return MIN(MAX(s->spread.poll_ms, POLL_MIN_MS), POLL_MAX_MS);
}

static bool
on_pass_end(unsigned passes, void *arg)
{
	struct srv_revocation *s = arg;
	struct srv_spread     *p = &s->spread;

	if (s->deps.host->stopping)
		return false;
	p->pass_done = true;
	end_first_poll(NULL, p);
	strbuf_fini(&p->recent);
	strbuf_fini(&p->whole);
	srv_revocation_wake(s);
	if (srv_db_if_leading(s->deps.database) != NULL)
		return s->list.entries.n > 0 || passes < EMPTY_PASSES;
	ctl_rollout_start(p->rollout, next_poll_ms(s));
	return false;
}

void
srv_spread_request(struct srv_revocation *s, uint64_t delay_ms)
{
	s->spread.pass_done = false;
	if (s->spread.rollout != NULL)
		ctl_rollout_start(s->spread.rollout, delay_ms);
}

int
srv_spread_init(struct srv_revocation *s)
{
	const struct srv_host        *host = s->deps.host;
	const struct ctl_rollout_opts opts = {
	    .loop          = s->loop,
	    .client        = s->deps.client,
	    .repeat_max_ms = REPEAT_MAX_MS,
	    /* Hosts begin with different replicas. */
	    .offset      = crc32c(crc32c(0, host->hostname, strlen(host->hostname)),
				  host->net.control_addr, strlen(host->net.control_addr)),
	    .list_hosts  = list_peers,
	    .prepare     = prepare_batch,
	    .on_result   = on_result,
	    .on_pass_end = on_pass_end,
	    .arg         = s};
	int r = loop_timer_new(s->loop, end_first_poll, &s->spread, &s->spread.first_poll);

	if (r < 0)
		return r;
	loop_timer_start(s->spread.first_poll, FIRST_POLL_MS, 0);
	return ctl_rollout_new(&opts, &s->spread.rollout);
}

void
srv_spread_fini(struct srv_revocation *s)
{
	struct srv_spread *p = &s->spread;

	p->rollout = ctl_rollout_free(p->rollout);
	end_first_poll(NULL, p);
	vec_fini(&p->certificates);
	sec_revocations_fini(&p->added);
	strbuf_fini(&p->recent);
	strbuf_fini(&p->whole);
}
