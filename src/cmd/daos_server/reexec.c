/* `daos_server reexec`: finds the running server and waits for its answer. The server does the work. */
#include "reexec.h"

#include <stdlib.h>

#include "common/log.h"
#include "server/daemon/reexec_socket.h"

const struct cli_option ds_reexec_options[] = {
    DS_OPTION_CONFIG,
    {.short_name = 'd',
     .long_name  = "socket_dir",
     .type       = CLI_STRING,
     .offset     = offsetof(struct ds_reexec_args, socket_dir),
     .help       = "Socket directory of the server, if not that of the configuration",
     .value_name = "PATH"},
    {.long_name  = "timeout",
     .type       = CLI_CUSTOM,
     .offset     = offsetof(struct ds_reexec_args, timeout_s),
     .help       = "How long to wait for running operations to end (default 60)",
     .kind       = "number",
     .value_name = "SECONDS",
     .parse      = ds_parse_u16},
    {.long_name = "if-running",
     .type      = CLI_BOOL,
     .offset    = offsetof(struct ds_reexec_args, if_running),
     .help      = "Succeed if no server is running"},
    CLI_OPTIONS_END,
};

int
ds_reexec(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct ds_reexec_args *a       = args;
	struct cfg_server           *cfg     = NULL;
	struct fault                 f       = FAULT_INIT;
	struct srv_reexec_request    request = {
	       .socket_dir = a->socket_dir,
	       .timeout_s  = a->timeout_s.set ? a->timeout_s.value : SRV_REEXEC_TIMEOUT_S,
        };
	int r = 0;

	if (a->socket_dir == NULL || a->config.config != NULL)
		r = ds_load_config_if_any(&a->config, &cfg, e);
	if (r < 0)
		return r;
	if (request.socket_dir == NULL)
		request.socket_dir = cfg != NULL ? cfg->socket_dir : CFG_SOCKET_DIR;
	if (cfg != NULL && a->config.config != NULL)
		request.config_path = cfg->path;
	r = srv_reexec_ask(&request, &f);
	(void)cfg_server_free(cfg); /* always NULL */
	if (r == -ESRCH && a->if_running) {
		log_info("%s", f.description);
		return 0;
	}
	return r < 0 ? ds_error_from_fault(e, r, &f) : 0;
}
