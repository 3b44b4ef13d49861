/*
 * Options and words of the pool commands. Included by commands.c alone.
 */
#pragma once

#include "pool.h"
#include "pool_wait.h"

#define POOL_WORD(type_)                                                                           \
	{.name       = "<pool label or UUID>",                                                     \
	 .offset     = offsetof(type_, pool),                                                      \
	 .required   = true,                                                                       \
	 .parse      = dmg_parse_id,                                                               \
	 .help       = "The pool's label or UUID",                                                 \
	 .value_name = "POOL",                                                                     \
	 .complete   = dmg_complete_pool}
#define POOL_FLAG(letter_, name_, member_, help_)                                                  \
	{letter_, name_, CLI_BOOL, offsetof(struct dmg_pool_args, member_), .help = help_}
#define POOL_RANKS                                                                                 \
	{0,                                                                                        \
	 "ranks",                                                                                  \
	 CLI_CUSTOM,                                                                               \
	 offsetof(struct dmg_pool_args, ranks),                                                    \
	 .required = true,                                                                         \
	 .kind     = "rank set",                                                                   \
	 .parse    = dmg_parse_nonempty_ranks,                                                     \
	 .required_unless = "rank-hosts",                                                          \
	 .help     = "Ranks to work on, as in 0-3,7"},                                             \
	POOL_HOSTS(struct dmg_pool_args)
#define POOL_HOSTS(type_)                                                                          \
	{0,                                                                                        \
	 "rank-hosts",                                                                             \
	 CLI_CUSTOM,                                                                               \
	 offsetof(type_, rank_hosts),                                                              \
	 .kind  = "host set",                                                                      \
	 .parse = dmg_parse_nonempty_hosts,                                                        \
	 .help  = "Instead of --ranks: all ranks of these hosts"}
#define POOL_TARGETS                                                                               \
	{0,                                                                                        \
	 "target-idx",                                                                             \
	 CLI_CUSTOM,                                                                               \
	 offsetof(struct dmg_pool_args, targets),                                                  \
	 .kind  = "target list",                                                                   \
	 .parse = dmg_parse_nonempty,                                                              \
	 .help  = "Targets of each rank, separated by commas; all when not given"}
#define POOL_WAIT REBUILD_WAIT_OPTION(struct dmg_pool_args)

static const struct cli_word pool_word[] = {POOL_WORD(struct dmg_pool_args), {0}};

static const struct cli_option pool_destroy_options[] = {
    POOL_FLAG('r', "recursive", recursive, "Also destroy its containers, with all their data"),
    POOL_FLAG('f', "force", force, "Also if clients are connected; their I/O fails"),
    POOL_FLAG(0, "dry-run", dry_run, "Only check whether the pool could be destroyed now"),
    CLI_OPTIONS_END,
};

static const struct cli_option pool_extend_options[] = {POOL_RANKS, POOL_WAIT, CLI_OPTIONS_END};

static const struct cli_option pool_exclude_options[] = {
    POOL_RANKS,
    POOL_TARGETS,
    POOL_WAIT,
    POOL_FLAG('f', "force", force,
	      "Exclude even beyond the engine's limit of failures, which can lose data"),
    POOL_FLAG(0, "dry-run", dry_run, "Only check the request, and say what it would harm"),
    CLI_OPTIONS_END,
};

static const struct cli_option pool_targets_options[] = {POOL_RANKS, POOL_TARGETS, POOL_WAIT,
							 CLI_OPTIONS_END};

static const struct cli_option pool_reintegrate_options[] = {
    {0, "ranks", CLI_CUSTOM, offsetof(struct dmg_pool_args, ranks), .required = true,
     .required_unless = "rank-hosts,keep-data", .kind = "rank set",
     .parse = dmg_parse_nonempty_ranks, .help = "Ranks to work on, as in 0-3,7"},
    POOL_HOSTS(struct dmg_pool_args),
    POOL_TARGETS,
    POOL_WAIT,
    POOL_FLAG('f', "force", force,
	      "Accept that an emptied rank has lost its values (embedded engine)"),
    POOL_FLAG(0, "keep-data", keep_data,
	      "Take all disabled ranks back without erasing them; needs no --ranks"),
    POOL_FLAG(0, "dry-run", dry_run, "Only check the request, and say what it would erase"),
    CLI_OPTIONS_END,
};

static const struct cli_option pool_upgrade_options[] = {
    POOL_FLAG(0, "dry-run", dry_run, "Check the layout and the engines; nothing is changed"),
    WAIT_OPTION(struct dmg_pool_args, rebuild,
		"Return when the upgrade has ended; fail after TIMEOUT, as in 30m or 2h"),
    POOL_FLAG('f', "force", force,
	      "Also if an uncorrected engine would copy the data, which damages files"),
    CLI_OPTIONS_END,
};

static const struct cli_option pool_rebuild_stop_options[] = {
    POOL_FLAG('f', "force", force,
	      "Also interrupt a cleanup that keeps failing after a failed rebuild"),
    CLI_OPTIONS_END,
};

/* ---- state ---- */

static const struct cli_option pool_list_options[] = {
    {'v', "verbose", CLI_BOOL, offsetof(struct dmg_pool_list_args, verbose),
     .help = "Show UUIDs, service replicas and each tier"},
    {'n', "no-query", CLI_BOOL, offsetof(struct dmg_pool_list_args, no_query),
     .help = "Show only the records, without asking the pools"},
    {'r', "rebuild-only", CLI_BOOL, offsetof(struct dmg_pool_list_args, rebuild_only),
     .help = "Only pools whose rebuild is not idle"},
    CLI_OPTIONS_END,
};

static const struct cli_word query_pool_word[] = {POOL_WORD(struct dmg_pool_query_args), {0}};

static const struct cli_option pool_query_options[] = {
    {'t', "health-only", CLI_BOOL, offsetof(struct dmg_pool_query_args, health_only),
     .help = "Leave out the space, and show the dead ranks"},
    {'e', "show-enabled", CLI_BOOL, offsetof(struct dmg_pool_query_args, enabled_ranks),
     .help = "Show enabled ranks"},
    {0, "no-self-heal-check", CLI_BOOL, offsetof(struct dmg_pool_query_args, no_self_heal),
     .help = "Leave out the self_heal policies"},
    CLI_OPTIONS_END,
};

static const struct cli_word targets_pool_word[] = {POOL_WORD(struct dmg_pool_targets_args), {0}};

static const struct cli_option query_targets_options[] = {
    {0, "rank", CLI_U32, offsetof(struct dmg_pool_targets_args, rank), .kind = "rank",
     .required = true, .help = "The rank whose targets to show"},
    {0, "target-idx", CLI_CUSTOM, offsetof(struct dmg_pool_targets_args, targets),
     .kind = "target set", .parse = dmg_parse_ranks, .help = "Only these targets, as in 0-3,7"},
    CLI_OPTIONS_END,
};

/* ---- creation ---- */

#define CREATE_TEXT(letter_, name_, member_, kind_, parse_, help_)                                 \
	{letter_,       name_,                                                                     \
	 CLI_CUSTOM,    offsetof(struct dmg_pool_create_args, member_),                            \
	 .kind = kind_, .parse = parse_,                                                           \
	 .help = help_}

static const struct cli_word pool_create_word[] = {
    {.name       = "<pool label>",
     .offset     = offsetof(struct dmg_pool_create_args, label),
     .required   = true,
     .help       = "The name of the new pool",
     .value_name = "LABEL"},
    {0},
};

static const struct cli_option pool_create_options[] = {
    CREATE_TEXT('z', "size", size.size, "size or share", dmg_parse_pool_size,
		"Total size, as in 10TB, or a share of the free space, as in 50%"),
    CREATE_TEXT('t', "tier-ratio", size.tier_ratio, "ratios", dmg_parse_ratios,
		"With --size: the percentages of SCM and NVMe (default: 6,94)"),
    {'k', "nranks", CLI_U32, offsetof(struct dmg_pool_create_args, size.n_ranks), .kind = "number",
     .help = "With --size: this many ranks, spread over the fault domains"},
    CREATE_TEXT('r', "ranks", ranks, "rank set", dmg_parse_nonempty_ranks,
		"Ranks of the pool, as in 0-3,7"),
    POOL_HOSTS(struct dmg_pool_create_args),
    CREATE_TEXT('s', "scm-size", size.scm_size, "size", dmg_parse_size, "SCM on each engine"),
    CREATE_TEXT('n', "nvme-size", size.nvme_size, "size", dmg_parse_size, "NVMe on each engine"),
    CREATE_TEXT(0, "meta-size", size.meta_size, "size", dmg_parse_size,
		"Metadata on the SSDs of each engine"),
    CREATE_TEXT(0, "data-size", size.data_size, "size", dmg_parse_size,
		"Data on the SSDs of each engine, with --meta-size"),
    CREATE_TEXT(0, "mem-ratio", size.mem_ratio, "ratios", dmg_parse_ratios,
		"Percentage of the metadata on SSDs that fits into memory (default: 100)"),
    {'v', "nsvc", CLI_U32, offsetof(struct dmg_pool_create_args, n_svc), .kind = "number",
     .help = "Number of replicas of the pool's service"},
    CREATE_TEXT('u', "user", user, "user", dmg_parse_principal, "Owning user, NAME[@DOMAIN]"),
    CREATE_TEXT('g', "group", group, "group", dmg_parse_principal, "Owning group, NAME[@DOMAIN]"),
    {'a', "acl-file", CLI_STRING, offsetof(struct dmg_pool_create_args, acl_file),
     .help = "File with the access control list", .value_name = "FILE"},
    {'P', "properties", CLI_CUSTOM, offsetof(struct dmg_pool_create_args, properties), .bare = true,
     .parse = dmg_parse_new_pool_settings, .help = "Properties, KEY:VALUE[,...]; may be repeated",
     .accumulates = true, .complete = dmg_complete_pool_settings},
    {0, "dry-run", CLI_BOOL, offsetof(struct dmg_pool_create_args, dry_run),
     .help = "Only show the ranks, the sizes and the rd_fac that the pool would get"},
    CLI_OPTIONS_END,
};

/* ---- access control ---- */

#define ACL_TEXT(letter_, name_, member_, help_)                                                   \
	{letter_, name_, CLI_STRING, offsetof(struct dmg_acl_args, member_), .help = help_}

static const struct cli_word acl_pool_word[] = {POOL_WORD(struct dmg_acl_args), {0}};

static const struct cli_option get_acl_options[] = {
    ACL_TEXT('O', "outfile", file, "Write the list to this file"),
    {'f', "force", CLI_BOOL, offsetof(struct dmg_acl_args, force),
     .help = "Replace the file when it exists"},
    {'v', "verbose", CLI_BOOL, offsetof(struct dmg_acl_args, verbose),
     .help = "Spell each entry out in a comment"},
    CLI_OPTIONS_END,
};

static const struct cli_option overwrite_acl_options[] = {
    {'a', "acl-file", CLI_STRING, offsetof(struct dmg_acl_args, file), .required = true,
     .help = "File with the new list", .value_name = "FILE"},
    CLI_OPTIONS_END,
};

static const struct cli_option update_acl_options[] = {
    ACL_TEXT('a', "acl-file", file, "File with entries to add or replace"),
    ACL_TEXT('e', "entry", entry, "One entry to add or replace"),
    CLI_OPTIONS_END,
};

static const struct cli_option delete_acl_options[] = {
    {'p', "principal", CLI_STRING, offsetof(struct dmg_acl_args, principal), .required = true,
     .help = "Whose entry: u:NAME@, g:NAME@, OWNER@, GROUP@ or EVERYONE@"},
    CLI_OPTIONS_END,
};

/* ---- properties ---- */

static const struct cli_word pool_set_prop_words[] = {
    POOL_WORD(struct dmg_prop_args),
    {.name       = "<key:val[,key:val1[;val2...]...]>",
     .offset     = offsetof(struct dmg_prop_args, list),
     .required   = true,
     .parse      = dmg_parse_pool_settings,
     .help       = "The properties to set; quote a value that has semicolons",
     .value_name = "KEY:VALUE[,...]",
     .complete   = dmg_complete_pool_settings},
    {0},
};

static const struct cli_word pool_get_prop_words[] = {
    POOL_WORD(struct dmg_prop_args),
    {.name       = "[key[,key...]]",
     .offset     = offsetof(struct dmg_prop_args, list),
     .parse      = dmg_parse_pool_prop_names,
     .help       = "The properties to show (default: all)",
     .value_name = "KEY[,...]",
     .complete   = dmg_complete_pool_keys},
    {0},
};

/* ---- containers ---- */

static const struct cli_word cont_words[] = {
    POOL_WORD(struct dmg_owner_args),
    {.name       = "<container label or UUID>",
     .offset     = offsetof(struct dmg_owner_args, cont),
     .required   = true,
     .parse      = dmg_parse_container_id,
     .help       = "The container's label or UUID",
     .value_name = "CONTAINER"},
    {0},
};

static const struct cli_option set_owner_options[] = {
    {'u', "user", CLI_CUSTOM, offsetof(struct dmg_owner_args, user), .kind = "user",
     .parse = dmg_parse_principal, .help = "New owning user, NAME[@DOMAIN]"},
    {'g', "group", CLI_CUSTOM, offsetof(struct dmg_owner_args, group), .kind = "group",
     .parse = dmg_parse_principal, .help = "New owning group, NAME[@DOMAIN]"},
    CLI_OPTIONS_END,
};
