/* What a context has learned about servers of DAOS 2.6. */
#pragma once

#include <daos_control/control.h>

/*
 * The version, such as "2.6.5", if the server at `host:port` has answered as DAOS 2.6; otherwise
 * NULL. A NULL address stands for any server. Borrowed until the next request.
 */
const char *ctl_daos26_version(const struct daosctl *c, const char *address);
/* NULL in place of an empty text of an answer, if that may be one which DAOS 2.6 lacks. */
const char *ctl_daos26_reported(const struct daosctl *c, const char *text);
/*
 * For a command that would first advise a step such as a stop: if the server that answered last runs
 * DAOS 2.6, sets the error that the change itself would get. Otherwise returns 0.
 */
int ctl_daos26_refuse_change(const struct daosctl *c, struct daosctl_error *e);
