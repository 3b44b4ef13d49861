/* `bundle install`, which daos_server, dmg and daos_agent have in common. */
#pragma once

#include <limits.h>

#include "bundle/create.h"
#include "bundle/install.h"
#include "cli/cli.h"
#include "common/str.h"
#include "common/vec.h"

/* The first member of the command's struct. */
struct bundle_args {
	const char                *file;
	struct bundle_install_opts opts;
	bool                       start;
	char                       absolute_dir[PATH_MAX];
};

#define BUNDLE_OPTION(letter, name, type, member, ...)                                             \
	{letter, name, type, offsetof(struct bundle_args, member), __VA_ARGS__}

// clang-format off
#define BUNDLE_INSTALL_OPTIONS \
    BUNDLE_OPTION(0, "force", CLI_BOOL, opts.force, .help = "Replace files that differ"), \
    BUNDLE_OPTION(0, "replace-ca", CLI_BOOL, opts.replace_ca, .help = "With --force: also if this host then trusts other CAs"), \
    BUNDLE_OPTION(0, "keep-config", CLI_BOOL, opts.keep_config, .help = "Leave an existing configuration as it is"), \
    BUNDLE_OPTION(0, "dry-run", CLI_BOOL, opts.dry_run, .help = "Check, and show what would be done"), \
    BUNDLE_OPTION(0, "dir", CLI_STRING, opts.dir, .value_name = "DIR", .help = "Install here instead of in " BUNDLE_DEFAULT_DIR), \
    BUNDLE_OPTION(0, "owner", CLI_STRING, opts.owner, .value_name = "USER", .help = "Give the key to this user")
#define BUNDLE_START_OPTION \
    BUNDLE_OPTION(0, "start", CLI_BOOL, start, .help = "Then enable and start the service")
// clang-format on

extern const struct cli_word   bundle_command_words[];
extern const struct cli_option bundle_admin_options[], bundle_client_options[];

/* The files that a command has handled. */
struct bundle_file {
	char                *path;
	const char          *action;
	struct bundle_effect effect; /* of an installation */
};

struct bundle_listing {
	VEC(struct bundle_file) files;
	bool                         dry_run;
	bool                         is_installation;
	int                          error;
	struct strbuf                dropped; /* keys of the replaced configuration */
	void                        *context; /* the command's own */
	const struct bundle_summary *summary; /* may be NULL */
};

/* A bundle_report_cb. */
void bundle_listing_add(const char *path, const char *action, void *listing);
/* Prints and frees the listing. If err is negative, f becomes the command's error. */
int bundle_listing_finish(struct bundle_listing *l, struct cli_call *call, int err,
			  const struct fault *f, struct cli_error *e);

/* Reads and checks the bundle of a role, and completes a->opts.dir. */
int bundle_command_load(struct bundle_args *a, enum bundle_role role, struct bundle *ret,
			struct cli_error *e);
/* Installs, prints the files and starts the service. check_host gets a listing with this context. */
int bundle_command_install(struct cli_call *call, struct bundle_args *a, const struct bundle *b,
			   void *context, struct cli_error *e);
/* Returns err. */
int bundle_command_fail(struct cli_error *e, int err, const struct fault *f);

int bundle_admin_install(struct cli_call *call, void *args, struct cli_error *e);
int bundle_client_install(struct cli_call *call, void *args, struct cli_error *e);
