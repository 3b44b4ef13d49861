/* Which ranks are excluded, for each way in which hosts fail or are cut off. */
#include "system/evidence.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "alloc_fault.h"
#include "common/str.h"

#define HOSTS_MAX   9
#define RANKS_MAX   18
#define INCARNATION 10

struct scene {
	struct sys_member        members[RANKS_MAX];
	const struct sys_member *table[RANKS_MAX];
	struct sys_members       ms;
	struct sys_host_view     hosts[HOSTS_MAX];
	size_t                   n_hosts;
};

static void
add_engine(struct scene *s, struct sys_host_view *w, const char *text)
{
	struct sys_member     *m = &s->members[s->ms.n];
	struct sys_engine_view t = {.rank = (uint32_t)s->ms.n};

	*m = (struct sys_member){
	    .rank = t.rank, .state = SYS_MEMBER_JOINED, .incarnation = INCARNATION};
	memcpy(m->addr, w->addr, sizeof(m->addr));
	s->table[s->ms.n++] = m;
	if (*text == 'X' || *text == 'E')
		m->state = *text++ == 'X' ? SYS_MEMBER_EXCLUDED : SYS_MEMBER_ERRORED;
	if (str_eq(text, "pending")) {
		w->state = SYS_REPLY_PENDING;
	} else if (str_eq(text, "silent")) {
		w->state = SYS_REPLY_SILENT;
	} else if (str_eq(text, "refused")) {
		w->state = SYS_REPLY_NO_SERVER;
	} else if (str_eq(text, "legacy")) {
		w->state = SYS_REPLY_LEGACY;
	} else if (!str_eq(text, "stopped")) {
		t.answered = !str_eq(text, "hangs");
		assert_int_equal(rank_set_parse(&t.dead, t.answered ? text : "", NULL), 0);
		assert_int_equal(vec_push(&w->engines, t), 0);
	}
}

/*
 * Hosts are separated by spaces, their engines by `/`; ranks count from 0. An engine is the ranks that
 * it holds dead, or a word. X or E in front: its member is excluded or errored.
 */
static void
scene_init(struct scene *s, const char *text)
{
	_cleanup_(freep) char *copy = strdup(text);

	*s = (struct scene){.ms = {.v = s->table}};
	for (char *rest = copy, *host; (host = strsep(&rest, " ")) != NULL;) {
		struct sys_host_view *w = &s->hosts[s->n_hosts++];

		(void)snprintf(w->addr, sizeof(w->addr), "10.0.0.%zu:10001", s->n_hosts);
		w->state = SYS_REPLY_ANSWERED;
		for (const char *engine; (engine = strsep(&host, "/")) != NULL;)
			add_engine(s, w, engine);
	}
}

static void
scene_fini(struct scene *s)
{
	for (size_t i = 0; i < s->n_hosts; i++)
		sys_host_view_fini(&s->hosts[i]);
}

/* Accuses every rank. One letter a rank: Dead, unconfirmed (?), withdrawn (.) or obsolete (x). */
static void
expect(const char *hosts, struct sys_death_report a, const char *expected)
{
	struct scene         s;
	struct sys_evidence *e;
	char                 found[RANKS_MAX + 1] = "";

	scene_init(&s, hosts);
	assert_int_equal(sys_evidence_new(&s.ms, s.hosts, s.n_hosts, &e), 0);
	for (a.rank = 0; a.rank < s.ms.n; a.rank++)
		found[a.rank] = "D?.x"[sys_evidence_judge(e, &a).finding];
	assert_int_equal(sys_evidence_judge(e, &a).finding, SYS_FINDING_OBSOLETE); /* no member */
	sys_evidence_free(e);
	scene_fini(&s);
	if (!str_eq(found, expected))
		fail_msg("\"%s\": %s, expected %s", hosts, found, expected);
}

#define FRESH     ((struct sys_death_report){.incarnation = INCARNATION})
#define OVERDUE   ((struct sys_death_report){.overdue = true})
#define LEGACY(n) ((struct sys_death_report){.legacy_reports = (n)})

static void
test_one_report_suffices_for_a_stopped_engine(void **state)
{
	expect("[2] [] stopped", FRESH, "..D");
	expect("[2] pending Epending", FRESH, "??D");
	expect("[1]/stopped", FRESH, ".D");
	expect("[] [] stopped", FRESH, "...");
}

static void
test_a_silent_rank_needs_a_second_host(void **state)
{
	expect("[2] [] silent", FRESH, "???");
	expect("[2] [] hangs", FRESH, "???");
	expect("[2] [] refused", FRESH, "..?");
	expect("[2] [2] pending", FRESH, "??D");
	expect("[2] [2] hangs", FRESH, "??D");
	expect("[6] [6] [] [] [] [] silent", FRESH, "??????D");
	expect("[6] [6] [] [] [] [] pending", FRESH, "???????");
	expect("[4]/[4] []/[] silent", FRESH, "?????");
}

static void
test_one_host_suffices_where_no_other_can_confirm(void **state)
{
	expect("[1] pending", FRESH, "??");
	expect("[1] silent", FRESH, "?D");
	expect("[1] hangs", FRESH, "?D");
	expect("[1]/hangs", FRESH, ".D");
	expect("[1-2] refused refused", FRESH, ".DD");
	expect("[2] stopped silent", FRESH, "??D");
	expect("[2] [] silent", OVERDUE, "??D");
}

static void
test_a_host_that_is_cut_from_the_fabric_is_outvoted(void **state)
{
	expect("[] [] [0-1]", OVERDUE, "??.");
	expect("[2] [2] [0-1]", OVERDUE, "??D");
	expect("[2-5] [2-5] [0-1]/[0-1]/[0-1]/[0-1]", OVERDUE, "??DDDD");
	expect("[3-4] [3-4] [3-4] [0-2] [0-2]", OVERDUE, "???DD");
	expect("[3]/[3] [3]/[0-2]", OVERDUE, "???D");
}

static void
test_equal_halves_exclude_nobody(void **state)
{
	expect("[1] [0]", OVERDUE, "??");
	expect("[1]/[0]", OVERDUE, "??");
	expect("[2-3]/[2-3] [0-1]/[0-1]", OVERDUE, "????");
	expect("[2-3] [2-3] [0-1] [0-1]", OVERDUE, "????");
}

static void
test_a_leader_that_is_cut_off_excludes_nobody(void **state)
{
	expect("[1-2] silent silent", OVERDUE, "???");
	expect("[2-3]/[2-3] silent silent", OVERDUE, "????");
	expect("[2-4] [2-4] silent silent silent", OVERDUE, "?????");
	expect("[1-2] [0] silent", OVERDUE, "???");
}

static void
test_accused_hosts_cannot_exclude_a_slow_rank(void **state)
{
	expect("[2] hangs [0-1]", OVERDUE, "???");
	expect("[3-4] [3-4] silent [0-2] [0-2]", OVERDUE, "?????");
}

static void
test_stale_reports_change_nothing(void **state)
{
	expect("[] [] []", OVERDUE, "...");
	expect("[] [] X[0-1]", OVERDUE, "..x");
	expect("[] hangs X[0-1]", OVERDUE, "?.x");
	expect("[2] [2] stopped", (struct sys_death_report){.incarnation = INCARNATION - 1}, "xxx");
}

static void
test_servers_that_cannot_be_asked_vote_by_their_reports(void **state)
{
	expect("[2] legacy silent", LEGACY(0), "???");
	expect("[2] legacy silent", LEGACY(1), "??D");
	expect("[2] legacy legacy", LEGACY(0), "..?");
	expect("[] legacy legacy", LEGACY(1), "???");
	expect("[2] legacy Elegacy", LEGACY(0), "..D");
	expect("[] legacy Xlegacy", LEGACY(2), "?.x");
	expect("[] legacy legacy legacy legacy", LEGACY(2), "?????");
}

/* Every split of up to seven hosts, with and without their control network. */
static void
test_the_smaller_side_never_wins(void **state)
{
	for (unsigned n = 2; n <= 7; n++) {
		for (unsigned cut = 1; 2 * cut < n; cut++) {
			for (unsigned leader = 0; leader < 3; leader++) {
				_cleanup_(strbuf_fini) struct strbuf hosts = STRBUF_INIT;
				char                                 expected[HOSTS_MAX + 1] = "";

				for (unsigned i = 0; i < n; i++) {
					bool small = i < cut;

					strbuf_add(&hosts, i > 0 ? " " : "");
					if (leader == (small ? 1 : 2)) /* 0: it reaches all */
						strbuf_add(&hosts, "silent");
					else
						strbuf_addf(&hosts, "[%u-%u]", small ? cut : 0,
							    (small ? n : cut) - 1);
					expected[i] = small && leader != 2 ? 'D' : '?';
				}
				expect(strbuf_str(&hosts), OVERDUE, expected);
			}
		}
	}
}

static void
test_allocations(void **state)
{
	struct scene s;
	long         n = 0;

	if (!alloc_fault_works())
		skip();
	scene_init(&s, "[2] [2] silent");
	do {
		struct sys_evidence *e = NULL;
		int                  r;

		alloc_fault_begin(++n);
		r = sys_evidence_new(&s.ms, s.hosts, s.n_hosts, &e);
		sys_evidence_free(e);
		assert_int_equal(alloc_fault_end(), 0);
		assert_int_equal(r, alloc_fault_happened() ? -ENOMEM : 0);
	} while (alloc_fault_happened());
	scene_fini(&s);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_one_report_suffices_for_a_stopped_engine),
	    cmocka_unit_test(test_a_silent_rank_needs_a_second_host),
	    cmocka_unit_test(test_one_host_suffices_where_no_other_can_confirm),
	    cmocka_unit_test(test_a_host_that_is_cut_from_the_fabric_is_outvoted),
	    cmocka_unit_test(test_equal_halves_exclude_nobody),
	    cmocka_unit_test(test_a_leader_that_is_cut_off_excludes_nobody),
	    cmocka_unit_test(test_accused_hosts_cannot_exclude_a_slow_rank),
	    cmocka_unit_test(test_stale_reports_change_nothing),
	    cmocka_unit_test(test_servers_that_cannot_be_asked_vote_by_their_reports),
	    cmocka_unit_test(test_the_smaller_side_never_wins),
	    cmocka_unit_test(test_allocations),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
