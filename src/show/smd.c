/*
 * Block devices in use: devices and pools of engines, and the LEDs of devices.
 */
#include <inttypes.h>
#include <string.h>

#include "common/escape.h"
#include "common/terminal.h"
#include "show/show_private.h"

static void
add_targets(struct strbuf *out, const int32_t *v, size_t n)
{
	strbuf_add_char(out, '[');
	for (size_t i = 0; i < n; i++)
		escape_addf(out, "%s%d", i > 0 ? " " : "", v[i]);
	strbuf_add_char(out, ']');
}

/* What a host told of the drive's health, if it did. */
static void
add_health(const struct daosctl_smd_device *d, struct strbuf *out)
{
	_cleanup_(strbuf_fini) struct strbuf health = STRBUF_INIT;

	if (d->ctrlr == NULL || d->ctrlr->health == NULL)
		return;
	show_health_stats(d->ctrlr->health, &health);
	cli_indent(strbuf_str(&health), 4, out);
	strbuf_add_char(out, '\n');
}

static void
add_led(const struct daosctl_smd_device *d, struct strbuf *out)
{
	escape_addf(out, "    TrAddr:%s", d->ctrlr ? d->ctrlr->pci_addr : "");
	if (d->namespace_id > 0)
		strbuf_addf(out, " NSID:%u", d->namespace_id);
	if (!str_empty(d->uuid))
		escape_addf(out, " [UUID:%s]", d->uuid);
	escape_addf(out, " LED:%s\n", d->ctrlr ? d->ctrlr->led_state : "NA");
	add_health(d, out);
}

static void
add_device(const struct daosctl_smd_device *d, struct strbuf *out)
{
	const char *state = d->ctrlr ? d->ctrlr->dev_state : "UNKNOWN";
	size_t      from  = out->len;
	char        roles[24], phrase[48];

	show_roles(d->roles, roles, sizeof(roles));
	escape_addf(out, "    UUID:%s [TrAddr:%s", d->uuid, d->ctrlr ? d->ctrlr->pci_addr : "");
	if (d->namespace_id > 0)
		strbuf_addf(out, " NSID:%u", d->namespace_id);
	escape_addf(out, "]\n      Roles:%s %sTargets:", roles, d->has_sys_xs ? "SysXS " : "");
	add_targets(out, d->targets, d->n_targets);
	escape_addf(out, " Rank:%u State:%s LED:%s\n", d->rank, state,
		    d->ctrlr ? d->ctrlr->led_state : "NA");
	(void)snprintf(phrase, sizeof(phrase), "State:%s", state);
	terminal_paint_phrase(out, from, phrase, terminal_tone(state));
	add_health(d, out);
}

static void
add_pools(const struct daosctl_smd_info *info, bool verbose, struct strbuf *out)
{
	for (size_t i = 0; i < info->n_pools; i++) {
		const struct daosctl_smd_pool *p = &info->pools[i];

		if (i == 0 || !str_eq(p->uuid, p[-1].uuid))
			escape_addf(out, "    UUID:%s\n", p->uuid);
		strbuf_addf(out, "      Rank:%u Targets:", p->rank);
		add_targets(out, p->targets, p->n_targets);
		if (verbose) {
			strbuf_add(out, " Blobs:[");
			for (size_t k = 0; k < p->n_blobs; k++)
				escape_addf(out, "%s%" PRIu64, k > 0 ? " " : "", p->blobs[k]);
			strbuf_add_char(out, ']');
		}
		strbuf_add_char(out, '\n');
		if (i + 1 == info->n_pools || !str_eq(p->uuid, p[1].uuid))
			strbuf_add_char(out, '\n');
	}
}

void
show_smd(const struct daosctl_storage_resp *r, const struct show_smd_opts *o, struct strbuf *out)
{
	for (size_t i = 0; i < r->n_hosts; i++) {
		const struct daosctl_smd_info *info = r->hosts[i].storage.smd;

		show_hosts_banner(r->hosts[i].hosts, out);
		if (info == NULL) {
			strbuf_add(out, "  No SMD info returned\n");
			continue;
		}
		if (o->devices)
			strbuf_add(out,
				   info->n_devices > 0 ? "  Devices\n" : "  No devices found\n");
		for (size_t k = 0; o->devices && k < info->n_devices; k++) {
			if (o->leds)
				add_led(&info->devices[k], out);
			else
				add_device(&info->devices[k], out);
		}
		if (o->pools) {
			strbuf_add(out, info->n_pools > 0 ? "  Pools\n"
							  : "  No pools with NVMe found\n");
			add_pools(info, o->verbose, out);
		}
	}
}

/* ---- JSON ---- */

static void
write_pool(struct cli_json *j, const struct daosctl_smd_pool *p)
{
	cli_json_object(j);
	cli_json_set_string(j, "uuid", p->uuid);
	if (p->n_targets == 0) {
		cli_json_set_null(j, "tgt_ids");
	} else {
		cli_json_key(j, "tgt_ids");
		cli_json_array(j);
		for (size_t i = 0; i < p->n_targets; i++)
			cli_json_i64(j, p->targets[i]);
		cli_json_array_end(j);
	}
	if (p->n_blobs == 0) {
		cli_json_set_null(j, "blobs");
	} else {
		cli_json_key(j, "blobs");
		cli_json_array(j);
		for (size_t i = 0; i < p->n_blobs; i++)
			cli_json_u64(j, p->blobs[i]);
		cli_json_array_end(j);
	}
	cli_json_set_u64(j, "rank", p->rank);
	cli_json_object_end(j);
}

void
show_smd_info_json(struct cli_json *j, const struct daosctl_smd_info *info)
{
	cli_json_object(j);
	cli_json_list(j, "devices", info->n_devices);
	for (size_t i = 0; i < info->n_devices; i++)
		show_smd_device_json(j, &info->devices[i]);
	cli_json_list_end(j, info->n_devices);
	cli_json_key(j, "pools");
	if (!info->is_query) {
		cli_json_null(j);
	} else {
		cli_json_object(j);
		for (size_t i = 0; i < info->n_pools; i++) {
			const struct daosctl_smd_pool *p = &info->pools[i];

			if (i == 0 || !str_eq(p->uuid, p[-1].uuid)) {
				cli_json_key(j, p->uuid);
				cli_json_array(j);
			}
			write_pool(j, p);
			if (i + 1 == info->n_pools || !str_eq(p->uuid, p[1].uuid))
				cli_json_array_end(j);
		}
		cli_json_object_end(j);
	}
	cli_json_object_end(j);
}
