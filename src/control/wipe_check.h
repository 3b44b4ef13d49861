/* Whether a forced format of one named host leaves all other hosts as they are. */
#pragma once

#include <daos_control/control.h>

/*
 * For the only host of the context. 0: it may be formatted. -ENOTSUP, without an error: it does not
 * tell. Otherwise fault 509: other hosts would lose their database or its quorum.
 */
int ctl_check_wipe(struct daosctl *c, struct daosctl_error *e);
