/* The folder of a collection, as the command that starts the collection sees it. */
#pragma once

#include "support/support.h"

/*
 * The absolute path of the folder that the options name, or of a new one for `kind` ("server" or
 * "client"), in fresh memory. Logs a notice about options that have no effect.
 */
int sup_target_path(const struct sup_options *o, const char *kind, char **ret, struct fault *f);

/* The folder of a local collection, and what of it the command creates. */
struct sup_target {
	const char *folder; /* borrowed */
	bool        new_folder, new_host_dir;
};
int sup_target_create(const char *folder, struct sup_target *ret, struct fault *f);
/* Packs the collection, then removes the directories that did not exist before. */
int sup_target_archive(const struct sup_target *t, struct fault *f);
