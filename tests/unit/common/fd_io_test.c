/* Whole reads: the offset, the limit, and the memory that they take. */
#include "common/fd_io.h"

#include <setjmp.h>
#include <stdarg.h>
#include <sys/mman.h>

#include <cmocka.h>

static void
a_value_at_the_limit_takes_no_more_memory_than_that(void **state)
{
	_cleanup_(strbuf_fini) struct strbuf b  = STRBUF_INIT;
	_cleanup_(closep) int                fd = memfd_create("value", MFD_CLOEXEC);

	assert_int_equal(ftruncate(fd, MIB + 1), 0);
	assert_int_equal(fd_read_all(fd, MIB, &b), -EFBIG);
	assert_int_equal(lseek(fd, 1, SEEK_SET), 1);
	assert_int_equal(fd_read_all(fd, MIB, &b), 0);
	assert_int_equal(b.len, MIB);
	assert_int_equal(b.cap, MIB + 1);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_value_at_the_limit_takes_no_more_memory_than_that),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
