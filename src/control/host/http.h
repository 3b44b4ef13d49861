/*
 * One page over HTTP, waited for. Not more than that: a library for it would take longer to load than most commands
 * of dmg take altogether.
 */
#pragma once

#include "common/fault.h"
#include "common/str.h"

/*
 * The body of http://HOST:PORT/PATH, at most max_bytes of it. A plain fault says what failed: no such host, no
 * connection, another status than success, the limit of time (-ETIMEDOUT) or size (-E2BIG).
 */
int http_get(const char *host, uint16_t port, const char *path, uint64_t limit_ms, size_t max_bytes,
	     struct strbuf *ret, struct fault *f);
/* Cuts an answer into status and body. -EBADMSG when it is none, or shorter than it says. */
int http_split(char *answer, size_t len, unsigned *ret_status, char **ret_body);
