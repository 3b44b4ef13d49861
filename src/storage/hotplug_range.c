/*
 * Chooses the buses on which an engine takes new drives. A list names PCI domains, and follows
 * upstream's rules. One object cannot name them (hotplug-range-object), so it leaves out every bus
 * number on which another engine has a drive.
 */
#include "hotplug_range.h"

#include <stdio.h>

#include "common/str.h"
#include "storage_private.h"

#define N_BUSES (UINT8_MAX + 1)

/* Bus numbers, in any domain. */
struct bus_set {
	bool has[N_BUSES];
};

static const struct pci_buses all_buses = {.begin = 0, .end = UINT8_MAX};

static void
add_buses(struct bus_set *set, struct pci_buses buses)
{
	for (unsigned bus = buses.begin; bus <= buses.end; bus++)
		set->has[bus] = true;
}

static bool
meets(const struct bus_set *set, struct pci_buses buses)
{
	for (unsigned bus = buses.begin; bus <= buses.end; bus++)
		if (set->has[bus])
			return true;
	return false;
}

static bool
covers(struct pci_buses buses, const struct bus_set *set)
{
	for (unsigned bus = 0; bus < N_BUSES; bus++)
		if (set->has[bus] && (bus < buses.begin || bus > buses.end))
			return false;
	return true;
}

/* How the engine reads an object. */
static struct pci_buses
admitted_by_object(const struct stor_range *range)
{
	bool is_all = range->n == 0 || range->v[0].end == 0 || range->v[0].begin > range->v[0].end;

	return is_all ? all_buses : range->v[0];
}

static int
add_listed_drives(const struct stor_engine *e, struct pci_set *drives)
{
	int r = 0;

	for (const struct stor_tier *t = e->bdevs; t < e->bdevs + e->n_bdevs; t++) {
		for (size_t i = 0; r == 0 && t->class == STOR_CLASS_NVME && i < t->n_devices; i++) {
			struct pci_addr addr;

			if (pci_addr_parse(t->devices[i], &addr, NULL) == 0)
				r = pci_set_add(drives, &addr);
		}
	}
	return r;
}

/* ---- the list ---- */

/* One entry for each run of consecutive buses. The engine refuses a longer list. */
static void
list_runs(const struct pci_set *drives, struct stor_range *list)
{
	vec_foreach (drives, drive) {
		struct pci_buses *last = list->n > 0 ? &list->v[list->n - 1] : NULL;

		if (last != NULL && last->domain == drive->domain && drive->bus <= last->end + 1)
			last->end = drive->bus;
		else if (list->n < ARRAY_SIZE(list->v))
			list->v[list->n++] =
			    (struct pci_buses){drive->domain, drive->bus, drive->bus};
	}
}

/* ---- the object ---- */

struct neighbours {
	struct bus_set taken; /* other engines have drives or configured ranges there */
	struct bus_set near;  /* those, and the buses of their NUMA nodes */
};

static int
find_neighbours(const struct stor_host *h, const struct stor_engine *e, struct neighbours *ret)
{
	for (const struct stor_engine *other = h->engines; other < h->engines + h->n_engines;
	     other++) {
		_cleanup_(pci_set_fini) struct pci_set drives = PCI_SET_INIT;
		struct pci_buses                       node   = {0};

		if (other->idx == e->idx)
			continue;
		if (add_listed_drives(other, &drives) < 0)
			return -ENOMEM;
		vec_foreach (&drives, drive)
			ret->taken.has[drive->bus] = true;
		for (size_t i = 0; drives.n > 0 && i < other->range.n; i++)
			add_buses(&ret->taken, other->range.v[i]);
		if (drives.n > 0 && other->range.n == 0 &&
		    hw_pci_bus_range(h->hw, other->numa_node, &node.begin, &node.end) == 0)
			add_buses(&ret->near, node);
	}
	for (unsigned bus = 0; bus < N_BUSES; bus++)
		ret->near.has[bus] |= ret->taken.has[bus];
	return 0;
}

/*
 * The span with the most wanted buses and none that is taken. A range cannot be empty, and the
 * engine reads 0 to 0 as all buses, so the last free bus stands for none.
 */
static struct pci_buses
best_span(const struct bus_set *wanted, const struct bus_set *taken)
{
	struct pci_buses best = {.begin = UINT8_MAX}, run = {0};
	unsigned         most = 0, count = 0;

	while (best.begin > 1 && taken->has[best.begin])
		best.begin--;
	best.end = best.begin;
	for (unsigned bus = 0; bus < N_BUSES; bus++) {
		if (taken->has[bus])
			count = 0;
		if (taken->has[bus] || !wanted->has[bus])
			continue;
		if (count++ == 0)
			run.begin = (uint8_t)bus;
		run.end = (uint8_t)MAX(bus, 1U);
		if (count > most && !taken->has[run.end]) {
			best = run;
			most = count;
		}
	}
	return best;
}

static int
choose_object(const struct stor_host *h, const struct stor_engine *e, const struct pci_set *drives,
	      const struct stor_range *present, struct stor_range *ret)
{
	struct neighbours others = {0};
	struct bus_set    wanted = {0};
	struct pci_buses  node   = {0};
	int               r      = find_neighbours(h, e, &others);

	if (r < 0)
		return r;
	*ret = (struct stor_range){.n = 1};
	if (e->range.n > 0) {
		for (size_t i = 0; i < e->range.n; i++)
			add_buses(&wanted, e->range.v[i]);
		ret->v[0] = best_span(&wanted, &others.taken);
		return 0;
	}
	vec_foreach (drives, drive)
		wanted.has[drive->bus] = true;
	/* A wider range is better, because it admits a drive in a spare slot. */
	if (present != NULL && covers(admitted_by_object(present), &wanted) &&
	    !meets(&others.near, admitted_by_object(present)))
		*ret = *present;
	else if (hw_pci_bus_range(h->hw, e->numa_node, &node.begin, &node.end) == 0 &&
		 covers(node, &wanted) && !meets(&others.near, node.end > 0 ? node : all_buses))
		ret->v[0] = node;
	else
		ret->v[0] = best_span(&wanted, &others.taken);
	return 0;
}

/* ---- both ---- */

int
stor_range_choose(const struct stor_host *h, const struct stor_engine *e, bool is_list,
		  const struct stor_range_record *record, struct stor_range *ret)
{
	_cleanup_(pci_set_fini) struct pci_set drives = PCI_SET_INIT;
	int                                    r      = add_listed_drives(e, &drives);

	for (size_t i = 0; r == 0 && record != NULL && i < record->drives.n; i++)
		r = pci_set_add(&drives, &record->drives.v[i]);
	if (r < 0)
		return r;
	*ret = (struct stor_range){0};
	if (!e->conf.hotplug)
		return 0;
	if (e->conf.vmd) /* its drives have addresses of their own */
		*ret = (struct stor_range){.n = is_list ? 0 : 1, .v = {all_buses}};
	else if (e->range.n > 0 && (is_list || !e->range.is_list))
		*ret = e->range;
	else if (is_list)
		list_runs(&drives, ret);
	else
		r = choose_object(h, e, &drives,
				  record != NULL && !record->range.is_list ? &record->range : NULL,
				  ret);
	ret->is_list = is_list && ret->n > 0;
	return r;
}

static bool
admits(const struct stor_range *range, const struct pci_addr *drive)
{
	struct pci_buses object = admitted_by_object(range);

	if (!range->is_list)
		return drive->bus >= object.begin && drive->bus <= object.end;
	for (const struct pci_buses *b = range->v; b < range->v + range->n; b++)
		if (drive->domain == b->domain && drive->bus >= b->begin && drive->bus <= b->end)
			return true;
	return false;
}

const char *
stor_range_find_missed(const struct stor_engine *e, const struct stor_range *range)
{
	for (const struct stor_tier *t = e->bdevs; t < e->bdevs + e->n_bdevs; t++) {
		for (size_t i = 0; t->class == STOR_CLASS_NVME && i < t->n_devices; i++) {
			struct pci_addr addr;

			if (pci_addr_parse(t->devices[i], &addr, NULL) == 0 &&
			    !admits(range, &addr))
				return t->devices[i];
		}
	}
	return NULL;
}

void
stor_range_describe(const struct stor_range *range, char *buf, size_t size)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;

	if (range->n == 0)
		strbuf_add(&text, "no range");
	else if (!range->is_list)
		strbuf_addf(&text, "the object %02x-%02x", range->v[0].begin, range->v[0].end);
	for (size_t i = 0; range->is_list && i < range->n; i++) {
		char entry[PCI_ADDR_TEXT_MAX];

		strbuf_addf(&text, "%s%s", i == 0 ? "the list " : ", ",
			    pci_buses_format(&range->v[i], entry));
	}
	(void)snprintf(buf, size, "%s", strbuf_str(&text)); /* may be cut: it is for the log */
}
