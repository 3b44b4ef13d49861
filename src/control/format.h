/* What the dry run of a storage format shares with the format. */
#pragma once

#include <daos_control/storage.h>

/* Fails with fault 509 if a running system would refuse the format. Other failures are ignored. */
int ctl_format_check_running(struct daosctl *c, const struct daosctl_storage_format_req *req,
			     struct daosctl_error *e);
