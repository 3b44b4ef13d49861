/*
 * A row for each host, or for each group of hosts that agree in all their words: state, enclosing fault
 * domain, maintenance and release. The figures of a group become ranges, so an exception keeps a row
 * of its own.
 */
#include "host_table.h"

#include <string.h>
#include <unistd.h>

#include "common/escape.h"
#include "common/fault_domain.h"
#include "common/host_names.h"
#include "common/hostlist.h"
#include "common/ranks.h"
#include "common/vec.h"
#include "dmg.h"
#include "maintenance.h"

#define HOSTS_WIDTH 32
#define RANKS_WIDTH 16

enum word { WORD_STATE, WORD_DOMAIN, WORD_MAINTENANCE, WORD_RELEASE, WORD_MAX };

struct row {
	struct strbuf words[WORD_MAX];
	VEC(Admin__HostSummary *) hosts;
};

struct rows {
	VEC(struct row) list;
};

static void
row_fini(struct row *row)
{
	for (size_t i = 0; i < WORD_MAX; i++)
		strbuf_fini(&row->words[i]);
	vec_fini(&row->hosts);
}

static void
rows_fini(struct rows *rows)
{
	vec_foreach (&rows->list, row)
		row_fini(row);
	vec_fini(&rows->list);
}

/* ---- words ---- */

/* The different values of a text that each rank has, with commas. */
static void
add_rank_texts(struct strbuf *out, const Admin__HostSummary *host, bool of_domain)
{
	for (size_t i = 0; i < host->n_ranks; i++) {
		const Admin__HostRank *rank = host->ranks[i];
		const char            *text = of_domain ? rank->fault_domain : rank->condition;
		size_t                 k    = 0;

		while (!str_eq(text, of_domain ? host->ranks[k]->fault_domain
					       : host->ranks[k]->condition))
			k++;
		if (k == i)
			strbuf_addf(out, "%s%s", i > 0 ? "," : "", text);
	}
}

static void
find_words(const Admin__HostSummary *host, struct strbuf words[WORD_MAX])
{
	const Admin__HostMaintenance *m = host->maintenance;

	add_rank_texts(&words[WORD_STATE], host, false);
	add_rank_texts(&words[WORD_DOMAIN], host, true);
	if (m != NULL && !str_eq(m->kind, "maintenance"))
		strbuf_addf(&words[WORD_MAINTENANCE], "%s: ", m->kind);
	if (m != NULL)
		strbuf_add(&words[WORD_MAINTENANCE], dmg_maintenance_state(m->state, true));
	if (!str_empty(host->project_version))
		strbuf_add(&words[WORD_RELEASE], host->project_version);
	else if (!str_empty(host->version))
		strbuf_addf(&words[WORD_RELEASE], "DAOS %s", host->version);
}

/* ---- groups ---- */

/* The length of the first `depth` levels of a domain. */
static size_t
levels_len(const char *domain, size_t depth)
{
	size_t len = 0;

	for (; depth > 0 && domain[len] != '\0'; depth--)
		len += 1 + strcspn(domain + len + 1, "/");
	return len;
}

static bool
share_levels(const struct row *a, const struct row *b, size_t depth)
{
	const char *x = strbuf_str(&a->words[WORD_DOMAIN]), *y = strbuf_str(&b->words[WORD_DOMAIN]);
	size_t      len = levels_len(x, depth);

	return len == levels_len(y, depth) && strncmp(x, y, len) == 0;
}

static bool
has_few_domains(const struct rows *rows, size_t depth)
{
	const struct row *firsts[DMG_HOST_ROWS_MAX];
	size_t            n = 0;

	vec_foreach (&rows->list, row) {
		size_t k = 0;

		while (k < n && !share_levels(firsts[k], row, depth))
			k++;
		if (k == ARRAY_SIZE(firsts))
			return false;
		if (k == n)
			firsts[n++] = row;
	}
	return true;
}

/* The group keeps the levels that all its hosts share, and a star for the others. */
static int
join_group(struct row *group, const struct row *row)
{
	struct strbuf *domain = &group->words[WORD_DOMAIN], wider = STRBUF_INIT;
	size_t         depth = 0;

	if (!str_eq(strbuf_str(domain), strbuf_str(&row->words[WORD_DOMAIN]))) {
		while (share_levels(group, row, depth + 1))
			depth++;
		strbuf_addf(&wider, "%.*s/*", (int)levels_len(strbuf_str(domain), depth),
			    strbuf_str(domain));
		strbuf_fini(domain);
		*domain = wider;
	}
	return vec_push(&group->hosts, row->hosts.v[0]);
}

static bool
is_similar(const struct row *a, const struct row *b, size_t depth)
{
	const Admin__HostSummary *x = a->hosts.v[0], *y = b->hosts.v[0];

	for (size_t i = 0; i < WORD_MAX; i++)
		if (i != WORD_DOMAIN && !str_eq(strbuf_str(&a->words[i]), strbuf_str(&b->words[i])))
			return false;
	return share_levels(a, b, depth) && (x->scm == NULL) == (y->scm == NULL) &&
	       (x->nvme == NULL) == (y->nvme == NULL);
}

/*
 * Each row has one host before. Groups end at the deepest level that has few enough domains for a row
 * each. A group stands at the place of its first host.
 */
static int
fold_rows(struct rows *rows)
{
	size_t n = 0, depth = 0;
	int    r = 0;

	while (depth < FAULT_DOMAIN_MAX_LEVELS && has_few_domains(rows, depth + 1))
		depth++;
	vec_foreach (&rows->list, row) {
		size_t k = 0;

		while (k < n && !is_similar(&rows->list.v[k], row, depth))
			k++;
		if (k == n) {
			rows->list.v[n++] = *row;
			continue;
		}
		r = r ?: join_group(&rows->list.v[k], row);
		row_fini(row);
	}
	rows->list.n = n;
	return r;
}

static int
make_rows(const Admin__HostView *view, struct rows *rows)
{
	int r = vec_reserve(&rows->list, view->n_hosts);

	for (size_t i = 0; r == 0 && i < view->n_hosts; i++) {
		struct row *row = &rows->list.v[rows->list.n++];

		*row = (struct row){0};
		find_words(view->hosts[i], row->words);
		r = vec_push(&row->hosts, view->hosts[i]);
	}
	return r;
}

/* ---- cells ---- */

char *
dmg_brief_hosts(Admin__HostSummary *const *hosts, size_t n)
{
	_cleanup_(freep) char *addresses = NULL, *names = NULL, *first = NULL;
	struct hostset        *set = NULL;
	int                    r   = n > 1 ? hostset_new(&set) : -EINVAL;

	for (size_t i = 0; r == 0 && i < n; i++)
		r = hostset_insert(set, hosts[i]->address, NULL);
	addresses = r == 0 ? hostset_text(set) : NULL;
	names     = addresses != NULL ? host_names_text(addresses) : NULL;
	hostset_free(set);
	if (names != NULL && strlen(names) <= HOSTS_WIDTH)
		return TAKE_PTR(names);
	first = host_names_text(hosts[0]->address);
	if (first == NULL || n == 1)
		return TAKE_PTR(first);
	return str_format("%s and %zu more", first, n - 1);
}

static char *
ranks_text(const struct row *row)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	_cleanup_(freep) char                   *text  = NULL;

	vec_foreach (&row->hosts, host)
		for (size_t i = 0; i < (*host)->n_ranks; i++)
			if (rank_set_add(&ranks, (*host)->ranks[i]->rank) < 0)
				return NULL;
	text = rank_set_empty(&ranks) ? strdup("-") : rank_set_text(&ranks);
	if (text == NULL || row->hosts.n == 1 || strlen(text) <= RANKS_WIDTH)
		return TAKE_PTR(text);
	return str_format("%zu ranks", rank_set_count(&ranks));
}

static void
set_free_space(struct cli_table *t, size_t column, const struct row *row, bool of_nvme)
{
	uint64_t    least = UINT64_MAX, most = 0;
	const char *from, *to;

	vec_foreach (&row->hosts, host) {
		const Admin__HostSpace *space = of_nvme ? (*host)->nvme : (*host)->scm;

		if (space == NULL) {
			cli_table_cell(t, column, "-");
			return;
		}
		least = MIN(least, space->free_bytes);
		most  = MAX(most, space->free_bytes);
	}
	from = dmg_size(least);
	to   = dmg_size(most);
	if (str_eq(from, to))
		cli_table_cell(t, column, "%s", from);
	else
		cli_table_cell(t, column, "%s-%s", from, to);
}

static void
set_pools(struct cli_table *t, size_t column, const struct row *row)
{
	uint32_t least = UINT32_MAX, most = 0;

	vec_foreach (&row->hosts, host) {
		least = MIN(least, (*host)->pool_count);
		most  = MAX(most, (*host)->pool_count + (*host)->unchecked_pool_count);
	}
	if (least == most)
		cli_table_cell(t, column, "%u", least);
	else
		cli_table_cell(t, column, "%u to %u", least, most);
}

enum column { HOST, RANKS, STATE, DOMAIN, MAINTENANCE, RELEASE, SCM, NVME, POOLS, N_COLUMNS };

struct layout {
	enum column columns[N_COLUMNS];
	size_t      n;
};

static void
set_word(struct cli_table *t, size_t at, const struct strbuf *word)
{
	cli_table_cell(t, at, "%s", word->len > 0 ? word->s : "-");
}

static int
add_row(struct cli_table *t, const struct layout *l, const struct row *row)
{
	_cleanup_(freep) char *hosts = dmg_brief_hosts(row->hosts.v, row->hosts.n);
	_cleanup_(freep) char *ranks = ranks_text(row);

	if (hosts == NULL || ranks == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < WORD_MAX; i++)
		if (strbuf_error(&row->words[i]) != 0)
			return -ENOMEM;
	cli_table_row(t);
	for (size_t at = 0; at < l->n; at++) {
		enum column c = l->columns[at];

		if (c == HOST || c == RANKS)
			cli_table_cell(t, at, "%s", c == HOST ? hosts : ranks);
		else if (c == SCM || c == NVME)
			set_free_space(t, at, row, c == NVME);
		else if (c == POOLS)
			set_pools(t, at, row);
		else
			set_word(t, at, &row->words[WORD_STATE + c - STATE]);
	}
	return 0;
}

static int
print_rows(const struct rows *rows, const struct layout *l, unsigned width, struct strbuf *out)
{
	static const char *const names[N_COLUMNS]      = {"Host",         "Ranks",       "State",
							  "Fault Domain", "Maintenance", "Release",
							  "SCM Free",     "NVMe Free",   "Pools"};
	_cleanup_(cli_table_freep) struct cli_table *t = NULL;
	const char                                  *titles[N_COLUMNS];
	int                                          r = 0;

	for (size_t at = 0; at < l->n; at++)
		titles[at] = names[l->columns[at]];
	t = cli_table_new(titles, l->n);
	if (t == NULL)
		return -ENOMEM;
	vec_foreach (&rows->list, row)
		r = r ?: add_row(t, l, row);
	return r ?: cli_table_print_within(t, 0, width, out);
}

/* The release of all hosts that report one; NULL if they differ, or none does. */
static const char *
common_release(const struct rows *rows)
{
	const char *release = NULL;

	vec_foreach (&rows->list, row) {
		const struct strbuf *word = &row->words[WORD_RELEASE];

		if (word->len > 0 && release != NULL && !str_eq(release, word->s))
			return NULL;
		release = word->len > 0 ? word->s : release;
	}
	return release;
}

/*
 * A narrow terminal moves the last columns below their rows, except for empty cells. So a release
 * that the hosts share is named once, and the maintenance, which few hosts have, comes last.
 */
static int
print_table(const struct rows *rows, struct strbuf *out)
{
	static const struct layout full = {
	    {HOST, RANKS, STATE, DOMAIN, MAINTENANCE, RELEASE, SCM, NVME, POOLS}, N_COLUMNS};
	static const struct layout narrow = {
	    {HOST, RANKS, STATE, DOMAIN, SCM, NVME, POOLS, MAINTENANCE}, N_COLUMNS - 1};
	_cleanup_(strbuf_fini) struct strbuf whole   = STRBUF_INIT;
	unsigned                             width   = cli_output_width(STDOUT_FILENO);
	const char                          *release = common_release(rows);
	int                                  r = width > 0 ? print_rows(rows, &full, 0, &whole) : 0;

	if (r != 0 || release == NULL || strcspn(strbuf_str(&whole), "\n") <= width)
		return r ?: print_rows(rows, &full, width, out);
	r = print_rows(rows, &narrow, width, out);
	escape_addf(out, "Release: %s\n", release);
	return r;
}

void
dmg_add_host_table(struct strbuf *out, const Admin__HostView *view, bool may_fold)
{
	_cleanup_(rows_fini) struct rows rows = {0};
	int                              r    = make_rows(view, &rows);

	if (r == 0 && may_fold && view->n_hosts > DMG_HOST_ROWS_MAX)
		r = fold_rows(&rows);
	out->error = out->error ?: r ?: print_table(&rows, out);
	if (rows.list.n < view->n_hosts)
		strbuf_addf(
		    out,
		    "%zu hosts. Similar ones share a row, with the least and the most of one "
		    "host.\nFor a row each, run: " CMD("dmg system hosts --verbose") "\n",
		    view->n_hosts);
}
