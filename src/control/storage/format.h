/* What the dry run and the repetition of a storage format share with the format. */
#pragma once

#include <daos_control/storage.h>

/*
 * Limits the context's formats, their plans and their waits to one engine of its only host. Fails unless that
 * host confirms that it has the engine, and would heed the limit.
 */
int ctl_format_select_engine(struct daosctl *c, uint32_t index, struct daosctl_error *e);
/* Lets the engines of the context's formats get new ranks, even if members have their addresses. */
void ctl_format_want_new_ranks(struct daosctl *c, bool is_wanted);
/* What the format checks before it sends its request. A running system gives fault 509. */
int ctl_format_check(struct daosctl *c, const struct daosctl_storage_format_req *req,
		     struct daosctl_error *e);
/* daosctl_storage_format_plan() without that check. Without steps, the plan only describes the storage. */
int ctl_format_plan(struct daosctl *c, const struct daosctl_storage_format_req *req,
		    struct daosctl_plan_resp *ret, bool *ret_has_steps, struct daosctl_error *e);
/* Fails if the plan has an engine whose host would refuse to format it. */
int ctl_format_check_plan(const struct daosctl_plan_resp *plan, struct daosctl_error *e);
/*
 * After fault 509: waits for the engines of the context's hosts, as the format that has made the
 * system run would have. An engine that is unformatted or down is an error.
 */
int ctl_format_await_earlier(struct daosctl *c, const struct daosctl_storage_format_req *req,
			     struct daosctl_error *e);
/* Passes a warning to the context's callback. Without hosts it examines those of the context. */
void ctl_format_warn_of_targets(struct daosctl *c, const char *const *hosts, size_t n);
