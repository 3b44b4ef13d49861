/* Finds the largest part of the shard that each rank can take. All advice follows from their order. */
#include "server/space/space_advice.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "common/marks.h"
#include "common/size.h"

#define HALVINGS       12      /* after the first part that fits, for three digits */
#define PART_MIN       0x1p-64 /* of the largest request, this is less than a byte */
#define WHOLE_GIB_FROM (100 * GIB)
#define RANKS_TEXT_MAX 200 /* a longer list would leave no room for the advice */

struct offer {
	const struct srv_space_row *row;
	double                      part;           /* of the shard: 0 to 1 */
	bool                        leads_a_domain; /* no rank of its domain takes more */
};

struct offers {
	VEC(struct offer) list; /* the largest first */
	VEC(double) domains;    /* the largest part in each, in the same order */
};

static void
offers_fini(struct offers *offers)
{
	vec_fini(&offers->list);
	vec_fini(&offers->domains);
}

static bool
takes(const struct srv_space_row *row, const struct srv_shard *shard, size_t n_shared, double part)
{
	struct srv_shard scaled = srv_shard_scaled(shard, part);

	return srv_space_row_is_safe(row, &scaled, n_shared);
}

static double
largest_part(const struct srv_space_row *row, const struct srv_shard *shard, size_t n_shared)
{
	double part = 1, step;

	if (row->space == NULL || !takes(row, shard, n_shared, PART_MIN))
		return 0;
	while (!takes(row, shard, n_shared, part))
		part /= 2;
	step = part;
	for (int i = 0; part < 1 && i < HALVINGS; i++) {
		step /= 2;
		part += takes(row, shard, n_shared, part + step) ? step : 0;
	}
	return part;
}

static int
compare_parts(const void *a, const void *b)
{
	const struct offer *x = a, *y = b;

	return (x->part < y->part) - (x->part > y->part);
}

static int
compare_domains(const void *a, const void *b)
{
	const struct offer *x = a, *y = b;

	return strcmp(x->row->domain, y->row->domain) ?: compare_parts(a, b);
}

static int
collect(const struct srv_space_view *view, const struct srv_shard *shard, struct offers *offers)
{
	struct offer *v;
	size_t        n_shared = 0; /* the advice must hold even if they all have one file system */

	vec_foreach (&view->rows, row)
		n_shared += row->space != NULL && row->space->scm_is_shared;
	vec_foreach (&view->rows, row)
		if (vec_push(&offers->list,
			     (struct offer){row, largest_part(row, shard, n_shared)}) < 0)
			return -ENOMEM;
	v = offers->list.v;
	if (v == NULL)
		return 0;
	qsort(v, offers->list.n, sizeof(*v), compare_domains);
	for (size_t i = 0; i < offers->list.n; i++)
		v[i].leads_a_domain = i == 0 || !str_eq(v[i].row->domain, v[i - 1].row->domain);
	qsort(v, offers->list.n, sizeof(*v), compare_parts);
	vec_foreach (&offers->list, offer)
		if (offer->leads_a_domain && vec_push(&offers->domains, offer->part) < 0)
			return -ENOMEM;
	return 0;
}

/* The largest part that fits so many ranks, in so many domains as far as there are any. */
static double
common_part(const struct offers *offers, size_t n_ranks, size_t n_domains)
{
	size_t n = MIN(MIN(MAX(n_domains, 1), n_ranks), offers->domains.n);

	return MIN(offers->list.v[n_ranks - 1].part, offers->domains.v[n - 1]);
}

static bool
is_allowed(const struct offers *offers, const struct srv_shard *shard, double part)
{
	const struct srv_space_row *row    = offers->list.v[0].row;
	struct srv_shard            scaled = srv_shard_scaled(shard, part);

	return part > 0 && row->space != NULL && !srv_space_row_needs_more(row, &scaled);
}

static uint64_t
unit_of(uint64_t bytes)
{
	return bytes >= WHOLE_GIB_FROM ? GIB : MIB;
}

static uint64_t
advise_size(const struct offers *offers, const struct srv_space_request *req)
{
	double   part  = common_part(offers, req->n_ranks, req->n_domains);
	uint64_t bytes = part < 1 ? (uint64_t)((double)req->total_bytes * part) : 0;

	bytes -= bytes % unit_of(bytes);
	return bytes > 0 &&
		       is_allowed(offers, &req->shard, (double)bytes / (double)req->total_bytes)
		   ? bytes
		   : 0;
}

static size_t
advise_ranks(const struct offers *offers, const struct srv_space_request *req)
{
	for (size_t n = req->n_ranks + 1; req->total_bytes > 0 && n <= offers->list.n; n++) {
		double part = (double)req->n_ranks / (double)n;

		if (part <= common_part(offers, n, req->n_domains))
			return is_allowed(offers, &req->shard, part) ? n : 0;
	}
	return 0;
}

static size_t
advise_domains(const struct offers *offers, const struct srv_space_request *req)
{
	size_t n = 0;

	if (common_part(offers, req->n_ranks, 1) < 1)
		return 0;
	vec_foreach (&offers->domains, part)
		n += *part >= 1;
	return n < req->n_domains ? n : 0;
}

int
srv_space_advise(const struct srv_space_view *view, const struct srv_space_request *req,
		 struct srv_space_advice *ret)
{
	_cleanup_(offers_fini) struct offers offers = {0};
	int                                  r      = collect(view, &req->shard, &offers);

	if (r < 0)
		return r;
	if (req->n_ranks == 0 || req->n_ranks > offers.list.n || offers.domains.n == 0)
		return -EINVAL;
	*ret = (struct srv_space_advice){advise_size(&offers, req), advise_ranks(&offers, req),
					 advise_domains(&offers, req)};
	return 0;
}

/* ---- the text ---- */

static void
add_advice(const struct srv_space_advice *advice, struct strbuf *out)
{
	uint64_t    unit = unit_of(advice->total_bytes);
	const char *lead = "; " MARK_FIX "the pool fits with";

	if (advice->total_bytes > 0) {
		strbuf_addf(out, "%s --size %" PRIu64 "%s", lead, advice->total_bytes / unit,
			    unit == GIB ? "GiB" : "MiB");
		lead = ", or with";
	}
	if (advice->n_ranks > 0) {
		strbuf_addf(out, "%s --nranks %zu", lead, advice->n_ranks);
		lead = ", or with";
	}
	if (advice->n_domains > 0)
		strbuf_addf(out, "%s less redundancy: --properties rd_fac:%zu", lead,
			    advice->n_domains - 1);
	else if (advice->total_bytes == 0 && advice->n_ranks == 0)
		strbuf_add(out,
			   "; " MARK_FIX "choose other sizes or ranks by their free space: " CMD(
			       "dmg storage query usage"));
}

static int
add_ranks(const struct rank_set *ranks, struct strbuf *out)
{
	_cleanup_(freep) char *text = rank_set_text(ranks);
	size_t                 n    = rank_set_count(ranks);

	if (text == NULL)
		return -ENOMEM;
	if (strlen(text) > RANKS_TEXT_MAX)
		strbuf_addf(out, "%zu ranks", n);
	else
		strbuf_addf(out, "%s %s", n == 1 ? "rank" : "ranks", text);
	return 0;
}

static void
add_example(const struct srv_space_row *row, const struct srv_shard *shard, struct strbuf *out)
{
	struct srv_bottleneck tier = srv_space_row_bottleneck(row, shard);
	char                  needed[SIZE_TEXT_MAX], left[SIZE_TEXT_MAX];

	strbuf_addf(out, "; " MARK_REASON "on rank %u it needs %s of %s, which has %s free",
		    row->rank, size_format_si((uint64_t)MIN(tier.needed_bytes, 0x1p63), needed),
		    tier.name, size_format_si((uint64_t)MIN(tier.free_bytes, 0x1p63), left));
}

int
srv_space_explain(const struct srv_space_view *view, const struct srv_space_request *req,
		  const struct rank_set *chosen, struct strbuf *out)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	const struct srv_space_row              *first = NULL;
	enum srv_fit                             worst = SRV_FIT_YES;
	struct srv_space_advice                  advice;
	int                                      r = 0;

	vec_foreach (&view->rows, row) {
		enum srv_fit fit = rank_set_has(chosen, row->rank)
				       ? srv_space_row_fit(row, &req->shard)
				       : SRV_FIT_YES;

		if (fit > worst) {
			rank_set_fini(&ranks);
			worst = fit;
			first = row;
		}
		if (fit == worst && rank_set_add(&ranks, row->rank) < 0)
			return -ENOMEM;
	}
	if (first == NULL)
		return 0;
	if (view->rows.n > req->n_ranks)
		strbuf_add(out, "even in the best choice of ranks, ");
	strbuf_add(out, worst == SRV_FIT_NO
			    ? "the pool does not fit "
			    : "little space or a faulty drive hinders the pool on ");
	r = add_ranks(&ranks, out) ?: srv_space_advise(view, req, &advice);
	if (r < 0)
		return r;
	if (worst == SRV_FIT_NO)
		add_example(first, &req->shard, out);
	add_advice(&advice, out);
	return 0;
}
