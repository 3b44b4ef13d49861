/* Signing, verifying, the replay window, and the messages that arrive before the key. */
#include "fabric/auth.h"

#include <assert.h>
#include <openssl/crypto.h>
#include <openssl/hmac.h>
#include <string.h>
#include <sys/random.h>

#include "fabric/node_private.h"

#define HELD_MAX       256
#define HELD_MAX_BYTES (4 * MIB)

/* The MAC of a whole message, which ends with the place for it. */
static bool
compute_mac(const struct fab_auth *a, const void *bytes, size_t len, uint8_t *ret)
{
	return HMAC(EVP_sha256(), a->key, (int)a->key_len, bytes, len - FAB_MAC_BYTES, ret, NULL) !=
	       NULL;
}

int
fab_auth_sign(struct fab_packet *k)
{
	struct fab_session *s     = &k->peer->session;
	uint64_t            nonce = 0, counter = 0;

	if (k->kind == FAB_KIND_REQUEST) {
		nonce   = s->send_nonce;
		counter = ++s->send_counter;
	} else if (k->kind == FAB_KIND_UNKNOWN) {
		if (s->nonce == 0 && getrandom(&s->nonce, sizeof(s->nonce), 0) < 0)
			return -errno;
		nonce = s->nonce;
		for (size_t i = 0; i < FAB_REPLAY_WINDOW; i++)
			counter = MAX(counter, s->seen[i]);
	}
	fab_message_stamp(k->bytes, k->len, nonce, counter);
	if (!compute_mac(&k->peer->node->auth, k->bytes, k->len,
			 (uint8_t *)k->bytes + k->len - FAB_MAC_BYTES))
		return -ENOMEM;
	return 0;
}

bool
fab_auth_is_fresh(struct fab_node *n, const struct fab_message *m)
{
	struct fab_peer *p;
	uint64_t        *seen;
	size_t           lowest = 0;

	if (fab_peer_get(n, m->from, m->from_len, &p) < 0 || m->nonce == 0 ||
	    m->nonce != p->session.nonce)
		return false;
	seen = p->session.seen;
	for (size_t i = 0; i < FAB_REPLAY_WINDOW; i++) {
		if (seen[i] == m->counter)
			return false;
		if (seen[i] < seen[lowest])
			lowest = i;
	}
	if (m->counter < seen[lowest])
		return false;
	seen[lowest] = m->counter;
	return true;
}

/* A message that cannot be held is lost, and its caller repeats it. */
static void
hold(struct fab_auth *a, const void *bytes, size_t len)
{
	void *copy;

	if (a->held.n == HELD_MAX || a->held_bytes + len > HELD_MAX_BYTES ||
	    vec_reserve(&a->held, a->held.n + 1) < 0)
		return;
	copy = malloc(len);
	if (copy == NULL)
		return;
	memcpy(copy, bytes, len);
	a->held.v[a->held.n++] = (struct fab_held){copy, len};
	a->held_bytes += len;
}

bool
fab_auth_admit(struct fab_node *n, const struct fab_message *m, const void *bytes, size_t len)
{
	struct fab_auth *a = &n->auth;
	uint8_t          mac[FAB_MAC_BYTES];

	if (a->awaits_key && (m->is_signed || fab_serve_is_for_members(n, m))) {
		hold(a, bytes, len);
		return false;
	}
	if (!m->is_signed)
		return true;
	if (a->key_len > 0 && compute_mac(a, bytes, len, mac) &&
	    CRYPTO_memcmp(mac, (const uint8_t *)bytes + len - sizeof(mac), sizeof(mac)) == 0)
		return true;
	fab_node_reject(n, FAB_REJECT_WRONG_KEY, m);
	return false;
}

bool
fab_auth_is_member(const struct fab_node *n, const struct fab_message *m)
{
	return m->is_signed || (!n->auth.awaits_key && n->auth.key_len == 0);
}

static void
drop_held(struct fab_auth *a)
{
	vec_foreach (&a->held, h)
		free(h->bytes);
	vec_fini(&a->held);
	a->held_bytes = 0;
}

void
fab_node_await_key(struct fab_node *n)
{
	n->auth.awaits_key = true;
}

void
fab_node_set_key(struct fab_node *n, const void *key, size_t len)
{
	struct fab_auth *a = &n->auth;

	assert(len <= sizeof(a->key) && a->key_len == 0);
	memcpy(a->key, key, len);
	a->key_len    = len;
	a->awaits_key = false;
	vec_foreach (&a->held, h)
		fab_node_receive(n, h->bytes, h->len);
	drop_held(a);
}

void
fab_auth_fini(struct fab_auth *a)
{
	drop_held(a);
	OPENSSL_cleanse(a->key, sizeof(a->key));
}
