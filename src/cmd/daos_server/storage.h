/*
 * What `nvme` and `scm` have in common: the helper, the configuration, results in the shape in which
 * the show room prints them.
 */
#pragma once

#include "daos_server.h"
#include "pbin/messages.h"
#include "pbin/pbin.h"

/* First member of the struct of each of these commands. */
struct ds_storage_args {
	struct ds_config_args config;
	const char           *helper_log_file;
};

struct ds_scm_args {
	struct ds_storage_args storage;
	struct pbin_opt_int    socket;
	bool                   force;
	bool                   per_socket_given;
	uint32_t               per_socket;
};

struct ds_nvme_args {
	struct ds_storage_args storage;
	const char            *allow_list;
	const char            *block_list;
	const char            *target_user;
	uint32_t               hugepages;
	bool                   disable_vfio;
	bool                   disable_vmd;
	bool                   skip_prep;
};

#define DS_OPTION_HELPER_LOG                                                                       \
	{                                                                                          \
		.short_name = 'l', .long_name = "helper-log-file", .type = CLI_STRING,             \
		.offset     = offsetof(struct ds_storage_args, helper_log_file),                   \
		.help       = "File in which the privileged helper writes what it does",           \
		.value_name = "PATH"                                                               \
	}

/*
 * Checks that there is a helper (ret may be NULL) and that no server runs with this configuration,
 * which is loaded when there is one: *ret_cfg is NULL otherwise.
 */
int ds_storage_begin(const struct ds_storage_args *args, struct pbin_ping_resp *ret,
		     struct cfg_server **ret_cfg, struct cli_error *e);
/* One request to the helper, which may take long. */
int ds_helper(const char *method, const struct pbin_message *req_type, const void *req,
	      const struct pbin_message *resp_type, void *resp, struct cli_error *e);

/* The drives of the configuration, or all, prepared for the scan and given back unless asked not to. */
int ds_find_drives(const struct ds_nvme_args *a, struct pbin_bdev_scan_resp *resp, struct cli_error *e);

/* Tables as `dmg storage scan --verbose` prints them, and the arrays of their JSON. */
int ds_print_namespaces(struct cli_call *call, const struct pbin_scm_namespace *v, size_t n,
			const char *after);
int ds_print_modules(struct cli_call *call, const struct pbin_scm_module *v, size_t n);
/* `e` (may be NULL) goes into the JSON envelope beside the drives. */
int ds_print_drives(struct cli_call *call, const struct pbin_nvme_ctrlr *v, size_t n,
		    const struct cli_error *e);
