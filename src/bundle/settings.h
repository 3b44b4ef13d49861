/* What becomes of the settings when one configuration replaces another. */
#pragma once

#include "bundle/bundle.h"
#include "common/str.h"
#include "config/differences.h"

/* False for a text of only comments, as upstream's packages install. */
bool bundle_has_settings(const char *text);
/* Whether both texts load, and differ only in comments, layout and defaults. */
bool bundle_same_settings(enum bundle_role role, const char *a, const char *b);
/* Appends the settings that differ. -EINVAL: a text does not load. */
int bundle_list_differences(enum bundle_role role, const char *before, const char *after,
			    struct cfg_differences *d);
/*
 * Gives a notice of the keys of the file `path` that are dropped or changed. The former are also
 * appended to `dropped`, unless that is NULL. 0 or -ENOMEM.
 */
int bundle_report_changes(enum bundle_role role, const char *path, const char *before,
			  const char *after, bundle_notice_cb notice, struct strbuf *dropped);
