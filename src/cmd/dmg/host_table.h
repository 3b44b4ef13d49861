/* The table of dmg system hosts. */
#pragma once

#include "admin/reports.pb-c.h"
#include "common/str.h"

/* Up to so many hosts, each has a row of its own. */
#define DMG_HOST_ROWS_MAX 32

/* With `may_fold`, similar hosts of a larger system share a row. A lack of memory sticks in `out`. */
void dmg_add_host_table(struct strbuf *out, const Admin__HostView *view, bool may_fold);
/* The names of these hosts, or of the first and a count. Fresh memory; NULL on no memory. */
char *dmg_brief_hosts(Admin__HostSummary *const *hosts, size_t n);
