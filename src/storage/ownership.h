/*
 * Whose data a format would destroy. An engine can look blank while its directories and devices
 * hold the data of another engine, or of an earlier configuration. All functions block and only read.
 */
#pragma once

#include "storage_private.h"

/*
 * For a format without force: refuses unless everything that it would destroy for this engine is
 * blank or the engine's own. Whether its own data may go is decided in leftovers.h.
 */
int stor_ownership_check(const struct stor_host *h, const struct stor_engine *e,
			 const struct stor_scm_state *s, struct fault *f);
/* That check for all engines, before blank control metadata is created. */
int stor_ownership_check_metadata(const struct stor_host *h, struct fault *f);
/* For a dry run, in fresh memory: ", with the label of device …", or "". NULL: no memory. */
char *stor_ownership_label_text(const char *device);
/* What a forced format refuses too: storage of another server that runs, or whose engine does. */
int stor_ownership_check_unused(const struct stor_host *h, const struct stor_format_req *req,
				struct fault *f);
