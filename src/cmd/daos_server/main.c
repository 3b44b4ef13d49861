/*
 * daos_server: the table of its commands and what happens before each (cli-daos-server.md §1).
 * The privileged helper is only looked for by commands that need it.
 */
#include <stdlib.h>
#include <string.h>

#include "bundle.h"
#include "cert.h"
#include "cli/repeat.h"
#include "common/log.h"
#include "common/open_files.h"
#include "common/str.h"
#include "daos_server.h"
#include "forget.h"
#include "generate.h"
#include "help.h"
#include "ms_backup.h"
#include "ms_export_check.h"
#include "ms_rebuild.h"
#include "ms_upstream.h"
#include "reexec.h"
#include "security/openssl_init.h"
#include "show/program.h"
#include "storage.h"
#include "support.h"

static const struct cli_option globals[] = {
    {.long_name = "allow-proxy",
     .type      = CLI_BOOL,
     .offset    = offsetof(struct ds_globals, allow_proxy),
     .help      = "Keep the proxy variables of the environment"},
    {.short_name = 'b',
     .long_name  = "debug",
     .type       = CLI_BOOL,
     .offset     = offsetof(struct ds_globals, debug),
     .help       = "Log everything"},
    {.short_name = 'j',
     .long_name  = "json",
     .type       = CLI_BOOL,
     .offset     = offsetof(struct ds_globals, json),
     .help       = "Print JSON, if the command supports it"},
    {.short_name = 'J',
     .long_name  = "json-logging",
     .type       = CLI_BOOL,
     .offset     = offsetof(struct ds_globals, json_logging),
     .help       = "Log lines as JSON objects"},
    {.long_name = "syslog",
     .type      = CLI_BOOL,
     .offset    = offsetof(struct ds_globals, syslog),
     .help      = "Send log lines to the system log as well"},
    CLI_OPTIONS_END,
};

static const enum ds_flags with_json = DS_JSON;

static const struct cli_command commands[] = {
    {.path      = "start",
     .help      = "Start the server",
     .options   = ds_start_options,
     .args_size = sizeof(struct ds_start_args),
     .run       = ds_start},
    {.path      = "reexec",
     .help      = "Replace the server's program, and keep its engines running",
     .options   = ds_reexec_options,
     .args_size = sizeof(struct ds_reexec_args),
     .run       = ds_reexec,
     .addition  = true},
    {.path      = "forget-system",
     .help      = "Let this host join a system with another identity",
     .options   = ds_forget_options,
     .args_size = sizeof(struct ds_forget_args),
     .run       = ds_forget,
     .addition  = true},
    {.path = "bundle", .help = "Set up hosts from one file for each role", .addition = true},
    {.path      = "bundle create",
     .help      = "Create a CA and the bundle of each role",
     .options   = ds_bundle_create_options,
     .args_size = sizeof(struct ds_bundle_create_args),
     .run       = ds_bundle_create,
     .words     = ds_cert_dir_words,
     .data      = &with_json},
    {.path      = "bundle install",
     .help      = "Install the certificates and the configuration of a server",
     .options   = ds_bundle_install_options,
     .args_size = sizeof(struct ds_bundle_install_args),
     .run       = ds_bundle_install,
     .words     = bundle_command_words,
     .data      = &with_json},
    {.path = "cert", .help = "Create, renew and show certificates", .addition = true},
    {.path      = "cert create",
     .help      = "Create a CA and the server, admin and agent certificates",
     .options   = ds_cert_create_options,
     .args_size = sizeof(struct ds_cert_args),
     .run       = ds_cert_create,
     .words     = ds_cert_dir_words,
     .data      = &with_json},
    {.path      = "cert issue",
     .help      = "Issue a certificate for one person or host",
     .options   = ds_cert_issue_options,
     .args_size = sizeof(struct ds_cert_args),
     .run       = ds_cert_issue,
     .words     = ds_cert_dir_words,
     .data      = &with_json},
    {.path      = "cert renew",
     .help      = "Extend the certificates of a CA, keeping their keys",
     .options   = ds_cert_renew_options,
     .args_size = sizeof(struct ds_cert_args),
     .run       = ds_cert_renew,
     .words     = ds_cert_dir_words,
     .data      = &with_json},
    {.path      = "cert revoke",
     .help      = "Revoke a certificate through this host's server",
     .options   = ds_config_options,
     .args_size = sizeof(struct ds_cert_args),
     .run       = ds_cert_revoke,
     .words     = ds_cert_revoke_words},
    {.path      = "cert show",
     .help      = "Show certificates and when they expire",
     .options   = ds_config_options,
     .args_size = sizeof(struct ds_cert_args),
     .run       = ds_cert_show,
     .words     = ds_cert_show_words,
     .data      = &with_json},
    {.path      = "cert unrevoke",
     .help      = "Undo a revocation through this host's server",
     .options   = ds_config_options,
     .args_size = sizeof(struct ds_cert_args),
     .run       = ds_cert_unrevoke,
     .words     = ds_cert_revoke_words},
    {.path = "config", .aliases = "cfg", .help = "Check and generate configuration files"},
    {.path      = "config check",
     .help      = "Report every problem of a configuration file",
     .options   = ds_config_check_options,
     .args_size = sizeof(struct ds_config_check_args),
     .run       = ds_config_check,
     .addition  = true},
    {.path      = "config generate",
     .aliases   = "gen",
     .help      = "Make a configuration from the hardware of this host",
     .options   = ds_generate_options,
     .args_size = sizeof(struct ds_generate_args),
     .run       = ds_config_generate},
    {.path     = "config sample",
     .help     = "Print every configuration key with its meaning and default",
     .run      = ds_config_sample,
     .addition = true},
    {.path = "ms", .help = "Inspect and recover the system database"},
    {.path      = "ms status",
     .help      = "Show the state of the local database",
     .options   = ds_config_options,
     .args_size = sizeof(struct ds_ms_status_args),
     .run       = ds_ms_status},
    {.path      = "ms export",
     .help      = "Convert the database for upstream's daos_server",
     .options   = ds_ms_export_options,
     .args_size = sizeof(struct ds_ms_export_args),
     .run       = ds_ms_export,
     .addition  = true},
    {.path      = "ms check-export",
     .help      = "Check that upstream's daos_server may start here",
     .options   = ds_config_options,
     .args_size = sizeof(struct ds_ms_status_args),
     .run       = ds_ms_check_export,
     .addition  = true},
    {.path      = "ms rebuild",
     .help      = "Rebuild a lost database from what the hosts hold",
     .options   = ds_ms_rebuild_options,
     .args_size = sizeof(struct ds_ms_rebuild_args),
     .run       = ds_ms_rebuild,
     .addition  = true},
    {.path      = "ms recover",
     .help      = "Recover from the loss of quorum with this replica's database",
     .options   = ds_ms_recover_options,
     .args_size = sizeof(struct ds_ms_recover_args),
     .run       = ds_ms_recover},
    {.path      = "ms restore",
     .help      = "Replace the database by a backup",
     .options   = ds_ms_restore_options,
     .args_size = sizeof(struct ds_ms_recover_args),
     .run       = ds_ms_restore},
    {.path      = "ms verify",
     .help      = "Check a backup and show what it holds",
     .words     = ds_ms_verify_words,
     .args_size = sizeof(struct ds_ms_verify_args),
     .run       = ds_ms_verify,
     .addition  = true},
    {.path = "nvme", .help = "Show NVMe drives, and change their drivers"},
    {.path      = "nvme prepare",
     .help      = "Prepare drives for upstream's engine",
     .options   = ds_nvme_prepare_options,
     .args_size = sizeof(struct ds_nvme_args),
     .run       = ds_nvme_prepare,
     .words     = ds_nvme_words,
     .data      = &with_json},
    {.path      = "nvme reset",
     .help      = "Give drives back to the kernel",
     .options   = ds_nvme_reset_options,
     .args_size = sizeof(struct ds_nvme_args),
     .run       = ds_nvme_reset,
     .words     = ds_nvme_words,
     .data      = &with_json},
    {.path      = "nvme scan",
     .help      = "Show drives",
     .options   = ds_nvme_scan_options,
     .args_size = sizeof(struct ds_nvme_args),
     .run       = ds_nvme_scan,
     .data      = &with_json},
    {.path = "scm", .help = "Show, prepare and reset persistent memory"},
    {.path      = "scm prepare",
     .help      = "Create regions and namespaces (can destroy data)",
     .options   = ds_scm_prepare_options,
     .args_size = sizeof(struct ds_scm_args),
     .run       = ds_scm_prepare,
     .data      = &with_json},
    {.path      = "scm reset",
     .help      = "Remove namespaces and regions (destroys data)",
     .options   = ds_scm_reset_options,
     .args_size = sizeof(struct ds_scm_args),
     .run       = ds_scm_reset,
     .data      = &with_json},
    {.path      = "scm scan",
     .help      = "Show modules or namespaces",
     .options   = ds_scm_scan_options,
     .args_size = sizeof(struct ds_scm_args),
     .run       = ds_scm_scan,
     .data      = &with_json},
    {.path = "network", .help = "Show the fabric interfaces of this host"},
    {.path      = "network scan",
     .help      = "Show fabric interfaces",
     .options   = ds_network_options,
     .args_size = sizeof(struct ds_network_args),
     .run       = ds_network_scan,
     .data      = &with_json},
    {.path      = "dump-topology",
     .help      = "Show NUMA nodes with their cores and devices",
     .options   = ds_topology_options,
     .args_size = sizeof(struct ds_topology_args),
     .run       = ds_dump_topology,
     .data      = &with_json},
    {.path = "support", .help = "Collect logs for a support case"},
    {.path      = "support collect-log",
     .help      = "Collect logs and facts of this host",
     .options   = ds_collect_options,
     .args_size = sizeof(struct ds_collect_args),
     .run       = ds_support_collect_log},
    {.path      = "version",
     .help      = "Print the version",
     .options   = show_version_options,
     .args_size = sizeof(struct show_version_args),
     .run       = ds_version,
     .data      = &with_json},
    {.path = "manpage", .help = "Print the manual page", .run = show_manpage, .hidden = true},
};

static void
scrub_proxies(bool keep)
{
	static const char *const names[] = {
	    "http_proxy", "https_proxy", "ftp_proxy", "socks_proxy", "no_proxy", "all_proxy",
	    "HTTP_PROXY", "HTTPS_PROXY", "FTP_PROXY", "SOCKS_PROXY", "NO_PROXY", "ALL_PROXY"};
	const char *off = getenv("DAOS_DISABLE_PROXY_SCRUB");

	if (keep || (off != NULL &&
		     (str_eq(off, "1") || str_eq_nocase(off, "true") || str_eq_nocase(off, "t"))))
		return;
	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		(void)unsetenv(names[i]); /* fails for no valid name */
}

static int
repeat_config(const struct cli_call *call, const struct ds_config_args *args)
{
	_cleanup_(freep) char *usual = NULL;

	if (!cli_takes_config(call->command->options) || args->config == NULL)
		return 0;
	if (cfg_server_find(NULL, &usual, NULL) == 0 && cli_is_same_file(args->config, usual))
		return 0;
	return cli_repeat_options(call->app, args->config, false);
}

static int
set_up(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct ds_globals *g    = call->globals;
	struct log_opts          opts = {
		     .level      = g->debug ? LOG_LEVEL_TRACE : LOG_LEVEL_INFO,
		     .terminal   = true,
		     .quiet_info = g->json,
		     .json       = g->json_logging,
		     .syslog     = g->syslog,
        };
	int r;

	if (call->extra.n > 0) {
		struct strbuf b = STRBUF_INIT;

		for (size_t i = 0; i < call->extra.n; i++)
			strbuf_addf(&b, "%s%s", i == 0 ? "" : " ", call->extra.v[i]);
		r = cli_error_set(e, -EINVAL, "unexpected commandline arguments: [%s]",
				  strbuf_str(&b));
		strbuf_fini(&b);
		return r;
	}
	if (g->json && call->command->data == NULL)
		return cli_error_set(e, -ENOTSUP, "this subcommand does not support JSON output");
	r = repeat_config(call, args);
	if (r < 0)
		return r;
	scrub_proxies(g->allow_proxy);
	r = log_configure(&opts);
	return r < 0 ? cli_error_set(e, r, "cannot set up logging: %s", strerror(-r)) : 0;
}

int
main(int argc, char **argv)
{
	static const struct cli_app app = {
	    .name         = "daos_server",
	    .error_prefix = "",
	    .summary      = "daos_server is the DAOS control server of one host. It prepares storage, "
			    "runs the engines and answers dmg.",
	    .globals      = globals,
	    .globals_size = sizeof(struct ds_globals),
	    .commands     = commands,
	    .n_commands   = ARRAY_SIZE(commands),
	    .pages        = ds_help,
	    .json_offset  = offsetof(struct ds_globals, json),
	    .setup        = set_up,
	};

	marks_start(argv);
	sec_openssl_init_daemon();
	open_files_raise_limit();
	return cli_main(&app, argc, argv);
}
