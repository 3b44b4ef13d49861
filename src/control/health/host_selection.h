/*
 * Which hosts of the system a list names. A name stands for the addresses that this host resolves it
 * to, for the one that a replica resolves it to, and for each server that reports it as its own.
 */
#pragma once

#include <daos_control/control.h>

#include "health/facts.pb-c.h"

struct ctl_arena;
struct ctl_host_list;
struct hostset;

/* Only parses. The list lives in `memory`. */
int ctl_host_list_new(struct daosctl *c, struct ctl_arena *memory, const char *hosts,
		      struct ctl_host_list **ret, struct daosctl_error *e);
/*
 * Flags the hosts of the list in an array like facts->hosts, or fails as a whole. -ENOTUNIQ: a name could
 * mean two hosts. -ENOENT: one means none, unless `skips_unknown`. Each name is looked up only once.
 */
int ctl_host_list_select(struct ctl_host_list *list, const Health__SystemFacts *facts,
			 bool skips_unknown, bool **ret, struct daosctl_error *e);
/* The list on one line. */
const char *ctl_host_list_label(const struct ctl_host_list *list);
/* Of the selected hosts. NULL if the list says it all: it has only addresses, and names that those hosts report. */
const char *ctl_host_list_addresses(const struct ctl_host_list *list);

/* ctl_host_list_new() and ctl_host_list_select() in one. */
int ctl_select_hosts(struct daosctl *c, struct ctl_arena *memory, const char *hosts,
		     const Health__SystemFacts *facts, bool **ret, struct daosctl_error *e);
/* For a list (may be NULL) that a server or a connection resolves: fails only with -ENOTUNIQ. */
int ctl_refuse_ambiguous_hosts(struct daosctl *c, const char *hosts, struct daosctl_error *e);
/*
 * For the commands of DAOS 2.8, which refuse no name: adds the addresses of each name's ranks to out, or
 * else the name. As on their server, the host to which a name resolves wins.
 */
int ctl_rank_addresses(struct daosctl *c, const char *hosts, struct hostset *out);
