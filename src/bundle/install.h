/* Puts the files of a checked bundle in place. */
#pragma once

#include "bundle/bundle.h"
#include "config/differences.h"

/* What the installation of one file means for a running program. */
struct bundle_effect {
	bool           is_changed;
	bool           is_text_only; /* a replaced configuration with the same settings */
	bool           had_settings; /* a configuration that was there, with more than comments */
	enum cfg_apply apply;
	struct cfg_differences differences; /* of a replaced configuration that was valid */
};

struct bundle_install_opts {
	const char *dir;   /* absolute */
	const char *owner; /* of the key; NULL: the role's user if root installs, else the caller */
	bool        force; /* replace files that differ */
	bool        replace_ca;  /* with force: also if the host then trusts other CAs */
	bool        keep_config; /* leave an existing configuration as it is */
	bool        skip_config; /* do not look at the configuration at all */
	bool        dry_run;
	/* For a server: the bundle's own configuration, before the host has completed it. */
	const struct cfg_server *system;
	/* Directories to create for the owner if they are missing. */
	char *const *data_dirs;
	size_t       n_data_dirs;
	/* Optional: the last check, made only if the configuration is going to be written. */
	int (*check_host)(void *arg, struct fault *f);
	/* For a server: the new replicas make this host a replica, or end that. */
	bool changes_role;
	/* Gets each file and directory. It may take effect->differences, and leave zeros there. */
	void (*cb)(const char *path, const char *action, struct bundle_effect *effect, void *arg);
	void            *arg;
	bundle_notice_cb notice;  /* may be NULL */
	struct strbuf   *dropped; /* gets the keys that the new configuration lacks; may be NULL */
};

/*
 * Reports each file as "created", "replaced", "corrected" (its owner or mode) or "kept". A replaced
 * file is "saved" under another name. -EEXIST: files differ. Nothing is written then, and
 * only a dry run reports the files.
 */
int bundle_install(const struct bundle *b, const struct bundle_install_opts *opts, struct fault *f);
