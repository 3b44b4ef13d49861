/* Stale answers, and waiting for engines to join. */
#pragma once

#include <daos_control/storage.h>
#include <daos_control/system.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Any replica answers queries of members, attributes, properties and the pool list, even without a
 * quorum. With a callback, the library then checks that the replica is in contact with a leader,
 * which costs one more round trip. If it is not, fn receives the cause before the request returns.
 * The text is valid during the call. NULL, the default, disables the check.
 */
typedef void (*daosctl_stale_fn)(const char *text, void *arg);
void daosctl_on_stale_answer(struct daosctl *c, daosctl_stale_fn fn, void *arg);

/*
 * Both functions report to the progress callback. They return -EREMOTEIO with the cause when an
 * engine cannot join, and -ETIMEDOUT after the context's timeout or, without one, after 10 minutes.
 */

/* Waits until all engines of the hosts in the response to a format have joined. */
int daosctl_storage_format_wait(struct daosctl *c, const struct daosctl_storage_format_req *req,
				const struct daosctl_storage_resp *resp, struct daosctl_error *e);
/* Waits until the ranks in the response to a start have joined. */
int daosctl_system_start_wait(struct daosctl *c, const struct daosctl_system_start_req *req,
			      const struct daosctl_rank_results *resp, struct daosctl_error *e);

#ifdef __cplusplus
}
#endif
