/* Compares the defaults of DAOS 2.6 and 2.8 for one configuration: config-server.md §10. */
#pragma once

#include "common/str.h"
#include "config/config.h"

/* The texts are indented lines of the preview. */
struct ds_old_defaults {
	struct strbuf ramdisks;
	struct strbuf needed;   /* settings without which the system can fail */
	struct strbuf optional; /* the others that keep the behaviour of 2.6 */
	bool          is_ramdisk_too_small;
};

/* Reads the file again, because a checked configuration has its gaps filled. It blocks. */
int  ds_old_defaults_compare(const struct cfg_server *checked, struct ds_old_defaults *ret,
			     struct fault *f);
void ds_old_defaults_fini(struct ds_old_defaults *d);
