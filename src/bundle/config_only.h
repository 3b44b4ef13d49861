/* Fits a bundle without certificates to the host that installs it. */
#pragma once

#include "bundle/bundle.h"

/*
 * Checks the host's certificates, and rewrites the bundle's configuration with what the host keeps.
 * `path` is the host's configuration, which may be missing.
 */
int bundle_config_only_adapt(struct bundle *b, const char *path, struct fault *f);

/*
 * A comment marks a configuration whose settings such a bundle has changed, because the bundles with
 * certificates still have the earlier ones.
 */
#define BUNDLE_MARK                                                                                \
	"# Changed by a bundle of --config-only; bundles with certificates may be outdated."

bool bundle_is_marked(const char *text);
/* Marks *text if its settings differ from old_text's, or that has the mark. old_text may be NULL. */
int bundle_mark(enum bundle_role role, const char *old_text, char **text);
