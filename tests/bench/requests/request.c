/*
 * A request is written in the wire format and then decoded, so no code here knows a message type.
 * Only the sample values go by the names of fields; an unknown field stays empty unless it grows.
 */
#include "request.h"

#include <stdio.h>
#include <string.h>

#include "common/hostlist.h"
#include "common/ranks.h"
#include "common/str.h"
#include "common/version.h"
#include "security/revocation.h"
#include "server/request/request_limits.h"

#define MESSAGE_MAX (4 * MIB)
#define ATTRIBUTES  200000 /* as many as fit into the database, with keys of three letters */
#define RANKS       20000  /* of the system; some handlers refuse a list with others */
#define HOSTS       9750
#define RESERVED    2048

/* Fields whose cost depends on their content. `most`: a limit of the handler. */
static const struct variant {
	const char *field, *name;
	size_t      most;
} variants[] = {
    {"ranks", "ranges"},
    {"ranks", "scattered"},
    {"ranks", "members", RANKS},
    {"hosts", "members", HOSTS},
    {"hosts", "ranges"},
    {"hosts", "scattered"},
    {"hosts", "names"},
    {"attributes", "delete", 256 * KIB / 8},
    {"attributes", "set", 256 * KIB / 9},
    {"entries", "users", 1630},
    {"acl", "users", 1630},
    {"addresses", "members", 1024},
    {"names", "members", 1024},
    {"names", "repeated"},
    {"mutes", "hosts", 2048},
    {"certificates", "serials", SEC_REVOCATIONS_MAX},
};

static const ProtobufCFieldDescriptor *
grown_field(const struct shape *s)
{
	return s->depth > 0 ? s->path[s->depth - 1] : NULL;
}

static const struct variant *
variant_of(const struct shape *s)
{
	const ProtobufCFieldDescriptor *field = grown_field(s);
	unsigned                        skip  = s->variant;

	if (field == NULL || field->type == PROTOBUF_C_TYPE_BYTES)
		return NULL;
	for (size_t i = 0; i < ARRAY_SIZE(variants); i++)
		if (str_eq(variants[i].field, field->name) && skip-- == 0)
			return &variants[i];
	return NULL;
}

static bool
is_variant(const struct shape *s, const char *field, const char *name)
{
	const struct variant *v = variant_of(s);

	return v != NULL && str_eq(v->field, field) && (name == NULL || str_eq(v->name, name));
}

/* ---- sample values ---- */

static bool
is_one_of(const char *name, const char *names)
{
	size_t len = strlen(name);

	for (const char *at = names; (at = strstr(at + 1, name)) != NULL;)
		if (at[-1] == ' ' && at[len] == ' ')
			return true;
	return false;
}

/* Consecutive numbers give keys from all over the table. */
static void
add_key(size_t i, struct strbuf *out)
{
	static const char letters[] =
	    "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
	size_t k = i * 7919 % ATTRIBUTES;

	strbuf_addf(out, "%c%c%c", letters[k / 62 / 62], letters[k / 62 % 62], letters[k % 62]);
}

/* Addresses are those of the loopback network. */
static void
sample_text(const struct shape *s, const char *name, size_t i, struct strbuf *out)
{
	static const struct {
		const char *names, *text;
	} fixed[] = {
	    {" sys ", DAOS_DEFAULT_SYSTEM "-" DAOS_VERSION},
	    {" user user_group owner_user owner_group ", "u@"},
	    {" principal ", "u:u@"},
	    {" machine ", "client"},
	    {" check ", "CLOCK_SKEW"},
	    {" login ", "root@a"},
	    {" old_address ", "127.1.0.9:10001"},
	};
	bool is_prop =
	    strstr(s->type->name, "SystemSetProp") || strstr(s->type->name, "SystemGetProp");
	unsigned high = (s->serial + i) / 250 % 250, low = (s->serial + i) % 250 + 1;

	for (size_t k = 0; k < ARRAY_SIZE(fixed); k++)
		if (is_one_of(name, fixed[k].names))
			strbuf_add(out, fixed[k].text);
	if (is_one_of(name, " id pool_id "))
		strbuf_addf(out, "pool%u",
			    strstr(s->type->name, "Destroy") ? s->serial % 97 + 1 : 0);
	else if (is_one_of(name, " uuid uuids handles cont_id pool_uuid "))
		strbuf_addf(out, "%08x-0000-4000-8000-%012zx", s->serial, i + 1);
	else if (is_one_of(name, " key keys ") && is_prop)
		strbuf_add(out, "pool_scrub_mode");
	else if (is_one_of(name, " key keys "))
		add_key(i, out);
	else if (str_eq(name, "value") && !is_variant(s, "attributes", "delete"))
		strbuf_add(out, is_prop ? "lazy" : "v");
	else if (str_eq(name, "strval"))
		strbuf_addf(out, "pool%u", strstr(s->type->name, "SetProp") ? 0 : s->serial);
	else if (is_one_of(name, " entries acl "))
		strbuf_addf(out, "A::u%zu@:r", i);
	else if (str_eq(name, "ranks") && !is_variant(s, "hosts", NULL) &&
		 !str_eq(s->type->name, "admin.ReserveReq"))
		strbuf_add(out, "1");
	else if (is_one_of(name, " addresses names host "))
		strbuf_addf(out, "127.1.%zu.%zu:10001", i % RESERVED / 250, i % RESERVED % 250 + 1);
	else if (str_eq(name, "TargetFolder") && s->folder != NULL)
		strbuf_add(out, s->folder);
	else if (str_eq(name, "seen"))
		strbuf_add(out, s->seen);
	else if (str_eq(name, "serial"))
		strbuf_addf(out, "7%031zX", i * 7919 % SEC_REVOCATIONS_MAX);
	else if (str_eq(name, "name"))
		strbuf_pad(out, 'n', SEC_NAME_SIZE - 1);
	else if (is_one_of(name, " addr address new_address replicas "))
		strbuf_addf(out, "127.9.%u.%u:10001", high, low);
	else if (is_one_of(name, " uri secondary_uris "))
		strbuf_addf(out, "ofi+tcp://127.9.%u.%u:31416", high, low);
	else if (str_eq(name, "srvFaultDomain"))
		strbuf_addf(out, "/host%u", s->serial);
}

/* Rank 0 is left alone: it is the only one with an engine. */
static uint64_t
sample_number(const struct shape *s, const ProtobufCFieldDescriptor *field, size_t i)
{
	if (field->type == PROTOBUF_C_TYPE_BOOL)
		return s->flags;
	if (str_eq(field->name, "rank") && str_eq(s->type->name, "mgmt.JoinReq"))
		return DAOS_RANK_NIL;
	if (field == grown_field(s) && is_variant(s, "ranks", "scattered"))
		return 2 * (RANK_SET_MAX_RANGE - i) - 1;
	if (field == grown_field(s) && is_variant(s, "ranks", "members")) /* the odd ones first */
		return RANKS - 2 * (i % (RANKS / 2)) - (i < RANKS / 2);
	if (str_eq(field->name, "tier_bytes"))
		return i == 0 ? GIB : 0;
	if (str_eq(field->name, "uid"))
		return (uint64_t)s->serial << 32 | i;
	if (is_one_of(field->name, " limit state_mask "))
		return UINT32_MAX;
	if (str_eq(field->name, "duration_s"))
		return 86400;
	if (str_eq(field->name, "system_id") && str_eq(s->type->name, "admin.SystemInfo"))
		return 1;
	if (is_one_of(field->name, " id type number nctxs op_code incarnation "))
		return 1;
	return field->label == PROTOBUF_C_LABEL_REPEATED || str_eq(field->name, "rank") ? i + 1 : 0;
}

/* Entries of a list that does not grow. */
static size_t
sample_count(const struct shape *s, const ProtobufCFieldDescriptor *field)
{
	if (str_eq(field->name, "tier_bytes"))
		return 2;
	if (str_eq(field->name, "replicas"))
		return str_eq(s->type->name, "admin.SystemInfo");
	return is_one_of(field->name, " properties entries addresses names mutes certificates ");
}

/* A full list of revocations, in n bytes. */
static void
revocations_text(size_t n, struct strbuf *out)
{
	for (size_t i = 0; i < SEC_REVOCATIONS_MAX && out->len + 100 < n; i++)
		strbuf_addf(out, "4000000000000\trevoked\t7%031zX\t\tname\tadmin\n", i);
	strbuf_pad(out, 'a', n - out->len);
}

/* The mock hosts of storm are among the first addresses. */
static void
long_text(const struct shape *s, size_t n, struct strbuf *out)
{
	bool   is_ranks = is_variant(s, "ranks", NULL), names = is_variant(s, "hosts", "names");
	size_t step = is_ranks || names ? RANK_SET_MAX_RANGE - 1 : 256;

	if (str_eq(s->type->name, "admin.SyncRevokedReq") &&
	    str_eq(grown_field(s)->name, "entries")) {
		revocations_text(n, out);
		return;
	}
	if (is_variant(s, "hosts", "members")) {
		for (size_t i = 0; i < n; i += 250)
			strbuf_addf(out, "%s127.1.%zu.[1-%zu]", i > 0 ? "," : "", i / 250,
				    MIN(n - i, (size_t)250));
		return;
	}
	if (!is_ranks && !is_variant(s, "hosts", NULL)) {
		strbuf_pad(out, 'a', n);
		return;
	}
	if (str_eq(variant_of(s)->name, "scattered"))
		step = 1;
	for (size_t i = 0; i < n; i += step) {
		size_t count = MIN(step, n - i), odd = 2 * (n - i) - 1;

		strbuf_add(out, i > 0 ? "," : "");
		if (is_ranks && step == 1)
			strbuf_addf(out, "%zu", odd);
		else if (is_ranks)
			strbuf_addf(out, "%zu-%zu", i + 1, i + count);
		else if (names)
			strbuf_addf(out, "h[%zu-%zu].invalid", i + 1, i + count);
		else if (step == 1)
			strbuf_addf(out, "127.%zu.%zu.%zu", 1 + odd / 65536, odd / 256 % 256,
				    odd % 256);
		else
			strbuf_addf(out, "127.%zu.%zu.[0-%zu]", 1 + i / 65536, i / 256 % 256,
				    count - 1);
	}
}

/* ---- the wire format ---- */

static void
put_varint(struct strbuf *out, uint64_t v)
{
	for (; v >= 0x80; v >>= 7)
		strbuf_add_char(out, (char)(v | 0x80));
	strbuf_add_char(out, (char)v);
}

static void
put_bytes(struct strbuf *out, const ProtobufCFieldDescriptor *field, const struct strbuf *bytes)
{
	put_varint(out, field->id << 3 | PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED);
	put_varint(out, bytes->len);
	strbuf_add_len(out, strbuf_str(bytes), bytes->len);
}

static void
put_number(struct strbuf *out, const ProtobufCFieldDescriptor *field, uint64_t v)
{
	ProtobufCType t    = field->type;
	bool          wide = t == PROTOBUF_C_TYPE_FIXED64 || t == PROTOBUF_C_TYPE_SFIXED64 ||
		    t == PROTOBUF_C_TYPE_DOUBLE;
	bool narrow = t == PROTOBUF_C_TYPE_FIXED32 || t == PROTOBUF_C_TYPE_SFIXED32 ||
		      t == PROTOBUF_C_TYPE_FLOAT;

	if (!wide && !narrow) {
		put_varint(out, field->id << 3 | PROTOBUF_C_WIRE_TYPE_VARINT);
		put_varint(out, v);
		return;
	}
	put_varint(out, field->id << 3 |
			    (wide ? PROTOBUF_C_WIRE_TYPE_64BIT : PROTOBUF_C_WIRE_TYPE_32BIT));
	for (int i = 0; i < (wide ? 8 : 4); i++, v >>= 8)
		strbuf_add_char(out, (char)v);
}

/* Where in the request a value goes. */
struct place {
	const struct shape *shape;
	size_t              n;
	size_t              depth;
	bool                on_path; /* to the field that grows */
	size_t              index;   /* in the nearest list */
};

static void put_message(struct strbuf *out, const ProtobufCMessageDescriptor *type,
			struct place at);

static void
put_value(struct strbuf *out, const ProtobufCFieldDescriptor *field, struct place at)
{
	_cleanup_(strbuf_fini) struct strbuf bytes = STRBUF_INIT;

	if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
		at.depth++;
		put_message(&bytes, field->descriptor, at);
	} else if (field->type != PROTOBUF_C_TYPE_STRING && field->type != PROTOBUF_C_TYPE_BYTES) {
		put_number(out, field, sample_number(at.shape, field, at.index));
		return;
	} else if (at.on_path) {
		long_text(at.shape, at.n, &bytes);
	} else {
		sample_text(at.shape, field->name, at.index, &bytes);
	}
	put_bytes(out, field, &bytes);
}

static void
put_message(struct strbuf *out, const ProtobufCMessageDescriptor *type, struct place at)
{
	const ProtobufCFieldDescriptor *next = at.on_path ? at.shape->path[at.depth] : NULL;

	for (unsigned k = 0; k < type->n_fields && at.depth < SHAPE_DEPTH_MAX; k++) {
		const ProtobufCFieldDescriptor *field   = &type->fields[k];
		bool                            is_list = field->label == PROTOBUF_C_LABEL_REPEATED;
		bool         grows = field == next && at.depth + 1 == at.shape->depth;
		size_t       count = field == next || !is_list ? 1 : sample_count(at.shape, field);
		struct place inner = at;

		if ((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) && field != next &&
		    !str_eq(field->name, "strval"))
			continue;
		inner.on_path = field == next && !(grows && is_list);
		for (size_t i = 0; i < (grows && is_list ? at.n : count); i++) {
			inner.index = is_list ? i + (grows ? at.shape->first : 0) : at.index;
			put_value(out, field, inner);
		}
	}
}

ProtobufCMessage *
shape_build(const struct shape *s, size_t n)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

	put_message(&out, s->type, (struct place){.shape = s, .n = n, .on_path = s->depth > 0});
	if (strbuf_error(&out) != 0 || out.len > MESSAGE_MAX)
		return NULL;
	return protobuf_c_message_unpack(s->type, NULL, out.len, (const uint8_t *)strbuf_str(&out));
}

/* ---- limits ---- */

static bool
is_valid_list(const struct shape *s, size_t n)
{
	_cleanup_(strbuf_fini) struct strbuf     text  = STRBUF_INIT;
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	struct hostset                          *hosts = NULL;
	bool                                     valid;

	if (!is_variant(s, "ranks", NULL) && !is_variant(s, "hosts", NULL))
		return true;
	long_text(s, n, &text);
	if (is_variant(s, "ranks", NULL))
		return rank_set_parse(&ranks, strbuf_str(&text), NULL) == 0;
	valid = hostset_parse(strbuf_str(&text), &hosts, NULL) == 0;
	hostset_free(hosts);
	return valid;
}

static bool
is_legal(const struct shape *s, size_t n)
{
	const struct variant *v = variant_of(s);
	ProtobufCMessage     *m;
	bool                  legal;

	if (v != NULL && v->most > 0 && n > v->most)
		return false;
	m     = shape_build(s, n);
	legal = m != NULL && srv_request_check_limits(m, NULL) == 0 && is_valid_list(s, n);
	if (m != NULL)
		protobuf_c_message_free_unpacked(m, NULL);
	return legal;
}

size_t
shape_largest(const struct shape *s)
{
	size_t good = 0, bad = 1;

	if (s->depth == 0)
		return is_legal(s, 1);
	if (variant_of(s) != NULL && variant_of(s)->most > 0 && is_legal(s, variant_of(s)->most))
		return variant_of(s)->most;
	while (is_legal(s, bad)) {
		good = bad;
		bad *= 2;
	}
	/* Most limits are at a power of two, and a hundredth more costs nothing. */
	while (bad - good > 1 + good / 100 && is_legal(s, good + 1 + good / 100)) {
		size_t middle = (good + bad) / 2;

		*(is_legal(s, middle) ? &good : &bad) = middle;
	}
	return good;
}

/* ---- the shapes of a type ---- */

static bool
has_flags(const ProtobufCMessageDescriptor *type)
{
	for (unsigned k = 0; k < type->n_fields; k++)
		if (type->fields[k].type == PROTOBUF_C_TYPE_BOOL)
			return true;
	return false;
}

static void
each_variant(struct shape s, void (*fn)(struct shape *s, void *arg), void *arg)
{
	do {
		s.flags = false;
		fn(&s, arg);
		s.flags = true;
		if (has_flags(s.type))
			fn(&s, arg);
		s.variant++;
	} while (variant_of(&s) != NULL);
}

static void
each_field(struct shape s, const ProtobufCMessageDescriptor *type,
	   void (*fn)(struct shape *s, void *arg), void     *arg)
{
	if (s.depth++ == SHAPE_DEPTH_MAX)
		return;
	for (unsigned k = 0; k < type->n_fields; k++) {
		const ProtobufCFieldDescriptor *field = &type->fields[k];

		s.path[s.depth - 1] = field;
		if (field->label == PROTOBUF_C_LABEL_REPEATED ||
		    field->type == PROTOBUF_C_TYPE_STRING || field->type == PROTOBUF_C_TYPE_BYTES)
			each_variant(s, fn, arg);
		if (field->type == PROTOBUF_C_TYPE_MESSAGE)
			each_field(s, field->descriptor, fn, arg);
	}
}

void
shape_each(const ProtobufCMessageDescriptor *type, void (*fn)(struct shape *s, void *arg),
	   void                             *arg)
{
	each_variant((struct shape){.type = type}, fn, arg);
	each_field((struct shape){.type = type}, type, fn, arg);
}

const char *
shape_name(const struct shape *s, char *buf, size_t size)
{
	_cleanup_(strbuf_fini) struct strbuf name = STRBUF_INIT;

	for (size_t i = 0; i < s->depth; i++)
		strbuf_addf(&name, "%s%s", i > 0 ? "." : "", s->path[i]->name);
	if (variant_of(s) != NULL)
		strbuf_addf(&name, ":%s", variant_of(s)->name);
	(void)snprintf(buf, size, "%s%s", s->depth > 0 ? strbuf_str(&name) : "plain",
		       s->flags ? "+flags" : "");
	return buf;
}
