/*
 * `daos_server scm prepare|reset|scan`: persistent memory of this host.
 */
#include <stdio.h>
#include <string.h>

#include "common/log.h"
#include "common/str.h"
#include "hw/hw.h"
#include "storage.h"

#define WARNING                                                                                    \
	"Memory allocation goals for PMem will be changed and namespaces modified, this may be a " \
	"destructive operation. Please ensure namespaces are unmounted and locally attached PMem " \
	"modules are not in use. Please be patient as it may take several minutes and subsequent " \
	"reboot maybe required."
#define QUESTION "Are you sure you want to continue?"
#define REBOOT   "A reboot is required to process new PMem memory allocation goals."

static int
parse_socket(const char *value, void *target, struct strbuf *why)
{
	struct pbin_opt_int *out = target;
	uint32_t             n;

	if (str_to_u32(value, 10, &n) < 0) {
		strbuf_add(why, "expected the number of a socket");
		return -EINVAL;
	}
	*out = (struct pbin_opt_int){.set = true, .value = n};
	return 0;
}

static int
parse_count(const char *value, void *target, struct strbuf *why)
{
	struct ds_scm_args *a = container_of((uint32_t *)target, struct ds_scm_args, per_socket);

	if (str_to_u32(value, 10, &a->per_socket) < 0) {
		strbuf_add(why, "expected a number");
		return -EINVAL;
	}
	a->per_socket_given = true;
	return 0;
}

#define OPTION_SOCKET                                                                              \
	{                                                                                          \
		.long_name = "socket", .type = CLI_CUSTOM, .parse = parse_socket,                  \
		.offset = offsetof(struct ds_scm_args, socket), .value_name = "ID",                \
		.help = "Only this socket (default: all, unless all configured engines use one)"          \
	}
#define OPTION_FORCE                                                                               \
	{                                                                                          \
		.short_name = 'f', .long_name = "force", .type = CLI_BOOL,                         \
		.offset = offsetof(struct ds_scm_args, force),                                     \
		.help   = "Do not ask for confirmation"                                            \
	}

const struct cli_option ds_scm_scan_options[] = {
    DS_OPTION_CONFIG, DS_OPTION_IGNORE_CONFIG, DS_OPTION_HELPER_LOG, OPTION_SOCKET, CLI_OPTIONS_END,
};
const struct cli_option ds_scm_reset_options[] = {
    DS_OPTION_CONFIG, DS_OPTION_IGNORE_CONFIG, DS_OPTION_HELPER_LOG, OPTION_SOCKET,
    OPTION_FORCE,     CLI_OPTIONS_END,
};
const struct cli_option ds_scm_prepare_options[] = {
    DS_OPTION_CONFIG,
    DS_OPTION_IGNORE_CONFIG,
    DS_OPTION_HELPER_LOG,
    OPTION_SOCKET,
    OPTION_FORCE,
    {.short_name = 'S',
     .long_name  = "scm-ns-per-socket",
     .type       = CLI_CUSTOM,
     .parse      = parse_count,
     .offset     = offsetof(struct ds_scm_args, per_socket),
     .help       = "How many namespaces each socket gets (default: 1)",
     .value_name = "N"},
    CLI_OPTIONS_END,
};

/* ---- before the request ---- */

/*
 * The socket that all engines with persistent memory are on, by their fabric interfaces. Not set when
 * they are on several, or when that cannot be known.
 */
static struct pbin_opt_int
socket_of_engines(const struct cfg_server *cfg)
{
	struct pbin_opt_int socket = {0};
	struct hw_netifs    ifs    = {0};
	bool                one    = hw_netifs_read(NULL, &ifs) == 0;

	for (size_t i = 0; one && i < cfg->n_engines; i++) {
		const struct cfg_engine *e   = &cfg->engines[i];
		const struct cfg_tier   *scm = cfg_engine_scm(e);
		const struct hw_netif   *nif;
		uint64_t                 id = 0;

		if (scm == NULL || scm->class != CFG_CLASS_DCPM)
			continue;
		nif = str_empty(e->fabric.fabric_iface)
			  ? NULL
			  : hw_netifs_find(&ifs, e->fabric.fabric_iface);
		if (nif != NULL && hw_numa_socket(NULL, nif->numa_node, &id) < 0)
			id = nif->numa_node; /* a kernel without NUMA support */
		one = nif != NULL && (!socket.set || socket.value == (int64_t)id);
		if (one)
			socket = (struct pbin_opt_int){.set = true, .value = (int64_t)id};
	}
	hw_netifs_fini(&ifs);
	return one ? socket : (struct pbin_opt_int){0};
}

/* The helper, the configuration, and which socket it is about. */
static int
begin(const struct ds_scm_args *a, const char *what, struct pbin_opt_int *ret_socket,
      struct cli_error *e)
{
	struct cfg_server *cfg = NULL;
	int                r   = ds_storage_begin(&a->storage, NULL, &cfg, e);

	if (r < 0)
		return r;
	log_info("%s", what);
	*ret_socket = a->socket.set || cfg == NULL ? a->socket : socket_of_engines(cfg);
	(void)cfg_server_free(cfg);
	return 0;
}

static int
warn_and_ask(const struct cli_call *call, const struct ds_scm_args *a, struct cli_error *e)
{
	log_info("%s", WARNING);
	if (a->force)
		return 0;
	if (call->json)
		return cli_error_set(e, -EINVAL, "JSON output only supported with force option");
	return cli_confirm(QUESTION, e);
}

static int
request(const struct pbin_scm_prepare_req *req, struct pbin_scm_prepare_resp *resp,
	struct cli_error *e)
{
	int r = ds_helper(PBIN_SCM_PREPARE, &PBIN_SCM_PREPARE_REQ, req, &PBIN_SCM_PREPARE_RESP,
			  resp, e);

	if (r == 0 && resp->socket == NULL) {
		pbin_fini(&PBIN_SCM_PREPARE_RESP, resp);
		return cli_error_set(e, -EBADMSG,
				     "the helper did not tell the state of the sockets");
	}
	return r;
}

static int
no_modules(struct cli_error *e)
{
	struct fault f = FAULT_INIT;
	int r = fault_set(&f, FAULT_SCM_NO_P_MEM, "No PMem modules exist on storage server");

	return ds_error_from_fault(e, r, &f);
}

/* ---- the commands ---- */

static int
judge_prepare(struct cli_call *call, const struct pbin_scm_prepare_resp *resp, struct cli_error *e)
{
	int64_t state = resp->socket->state;

	if (resp->reboot_required) {
		if (state != PBIN_SCM_NO_REGIONS)
			return cli_error_set(e, -EPROTO,
					     "expected NoRegions state if reboot required, got %s",
					     pbin_scm_state_name(state));
		log_info("PMem AppDirect interleaved regions will be created on reboot. " REBOOT);
		return 0;
	}
	vec_foreach (&resp->bare_sockets, socket)
		log_notice(
		    "socket %d has PMem modules but no region, and was not prepared; if it is "
		    "to be used, run " CMD_NAME("daos_server scm prepare --socket %d"),
		    (int)*socket, (int)*socket);
	switch (state) {
	case PBIN_SCM_UNKNOWN:
		return cli_error_set(e, -EPROTO, "failed to report state");
	case PBIN_SCM_NO_MODULES:
		return no_modules(e);
	case PBIN_SCM_NO_REGIONS:
		return cli_error_set(e, -EIO, "failed to create regions");
	case PBIN_SCM_FREE_CAPACITY:
		return cli_error_set(e, -EIO, "failed to create namespaces");
	case PBIN_SCM_NO_FREE_CAPACITY:
		if (resp->namespaces.n == 0)
			return cli_error_set(e, -EIO, "failed to find namespaces");
		return ds_print_namespaces(call, resp->namespaces.v, resp->namespaces.n, "\n");
	default:
		return cli_error_set(e, -EPROTO, "unexpected state \"%s\" after scm prepare",
				     pbin_scm_state_name(state));
	}
}

int
ds_scm_prepare(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct ds_scm_args   *a   = args;
	struct pbin_scm_prepare_req req = {
	    .forwarded = true, .namespaces_per_socket = a->per_socket_given ? a->per_socket : 1};
	struct pbin_scm_prepare_resp resp;
	int                          r;

	if (req.namespaces_per_socket == 0)
		return cli_error_set(e, -EINVAL,
				     "(-S|--scm-ns-per-socket) should be set to at least 1");
	r = begin(a, "Prepare locally-attached PMem...", &req.socket_id, e);
	if (r == 0)
		r = warn_and_ask(call, a, e);
	if (r == 0)
		r = request(&req, &resp, e);
	if (r < 0)
		return r;
	r = judge_prepare(call, &resp, e);
	pbin_fini(&PBIN_SCM_PREPARE_RESP, &resp);
	return r;
}

static int
judge_reset(const struct pbin_scm_prepare_resp *resp, struct cli_error *e)
{
	int64_t     state = resp->socket->state;
	const char *what  = NULL;

	if (!resp->reboot_required) {
		/* modules with fixed regions: free capacity is all that can be had */
		if (state == PBIN_SCM_NO_REGIONS || state == PBIN_SCM_FREE_CAPACITY) {
			log_info("PMem has been reset successfully!");
			return 0;
		}
		if (state == PBIN_SCM_NO_MODULES)
			return no_modules(e);
		return cli_error_set(e, -EPROTO, "unexpected state \"%s\" after scm reset",
				     pbin_scm_state_name(state));
	}
	if (state == PBIN_SCM_NOT_INTERLEAVED)
		what = "Non-interleaved regions will be removed on reboot. ";
	else if (state == PBIN_SCM_FREE_CAPACITY)
		what = "Interleaved regions will be removed on reboot. ";
	else if (state == PBIN_SCM_NO_FREE_CAPACITY || state == PBIN_SCM_PARTIAL_FREE_CAPACITY)
		what = "Namespaces have been removed and regions will be removed on reboot. ";
	else if (state == PBIN_SCM_NOT_HEALTHY || state == PBIN_SCM_UNKNOWN_MODE)
		what =
		    "Namespaces have been removed and regions (some with an unexpected state) will "
		    "be removed on reboot. ";
	if (what == NULL)
		return cli_error_set(e, -EPROTO, "unexpected state if reboot is required (%s)",
				     pbin_scm_state_name(state));
	log_info("%s" REBOOT, what);
	return 0;
}

int
ds_scm_reset(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct ds_scm_args    *a   = args;
	struct pbin_scm_prepare_req  req = {.forwarded = true, .reset = true};
	struct pbin_scm_prepare_resp resp;
	int r = begin(a, "Reset locally-attached PMem...", &req.socket_id, e);

	if (r == 0)
		r = warn_and_ask(call, a, e);
	if (r == 0)
		r = request(&req, &resp, e);
	if (r < 0)
		return r;
	r = judge_reset(&resp, e);
	pbin_fini(&PBIN_SCM_PREPARE_RESP, &resp);
	return r;
}

int
ds_scm_scan(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct ds_scm_args *a   = args;
	struct pbin_scm_scan_req  req = {.forwarded = true, .pmem_in_config = true};
	struct pbin_scm_scan_resp resp;
	int r = begin(a, "Scanning locally-attached PMem storage...", &req.socket_id, e);

	if (r == 0)
		r = ds_helper(PBIN_SCM_SCAN, &PBIN_SCM_SCAN_REQ, &req, &PBIN_SCM_SCAN_RESP, &resp,
			      e);
	if (r < 0)
		return r;
	r = resp.namespaces.n > 0
		? ds_print_namespaces(call, resp.namespaces.v, resp.namespaces.n, "")
		: ds_print_modules(call, resp.modules.v, resp.modules.n);
	pbin_fini(&PBIN_SCM_SCAN_RESP, &resp);
	return r;
}
