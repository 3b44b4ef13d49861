/*
 * The names of hosts, for texts that people read. Servers know each other by `ip:port`; this
 * process-wide table remembers which names led to those addresses. It looks nothing up itself.
 *
 * Until host_names_enable() the table stays empty and texts stay unchanged, so daemons and
 * programs that use the library are not affected. All functions are thread-safe.
 */
#pragma once

#include "common/str.h"

struct addrinfo;

/*
 * default_port is left out behind a name. complete(arg), which may be NULL, runs once, before the
 * first address is replaced; it may add to the table, and must not wait long.
 */
void host_names_enable(uint16_t default_port, void (*complete)(void *arg), void *arg);
/* Empties the table and disables it. Not while another thread uses it. */
void host_names_disable(void);

/* Records the result of a lookup on this host. */
void host_names_resolved(const char *name, const struct addrinfo *list);
/* Records an entry `host:port` of the administrator's host list. */
void host_names_listed(const char *entry);
/* Records the server at `ip:port`, and the host name that it reports, which may be NULL. */
void host_names_reported(const char *address, const char *name);

/*
 * Appends text with names in place of control addresses: `10.0.0.[3-5]:10001` becomes `host[3-5]`.
 * The text may have several lines, and commands among its sentences. Not for JSON.
 *
 * An address stays if no name stands for it alone, in a setting `key: [a, b]`, and where marks
 * (common/marks.h) say so: in VERBATIM(), and in a command, unless it is a HOST_ARG whose name dmg
 * has resolved to this address. A line without marks that mentions dmg stays unchanged.
 */
void host_names_add_text(struct strbuf *out, const char *text);
/* The same in fresh memory; NULL on no memory. */
char *host_names_text(const char *text);
