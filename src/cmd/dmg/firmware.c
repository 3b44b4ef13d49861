/*
 * dmg firmware: versions of devices, and new ones.
 */
#include <daos_control/firmware.h>

#include "common/user_file.h"
#include "support.h"

/* Fails when a host, or a device that was to be updated, reported an error. */
static int
outcome(const struct daosctl_firmware_resp *resp, struct cli_error *e)
{
	size_t failed = 0;
	int    r      = dmg_host_errors(e, &resp->errors);

	for (size_t i = 0; resp->update && i < resp->n_hosts; i++) {
		const struct daosctl_host_firmware *h = &resp->hosts[i];

		for (size_t k = 0; k < h->n_modules; k++)
			failed += !str_empty(h->modules[k].error);
		for (size_t k = 0; k < h->n_drives; k++)
			failed += !str_empty(h->drives[k].error);
	}
	if (r != 0 || failed == 0)
		return r;
	return cli_error_set(e, -EIO, "the firmware update failed on %zu device%s", failed,
			     failed == 1 ? "" : "s");
}

static int
show(struct cli_call *call, const struct daosctl_firmware_resp *resp, bool verbose,
     struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

	if (call->json) { /* a query reports errors of hosts only in the response */
		int r = resp->update ? outcome(resp, e) : 0;

		cli_print_envelope(call, show_firmware_json, resp, r != 0 ? e : NULL);
		return r;
	}
	(void)dmg_host_errors_text(&resp->errors, &out); /* out keeps the error */
	show_firmware(resp, verbose, &out);
	return dmg_print_text(call, &out, e) ?: outcome(resp, e);
}

static int
run(struct cli_call *call, const struct dmg_firmware_args *a, struct cli_error *e)
{
	bool                         all = a->type == NULL || str_eq(a->type, "all");
	struct daosctl_firmware_req  req = {.scm      = all || str_eq(a->type, "scm"),
					    .nvme     = all || str_eq(a->type, "nvme"),
					    .path     = a->path,
					    .devices  = a->devices,
					    .model    = a->model,
					    .revision = a->revision};
	struct daosctl_firmware_resp resp;
	struct daosctl_error         error;
	int                          r = daosctl_firmware(dmg_control(call), &req, &resp, &error);

	if (r != 0)
		return dmg_error(e, r, &error);
	r = show(call, &resp, a->verbose, e);
	daosctl_firmware_resp_fini(&resp);
	return r;
}

int
dmg_firmware_query(struct cli_call *call, void *args, struct cli_error *e)
{
	return run(call, args, e);
}

int
dmg_firmware_update(struct cli_call *call, void *args, struct cli_error *e)
{
	struct dmg_firmware_args a    = *(const struct dmg_firmware_args *)args;
	_cleanup_(freep) char   *path = NULL;

	if (str_empty(a.path))
		return cli_error_set(e, -EINVAL, "firmware file path missing");
	if (user_file_descriptor(a.path, STDIN_FILENO) >= 0)
		return cli_error_set(e, -EINVAL,
				     "each server reads the firmware file itself, so give a path "
				     "that exists on all of them");
	a.path = path = user_file_absolute(a.path); /* the servers have another working directory */
	return path != NULL ? run(call, &a, e) : -errno;
}
