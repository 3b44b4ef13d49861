/* What the dry run and the repetition of a storage format share with the format. */
#pragma once

#include <daos_control/storage.h>

/* Fails with fault 509 if a running system would refuse the format. Other failures are ignored. */
int ctl_format_check_running(struct daosctl *c, const struct daosctl_storage_format_req *req,
			     struct daosctl_error *e);
/*
 * After fault 509: waits for the engines of the context's hosts, as the format that has made the
 * system run would have. An engine that is unformatted or down is an error.
 */
int ctl_format_await_earlier(struct daosctl *c, const struct daosctl_storage_format_req *req,
			     struct daosctl_error *e);
/* Passes a warning to the context's callback. Without hosts it examines those of the context. */
void ctl_format_warn_of_targets(struct daosctl *c, const char *const *hosts, size_t n);
