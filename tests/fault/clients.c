/*
 * usage: clients CERT_DIR WRITERS ENGINES BYTES PAUSE_MS HOST:PORT…
 *
 * Clients of a management service that is being disturbed, and their history on standard output as `check` reads it.
 * They go on until they are killed, and repeat nothing that may have happened under the same name.
 *
 * A writer sets or deletes an attribute and, in the same request, notes the request's number in an attribute of its
 * own, with BYTES digits at least so that the log can be made to grow. Then it reads all attributes, from any replica.
 * What it reads is a state at or after its write only if its note is there: other answers are old, which reads may be, and
 * are not recorded; it asks again. Each write also goes to one of two attributes that are the writer's own, in turn: were it
 * lost, the next read would show it. Two more change a property and the exclusion of an engine; they leave their note afterwards, and ask a
 * replica that has it.
 *
 * An engine joins with a fresh UUID until it is answered, now and then at the address of the one before; then again with
 * its rank; then another host tries to join with the same UUID.
 */
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/str.h"
#include "common/uuid.h"
#include "common/version.h"
#include "config/transport.h"
#include "mgmt/mgmt.pb-c.h"
#include "rpc/rpc.h"

#define KEYS        4
#define DELETE_EACH 8    /* writes */
#define TRY_MS      3000 /* longer than an election */
#define READ_MS     500  /* a replica that hangs shall not keep writers from writing */
#define RETRY_MS    100
#define READS_MAX   20 /* until the note is there */
#define SERVERS_MAX 5
#define NOTE_MAX    16384
#define CHANGERS    2
#define REUSE_EACH  4 /* engines */

typedef Mgmt__SystemSetAttrReq__AttributesEntry set_entry;

/* What an engine does next; the last is another host with its UUID, which must be refused. */
enum step { STEP_JOIN, STEP_AGAIN, STEP_DOUBLE, _STEP_MAX };

struct clients;

/* What a changer changes. */
enum target { TARGET_PROPERTY, TARGET_EXCLUSION };

struct client {
	struct clients     *all;
	uint32_t            index;
	uint32_t            server; /* the leader, as far as is known */
	struct sec_tls     *tls;
	enum sec_component  component;
	struct rpc_channel *ch[SERVERS_MAX];
	struct loop_timer  *pause;
	void (*next)(struct client *);
	uint32_t asked; /* for what it has */
	uint32_t reads; /* since the last write */
	uint32_t done;  /* writes */
	uint64_t start; /* of the write or join under way, 0: none */
	uint64_t number;
	uint32_t n_formats; /* since it took that number */
	enum target target; /* of a changer */
	/* an engine */
	uint64_t    incarnation;
	struct uuid uuid;
	uint32_t    rank;
	enum step   step;
};

struct clients {
	struct loop   *loop;
	struct rpc_io *io;
	struct client *v;
	char          *sys;
	char          *hosts[SERVERS_MAX];
	uint32_t       ports[SERVERS_MAX];
	uint32_t       n_servers;
	uint64_t       numbers; /* writes begun */
	uint64_t       random;
	uint32_t       bytes; /* of a note */
	uint32_t       pause_ms; /* between two requests of a writer */
	uint32_t       spare; /* rank of an engine that has joined and is left to be excluded; UINT32_MAX: none yet */
};

static uint64_t
now_ns(void)
{
	struct timespec ts;

	clock_gettime(CLOCK_MONOTONIC, &ts);
	return (uint64_t)ts.tv_sec * 1000000000 + (uint64_t)ts.tv_nsec;
}

static uint32_t
below(struct clients *all, uint32_t n)
{
	all->random = all->random * 6364136223846793005 + 1442695040888963407;
	return (uint32_t)(all->random >> 33) % n;
}

/* ---- calls ---- */

static void
pause_over(struct loop_timer *t, void *arg)
{
	struct client *c = arg;

	c->next(c);
}

/* After a failure: the leader that was named, or the next replica, over a new connection. */
static void
failed(struct client *c, const struct rpc_status *st)
{
	const struct clients *all  = c->all;
	uint32_t              next = (c->server + 1) % all->n_servers;

	for (uint32_t i = 0; st->leader_hint != NULL && i < all->n_servers; i++) {
		_cleanup_(freep) char *name = str_format("%s:%u", all->hosts[i], all->ports[i]);

		if (name != NULL && str_eq(name, st->leader_hint))
			next = i;
	}
	c->ch[c->server] = rpc_channel_free(c->ch[c->server]);
	c->server        = next;
	loop_timer_start(c->pause, RETRY_MS, 0);
}

static void
call(struct client *c, uint32_t server, const char *method, const ProtobufCMessage *req,
     uint64_t deadline_ms, rpc_reply_cb cb)
{
	struct clients         *all = c->all;
	struct rpc_channel    **ch  = &c->ch[server];
	struct rpc_channel_opts o   = {.host      = all->hosts[server],
				       .port      = (uint16_t)all->ports[server],
				       .tls       = c->tls,
				       .component = c->component};
	int                     r   = *ch != NULL ? 0 : rpc_channel_new(all->io, &o, ch);

	if (r == 0)
		r = rpc_channel_call(*ch, &mgmt__mgmt_svc__descriptor, method, req, deadline_ms, cb,
				     c, NULL);
	if (r < 0) {
		fprintf(stderr, "clients: %s: %s\n", method, strerror(-r));
		loop_timer_start(c->pause, RETRY_MS, 0);
	}
}

/* ---- writers ---- */

static const char *
value_of(const Mgmt__SystemGetAttrResp *resp, const char *key)
{
	for (size_t i = 0; i < resp->n_attributes; i++)
		if (str_eq(resp->attributes[i]->key, key))
			return resp->attributes[i]->value;
	return "-";
}

static void read_next(struct client *c);
static void write_next(struct client *c);

static void
record_read(const struct client *c, const char *key, const char *value)
{
	printf("read %s %s %" PRIu64 " %" PRIu64 "\n", key, value, c->start, now_ns());
}

static void
was_read(const struct rpc_status *st, const ProtobufCMessage *msg, void *arg)
{
	const Mgmt__SystemGetAttrResp *resp = (const Mgmt__SystemGetAttrResp *)msg;
	struct client                 *c    = arg;
	char                           name[32], number[NOTE_MAX];

	(void)snprintf(name, sizeof(name), "writer%u", c->index);
	(void)snprintf(number, sizeof(number), "%0*" PRIu64, (int)c->all->bytes, c->number);
	c->next = write_next;
	if (st->code != RPC_OK) {
		c->ch[c->asked] = rpc_channel_free(c->ch[c->asked]);
	} else if (!str_eq(value_of(resp, name), number)) {
		c->asked = c->server;
		c->next  = ++c->reads < READS_MAX ? read_next : write_next;
	} else {
		for (uint32_t k = 0; k < KEYS; k++) {
			(void)snprintf(name, sizeof(name), "key%u", k);
			record_read(c, name, value_of(resp, name));
		}
		for (uint32_t k = 0; k < 2; k++) {
			(void)snprintf(name, sizeof(name), "own%u-%u", c->index, k);
			record_read(c, name, value_of(resp, name));
		}
	}
	loop_timer_start(c->pause, c->all->pause_ms, 0);
}

static void
read_next(struct client *c)
{
	Mgmt__SystemGetAttrReq req = MGMT__SYSTEM_GET_ATTR_REQ__INIT;

	req.sys = c->all->sys;
	call(c, c->asked, "SystemGetAttr", &req.base, READ_MS, was_read);
}

static void
was_written(const struct rpc_status *st, const ProtobufCMessage *msg, void *arg)
{
	struct client *c = arg;

	if (st->code != RPC_OK) {
		failed(c, st);
		return;
	}
	printf("done %" PRIu64 " %" PRIu64 "\ndone own%" PRIu64 " %" PRIu64 "\n", c->number, now_ns(), c->number,
	       now_ns());
	c->done++;
	c->reads = 0;
	c->asked = below(c->all, 2) == 0 ? c->server : below(c->all, c->all->n_servers);
	read_next(c);
}

static void
write_next(struct client *c)
{
	Mgmt__SystemSetAttrReq req     = MGMT__SYSTEM_SET_ATTR_REQ__INIT;
	set_entry              rows[3] = {MGMT__SYSTEM_SET_ATTR_REQ__ATTRIBUTES_ENTRY__INIT,
					  MGMT__SYSTEM_SET_ATTR_REQ__ATTRIBUTES_ENTRY__INIT,
					  MGMT__SYSTEM_SET_ATTR_REQ__ATTRIBUTES_ENTRY__INIT};
	set_entry             *list[3] = {&rows[0], &rows[1], &rows[2]};
	char                   key[32], value[32], own[32], name[32], number[NOTE_MAX];
	bool                   deletes = below(c->all, DELETE_EACH) == 0;

	c->number = ++c->all->numbers;
	(void)snprintf(key, sizeof(key), "key%u", below(c->all, KEYS));
	(void)snprintf(value, sizeof(value), "v%" PRIu64, c->number);
	(void)snprintf(name, sizeof(name), "writer%u", c->index);
	(void)snprintf(number, sizeof(number), "%0*" PRIu64, (int)c->all->bytes, c->number);
	rows[0].key      = key;
	rows[0].value    = deletes ? (char[]){""} : value;
	rows[1].key      = name;
	rows[1].value    = number;
	(void)snprintf(own, sizeof(own), "own%u-%u", c->index, c->done % 2);
	rows[2].key      = own;
	rows[2].value    = value;
	req.sys          = c->all->sys;
	req.n_attributes = 3;
	req.attributes   = list;
	c->start         = now_ns();
	printf("write %" PRIu64 " %s %s %" PRIu64 "\nwrite own%" PRIu64 " %s %s %" PRIu64 "\n", c->number, key,
	       deletes ? "-" : value, c->start, c->number, own, value, c->start);
	call(c, c->server, "SystemSetAttr", &req.base, TRY_MS, was_written);
}

/* ---- changers ---- */

static void change_next(struct client *c);

static void
was_told(const struct rpc_status *st, const ProtobufCMessage *msg, void *arg)
{
	const Mgmt__SystemGetPropResp *props   = (const Mgmt__SystemGetPropResp *)msg;
	const Mgmt__SystemQueryResp   *members = (const Mgmt__SystemQueryResp *)msg;
	struct client                 *c       = arg;

	if (st->code != RPC_OK)
		c->ch[c->asked] = rpc_channel_free(c->ch[c->asked]);
	else if (c->target == TARGET_PROPERTY && props->n_properties == 1)
		record_read(c, "property",
			    str_eq(props->properties[0]->value, "0") ? "-" : props->properties[0]->value);
	else if (c->target == TARGET_EXCLUSION && members->n_members == 1)
		record_read(c, "exclusion",
			    str_eq(members->members[0]->state, "adminexcluded") ? "yes" : "-");
	c->next = change_next;
	loop_timer_start(c->pause, c->all->pause_ms, 0);
}

/* The note is there: what the same replica tells next is no older. */
static void
ask_for_change(struct client *c)
{
	Mgmt__SystemGetPropReq prop  = MGMT__SYSTEM_GET_PROP_REQ__INIT;
	Mgmt__SystemQueryReq   query = MGMT__SYSTEM_QUERY_REQ__INIT;
	char                  *key   = (char[]){"pool_scrub_thresh"};
	char                   rank[16];

	(void)snprintf(rank, sizeof(rank), "%u", c->all->spare);
	prop.sys = query.sys = c->all->sys;
	prop.n_keys          = 1;
	prop.keys            = &key;
	query.ranks          = rank;
	if (c->target == TARGET_PROPERTY)
		call(c, c->asked, "SystemGetProp", &prop.base, READ_MS, was_told);
	else
		call(c, c->asked, "SystemQuery", &query.base, READ_MS, was_told);
}

static void
note_was_read(const struct rpc_status *st, const ProtobufCMessage *msg, void *arg)
{
	struct client *c = arg;
	char           name[32], number[32];

	(void)snprintf(name, sizeof(name), "writer%u", c->index);
	(void)snprintf(number, sizeof(number), "%" PRIu64, c->number);
	if (st->code == RPC_OK &&
	    str_eq(value_of((const Mgmt__SystemGetAttrResp *)msg, name), number)) {
		ask_for_change(c);
		return;
	}
	if (st->code != RPC_OK)
		c->ch[c->asked] = rpc_channel_free(c->ch[c->asked]);
	c->next = change_next;
	loop_timer_start(c->pause, c->all->pause_ms, 0);
}

static void
note_was_left(const struct rpc_status *st, const ProtobufCMessage *msg, void *arg)
{
	Mgmt__SystemGetAttrReq req = MGMT__SYSTEM_GET_ATTR_REQ__INIT;
	struct client         *c   = arg;

	if (st->code != RPC_OK) {
		failed(c, st);
		return;
	}
	c->asked = below(c->all, c->all->n_servers);
	req.sys  = c->all->sys;
	call(c, c->asked, "SystemGetAttr", &req.base, READ_MS, note_was_read);
}

static void
leave_note(struct client *c)
{
	Mgmt__SystemSetAttrReq req  = MGMT__SYSTEM_SET_ATTR_REQ__INIT;
	set_entry              row  = MGMT__SYSTEM_SET_ATTR_REQ__ATTRIBUTES_ENTRY__INIT;
	set_entry             *list = &row;
	char                   name[32], number[32];

	c->number = ++c->all->numbers;
	c->start  = now_ns();
	(void)snprintf(name, sizeof(name), "writer%u", c->index);
	(void)snprintf(number, sizeof(number), "%" PRIu64, c->number);
	row.key          = name;
	row.value        = number;
	req.sys          = c->all->sys;
	req.n_attributes = 1;
	req.attributes   = &list;
	call(c, c->server, "SystemSetAttr", &req.base, TRY_MS, note_was_left);
}

static void
was_changed(const struct rpc_status *st, const ProtobufCMessage *msg, void *arg)
{
	struct client *c = arg;

	c->next = leave_note;
	if (st->code != RPC_OK) {
		failed(c, st);
		return;
	}
	printf("done %" PRIu64 " %" PRIu64 "\n", c->number, now_ns());
	leave_note(c);
}

static void
set_property(struct client *c)
{
	Mgmt__SystemSetPropReq                   req  = MGMT__SYSTEM_SET_PROP_REQ__INIT;
	Mgmt__SystemSetPropReq__PropertiesEntry  row  = MGMT__SYSTEM_SET_PROP_REQ__PROPERTIES_ENTRY__INIT;
	Mgmt__SystemSetPropReq__PropertiesEntry *list = &row;
	char                                     value[32];

	(void)snprintf(value, sizeof(value), "%" PRIu64, c->number);
	printf("write %" PRIu64 " property %s %" PRIu64 "\n", c->number, value, now_ns());
	row.key          = (char[]){"pool_scrub_thresh"};
	row.value        = value;
	req.sys          = c->all->sys;
	req.n_properties = 1;
	req.properties   = &list;
	call(c, c->server, "SystemSetProp", &req.base, TRY_MS, was_changed);
}

static void
exclude_or_clear(struct client *c)
{
	Mgmt__SystemExcludeReq req = MGMT__SYSTEM_EXCLUDE_REQ__INIT;
	char                   rank[16];

	(void)snprintf(rank, sizeof(rank), "%u", c->all->spare);
	req.sys   = c->all->sys;
	req.ranks = rank;
	req.clear = below(c->all, 2) == 0;
	printf("write %" PRIu64 " exclusion %s %" PRIu64 "\n", c->number, req.clear ? "-" : "yes", now_ns());
	call(c, c->server, "SystemExclude", &req.base, TRY_MS, was_changed);
}

static void
change_next(struct client *c)
{
	if (c->target == TARGET_EXCLUSION && c->all->spare == UINT32_MAX) {
		loop_timer_start(c->pause, RETRY_MS, 0);
		return;
	}
	c->number = ++c->all->numbers;
	if (c->target == TARGET_PROPERTY)
		set_property(c);
	else
		exclude_or_clear(c);
}

/* ---- engines ---- */

static void
has_joined(const struct rpc_status *st, const ProtobufCMessage *msg, void *arg)
{
	const Mgmt__JoinResp *resp = (const Mgmt__JoinResp *)msg;
	struct client        *c    = arg;

	if (st->code != RPC_OK && c->step != STEP_DOUBLE) {
		failed(c, st);
		return;
	}
	if (st->code == RPC_OK) {
		printf("join %s%s %u %u %" PRIu64 " %" PRIu64 "\n", c->uuid.s,
		       c->step == STEP_DOUBLE ? "-double" : "", resp->rank, resp->map_version,
		       c->start, now_ns());
		c->rank = resp->rank;
	}
	c->start = 0;
	c->step  = (c->step + 1) % _STEP_MAX;
	if (c->all->spare == UINT32_MAX) {
		c->all->spare = c->rank;
		c->step       = STEP_JOIN; /* nobody but a changer touches it any more */
	}
	loop_timer_start(c->pause, RETRY_MS, 0);
}

static void
join_next(struct client *c)
{
	Mgmt__JoinReq   req = MGMT__JOIN_REQ__INIT;
	struct timespec ts;
	char            uri[64], addr[64], domain[64];

	if (c->start == 0) {
		if (c->step == STEP_JOIN) {
			uuid_new(&c->uuid);
			c->n_formats = below(c->all, REUSE_EACH) != 0 ? 0 : c->n_formats + 1;
			if (c->n_formats == 0)
				c->number++;
		}
		clock_gettime(CLOCK_REALTIME, &ts);
		c->incarnation = (uint64_t)ts.tv_sec * 1000000000 + (uint64_t)ts.tv_nsec;
		c->start       = now_ns(); /* of the first try: each is the same request */
	}
	(void)snprintf(addr, sizeof(addr), "127.%u.%u.%u:%u",
		       (c->step == STEP_DOUBLE ? 128 : 16) + c->index, (unsigned)c->number / 250,
		       1 + (unsigned)c->number % 250, c->all->ports[0]);
	(void)snprintf(uri, sizeof(uri), "ofi+tcp://%.*s:31416", (int)strcspn(addr, ":"), addr);
	(void)snprintf(domain, sizeof(domain), "/engines%u-%" PRIu64, c->index, c->number);
	req.sys            = c->all->sys;
	req.uuid           = c->uuid.s;
	req.rank           = c->step == STEP_AGAIN ? c->rank : UINT32_MAX;
	req.uri            = uri;
	req.addr           = addr;
	req.nctxs          = 1 + c->n_formats; /* with the same number it would be refused */
	req.srvfaultdomain = domain;
	req.incarnation    = c->incarnation;
	call(c, c->server, "Join", &req.base, TRY_MS, has_joined);
}

/* ---- the whole ---- */

static int
load_tls(const char *dir, const char *name, enum sec_role role, struct sec_tls **ret)
{
	_cleanup_(freep) char *ca   = str_format("%s/daosCA.crt", dir);
	_cleanup_(freep) char *cert = str_format("%s/%s.crt", dir, name);
	_cleanup_(freep) char *key  = str_format("%s/%s.key", dir, name);
	struct cfg_transport   t    = {.ca_cert = ca, .cert = cert, .key = key};
	struct fault           f    = FAULT_INIT;
	char                   text[1024];
	int                    r =
            ca == NULL || cert == NULL || key == NULL ? -ENOMEM : sec_tls_load(&t, role, ret, &f);

	if (r < 0)
		fprintf(stderr, "clients: %s\n", fault_format(&f, text, sizeof(text)));
	return r;
}

static int
add_server(struct clients *all, const char *text)
{
	const char *colon = strrchr(text, ':');

	if (colon == NULL || all->n_servers == SERVERS_MAX ||
	    str_to_u32(colon + 1, 10, &all->ports[all->n_servers]) < 0)
		return -EINVAL;
	all->hosts[all->n_servers] = str_format("%.*s", (int)(colon - text), text);
	return all->hosts[all->n_servers++] == NULL ? -ENOMEM : 0;
}

int
main(int argc, char **argv)
{
	struct clients  all   = {.random = now_ns(), .spare = UINT32_MAX};
	struct sec_tls *admin = NULL, *server = NULL;
	uint32_t        writers, engines, admins;
	int             r = argc < 7 || str_to_u32(argv[2], 10, &writers) < 0 ||
		str_to_u32(argv[3], 10, &engines) < 0 || str_to_u32(argv[4], 10, &all.bytes) < 0 ||
		all.bytes >= NOTE_MAX || str_to_u32(argv[5], 10, &all.pause_ms) < 0;

	if (r == 0 && getenv("FAULTS_SEED") != NULL)
		r = str_to_u64(getenv("FAULTS_SEED"), 10, &all.random);
	for (int i = 6; r == 0 && i < argc; i++)
		r = add_server(&all, argv[i]);
	if (r != 0) {
		fputs("usage: clients CERT_DIR WRITERS ENGINES BYTES PAUSE_MS HOST:PORT…\n", stderr);
		return 2;
	}
	(void)signal(SIGPIPE, SIG_IGN);
	setvbuf(stdout, NULL, _IOLBF, 0); /* killed at any time, it has told all it knew */
	all.sys = str_format("%s-%s", DAOS_DEFAULT_SYSTEM, DAOS_VERSION);
	admins  = writers + CHANGERS;
	all.v   = calloc(admins + engines, sizeof(*all.v));
	if (all.sys == NULL || all.v == NULL ||
	    load_tls(argv[1], "admin", SEC_ROLE_ADMIN, &admin) < 0 ||
	    load_tls(argv[1], "server", SEC_ROLE_SERVER, &server) < 0 || loop_new(&all.loop) < 0 ||
	    rpc_io_new(all.loop, 0, &all.io) < 0)
		return 2;
	for (uint32_t i = 0; i < admins + engines; i++) {
		struct client *c = &all.v[i];

		*c     = (struct client){.all = &all, .index = i, .server = i % all.n_servers};
		c->tls = i < admins ? admin : server;
		c->component = i < admins ? SEC_COMPONENT_ADMIN : SEC_COMPONENT_SERVER;
		c->next      = i < writers ? write_next : i < admins ? change_next : join_next;
		c->target    = i % 2 == 0 ? TARGET_PROPERTY : TARGET_EXCLUSION;
		if (loop_timer_new(all.loop, pause_over, c, &c->pause) < 0)
			return 2;
		loop_timer_start(c->pause, 0, 0);
	}
	loop_run(all.loop);
	return 2;
}
