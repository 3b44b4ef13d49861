/*
 * Options of the commands about devices in use. Included by commands.c alone.
 */
#pragma once

#include "devices.h"

#define DEVICE_HOSTS(type_)                                                                        \
	{                                                                                          \
		'l', "host-list", CLI_CUSTOM, offsetof(type_, hosts),                              \
		    .kind = "host set", .parse = dmg_parse_hosts,                                  \
		    .help = "Hosts to ask instead of the configured ones"                          \
	}
#define DEVICE_HOST                                                                                \
	{                                                                                          \
		'l', "host", CLI_CUSTOM, offsetof(struct dmg_device_args, hosts),                  \
		    .required = true, .kind = "host", .parse = dmg_parse_one_host,                 \
		    .help = "The host that has the device"                                         \
	}
#define DEVICE_RANK                                                                                \
	{                                                                                          \
		'r', "rank", CLI_CUSTOM, offsetof(struct dmg_smd_args, rank),                      \
		    .kind = "rank", .parse = dmg_parse_u32, .help = "Show only this rank"          \
	}
#define DEVICE_TEXT(letter_, name_, member_, required_, help_)                                     \
	{                                                                                          \
		letter_, name_, CLI_STRING, offsetof(struct dmg_device_args, member_),             \
		    .required = required_, .help = help_                                           \
	}

static const struct cli_option list_devices_options[] = {
    DEVICE_HOSTS(struct dmg_smd_args),
    DEVICE_RANK,
    {'b', "health", CLI_BOOL, offsetof(struct dmg_smd_args, health), .help = "Show their health"},
    {'u', "uuid", CLI_STRING, offsetof(struct dmg_smd_args, uuid), .help = "Show only the device with this UUID"},
    {'e', "show-evicted", CLI_BOOL, offsetof(struct dmg_smd_args, evicted),
     .help = "Show only devices that were evicted"},
    CLI_OPTIONS_END,
};

static const struct cli_option list_pools_options[] = {
    DEVICE_HOSTS(struct dmg_smd_args),
    DEVICE_RANK,
    {'u', "uuid", CLI_STRING, offsetof(struct dmg_smd_args, uuid), .help = "Show only the pool with this UUID"},
    {'v', "verbose", CLI_BOOL, offsetof(struct dmg_smd_args, verbose),
     .help = "Show their blobs, too"},
    CLI_OPTIONS_END,
};

static const struct cli_option usage_options[] = {
    DEVICE_HOSTS(struct dmg_usage_args),
    {'u', "show-usable", CLI_BOOL, offsetof(struct dmg_usage_args, usable),
     .help =
	 "With metadata on SSDs: show the space for a new pool's data instead of the free space"},
    {0, "mem-ratio", CLI_CUSTOM, offsetof(struct dmg_usage_args, mem_ratio), .kind = "ratio",
     .parse = dmg_parse_mem_ratio,
     .help  = "Percentage of a new pool's metadata that is to be in memory; with --show-usable"},
    CLI_OPTIONS_END,
};

static const struct cli_option set_faulty_options[] = {
    DEVICE_HOST,
    DEVICE_TEXT('u', "uuid", uuid, true, "The UUID of the device"),
    {'f', "force", CLI_BOOL, offsetof(struct dmg_device_args, force), .help = "Do not ask"},
    CLI_OPTIONS_END,
};

static const struct cli_option replace_options[] = {
    DEVICE_HOST,
    DEVICE_TEXT(0, "old-uuid", uuid, true, "The UUID of the faulty device"),
    DEVICE_TEXT(0, "new-uuid", new_uuid, true, "The UUID of the new device"),
    CLI_OPTIONS_END,
};

static const struct cli_option led_check_options[] = {DEVICE_HOSTS(struct dmg_device_args),
						      CLI_OPTIONS_END};

static const struct cli_option led_identify_options[] = {
    DEVICE_HOSTS(struct dmg_device_args),
    {0, "timeout", CLI_U32, offsetof(struct dmg_device_args, minutes),
     .help = "Minutes to blink; 2 when not given"},
    {0, "reset", CLI_BOOL, offsetof(struct dmg_device_args, reset), .help = "Stop blinking"},
    CLI_OPTIONS_END,
};

static const struct cli_word led_ids_word[] = {
    {.name   = "ids",
     .offset = offsetof(struct dmg_device_args, ids),
     .help   = "PCI addresses or UUIDs of devices, separated by commas; all when not given",
     .value_name = "DEVICES"},
    {0},
};

#define DRIVE_HOST                                                                                 \
	{                                                                                          \
		'l', "host-list", CLI_CUSTOM, offsetof(struct dmg_drive_args, hosts),              \
		    .kind = "host set", .parse = dmg_parse_hosts, .value_name = "HOST",            \
		    .help = "The host that has the drive"                                          \
	}
#define DRIVE_ADDRESS                                                                              \
	{                                                                                          \
		'a', "pci-address", CLI_STRING, offsetof(struct dmg_drive_args, pci_addr),         \
		    .required = true, .help = "PCI address of the drive"                           \
	}

static const struct cli_option rebind_options[] = {DRIVE_HOST,
						   DRIVE_ADDRESS, CLI_OPTIONS_END};

static const struct cli_option add_device_options[] = {
    DRIVE_HOST,
    DRIVE_ADDRESS,
    {'e', "engine-index", CLI_U32, offsetof(struct dmg_drive_args, engine), .required = true,
     .help = "Place of the engine in the server's configuration, from 0"},
    {'t', "tier-index", CLI_CUSTOM, offsetof(struct dmg_drive_args, tier), .kind = "number",
     .is_signed = true, .parse = dmg_parse_tier,
     .help =
	 "Place of the tier in the engine's storage; the first with block devices when not given"},
    CLI_OPTIONS_END,
};
