/*
 * dmg: what its command files share.
 */
#pragma once

#include <daos_control/storage.h>
#include <daos_control/system.h>

#include "cli/cli.h"
#include "cli/json.h"
#include "cli/table.h"
#include "cli/warnings.h"
#include "complete.h"
#include "show/show.h"

/* The time for a query that only serves a notice: the command works without its answer. */
#define DMG_NOTICE_QUERY_MS 2000

/* What a command needs before it runs; `data` of its row. */
struct dmg_traits {
	bool local; /* neither configuration nor certificates */
	bool hosts; /* takes -l; its struct begins with `const char *hosts` */
	bool one_host; /* then: of its own, not among the options of all commands */
};

/* Options of all commands. */
struct dmg_globals {
	bool        allow_proxy; /* accepted: this program looks at no proxy variable */
	bool        insecure, debug, json, json_logging;
	const char *log_file, *config_path, *hosts;
};

extern const struct cli_command dmg_commands[];
extern const size_t             dmg_n_commands;

/* The control context of a call. */
struct daosctl;
struct daosctl *dmg_control(const struct cli_call *call);
/* For daosctl_new_cached(); may be NULL. */
const char *dmg_session_cache_dir(void);
/* From an error of the control library. Returns r. */
int dmg_error(struct cli_error *e, int r, const struct daosctl_error *from);
/* The same behind "WHAT failed". `from` is NULL if *e is set already. Returns r. */
int dmg_failed(struct cli_error *e, int r, const struct daosctl_error *from, const char *what);
/* The end of an option's check: the text is kept, or the reason told. Returns r. */
int dmg_keep_value(int r, const struct fault *f, const char *value, void *target, struct strbuf *why);
/* Error `--KEY may not be mixed with --OTHER`. */
int dmg_incompatible(struct cli_error *e, const char *key, const char *other);

/* ---- option values, for CLI_CUSTOM: checked and kept as text ---- */
int dmg_parse_ranks(const char *value, void *target, struct strbuf *why);
int dmg_parse_hosts(const char *value, void *target, struct strbuf *why);
/* For commands that change something: these refuse an empty value, which would select everything. */
int dmg_parse_nonempty(const char *value, void *target, struct strbuf *why);
int dmg_parse_nonempty_ranks(const char *value, void *target, struct strbuf *why);
int dmg_parse_nonempty_hosts(const char *value, void *target, struct strbuf *why);
/* For an addition that passes its list (may be NULL) on: refuses a name that could mean two hosts. */
int dmg_check_host_names(const struct cli_call *call, const char *hosts, struct cli_error *e);

/* ---- output ---- */
/* Prints a table and what stands behind it; the error of one that ran out of memory, or NULL. */
int dmg_print_table(const struct cli_call *call, const struct cli_table *t, const char *after,
		    struct cli_error *e);
/*
 * The name to show beside a control address on standard output, in fresh memory. NULL if it has none,
 * and for anything but a terminal: scripts read these lines.
 */
char *dmg_host_name(const char *address);
bool  dmg_has_host_name(const char *address);
void  dmg_host_name_cell(struct cli_table *t, size_t column, const char *address);
/* Prints a text, or fails when it ran out of memory. */
int dmg_print_text(const struct cli_call *call, const struct strbuf *text, struct cli_error *e);
/* Ends a command that prints only `line`, and only if r is 0. */
int dmg_report_success(struct cli_call *call, const char *line, int r,
		       const struct daosctl_error *error, struct cli_error *e);
/* Adds a line to a command's text. With --json, which prints no text, it becomes a warning. */
void dmg_add_warning(const struct cli_call *call, struct strbuf *out, const char *text);
/* `1.6 TB` in one of some buffers that are used in turn: for up to eight sizes of one text. */
const char *dmg_size(uint64_t bytes);
/* `[0-2]` or `7`, in fresh memory; NULL on no memory. */
char *dmg_ranks_text(const uint32_t *v, size_t n);
/* An array of ranks. */
void dmg_json_ranks(struct cli_json *j, const char *key, const uint32_t *v, size_t n);
/* An array of the ranks of a set, `0-3`; empty for a text that is none. */
void dmg_json_rank_set(struct cli_json *j, const char *text);

/* ---- output by host ---- */
/* Names of earlier days. */
#define dmg_add_count     show_count
/* Error block of hosts, appended; nothing when none failed. 0 or -ENOMEM. */
int dmg_host_errors_text(const struct daosctl_host_errors *errors, struct strbuf *out);
/* Error block of hosts as one message on stderr; nothing when none failed. */
void dmg_print_host_errors(const struct daosctl_host_errors *errors);
/* `N hosts had errors`, or 0. */
int dmg_host_errors(struct cli_error *e, const struct daosctl_host_errors *errors);

/* ---- commands ---- */
int dmg_version(struct cli_call *call, void *args, struct cli_error *e);
int dmg_server_version(struct cli_call *call, void *args, struct cli_error *e);
int dmg_server_set_logmasks(struct cli_call *call, void *args, struct cli_error *e);
int dmg_network_scan(struct cli_call *call, void *args, struct cli_error *e);
int dmg_storage_scan(struct cli_call *call, void *args, struct cli_error *e);
int dmg_storage_format(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_query(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_leader_query(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_stop(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_start(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_set_attr(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_get_attr(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_del_attr(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_set_prop(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_get_prop(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_exclude(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_clear_exclude(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_erase(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_drain(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_reintegrate(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_rebuild_start(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_rebuild_stop(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_cleanup(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_self_heal(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_replica_list(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_replica_add(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_replica_choose(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_replica_remove(struct cli_call *call, void *args, struct cli_error *e);
int dmg_system_replica_transfer(struct cli_call *call, void *args, struct cli_error *e);
int dmg_manpage(struct cli_call *call, void *args, struct cli_error *e);

struct dmg_logmasks_args {
	const char *hosts;
	const char *masks, *streams, *subsystems;
};

struct dmg_scan_args {
	const char *hosts;
	bool        verbose, health;
};

struct dmg_network_args {
	const char *hosts;
	const char *provider;
};

struct dmg_wait {
	bool     is_wanted;
	uint64_t timeout_ms; /* 0: none was given */
};
int dmg_parse_wait(const char *value, void *target, struct strbuf *why);
/* The row of --wait[=TIMEOUT], for a struct dmg_wait. */
// clang-format off
#define WAIT_OPTION(type_, member_, help_) \
    {0, "wait", CLI_CUSTOM, offsetof(type_, member_), .kind = "duration", .value_name = "TIMEOUT", \
     .parse = dmg_parse_wait, .value_is_optional = true, .help = help_}
// clang-format on

struct dmg_opt_u32 {
	bool     set;
	uint32_t v;
};

struct dmg_format_args {
	const char     *hosts;
	bool            verbose, force, replace, new_rank, dry_run, discard_database;
	struct dmg_wait wait;

	struct dmg_opt_u32 engine;
};

struct dmg_leader_args {
	bool down;
};

/* query, stop and start, exclude */
struct dmg_system_args {
	const char *ranks, *rank_hosts;
	uint32_t    states;
	bool        verbose, not_ok, force, full, ignore_admin_excluded, dry_run;
	bool        upgrade, ignore_pools;

	struct dmg_wait wait, rebuild; /* for ranks to join; for their data to move */
};
/* Refuses ranks and hosts together. */
int                        dmg_check_filter(const struct dmg_system_args *a, struct cli_error *e);
struct daosctl_rank_filter dmg_filter(const struct dmg_system_args *a);
/* `{"Results": [...]}` of struct daosctl_rank_results. */
void dmg_json_rank_results(struct cli_json *j, const void *data);
int  dmg_parse_states(const char *value, void *target, struct strbuf *why);

/* attributes and properties: pairs or keys, NULL when not given */
struct dmg_list_args {
	const char *list;
};

struct dmg_rebuild_args {
	bool verbose, force;
};

struct dmg_cleanup_args {
	bool        verbose;
	const char *machine;
};

struct dmg_replica_args {
	const char *host;
};

struct dmg_manpage_args {
	const char *output;
};
