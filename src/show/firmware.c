/*
 * Firmware of devices: hosts with the same outcome together, or each device by itself; and JSON.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/diagnostic.h"
#include "common/escape.h"
#include "common/hostlist.h"
#include "common/size.h"
#include "common/vec.h"
#include "show/show_private.h"

#define INDENT 2

/* One kind of devices: what is said of it. */
struct kind {
	const char *title, *none, *id_title, *updated;
};
static const struct kind scm = {
    .title    = "SCM Device Firmware",
    .none     = "No SCM devices detected",
    .id_title = "Device:PhyID:Socket:Ctrl:Chan:Pos",
    .updated  = "Success - The new firmware was staged. A power cycle is required to apply.",
};
static const struct kind nvme = {
    .title    = "NVMe Device Firmware",
    .none     = "No NVMe device controllers detected",
    .id_title = "Device Addr",
    .updated  = "Success - The NVMe device controller firmware was updated.",
};

static size_t
devices(const struct daosctl_host_firmware *h, const struct kind *k,
	const struct daosctl_firmware **ret)
{
	*ret = k == &scm ? h->modules : h->drives;
	return k == &scm ? h->n_modules : h->n_drives;
}

/* What is said of a device that did not fail. */
static void
add_outcome(const struct daosctl_firmware *d, const struct kind *k, bool update, struct strbuf *out)
{
	static const char *const states[] = {"Unknown", "Staged", "Success", "Failed"};
	char                     size[SIZE_TEXT_MAX];

	if (update) {
		strbuf_add(out, k->updated);
	} else if (k == &nvme) {
		escape_addf(out, "Revision: %s", d->drive.fw_rev);
	} else {
		escape_addf(out, "Active Version: %s\n", str_empty(d->active) ? "N/A" : d->active);
		escape_addf(out, "Staged Version: %s\n", str_empty(d->staged) ? "N/A" : d->staged);
		escape_addf(out, "Maximum Firmware Image Size: %s\n",
			    size_format_iec(d->image_max_bytes, size));
		escape_addf(out, "Last Update Status: %s",
			    states[d->update_status < ARRAY_SIZE(states) ? d->update_status : 0]);
	}
}

/* ---- hosts with the same outcome ---- */

struct outcome {
	char           *text; /* NULL: the host has no devices */
	struct hostset *hosts;
	size_t          n_devices;
};
struct outcomes {
	VEC(struct outcome) v;
	int error;
};

static int
by_text(const void *a, const void *b)
{
	return strcmp(((const struct outcome *)a)->text, ((const struct outcome *)b)->text);
}

/* Takes the text over. */
static void
add_host(struct outcomes *o, char *text, const char *host, size_t n_devices)
{
	struct outcome x = {.text = text};
	int            r = text == NULL ? -ENOMEM : 0;

	for (size_t i = 0; r == 0 && i < o->v.n; i++) {
		if (!str_eq(o->v.v[i].text, text))
			continue;
		o->v.v[i].n_devices += n_devices;
		r = hostset_insert(o->v.v[i].hosts, host, NULL);
		free(text);
		o->error = r != 0 ? r : o->error;
		return;
	}
	x.n_devices = n_devices;
	if (r == 0)
		r = hostset_parse(host, &x.hosts, NULL);
	if (r == 0)
		r = vec_push(&o->v, x);
	if (r != 0) {
		(void)hostset_free(x.hosts);
		free(text);
		o->error = r;
	}
}

static void
id_of(const struct daosctl_firmware *d, const struct kind *k, char *buf, size_t size)
{
	const struct daosctl_scm_module *m = &d->module;

	if (k == &nvme)
		(void)snprintf(buf, size, "%s", d->drive.pci_addr);
	else
		(void)snprintf(buf, size, "%s:%u:%u:%u:%u:%u", m->uid, m->physical_id, m->socket,
			       m->controller, m->channel, m->channel_slot);
}

static void
show_errors(const struct daosctl_firmware_resp *r, const struct kind *k, unsigned indent,
	    struct strbuf *out)
{
	const char *const                            titles[] = {"Host", k->id_title, "Error"};
	_cleanup_(cli_table_freep) struct cli_table *t = cli_table_new(titles, ARRAY_SIZE(titles));

	for (size_t i = 0; t != NULL && i < r->n_hosts; i++) {
		const struct daosctl_firmware *v;
		size_t                         n = devices(&r->hosts[i], k, &v);

		for (size_t d = 0; d < n; d++) {
			char id[256];

			if (str_empty(v[d].error))
				continue;
			id_of(&v[d], k, id, sizeof(id));
			cli_table_row(t);
			cli_table_cell(t, 0, "%s", r->hosts[i].host);
			cli_table_cell(t, 1, "%s", id);
			cli_table_error(t, 2, v[d].error);
		}
	}
	if (t != NULL && cli_table_rows(t) == 0)
		return;
	cli_indent("Errors:\n", indent, out);
	show_table(t, indent + INDENT, out);
}

static void
find_outcomes(const struct daosctl_firmware_resp *r, const struct kind *k, struct outcomes *o)
{
	for (size_t i = 0; i < r->n_hosts; i++) {
		const struct daosctl_firmware *v;
		size_t                         n = devices(&r->hosts[i], k, &v);

		if (n == 0 && !r->update)
			add_host(o, strdup(k->none), r->hosts[i].host, 0);
		for (size_t d = 0; d < n; d++) {
			struct strbuf text = STRBUF_INIT;

			if (!str_empty(v[d].error))
				continue;
			add_outcome(&v[d], k, r->update, &text);
			add_host(o, strbuf_take(&text), r->hosts[i].host, 1);
		}
	}
	if (o->v.n > 1)
		qsort(o->v.v, o->v.n, sizeof(*o->v.v), by_text);
}

static void
show_outcome(const struct daosctl_firmware_resp *r, const struct kind *k, const struct outcome *o,
	     struct strbuf *out)
{
	_cleanup_(strbuf_fini) struct strbuf count = STRBUF_INIT;
	_cleanup_(freep) char               *hosts = hostset_text(o->hosts);

	if (hosts == NULL) {
		out->error = -ENOMEM;
		return;
	}
	show_hosts_banner(hosts, out);
	if (o->n_devices == 0) {
		cli_indent(o->text, INDENT, out);
		strbuf_add_char(out, '\n');
		return;
	}
	show_count(&count, o->n_devices,
		   k == &nvme && r->update ? "NVMe device controller" : "device");
	strbuf_pad(out, ' ', INDENT);
	if (r->update) {
		if (k == &scm)
			escape_addf(out,
				    "Firmware staged on %s. A power cycle is required to apply the "
				    "update.\n",
				    strbuf_str(&count));
		else
			escape_addf(out, "Firmware updated on %s.\n", strbuf_str(&count));
		return;
	}
	escape_addf(out, "Firmware status for %s:\n", strbuf_str(&count));
	cli_indent(o->text, 2 * INDENT, out);
	strbuf_add_char(out, '\n');
}

static void
show_outcomes(const struct daosctl_firmware_resp *r, const struct kind *k, struct strbuf *out)
{
	struct outcomes                      o    = {0};
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	find_outcomes(r, k, &o);
	for (size_t i = 0; i < o.v.n; i++) {
		show_outcome(r, k, &o.v.v[i], &text);
		free(o.v.v[i].text);
		(void)hostset_free(o.v.v[i].hosts);
	}
	vec_fini(&o.v);
	cli_indent(strbuf_str(&text), r->update ? 0 : INDENT, out);
	if (o.error != 0 || strbuf_error(&text) != 0)
		out->error = -ENOMEM;
}

/* ---- each device ---- */

static void
add_device_line(const struct daosctl_firmware *d, const struct kind *k, struct strbuf *out)
{
	const struct daosctl_scm_module *m = &d->module;
	char                             size[SIZE_TEXT_MAX];

	if (k == &nvme) {
		escape_addf(out, "Device PCI Address: %s\n", d->drive.pci_addr);
		return;
	}
	escape_addf(
	    out, "UID:%s PhysicalID:%u Capacity:%s Location:(socket:%u memctrlr:%u chan:%u pos:%u)",
	    m->uid, m->physical_id,
	    m->capacity_bytes > 0 ? size_format_iec(m->capacity_bytes, size) : "unknown", m->socket,
	    m->controller, m->channel, m->channel_slot);
	if (!str_empty(m->health))
		escape_addf(out, " Health:%s", m->health);
	strbuf_add_char(out, '\n');
}

static void
show_devices(const struct daosctl_firmware_resp *r, const struct kind *k, struct strbuf *out)
{
	for (size_t i = 0; i < r->n_hosts; i++) {
		_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
		const struct daosctl_firmware       *v;
		size_t                               n = devices(&r->hosts[i], k, &v);

		if (n == 0 && r->update)
			continue;
		cli_banner(r->hosts[i].host, &text);
		if (n == 0)
			escape_addf(&text, "  %s\n", k->none);
		for (size_t d = 0; d < n; d++) {
			_cleanup_(strbuf_fini) struct strbuf outcome = STRBUF_INIT;

			strbuf_pad(&text, ' ', INDENT);
			add_device_line(&v[d], k, &text);
			if (str_empty(v[d].error))
				add_outcome(&v[d], k, r->update, &outcome);
			else
				escape_addf(&outcome, "Error: %s", v[d].error);
			strbuf_add_char(&outcome, '\n');
			cli_indent(outcome.s != NULL ? diag_make_plain(outcome.s) : "", 2 * INDENT, &text);
		}
		cli_indent(strbuf_str(&text), r->update ? 0 : INDENT, out);
	}
}

static void
show_kind(const struct daosctl_firmware_resp *r, const struct kind *k, bool verbose,
	  struct strbuf *out)
{
	if (r->n_hosts == 0)
		return;
	if (!r->update) {
		size_t n = strlen(k->title);

		strbuf_pad(out, '=', n);
		escape_addf(out, "\n%s\n", k->title);
		strbuf_pad(out, '=', n);
		strbuf_add_char(out, '\n');
	}
	if (verbose) {
		show_devices(r, k, out);
		return;
	}
	show_errors(r, k, r->update ? 0 : INDENT, out);
	show_outcomes(r, k, out);
}

void
show_firmware(const struct daosctl_firmware_resp *r, bool verbose, struct strbuf *out)
{
	if (r->scm)
		show_kind(r, &scm, verbose, out);
	if (r->nvme)
		show_kind(r, &nvme, verbose, out);
}

/* ---- JSON ---- */

static void
write_device(struct cli_json *j, const struct daosctl_firmware *d, const struct kind *k,
	     bool update)
{
	cli_json_object(j);
	if (k == &scm) {
		cli_json_key(j, "Module");
		show_scm_module_json(j, &d->module);
	} else if (update) {
		cli_json_set_string(j, "DevicePCIAddr", d->drive.pci_addr);
	} else {
		cli_json_key(j, "Device");
		show_nvme_device_json(j, &d->drive);
	}
	if (k == &scm && !update) {
		cli_json_key(j, "Info");
		cli_json_object(j);
		cli_json_set_string(j, "ActiveVersion", d->active);
		cli_json_set_string(j, "StagedVersion", d->staged);
		cli_json_set_u64(j, "ImageMaxSizeBytes", d->image_max_bytes);
		cli_json_set_u64(j, "UpdateStatus", d->update_status);
		cli_json_object_end(j);
	}
	if (k == &scm || update) {
		cli_json_key(j, "Error");
		if (str_empty(d->error))
			cli_json_null(j);
		else
			cli_json_string(j, d->error);
	}
	cli_json_object_end(j);
}

/* Hosts with their devices; an update names only hosts that have some. */
static void
write_kind(struct cli_json *j, const char *key, const struct daosctl_firmware_resp *r,
	   const struct kind *k, bool wanted)
{
	bool open = false;

	cli_json_key(j, key);
	for (size_t i = 0; wanted && i < r->n_hosts; i++) {
		const struct daosctl_firmware *v;
		size_t                         n = devices(&r->hosts[i], k, &v);

		if (n == 0 && r->update)
			continue;
		if (!open)
			cli_json_object(j);
		open = true;
		cli_json_key(j, r->hosts[i].host);
		cli_json_array(j);
		for (size_t d = 0; d < n; d++)
			write_device(j, &v[d], k, r->update);
		cli_json_array_end(j);
	}
	if (open)
		cli_json_object_end(j);
	else
		cli_json_null(j);
}

void
show_firmware_json(struct cli_json *j, const void *data)
{
	const struct daosctl_firmware_resp *r = data;

	cli_json_object(j);
	show_errors_json(j, &r->errors);
	write_kind(j, r->update ? "HostSCMResult" : "HostSCMFirmware", r, &scm, r->scm);
	write_kind(j, r->update ? "HostNVMeResult" : "HostNVMeFirmware", r, &nvme, r->nvme);
	cli_json_object_end(j);
}
