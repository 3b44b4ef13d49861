#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>
#include <sys/mman.h>

#include "common/acl.h"
#include "common/str.h"

#define CLEAN "# team\nA::OWNER@:rw\nA:G:b\u00fcro staff@:r\n"

static int
read_bytes(const char *data, size_t len, struct acl *acl, struct fault *f)
{
	_cleanup_(closep) int  fd   = memfd_create("acl", MFD_CLOEXEC);
	_cleanup_(freep) char *path = str_format("/proc/self/fd/%d", fd);

	if (fd < 0 || write(fd, data, len) != (ssize_t)len)
		return -EIO;
	return acl_read_file(path, acl, f);
}

static void
expect_clean(const char *text)
{
	_cleanup_(acl_fini) struct acl acl     = {0};
	_cleanup_(freep) char         *printed = NULL;

	assert_int_equal(read_bytes(text, strlen(text), &acl, NULL), 0);
	printed = acl_format(&acl, false);
	assert_string_equal(printed, "# Entries:\nA::OWNER@:rw\nA:G:b\u00fcro staff@:r\n");
}

static void
every_form_gives_the_same_entries(void **state)
{
	static const char *const texts[] = {
	    CLEAN,
	    ("\ufeff" CLEAN),
	    "# team\r\nA::OWNER@:rw\r\n\r\nA:G:b\u00fcro staff@:r\r\n\x1a",
	    ("# \xef\xb7\x93team\n" CLEAN),
	    "# team\rA::OWNER@:rw\rA:G:b\u00fcro staff@:r",
	    "\t# team\n A : : OWNER@ : rw\u00a0\n\ufeffA:G:\tb\u00fcro staff@ :r\n",
	};

	for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
		expect_clean(texts[i]);
}

#define BYTES(s) s, sizeof(s) - 1

static void
errors_name_the_line(void **state)
{
	static const struct {
		const char *data;
		size_t      len;
		const char *line, *cause;
	} rows[] = {
	    {BYTES("# c\r\n\r\nA::robin:r\r\n"), "line 3:", "NAME@"},
	    {BYTES("\nA::x@:r\nA:G:x@:r\nA::x@:w\n"), "line 4:", "(line 2)"},
	    {BYTES("A::x" MARK_COMMAND "@:r\n"), "line 1:", "not UTF-8"},
	    {BYTES("A::x@:r # why\n"), "line 1:", "comment"},
	    {BYTES("# \xfc\nA::j\xfcrg@:r\n"), "line 2:", "not UTF-8"},
	    {BYTES("A::x\u00a0y@:r\n"), "line 1:", "invisible"},
	    {BYTES("A::x@:r\n\0A::y@:r\n"), "line 2:", "UTF-8"},
	    {BYTES("\xff\xfe#\0\n\0"), "line 1:", "is UTF-16LE"},
	    {BYTES("\xfe\xff\0#\0\n"), "line 1:", "is UTF-16BE"},
	    {BYTES("\xff\xfe\0\0#\0\0\0"), "line 1:", "is UTF-32LE"},
	    {BYTES("\0\0\xfe\xff\0\0\0#"), "line 1:", "is UTF-32BE"},
	    {BYTES("#\0\n\0"), "line 1:", "UTF-16 or UTF-32 without"},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		struct fault f = FAULT_INIT;
		struct acl   acl;

		assert_int_equal(read_bytes(rows[i].data, rows[i].len, &acl, &f), -EBADMSG);
		if (strstr(f.description, rows[i].line) == NULL ||
		    strstr(f.description, rows[i].cause) == NULL)
			fail_msg("row %zu: %s", i, f.description);
	}
}

static void
the_limit_is_exact(void **state)
{
	_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT;
	_cleanup_(acl_fini) struct acl       acl  = {0};

	strbuf_add(&text, "A::OWNER@:r\nA:G:GROUP@:r\nA::EVERYONE@:r\n");
	for (int i = 3; i < ACL_ENTRIES_MAX; i++)
		strbuf_addf(&text, "A::u%d@:r\n", i);
	assert_int_equal(read_bytes(text.s, text.len, &acl, NULL), 0);
	text.s[strlen("A::")] = 'X'; /* a named user takes 8 bytes more */
	assert_int_equal(read_bytes(text.s, text.len, &acl, NULL), -E2BIG);
	/* Too many entries are refused before any is read. */
	assert_int_equal(acl_check(NULL, NULL, ACL_ENTRIES_MAX + 1, NULL), -E2BIG);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(every_form_gives_the_same_entries),
	    cmocka_unit_test(errors_name_the_line),
	    cmocka_unit_test(the_limit_is_exact),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
