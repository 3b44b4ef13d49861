/*
 * MgmtSvc.SystemSetAttr and SystemGetAttr: attributes that users keep in the system database. Names
 * that begin like those of properties or of the service's own values cannot be set.
 */
#include <stdlib.h>
#include <string.h>

#include "common/crc.h"
#include "common/keyval.h"
#include "common/str.h"
#include "mgmt/svc.pb-c.h"
#include "mgmt/system.pb-c.h"
#include "server/mgmt/mgmt_private.h"
#include "system/attr_usage.h"

/* Attributes of one request may take this much, keys and values together. */
#define ATTRS_MAX_BYTES (256 * KIB)
/* All attributes together, counted by entry_bytes(). get-attr must fit in one 4 MiB message. */
#define TOTAL_MAX_BYTES (4000 * KIB)
#define ENTRY_OVERHEAD  16
#define PREFETCH_AHEAD  16
#define FEW_KEYS        4096 /* for more, one pass over all attributes is quicker */

/* Growth of the requests that are not committed yet. State loop only. */
static size_t pending_bytes;

/* An empty value deletes the attribute. */
static size_t
entry_bytes(const char *stored_key, const char *value)
{
	if (str_empty(value))
		return 0;
	return strlen(stored_key) - strlen(SYS_ATTR_USER) + strlen(value) + ENTRY_OVERHEAD;
}

static int
compare_keys(const void *a, const void *b)
{
	return strcmp(((const struct sys_attr *)a)->key, ((const struct sys_attr *)b)->key);
}

/* A database that is already over the limit still accepts every change that does not grow it. */
static int
check_total(const struct sys_db *db, const struct sys_attr *attrs, size_t n, size_t *ret_growth,
	    struct fault *f)
{
	struct sys_attr_usage used   = sys_db_user_attr_usage(db);
	size_t                total  = used.bytes + used.count * ENTRY_OVERHEAD + pending_bytes;
	size_t                growth = 0, n_set = 0;
	_cleanup_(freep) struct sys_attr *set = calloc(n + 1, sizeof(*set));

	if (set == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		if (!str_empty(attrs[i].value))
			set[n_set++] = attrs[i];
	qsort(set, n_set, sizeof(*set), compare_keys); /* searches in order stay in the cache */
	for (size_t i = 0; i < n_set; i++) {
		size_t before = entry_bytes(set[i].key, sys_db_attr(db, set[i].key));

		growth += MAX(entry_bytes(set[i].key, set[i].value), before) - before;
	}
	if (growth > 0 && total + growth > TOTAL_MAX_BYTES)
		return fault_plain(f, -E2BIG,
				   "the system's attributes would take %zu bytes, at most %llu are "
				   "allowed: remove some with dmg system del-attr",
				   total + growth, TOTAL_MAX_BYTES);
	*ret_growth = growth;
	return 0;
}

struct set_op {
	struct srv_mgmt *s;
	struct rpc_call *call;
	size_t           growth;
};

static void
stored(int err, const struct fault *f, void *arg)
{
	struct set_op *op   = arg;
	Mgmt__DaosResp resp = MGMT__DAOS_RESP__INIT;

	pending_bytes -= op->growth;
	if (err == 0)
		rpc_call_reply(op->call, &resp.base);
	else
		srv_call_fail_db(op->s->database, op->call, err, f);
	free(op);
}

/* Stores them as one log entry, then ends the call. */
static void
store_attrs(struct srv_mgmt *s, struct rpc_call *call, const struct sys_attr *attrs, size_t n)
{
	struct set_op *op    = malloc(sizeof(*op));
	struct fault   f     = FAULT_INIT;
	size_t         bytes = 0, growth = 0;
	int            r = op == NULL ? -ENOMEM : 0;

	for (size_t i = 0; i < n; i++)
		bytes += strlen(attrs[i].key) + strlen(attrs[i].value);
	if (r == 0 && bytes > ATTRS_MAX_BYTES)
		r = fault_plain(&f, -E2BIG,
				"the attributes take %zu bytes, a request may carry %llu", bytes,
				ATTRS_MAX_BYTES);
	if (r == 0)
		r = check_total(srv_db_get(s->database), attrs, n, &growth, &f);
	pending_bytes += growth;
	if (r == 0) {
		*op = (struct set_op){.s = s, .call = call, .growth = growth};
		r   = sys_db_set_attrs(srv_db_get(s->database), attrs, n, stored, op);
	}
	if (r < 0) {
		pending_bytes -= growth;
		free(op);
		srv_call_fail_db(s->database, call, r, &f);
	}
}

/* ---- set ---- */

static int
check_key(const char *key, struct fault *f)
{
	if (str_starts(key, SYS_ATTR_PROP) || str_starts(key, SYS_ATTR_MGMT))
		return fault_plain(f, -EPERM, "cannot set reserved key \"%s\"", key);
	if (key[0] == '\0' || strlen(key) > KEYVAL_KEY_MAX)
		return fault_plain(f, -EINVAL, "attribute names have 1 to %d characters",
				   KEYVAL_KEY_MAX);
	return 0;
}

void
srv_system_set_attr(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Mgmt__SystemSetAttrReq *req   = (const Mgmt__SystemSetAttrReq *)msg;
	struct sys_attr              *attrs = calloc(req->n_attributes + 1, sizeof(*attrs));
	struct fault                  f     = FAULT_INIT;
	size_t                        n     = 0;
	int                           r     = attrs == NULL ? -ENOMEM : 0;

	for (; r == 0 && n < req->n_attributes; n++) {
		const char *key = req->attributes[n]->key;

		r = check_key(key, &f);
		if (r < 0)
			break;
		attrs[n] = (struct sys_attr){.key   = str_format(SYS_ATTR_USER "%s", key),
					     .value = req->attributes[n]->value};
		r        = attrs[n].key == NULL ? -ENOMEM : 0;
	}
	if (r == 0)
		store_attrs(arg, call, attrs, n);
	else
		srv_call_fail(call, r, &f);
	for (size_t i = 0; attrs != NULL && i < n; i++)
		free((char *)(uintptr_t)attrs[i].key);
	free(attrs);
}

/* ---- get ---- */

struct rows {
	VEC(Mgmt__SystemGetAttrResp__AttributesEntry) list;
	int error;
};

static void
add_row(const char *key, const char *value, void *arg)
{
	struct rows                             *rows = arg;
	Mgmt__SystemGetAttrResp__AttributesEntry row =
	    MGMT__SYSTEM_GET_ATTR_RESP__ATTRIBUTES_ENTRY__INIT;

	row.key   = (char *)(uintptr_t)(key + strlen(SYS_ATTR_USER));
	row.value = (char *)(uintptr_t)value;
	if (vec_push(&rows->list, row) < 0)
		rows->error = -ENOMEM;
}

/* The keys of a long request, as a hash table. A search for each would miss the cache too often. */
struct asked {
	struct asked_key {
		uint32_t hash;
		uint32_t number; /* of the key's first place in the request, from 1; 0: unused */
	}           *slots;
	size_t       mask;
	char *const *keys;
	const char **values;
};

static struct asked_key *
slot_of(const struct asked *asked, const char *key)
{
	uint32_t hash = crc32c(0, key, strlen(key));

	for (size_t i = hash & asked->mask;; i = (i + 1) & asked->mask) {
		struct asked_key *slot = &asked->slots[i];

		if (slot->number == 0)
			slot->hash = hash;
		if (slot->number == 0 ||
		    (slot->hash == hash && str_eq(asked->keys[slot->number - 1], key)))
			return slot;
	}
}

static void
offer_value(const char *key, const char *value, void *arg)
{
	const struct asked     *asked = arg;
	const struct asked_key *slot  = slot_of(asked, key + strlen(SYS_ATTR_USER));

	if (slot->number != 0)
		asked->values[slot->number - 1] = value;
}

static int
find_many(const struct sys_db *db, char *const *keys, size_t n, const char **values)
{
	struct asked               asked = {.mask = 1, .keys = keys, .values = values};
	_cleanup_(freep) uint32_t *first = calloc(n, sizeof(*first));

	while (asked.mask < n + n / 2)
		asked.mask = asked.mask * 2 + 1;
	asked.slots = first != NULL ? calloc(asked.mask + 1, sizeof(*asked.slots)) : NULL;
	if (asked.slots == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		struct asked_key *slot = slot_of(&asked, keys[i]);

		if (slot->number == 0)
			slot->number = (uint32_t)i + 1;
		first[i] = slot->number - 1;
	}
	sys_db_attrs(db, SYS_ATTR_USER, offer_value, &asked);
	for (size_t i = 0; i < n; i++)
		values[i] = values[first[i]];
	free(asked.slots);
	return 0;
}

static int
find_few(const struct sys_db *db, char *const *keys, size_t n, const char **values)
{
	for (size_t i = 0; i < n; i++) {
		_cleanup_(freep) char *full = str_format(SYS_ATTR_USER "%s", keys[i]);

		if (full == NULL)
			return -ENOMEM;
		values[i] = sys_db_attr(db, full);
	}
	return 0;
}

/* Reserved names are not there for users: they come back as not found too. */
static int
add_asked(const struct sys_db *db, char *const *keys, size_t n, struct rows *rows, struct fault *f)
{
	_cleanup_(freep) const char **values = calloc(n + 1, sizeof(*values));
	size_t                        bytes  = 0;

	if (values == NULL || vec_reserve(&rows->list, n + 1) < 0 ||
	    (n > FEW_KEYS ? find_many : find_few)(db, keys, n, values) < 0)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		Mgmt__SystemGetAttrResp__AttributesEntry row =
		    MGMT__SYSTEM_GET_ATTR_RESP__ATTRIBUTES_ENTRY__INIT;

		__builtin_prefetch(values[MIN(i + PREFETCH_AHEAD, n)]);
		if (values[i] == NULL)
			return fault_plain(
			    f, -ENOENT, "unable to find system attribute with key \"%s\"", keys[i]);
		bytes += strlen(keys[i]) + strlen(values[i]) + ENTRY_OVERHEAD;
		if (bytes > TOTAL_MAX_BYTES)
			return fault_plain(f, -E2BIG,
					   "one request may read at most %llu bytes of attributes",
					   TOTAL_MAX_BYTES);
		row.key                      = keys[i];
		row.value                    = (char *)(uintptr_t)values[i];
		rows->list.v[rows->list.n++] = row;
	}
	return 0;
}

void
srv_system_get_attr(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Mgmt__SystemGetAttrReq              *req  = (const Mgmt__SystemGetAttrReq *)msg;
	struct srv_mgmt                           *s    = arg;
	Mgmt__SystemGetAttrResp                    resp = MGMT__SYSTEM_GET_ATTR_RESP__INIT;
	Mgmt__SystemGetAttrResp__AttributesEntry **list = NULL;
	struct rows                                rows = {0};
	struct fault                               f    = FAULT_INIT;
	int                                        r;

	if (req->n_keys == 0)
		sys_db_attrs(srv_db_get(s->database), SYS_ATTR_USER, add_row, &rows);
	r = rows.error;
	if (r == 0)
		r = add_asked(srv_db_get(s->database), req->keys, req->n_keys, &rows, &f);
	if (r == 0) {
		list = calloc(rows.list.n + 1, sizeof(*list));
		r    = list == NULL ? -ENOMEM : 0;
	}
	if (r == 0) {
		for (size_t i = 0; i < rows.list.n; i++)
			list[i] = &rows.list.v[i];
		resp.n_attributes = rows.list.n;
		resp.attributes   = list;
		rpc_call_reply(call, &resp.base);
	} else {
		srv_call_fail(call, r, &f);
	}
	free(list);
	vec_fini(&rows.list);
}
