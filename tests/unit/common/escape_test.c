/*
 * Escaping of text for terminals, logs and JSON.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/escape.h"

static void
unsafe_characters_are_escaped(void **state)
{
	static const struct {
		const char *raw, *text, *json;
	} rows[] = {
	    {"", "", "\"\""},
	    {"é€😀 \\\"", "é€😀 \\\"", "\"é€😀 \\\\\\\"\""},
	    {"\n\r\t", "\\n\\r\\t", "\"\\n\\r\\t\""},
	    {"\033[2J\177", "\\x1b[2J\\x7f", "\"\\u001b[2J\\u007f\""},
	    {"\xc2\x9b", "\\u009b", "\"\\u009b\""},
	    {"\xe2\x80\xa8", "\\u2028", "\"\\u2028\""},
	    {"\x9b", "\\x9b", "\"\\ufffd\""},
	    {"\xe2\x82", "\\xe2\\x82", "\"\\ufffd\\ufffd\""},                 /* truncated */
	    {"\xe0\x80\x8a", "\\xe0\\x80\\x8a", "\"\\ufffd\\ufffd\\ufffd\""}, /* overlong */
	    {"\xed\xa0\x80", "\\xed\\xa0\\x80", "\"\\ufffd\\ufffd\\ufffd\""}, /* surrogate */
	};

	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		_cleanup_(strbuf_fini) struct strbuf text = STRBUF_INIT, twice = STRBUF_INIT,
						     json = STRBUF_INIT;

		escape_add(&text, rows[i].raw);
		assert_string_equal(strbuf_str(&text), rows[i].text);
		escape_add(&twice, rows[i].text);
		assert_string_equal(strbuf_str(&twice), rows[i].text);
		strbuf_add_json(&json, rows[i].raw);
		assert_string_equal(strbuf_str(&json), rows[i].json);
	}
}

static void
only_the_program_breaks_lines(void **state)
{
	_cleanup_(strbuf_fini) struct strbuf b = STRBUF_INIT;

	escape_addf(&b, "\n%s %d%%\n%.*s\n", "a\nb", 7, 2, "c\nd");
	escape_add_len(&b, "e\0f", 3);
	escape_add_lines(&b, "\n\tg\r");
	assert_string_equal(strbuf_str(&b), "\na\\nb 7%\nc\\n\ne\\x00f\n\tg\\r");
}

int
main(void)
{
	const struct CMUnitTest tests[] = {
	    cmocka_unit_test(unsafe_characters_are_escaped),
	    cmocka_unit_test(only_the_program_breaks_lines),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
