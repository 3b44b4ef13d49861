/*
 * Options and words of the checker's commands. Included by commands.c alone.
 */
#pragma once

#include "check.h"
#include "pool.h"

#define CHECK_FLAG(letter_, name_, member_, help_)                                                 \
	{                                                                                          \
		letter_, name_, CLI_BOOL, offsetof(struct dmg_check_args, member_), .help = help_  \
	}
#define CHECK_SWITCH(letter_, name_, member_, help_)                                               \
	{                                                                                          \
		letter_, name_, CLI_STRING, offsetof(struct dmg_check_args, member_),              \
		    .choices = on_off, .help = help_                                               \
	}

static const char *const on_off[] = {"on", "off", NULL};

static const struct cli_word check_pools_word[] = {
    {.name   = "[pool name or UUID [pool name or UUID]] ",
     .offset = offsetof(struct dmg_check_args, pools),
     .rest   = true,
     .parse  = dmg_parse_id,
     .help = "Labels or UUIDs of pools (default: all)",
     .value_name = "POOL",
     .complete = dmg_complete_pool},
    {0},
};

static const struct cli_option check_start_options[] = {
    CHECK_FLAG('n', "dry-run", dry_run, "Look, and repair nothing"),
    CHECK_FLAG('r', "reset", reset, "Start anew, and forget the findings of earlier checks"),
    CHECK_SWITCH('f', "failout", failout, "on: stop at the first failure"),
    CHECK_SWITCH('a', "auto", by_itself, "on: skip findings that would need your decision"),
    CHECK_FLAG('O', "find-orphans", orphans,
	"Also look for pools that the system database does not list"),
    {'p', "policies", CLI_CUSTOM, offsetof(struct dmg_check_args, policies), .bare = true,
     .parse = dmg_parse_policies, .help = "Repairs of this check, CLASS:ACTION[,...]"},
    CLI_OPTIONS_END,
};

static const struct cli_option check_query_options[] = {
    CHECK_FLAG('v', "verbose", verbose, "Show each pool, and findings at length"),
    CLI_OPTIONS_END,
};

static const struct cli_word check_policies_word[] = {
    {.name   = "Policies",
     .offset = offsetof(struct dmg_policy_args, list),
     .parse  = dmg_parse_policies,
     .help   = "CLASS:ACTION[,...]; `dmg check get-policy` lists the classes",
     .value_name = "POLICIES"},
    {0},
};

static const struct cli_option check_set_options[] = {
    {'d', "reset-defaults", CLI_BOOL, offsetof(struct dmg_policy_args, defaults),
     .help = "The default repair for everything"},
    {'a', "all-interactive", CLI_BOOL, offsetof(struct dmg_policy_args, interactive),
     .help = "Ask about everything"},
    CLI_OPTIONS_END,
};

static const struct cli_word check_classes_word[] = {
    {.name   = "Classes",
     .offset = offsetof(struct dmg_policy_args, list),
     .parse  = dmg_parse_kinds,
     .help   = "Only these classes, separated by commas",
     .value_name = "CLASSES"},
    {0},
};

static const struct cli_option check_get_options[] = {
    {'L', "last", CLI_BOOL, offsetof(struct dmg_policy_args, last),
     .help = "Policies as the last check used them"},
    CLI_OPTIONS_END,
};

static const struct cli_word check_repair_words[] = {
    {.name     = "[seq-num]",
     .offset   = offsetof(struct dmg_repair_args, seq),
     .required = true,
     .parse    = dmg_parse_seq,
     .help = "The ID of the finding",
     .value_name = "ID"},
    {.name     = "[action]",
     .offset   = offsetof(struct dmg_repair_args, choice),
     .required = true,
     .parse    = dmg_parse_choice,
     .help = "The number of one of its repair options",
     .value_name = "OPTION"},
    {0},
};
