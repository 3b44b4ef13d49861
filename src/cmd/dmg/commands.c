/*
 * The command tree of dmg 2.8.
 */
#include "dmg.h"
#include "health.h"
#include "host_view.h"
#include "maintenance.h"

#include "../bundle_command.h"
#include "address.h"
#include "backup.h"
#include "certificates.h"
#include "check_commands.h"
#include "mutes.h"
#include "pool_commands.h"
#include "pool_hosts.h"
#include "pool_import.h"
#include "revoke.h"
#include "status.h"
#include "telemetry_commands.h"

#include "config.h"
#include "console.h"
#include "device_commands.h"
#include "events.h"
#include "extend.h"
#include "show/program.h"
#include "support.h"

static const struct dmg_traits local_only = {.local = true};
static const struct dmg_traits with_hosts = {.hosts = true};
static const struct dmg_traits with_one_host = {.hosts = true, .one_host = true};

/* ---- options of the commands that are there ---- */

#define HOST_LIST(type)                                                                            \
	{                                                                                          \
		'l', "host-list", CLI_CUSTOM, offsetof(type, hosts),                               \
		    .kind = "host set", .parse = dmg_parse_hosts,                                  \
		    .help = "Hosts to ask instead of the configured ones"                          \
	}

static const struct cli_option logmasks_options[] = {
    HOST_LIST(struct dmg_logmasks_args),
    {'m', "masks", CLI_STRING, offsetof(struct dmg_logmasks_args, masks),
     .help = "Log levels, [FACILITY=]LEVEL[,...] with FATAL, CRIT, ERR, WARN, NOTE, INFO or DEBUG"},
    {'d', "streams", CLI_STRING, offsetof(struct dmg_logmasks_args, streams),
     .help = "Debug streams, separated by commas; empty for all"},
    {'s', "subsystems", CLI_STRING, offsetof(struct dmg_logmasks_args, subsystems),
     .help = "Facilities that log, separated by commas; empty for all"},
    CLI_OPTIONS_END,
};

static const struct cli_option scan_options[] = {
    HOST_LIST(struct dmg_scan_args),
    {'v', "verbose", CLI_BOOL, offsetof(struct dmg_scan_args, verbose), .help = "Show each device"},
    {'n', "nvme-health", CLI_BOOL, offsetof(struct dmg_scan_args, health),
     .help = "Show health figures of NVMe devices"},
    CLI_OPTIONS_END,
};

static const struct cli_option network_options[] = {
    HOST_LIST(struct dmg_network_args),
    {'p', "provider", CLI_STRING, offsetof(struct dmg_network_args, provider),
     .help = "Show interfaces that this fabric provider can use, or `all` for every provider; "
	     "without this option the provider of each server's configuration"},
    CLI_OPTIONS_END,
};

static const struct cli_option generate_options[] = {
    HOST_LIST(struct dmg_generate_args),
    GENERATE_OPTIONS(struct dmg_generate_args, generate),
    CLI_OPTIONS_END,
};

static const struct cli_option collect_options[] = {
    HOST_LIST(struct dmg_collect_args),
    SUPPORT_OPTIONS(struct dmg_collect_args, support),
    CLI_OPTIONS_END,
};

#define FIRMWARE_TEXT(letter_, name_, member_, help_)                                              \
	{                                                                                          \
		letter_, name_, CLI_STRING, offsetof(struct dmg_firmware_args, member_),           \
		    .help = help_                                                                  \
	}
#define FIRMWARE_FILTERS                                                                           \
	FIRMWARE_TEXT('d', "devices", devices,                                                     \
		      "These devices: UIDs of modules or PCI addresses, separated by commas"),     \
	    FIRMWARE_TEXT('m', "model", model, "Devices of this model"),                           \
	    FIRMWARE_TEXT('f', "fwrev", revision, "Devices with this firmware revision"),          \
	{                                                                                          \
		'v', "verbose", CLI_BOOL, offsetof(struct dmg_firmware_args, verbose),             \
		    .help = "Show each device"                                                     \
	}

static const char *const        firmware_types[]         = {"nvme", "scm", "all", NULL};
static const struct cli_option firmware_query_options[] = {
    HOST_LIST(struct dmg_firmware_args),
    {'t', "type", CLI_STRING, offsetof(struct dmg_firmware_args, type), .choices = firmware_types,
     .help = "Kind of devices; all when not given"},
    FIRMWARE_FILTERS,
    CLI_OPTIONS_END,
};

static const char *const        firmware_update_types[]   = {"nvme", "scm", NULL};
static const struct cli_option firmware_update_options[] = {
    HOST_LIST(struct dmg_firmware_args),
    {'t', "type", CLI_STRING, offsetof(struct dmg_firmware_args, type), .required = true,
     .choices = firmware_update_types, .help = "Kind of devices"},
    {'p', "path", CLI_STRING, offsetof(struct dmg_firmware_args, path), .required = true,
     .help = "The firmware file, at the same place on all hosts"},
    FIRMWARE_FILTERS,
    CLI_OPTIONS_END,
};

static const struct cli_option format_options[] = {
    HOST_LIST(struct dmg_format_args),
    {'v', "verbose", CLI_BOOL, offsetof(struct dmg_format_args, verbose),
     .help = "Show the result of each device"},
    WAIT_OPTION(struct dmg_format_args, wait,
		"Return when the engines have joined; fail after TIMEOUT (default: 10m)"),
    {0, "force", CLI_BOOL, offsetof(struct dmg_format_args, force),
     .help = "Also format engines that have data: kills them and destroys all pool data and "
	     "the system database on the hosts"},
    {0, "discard-database", CLI_BOOL, offsetof(struct dmg_format_args, discard_database),
     .help = "With --force, wipe the only replica although its server is too old to save the "
	     "system database"},
    {0, "replace", CLI_BOOL, offsetof(struct dmg_format_args, replace),
     .help = "Let the engine take over the rank it had before its metadata was lost; needs one "
	     "host in -l"},
    {0, "new-rank", CLI_BOOL, offsetof(struct dmg_format_args, new_rank),
     .help = "Give engines that have lost their storage new ranks, and exclude their old ones"},
    {0, "engine-idx", CLI_CUSTOM, offsetof(struct dmg_format_args, engine), .kind = "number",
     .parse = dmg_parse_u32,
     .help  = "With --replace, stop and empty only this engine, counted from 0, even if it has "
	      "data; no pool may use its rank"},
    {0, "dry-run", CLI_BOOL, offsetof(struct dmg_format_args, dry_run),
     .help = "Show what is there and what would be done to it; nothing is changed"},
    CLI_OPTIONS_END,
};

#define RANKS_WITH(parse_)                                                                         \
	{                                                                                          \
		'r', "ranks", CLI_CUSTOM, offsetof(struct dmg_system_args, ranks),                 \
		    .kind = "rank set", .parse = parse_,                                           \
		    .help = "Ranks to work on, as in 0-3,7"                                        \
	}
#define RANK_HOSTS_WITH(parse_)                                                                    \
	{                                                                                          \
		0, "rank-hosts", CLI_CUSTOM, offsetof(struct dmg_system_args, rank_hosts),         \
		    .kind = "host set", .parse = parse_,                                           \
		    .help = "Hosts whose ranks to work on"                                         \
	}
#define RANKS_OPTION      RANKS_WITH(dmg_parse_nonempty_ranks)
#define RANK_HOSTS_OPTION RANK_HOSTS_WITH(dmg_parse_nonempty_hosts)
#define IGNORE_OPTION                                                                              \
	{                                                                                          \
		0, "ignore-admin-excluded", CLI_BOOL,                                              \
		    offsetof(struct dmg_system_args, ignore_admin_excluded),                       \
		    .help = "Skip selected ranks that an administrator has excluded, instead " \
			    "of failing"                                                           \
	}

static const struct cli_option query_options[] = {
    RANKS_WITH(dmg_parse_ranks),
    RANK_HOSTS_WITH(dmg_parse_hosts),
    {'v', "verbose", CLI_BOOL, offsetof(struct dmg_system_args, verbose),
     .help = "Show each rank with its host and the reason for its state"},
    {0, "not-ok", CLI_BOOL, offsetof(struct dmg_system_args, not_ok),
     .help = "Show only ranks that are not joined"},
    {0, "with-states", CLI_CUSTOM, offsetof(struct dmg_system_args, states),
     .kind = "member states", .parse = dmg_parse_states,
     .help = "Show only ranks in these states, as in stopped,excluded"},
    CLI_OPTIONS_END,
};

static const struct cli_option stop_options[] = {
    RANKS_OPTION,
    RANK_HOSTS_OPTION,
    IGNORE_OPTION,
    {0, "force", CLI_BOOL, offsetof(struct dmg_system_args, force), .help =
	"Accepted for compatibility; the engines are killed in any case"},
    {0, "full", CLI_BOOL, offsetof(struct dmg_system_args, full),
     .help = "Let all engines of the system shut down by themselves", .hidden = true},
    {0, "dry-run", CLI_BOOL, offsetof(struct dmg_system_args, dry_run),
     .help = "Only show the ranks that would stop, and those that could not"},
    {0, "upgrade", CLI_BOOL, offsetof(struct dmg_system_args, upgrade),
     .help = "Keep all engines stopped until the next system start, also if servers restart"},
    {0, "ignore-pools", CLI_BOOL, offsetof(struct dmg_system_args, ignore_pools),
     .help = "With --upgrade: also if a pool moves data or does not answer (can lose data)"},
    CLI_OPTIONS_END,
};

static const struct cli_option start_options[] = {
    RANKS_OPTION,
    RANK_HOSTS_OPTION,
    IGNORE_OPTION,
    WAIT_OPTION(struct dmg_system_args, wait,
		"Return when the ranks have joined; fail after TIMEOUT (default: 10m)"),
    CLI_OPTIONS_END,
};

static const struct cli_option ranks_options[] = {RANKS_OPTION, RANK_HOSTS_OPTION, CLI_OPTIONS_END};

static const struct cli_option exclude_options[] = {
    RANKS_OPTION,
    RANK_HOSTS_OPTION,
    {0, "dry-run", CLI_BOOL, offsetof(struct dmg_system_args, dry_run),
     .help = "Only name the pools that the exclusion would harm"},
    CLI_OPTIONS_END,
};

static const struct cli_option drain_options[] = {
    RANKS_OPTION,
    RANK_HOSTS_OPTION,
    REBUILD_WAIT_OPTION(struct dmg_system_args),
    {0, "dry-run", CLI_BOOL, offsetof(struct dmg_system_args, dry_run),
     .help = "Only list the pools, and name those that cannot spare the ranks"},
    CLI_OPTIONS_END,
};

static const struct cli_option reintegrate_options[] = {
    RANKS_OPTION,
    RANK_HOSTS_OPTION,
    REBUILD_WAIT_OPTION(struct dmg_system_args),
    {0, "dry-run", CLI_BOOL, offsetof(struct dmg_system_args, dry_run),
     .help = "Only check the request, and say what it would erase"},
    CLI_OPTIONS_END,
};

static const struct cli_option erase_options[] = {
    {0, "dry-run", CLI_BOOL, offsetof(struct dmg_system_args, dry_run),
     .help = "Only list the pools and ranks that would be lost"},
    CLI_OPTIONS_END,
};

#define FLAG_OPTION(type_, letter_, name_, member_, help_)                                         \
	{                                                                                          \
		letter_, name_, CLI_BOOL, offsetof(type_, member_), .help = help_                  \
	}

static const struct cli_option rebuild_start_options[] = {
    FLAG_OPTION(struct dmg_rebuild_args, 'v', "verbose", verbose, "Show which pools"),
    CLI_OPTIONS_END,
};

static const struct cli_option rebuild_stop_options[] = {
    FLAG_OPTION(struct dmg_rebuild_args, 'v', "verbose", verbose, "Show which pools"),
    FLAG_OPTION(struct dmg_rebuild_args, 'f', "force", force,
	"Also interrupt a cleanup that keeps failing after a failed rebuild"),
    CLI_OPTIONS_END,
};

static const struct cli_option cleanup_options[] = {
    FLAG_OPTION(struct dmg_cleanup_args, 'v', "verbose", verbose,
	"Show how many handles were closed in each pool"),
    CLI_OPTIONS_END,
};

static const struct cli_word machine_word[] = {
    {.name     = "machine to cleanup",
     .offset   = offsetof(struct dmg_cleanup_args, machine),
     .required = true,
     .help     = "The name of one client host, not its address",
     .value_name = "HOST"},
    {0},
};

static const struct cli_word replica_word[] = {
    {.name = "host", .offset = offsetof(struct dmg_replica_args, host), .required = true,
     .help = "The name or address of a server, with an optional port", .value_name = "HOST"},
    {0},
};

static const struct cli_option leader_options[] = {
    {'N', "down-replicas", CLI_BOOL, offsetof(struct dmg_leader_args, down),
     .help = "Show only replicas that are down"},
    CLI_OPTIONS_END,
};

static const struct cli_option manpage_options[] = {
    {'o', "output", CLI_STRING, offsetof(struct dmg_manpage_args, output),
     .help = "File to write instead of standard output"},
    CLI_OPTIONS_END,
};

/* Commands that take one list. */
#define LIST_WORD(name_, text_, required_, value_name_, help_, complete_)                          \
	static const struct cli_word name_[] = {{.name     = text_,                                \
						 .offset   = offsetof(struct dmg_list_args, list), \
						 .required = required_,                            \
						 .help     = help_,                                \
						 .complete = complete_,                            \
						 .value_name = value_name_},                       \
						{0}}
LIST_WORD(set_attr_word, "system attributes to set (key:val[,key:val...])", true,
	  "KEY:VALUE[,...]", "The attributes to set", NULL);
LIST_WORD(get_attr_word, "system attributes to get (key[,key...])", false, "KEY[,...]",
	  "The attributes to show (default: all)", NULL);
LIST_WORD(del_attr_word, "system attributes to delete (key[,key...])", true, "KEY[,...]",
	  "The attributes to delete", NULL);
LIST_WORD(set_prop_word, "system properties to set (key:val[,key:val...])", true,
	  "KEY:VALUE[,...]", "The properties to set", dmg_complete_system_settings);
LIST_WORD(get_prop_word, "system properties to get (key[,key...])", false, "KEY[,...]",
	  "The properties to show (default: all)", dmg_complete_system_keys);

/* ---- the tree ---- */

#define GROUP(path_, aliases_, help_)                                                              \
	{                                                                                          \
		.path = path_, .aliases = aliases_, .help = help_                                  \
	}
#define COMMAND(path_, aliases_, help_, options_, type_, run_, data_)                              \
	{                                                                                          \
		.path = path_, .aliases = aliases_, .help = help_, .options = options_,            \
		.args_size = sizeof(type_), .run = run_, .data = data_                             \
	}
#define LIST_COMMAND(path_, help_, words_, run_)                                                   \
	{                                                                                          \
		.path = path_, .help = help_, .words = words_,                                     \
		.args_size = sizeof(struct dmg_list_args), .run = run_                             \
	}
#define WORDS_COMMAND(path_, aliases_, help_, options_, words_, type_, run_)                       \
	{                                                                                          \
		.path = path_, .aliases = aliases_, .help = help_, .options = options_,            \
		.words = words_, .args_size = sizeof(type_), .run = run_                           \
	}

const struct cli_command dmg_commands[] = {
    GROUP("server", "srv", "Change the logging of running engines"),
    COMMAND("server set-logmasks", "slm", "Set log masks of running engines", logmasks_options,
	    struct dmg_logmasks_args, dmg_server_set_logmasks, &with_hosts),

    GROUP("storage", "sto", "Inspect and format storage, and replace drives"),
    COMMAND("storage scan", NULL, "Show storage devices", scan_options, struct dmg_scan_args,
	    dmg_storage_scan, &with_hosts),
    COMMAND("storage format", NULL, "Format storage for engines (destroys data)", format_options,
	    struct dmg_format_args, dmg_storage_format, &with_hosts),
    GROUP("storage query", NULL, "Show the space and the devices of engines"),
    COMMAND("storage query list-pools", NULL, "List pools with data on NVMe devices", list_pools_options,
	    struct dmg_smd_args, dmg_storage_list_pools, &with_hosts),
    COMMAND("storage query list-devices", NULL, "List NVMe devices of engines", list_devices_options,
	    struct dmg_smd_args, dmg_storage_list_devices, &with_hosts),
    COMMAND("storage query usage", NULL, "Show space in use", usage_options, struct dmg_usage_args,
	    dmg_storage_usage, &with_hosts),
    COMMAND("storage nvme-rebind", NULL, "Bind an NVMe device to the user-space driver", rebind_options,
	    struct dmg_drive_args, dmg_storage_rebind, &with_hosts),
    COMMAND("storage nvme-add-device", NULL, "Add an NVMe drive to an engine's device list",
	    add_device_options, struct dmg_drive_args, dmg_storage_add_device, &with_hosts),
    GROUP("storage set", NULL, "Mark a device as faulty"),
    COMMAND("storage set nvme-faulty", NULL, "Mark an NVMe device as faulty", set_faulty_options,
	    struct dmg_device_args, dmg_storage_set_faulty, &with_one_host),
    GROUP("storage replace", NULL, "Put a new device in place of a faulty one"),
    COMMAND("storage replace nvme", NULL, "Replace a faulty NVMe device", replace_options,
	    struct dmg_device_args, dmg_storage_replace, &with_one_host),
    GROUP("storage led", NULL, "Find a drive by its LED"),
    {.path      = "storage led check",
     .help      = "Show the state of LEDs",
     .options   = led_check_options,
     .words     = led_ids_word,
     .args_size = sizeof(struct dmg_device_args),
     .run       = dmg_storage_led_check,
     .data      = &with_hosts},
    {.path      = "storage led identify",
     .help      = "Make LEDs blink",
     .options   = led_identify_options,
     .words     = led_ids_word,
     .args_size = sizeof(struct dmg_device_args),
     .run       = dmg_storage_led_identify,
     .data      = &with_hosts},

    {.path = "bundle", .help = "Set up this host from a bundle", .addition = true},
    {.path      = "bundle install",
     .help      = "Install the certificates and the configuration of an administrator",
     .options   = bundle_admin_options,
     .words     = bundle_command_words,
     .args_size = sizeof(struct bundle_args),
     .run       = bundle_admin_install,
     .data      = &local_only},

    GROUP("config", "cfg", "Generate a configuration for the servers"),
    COMMAND("config generate", "gen", "Make a server configuration from the hardware found",
	    generate_options, struct dmg_generate_args, dmg_config_generate, &with_hosts),

    GROUP("system", "sys", "Check, maintain and repair the system"),
    COMMAND("system leader-query", NULL, "Show the leader of the management service",
	    leader_options, struct dmg_leader_args, dmg_system_leader_query, NULL),
    {.path     = "system replica",
     .help     = "List and change the replicas of the management service",
     .addition = true},
    {.path = "system replica list",
     .help = "Show the replicas and their states",
     .run  = dmg_system_replica_list},
    {.path      = "system replica add",
     .help      = "Make a server a replica",
     .words     = replica_word,
     .args_size = sizeof(struct dmg_replica_args),
     .run       = dmg_system_replica_add},
    {.path      = "system replica choose",
     .help      = "Settle a conflict: keep the database of this replica",
     .words     = replica_word,
     .args_size = sizeof(struct dmg_replica_args),
     .run       = dmg_system_replica_choose},
    {.path      = "system replica transfer",
     .help      = "Make a replica the leader",
     .words     = replica_word,
     .args_size = sizeof(struct dmg_replica_args),
     .run       = dmg_system_replica_transfer},
    {.path      = "system replica remove",
     .help      = "Take a server out of the replicas",
     .words     = replica_word,
     .args_size = sizeof(struct dmg_replica_args),
     .run       = dmg_system_replica_remove},
    {.path     = "system status",
     .help     = "Show the whole system on one screen",
     .addition = true,
     .run      = dmg_system_status},
    {.path      = "system hosts",
     .help      = "Show each host with its ranks, space and pools",
     .addition  = true,
     .options   = dmg_hosts_options,
     .words     = dmg_hosts_words,
     .args_size = sizeof(struct dmg_hosts_args),
     .run       = dmg_system_hosts},
    {.path      = "system health",
     .help      = "Show what is wrong with the system, and how to fix it",
     .addition  = true,
     .options   = dmg_health_options,
     .args_size = sizeof(struct dmg_health_args),
     .run       = dmg_system_health},
    {.path      = "system mute",
     .help      = "Mute a known health problem for a time",
     .addition  = true,
     .options   = dmg_mute_options,
     .words     = dmg_mute_words,
     .args_size = sizeof(struct dmg_mute_args),
     .run       = dmg_system_mute},
    {.path      = "system unmute",
     .help      = "Lift the mute of a problem",
     .addition  = true,
     .options   = dmg_unmute_options,
     .words     = dmg_mute_words,
     .args_size = sizeof(struct dmg_mute_args),
     .run       = dmg_system_unmute},
    {.path     = "system list-mutes",
     .help     = "Show which problems are muted, and until when",
     .addition = true,
     .run      = dmg_system_list_mutes},
    {.path      = "system ok-to-stop",
     .help      = "Check that the system survives the stop of some hosts",
     .addition  = true,
     .options   = dmg_ok_to_stop_options,
     .words     = dmg_ok_to_stop_words,
     .args_size = sizeof(struct dmg_ok_to_stop_args),
     .run       = dmg_system_ok_to_stop},
    {.path      = "system backup",
     .help      = "Save the system database to a file",
     .addition  = true,
     .words     = dmg_backup_words,
     .args_size = sizeof(struct dmg_backup_args),
     .run       = dmg_system_backup},
    {.path      = "system events",
     .help      = "Show the history of events and changes",
     .addition  = true,
     .options   = dmg_events_options,
     .args_size = sizeof(struct dmg_events_args),
     .run       = dmg_system_events},
    {.path     = "system maintenance",
     .help     = "Take hosts down for a reboot or a repair",
     .addition = true},
    {.path      = "system maintenance enter",
     .help      = "Stop the ranks of hosts for maintenance",
     .options   = dmg_maintenance_enter_options,
     .words     = dmg_maintenance_words,
     .args_size = sizeof(struct dmg_enter_args),
     .run       = dmg_maintenance_enter},
    {.path      = "system maintenance exit",
     .help      = "Bring hosts back from maintenance",
     .options   = dmg_maintenance_exit_options,
     .words     = dmg_maintenance_words,
     .args_size = sizeof(struct daosctl_maintenance_req),
     .run       = dmg_maintenance_exit},
    {.path = "system maintenance list", .help = "Show the hosts that are in maintenance",
     .run = dmg_maintenance_list},
    {.path      = "system maintenance plan",
     .help      = "Group hosts into steps for maintenance",
     .options   = dmg_maintenance_plan_options,
     .words     = dmg_maintenance_plan_words,
     .args_size = sizeof(struct dmg_plan_args),
     .run       = dmg_maintenance_plan},
    {.path      = "system rolling-restart",
     .help      = "Restart engines in steps",
     .addition  = true,
     .options   = dmg_rolling_restart_options,
     .args_size = sizeof(struct dmg_restart_args),
     .run       = dmg_rolling_restart},
    {.path      = "system remove",
     .help      = "Drain hosts and remove them from the system",
     .addition  = true,
     .options   = dmg_remove_options,
     .words     = dmg_maintenance_words,
     .args_size = sizeof(struct dmg_remove_args),
     .run       = dmg_system_remove},
    {.path      = "system certificates",
     .help      = "Show the CAs and certificates that each server uses",
     .addition  = true,
     .options   = dmg_certificates_options,
     .args_size = sizeof(struct dmg_certificates_args),
     .run       = dmg_system_certificates,
     .data      = &with_hosts},
    {.path      = "system revoke",
     .help      = "Revoke certificates, undo that, or list them",
     .addition  = true,
     .options   = dmg_revoke_options,
     .words     = dmg_revoke_words,
     .args_size = sizeof(struct dmg_revoke_args),
     .run       = dmg_system_revoke},
    {.path      = "system set-address",
     .help      = "Move the ranks of a host to its new control address",
     .addition  = true,
     .options   = dmg_address_options,
     .words     = dmg_address_words,
     .args_size = sizeof(struct daosctl_set_address_req),
     .run       = dmg_system_set_address},
    {.path      = "system set-uuid",
     .help      = "Accept the replaced or older storage of a rank",
     .addition  = true,
     .words     = dmg_uuid_words,
     .args_size = sizeof(struct dmg_uuid_args),
     .run       = dmg_system_set_uuid},
    COMMAND("system query", NULL, "Show the ranks and their states", query_options,
	    struct dmg_system_args, dmg_system_query, NULL),
    COMMAND("system stop", NULL, "Stop engines", stop_options, struct dmg_system_args,
	    dmg_system_stop, NULL),
    COMMAND("system start", NULL, "Start stopped engines", start_options, struct dmg_system_args,
	    dmg_system_start, NULL),
    {.path         = "system exclude",
     .help         = "Exclude ranks from the system (can lose data)",
     .options      = exclude_options,
     .args_size    = sizeof(struct dmg_system_args),
     .run          = dmg_system_exclude},
    COMMAND("system clear-exclude", NULL, "Let excluded ranks join again", ranks_options,
	    struct dmg_system_args, dmg_system_clear_exclude, NULL),
    COMMAND("system drain", NULL, "Move the data of all pools off some ranks", drain_options,
	    struct dmg_system_args, dmg_system_drain, NULL),
    COMMAND("system reintegrate", "reint", "Take ranks back into all pools", reintegrate_options,
	    struct dmg_system_args, dmg_system_reintegrate, NULL),
    {.path      = "system extend",
     .help      = "Extend all or some pools to further ranks",
     .addition  = true,
     .options   = dmg_extend_options,
     .args_size = sizeof(struct dmg_extend_args),
     .run       = dmg_system_extend},
    COMMAND("system erase", NULL, "Erase the whole system (destroys all data)", erase_options,
	    struct dmg_system_args, dmg_system_erase, NULL),
    COMMAND("system list-pools", NULL, "List pools", pool_list_options, struct dmg_pool_list_args,
	    dmg_pool_list, NULL),
    {.path      = "system cleanup",
     .help      = "Close the pool connections of a client host",
     .options   = cleanup_options,
     .words     = machine_word,
     .args_size = sizeof(struct dmg_cleanup_args),
     .run       = dmg_system_cleanup},
    LIST_COMMAND("system set-attr", "Set system attributes", set_attr_word, dmg_system_set_attr),
    LIST_COMMAND("system get-attr", "Show system attributes", get_attr_word, dmg_system_get_attr),
    LIST_COMMAND("system del-attr", "Delete system attributes", del_attr_word, dmg_system_del_attr),
    LIST_COMMAND("system set-prop", "Set system properties", set_prop_word, dmg_system_set_prop),
    LIST_COMMAND("system get-prop", "Show system properties", get_prop_word, dmg_system_get_prop),
    GROUP("system rebuild", NULL, "Stop or restart the rebuilds of all pools"),
    COMMAND("system rebuild start", NULL, "Start the rebuild of pools", rebuild_start_options,
	    struct dmg_rebuild_args, dmg_system_rebuild_start, NULL),
    COMMAND("system rebuild stop", NULL, "Stop the rebuild of pools", rebuild_stop_options,
	    struct dmg_rebuild_args, dmg_system_rebuild_stop, NULL),
    GROUP("system self-heal", NULL, "Apply the policy for automatic recovery"),
    {.path = "system self-heal eval",
     .help = "Apply the self_heal policy now",
     .run  = dmg_system_self_heal},

    GROUP("network", "net", "Show the fabric interfaces of the servers"),
    COMMAND("network scan", NULL, "Show fabric interfaces", network_options,
	    struct dmg_network_args, dmg_network_scan, &with_hosts),

    GROUP("support", "supp", "Collect logs for a support case"),
    COMMAND("support collect-log", NULL, "Collect logs of servers", collect_options,
	    struct dmg_collect_args, dmg_support_collect_log, &with_hosts),

    GROUP("pool", NULL, "Create, inspect and repair pools"),
    WORDS_COMMAND("pool create", NULL, "Create a pool", pool_create_options, pool_create_word,
		  struct dmg_pool_create_args, dmg_hosts_create),
    WORDS_COMMAND("pool destroy", NULL, "Destroy a pool (destroys data)", pool_destroy_options,
		  pool_word, struct dmg_pool_args, dmg_pool_destroy),
    WORDS_COMMAND("pool evict", NULL, "Close all connections to a pool", NULL, pool_word,
		  struct dmg_pool_args, dmg_pool_evict),
    COMMAND("pool list", "ls", "List pools", pool_list_options, struct dmg_pool_list_args,
	    dmg_pool_list, NULL),
    WORDS_COMMAND("pool extend", NULL, "Extend a pool to further ranks", pool_extend_options,
		  pool_word, struct dmg_pool_args, dmg_hosts_extend),
    WORDS_COMMAND("pool exclude", NULL, "Exclude targets from a pool (can lose data)",
		  pool_exclude_options, pool_word, struct dmg_pool_args, dmg_hosts_exclude),
    WORDS_COMMAND("pool drain", NULL, "Move a pool's data off some targets", pool_targets_options,
		  pool_word, struct dmg_pool_args, dmg_hosts_drain),
    WORDS_COMMAND("pool reintegrate", "reint", "Take targets back into a pool",
		  pool_reintegrate_options, pool_word, struct dmg_pool_args, dmg_hosts_reintegrate),
    WORDS_COMMAND("pool query", NULL, "Show the state of a pool", pool_query_options,
		  query_pool_word, struct dmg_pool_query_args, dmg_pool_query),
    WORDS_COMMAND("pool query-targets", NULL, "Show targets of a pool", query_targets_options,
		  targets_pool_word, struct dmg_pool_targets_args, dmg_pool_query_targets),
    WORDS_COMMAND("pool get-acl", NULL, "Show the access control list", get_acl_options,
		  acl_pool_word, struct dmg_acl_args, dmg_pool_get_acl),
    WORDS_COMMAND("pool overwrite-acl", NULL, "Replace the access control list",
		  overwrite_acl_options, acl_pool_word, struct dmg_acl_args,
		  dmg_pool_overwrite_acl),
    WORDS_COMMAND("pool update-acl", NULL, "Add or change entries of the access control list",
		  update_acl_options, acl_pool_word, struct dmg_acl_args, dmg_pool_update_acl),
    WORDS_COMMAND("pool delete-acl", NULL, "Delete an entry of the access control list",
		  delete_acl_options, acl_pool_word, struct dmg_acl_args, dmg_pool_delete_acl),
    WORDS_COMMAND("pool set-prop", NULL, "Change properties of a pool", NULL, pool_set_prop_words,
		  struct dmg_prop_args, dmg_pool_set_prop),
    WORDS_COMMAND("pool get-prop", NULL, "Show properties of a pool", NULL, pool_get_prop_words,
		  struct dmg_prop_args, dmg_pool_get_prop),
    WORDS_COMMAND("pool upgrade", NULL, "Upgrade a pool to the newest layout",
		  pool_upgrade_options, pool_word, struct dmg_pool_args, dmg_pool_upgrade),
    {.path      = "pool import",
     .help      = "Restore the record of a pool that the engines still hold",
     .addition  = true,
     .options   = dmg_pool_import_options,
     .words     = dmg_pool_import_words,
     .args_size = sizeof(struct dmg_pool_import_args),
     .run       = dmg_pool_import},
    {.path      = "pool acknowledge",
     .help      = "Clear the health problems about a pool's past failures",
     .addition  = true,
     .options   = dmg_acknowledge_options,
     .words     = dmg_acknowledge_words,
     .args_size = sizeof(struct dmg_acknowledge_args),
     .run       = dmg_pool_acknowledge},
    GROUP("pool rebuild", NULL, "Stop or restart the rebuild of a pool"),
    WORDS_COMMAND("pool rebuild start", NULL, "Start the rebuild", NULL, pool_word,
		  struct dmg_pool_args, dmg_pool_rebuild_start),
    WORDS_COMMAND("pool rebuild stop", NULL, "Stop the rebuild", pool_rebuild_stop_options,
		  pool_word, struct dmg_pool_args, dmg_pool_rebuild_stop),

    {.path    = "container",
     .aliases = "cont",
     .help    = "Change the owner of a container",
     .hint    = "dmg has only `container set-owner'. Use `daos_kv cont list|create|destroy' with the "
		"embedded engine, or `daos container' with a DAOS engine"},
    WORDS_COMMAND("container set-owner", NULL, "Change the owner of a container", set_owner_options,
		  cont_words, struct dmg_owner_args, dmg_cont_set_owner),

    {.path      = "console",
     .help      = "Show the system on a read-only web page",
     .addition  = true,
     .options   = dmg_console_options,
     .args_size = sizeof(struct dmg_console_args),
     .run       = dmg_console},

    COMMAND("version", NULL, "Print the version of dmg", show_version_options,
	    struct show_version_args, dmg_version, &local_only),
    COMMAND("server-version", NULL, "Print the version of the servers", NULL, char,
	    dmg_server_version, NULL),

    GROUP("telemetry", "telem", "Read the metrics of a host"),
    WORDS_COMMAND("telemetry config", NULL, "Write a configuration for Prometheus",
		  collector_options, NULL, struct dmg_collector_args, dmg_telemetry_config),
    GROUP("telemetry metrics", NULL, "List and read metrics"),
    COMMAND("telemetry metrics list", NULL, "List metrics", metrics_list_options,
	    struct dmg_metrics_args, dmg_metrics_list, NULL),
    COMMAND("telemetry metrics query", NULL, "Show values of metrics", metrics_query_options,
	    struct dmg_metrics_args, dmg_metrics_query, NULL),

    GROUP("check", NULL, "Check the consistency of a stopped system"),
    WORDS_COMMAND("check enable", NULL, "Turn the checker on", NULL, NULL, struct dmg_check_args,
		  dmg_check_enable),
    WORDS_COMMAND("check disable", NULL, "Turn the checker off", NULL, NULL, struct dmg_check_args,
		  dmg_check_disable),
    WORDS_COMMAND("check start", NULL, "Start a check and its repairs (can destroy data)",
		  check_start_options, check_pools_word, struct dmg_check_args, dmg_check_start),
    WORDS_COMMAND("check stop", NULL, "Stop a check", NULL, check_pools_word, struct dmg_check_args,
		  dmg_check_stop),
    WORDS_COMMAND("check query", NULL, "Show findings", check_query_options, check_pools_word,
		  struct dmg_check_args, dmg_check_query),
    WORDS_COMMAND("check set-policy", NULL, "Set what is done about findings", check_set_options,
		  check_policies_word, struct dmg_policy_args, dmg_check_set_policy),
    WORDS_COMMAND("check get-policy", NULL, "Show what is done about findings", check_get_options,
		  check_classes_word, struct dmg_policy_args, dmg_check_get_policy),
    WORDS_COMMAND("check repair", NULL, "Repair a finding", NULL, check_repair_words,
		  struct dmg_repair_args, dmg_check_repair),

    {.path      = "manpage",
     .help      = "Write the manual page",
     .options   = manpage_options,
     .args_size = sizeof(struct dmg_manpage_args),
     .run       = dmg_manpage,
     .data      = &local_only,
     .hidden    = true},
    {.path = "firmware", .help = "Show and update the firmware of storage devices", .hidden = true},
    COMMAND("firmware query", NULL, "Show firmware versions", firmware_query_options,
	    struct dmg_firmware_args, dmg_firmware_query, &with_hosts),
    COMMAND("firmware update", NULL, "Update firmware", firmware_update_options,
	    struct dmg_firmware_args, dmg_firmware_update, &with_hosts),
};

const size_t dmg_n_commands = ARRAY_SIZE(dmg_commands);
