/* The entries of daos_nvme.conf about hotplug, which follow the configuration and the engine's release. */
#pragma once

#include "common/fault.h"

struct stor_host;

/* The form of the entry hotplug_busid_range. An engine exits if it has the wrong one. */
enum stor_range_form {
	STOR_RANGE_NONE, /* the file has no such entry, which every engine accepts */
	STOR_RANGE_OBJECT,
	STOR_RANGE_LIST,
};

struct stor_hotplug {
	enum stor_range_form form;        /* that the file has now */
	char                 change[512]; /* what was rewritten, for the log; "" if nothing was */
	char                 missed[32];  /* a drive that a hotplug cannot replace, or "" */
};

/* BLOCKING. The form in a file; STOR_RANGE_NONE also if it cannot be read. path may be NULL. */
enum stor_range_form stor_nvme_conf_form(const char *path);

/*
 * BLOCKING. For a start, after stor_engine_check_nvme_conf(). Gives the range the form `wanted`, or
 * with STOR_RANGE_NONE keeps its form, and applies the hotplug keys. All other entries stay, so
 * added drives do. The file is written only if that changes it, and never if the site maintains it.
 */
int stor_nvme_conf_fit_hotplug(const struct stor_host *h, unsigned idx, enum stor_range_form wanted,
			       struct stor_hotplug *ret, struct fault *f);
/* BLOCKING. The same without the write. */
int stor_nvme_conf_preview_hotplug(const struct stor_host *h, unsigned idx,
				   enum stor_range_form wanted, struct stor_hotplug *ret);
