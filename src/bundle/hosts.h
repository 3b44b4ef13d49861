/* Lists of hosts, as people type or paste them. */
#pragma once

#include "common/fault.h"
#include "config/config.h"

/*
 * Appends the names in sorted order. Beyond the grammar of common/hostlist.h it takes lines with
 * comments, semicolons, and several ranges in a name. It refuses ports. ret_folded may be NULL.
 */
int bundle_hosts_parse(const char *text, struct cfg_list *names, char **ret_folded,
		       struct fault *f);
