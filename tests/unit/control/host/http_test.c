/* HTTP answers, whole and broken; a port that nobody listens on. */
#include "control/host/http.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

static void
test_answers(void **state)
{
	static const struct {
		const char *answer;
		int         r;
		unsigned    status;
		const char *body;
	} rows[] = {
	    {"HTTP/1.0 200 OK\r\n\r\npage\n", 0, 200, "page\n"},
	    {"HTTP/1.1 404 Not Found\r\nServer: x\r\ncontent-length: 2\r\n\r\nno", 0, 404, "no"},
	    {"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\ncut", -EBADMSG, 0, NULL},
	    {"HTTP/1.1 200 OK\r\nContent-Length: x\r\n\r\ncut", -EBADMSG, 0, NULL},
	    {"HTTP/1.1 200 OK\r\n", -EBADMSG, 0, NULL},
	    {"HTTP/1.1 OK\r\n\r\n", -EBADMSG, 0, NULL},
	    {"SSH-2.0-OpenSSH\r\n\r\n", -EBADMSG, 0, NULL},
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		char     answer[128];
		unsigned status = 0;
		char    *body   = NULL;

		strcpy(answer, rows[i].answer);
		assert_int_equal(http_split(answer, strlen(answer), &status, &body), rows[i].r);
		if (rows[i].r != 0)
			continue;
		assert_int_equal(status, rows[i].status);
		assert_string_equal(body, rows[i].body);
	}
}

static void
test_nobody_listens(void **state)
{
	_cleanup_(strbuf_fini) struct strbuf page = STRBUF_INIT;
	struct fault                         f    = FAULT_INIT;

	assert_int_equal(http_get("127.0.0.1", 1, "x", 30000, 100, &page, &f), -ECONNREFUSED);
	assert_non_null(strstr(f.description, "127.0.0.1:1"));
	assert_int_equal(page.len, 0);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_answers),
	    cmocka_unit_test(test_nobody_listens),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
