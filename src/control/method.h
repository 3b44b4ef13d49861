/* What a client may do with each method of the management service. No I/O. */
#pragma once

#include "common/util.h"

enum ctl_method_kind {
	CTL_METHOD_READ,        /* any replica answers; it may be at several hosts at once */
	CTL_METHOD_CHANGE,      /* idempotent: repeated at the next leader if its answer is lost */
	CTL_METHOD_CHANGE_ONCE, /* never repeated after a host may have applied it */
};

/* An unlisted method is an idempotent change. */
enum ctl_method_kind ctl_method_kind(const char *method);
/* Whether followers answer without asking the leader, so that their versions must be compared. */
bool ctl_method_may_be_outdated(const char *method);
/* Whether a method of the control service only reads, so that giving up on a host loses nothing. */
bool ctl_method_is_scan(const char *method);
