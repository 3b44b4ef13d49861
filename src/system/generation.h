/*
 * The generation of a system database: one uninterrupted raft history. A format, a recovery and a
 * restore each start a new one. Terms and log indexes can be compared only within a generation.
 *
 * It is stored in the file `generation` of the database directory. A database without that file has
 * generation 0, in which every field is zero.
 */
#pragma once

#include "common/fault.h"
#include "common/util.h"

#define SYS_GENERATION_FILE "generation"

/* The numbers are stored and sent. */
enum sys_origin {
	SYS_ORIGIN_FORMAT,
	SYS_ORIGIN_RECOVER,
	SYS_ORIGIN_RESTORE,
	SYS_ORIGIN_TAKEOVER, /* from upstream's server */
};

struct sys_generation {
	uint64_t id;      /* random */
	uint64_t lineage; /* inherited from the database that it replaced; else equal to id */
	uint64_t started_ns;
	enum sys_origin origin;
	bool
	    provisional; /* a server started it by itself while replicas that may have data were down */
};

#define SYS_GENERATION_TEXT_SIZE 40
/* "20260131T235959Z-1a2b3c4d", or "0". Returns buf. */
const char *sys_generation_text(const struct sys_generation *g, char buf[SYS_GENERATION_TEXT_SIZE]);

/*
 * A new generation. parent is the one that it replaces, or NULL. It starts later than the parent and
 * than after_ns, whatever the clock says.
 */
int sys_generation_new(enum sys_origin origin, const struct sys_generation *parent,
		       uint64_t after_ns, struct sys_generation *ret);
/* -EPROTO: the file is damaged; f names it. */
int sys_generation_read(const char *dir, struct sys_generation *ret, struct fault *f);
/* Atomic and durable. The directory must exist. */
int sys_generation_write(const char *dir, const struct sys_generation *g, struct fault *f);
/*
 * Prepares a directory without a database to receive one of generation g. The term and vote that it
 * kept for another generation are dropped. -EEXIST: it holds a database.
 */
int sys_generation_adopt(const char *dir, const struct sys_generation *g, struct fault *f);
