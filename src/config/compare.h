/* Differences between two configurations. */
#pragma once

#include "common/str.h"
#include "config/config.h"

/* The text that cfg was loaded from; borrowed. Empty for one that was not loaded. */
const char *cfg_server_text(const struct cfg_server *cfg, size_t *ret_len);

/* What happens when one file replaces another. The lists are of keys, as in "port, engines[0].targets". */
struct cfg_changes {
	bool          any;
	struct strbuf dropped; /* only the old file has them, and that makes a difference */
	struct strbuf changed; /* the new file gives them another value */
};

struct cfg_agent;

/* From a to b, both as loaded. They fill a zeroed *c, and return 0 or -ENOMEM. */
int  cfg_server_changes(const struct cfg_server *a, const struct cfg_server *b,
			struct cfg_changes *c);
int  cfg_control_changes(const struct cfg_control *a, const struct cfg_control *b,
			 struct cfg_changes *c);
int  cfg_agent_changes(const struct cfg_agent *a, const struct cfg_agent *b, struct cfg_changes *c);
void cfg_changes_fini(struct cfg_changes *c);
