#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <signal.h>
#include <stdio.h>

#include "common/fs.h"
#include "pool_fixture.h"
#include "poolsvc/poolsvc.h"
#include "run_until.h"

struct fixture {
	struct loop       *l;
	struct rep_host   *host;
	char               tmp[64], dir[96];
	struct ps_svc_opts opts;
	struct ps_svc     *svc;
	bool               leader, closed;
	unsigned           answers;
	int32_t            last;
};

static void
on_leadership(bool is_leader, void *arg)
{
	((struct fixture *)arg)->leader = is_leader;
}

static void
on_fatal(const struct fault *f, void *arg)
{
	fail_msg("%s", f->description);
}

static void
on_closed(void *arg)
{
	((struct fixture *)arg)->closed = true;
}

static void
on_done(int32_t status, void *arg)
{
	struct fixture *x = arg;

	x->answers++;
	x->last = status;
}

static void
reopen(struct fixture *x)
{
	if (x->svc != NULL) {
		x->closed = false;
		ps_svc_close(x->svc, on_closed, x);
		run_until(x->l, x->closed);
	}
	x->leader = false;
	assert_int_equal(ps_svc_open(x->l, &x->opts, &x->svc, NULL), 0);
	run_until(x->l, x->leader);
}

static int
setup(void **state)
{
	struct fixture *x = calloc(1, sizeof(*x));

	(void)signal(SIGPIPE, SIG_IGN);
	(void)snprintf(x->tmp, sizeof(x->tmp), "/tmp/poolsvc_test.XXXXXX");
	assert_non_null(mkdtemp(x->tmp));
	(void)snprintf(x->dir, sizeof(x->dir), "%s/svc", x->tmp);
	assert_int_equal(loop_new(&x->l), 0);
	assert_int_equal(rep_host_new(x->l, &x->host), 0);
	x->opts = (struct ps_svc_opts){.host          = x->host,
				       .dir           = x->dir,
				       .address       = "0",
				       .on_leadership = on_leadership,
				       .on_fatal      = on_fatal,
				       .arg           = x};
	assert_int_equal(ps_svc_found(x->dir, "0", NULL), 0);
	assert_int_equal(ps_svc_found(x->dir, "0", NULL), -EEXIST);
	reopen(x);
	*state = x;
	return 0;
}

static int
teardown(void **state)
{
	struct fixture *x = *state;

	ps_svc_close(x->svc, on_closed, x);
	x->closed = false;
	run_until(x->l, x->closed);
	assert_null(rep_host_free(x->host));
	loop_free(x->l);
	assert_int_equal(fs_remove_tree(x->tmp), 0);
	free(x);
	return 0;
}

/* ---- rules ---- */

static int32_t
found(const struct ps_state *s, struct ps_edit *e, void *arg)
{
	struct ps_state new;
	int32_t r = pool_found(&new);

	if (r == 0)
		r = ps_edit_put_pool(e, &new.pool);
	ps_state_fini(&new);
	return r;
}

/* Each sees what the one before it stored: reclaim counts 0 to 4, and then is refused. */
static int32_t
count_up(const struct ps_state *s, struct ps_edit *e, void *arg)
{
	struct ps_prop_value v = {.number = 5, .value = s->pool.props.number[5] + 1};

	return ps_rule_set_props(s, e, &v, 1);
}

static int32_t
nothing(const struct ps_state *s, struct ps_edit *e, void *arg)
{
	return 0;
}

static void
change(struct fixture *x, ps_judge_fn rule)
{
	assert_int_equal(ps_svc_change(x->svc, "test", rule, on_done, x), 0);
}

static void
changes_come_one_by_one_and_stay(void **state)
{
	struct fixture *x = *state;

	assert_false(ps_svc_is_leader(x->svc)); /* leads a service that has no pool yet */
	change(x, found);
	run_until(x->l, x->answers == 1);
	assert_int_equal(x->last, 0);
	assert_true(ps_svc_is_leader(x->svc));
	for (int i = 0; i < 3; i++)
		change(x, count_up);
	assert_int_equal(x->answers, 1); /* never from inside the call */
	run_until(x->l, x->answers == 4);
	assert_int_equal(x->last, 0);
	assert_int_equal(ps_svc_state(x->svc)->pool.props.number[5], 4);
	change(x, count_up);
	run_until(x->l, x->answers == 5);
	assert_int_equal(x->last, -DER_INVAL);
	change(x, nothing);
	run_until(x->l, x->answers == 6);
	assert_int_equal(x->last, 0);
	reopen(x);
	assert_true(ps_svc_is_leader(x->svc));
	assert_string_equal(ps_svc_state(x->svc)->pool.uuid.s, POOL_UUID);
	assert_int_equal(ps_svc_state(x->svc)->pool.props.number[5], 4);
}

static void
closing_answers_what_waits(void **state)
{
	struct fixture *x = *state;

	change(x, found);
	change(x, count_up);
	x->closed = false;
	ps_svc_close(x->svc, on_closed, x);
	assert_int_equal(x->answers, 2);
	assert_int_equal(x->last, -DER_CANCELED);
	run_until(x->l, x->closed);
	x->svc = NULL;
	reopen(x);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test_setup_teardown(changes_come_one_by_one_and_stay, setup, teardown),
	    cmocka_unit_test_setup_teardown(closing_answers_what_waits, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
