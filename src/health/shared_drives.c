/*
 * A serial number on two hosts is a dual-port drive, unless the drives are virtual: those often have one
 * number, or the same few on every host. So a number never counts if a host has it in two slots. On more
 * than two hosts, or with a hypervisor's model, it counts only if each of its hosts also has a drive of
 * that model with a number of its own.
 */
#include "health/shared_drives.h"

#include <stdio.h>
#include <string.h>

#include "health/health_private.h"

#define ORDER(a, b) (((a) > (b)) - ((a) < (b)))

static const char *const virtual_models[] = {
    "QEMU",      "virtual",        "VMware",    "VBOX", "bhyve",
    "nvme_card", "Microsoft NVMe", "MSFT NVMe", "SPDK", "Linux",
};

/* ---- the rule ---- */

static bool
is_virtual(const char *model)
{
	for (size_t i = 0; i < ARRAY_SIZE(virtual_models); i++)
		if (strcasestr(model, virtual_models[i]) != NULL)
			return true;
	return false;
}

bool
health_is_same_drive(const struct health_drive *a, const struct health_drive *b)
{
	return str_eq(a->serial, b->serial) && str_eq(a->model, b->model);
}

static int
compare_drives(const void *left, const void *right)
{
	const struct health_drive *a = left, *b = right;

	return strcmp(a->serial, b->serial)
		   ?: strcmp(a->model, b->model)
		   ?: ORDER(a->host, b->host)
		   ?: strcmp(a->slot, b->slot)
		   ?: ORDER(a->rank, b->rank);
}

static int
compare_owners(const void *left, const void *right)
{
	const struct health_drive *a = left, *b = right;

	return ORDER(a->host, b->host) ?: strcmp(a->model, b->model);
}

/* An engine lists a drive once for each namespace. Returns the new count. */
static size_t
drop_repeated_and_unnamed(struct health_drive *v, size_t n)
{
	size_t kept = 0;

	for (size_t i = 0; i < n; i++) {
		const struct health_drive *last = kept > 0 ? &v[kept - 1] : NULL;

		if (v[i].serial[strspn(v[i].serial, " ")] == '\0')
			continue;
		if (last == NULL || last->host != v[i].host || !str_eq(last->slot, v[i].slot) ||
		    !health_is_same_drive(last, &v[i]))
			v[kept++] = v[i];
	}
	return kept;
}

static size_t
count_same(const struct health_drive *v, size_t n)
{
	size_t same = 1;

	while (same < n && health_is_same_drive(v, &v[same]))
		same++;
	return same;
}

/* `unique` has the drives whose number occurs once, sorted by compare_owners(). */
static bool
is_shared(const struct health_drive *v, size_t n, const struct health_drive *unique,
	  size_t n_unique)
{
	if (n == 1)
		return false;
	for (size_t i = 1; i < n; i++)
		if (v[i].host == v[i - 1].host)
			return false;
	if (n == 2 && !is_virtual(v->model))
		return true;
	for (size_t i = 0; i < n; i++)
		if (bsearch(&v[i], unique, n_unique, sizeof(*unique), compare_owners) == NULL)
			return false;
	return true;
}

int
health_keep_shared_drives(struct health_drives *drives)
{
	struct health_drive                  *v = drives->list.v;
	size_t                                n = drives->list.n, n_unique = 0, kept = 0;
	_cleanup_(freep) struct health_drive *unique = NULL;

	if (n == 0)
		return 0;
	unique = calloc(n, sizeof(*unique));
	if (unique == NULL)
		return -ENOMEM;
	qsort(v, n, sizeof(*v), compare_drives);
	n = drop_repeated_and_unnamed(v, n);
	for (size_t i = 0, same; i < n; i += same) {
		same = count_same(&v[i], n - i);
		if (same == 1)
			unique[n_unique++] = v[i];
	}
	if (n_unique < n)
		qsort(unique, n_unique, sizeof(*unique), compare_owners);
	for (size_t i = 0, same; i < n; i += same) {
		same = count_same(&v[i], n - i);
		if (is_shared(&v[i], same, unique, n_unique)) {
			memmove(&v[kept], &v[i], same * sizeof(*v));
			kept += same;
		}
	}
	drives->list.n = kept;
	return 0;
}

/* ---- the check ---- */

static void
report_drive(struct health_run *run, Health__Drive *const *uses, size_t n)
{
	char summary[HEALTH_TEXT_SIZE];
	int  len = snprintf(summary, sizeof(summary),
			    "several hosts use the drive with serial number %s:", uses[0]->serial);

	for (size_t i = 0; i < n && len > 0 && (size_t)len < sizeof(summary); i++)
		len += snprintf(summary + len, sizeof(summary) - (size_t)len, "%s rank %u at %s",
				i > 0 ? "," : "", uses[i]->rank, uses[i]->slot);
	for (size_t i = 0; i < n; i++) {
		if (uses[i]->host >= run->facts->n_hosts) {
			health_note_error(run, -EBADMSG);
			return;
		}
		health_add(
		    run, HEALTH_DEVICE_SHARED,
		    (struct health_finding){
			.summary = summary,
			.fix     = FIX(INSPECT,
				       "unless each host has a namespace of its own on the drive, "
					   "they overwrite each other's data: stop all writers, and "
					   "follow \"DEVICE_SHARED\" in "
					   "docs/reference/checks.md"),
			.host    = run->facts->hosts[uses[i]->host],
			.rank    = &uses[i]->rank,
			.object  = uses[i]->serial});
	}
}

void
health_check_shared_drives(struct health_run *run)
{
	Health__Drive *const *v = run->facts->shared_drives;
	size_t                n = run->facts->n_shared_drives;

	for (size_t first = 0, i = 1; i <= n; i++) {
		if (i < n && str_eq(v[i]->serial, v[first]->serial) &&
		    str_eq(v[i]->model, v[first]->model))
			continue;
		report_drive(run, &v[first], i - first);
		first = i;
	}
}
