/*
 * Queries that also report the parts of a filter that name nothing, which the public response
 * structs have no room for. Otherwise each is the daosctl_ function of the same name.
 */
#pragma once

#include <daos_control/events.h>
#include <daos_control/storage.h>

#include "common/str.h"

/* *ret_any_rank: whether a host answered for a running rank that the request selects. */
int ctl_smd_query(struct daosctl *c, const struct daosctl_smd_query_req *req,
		  struct daosctl_storage_resp *ret, bool *ret_any_rank, struct daosctl_error *e);

/* Appends the hosts of the filter that have no rank, if the leader could be asked. May be NULL. */
int ctl_system_events(struct daosctl *c, const struct daosctl_events_req *req,
		      struct daosctl_events *ret, struct strbuf *absent_hosts,
		      struct daosctl_error *e);

/* Appends the items of an id list that match no event id of this release, separated by commas. */
void ctl_event_unknown_ids(const char *patterns, struct strbuf *out);
