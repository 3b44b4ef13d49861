/*
 * Upstream's raft log: MessagePack entries in the bbolt bucket "logs". The commit index is not
 * stored, so every entry is applied. Entries that the snapshot contains are not decoded.
 */
#include <endian.h>
#include <inttypes.h>
#include <msgpack.h>

#include "migrate/migrate_private.h"

enum { TYPE_COMMAND = 0, TYPE_NO_OP = 1, TYPE_BARRIER = 4, TYPE_CONFIGURATION = 5 };

/* First bytes of MessagePack containers. */
enum { FIXMAP = 0x80, FIXARRAY = 0x90, FIX_COUNT = 0x0f, ARRAY16 = 0xdc, MAP32 = 0xdf };

/*
 * msgpack-c allocates as many elements as a container claims to have, up to 2^32. It therefore gets
 * only scalars. Upstream's containers all have the short header of up to 15 elements.
 */
struct cursor {
	struct mig_bytes data;
	size_t           at;
	bool             failed;
};

static unsigned
next_container(struct cursor *c, uint8_t kind)
{
	c->failed = c->failed || c->at >= c->data.len || (c->data.p[c->at] & ~FIX_COUNT) != kind;
	return c->failed ? 0 : c->data.p[c->at++] & FIX_COUNT;
}

static bool
is_container(uint8_t first)
{
	return (first >= FIXMAP && first <= FIXARRAY + FIX_COUNT) ||
	       (first >= ARRAY16 && first <= MAP32);
}

/* Strings point into the input. Nil after an error. */
static msgpack_object
next_scalar(struct cursor *c)
{
	msgpack_object   value = {.type = MSGPACK_OBJECT_NIL};
	msgpack_unpacked result;

	msgpack_unpacked_init(&result);
	c->failed = c->failed || c->at >= c->data.len || is_container(c->data.p[c->at]) ||
		    msgpack_unpack_next(&result, (const char *)c->data.p, c->data.len, &c->at) !=
			MSGPACK_UNPACK_SUCCESS;
	if (!c->failed)
		value = result.data;
	msgpack_unpacked_destroy(&result);
	return value;
}

static struct mig_bytes
next_bytes(struct cursor *c)
{
	msgpack_object value = next_scalar(c);

	if (value.type == MSGPACK_OBJECT_STR && value.via.str.size > 0)
		return mig_bytes_of(value.via.str.ptr, value.via.str.size);
	if (value.type == MSGPACK_OBJECT_BIN && value.via.bin.size > 0)
		return mig_bytes_of(value.via.bin.ptr, value.via.bin.size);
	return mig_bytes_of("", 0);
}

static uint64_t
next_uint(struct cursor *c)
{
	msgpack_object value = next_scalar(c);

	c->failed = c->failed || value.type != MSGPACK_OBJECT_POSITIVE_INTEGER;
	return c->failed ? 0 : value.via.u64;
}

struct entry {
	uint64_t         index;
	uint64_t         term;
	uint64_t         type;
	struct mig_bytes data;
};

static bool
decode_entry(struct mig_bytes value, struct entry *e)
{
	struct cursor c = {.data = value};

	*e = (struct entry){.type = UINT64_MAX};
	for (unsigned n = next_container(&c, FIXMAP); n > 0; n--) {
		struct mig_bytes key = next_bytes(&c);

		if (mig_bytes_equal(key, "Index"))
			e->index = next_uint(&c);
		else if (mig_bytes_equal(key, "Term"))
			e->term = next_uint(&c);
		else if (mig_bytes_equal(key, "Type"))
			e->type = next_uint(&c);
		else if (mig_bytes_equal(key, "Data"))
			e->data = next_bytes(&c);
		else
			(void)next_scalar(&c); /* not needed */
	}
	return !c.failed && c.at == value.len && e->type != UINT64_MAX && e->term > 0;
}

static void
read_server(struct cursor *c, struct mig_db *db)
{
	struct mig_bytes address = mig_bytes_of("", 0);
	bool             voter   = true;

	for (unsigned n = next_container(c, FIXMAP); n > 0; n--) {
		struct mig_bytes key = next_bytes(c);

		if (mig_bytes_equal(key, "Address"))
			address = next_bytes(c);
		else if (mig_bytes_equal(key, "Suffrage"))
			voter = next_uint(c) == 0;
		else
			(void)next_scalar(c); /* not needed */
	}
	mig_db_add_server(db, address, voter);
}

static int
read_configuration(struct mig_bytes data, struct mig_db *db, struct fault *f)
{
	struct cursor c = {.data = data};

	if (next_container(&c, FIXMAP) != 1 || !mig_bytes_equal(next_bytes(&c), "Servers"))
		c.failed = true;
	db->status.n_servers = 0;
	for (unsigned n = next_container(&c, FIXARRAY); n > 0; n--)
		read_server(&c, db);
	return c.failed ? fault_plain(f, -EPROTO, "the list of replicas cannot be decoded") : 0;
}

static int
apply_entry(const struct entry *e, struct mig_db *db, struct fault *f)
{
	struct sys_ms_entry *last = &db->status.last_entry;

	*last = (struct sys_ms_entry){.index = e->index, .term = e->term, .op = "barrier"};
	switch (e->type) {
	case TYPE_COMMAND:
		return mig_state_apply(e->data, &db->image, last, f);
	case TYPE_CONFIGURATION:
		(void)snprintf(last->op, sizeof(last->op), "configuration");
		return read_configuration(e->data, db, f);
	case TYPE_NO_OP:
	case TYPE_BARRIER:
		return e->data.len == 0 ? 0 : fault_plain(f, -EPROTO, "a barrier has a payload");
	default:
		return fault_plain(f, -EPROTO, "unknown type %" PRIu64, e->type);
	}
}

/* 0 when the value has another length. */
static uint64_t
big_endian(struct mig_bytes value)
{
	uint64_t n = 0;

	if (value.len == sizeof(n))
		memcpy(&n, value.p, sizeof(n));
	return be64toh(n);
}

static int
visit_entry(struct mig_bytes key, struct mig_bytes value, void *arg, struct fault *f)
{
	struct mig_db       *db    = arg;
	struct mig_position *at    = &db->position;
	uint64_t             index = big_endian(key);
	struct entry         e;
	int                  r;

	if (index == 0)
		return fault_plain(f, -EPROTO, "a log entry has an invalid key");
	if (index <= at->index)
		return 0;
	if (index != at->index + 1)
		return fault_plain(f, -EPROTO,
				   "entries %" PRIu64 " to %" PRIu64
				   " are neither in the log nor in a snapshot",
				   at->index + 1, index - 1);
	if (!decode_entry(value, &e) || e.index != index)
		return fault_plain(f, -EPROTO, "log entry %" PRIu64 " is damaged", index);
	if (e.term < db->status.last_entry.term)
		return fault_plain(f, -EPROTO, "the term falls at log entry %" PRIu64, index);
	r = apply_entry(&e, db, f);
	if (r == -EPROTO)
		fault_wrap(f, "log entry %" PRIu64, index);
	at->index      = index;
	at->term       = e.term;
	at->written_ns = MAX(at->written_ns, db->status.last_entry.time_ns);
	return r;
}

static int
visit_setting(struct mig_bytes key, struct mig_bytes value, void *arg, struct fault *f)
{
	struct mig_db *db = arg;

	if (mig_bytes_equal(key, "CurrentTerm"))
		db->status.term = big_endian(value);
	return 0;
}

int
mig_log_replay(struct mig_bytes file, struct mig_db *db, struct fault *f)
{
	struct mig_bolt bolt;
	int             r = mig_bolt_open(file, &bolt, f);

	if (r < 0)
		return r;
	if (bolt.lost_meta)
		mig_db_warn(
		    db,
		    "one meta page of daos_system.db is damaged, so its last write may be missing");
	r = mig_bolt_walk(&bolt, "conf", visit_setting, db, f);
	if (r == 0)
		r = mig_bolt_walk(&bolt, "logs", visit_entry, db, f);
	if (r == 0 && db->position.index == 0 && db->status.term > 0)
		return fault_plain(f, -EPROTO,
				   "it has been in use, but there is no log entry and no snapshot");
	return r;
}
