/* Writes and reads where the kernel offers no io_uring, as in most containers. */
#include "store/bulk.h"

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>

#include <cmocka.h>

#include "common/fs.h"

#define BLOCKS 40 /* more than can be in flight */
#define OLD    0xee

static char    dir[64], path[96];
static uint8_t want[BLOCKS * BULK_BLOCK];
static uint8_t buffer[sizeof(want)] __attribute__((aligned(BULK_BLOCK)));

struct io_uring;
int __wrap_io_uring_queue_init(unsigned entries, struct io_uring *ring, unsigned flags);

int
__wrap_io_uring_queue_init(unsigned entries, struct io_uring *ring, unsigned flags)
{
	function_called();
	return -ENOSYS;
}

static struct bulk *
open_device(void)
{
	struct bulk *b = NULL;

	(void)snprintf(dir, sizeof(dir), "/tmp/bulk-test-XXXXXX");
	assert_non_null(mkdtemp(dir));
	(void)snprintf(path, sizeof(path), "%s/device", dir);
	memset(want, OLD, sizeof(want));
	assert_int_equal(fs_write_atomic(path, want, sizeof(want), 0600), 0);
	expect_function_call(__wrap_io_uring_queue_init);
	assert_int_equal(bulk_open(path, NULL, &b), 0);
	return b;
}

static void
close_and_compare(struct bulk *b)
{
	_cleanup_(freep) char *stored = NULL;
	size_t                 len;

	assert_null(bulk_close(b));
	assert_int_equal(fs_read_file(path, MIB, &stored, &len), 0);
	assert_int_equal(len, sizeof(want));
	assert_memory_equal(stored, want, len);
	assert_int_equal(fs_remove_tree(dir), 0);
}

static void
writes_are_padded_and_spare_their_neighbours(void **state)
{
	struct bulk      *b     = open_device();
	struct bulk_reads reads = {0};

	for (size_t i = 0; i < BLOCKS; i += 2) {
		uint8_t *block = want + i * BULK_BLOCK;
		size_t   len   = BULK_BLOCK - 100 * i;

		memset(block, 0, BULK_BLOCK);
		memset(block, (int)i + 1, len);
		memset(buffer, (int)i + 1, BULK_BLOCK);
		assert_int_equal(bulk_write(b, i * BULK_BLOCK, buffer, len), 0);
	}
	assert_int_equal(bulk_flush(b), 0);
	assert_int_equal(bulk_read(b, 0, buffer, sizeof(buffer), &reads), 0);
	bulk_wait_for(b, &reads);
	assert_int_equal(reads.err, 0);
	assert_memory_equal(buffer, want, sizeof(want));

	assert_int_equal(bulk_read(b, BULK_BLOCK, buffer, sizeof(buffer), &reads), 0);
	bulk_wait_for(b, &reads);
	assert_int_equal(reads.err, -EIO); /* the last block is beyond the end */
	close_and_compare(b);
}

static void
a_failed_write_fails_the_flush_although_a_later_one_succeeds(void **state)
{
	struct bulk  *b = open_device();
	struct rlimit usual;
	int           first, second;

	memset(buffer, 1, BULK_BLOCK);
	memset(want, 1, BULK_BLOCK);
	(void)signal(SIGXFSZ, SIG_IGN);
	assert_int_equal(getrlimit(RLIMIT_FSIZE, &usual), 0);
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){BULK_BLOCK, usual.rlim_max}), 0);
	first  = bulk_write(b, BULK_BLOCK, buffer, BULK_BLOCK);
	second = bulk_write(b, 0, buffer, BULK_BLOCK);
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &usual), 0);
	assert_int_equal(first, 0);
	assert_int_equal(second, 0);
	assert_int_equal(bulk_flush(b), -EFBIG);
	assert_int_equal(bulk_flush(b), 0);
	close_and_compare(b);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(writes_are_padded_and_spare_their_neighbours),
	    cmocka_unit_test(a_failed_write_fails_the_flush_although_a_later_one_succeeds),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
