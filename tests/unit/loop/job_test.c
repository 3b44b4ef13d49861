/* Blocked jobs delay neither short work nor jobs of another kind. */
#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "loop/job.h"

#define SLOW_JOBS (LOOP_JOBS_PER_KIND + 3)

struct progress {
	sem_t    entered;
	sem_t    release;
	unsigned done;
};

static void
block(void *arg)
{
	struct progress *p = arg;

	(void)sem_post(&p->entered);
	(void)sem_wait(&p->release);
}

static void
return_at_once(void *arg)
{
}

static void
count_done(void *arg)
{
	((struct progress *)arg)->done++;
}

static void
blocked_jobs_delay_only_their_own_kind(void **state)
{
	struct progress p = {0};
	struct loop    *l = NULL;

	assert_int_equal(sem_init(&p.entered, 0, 0), 0);
	assert_int_equal(sem_init(&p.release, 0, 0), 0);
	assert_int_equal(loop_new(&l), 0);
	for (unsigned i = 0; i < SLOW_JOBS; i++)
		assert_int_equal(loop_job_submit(l, block, count_done, &p), 0);
	for (unsigned i = 0; i < LOOP_JOBS_PER_KIND; i++)
		assert_int_equal(sem_wait(&p.entered), 0);
	assert_int_equal(loop_work_submit(l, return_at_once, count_done, &p), 0);
	assert_int_equal(loop_job_submit(l, return_at_once, count_done, &p), 0);
	while (p.done < 2)
		(void)loop_run_once(l, true);
	assert_int_equal(sem_trywait(&p.entered), -1);
	for (unsigned i = 0; i < SLOW_JOBS; i++)
		assert_int_equal(sem_post(&p.release), 0);
	assert_null(loop_free(l));
	assert_int_equal(p.done, SLOW_JOBS + 2);
}

static void
blocked_short_work_does_not_use_up_the_pool(void **state)
{
	struct progress p = {0};
	struct loop    *l = NULL;

	assert_int_equal(sem_init(&p.entered, 0, 0), 0);
	assert_int_equal(sem_init(&p.release, 0, 0), 0);
	assert_int_equal(loop_new(&l), 0);
	for (unsigned i = 0; i < SLOW_JOBS; i++)
		assert_int_equal(loop_work_submit(l, block, count_done, &p), 0);
	assert_int_equal(loop_work_submit(l, return_at_once, count_done, &p), 0);
	while (p.done < 1)
		(void)loop_run_once(l, true);
	assert_false(loop_has_jobs(l));
	for (unsigned i = 0; i < SLOW_JOBS; i++)
		assert_int_equal(sem_post(&p.release), 0);
	assert_null(loop_free(l));
	assert_int_equal(p.done, SLOW_JOBS + 1);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(blocked_jobs_delay_only_their_own_kind),
	    cmocka_unit_test(blocked_short_work_does_not_use_up_the_pool),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
