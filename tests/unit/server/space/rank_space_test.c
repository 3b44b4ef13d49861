/*
 * The choice of ranks by their free space, and the advice if none fits. The engines are a model that
 * allocates target by target, and that shares no code with the leader's estimate.
 */
#include "server/space/rank_space.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "server/space/space_advice.h"

#define HOSTS_MAX     12
#define RANKS_MAX     (2 * HOSTS_MAX)
#define POOLS_MAX     40
#define DRIVES        2
#define REPLICAS      5
#define SYSTEMS       1000
#define CLUSTER_BYTES (128 * MIB)
#define SERVICE_BYTES GIB

enum layout { HOSTS, RACKS, HOSTS_IN_RACKS };

struct engine {
	int64_t scm, drives[DRIVES]; /* free bytes */
};

struct pool {
	struct sys_pool record;
	struct rank_set ranks;
	uint32_t        replicas[REPLICAS];
};

/* The ranks are 0 to n_ranks - 1. */
struct system {
	struct sys_member        members[RANKS_MAX];
	const struct sys_member *table[RANKS_MAX];
	char                     domains[RANKS_MAX][32];
	struct engine            engines[RANKS_MAX];
	struct srv_rank_space    measured[RANKS_MAX]; /* without targets: never */
	struct rank_set          all;
	uint32_t                 n_ranks, n_targets;
	bool                     md_on_ssd;
	struct pool              pools[POOLS_MAX];
	size_t                   n_pools;
};

static uint64_t seed;

static uint32_t
draw(size_t n)
{
	seed = (seed * 6364136223846793005ULL) + 1442695040888963407ULL;
	return (uint32_t)((seed >> 33) % n);
}

/* ---- the engines ---- */

static int64_t
whole(uint64_t bytes, uint64_t unit)
{
	return (int64_t)((bytes + unit - 1) / unit * unit);
}

/* Returns what is left. A sign of -1 frees the shard. */
static struct engine
allocate(const struct system *s, struct engine e, const uint64_t *bytes, bool has_replica, int sign)
{
	for (uint32_t target = 0; target < s->n_targets; target++) {
		int64_t file  = whole(bytes[0] / s->n_targets, s->md_on_ssd ? 16 * MIB : 4 * KIB);
		int64_t blobs = whole(bytes[1] / s->n_targets, CLUSTER_BYTES);

		if (s->md_on_ssd)
			blobs += whole((uint64_t)file, CLUSTER_BYTES) +
				 whole(MIN(2 * (uint64_t)file, 6 * GIB), CLUSTER_BYTES);
		e.scm -= sign * file;
		e.drives[target % DRIVES] -= sign * blobs;
	}
	if (has_replica) {
		e.scm -= sign * (int64_t)SERVICE_BYTES;
		e.drives[0] -= s->md_on_ssd ? sign * (int64_t)(3 * SERVICE_BYTES) : 0;
	}
	return e;
}

static bool
has_room(const struct system *s, uint32_t rank, const uint64_t *bytes, bool has_replica,
	 int64_t overhead)
{
	struct engine e = allocate(s, s->engines[rank], bytes, has_replica, 1);

	return e.scm >= overhead && e.drives[0] >= 0 && e.drives[1] >= 0;
}

static bool
has_replica_on(const struct pool *p, uint32_t rank)
{
	for (size_t i = 0; i < p->record.n_replicas; i++)
		if (p->replicas[i] == rank)
			return true;
	return false;
}

static void
apply(struct system *s, const struct pool *p, int sign)
{
	for (uint32_t rank = 0; rank < s->n_ranks; rank++)
		if (rank_set_has(&p->ranks, rank))
			s->engines[rank] = allocate(s, s->engines[rank], p->record.tier_bytes,
						    has_replica_on(p, rank), sign);
}

/* The service gets the last ranks, which the leader likes least. */
static bool
create(struct system *s, const struct srv_space_request *req, const uint32_t *ranks)
{
	struct pool p = {
	    .record = {.state      = SYS_POOL_READY,
		       .tier_bytes = {(uint64_t)req->shard.bytes[0], (uint64_t)req->shard.bytes[1]},
		       .n_tiers    = SYS_POOL_TIERS,
		       .n_replicas = MIN(req->n_ranks, (size_t)REPLICAS)}};

	memcpy(p.replicas, ranks + req->n_ranks - p.record.n_replicas,
	       p.record.n_replicas * sizeof(*ranks));
	for (size_t i = 0; i < req->n_ranks; i++)
		if (!has_room(s, ranks[i], p.record.tier_bytes, has_replica_on(&p, ranks[i]), 0))
			return false;
	assert_int_equal(rank_set_add_array(&p.ranks, ranks, req->n_ranks), 0);
	assert_int_equal(rank_set_count(&p.ranks), req->n_ranks);
	apply(s, &p, 1);
	s->pools[s->n_pools++] = p;
	return true;
}

static void
destroy(struct system *s, size_t index)
{
	apply(s, &s->pools[index], -1);
	rank_set_fini(&s->pools[index].ranks);
	s->pools[index] = s->pools[--s->n_pools];
}

/* ---- systems ---- */

static void
add_rank(struct system *s, const char *domain, uint64_t scm_bytes, uint64_t drive_bytes)
{
	uint32_t rank = s->n_ranks++;

	(void)snprintf(s->domains[rank], sizeof(s->domains[0]), "%s", domain);
	s->members[rank] = (struct sys_member){.rank = rank, .fault_domain = s->domains[rank]};
	s->table[rank]   = &s->members[rank];
	s->engines[rank] =
	    (struct engine){(int64_t)scm_bytes, {(int64_t)drive_bytes, (int64_t)drive_bytes}};
	assert_int_equal(rank_set_add(&s->all, rank), 0);
}

static void
system_fini(struct system *s)
{
	while (s->n_pools > 0)
		destroy(s, 0);
	for (uint32_t rank = 0; rank < s->n_ranks; rank++)
		vec_fini(&s->measured[rank].drives);
	rank_set_fini(&s->all);
}

/* Old hosts and new ones, which are up to four times as large. */
static void
make_seeded_system(struct system *s, enum layout layout)
{
	uint32_t n_hosts = 3 + draw(HOSTS_MAX - 2), n_racks = 2 + draw(4), engines = 1 + draw(2);
	uint64_t scm = (16 + draw(48)) * GIB, drive = (100 + draw(400)) * GIB, factor = 2 + draw(3);

	*s = (struct system){.n_targets = 2 + draw(7), .md_on_ssd = draw(2) == 0};
	for (uint32_t host = 0; host < n_hosts; host++) {
		uint64_t size = draw(2) == 0 ? 1 : factor;
		uint32_t rack = draw(n_racks);
		char     domain[32];

		if (layout == HOSTS_IN_RACKS)
			(void)snprintf(domain, sizeof(domain), "/rack%u/host%u", rack, host);
		else
			(void)snprintf(domain, sizeof(domain),
				       layout == RACKS ? "/rack%u" : "/host%u",
				       layout == RACKS ? rack : host);
		for (uint32_t i = 0; i < engines; i++)
			add_rank(s, domain, size * scm, size * drive);
	}
}

/* ---- the leader ---- */

static void
get_view(struct system *s, struct srv_space_view *view)
{
	assert_int_equal(
	    srv_space_view_init(view, &(struct sys_members){s->table, s->n_ranks}, &s->all), 0);
	vec_foreach (&view->rows, row)
		row->space = s->measured[row->rank].n_targets > 0 ? &s->measured[row->rank] : NULL;
	for (size_t i = 0; i < s->n_pools; i++) {
		s->pools[i].record.replicas = s->pools[i].replicas;
		srv_space_view_add_pool(view, &s->pools[i].record, &s->pools[i].ranks);
	}
}

static void
measure(struct system *s)
{
	_cleanup_(srv_space_view_fini) struct srv_space_view view = {0};

	for (uint32_t rank = 0; rank < s->n_ranks; rank++) {
		struct srv_rank_space *space = &s->measured[rank];

		vec_fini(&space->drives);
		*space =
		    (struct srv_rank_space){.n_targets      = s->n_targets,
					    .scm_free_bytes = (uint64_t)s->engines[rank].scm,
					    .scm_unit_bytes = s->md_on_ssd ? 16 * MIB : 4 * KIB,
					    .cluster_bytes  = CLUSTER_BYTES,
					    .service_bytes  = SERVICE_BYTES};
		for (uint32_t d = 0; d < DRIVES; d++) {
			struct srv_drive_space drive = {
			    .has_data     = true,
			    .has_meta     = s->md_on_ssd,
			    .has_wal      = s->md_on_ssd,
			    .has_services = d == 0,
			    .n_targets    = (s->n_targets + DRIVES - 1 - d) / DRIVES,
			    .free_bytes   = (uint64_t)s->engines[rank].drives[d]};

			assert_int_equal(vec_push(&space->drives, drive), 0);
		}
	}
	get_view(s, &view);
	vec_foreach (&view.rows, row)
		s->measured[row->rank].usage = row->usage;
}

static struct srv_choice_merit
choose(struct system *s, const struct srv_space_request *req, uint32_t *ret)
{
	_cleanup_(srv_space_view_fini) struct srv_space_view   view   = {0};
	_cleanup_(srv_rank_choice_fini) struct srv_rank_choice choice = {0};

	get_view(s, &view);
	assert_int_equal(
	    srv_rank_choice_init(&choice, &(struct sys_members){s->table, s->n_ranks}, &s->all), 0);
	for (size_t i = 0; i < s->n_pools; i++)
		srv_rank_choice_add_pool(&choice, &s->pools[i].record, &s->pools[i].ranks);
	return srv_space_choose(&view, req, &choice, &(struct srv_refusals){0}, ret);
}

static struct srv_space_request
request(uint64_t total_bytes, size_t n_ranks, size_t n_domains)
{
	uint64_t scm = total_bytes * 6 / 100 / n_ranks, data = total_bytes * 94 / 100 / n_ranks;

	return (struct srv_space_request){
	    .shard       = {{(double)scm, (double)data}, .has_replica = n_ranks <= REPLICAS},
	    .n_ranks     = n_ranks,
	    .n_domains   = n_domains,
	    .total_bytes = total_bytes};
}

/* ---- examples ---- */

/* Two digits for each rank: its domain, and its size in units of 100 GiB, with ample SCM. */
static void
make_system(struct system *s, const char *ranks)
{
	*s = (struct system){.n_targets = 2};
	for (const char *at = ranks;; at += 3) {
		add_rank(s, (char[]){'/', at[0], '\0'}, 1000 * GIB,
			 (uint64_t)(at[1] - '0') * 50 * GIB);
		if (at[2] == '\0')
			break;
	}
	measure(s);
}

static void
assert_choice(struct system *s, struct srv_space_request req, const char *expected,
	      enum srv_fit fit)
{
	_cleanup_(rank_set_fini) struct rank_set chosen = RANK_SET_INIT;
	_cleanup_(freep) char                   *text   = NULL;
	uint32_t                                 ranks[RANKS_MAX];

	assert_int_equal(choose(s, &req, ranks).fit, fit);
	assert_int_equal(rank_set_add_array(&chosen, ranks, req.n_ranks), 0);
	text = rank_set_text(&chosen);
	assert_string_equal(text, expected);
}

static void
test_a_domain_is_left_out_only_if_rd_fac_allows_it(void **state)
{
	_cleanup_(system_fini) struct system s = {0};

	make_system(&s, "a1 a1 b5 b9 c5 c8");
	assert_choice(&s, request(150 * GIB, 3, 1), "0,3,5", SRV_FIT_YES);
	assert_choice(&s, request(900 * GIB, 3, 2), "2-3,5", SRV_FIT_YES);
	assert_choice(&s, request(900 * GIB, 3, 3), "0,3,5", SRV_FIT_NO);
}

static void
test_a_rank_with_unknown_space_is_never_ruled_out(void **state)
{
	_cleanup_(system_fini) struct system s = {0};

	make_system(&s, "a9 b1 c5");
	s.measured[0].n_targets = 0;
	assert_choice(&s, request(300 * GIB, 1, 1), "2", SRV_FIT_YES);
	assert_choice(&s, request(600 * GIB, 2, 1), "0,2", SRV_FIT_YES);
	assert_choice(&s, request(9000 * GIB, 1, 1), "0", SRV_FIT_YES);
}

static void
test_a_doubtful_rank_comes_last_but_refuses_nothing(void **state)
{
	_cleanup_(system_fini) struct system s   = {0};
	struct srv_space_request             req = request(200 * GIB, 2, 1);

	make_system(&s, "a9 b9 c2 c2");
	s.measured[0].has_faulty_drive = true;
	s.measured[1].scm_free_bytes   = (6 * GIB) + (SERVICE_BYTES / 2);
	assert_choice(&s, req, "2-3", SRV_FIT_YES);
	req.n_domains = 2;
	assert_choice(&s, req, "0,2", SRV_FIT_DOUBTFUL);
	req = request(400 * GIB, 4, 1);
	assert_choice(&s, req, "0-3", SRV_FIT_NO);
	req.shard.has_replica = false;
	assert_choice(&s, req, "0-3", SRV_FIT_DOUBTFUL);
}

static void
test_a_pool_that_is_being_destroyed_refuses_nothing(void **state)
{
	_cleanup_(system_fini) struct system s   = {0};
	struct srv_space_request             req = request(80 * GIB, 1, 1);

	make_system(&s, "a1");
	assert_true(create(&s, &req, (uint32_t[]){0}));
	assert_choice(&s, req, "0", SRV_FIT_NO);
	s.pools[0].record.state = SYS_POOL_DESTROYING;
	assert_choice(&s, req, "0", SRV_FIT_DOUBTFUL);
}

static void
assert_explanation(struct system *s, struct srv_space_request req, const char *expected)
{
	_cleanup_(srv_space_view_fini) struct srv_space_view view   = {0};
	_cleanup_(rank_set_fini) struct rank_set             chosen = RANK_SET_INIT;
	_cleanup_(strbuf_fini) struct strbuf                 text   = STRBUF_INIT;
	uint32_t                                             ranks[RANKS_MAX];

	(void)choose(s, &req, ranks);
	get_view(s, &view);
	assert_int_equal(rank_set_add_array(&chosen, ranks, req.n_ranks), 0);
	assert_int_equal(srv_space_explain(&view, &req, &chosen, &text), 0);
	assert_string_equal(strbuf_str(&text), expected);
}

static void
test_a_refusal_says_what_would_fit(void **state)
{
	_cleanup_(system_fini) struct system s = {0};

	make_system(&s, "a2 b5 b5 b5 b5");
	assert_explanation(&s, request(100 * GIB, 2, 2), "");
	assert_explanation(
	    &s, request(600 * GIB, 2, 2),
	    "even in the best choice of ranks, the pool does not fit rank 0; on rank 0 "
	    "it needs 151 GB of a drive, which has 107 GB free; the pool fits with "
	    "--size 425GiB, or with --nranks 3, or with less redundancy: --properties "
	    "rd_fac:0");
	s.measured[0].scm_free_bytes = 0;
	assert_explanation(
	    &s, request(500 * GIB, 5, 2),
	    "the pool does not fit rank 0; on rank 0 it needs 7.5 GB of SCM, which has "
	    "0 B free; choose other sizes or ranks by their free space: dmg storage "
	    "query usage");
}

static void
test_the_largest_size_does_not_overflow(void **state)
{
	_cleanup_(system_fini) struct system                 s    = {0};
	_cleanup_(srv_space_view_fini) struct srv_space_view view = {0};
	struct srv_space_advice                              advice;
	struct srv_space_request req = {{{0x1p64 * .06, 0x1p64 * .94}}, 1, 1, UINT64_MAX};

	make_system(&s, "a1 b2");
	assert_choice(&s, req, "1", SRV_FIT_NO);
	get_view(&s, &view);
	assert_int_equal(srv_space_advise(&view, &req, &advice), 0);
	assert_int_equal(advice.total_bytes, 212 * GIB);
}

static void
test_the_advised_size_fits_one_shared_file_system(void **state)
{
	_cleanup_(system_fini) struct system                 s    = {0};
	_cleanup_(srv_space_view_fini) struct srv_space_view view = {0};
	struct srv_space_request req = {{{1000. * GIB, 0}}, 2, 1, 2000 * GIB};
	struct srv_space_advice  advice;
	struct srv_rank_space    shared;

	make_system(&s, "a1 b1");
	get_view(&s, &view);
	shared               = *view.rows.v[0].space;
	shared.scm_is_shared = true;
	vec_foreach (&view.rows, row)
		row->space = &shared;
	assert_int_equal(srv_space_advise(&view, &req, &advice), 0);
	assert_in_range(advice.total_bytes, 1, shared.scm_free_bytes);
}

/* ---- seeded systems ---- */

static size_t
count_domains(const struct system *s, const bool *is_in)
{
	size_t n = 0;

	for (uint32_t rank = 0; rank < s->n_ranks; rank++) {
		bool is_new = is_in == NULL || is_in[rank];

		for (uint32_t other = 0; is_new && other < rank; other++)
			is_new = (is_in != NULL && !is_in[other]) ||
				 strcmp(s->domains[other], s->domains[rank]) != 0;
		n += is_new;
	}
	return n;
}

static size_t
needed_domains(const struct system *s, const struct srv_space_request *req)
{
	return MIN(MIN(req->n_domains, req->n_ranks), count_domains(s, NULL));
}

/* `is_certain`: wherever the engines put the service, and with some bytes for the file system. */
static bool
has_fitting_choice(const struct system *s, const struct srv_space_request *req, bool is_certain)
{
	uint64_t bytes[] = {(uint64_t)req->shard.bytes[0], (uint64_t)req->shard.bytes[1]};
	bool     fits[RANKS_MAX];
	size_t   n = 0;

	for (uint32_t rank = 0; rank < s->n_ranks; rank++) {
		fits[rank] = has_room(s, rank, bytes, is_certain || req->n_ranks <= REPLICAS,
				      is_certain ? (int64_t)MIB : 0);
		n += fits[rank];
	}
	return n >= req->n_ranks && count_domains(s, fits) >= needed_domains(s, req);
}

struct tally {
	size_t possible, refused; /* creations with a fitting choice, and the refusals among them */
	size_t impossible, advised;
};

static void
check_advice(struct system *s, const struct srv_space_request *req, struct tally *tally)
{
	_cleanup_(srv_space_view_fini) struct srv_space_view view = {0};
	struct srv_space_advice                              advice;
	struct srv_space_request                             other;

	get_view(s, &view);
	assert_int_equal(srv_space_advise(&view, req, &advice), 0);
	if (advice.total_bytes > 0) {
		other = request(advice.total_bytes, req->n_ranks, req->n_domains);
		assert_true(has_fitting_choice(s, &other, true));
		other = request(advice.total_bytes / 50 * 51, req->n_ranks, req->n_domains);
		assert_false(has_fitting_choice(s, &other, true));
	}
	if (advice.n_ranks > 0) {
		other = request(req->total_bytes, advice.n_ranks, req->n_domains);
		assert_true(has_fitting_choice(s, &other, true));
	}
	if (advice.n_domains > 0) {
		other = request(req->total_bytes, req->n_ranks, advice.n_domains);
		assert_true(has_fitting_choice(s, &other, true));
	}
	tally->impossible++;
	tally->advised += advice.total_bytes > 0 || advice.n_ranks > 0 || advice.n_domains > 0;
}

static void
try_creation(struct system *s, struct tally *tally)
{
	size_t                   n           = 1 + draw(MIN(s->n_ranks, 8U));
	struct srv_space_request req         = request((20 + draw(300)) * GIB * n, n, 1 + draw(4));
	bool                     is_possible = has_fitting_choice(s, &req, true);
	bool                     is_in[RANKS_MAX] = {0};
	uint32_t                 ranks[RANKS_MAX];
	struct srv_choice_merit  merit = choose(s, &req, ranks);

	for (size_t i = 0; i < n; i++)
		is_in[ranks[i]] = true;
	assert_true(count_domains(s, is_in) >= needed_domains(s, &req));
	if (s->measured[0].n_targets > 0) { /* what a dry run says */
		assert_int_equal(merit.fit == SRV_FIT_YES, is_possible);
		assert_int_equal(merit.fit == SRV_FIT_NO, !has_fitting_choice(s, &req, false));
	}
	if (merit.fit == SRV_FIT_NO)
		check_advice(s, &req, tally);
	tally->possible += is_possible;
	tally->refused += !create(s, &req, ranks) && is_possible;
}

/* Pools come and go. The leader measures once, when some pools exist already. */
static struct tally
run_systems(enum layout layout, bool knows_space)
{
	struct tally tally = {0};

	for (uint64_t number = 0; number < SYSTEMS; number++) {
		_cleanup_(system_fini) struct system s = {0};

		seed = ((uint64_t)layout * SYSTEMS) + number;
		make_seeded_system(&s, layout);
		for (uint32_t i = draw(6); i > 0; i--)
			try_creation(&s, &(struct tally){0});
		if (knows_space)
			measure(&s);
		for (size_t i = 0; i < 20; i++) {
			if (s.n_pools > 0 && draw(3) == 0)
				destroy(&s, draw(s.n_pools));
			try_creation(&s, &tally);
		}
	}
	return tally;
}

static void
test_no_creation_is_refused_if_a_choice_fits(void **state)
{
	static const char *const names[] = {"/host", "/rack", "/rack/host"};

	for (enum layout layout = HOSTS; layout <= HOSTS_IN_RACKS; layout++) {
		struct tally known = run_systems(layout, true), blind = run_systems(layout, false);

		print_message("%s: %zu of %zu possible creations refused (%zu of %zu with unknown "
			      "space); advice for %zu of %zu impossible ones\n",
			      names[layout], known.refused, known.possible, blind.refused,
			      blind.possible, known.advised, known.impossible);
		assert_int_equal(known.refused, 0);
		assert_true(blind.refused > 0 && known.advised > 0);
	}
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_a_domain_is_left_out_only_if_rd_fac_allows_it),
	    cmocka_unit_test(test_a_rank_with_unknown_space_is_never_ruled_out),
	    cmocka_unit_test(test_a_doubtful_rank_comes_last_but_refuses_nothing),
	    cmocka_unit_test(test_a_pool_that_is_being_destroyed_refuses_nothing),
	    cmocka_unit_test(test_a_refusal_says_what_would_fit),
	    cmocka_unit_test(test_the_largest_size_does_not_overflow),
	    cmocka_unit_test(test_the_advised_size_fits_one_shared_file_system),
	    cmocka_unit_test(test_no_creation_is_refused_if_a_choice_fits),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
