/*
 * The replicated state of a pool's service and how commands change it. Equal histories give equal states, byte for
 * byte as snapshots.
 */
#pragma once

#include "common/fault.h"
#include "common/uuid.h"
#include "pooldb/pooldb.pb-c.h"
#include "poolsvc/access.h"
#include "poolsvc/map.h"
#include "poolsvc/props.h"

/* Version of what this release writes; it reads all up to it. */
#define PS_FORMAT 1

#define PS_MACHINE_MAX    255
#define PS_TIERS          2
#define PS_CONT_PROPS_MAX 64
#define PS_CONT_TEXT_MAX  1024

/* Everything about a pool but its handles and containers. */
struct ps_pool {
	struct uuid      uuid;
	struct ps_map    map;
	struct ps_props  props;
	struct ps_access access;
	bool             closed;               /* no new connections: about to be destroyed */
	uint64_t         tier_bytes[PS_TIERS]; /* of each rank, as asked for */
};

/* Connections and openings are what DAOS calls handles. */
struct ps_handle {
	struct uuid uuid;
	char        machine[PS_MACHINE_MAX + 1];
	char        user[ACL_PRINCIPAL_MAX + 1];
	char        group[ACL_PRINCIPAL_MAX + 1];
	VEC(char *) groups;    /* owned */
	uint32_t flags;        /* as the client asked */
	uint32_t capabilities; /* of enum ps_capability */
};

enum ps_capability {
	PS_CAN_READ        = 1 << 0,
	PS_CAN_WRITE       = 1 << 1,
	PS_CAN_CREATE_CONT = 1 << 2,
	PS_CAN_DEL_CONT    = 1 << 3,
};

struct ps_cont_prop {
	uint32_t number;
	uint64_t value;
	char    *text; /* owned; NULL: it is a number */
};

struct ps_cont {
	struct uuid      uuid;
	char             label[LABEL_MAX + 1]; /* "": none */
	struct ps_access access;
	VEC(struct ps_cont_prop) props;
	uint64_t created_ns;
	VEC(uint32_t) targets; /* numbers of ps_map_target(), in the order values are spread over */
	bool destroying;       /* its data are being removed */
	VEC(uint32_t) lost_ranks; /* were reintegrated empty: its values there are lost */
};

struct ps_opening {
	struct uuid uuid;
	struct uuid handle; /* the connection it belongs to */
	struct uuid cont;
	uint32_t    flags;
	uint32_t    capabilities;
};

/* A rank that gets shards before the map gets the rank, or has it back. */
struct ps_growing {
	uint32_t rank;
	uint64_t begun_ms; /* names the request */
	bool     given_up; /* the shards are to be removed */
};

struct ps_state {
	struct ps_pool pool; /* uuid is empty until the pool has been founded */
	VEC(struct ps_growing) growing;
	VEC(struct ps_handle) handles;
	VEC(struct ps_cont) conts;
	VEC(struct ps_opening) openings;
};

void ps_pool_fini(struct ps_pool *p);
int  ps_pool_copy(const struct ps_pool *p, struct ps_pool *ret);
void ps_handle_fini(struct ps_handle *h);
void ps_cont_fini(struct ps_cont *c);
void ps_state_fini(struct ps_state *s);

struct ps_handle  *ps_state_handle(const struct ps_state *s, const char *uuid);
struct ps_opening *ps_state_opening(const struct ps_state *s, const char *uuid);
/* By UUID or label; NULL also while it is being destroyed, unless wanted. */
struct ps_cont *ps_state_cont(const struct ps_state *s, const char *id, bool destroying_too);
size_t          ps_state_openings_of(const struct ps_state *s, const struct ps_cont *c);
/* Takes targets of m out that leave and that no container, other than `gone` (may be NULL), has data on. -DER_NOMEM. */
int32_t ps_state_settle(const struct ps_state *s, const struct ps_cont *gone, struct ps_map *m);

/*
 * Applies one command whole. -EPROTO with f for one that makes no sense (then the state is undefined, the replica stops),
 * -ENOMEM.
 */
int ps_state_apply(struct ps_state *s, const Pooldb__Command *cmd, struct fault *f);

/* ---- codec ---- */

/* *ret is malloc'ed. */
int ps_command_pack(const Pooldb__Command *cmd, void **ret, size_t *ret_len);
/*
 * Checks frame, checksum and format; free the result with pooldb__command__free_unpacked(). -EPROTO with f, which names
 * the release that wrote a newer format.
 */
int ps_command_unpack(const void *data, size_t len, Pooldb__Command **ret, struct fault *f);
/* A snapshot is the command that makes the state out of nothing. */
int ps_snapshot_pack(const struct ps_state *s, void **ret, size_t *ret_len);
int ps_snapshot_unpack(const void *data, size_t len, struct ps_state *ret, struct fault *f);

/* ---- a command being put together ---- */

/* Effects collected by a rule. They show in the state only when the command has been committed. */
struct ps_edit {
	Pooldb__Command *cmd;
	struct fault    *why; /* receives the reason for a refusal; NULL after ps_edit_begin() */
};

/* action is a literal. -ENOMEM. */
int  ps_edit_begin(struct ps_edit *e, uint64_t now_ns, const char *action);
void ps_edit_end(struct ps_edit *e);
/* Adds the effects of a packed command. -DER_INVAL: it is none. */
int32_t ps_edit_add_command(struct ps_edit *e, const void *data, size_t len);
/* Each copies what it is given. -DER_NOMEM. */
int32_t ps_edit_put_pool(struct ps_edit *e, const struct ps_pool *p);
int32_t ps_edit_put_handle(struct ps_edit *e, const struct ps_handle *h);
int32_t ps_edit_put_cont(struct ps_edit *e, const struct ps_cont *c);
int32_t ps_edit_put_opening(struct ps_edit *e, const struct ps_opening *o);
int32_t ps_edit_put_growth(struct ps_edit *e, const struct ps_growing *ranks, size_t n); /* all */
int32_t ps_edit_remove_handle(struct ps_edit *e, const char *uuid); /* and its openings */
int32_t ps_edit_remove_cont(struct ps_edit *e, const char *uuid);   /* and its openings */
int32_t ps_edit_remove_opening(struct ps_edit *e, const char *uuid);
