/*
 * Edits an existing daos_nvme.conf in place. The file is the only record of the drives that
 * nvme-add-device has added and of those behind a VMD, so it is not written anew for this.
 */
#include "storage/nvme_conf_hotplug.h"

#include <stdio.h>
#include <string.h>

#include "common/str.h"
#include "nvme_conf_json.h"
#include "storage_private.h"

static json_t *
daos_entries(const json_t *root)
{
	return json_object_get(json_object_get(root, "daos_data"), "config");
}

static json_t *
subsystem_entries(const json_t *root, const char *name)
{
	json_t *subsystems = json_object_get(root, "subsystems");

	for (size_t i = 0; i < json_array_size(subsystems); i++) {
		json_t *subsystem = json_array_get(subsystems, i);

		if (str_eq(json_string_value(json_object_get(subsystem, "subsystem")) ?: "", name))
			return json_object_get(subsystem, "config");
	}
	return NULL;
}

/* The first entry of a method, which is the one that the engine reads; past the end without one. */
static size_t
find_method(const json_t *entries, const char *method)
{
	size_t i = 0;

	while (
	    i < json_array_size(entries) &&
	    !str_eq(json_string_value(json_object_get(json_array_get(entries, i), "method")) ?: "",
		    method))
		i++;
	return i;
}

static json_t *
find_params(const json_t *entries, const char *method)
{
	return json_object_get(json_array_get(entries, find_method(entries, method)), "params");
}

static enum stor_range_form
form_of(const json_t *root)
{
	const json_t *params = find_params(daos_entries(root), STOR_METHOD_RANGE);

	if (params == NULL)
		return STOR_RANGE_NONE;
	return json_is_array(params) ? STOR_RANGE_LIST : STOR_RANGE_OBJECT;
}

enum stor_range_form
stor_nvme_conf_form(const char *path)
{
	json_auto_t *root = path != NULL ? json_load_file(path, 0, NULL) : NULL;

	return form_of(root);
}

static struct pci_buses
read_buses(const json_t *object)
{
	return (struct pci_buses){
	    .domain = (uint16_t)json_integer_value(json_object_get(object, "domain")),
	    .begin  = (uint8_t)json_integer_value(json_object_get(object, "begin")),
	    .end    = (uint8_t)json_integer_value(json_object_get(object, "end")),
	};
}

static int
read_record(const json_t *root, struct stor_range_record *ret)
{
	const json_t      *params = find_params(daos_entries(root), STOR_METHOD_RANGE);
	const json_t      *bdevs  = subsystem_entries(root, "bdev");
	struct stor_range *range  = &ret->range;
	int                r      = 0;

	range->is_list = json_is_array(params);
	if (json_is_object(params))
		range->v[range->n++] = read_buses(params);
	for (; range->is_list && range->n < MIN(json_array_size(params), ARRAY_SIZE(range->v));
	     range->n++)
		range->v[range->n] = read_buses(json_array_get(params, range->n));
	for (size_t i = 0; r == 0 && i < json_array_size(bdevs); i++) {
		const json_t   *device = json_object_get(json_array_get(bdevs, i), "params");
		const char     *text   = json_string_value(json_object_get(device, "traddr"));
		struct pci_addr addr;

		if (text != NULL && pci_addr_parse(text, &addr, NULL) == 0)
			r = pci_set_add(&ret->drives, &addr);
	}
	return r;
}

/* The writer puts the range last. */
static int
set_range(json_t *entries, const struct stor_range *range)
{
	while (json_array_remove(entries, find_method(entries, STOR_METHOD_RANGE)) == 0)
		continue;
	return stor_nvme_conf_add_range(entries, range);
}

static int
set_switch(json_t *bdevs, bool is_on, struct strbuf *change)
{
	json_t *entry = json_array_get(bdevs, find_method(bdevs, STOR_METHOD_HOTPLUG));

	if (entry == NULL ||
	    json_is_true(json_object_get(json_object_get(entry, "params"), "enable")) == is_on)
		return 0;
	strbuf_addf(change, "hotplug from %s", is_on ? "off to on" : "on to off");
	return json_object_set_new(entry, "params", stor_nvme_conf_switch(is_on)) == 0 ? 0
										       : -ENOMEM;
}

static int
edit(const struct stor_host *h, const struct stor_engine *e, json_t *root, bool is_list,
     struct stor_hotplug *ret)
{
	_cleanup_(strbuf_fini) struct strbuf change = STRBUF_INIT;
	json_auto_t *before = json_incref(find_params(daos_entries(root), STOR_METHOD_RANGE));
	struct stor_range_record record = {0};
	struct stor_engine       own    = *e;
	struct stor_range        range;
	json_t                  *after;
	char                     was[200], is[200];
	int                      r;

	own.conf.vmd = json_array_size(subsystem_entries(root, "vmd")) > 0;
	r = read_record(root, &record) ?: stor_range_choose(h, &own, is_list, &record, &range);
	pci_set_fini(&record.drives);
	r = r ?: set_range(daos_entries(root), &range)
		?: set_switch(subsystem_entries(root, "bdev"), e->conf.hotplug, &change);
	if (r < 0)
		return r;
	after = find_params(daos_entries(root), STOR_METHOD_RANGE);
	stor_range_describe(&record.range, was, sizeof(was));
	stor_range_describe(&range, is, sizeof(is));
	if (before != after && !json_equal(before, after))
		strbuf_addf(&change, "%s" STOR_METHOD_RANGE " from %s to %s",
			    change.len > 0 ? "; " : "", was, is);
	(void)snprintf(ret->change, sizeof(ret->change), "%s", strbuf_str(&change));
	(void)snprintf(ret->missed, sizeof(ret->missed), "%s",
		       stor_range_find_missed(e, &range) ?: "");
	return strbuf_error(&change);
}

/* *ret_text stays NULL if nothing changes. */
static int
convert(const struct stor_host *h, unsigned idx, enum stor_range_form wanted,
	struct stor_hotplug *ret, char **ret_text, struct fault *f)
{
	const struct stor_engine *e       = &h->engines[idx];
	struct stor_hotplug       hotplug = {0};
	_cleanup_(freep) char    *old     = NULL;
	json_auto_t              *root    = NULL;
	size_t                    len;
	int                       r;

	if (e->n_bdevs == 0 || h->keep_conf) {
		*ret = (struct stor_hotplug){.form = stor_nvme_conf_form(e->nvme_conf)};
		return 0;
	}
	r = h->ops->read_file(h->ops, e->nvme_conf, STOR_CONF_MAX, &old, &len);
	if (r < 0)
		return fault_plain(f, r, "cannot read %s: %s", e->nvme_conf, strerror(-r));
	r = stor_nvme_conf_check(old, len, f);
	if (r < 0)
		return r;
	root = json_loadb(old, len, 0, NULL);
	if (root == NULL)
		return -ENOMEM;
	r = edit(h, e, root, (wanted ?: form_of(root)) == STOR_RANGE_LIST, &hotplug);
	if (r == 0 && !str_empty(hotplug.change))
		r = stor_nvme_conf_dump(root, ret_text);
	if (r < 0)
		return r;
	hotplug.form = form_of(root);
	*ret         = hotplug;
	return 0;
}

int
stor_nvme_conf_fit_hotplug(const struct stor_host *h, unsigned idx, enum stor_range_form wanted,
			   struct stor_hotplug *ret, struct fault *f)
{
	_cleanup_(freep) char *text = NULL;
	int                    r    = convert(h, idx, wanted, ret, &text, f);

	return r == 0 && text != NULL ? stor_nvme_conf_save(h, &h->engines[idx], text, f) : r;
}

int
stor_nvme_conf_preview_hotplug(const struct stor_host *h, unsigned idx, enum stor_range_form wanted,
			       struct stor_hotplug *ret)
{
	_cleanup_(freep) char *text = NULL;

	return convert(h, idx, wanted, ret, &text, NULL);
}
