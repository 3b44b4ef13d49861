/*
 * Who may use the console: the one-time token of a link, the sessions that tokens were exchanged
 * for, and the names under which a browser may reach it. A zeroed struct admits nobody.
 */
#pragma once

#include "common/util.h"

#define CONSOLE_TOKEN_MS     (UINT64_C(15) * 60 * 1000)
#define CONSOLE_SESSIONS_MAX 64 /* a further session replaces the oldest */

/* 128 random bits in hexadecimal; empty for none. */
struct console_secret {
	char text[33];
};

struct console_access {
	struct console_secret token;
	uint64_t              token_expiry_ms;
	struct console_secret sessions[CONSOLE_SESSIONS_MAX];
	size_t                n_exchanges;
};

/* Replaces a->token. Sessions stay valid. Returns 0 or the negative errno of getrandom(). */
int console_access_new_token(struct console_access *a, uint64_t now_ms);

/*
 * Uses up the token and returns the key of a new session. -EACCES: the token is wrong, used,
 * replaced or expired. A wrong token does not affect the right one.
 */
int console_access_exchange(struct console_access *a, const char *token, uint64_t now_ms,
			    struct console_secret *ret_key);

bool console_access_has_session(const struct console_access *a, const char *key);

/*
 * Whether the Host and Origin headers (NULL: absent) are those of the console's own page. The host
 * must be a loopback name, which defeats DNS rebinding. Any port is allowed, because a tunnel may
 * change it.
 */
bool console_access_is_own_origin(const char *host, const char *origin);
