/*
 * Commands and snapshots as bytes: protobuf inside a frame with format and checksum.
 *
 * The checksum is looked at first: only when it holds does a higher format number mean a newer
 * release and not a flipped bit. Messages are checked field by field before anything of them is
 * used.
 */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/message_bytes.h"
#include "common/message_marks.h"
#include "common/record_frame.h"
#include "common/sorted.h"
#include "common/str.h"
#include "common/version.h"

#include "system/state_private.h"

#define MAX_MEMBERS      (1U << 20)
#define MAX_DOMAIN_DEPTH 64

int
sys_record_pack(const void *body, size_t len, void **ret, size_t *ret_len)
{
	Sysdb__Record rec = SYSDB__RECORD__INIT;
	size_t        size;
	void         *buf;

	rec.format    = SYS_FORMAT;
	rec.writer    = (char *)DAOS_VERSION; /* only read by the packer */
	rec.body.data = (uint8_t *)body;
	rec.body.len  = len;
	rec.crc32c    = record_crc(rec.format, rec.writer, body, len);
	buf           = message_pack(&rec.base, &size);
	if (buf == NULL)
		return -ENOMEM;
	*ret     = buf;
	*ret_len = size;
	return 0;
}

int
sys_record_unpack(const void *data, size_t len, Sysdb__Record **ret, struct fault *f)
{
	Sysdb__Record *rec;
	int            r = record_unpack(&sysdb__record__descriptor, data, len, &rec);

	if (r == -EPROTO)
		return fault_plain(f, r, "a record of %zu bytes cannot be decoded", len);
	if (r < 0)
		return r;
	if (len == 0) {
		r = fault_plain(f, -EPROTO, "it is empty");
	} else if (rec->crc32c != record_crc(rec->format, rec->writer, rec->body.data, rec->body.len)) {
		r = fault_plain(f, -EPROTO, "the checksum of a record is wrong");
	} else if (rec->format == 0) {
		r = fault_plain(f, -EPROTO, "a record has no format");
	} else if (rec->format > SYS_FORMAT) {
		r = fault_plain(f, -EPROTO,
				"a record was written by release %s in format %" PRIu32
				", this release (%s) reads formats up to %d",
				rec->writer, rec->format, DAOS_VERSION, SYS_FORMAT);
		fault_resolve(f, "start release %s or a newer one", rec->writer);
	}
	if (r < 0) {
		sysdb__record__free_unpacked(rec, NULL);
		return r;
	}
	*ret = rec;
	return 0;
}

/* ---- members ---- */

static int
copy_strings(char *const *v, size_t n, char ***ret)
{
	char **c = calloc(n + 1, sizeof(*c));

	for (size_t i = 0; c != NULL && i < n; i++) {
		c[i] = strdup(v[i]);
		if (c[i] != NULL)
			continue;
		while (i > 0)
			free(c[--i]);
		free(c);
		return -ENOMEM;
	}
	*ret = c;
	return c != NULL ? 0 : -ENOMEM;
}

static int
copy_numbers(const uint32_t *v, size_t n, uint32_t **ret)
{
	uint32_t *c = calloc(n + 1, sizeof(*c));

	if (c == NULL)
		return -ENOMEM;
	if (n > 0)
		memcpy(c, v, n * sizeof(*c));
	*ret = c;
	return 0;
}

static int
copy_text(const char *s, char **ret)
{
	char *c = strdup(s != NULL ? s : "");

	if (c == NULL)
		return -ENOMEM;
	*ret = c;
	return 0;
}

static char *
borrow(const char *text)
{
	return (char *)(uintptr_t)(text != NULL ? text : "");
}

/* The message borrows from m. */
static void
view_member(const struct sys_member *m, Sysdb__Member *pb)
{
	sysdb__member__init(pb);
	pb->rank              = m->rank;
	pb->state             = m->state;
	pb->incarnation       = m->incarnation;
	pb->last_update_ns    = m->last_update_ns;
	pb->nctxs             = m->nctxs;
	pb->uuid              = borrow(m->uuid.s);
	pb->addr              = borrow(m->addr);
	pb->info              = borrow(m->info);
	pb->uri               = borrow(m->uri);
	pb->fault_domain      = borrow(m->fault_domain);
	pb->secondary_nctxs   = m->secondary_nctxs;
	pb->n_secondary_nctxs = m->n_secondary_nctxs;
	pb->secondary_uris    = m->secondary_uris;
	pb->n_secondary_uris  = m->n_secondary_uris;

	pb->has_configured_domain = m->has_configured_domain;
}

int
sys_member_to_pb(const struct sys_member *m, Sysdb__Member **ret)
{
	Sysdb__Member view, *copy;

	view_member(m, &view);
	copy = message_repack(&view.base, &sysdb__member__descriptor);
	if (copy == NULL)
		return -ENOMEM;
	*ret = copy;
	return 0;
}

static const char *
member_problem(const Sysdb__Member *pb, struct uuid *uuid)
{
	if (pb->rank == DAOS_RANK_NIL)
		return "no rank";
	if (uuid_from_text(pb->uuid, uuid) < 0)
		return "no UUID";
	if (sys_member_state_name((enum sys_member_state)pb->state) == NULL)
		return "an unknown state";
	if (strlen(pb->addr) >= SYS_ADDR_SIZE)
		return "too long an address";
	if (pb->n_secondary_uris > SYS_MAX_SECONDARY || pb->n_secondary_nctxs > SYS_MAX_SECONDARY)
		return "too many fabric interfaces";
	if (pb->fault_domain[0] != '/')
		return "no fault domain";
	return NULL;
}

int
sys_member_from_pb(const Sysdb__Member *pb, struct sys_member *ret, struct fault *f)
{
	struct sys_member m = SYS_MEMBER_INIT;
	struct uuid       uuid;
	const char       *problem = member_problem(pb, &uuid);

	if (problem != NULL)
		return fault_plain(f, -EPROTO, "the member record of rank %" PRIu32 " has %s",
				   pb->rank, problem);
	m.rank           = pb->rank;
	m.uuid           = uuid;
	m.state          = (enum sys_member_state)pb->state;
	m.incarnation    = pb->incarnation;
	m.last_update_ns = pb->last_update_ns;
	m.nctxs          = pb->nctxs;

	m.has_configured_domain = pb->has_configured_domain;
	memcpy(m.addr, pb->addr, strlen(pb->addr) + 1);
	if (copy_text(pb->info, &m.info) < 0 || copy_text(pb->uri, &m.uri) < 0 ||
	    copy_text(pb->fault_domain, &m.fault_domain) < 0 ||
	    copy_numbers(pb->secondary_nctxs, pb->n_secondary_nctxs, &m.secondary_nctxs) < 0 ||
	    copy_strings(pb->secondary_uris, pb->n_secondary_uris, &m.secondary_uris) < 0) {
		sys_member_fini(&m);
		return -ENOMEM;
	}
	m.n_secondary_uris  = pb->n_secondary_uris;
	m.n_secondary_nctxs = pb->n_secondary_nctxs;
	*ret                = m;
	return 0;
}

/* ---- commands ---- */

int
sys_command_pack(const Sysdb__Command *cmd, void **ret, size_t *ret_len)
{
	size_t                 len  = sysdb__command__get_packed_size(cmd);
	_cleanup_(freep) void *body = malloc(len + 1);

	if (body == NULL)
		return -ENOMEM;
	len = message_pack_unmarked(&cmd->base, body);
	return sys_record_pack(body, len, ret, ret_len);
}

int
sys_command_unpack(const void *data, size_t len, Sysdb__Command **ret, struct fault *f)
{
	Sysdb__Record  *rec;
	Sysdb__Command *cmd;
	int             r = sys_record_unpack(data, len, &rec, f);

	if (r < 0)
		return r;
	r = record_unpack(&sysdb__command__descriptor, rec->body.data, rec->body.len, &cmd);
	message_defuse(cmd);
	sysdb__record__free_unpacked(rec, NULL);
	if (r == -EPROTO)
		return fault_plain(f, r, "a command cannot be decoded");
	if (r < 0)
		return r;
	for (size_t i = 0; i < cmd->n_ops; i++) {
		if (cmd->ops[i]->op_case != SYSDB__OP__OP__NOT_SET)
			continue;
		sysdb__command__free_unpacked(cmd, NULL);
		return fault_plain(f, -EPROTO,
				   "a command has an effect this release does not know");
	}
	*ret = cmd;
	return 0;
}

/* ---- snapshots ---- */

/*
 * A snapshot is packed on the state loop, and may have 300,000 entries. So each entry goes straight
 * into the output, in the order and form in which protobuf-c would write the whole message.
 */
enum { FIELD_MEMBERS = 4, FIELD_DOMAINS, FIELD_ATTRS, FIELD_POOLS };
enum { FIELD_KEY = 1, FIELD_VALUE };

#define PREFIX_MAX 11 /* a tag and a length */

struct output {
	VEC(uint8_t) bytes;
	int error;
};

static bool
has_room(struct output *out, size_t len)
{
	if (out->error == 0 && out->bytes.cap - out->bytes.n <= len)
		out->error = vec_reserve(&out->bytes, 2 * out->bytes.n + len + 1);
	return out->error == 0;
}

static size_t
write_prefix(uint8_t *to, unsigned field, size_t len)
{
	size_t n = 0;

	to[n++] = (uint8_t)(field << 3 | PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED);
	for (; len >= 0x80; len >>= 7)
		to[n++] = (uint8_t)(len | 0x80);
	to[n++] = (uint8_t)len;
	return n;
}

/* As an entry of a list; with field 0, as fields of the snapshot itself. */
static void
put_message(struct output *out, unsigned field, const ProtobufCMessage *msg)
{
	size_t len = protobuf_c_message_get_packed_size(msg);

	if (!has_room(out, PREFIX_MAX + len))
		return;
	if (field != 0)
		out->bytes.n += write_prefix(out->bytes.v + out->bytes.n, field, len);
	out->bytes.n += protobuf_c_message_pack(msg, out->bytes.v + out->bytes.n);
}

/* Parents come before their children. */
static void
put_domains(struct output *out, const struct sys_domain *d, uint32_t parent)
{
	Sysdb__DomainNode node = SYSDB__DOMAIN_NODE__INIT;

	node.id      = d->id;
	node.parent  = parent;
	node.is_rank = d->rank != DAOS_RANK_NIL;
	node.rank    = node.is_rank ? d->rank : 0;
	node.name    = borrow(d->name);
	put_message(out, FIELD_DOMAINS, &node.base);
	for (size_t i = 0; i < d->n_children; i++)
		put_domains(out, d->children[i], d->id);
}

static size_t
text_size(size_t len)
{
	uint8_t prefix[PREFIX_MAX];

	return len > 0 ? write_prefix(prefix, FIELD_KEY, len) + len : 0;
}

static void
put_text(struct output *out, unsigned field, const char *text, size_t len)
{
	if (len == 0)
		return;
	out->bytes.n += write_prefix(out->bytes.v + out->bytes.n, field, len);
	memcpy(out->bytes.v + out->bytes.n, text, len);
	out->bytes.n += len;
}

static void
put_attr(struct output *out, const struct sys_kv *kv)
{
	size_t key_len = strlen(kv->key), value_len = strlen(kv->value);
	size_t len = text_size(key_len) + text_size(value_len);

	if (!has_room(out, PREFIX_MAX + len))
		return;
	out->bytes.n += write_prefix(out->bytes.v + out->bytes.n, FIELD_ATTRS, len);
	put_text(out, FIELD_KEY, kv->key, key_len);
	put_text(out, FIELD_VALUE, kv->value, value_len);
}

static void
put_pool(struct output *out, const struct sys_pool *pool, bool has_new_fields)
{
	Sysdb__Pool *pb;

	if (sys_pool_to_pb(pool, &pb) < 0) {
		out->error = -ENOMEM;
		return;
	}
	if (!has_new_fields) {
		pb->service_term     = 0;
		pb->is_renamed       = false;
		pb->pending_label[0] = '\0';
	}
	put_message(out, FIELD_POOLS, &pb->base);
	sysdb__pool__free_unpacked(pb, NULL);
}

/* Without the fields that earlier releases drop, equal databases have equal bytes. */
static int
pack_snapshot(const struct sys_state *s, bool has_new_fields, void **ret, size_t *ret_len)
{
	Sysdb__Snapshot head = SYSDB__SNAPSHOT__INIT, tail = SYSDB__SNAPSHOT__INIT;
	struct output   out  = {0};
	Sysdb__Member   member;
	int             r;

	assert(s->new_leaves == NULL); /* they are not in s->domains */
	head.data_version = s->data_version;
	head.map_version  = s->map_version;
	head.next_rank    = s->next_rank;
	tail.admin_ns     = s->admin_ns;
	tail.n_admin_gaps = s->admin_gaps.n;
	tail.admin_gaps   = (uint64_t *)(uintptr_t)s->admin_gaps.bounds; /* only packed */
	/* About the size, so that a large buffer is not copied as it grows. */
	(void)has_room(&out, 256 * (s->members.n + s->pools.n) + s->user_attrs.bytes + 16 * s->attrs.n);
	put_message(&out, 0, &head.base);
	for (size_t i = 0; i < s->members.n; i++) {
		view_member(s->members.v[i], &member);
		member.has_configured_domain = member.has_configured_domain && has_new_fields;
		put_message(&out, FIELD_MEMBERS, &member.base);
	}
	put_domains(&out, s->domains, 0);
	for (size_t i = 0; i < s->attrs.n; i++)
		put_attr(&out, sys_state_attr_at(s, i));
	for (size_t i = 0; i < s->pools.n; i++)
		put_pool(&out, s->pools.v[i], has_new_fields);
	put_message(&out, 0, &tail.base);
	r = out.error ?: sys_record_pack(out.bytes.v, out.bytes.n, ret, ret_len);
	vec_fini(&out.bytes);
	return r;
}

int
sys_snapshot_pack(const struct sys_state *s, void **ret, size_t *ret_len)
{
	return pack_snapshot(s, true, ret, ret_len);
}

int
sys_snapshot_pack_comparable(const struct sys_state *s, void **ret, size_t *ret_len)
{
	struct sys_state common = *s;

	common.admin_ns     = 0;
	common.admin_gaps.n = 0;
	return pack_snapshot(&common, false, ret, ret_len);
}

static int
check_ids(const Sysdb__Snapshot *snap, struct fault *f)
{
	_cleanup_(freep) uint32_t *ids = calloc(snap->n_domains + 1, sizeof(*ids));

	if (ids == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < snap->n_domains; i++)
		ids[i] = snap->domains[i]->id;
	qsort(ids, snap->n_domains, sizeof(*ids), u32_order);
	for (size_t i = 1; i < snap->n_domains; i++) {
		if (ids[i] == ids[i - 1])
			return fault_plain(f, -EPROTO,
					   "two fault domains of a snapshot have the id %" PRIu32,
					   ids[i]);
	}
	return 0;
}

/*
 * Written depth first with children by name, so what comes fits under a node on the way to the last
 * one.
 */
static bool
fits(const struct sys_domain *parent, const Sysdb__DomainNode *pb,
     const struct sys_members *members)
{
	char leaf[24];

	if (pb->name[0] == '\0' || strchr(pb->name, '/') != NULL || parent->rank != DAOS_RANK_NIL)
		return false;
	if (parent->n_children > 0 &&
	    strcmp(parent->children[parent->n_children - 1]->name, pb->name) >= 0)
		return false;
	if (!pb->is_rank)
		return true;
	(void)snprintf(leaf, sizeof(leaf), "rank%" PRIu32, pb->rank);
	return strcmp(leaf, pb->name) == 0 && sys_members_by_rank(members, pb->rank) != NULL;
}

static int
load_domains(const Sysdb__Snapshot *snap, struct sys_state *s, struct fault *f)
{
	struct sys_domain *path[MAX_DOMAIN_DEPTH] = {s->domains};
	struct sys_members members                = sys_state_members(s);
	size_t             depth = 0, leaves = 0;

	if (snap->n_domains == 0 || snap->domains[0]->id != SYS_DOMAIN_ROOT_ID ||
	    snap->domains[0]->parent != 0)
		return fault_plain(f, -EPROTO, "a snapshot has no root of fault domains");
	for (size_t i = 1; i < snap->n_domains; i++) {
		const Sysdb__DomainNode *pb = snap->domains[i];
		struct sys_domain       *d;

		while (depth > 0 && path[depth]->id != pb->parent)
			depth--;
		if (path[depth]->id != pb->parent || depth + 1 == MAX_DOMAIN_DEPTH ||
		    !fits(path[depth], pb, &members))
			return fault_plain(f, -EPROTO,
					   "fault domain %" PRIu32 " of a snapshot has no place",
					   pb->id);
		d = sys_domain_node_new(pb->name, pb->id, pb->is_rank ? pb->rank : DAOS_RANK_NIL);
		if (d == NULL || sys_domain_attach(path[depth], d) < 0) {
			(void)sys_domain_free(d); /* not attached */
			return -ENOMEM;
		}
		path[++depth] = d;
		leaves += pb->is_rank;
	}
	if (leaves != members.n)
		return fault_plain(f, -EPROTO, "a snapshot has %zu members and %zu places for them",
				   members.n, leaves);
	return check_ids(snap, f);
}

static int
load_members(const Sysdb__Snapshot *snap, struct sys_state *s, struct fault *f)
{
	if (snap->n_members > MAX_MEMBERS)
		return fault_plain(f, -EPROTO, "a snapshot has %zu members", snap->n_members);
	for (size_t i = 0; i < snap->n_members; i++) {
		struct sys_member *m;
		int                r;

		if (i > 0 && snap->members[i]->rank <= snap->members[i - 1]->rank)
			return fault_plain(f, -EPROTO, "members of a snapshot are out of order");
		m = sys_stored_new();
		if (m == NULL)
			return -ENOMEM;
		r = sys_member_from_pb(snap->members[i], m, f);
		if (r < 0) {
			sys_stored_unref(m);
			return r;
		}
		if (sys_uuid_index_reserve(&s->by_uuid, s->members.n + 1) < 0 ||
		    vec_push(&s->members, m) < 0) {
			sys_stored_unref(m);
			return -ENOMEM;
		}
		sys_uuid_index_add(&s->by_uuid, m);
	}
	return 0;
}

static int
load_attrs(const Sysdb__Snapshot *snap, struct sys_state *s, struct fault *f)
{
	for (size_t i = 0; i < snap->n_attrs; i++) {
		const Sysdb__Attr *a = snap->attrs[i];

		if (a->key[0] == '\0' || a->value[0] == '\0' ||
		    (i > 0 && strcmp(snap->attrs[i - 1]->key, a->key) >= 0))
			return fault_plain(f, -EPROTO, "attributes of a snapshot are out of order");
		if (sys_state_append_attr(s, a->key, a->value) < 0)
			return -ENOMEM;
	}
	return 0;
}

static int
load_pools(const Sysdb__Snapshot *snap, struct sys_state *s, struct fault *f)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < snap->n_pools; i++) {
		if (i > 0 && strcmp(snap->pools[i - 1]->uuid, snap->pools[i]->uuid) >= 0)
			return fault_plain(f, -EPROTO, "pools of a snapshot are out of order");
		r = sys_state_put_pool(s, snap->pools[i], 0, f);
	}
	return r;
}

int
sys_snapshot_unpack(const void *data, size_t len, struct sys_state *ret, struct fault *f)
{
	struct sys_state s;
	Sysdb__Record   *rec;
	Sysdb__Snapshot *snap;
	int              r = sys_record_unpack(data, len, &rec, f);

	if (r < 0)
		return r;
	r = record_unpack(&sysdb__snapshot__descriptor, rec->body.data, rec->body.len, &snap);
	message_defuse(snap);
	sysdb__record__free_unpacked(rec, NULL);
	if (r == -EPROTO)
		return fault_plain(f, r, "a snapshot cannot be decoded");
	if (r < 0)
		return r;
	r = sys_state_init(&s);
	if (r == 0) {
		s.data_version = snap->data_version;
		s.map_version  = snap->map_version;
		s.next_rank    = snap->next_rank;
		s.admin_ns     = snap->admin_ns;
		s.admin_gaps.n = MIN(snap->n_admin_gaps & ~(size_t)1, ARRAY_SIZE(s.admin_gaps.bounds));
		for (size_t i = 0; i < s.admin_gaps.n; i++)
			s.admin_gaps.bounds[i] = snap->admin_gaps[i];
		r              = load_members(snap, &s, f);
		if (r == 0)
			r = load_domains(snap, &s, f);
		if (r == 0)
			r = load_attrs(snap, &s, f);
		if (r == 0)
			r = load_pools(snap, &s, f);
		if (r < 0)
			sys_state_fini(&s);
	}
	sysdb__snapshot__free_unpacked(snap, NULL);
	if (r == 0)
		*ret = s;
	return r;
}
