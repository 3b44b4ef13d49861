#include "server/checker/check_store.h"

#include <inttypes.h>
#include <string.h>

#include "common/str.h"
#include "system/attr_message.h"

/* ---- changes ---- */

/* Texts are taken; NULL: no memory. */
static int
add_take(struct srv_checker_change *c, char *key, char *value)
{
	struct sys_attr a = {.key = key, .value = value};

	if (key != NULL && value != NULL && vec_push(&c->attrs, a) == 0)
		return 0;
	free(key);
	free(value);
	return -ENOMEM;
}

int
srv_checker_put(struct srv_checker_change *c, const Chk__CheckReport *r)
{
	if (protobuf_c_message_get_packed_size(&r->base) > SRV_FINDING_MAX)
		return -E2BIG;
	return add_take(c, sys_attr_finding_key(r->seq), sys_attr_from_message(&r->base));
}

int
srv_checker_remove(struct srv_checker_change *c, uint64_t seq)
{
	return add_take(c, sys_attr_finding_key(seq), strdup(""));
}

int
srv_checker_put_policies(struct srv_checker_change *c, const char *key,
			 const struct srv_policies *p)
{
	Mgmt__CheckSetPolicyReq msg = MGMT__CHECK_SET_POLICY_REQ__INIT;

	msg.policies   = (Mgmt__CheckInconsistPolicy **)(uintptr_t)p->list;
	msg.n_policies = p->n;
	return add_take(c, strdup(key), sys_attr_from_message(&msg.base));
}

void
srv_checker_change_fini(struct srv_checker_change *c)
{
	vec_foreach (&c->attrs, a) {
		free((char *)(uintptr_t)a->key);
		free((char *)(uintptr_t)a->value);
	}
	vec_fini(&c->attrs);
}

/* ---- reading ---- */

struct loading {
	struct srv_findings *to;
	int                  err;
};

static void
load_one(const char *key, const char *value, void *arg)
{
	struct loading   *l = arg;
	Chk__CheckReport *r;

	if (l->err < 0)
		return;
	r = (void *)sys_attr_to_message(&chk__check_report__descriptor, value);
	if (r == NULL || vec_push(&l->to->list, r) < 0) {
		if (r != NULL)
			chk__check_report__free_unpacked(r, NULL);
		l->err = -ENOMEM; /* only we write them, so they can be read */
	}
}

int
srv_findings_load(const struct sys_db *db, const uint64_t *seqs, size_t n, struct srv_findings *ret,
		  struct fault *f)
{
	struct loading l = {.to = ret};

	*ret = (struct srv_findings){0};
	if (n == 0)
		sys_db_attrs(db, SYS_ATTR_FINDING, load_one, &l);
	for (size_t i = 0; i < n && l.err == 0; i++) {
		_cleanup_(freep) char *key   = sys_attr_finding_key(seqs[i]);
		const char            *value = key == NULL ? NULL : sys_db_attr(db, key);

		if (key == NULL)
			return -ENOMEM;
		if (value == NULL)
			return fault_plain(f, -ENOENT, "finding 0x%" PRIx64 " not found", seqs[i]);
		load_one(key, value, &l);
	}
	return l.err;
}

void
srv_findings_fini(struct srv_findings *l)
{
	vec_foreach (&l->list, r)
		chk__check_report__free_unpacked(*r, NULL);
	vec_fini(&l->list);
}

bool
srv_policies_load(const struct sys_db *db, const char *key, struct srv_policies *p)
{
	const char              *text = sys_db_attr(db, key);
	Mgmt__CheckSetPolicyReq *msg;

	srv_policies_init(p);
	msg = text == NULL
		  ? NULL
		  : (void *)sys_attr_to_message(&mgmt__check_set_policy_req__descriptor, text);
	if (msg == NULL)
		return false;
	srv_policies_merge(p, msg->policies, msg->n_policies);
	mgmt__check_set_policy_req__free_unpacked(msg, NULL);
	return true;
}
