/*
 * dmg storage: devices that engines use. Lists, space, changes of state, LEDs, drives that come.
 */
#include "devices.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/escape.h"
#include "common/hostlist.h"
#include "common/ranks.h"
#include "control/pool/pool_size.h"
#include "control/server_version.h"
#include "control/system/unmatched.h"
#include "harms.h"
#include "pool.h"

/* ---- option values ---- */

int
dmg_parse_u32(const char *value, void *target, struct strbuf *why)
{
	struct dmg_opt_u32 *o = target;

	if (str_to_u32(value, 10, &o->v) != 0) {
		strbuf_add(why, "expected a number");
		return -EINVAL;
	}
	o->set = true;
	return 0;
}

int
dmg_parse_tier(const char *value, void *target, struct strbuf *why)
{
	struct dmg_opt_u32 *o = target;

	if (!str_eq(value, "-1"))
		return dmg_parse_u32(value, target, why);
	o->set = false;
	return 0;
}

int
dmg_parse_mem_ratio(const char *value, void *target, struct strbuf *why)
{
	struct pool_size_ratios ratios;
	struct fault            f = FAULT_INIT;
	int                     r = pool_size_ratios_parse(value, &ratios, &f);

	if (r == 0 && ratios.n > 2)
		r = fault_plain(&f, -EINVAL, "want 2 ratio values got %zu", (size_t)ratios.n);
	if (r != 0)
		strbuf_add(why, f.set ? f.description : strerror(-r));
	else
		*(float *)target = (float)ratios.v[0];
	return r;
}

int
dmg_parse_one_host(const char *value, void *target, struct strbuf *why)
{
	struct hostset *set = NULL;
	int             r   = dmg_parse_hosts(value, target, why);

	if (r == 0 && hostset_parse(value, &set, NULL) == 0 && hostset_count(set) != 1) {
		strbuf_add(why, "must specify a single host");
		r = -EINVAL;
	}
	(void)hostset_free(set);
	return r;
}

/* ---- lists ---- */

static int
list(struct cli_call *call, const struct daosctl_smd_query_req *req, const struct show_smd_opts *o,
     struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	struct daosctl_storage_resp          resp;
	struct daosctl_error                 error;
	bool                                 any_rank;
	int r = ctl_smd_query(dmg_control(call), req, &resp, &any_rank, &error);

	if (r != 0)
		return dmg_error(e, r, &error);
	if (req->rank != DAOSCTL_ANY_RANK && resp.n_hosts > 0 && !any_rank)
		cli_notice("rank %u does not run on the hosts that answered; " CMD_NAME(
			       "dmg system query -v") " lists the ranks and their hosts",
			   req->rank);
	r = dmg_host_errors(e, &resp.errors);
	if (call->json) {
		cli_print_envelope(call, show_smd_json, &resp, e);
	} else {
		dmg_print_host_errors(&resp.errors);
		show_smd(&resp, o, &out);
		if (strbuf_error(&out) != 0)
			r = cli_error_set(e, -ENOMEM, "out of memory");
		else if (out.len > 0)
			cli_print(call, strbuf_str(&out));
	}
	daosctl_storage_resp_fini(&resp);
	return r;
}

int
dmg_storage_list_devices(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_smd_args *a = args;

	return list(
	    call,
	    &(struct daosctl_smd_query_req){.devices      = true,
					    .health       = a->health,
					    .evicted_only = a->evicted,
					    .uuid         = a->uuid,
					    .rank = a->rank.set ? a->rank.v : DAOSCTL_ANY_RANK},
	    &(struct show_smd_opts){.devices = true}, e);
}

int
dmg_storage_list_pools(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_smd_args *a = args;

	return list(
	    call,
	    &(struct daosctl_smd_query_req){
		.pools = true, .uuid = a->uuid, .rank = a->rank.set ? a->rank.v : DAOSCTL_ANY_RANK},
	    &(struct show_smd_opts){.pools = true, .verbose = a->verbose}, e);
}

static int
print_usage(struct cli_call *call, const struct daosctl_storage_resp *resp, bool usable,
	    struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	_cleanup_(strbuf_fini) struct strbuf why = STRBUF_INIT;
	int                                  r   = dmg_host_errors(e, &resp->errors);

	dmg_print_host_errors(&resp->errors);
	if (show_is_md_on_ssd(resp)) {
		if (show_usage_by_rank(resp, usable, &out, &why) != 0 && why.len > 0)
			cli_print_error(strbuf_str(&why));
	} else {
		if (usable)
			cli_print_notice(
			    "--show-usable flag ignored when MD-on-SSD is not enabled");
		show_usage(resp, &out);
	}
	if (strbuf_error(&out) != 0)
		return cli_error_set(e, -ENOMEM, "out of memory");
	if (out.len > 0)
		cli_print(call, strbuf_str(&out));
	return r;
}

/* DAOS 2.6 computes the usable space only of drives that it finds by their PCI address. */
static void
mark_unreported_space(const struct daosctl_storage *s)
{
	for (size_t i = 0; i < s->n_nvme_devices; i++) {
		const struct daosctl_nvme_device *drive = &s->nvme_devices[i];
		struct daosctl_smd_device        *v = (void *)(uintptr_t)drive->smd_devices; /* ours */

		for (size_t k = 0; str_empty(drive->pci_addr) && k < drive->n_smd_devices; k++)
			if (v[k].usable_bytes == 0)
				v[k].usable_bytes = SHOW_BYTES_UNKNOWN;
	}
}

int
dmg_storage_usage(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_usage_args *a = args;
	struct daosctl_storage_resp  resp;
	struct daosctl_error         error;
	int                          r;

	if (a->mem_ratio > 0 && !a->usable)
		return cli_error_set(e, -EINVAL,
				     "--mem-ratio is only supported with --show-usable flag");
	r = daosctl_storage_scan(
	    dmg_control(call),
	    &(struct daosctl_storage_scan_req){.usage = true, .mem_ratio = a->mem_ratio}, &resp,
	    &error);
	if (r != 0)
		return dmg_error(e, r, &error);
	for (size_t i = 0; i < resp.n_hosts && ctl_daos26_version(dmg_control(call), NULL); i++)
		mark_unreported_space(&resp.hosts[i].storage);
	if (call->json) /* errors of hosts are told there and nowhere else */
		cli_print_envelope(call, show_storage_json, &resp, NULL);
	else
		r = print_usage(call, &resp, a->usable, e);
	daosctl_storage_resp_fini(&resp);
	return r;
}

/* ---- changes ---- */

/* One line for a device that was changed, on its only host. */
static int
print_change(struct cli_call *call, const char *what, const struct daosctl_storage_resp *resp,
	     struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

	for (size_t i = 0; i < resp->errors.n; i++) {
		escape_addf(&out, "%s operation failed on %s: %s\n", what, resp->errors.v[i].hosts,
			    resp->errors.v[i].text);
		cli_print_error(strbuf_str(&out));
		return 0;
	}
	for (size_t i = 0; i < resp->n_hosts; i++)
		escape_addf(&out,
			    "%s operation performed successfully on the following host%s: %s\n",
			    what, resp->hosts[i].n_hosts == 1 ? "" : "s", resp->hosts[i].hosts);
	if (out.len > 0)
		cli_print(call, strbuf_str(&out));
	return strbuf_error(&out);
}

static int
manage(struct cli_call *call, const struct daosctl_smd_manage_req *req, struct cli_error *e)
{
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;
	struct daosctl_storage_resp          resp;
	struct daosctl_error                 error;
	int r = daosctl_smd_manage(dmg_control(call), req, &resp, &error);

	if (r != 0)
		return dmg_error(e, r, &error);
	r = dmg_host_errors(e, &resp.errors);
	if (call->json) {
		cli_print_envelope(call, show_smd_json, &resp, e);
	} else if (req->op == DAOSCTL_SMD_SET_FAULTY || req->op == DAOSCTL_SMD_REPLACE) {
		if (print_change(call,
				 req->op == DAOSCTL_SMD_REPLACE ? "dev-replace" : "set-faulty",
				 &resp, e) != 0)
			r = cli_error_set(e, -ENOMEM, "out of memory");
	} else {
		dmg_print_host_errors(&resp.errors);
		show_smd(&resp, &(struct show_smd_opts){.devices = true, .leds = true}, &out);
		if (strbuf_error(&out) != 0)
			r = cli_error_set(e, -ENOMEM, "out of memory");
		else if (out.len > 0)
			cli_print(call, strbuf_str(&out));
	}
	daosctl_storage_resp_fini(&resp);
	return r;
}

struct drive_owner {
	uint32_t rank;
	bool     is_system;
};

/* The command itself reports a drive that is not found, or a host that does not answer. */
static bool
find_owner(struct cli_call *call, const char *uuid, struct drive_owner *ret)
{
	struct daosctl_smd_query_req req = {
	    .devices = true, .uuid = uuid, .rank = DAOSCTL_ANY_RANK};
	struct daosctl_storage_resp resp;
	struct daosctl_error        error;
	bool                        found = false;

	if (daosctl_smd_query(dmg_control(call), &req, &resp, &error) != 0)
		return false;
	for (size_t h = 0; !found && h < resp.n_hosts; h++) {
		const struct daosctl_smd_info *info = resp.hosts[h].storage.smd;

		found = info != NULL && info->n_devices > 0;
		if (found)
			*ret = (struct drive_owner){info->devices[0].rank,
						    info->devices[0].has_sys_xs};
	}
	daosctl_storage_resp_fini(&resp);
	return found;
}

static void
warn_of_failure(struct cli_call *call, const char *uuid)
{
	struct drive_owner owner;

	if (!find_owner(call, uuid, &owner))
		return;
	if (owner.is_system)
		cli_notice("this drive has the engine's own metadata (SysXS): the whole of rank %u "
			   "fails with it, and returns only after a format. To move its data "
			   "first, follow \"Replace a drive by a format\" in docs/repair.md",
			   owner.rank);
	else
		cli_notice(
		    "the pools exclude its targets, which closes containers without redundancy");
}

/* The engine erases the targets of a drive that returns, and reintegrates them. */
static int
confirm_return(struct cli_call *call, const char *uuid, struct cli_error *e)
{
	struct drive_owner owner;
	char               rank[16];

	if (call->json || !isatty(STDIN_FILENO) || !find_owner(call, uuid, &owner))
		return 0;
	cli_notice(
	    "the engine erases the drive's data, and the pools rebuild it from other copies; to "
	    "avoid that, see \"Keep the data of a faulty drive\" in docs/repair.md");
	(void)snprintf(rank, sizeof(rank), "%u", owner.rank);
	return dmg_warn_of_reintegration(call, NULL, (struct daosctl_rank_filter){.ranks = rank},
					 false, e);
}

int
dmg_storage_set_faulty(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_device_args *a = args;

	cli_print_notice("This command will permanently mark the device as unusable!");
	if (!a->force && !call->json) {
		int r;

		warn_of_failure(call, a->uuid);
		r = cli_confirm("Are you sure you want to continue?", e);
		if (r != 0)
			return r;
	}
	return manage(
	    call, &(struct daosctl_smd_manage_req){.op = DAOSCTL_SMD_SET_FAULTY, .ids = a->uuid},
	    e);
}

int
dmg_storage_replace(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_device_args *a = args;

	if (str_eq(a->uuid, a->new_uuid)) {
		int r;

		cli_print_notice("Attempting to reuse a previously set FAULTY device!");
		r = confirm_return(call, a->uuid, e);
		if (r != 0)
			return r;
	}
	return manage(call,
		      &(struct daosctl_smd_manage_req){
			  .op = DAOSCTL_SMD_REPLACE, .ids = a->uuid, .new_uuid = a->new_uuid},
		      e);
}

int
dmg_storage_led_check(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_device_args *a = args;

	return manage(
	    call, &(struct daosctl_smd_manage_req){.op = DAOSCTL_SMD_LED_CHECK, .ids = a->ids}, e);
}

int
dmg_storage_led_identify(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_device_args *a = args;

	if (a->reset && a->minutes != 0)
		return cli_error_set(e, -EINVAL,
				     "timeout option can not be set at the same time as reset");
	return manage(call,
		      &(struct daosctl_smd_manage_req){.op      = a->reset ? DAOSCTL_SMD_LED_RESET
									   : DAOSCTL_SMD_LED_BLINK,
						       .ids     = a->ids,
						       .minutes = a->minutes},
		      e);
}

/* ---- drives that come ---- */

static void
write_errors(struct cli_json *j, const void *data)
{
	const struct daosctl_storage_resp *r = data;

	cli_json_object(j);
	cli_json_key(j, "host_errors");
	cli_json_object(j);
	for (size_t i = 0; i < r->errors.n; i++)
		cli_json_set_string(j, r->errors.v[i].text, r->errors.v[i].hosts);
	cli_json_object_end(j);
	cli_json_object_end(j);
}

static int
check_one_host(struct cli_call *call, const struct dmg_drive_args *a, struct cli_error *e)
{
	if (str_empty(a->hosts) || daosctl_host_count(dmg_control(call)) != 1)
		return cli_error_set(e, -EINVAL, "command expects a single host in hostlist");
	return 0;
}

static int
print_drive(struct cli_call *call, struct daosctl_storage_resp *resp, struct cli_error *e)
{
	int r = dmg_host_errors(e, &resp->errors);

	if (call->json)
		cli_print_envelope(call, write_errors, resp, e);
	else
		dmg_print_host_errors(&resp->errors);
	if (r == 0)
		cli_print(call, "Command completed successfully");
	daosctl_storage_resp_fini(resp);
	return r;
}

int
dmg_storage_rebind(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_drive_args *a = args;
	struct daosctl_storage_resp  resp;
	struct daosctl_error         error;
	int                          r = check_one_host(call, a, e);

	if (r != 0)
		return r;
	r = daosctl_nvme_rebind(dmg_control(call), a->pci_addr, &resp, &error);
	return r != 0 ? dmg_error(e, r, &error) : print_drive(call, &resp, e);
}

int
dmg_storage_add_device(struct cli_call *call, void *args, struct cli_error *e)
{
	const struct dmg_drive_args *a = args;
	struct daosctl_storage_resp  resp;
	struct daosctl_error         error;
	int                          r = check_one_host(call, a, e);

	if (r != 0)
		return r;
	r = daosctl_nvme_add(
	    dmg_control(call),
	    &(struct daosctl_nvme_add_req){.pci_addr = a->pci_addr,
					   .engine   = a->engine,
					   .tier     = a->tier.set ? (int32_t)a->tier.v : -1},
	    &resp, &error);
	return r != 0 ? dmg_error(e, r, &error) : print_drive(call, &resp, e);
}
