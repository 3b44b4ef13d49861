/*
 * Space in use: a line a host, or with metadata on SSDs (MD-on-SSD) a line a rank with its tiers.
 */
#include <stdlib.h>
#include <string.h>

#include "cli/table.h"
#include "common/size.h"
#include "common/version.h"
#include "show/show_private.h"

#define TIERS_MAX 2 /* the one with metadata, and the one with data alone */

struct space {
	uint64_t total, free, usable;
	bool     lacks_usable;
};

static void
add_device(struct space *s, const struct daosctl_nvme_device *d)
{
	for (size_t i = 0; i < d->n_smd_devices; i++) {
		s->total += d->smd_devices[i].total_bytes;
		s->free += d->smd_devices[i].avail_bytes;
		s->usable += d->smd_devices[i].usable_bytes;
		s->lacks_usable |= d->smd_devices[i].usable_bytes == SHOW_BYTES_UNKNOWN;
	}
}

static uint32_t
roles_of(const struct daosctl_nvme_device *d)
{
	return d->n_smd_devices > 0 ? d->smd_devices[0].roles : 0;
}

/* Total, free and share of what is used, from a column on. */
static void
add_cells(struct cli_table *t, size_t column, uint64_t total, uint64_t free_bytes)
{
	char text[SIZE_TEXT_MAX];

	cli_table_cell(t, column, "%s", size_format_si(total, text));
	if (free_bytes == SHOW_BYTES_UNKNOWN) {
		cli_table_cell(t, column + 1, "unknown");
		cli_table_cell(t, column + 2, "unknown");
		return;
	}
	cli_table_cell(t, column + 1, "%s", size_format_si(free_bytes, text));
	cli_table_cell(t, column + 2, "%s", size_format_percent(total - free_bytes, total, text));
}

void
show_usage(const struct daosctl_storage_resp *r, struct strbuf *out)
{
	static const char *const titles[] = {"Hosts",      "SCM-Total", "SCM-Free", "SCM-Used",
					     "NVMe-Total", "NVMe-Free", "NVMe-Used"};
	_cleanup_(cli_table_freep) struct cli_table *t = cli_table_new(titles, ARRAY_SIZE(titles));

	if (t == NULL) {
		out->error = -ENOMEM;
		return;
	}
	if (r->n_hosts == 0)
		return;
	for (size_t i = 0; i < r->n_hosts; i++) {
		const struct daosctl_storage *s     = &r->hosts[i].storage;
		_cleanup_(freep) char        *hosts = show_without_ports(r->hosts[i].hosts);
		struct space                  scm = {0}, nvme = {0};

		for (size_t k = 0; k < s->n_scm_namespaces; k++) {
			const struct daosctl_scm_mount *m = s->scm_namespaces[k].mount;

			scm.total += m ? m->total_bytes : 0;
			scm.free += m ? m->avail_bytes : 0;
		}
		for (size_t k = 0; k < s->n_nvme_devices; k++)
			add_device(&nvme, &s->nvme_devices[k]);
		cli_table_row(t);
		cli_table_cell(t, 0, "%s", hosts ? hosts : r->hosts[i].hosts);
		add_cells(t, 1, scm.total, scm.free);
		add_cells(t, 4, nvme.total, nvme.free);
	}
	(void)cli_table_print(t, 0, out); /* the buffer remembers */
}

/* ---- MD-on-SSD ---- */

bool
show_is_md_on_ssd(const struct daosctl_storage_resp *r)
{
	return r->n_hosts > 0 && r->hosts[0].storage.n_nvme_devices > 0 &&
	       roles_of(&r->hosts[0].storage.nvme_devices[0]) != 0;
}

/* The roles of the two tiers on one group of hosts; 0: there is none. */
static void
find_tiers(const struct daosctl_storage *s, uint32_t tiers[TIERS_MAX])
{
	tiers[0] = tiers[1] = 0;
	for (size_t i = 0; i < s->n_nvme_devices; i++) {
		uint32_t roles = roles_of(&s->nvme_devices[i]);
		size_t   tier  = roles & DAOSCTL_ROLE_META ? 0 : 1;

		if ((roles & (DAOSCTL_ROLE_META | DAOSCTL_ROLE_DATA)) && tiers[tier] == 0)
			tiers[tier] = roles;
	}
}

/* The same tiers must be on all hosts. */
static int
agree_on_tiers(const struct daosctl_storage_resp *r, uint32_t tiers[TIERS_MAX], struct strbuf *why)
{
	for (size_t i = 0; i < r->n_hosts; i++) {
		uint32_t own[TIERS_MAX];

		find_tiers(&r->hosts[i].storage, own);
		if (own[0] == 0) {
			strbuf_addf(why, "hosts \"%s\": no meta role detected", r->hosts[i].hosts);
			return -ENODATA;
		}
		if (i > 0 && memcmp(own, tiers, sizeof(own)) != 0) {
			strbuf_addf(why, "hosts \"%s\": roles inconsistent between hosts",
				    r->hosts[i].hosts);
			return -EINVAL;
		}
		memcpy(tiers, own, sizeof(own));
	}
	return 0;
}

static int
print_roles(const uint32_t tiers[TIERS_MAX], struct strbuf *out)
{
	_cleanup_(cli_table_freep) struct cli_table *t =
	    cli_table_new((const char *const[]){"Tier", "Roles"}, 2);

	if (t == NULL)
		return out->error = -ENOMEM;
	for (size_t i = 0; i < TIERS_MAX && tiers[i] != 0; i++) {
		char roles[24];

		show_roles(tiers[i], roles, sizeof(roles));
		cli_table_row(t);
		cli_table_cell(t, 0, "T%zu", i + 1);
		cli_table_cell(t, 1, "%s", roles);
	}
	return cli_table_print(t, 0, out);
}

struct rank_row {
	uint32_t     rank;
	struct space tiers[TIERS_MAX];
	bool         has[TIERS_MAX];
};

struct rank_rows {
	struct rank_row *v;
	size_t           n;
};

static struct rank_row *
row_of(struct rank_rows *rows, uint32_t rank)
{
	for (size_t i = 0; i < rows->n; i++)
		if (rows->v[i].rank == rank)
			return &rows->v[i];
	rows->v[rows->n].rank = rank;
	return &rows->v[rows->n++];
}

static int
by_rank(const void *a, const void *b)
{
	uint32_t x = ((const struct rank_row *)a)->rank, y = ((const struct rank_row *)b)->rank;

	return (x > y) - (x < y);
}

static int
collect_ranks(const struct daosctl_storage_resp *r, const uint32_t tiers[TIERS_MAX],
	      struct rank_rows *rows)
{
	size_t n = 0;

	for (size_t i = 0; i < r->n_hosts; i++)
		n += r->hosts[i].storage.n_nvme_devices;
	rows->v = calloc(n + 1, sizeof(*rows->v));
	if (rows->v == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < r->n_hosts; i++)
		for (size_t k = 0; k < r->hosts[i].storage.n_nvme_devices; k++) {
			const struct daosctl_nvme_device *d = &r->hosts[i].storage.nvme_devices[k];
			struct rank_row                  *row;

			if (d->n_smd_devices == 0 || d->smd_devices[0].rank == DAOS_RANK_NIL)
				continue;
			row = row_of(rows, d->smd_devices[0].rank);
			for (size_t t = 0; t < TIERS_MAX; t++)
				if (tiers[t] != 0 && roles_of(d) == tiers[t]) {
					row->has[t] = true;
					add_device(&row->tiers[t], d);
				}
		}
	qsort(rows->v, rows->n, sizeof(*rows->v), by_rank);
	return 0;
}

static int
print_ranks(const struct daosctl_storage_resp *r, const uint32_t tiers[TIERS_MAX], bool usable,
	    struct strbuf *out)
{
	static const char *const plain[] = {"Rank",     "T1-Total", "T1-Free", "T1-Usage",
					    "T2-Total", "T2-Free",  "T2-Usage"};
	static const char *const net[]   = {"Rank",     "T1-Total",  "T1-Usable", "T1-Usage",
					    "T2-Total", "T2-Usable", "T2-Usage"};
	size_t                   n_tiers = tiers[1] != 0 ? 2 : 1;
	struct rank_rows         rows    = {0};
	int                      error   = collect_ranks(r, tiers, &rows);
	_cleanup_(cli_table_freep) struct cli_table *t =
	    cli_table_new(usable ? net : plain, 1 + 3 * n_tiers);

	if (t == NULL)
		error = -ENOMEM;
	for (size_t i = 0; error == 0 && i < rows.n; i++) {
		cli_table_row(t);
		cli_table_cell(t, 0, "%u", rows.v[i].rank);
		for (size_t k = 0; k < n_tiers; k++) {
			const struct space *s = &rows.v[i].tiers[k];
			/* A tier of metadata without data holds no data that could be usable. */
			bool net_of = usable && (tiers[k] & DAOSCTL_ROLE_DATA);
			uint64_t left = s->lacks_usable ? SHOW_BYTES_UNKNOWN : s->usable;

			if (rows.v[i].has[k])
				add_cells(t, 1 + 3 * k, s->total, net_of ? left : s->free);
			for (size_t c = 0; !rows.v[i].has[k] && c < 3; c++)
				cli_table_cell(t, 1 + 3 * k + c, "-");
		}
	}
	free(rows.v);
	return error == 0 ? cli_table_print(t, 0, out) : (out->error = error);
}

int
show_usage_by_rank(const struct daosctl_storage_resp *r, bool usable, struct strbuf *out,
		   struct strbuf *why)
{
	uint32_t tiers[TIERS_MAX] = {0};
	int      error            = agree_on_tiers(r, tiers, why);

	if (error == 0)
		error = print_roles(tiers, out);
	if (error < 0)
		return error;
	strbuf_add_char(out, '\n');
	return print_ranks(r, tiers, usable, out);
}
