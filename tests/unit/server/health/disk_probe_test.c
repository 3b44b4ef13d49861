/* The line between a slow disk and one that hangs. */
#include "server/health/disk_probe.h"

#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "common/util.h"

#define LONG_MS 60000

static sem_t release;
static int   result;

static int
flush(const void *path)
{
	(void)sem_wait(&release);
	return result;
}

/* Returns the error just before a probe of that length ends. */
static int
probe_for(struct srv_disk_probe *p, unsigned seconds)
{
	int error;

	while (p->queue == NULL || io_queue_wait(p->queue, 0) != -EINPROGRESS)
		srv_disk_probe_tick(p, true);
	for (unsigned i = 0; i < seconds; i++)
		srv_disk_probe_tick(p, true);
	error = p->error;
	assert_int_equal(sem_post(&release), 0);
	assert_int_equal(io_queue_wait(p->queue, LONG_MS), result);
	srv_disk_probe_tick(p, true);
	return error;
}

static void
only_an_overdue_or_failed_flush_is_an_error(void **state)
{
	struct srv_disk_probe p = {.fn = flush, .path = strdup("dir")};

	assert_int_equal(sem_init(&release, 0, 0), 0);
	for (int i = 0; i < 3; i++)
		assert_int_equal(probe_for(&p, SRV_DISK_HUNG_S - 1), 0);
	assert_int_equal(probe_for(&p, SRV_DISK_HUNG_S), -ETIMEDOUT);
	assert_int_equal(p.error, 0);
	result = -EIO;
	assert_int_equal(probe_for(&p, 1), 0);
	result = 0;
	assert_int_equal(probe_for(&p, 1), -EIO);
	assert_int_equal(p.error, 0);
	srv_disk_probe_fini(&p);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(only_an_overdue_or_failed_flush_is_an_error),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
