/*
 * dmg storage query, set, replace, led and the commands about single drives: their options.
 */
#pragma once

#include "dmg.h"

struct dmg_smd_args {
	const char        *hosts;
	struct dmg_opt_u32 rank;
	const char        *uuid;
	bool               verbose, health, evicted;
};

struct dmg_usage_args {
	const char *hosts;
	bool        usable;
	float       mem_ratio; /* 0: not given */
};

/* One host, or several for LEDs. */
struct dmg_device_args {
	const char *hosts;
	const char *uuid, *new_uuid, *ids;
	uint32_t    minutes;
	bool        force, reset;
};

struct dmg_drive_args {
	const char        *hosts;
	const char        *pci_addr;
	uint32_t           engine;
	struct dmg_opt_u32 tier; /* not given or -1: the first one with block devices */
};

int dmg_parse_u32(const char *value, void *target, struct strbuf *why); /* struct dmg_opt_u32 */
int dmg_parse_tier(const char *value, void *target,
		   struct strbuf *why); /* the same, or -1 for none */
int dmg_parse_mem_ratio(const char *value, void *target, struct strbuf *why);
int dmg_parse_one_host(const char *value, void *target, struct strbuf *why);

int dmg_storage_list_devices(struct cli_call *call, void *args, struct cli_error *e);
int dmg_storage_list_pools(struct cli_call *call, void *args, struct cli_error *e);
int dmg_storage_usage(struct cli_call *call, void *args, struct cli_error *e);
int dmg_storage_set_faulty(struct cli_call *call, void *args, struct cli_error *e);
int dmg_storage_replace(struct cli_call *call, void *args, struct cli_error *e);
int dmg_storage_led_check(struct cli_call *call, void *args, struct cli_error *e);
int dmg_storage_led_identify(struct cli_call *call, void *args, struct cli_error *e);
int dmg_storage_rebind(struct cli_call *call, void *args, struct cli_error *e);
int dmg_storage_add_device(struct cli_call *call, void *args, struct cli_error *e);
