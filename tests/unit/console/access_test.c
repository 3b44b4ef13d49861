/* Tokens, sessions and the origin check. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "console/access.h"

static struct console_secret
new_token(struct console_access *a, uint64_t now_ms)
{
	assert_int_equal(console_access_new_token(a, now_ms), 0);
	return a->token;
}

static struct console_secret
new_session(struct console_access *a)
{
	struct console_secret token = new_token(a, 0);
	struct console_secret key;

	assert_int_equal(console_access_exchange(a, token.text, 0, &key), 0);
	return key;
}

static void
test_token_works_once(void **state)
{
	struct console_access a     = {0};
	struct console_secret token = new_token(&a, 0);
	struct console_secret key, second;

	assert_false(console_access_has_session(&a, token.text));
	assert_int_equal(console_access_exchange(&a, token.text, 0, &key), 0);
	assert_int_equal(console_access_exchange(&a, token.text, 0, &second), -EACCES);
	assert_int_equal(console_access_exchange(&a, key.text, 0, &second), -EACCES);
	assert_true(console_access_has_session(&a, key.text));
	assert_false(console_access_has_session(&a, token.text));
}

static void
test_wrong_token_spoils_nothing(void **state)
{
	const char *const     wrong[] = {NULL, "", "0", "00000000000000000000000000000000"};
	struct console_access a       = {0};
	struct console_secret token   = new_token(&a, 0);
	struct console_secret key;

	for (size_t i = 0; i < ARRAY_SIZE(wrong); i++) {
		assert_int_equal(console_access_exchange(&a, wrong[i], 0, &key), -EACCES);
		assert_false(console_access_has_session(&a, wrong[i]));
	}
	assert_int_equal(console_access_exchange(&a, token.text, 0, &key), 0);
	/* The cleared token does not equal an empty one. */
	assert_int_equal(console_access_exchange(&a, "", 0, &key), -EACCES);
}

static void
test_token_expires_and_is_replaced(void **state)
{
	struct console_access a     = {0};
	struct console_secret first = new_token(&a, 5);
	struct console_secret second, key;

	assert_int_equal(console_access_exchange(&a, first.text, 5 + CONSOLE_TOKEN_MS, &key),
			 -EACCES);
	second = new_token(&a, 5);
	assert_int_equal(console_access_exchange(&a, first.text, 5, &key), -EACCES);
	assert_int_equal(console_access_exchange(&a, second.text, 4 + CONSOLE_TOKEN_MS, &key), 0);
}

static void
test_oldest_session_is_replaced(void **state)
{
	struct console_access a      = {0};
	struct console_secret first  = new_session(&a);
	struct console_secret second = new_session(&a);

	for (size_t i = 2; i < CONSOLE_SESSIONS_MAX; i++)
		(void)new_session(&a);
	assert_true(console_access_has_session(&a, first.text));
	(void)new_session(&a);
	assert_false(console_access_has_session(&a, first.text));
	assert_true(console_access_has_session(&a, second.text));
}

static void
test_origins(void **state)
{
	static const struct {
		const char *host, *origin;
		bool        allowed;
	} cases[] = {
	    {"127.0.0.1:8080", NULL, true},
	    {"127.0.0.1", "http://127.0.0.1", true},
	    {"localhost:9000", "http://localhost:9000", true},
	    {"[::1]:9000", NULL, true},
	    {NULL, NULL, false},
	    {"", NULL, false},
	    {"site.example:8080", "http://site.example:8080", false},
	    {"localhost.site.example", NULL, false},
	    {"127.0.0.1.site.example:80", NULL, false},
	    {"127.0.0.1:80@site.example", NULL, false},
	    {"localhost:", NULL, false},
	    {"127.0.0.1:8080", "http://127.0.0.1:8081", false},
	    {"127.0.0.1:8080", "http://localhost:8080", false},
	    {"127.0.0.1:8080", "null", false},
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		if (console_access_is_own_origin(cases[i].host, cases[i].origin) !=
		    cases[i].allowed)
			fail_msg("case %zu", i);
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(test_token_works_once),
	    cmocka_unit_test(test_wrong_token_spoils_nothing),
	    cmocka_unit_test(test_token_expires_and_is_replaced),
	    cmocka_unit_test(test_oldest_session_is_replaced),
	    cmocka_unit_test(test_origins),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
