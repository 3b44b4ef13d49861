/*
 * Names one system database among the copies that a system may have had. Hosts record the one that they
 * follow, and servers send it with their calls.
 */
#pragma once

#include "common/util.h"

struct db_ref {
	uint64_t id;     /* of its generation; 0: none is named */
	uint32_t number; /* only a command of an administrator raises it */
};

#define DB_REF_TEXT_SIZE 28

/* "0f3a5c7e9b1d2468.2". Returns buf. */
const char *db_ref_text(struct db_ref ref, char buf[DB_REF_TEXT_SIZE]);
/* The reverse. -EINVAL for any other text, and for the id 0. */
int db_ref_parse(const char *text, size_t len, struct db_ref *ret);

/* Whether both name a database, and not the same one. */
static inline bool
db_ref_differs(struct db_ref a, struct db_ref b)
{
	return a.id != 0 && b.id != 0 && a.id != b.id;
}

/* Whether a host that follows `followed` may go on to `offered`, if its own configuration leads there. */
static inline bool
db_ref_may_follow(struct db_ref followed, struct db_ref offered)
{
	return !db_ref_differs(followed, offered) || offered.number > followed.number;
}
