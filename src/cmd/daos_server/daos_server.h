/*
 * The daos_server program: what its command files share.
 */
#pragma once

#include "cli/cli.h"
#include "config/config.h"

/* Options before any command. */
struct ds_globals {
	bool allow_proxy;
	bool debug;
	bool json;
	bool json_logging;
	bool syslog;
};

/* First member of the struct of every command that reads the configuration. */
struct ds_config_args {
	const char *config; /* -o */
	bool        ignore_config;
};

/* cli_command.data of a command. */
enum ds_flags {
	DS_JSON = 1, /* prints JSON with -j */
};

/* Their rows; ds_config_args is the first member. */
#define DS_OPTION_CONFIG                                                                           \
	{                                                                                          \
		.short_name = 'o', .long_name = "config", .type = CLI_STRING,                      \
		.offset = offsetof(struct ds_config_args, config),                                 \
		.help = "Configuration file of the server", .value_name = "PATH"                          \
	}
#define DS_OPTION_IGNORE_CONFIG                                                                    \
	{                                                                                          \
		.long_name = "ignore-config", .type = CLI_BOOL,                                    \
		.offset = offsetof(struct ds_config_args, ignore_config),                          \
		.help   = "Read no configuration file; commands that need one refuse this"                                       \
	}

/*
 * Finds and loads the configuration, prints the line that says so, and logs its notices. -EINVAL
 * and the like with *e.
 */
int ds_load_config(const struct ds_config_args *args, struct cfg_server **ret, struct cli_error *e);
/* For commands that do without one: *ret is NULL when there is no file in the usual places or it is to be ignored. */
int ds_load_config_if_any(const struct ds_config_args *args, struct cfg_server **ret,
			  struct cli_error *e);
/* Logs the notices; with err, which is what loading or validating returned, e becomes the first error. */
void ds_tell_problems(const struct cfg_problems *problems, int err, struct cli_error *e);
/* From a fault, plain ones with their resolution as a line of its own. Returns err. */
int ds_error_from_fault(struct cli_error *e, int err, const struct fault *f);

/* A number an option may give; unset when it was not. */
struct ds_opt_u16 {
	bool     set;
	uint16_t value;
};

/* The parse function of such an option. */
int ds_parse_u16(const char *value, void *target, struct strbuf *why);

struct ds_start_args {
	struct ds_config_args config;
	struct ds_opt_u16     port;
	struct ds_opt_u16     targets;
	struct ds_opt_u16     helpers;
	struct ds_opt_u16     first_core;
	const char           *storage;
	const char           *modules;
	const char           *group;
	const char           *socket_dir;
	bool                  insecure;
	bool                  auto_format;
	uint32_t              check_fd; /* not 0: check this state of a running server, then exit */
};

struct ds_config_check_args {
	struct ds_config_args config;
	bool                  with_hardware;
};

struct ds_ms_status_args {
	struct ds_config_args config;
};

struct ds_ms_recover_args {
	struct ds_config_args config;
	bool                  force;
	const char           *path; /* of a snapshot */
	bool                  other_system;
};

struct ds_network_args {
	struct ds_config_args config;
	const char           *provider;
};

struct ds_topology_args {
	const char *output;
};

/* Commands: one file a group. */
extern const struct cli_option ds_network_options[];
extern const struct cli_option ds_topology_options[];
int                            ds_network_scan(struct cli_call *call, void *args, struct cli_error *e);
int                            ds_dump_topology(struct cli_call *call, void *args, struct cli_error *e);
extern const struct cli_option ds_start_options[];
extern const struct cli_option ds_scm_prepare_options[], ds_scm_reset_options[], ds_scm_scan_options[];
int                            ds_scm_prepare(struct cli_call *call, void *args, struct cli_error *e);
int                            ds_scm_reset(struct cli_call *call, void *args, struct cli_error *e);
int                            ds_scm_scan(struct cli_call *call, void *args, struct cli_error *e);
extern const struct cli_option ds_nvme_prepare_options[], ds_nvme_reset_options[],
    ds_nvme_scan_options[];
extern const struct cli_word ds_nvme_words[];
int                          ds_nvme_prepare(struct cli_call *call, void *args, struct cli_error *e);
int                          ds_nvme_reset(struct cli_call *call, void *args, struct cli_error *e);
int                          ds_nvme_scan(struct cli_call *call, void *args, struct cli_error *e);
extern const struct cli_option ds_config_options[]; /* -o and --ignore-config alone */
int                            ds_start(struct cli_call *call, void *args, struct cli_error *e);
extern const struct cli_option ds_config_check_options[];
int ds_config_check(struct cli_call *call, void *args, struct cli_error *e);
int ds_config_sample(struct cli_call *call, void *args, struct cli_error *e);
int ds_ms_status(struct cli_call *call, void *args, struct cli_error *e);
extern const struct cli_option ds_ms_recover_options[];
extern const struct cli_option ds_ms_restore_options[];
int ds_ms_recover(struct cli_call *call, void *args, struct cli_error *e);
int ds_ms_restore(struct cli_call *call, void *args, struct cli_error *e);
int ds_version(struct cli_call *call, void *args, struct cli_error *e);
