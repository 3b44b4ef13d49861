/*
 * Times the leader's choice of 64 among 2,048 ranks, two on each host, beside 500 pools that were
 * chosen in the same way. A new leader's first choice also reads the ranks of the pools' records.
 */
#include <stdio.h>

#include "measure.h"
#include "server/space/rank_space.h"

#define cpu_ms() (clock_s(CLOCK_THREAD_CPUTIME_ID) * 1e3)

#define RANKS  2048
#define POOLS  500
#define CHOSEN 64
#define TURNS  200

static struct sys_member        members[RANKS];
static const struct sys_member *table[RANKS];
static char                     domains[RANKS][24];
static struct sys_pool          pools[POOLS];
static struct rank_set          extents[POOLS], usable;
static struct srv_rank_space    space; /* of every rank */

static void
check(bool ok)
{
	if (!ok) {
		(void)fputs("choice_bench: out of memory\n", stderr);
		exit(1);
	}
}

static void
choose(size_t n_pools, bool is_known, uint32_t *ret)
{
	const struct srv_space_request req = {{{6e11 / CHOSEN, 94e11 / CHOSEN}}, CHOSEN, 4};
	const struct sys_members       all = {table, RANKS};
	struct srv_rank_choice         c;
	struct srv_space_view          view;

	check(srv_rank_choice_init(&c, &all, &usable) == 0);
	check(srv_space_view_init(&view, &all, &usable) == 0);
	vec_foreach (&view.rows, row)
		row->space = &space;
	for (size_t i = 0; i < n_pools; i++) {
		check(is_known || rank_set_parse(&extents[i], pools[i].ranks, NULL) == 0);
		srv_rank_choice_add_pool(&c, &pools[i], &extents[i]);
		srv_space_view_add_pool(&view, &pools[i], &extents[i]);
	}
	srv_space_choose(&view, &req, &c, &(struct srv_refusals){0}, ret);
	srv_space_view_fini(&view);
	srv_rank_choice_fini(&c);
}

static void
make_system(void)
{
	uint32_t ranks[CHOSEN];

	for (uint32_t rank = 0; rank < RANKS; rank++) {
		(void)snprintf(domains[rank], sizeof(domains[0]), "/rack%u/node%04u", rank / 64,
			       rank / 2);
		members[rank] = (struct sys_member){.rank = rank, .fault_domain = domains[rank]};
		table[rank]   = &members[rank];
	}
	check(rank_set_add_range(&usable, 0, RANKS - 1) == 0);
	space = (struct srv_rank_space){
	    .n_targets = 16, .scm_free_bytes = 2048 * GIB, .cluster_bytes = GIB};
	for (int i = 0; i < 8; i++)
		check(vec_push(&space.drives, (struct srv_drive_space){.has_data   = true,
								       .n_targets  = 2,
								       .free_bytes = 4096 * GIB}) ==
		      0);
	for (size_t i = 0; i < POOLS; i++) {
		uint64_t size = (1 + i * 7 % 10) * GIB;

		choose(i, true, ranks);
		check(rank_set_add_array(&extents[i], ranks, CHOSEN) == 0);
		pools[i] = (struct sys_pool){.state      = SYS_POOL_READY,
					     .ranks      = rank_set_wire_text(&extents[i]),
					     .tier_bytes = {6 * size, 94 * size},
					     .n_tiers    = SYS_POOL_TIERS};
		check(pools[i].ranks != NULL);
	}
}

static void
measure(const char *name, bool is_known)
{
	uint32_t ranks[CHOSEN];
	double   begin_ms = cpu_ms();

	for (int i = 0; i < TURNS; i++)
		choose(POOLS, is_known, ranks);
	(void)printf("%s\t%.4f\tms\n", name, (cpu_ms() - begin_ms) / TURNS);
}

int
main(void)
{
	make_system();
	measure("known", true);
	measure("from_records", false);
	return 0;
}
