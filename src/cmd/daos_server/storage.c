/*
 * Common parts of `nvme` and `scm`.
 */
#include "storage.h"

#include <stdlib.h>
#include <string.h>

#include "common/str.h"
#include "common/user_file.h"
#include "ctl/drive_health.h"
#include "server/host/helper_health.h"
#include "server/host/preflight.h"
#include "show/show.h"
#include "storage/checked_call.h"

#define HELPER_LOG_ENV "DAOS_HELPER_LOG_FILE"
#define TIMEOUT_MS     (10 * 60 * 1000ULL)

int
ds_storage_begin(const struct ds_storage_args *args, struct pbin_ping_resp *ret,
		 struct cfg_server **ret_cfg, struct cli_error *e)
{
	struct fault f = FAULT_INIT;
	int          r;

	if (args->helper_log_file != NULL && user_file_is_stdout(args->helper_log_file))
		return cli_error_set(e, -EINVAL,
				     "the helper cannot log to standard output: name a file");
	if (args->helper_log_file != NULL && setenv(HELPER_LOG_ENV, args->helper_log_file, 1) != 0)
		return cli_error_set(e, -errno, "unable to configure privileged helper logging: %s",
				     strerror(errno));
	r = pbin_check(NULL, ret, &f);
	if (r < 0)
		return ds_error_from_fault(e, r, &f);
	r = ds_load_config_if_any(&args->config, ret_cfg, e);
	if (r < 0)
		return r;
	/* Without a configuration it is the usual server whose devices may be in use. */
	r = srv_check_idle(*ret_cfg == NULL ? CFG_SOCKET_DIR : (*ret_cfg)->socket_dir, &f);
	if (r == -EACCES && *ret_cfg == NULL)
		return 0; /* of another user, who is not asked for */
	if (r < 0) {
		(void)ds_error_from_fault(e, r, &f);
		*ret_cfg = cfg_server_free(*ret_cfg);
	}
	return r;
}

int
ds_helper(const char *method, const struct pbin_message *req_type, const void *req,
	  const struct pbin_message *resp_type, void *resp, struct cli_error *e)
{
	struct pbin_opts opts = {.timeout_ms = TIMEOUT_MS};
	struct fault     f    = FAULT_INIT;
	int              r    = stor_checked_call(&opts, method, req_type, req, resp_type, resp, &f);

	return r < 0 ? ds_error_from_fault(e, r, &f) : 0;
}

/* ---- output ---- */

struct output {
	struct daosctl_storage s;
	void (*text)(const struct daosctl_storage *s, struct strbuf *out);
	void (*json)(struct cli_json *j, const struct daosctl_storage *s);
	bool null_when_empty;
	bool empty;
	const struct cli_error *error;
};

static void
write_array(struct cli_json *j, const void *data)
{
	const struct output *o = data;

	if (o->empty && o->null_when_empty) {
		cli_json_null(j);
		return;
	}
	cli_json_array(j);
	o->json(j, &o->s);
	cli_json_array_end(j);
}

static int
print(struct cli_call *call, const struct output *o, const char *after)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	o->text(&o->s, &text);
	strbuf_add(&text, after);
	cli_print(call, strbuf_str(&text));
	cli_print_envelope(call, write_array, o, o->error);
	return strbuf_error(&text);
}

static const char *
text_of(const char *s)
{
	return s ? s : "";
}

int
ds_print_namespaces(struct cli_call *call, const struct pbin_scm_namespace *v, size_t n,
		    const char *after)
{
	_cleanup_(freep) struct daosctl_scm_namespace *ns = calloc(n + 1, sizeof(*ns));
	struct output o = {.text = show_scm_namespaces, .json = show_scm_namespaces_json};

	if (ns == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		ns[i] = (struct daosctl_scm_namespace){.uuid       = text_of(v[i].uuid),
						       .blockdev   = text_of(v[i].blockdev),
						       .dev        = text_of(v[i].name),
						       .numa_node  = (uint32_t)v[i].numa_node,
						       .size_bytes = (uint64_t)v[i].size};
	o.s.scm_namespaces   = ns;
	o.s.n_scm_namespaces = n;
	return print(call, &o, after);
}

int
ds_print_modules(struct cli_call *call, const struct pbin_scm_module *v, size_t n)
{
	_cleanup_(freep) struct daosctl_scm_module *m = calloc(n + 1, sizeof(*m));
	struct output o = {.text = show_scm_modules, .json = show_scm_modules_json};

	if (m == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++)
		m[i] = (struct daosctl_scm_module){
		    .channel        = (uint32_t)v[i].channel_id,
		    .channel_slot   = (uint32_t)v[i].channel_position,
		    .controller     = (uint32_t)v[i].controller_id,
		    .socket         = (uint32_t)v[i].socket_id,
		    .physical_id    = (uint32_t)v[i].physical_id,
		    .capacity_bytes = (uint64_t)v[i].capacity,
		    .uid            = text_of(v[i].uid),
		    .part_number    = text_of(v[i].part_number),
		    .firmware       = text_of(v[i].firmware_revision),
		    .health         = text_of(v[i].health_state),
		};
	o.s.scm_modules   = m;
	o.s.n_scm_modules = n;
	return print(call, &o, "");
}

struct scanned_health {
	struct drive_health view;
	Ctl__BioHealthResp  message;
};

static const struct daosctl_nvme_health *
fill_health(const struct pbin_nvme_health *from, struct scanned_health *health)
{
	ctl__bio_health_resp__init(&health->message);
	srv_put_helper_health(from, &health->message);
	health->view.message = &health->message;
	return &health->view.exported;
}

int
ds_print_drives(struct cli_call *call, const struct pbin_nvme_ctrlr *v, size_t n,
		const struct cli_error *e)
{
	_cleanup_(freep) struct daosctl_nvme_device    *d      = calloc(n + 1, sizeof(*d));
	_cleanup_(freep) struct scanned_health         *health = calloc(n + 1, sizeof(*health));
	_cleanup_(freep) struct daosctl_nvme_namespace *ns     = NULL;
	size_t                                          total = 1, at = 0;
	struct output                                   o = {.text = show_nvme_devices,
							     .json = show_nvme_devices_json,
							     .null_when_empty = true,
							     .empty           = n == 0};

	for (size_t i = 0; i < n; i++)
		total += v[i].namespaces.n;
	ns = calloc(total, sizeof(*ns));
	if (d == NULL || health == NULL || ns == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		const struct pbin_nvme_ctrlr *c = &v[i];

		d[i] = (struct daosctl_nvme_device){
		    .info         = text_of(c->info),
		    .model        = text_of(c->model),
		    .serial       = text_of(c->serial),
		    .pci_addr     = text_of(c->pci_addr),
		    .fw_rev       = text_of(c->fw_rev),
		    .vendor_id    = text_of(c->vendor_id),
		    .pci_type     = text_of(c->pci_type),
		    .socket       = (int32_t)c->socket_id,
		    .namespaces   = &ns[at],
		    .n_namespaces = c->namespaces.n,
		    .dev_state    = text_of(c->dev_state),
		    .led_state    = text_of(c->led_state),
		};
		if (c->health != NULL)
			d[i].health = fill_health(c->health, &health[i]);
		vec_foreach (&c->namespaces, p)
			ns[at++] = (struct daosctl_nvme_namespace){.id         = (uint32_t)p->id,
								   .size_bytes = (uint64_t)p->size};
	}
	o.s.nvme_devices   = d;
	o.s.n_nvme_devices = n;
	o.error            = e;
	return print(call, &o, "");
}
