#include "server/checker/finding.h"

#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "common/str.h"

#define ACT(name) CHK__CHECK_INCONSIST_ACTION__CIA_##name

/* As it comes from the wire. */
static Chk__CheckReport *
unpacked(const Chk__CheckReport *from)
{
	uint8_t buf[512];
	size_t  len = chk__check_report__pack(from, buf);

	return chk__check_report__unpack(NULL, len, buf);
}

static Chk__CheckReport *
report(void)
{
	Chk__CheckReport          r         = CHK__CHECK_REPORT__INIT;
	Chk__CheckInconsistAction choices[] = {ACT(IGNORE), ACT(TRUST_MS), ACT(TRUST_PS)};
	char                     *details[] = {(char *)" a "};

	r.seq           = 7;
	r.class_        = CHK__CHECK_INCONSIST_CLASS__CIC_POOL_BAD_LABEL;
	r.action        = ACT(INTERACT);
	r.pool_uuid     = (char *)" 1111 ";
	r.act_choices   = choices;
	r.n_act_choices = 3;
	r.act_details   = details;
	r.n_act_details = 1;
	return unpacked(&r);
}

static void
every_choice_gets_a_detail_and_a_sentence(void **state)
{
	Chk__CheckReport *r = report();

	assert_int_equal(srv_finding_annotate(r), 0);
	assert_string_equal(r->pool_uuid, "1111");
	assert_int_equal(r->n_act_details, 3);
	assert_string_equal(r->act_details[0], "a");
	assert_string_equal(r->act_details[2], "");
	assert_int_equal(r->n_act_msgs, 3);
	assert_string_equal(r->act_msgs[0], "Do not repair the pool");
	assert_string_equal(r->act_msgs[1], "Reset the pool property using the MS label of pool 1111");
	assert_non_null(strstr(r->msg, "CIC_POOL_BAD_LABEL"));
	chk__check_report__free_unpacked(r, NULL);
}

static void
a_decision_leaves_only_itself(void **state)
{
	Chk__CheckReport *r = report();
	struct fault      f = FAULT_INIT;

	assert_int_equal(srv_finding_annotate(r), 0);
	assert_int_equal(srv_finding_has_choice(r, ACT(TRUST_PS), &f), 0);
	assert_true(srv_finding_has_choice(r, ACT(DISCARD), &f) < 0);
	assert_string_equal(f.description, "invalid action 3 (must be one of 2,5,6)");
	srv_finding_resolve(r, ACT(TRUST_PS));
	assert_int_equal(r->action, ACT(TRUST_PS));
	assert_int_equal(r->n_act_choices, 0);
	assert_int_equal(r->n_act_msgs, 1);
	assert_string_equal(r->act_msgs[0], "Update the MS label from the property of pool 1111");
	assert_int_equal(r->n_act_details, 1);
	assert_true(srv_finding_has_choice(r, ACT(TRUST_PS), NULL) < 0);
	chk__check_report__free_unpacked(r, NULL);
}

static void
a_stale_finding_offers_nothing(void **state)
{
	Chk__CheckReport *r = report();

	assert_int_equal(srv_finding_annotate(r), 0);
	assert_int_equal(srv_finding_set_stale(r), 0);
	assert_int_equal(r->action, ACT(STALE));
	assert_int_equal(r->n_act_choices, 0);
	assert_int_equal(r->n_act_details, 0);
	assert_int_equal(r->n_act_msgs, 1);
	chk__check_report__free_unpacked(r, NULL);
}

static void
policies_cover_every_class_and_are_overridden_one_by_one(void **state)
{
	Mgmt__CheckInconsistPolicy  one = MGMT__CHECK_INCONSIST_POLICY__INIT, none = one;
	Mgmt__CheckInconsistPolicy *from[] = {&one, &none};
	Chk__CheckInconsistClass class[]   = {CHK__CHECK_INCONSIST_CLASS__CIC_POOL_BAD_LABEL};
	struct srv_policies p;

	one.inconsist_cas = class[0];
	one.inconsist_act = ACT(IGNORE);
	srv_policies_init(&p);
	assert_int_equal(p.n, 20);
	assert_int_equal(p.list[0]->inconsist_cas, 1);
	srv_policies_merge(&p, from, 2);
	assert_int_equal(p.n, 20);
	srv_policies_keep(&p, NULL, 0);
	assert_int_equal(p.n, 20);
	srv_policies_keep(&p, class, 1);
	assert_int_equal(p.n, 1);
	assert_int_equal(p.list[0]->inconsist_act, ACT(IGNORE));
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(every_choice_gets_a_detail_and_a_sentence),
	    cmocka_unit_test(a_decision_leaves_only_itself),
	    cmocka_unit_test(a_stale_finding_offers_nothing),
	    cmocka_unit_test(policies_cover_every_class_and_are_overridden_one_by_one),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
