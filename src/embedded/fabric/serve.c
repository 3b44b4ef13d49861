/*
 * Requests of others: who serves them, which are being worked on, and the last answers, which are
 * sent again to callers that did not get them.
 */
#include <string.h>

#include "fabric/node_private.h"

#define ANSWER_KEPT_BYTES 4096 /* larger ones are worked out again */
#define ANSWER_TRIED_MS   30000

struct fab_request {
	struct fab_node *node; /* NULL: closed in the meantime */
	struct fab_peer *peer;
	uint64_t         sequence, instance;
	uint32_t         group_version;
	bool             is_signed, is_member;
	char             from[FAB_URI_MAX];
};

int
fab_node_serve(struct fab_node *n, uint16_t opcode, enum fab_serve_flags flags, fab_serve_fn fn,
	       void *arg)
{
	vec_foreach (&n->services, s)
		if (s->opcode == opcode)
			return -EEXIST;
	return vec_push(&n->services, (struct fab_service){opcode, flags, fn, arg});
}

/* ---- answers ---- */

static void
keep_answer(struct fab_node *n, const struct fab_message *m, struct fab_packet *k)
{
	struct fab_answer *a = &n->answers[n->next_answer++ % FAB_ANSWERS];

	if (k->len > ANSWER_KEPT_BYTES)
		return;
	fab_packet_unref(a->packet);
	*a = (struct fab_answer){m->instance, m->sequence, k};
	k->refs++;
}

static const struct fab_answer *
find_answer(const struct fab_node *n, const struct fab_message *m)
{
	for (size_t i = 0; i < FAB_ANSWERS; i++) {
		const struct fab_answer *a = &n->answers[i];

		if (a->packet != NULL && a->instance == m->instance && a->sequence == m->sequence &&
		    a->packet->is_signed == m->is_signed)
			return a;
	}
	return NULL;
}

static int
send_answer(struct fab_peer *p, struct fab_message *m)
{
	uint64_t           end = loop_now_ms(p->node->loop) + ANSWER_TRIED_MS;
	struct fab_packet *k   = fab_packet_new(p, m, end);

	if (k == NULL)
		return -ENOMEM;
	if (m->kind == FAB_KIND_REPLY)
		keep_answer(p->node, m, k);
	fab_packet_send(k);
	fab_packet_unref(k);
	return 0;
}

static void
refuse(struct fab_node *n, const struct fab_message *request, enum fab_kind kind, int error)
{
	struct fab_message m = {.kind     = kind,
				.sequence = request->sequence,
				.instance = request->instance,
				.error    = error};
	struct fab_peer   *p;

	m.is_signed = request->is_signed;
	/* without a way or the memory to answer, the caller's time runs out */
	if (fab_peer_get(n, request->from, request->from_len, &p) == 0)
		(void)send_answer(p, &m);
}

/* ---- requests ---- */

static bool
is_worked_on(const struct fab_node *n, const struct fab_message *m)
{
	vec_foreach (&n->requests, r)
		if ((*r)->instance == m->instance && (*r)->sequence == m->sequence &&
		    (*r)->is_signed == m->is_signed)
			return true;
	return false;
}

static int
request_new(struct fab_node *n, const struct fab_message *m, struct fab_request **ret)
{
	struct fab_request *req = calloc(1, sizeof(*req));
	int                 r;

	if (req == NULL)
		return -ENOMEM;
	req->node          = n;
	req->sequence      = m->sequence;
	req->instance      = m->instance;
	req->group_version = m->group_version;
	req->is_signed     = m->is_signed;
	req->is_member     = fab_auth_is_member(n, m);
	memcpy(req->from, m->from, m->from_len);
	r = fab_peer_get(n, m->from, m->from_len, &req->peer);
	if (r == 0)
		r = vec_push(&n->requests, req);
	if (r < 0) {
		free(req);
		return r;
	}
	req->peer->users++;
	*ret = req;
	return 0;
}

static const struct fab_service *
find_service(const struct fab_node *n, uint16_t opcode)
{
	vec_foreach (&n->services, s)
		if (s->opcode == opcode)
			return s;
	return NULL;
}

bool
fab_serve_is_for_members(const struct fab_node *n, const struct fab_message *m)
{
	const struct fab_service *s = find_service(n, m->opcode);

	return m->kind == FAB_KIND_REQUEST && s != NULL && (s->flags & FAB_SERVE_MEMBERS) != 0;
}

void
fab_serve_take_request(struct fab_node *n, const struct fab_message *m)
{
	const struct fab_service *s = find_service(n, m->opcode);
	const struct fab_answer  *a;
	struct fab_request       *req;
	int                       r;

	/* The counter of a repetition is recorded too, or it could be replayed later. */
	bool replayed = m->is_signed && !fab_auth_is_fresh(n, m);

	if (fab_serve_is_for_members(n, m) && !fab_auth_is_member(n, m)) {
		fab_node_reject(n, FAB_REJECT_UNSIGNED, m);
		refuse(n, m, FAB_KIND_REPLY, -EACCES);
		return;
	}
	if (is_worked_on(n, m))
		return;
	a = find_answer(n, m);
	if (a != NULL)
		fab_packet_send(a->packet);
	else if (replayed)
		refuse(n, m, FAB_KIND_UNKNOWN, 0);
	else if (strcmp(m->group, n->group) != 0)
		refuse(n, m, FAB_KIND_REPLY, -EXDEV);
	else if (s == NULL)
		refuse(n, m, FAB_KIND_REPLY, -EOPNOTSUPP);
	else if (s->flags & FAB_SERVE_SAME_VERSION && m->group_version != n->group_version)
		refuse(n, m, FAB_KIND_REPLY, -ESTALE);
	else if ((r = request_new(n, m, &req)) < 0)
		refuse(n, m, FAB_KIND_REPLY, r);
	else
		s->fn(req, m->data, m->len, s->arg);
}

void
fab_serve_take_ask(struct fab_node *n, const struct fab_message *m)
{
	const struct fab_answer *a = find_answer(n, m);

	if (a != NULL)
		fab_packet_send(a->packet);
	else if (!is_worked_on(n, m))
		refuse(n, m, FAB_KIND_UNKNOWN, 0);
}

const char *
fab_request_from(const struct fab_request *req)
{
	return req->from;
}

bool
fab_request_check_member(const struct fab_request *req)
{
	if (!req->is_member && req->node != NULL && !req->node->auth.awaits_key)
		fab_node_reject(
		    req->node, FAB_REJECT_UNSIGNED,
		    &(struct fab_message){.from = req->from, .from_len = strlen(req->from)});
	return req->is_member;
}

uint32_t
fab_request_group_version(const struct fab_request *req)
{
	return req->group_version;
}

static void
forget_request(struct fab_request *req)
{
	struct fab_node *n = req->node;

	for (size_t i = 0; i < n->requests.n; i++)
		if (n->requests.v[i] == req) {
			vec_remove(&n->requests, i);
			break;
		}
	req->peer->users--;
}

int
fab_request_reply(struct fab_request *req, int32_t status, const void *data, size_t len)
{
	struct fab_message m = {.kind     = FAB_KIND_REPLY,
				.sequence = req->sequence,
				.instance = req->instance,
				.status   = status,
				.data     = data,
				.len      = len};
	int                r = len > FAB_MAX_MESSAGE ? -EMSGSIZE : 0;

	m.is_signed = req->is_signed;
	if (req->node == NULL) {
		free(req);
		return -ECANCELED;
	}
	if (r == 0)
		r = send_answer(req->peer, &m);
	if (r < 0) {
		m.error = r;
		m.len   = 0;
		(void)send_answer(req->peer,
				  &m); /* if this fails too, the caller's time runs out */
	}
	forget_request(req);
	free(req);
	return r;
}

void
fab_serve_stop(struct fab_node *n)
{
	vec_foreach (&n->requests, r) {
		(*r)->peer->users--;
		(*r)->node = NULL;
	}
	for (size_t i = 0; i < FAB_ANSWERS; i++)
		n->answers[i].packet = fab_packet_unref(n->answers[i].packet);
	vec_fini(&n->requests);
	vec_fini(&n->services);
}
