/*
 * The generation of a system database: one uninterrupted raft history. A format, a recovery and a
 * restore each start a new one. Terms and log indexes can be compared only within a generation.
 *
 * It is stored in the file `generation` of the database directory. A database without that file has
 * generation 0, in which every field is zero. A second copy beside the directory outlives it.
 */
#pragma once

#include "common/db_ref.h"
#include "common/fault.h"
#include "common/util.h"

#define SYS_GENERATION_FILE "generation"
/* In `replaces`: a database in the format of upstream's server. */
#define SYS_GENERATION_UPSTREAM UINT64_MAX
#define SYS_REPLACES_MAX        32
#define SYS_SEEN_RUNS_MAX       16

/* The numbers are stored and sent. */
enum sys_origin {
	SYS_ORIGIN_FORMAT,
	SYS_ORIGIN_RECOVER,
	SYS_ORIGIN_RESTORE,
	SYS_ORIGIN_TAKEOVER, /* from upstream's server */
};

/* Changes that one leader of a generation made in a row; see admin_changes.h. Stored and sent as three numbers. */
struct sys_seen_run {
	uint64_t generation, first_ns, last_ns;
};

struct sys_generation {
	uint64_t        id;         /* random */
	uint64_t        system_id;  /* the identity of the system; 0: it has none yet */
	uint64_t        started_ns; /* for its name; decides nothing */
	enum sys_origin origin;
	uint32_t number; /* above that of any generation that it replaces, or was chosen over */
	uint32_t n_replaces;
	uint64_t replaces[SYS_REPLACES_MAX]; /* what an administrator made it for */
	uint64_t seen_ns[SYS_REPLACES_MAX];  /* of each, the last change that the command saw */
	/* The history that led there. Of a generation without runs, every earlier change counts as seen. */
	uint32_t            n_runs;
	struct sys_seen_run runs[SYS_SEEN_RUNS_MAX];
};

/* Generation 0 goes by the identity of its system. */
static inline struct db_ref
sys_generation_ref(const struct sys_generation *g)
{
	return (struct db_ref){g->id != 0 ? g->id : g->system_id, g->number};
}

struct sys_admin_gaps;

#define SYS_GENERATION_TEXT_SIZE 40
/* "20260131T235959Z-1a2b3c4d", or "0". Returns buf. */
const char *sys_generation_text(const struct sys_generation *g, char buf[SYS_GENERATION_TEXT_SIZE]);

#define SYS_IDENTITY_TEXT_SIZE 17
/* 16 hexadecimal digits. Returns buf. */
const char *sys_identity_text(uint64_t identity, char buf[SYS_IDENTITY_TEXT_SIZE]);
/* The reverse. 0 for NULL and for any other text. */
uint64_t sys_identity_parse(const char *text);
/* A random identity, never 0. */
int sys_identity_new(uint64_t *ret);

/* The first generation of a new system, dated later than after_ns. */
int sys_generation_new(enum sys_origin origin, uint64_t after_ns, struct sys_generation *ret);

/* What a new generation is made from. */
struct sys_descent {
	const struct sys_generation *parent; /* the last one that this host held, or NULL */
	const struct sys_generation *source; /* that of the backup, or NULL */
	uint64_t parent_ns, source_ns; /* sys_db_admin_ns() of each, as far as it could be read */
	const struct sys_admin_gaps *parent_gaps, *source_gaps; /* NULL: none are known */
	uint32_t number_floor;       /* the highest number that this host knows of otherwise */
	uint64_t system_id;          /* the identity that it must have, or 0 */
	uint64_t stored_system;      /* from an attribute of the content, or 0 */
	bool     is_copy;            /* the original may still run: it replaces nothing */
	bool     is_parent_exported; /* `ms export` has read the parent, up to parent_ns */
	bool     is_over_own;        /* the directory holds a database in this server's format */
};
/* Sets the identity and the number of a new generation, and what it replaces. No I/O. */
void sys_generation_descend(struct sys_generation *g, const struct sys_descent *d);
bool sys_generation_replaces(const struct sys_generation *g, uint64_t id);
/* Whether g was made to replace the generation `id` by a command that saw its change at admin_ns. */
bool sys_generation_covers(const struct sys_generation *g, uint64_t id, uint64_t admin_ns);
/* Adds an id to `replaces`, or raises what was seen of it. A full list takes no more. */
void sys_generation_add_replaced(struct sys_generation *g, uint64_t id, uint64_t seen_ns);

/* -EPROTO: the file is damaged; f names it. */
int sys_generation_read(const char *dir, struct sys_generation *ret, struct fault *f);
/* Atomic and durable. The directory must exist. */
int sys_generation_write(const char *dir, const struct sys_generation *g, struct fault *f);
/*
 * Prepares a directory without a database to receive one of generation g. The term and vote that it
 * kept for another generation are dropped. -EEXIST: it holds a database.
 */
int sys_generation_adopt(const char *dir, const struct sys_generation *g, struct fault *f);

/* Gives generation 0 the identity that its database holds as an attribute, if it does. */
int sys_generation_complete(const char *dir, struct sys_generation *g, struct fault *f);

/*
 * The copy beside the directory: the last generation whose database this replica held. A restore
 * replaces that one when the directory is gone. sys_generation_recall() is false without a good copy.
 */
int  sys_generation_remember(const char *dir, const struct sys_generation *g, struct fault *f);
bool sys_generation_recall(const char *dir, struct sys_generation *ret);
int  sys_generation_forget(const char *dir);
