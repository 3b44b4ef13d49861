/* A task that hangs holds up later tasks, and never the caller. */
#include "common/io_queue.h"

#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "common/util.h"

#define LONG_MS 60000

static sem_t release, finished;
static int   digits;

static int
append_digit(const void *digit)
{
	(void)sem_wait(&release);
	digits = (digits * 10) + *(const char *)digit;
	(void)sem_post(&finished);
	return digits;
}

static void
tasks_are_ordered_and_bounded_and_outlive_the_queue(void **state)
{
	static char      large[IO_QUEUE_MAX_BYTES];
	struct io_queue *q;

	assert_int_equal(sem_init(&release, 0, 1), 0);
	assert_int_equal(sem_init(&finished, 0, 0), 0);
	assert_int_equal(io_queue_new(&q), 0);
	assert_int_equal(io_queue_run(q, append_digit, "\1", 1, LONG_MS), 1);
	assert_int_equal(io_queue_run(q, append_digit, "\2", 1, 1), -EINPROGRESS);
	assert_int_equal(io_queue_run(q, append_digit, large, sizeof(large), UINT32_MAX),
			 -EINPROGRESS);
	assert_int_equal(io_queue_run(q, append_digit, "\3", 1, 0), -ENOBUFS);
	assert_null(io_queue_free(q));
	for (int i = 0; i < 3; i++) {
		assert_int_equal(sem_post(&release), 0);
		assert_int_equal(sem_wait(&finished), 0);
	}
	assert_int_equal(digits, 120);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(tasks_are_ordered_and_bounded_and_outlive_the_queue),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
