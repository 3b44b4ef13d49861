/* The part of a takeover's preview that says how the system will behave differently. */
#pragma once

#include "common/str.h"
#include "config/config.h"

struct ds_takeover_host {
	bool is_replica;
	bool has_2_6;
};

/* For the programs of this host. It blocks. Fails after the whole text if the pools would not start. */
int ds_add_takeover_changes(const struct cfg_server *cfg, struct ds_takeover_host host,
			    struct strbuf *out, struct fault *f);
