/*
 * Host sets: `node[1-128].dom:10001,other` (text-formats.md §1). Beyond that grammar, they take what
 * nodeset and Slurm print: several ranges in a name, a step as in `[1-9/2]`, and one host on each line.
 *
 * A set is sorted and unique. It keeps ranges, not names, so that thousands of hosts cost a few
 * ranges. Not thread-safe. Texts returned are fresh memory.
 *
 * Failures: -EINVAL with a plain fault saying which item is wrong, -ERANGE for a range of more than
 * HOSTLIST_MAX_RANGE hosts, -ENOMEM.
 */
#pragma once

#include "common/fault.h"
#include "common/util.h"

#define HOSTLIST_MAX_RANGE 16385           /* hosts of one bracket range */
#define HOSTLIST_MAX_TEXT  (1024U * 1024U) /* longest text that is parsed */
#define HOSTLIST_MAX_HOSTS 131072          /* hosts that one text may name */
#define HOSTLIST_MAX_NAME  1024            /* bytes of one host, with its port */
#define HOSTLIST_MAX_BRACKETS 8            /* ranges in one name */

struct hostset;

/* Called for each host; a non-zero result ends the walk and is returned by it. */
typedef int (*host_fn)(const char *host, void *arg);

/* ---- sets; empty text gives an empty set ---- */
int             hostset_new(struct hostset **ret);
int             hostset_parse(const char *text, struct hostset **ret, struct fault *f);
struct hostset *hostset_free(struct hostset *s);
/* Adds the hosts of `text`; the set is unchanged on failure. */
int hostset_insert(struct hostset *s, const char *text, struct fault *f);
/* Adds all hosts of another set. */
int    hostset_merge(struct hostset *s, const struct hostset *other);
size_t hostset_count(const struct hostset *s);
/* Folded text, `node[1-3,5]`; NULL on no memory. */
char  *hostset_text(const struct hostset *s);
/* *ret: every host of `text` is in the set. */
int hostset_within(const struct hostset *s, const char *text, bool *ret, struct fault *f);
int hostset_each(const struct hostset *s, host_fn fn, void *arg);

/*
 * A list of host expressions from a configuration or command line → plain `host:port` names, sorted
 * and unique; `port` is appended where none is given. A port that is not a number, and a second
 * ':', are refused. *ret_hosts is an array of n_hosts strings, freed with hostlist_free_hosts().
 */
int  hostlist_with_port(const char *const *exprs, size_t n, unsigned port, char ***ret_hosts,
			size_t *ret_n, struct fault *f);
void hostlist_free_hosts(char **hosts, size_t n);
