/* Tables on a terminal: they fit, lose nothing, and colour only states. */
#include "cli/table.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "common/marks.h"
#include "common/terminal.h"

#define UUID "c55ef518-de41-4320-a969-a525b270864a"

static const char *const titles[]  = {"Rank", "UUID", "Control Address", "State", "Reason"};
static const char *const rows[][5] = {
    {"0", UUID, "10.0.0.1:10001", "Joined", ""},
    {"1", UUID, "10.0.0.2:10001", "Errored", "engine failed: the server refused the connection"},
};

static struct cli_table *
members(void)
{
	struct cli_table *t = cli_table_new(titles, ARRAY_SIZE(titles));

	for (size_t r = 0; r < ARRAY_SIZE(rows); r++) {
		cli_table_row(t);
		for (size_t c = 0; c < ARRAY_SIZE(titles); c++)
			cli_table_cell(t, c, "%s", rows[r][c]);
	}
	return t;
}

static void
a_table_that_fits_is_that_of_a_pipe(void **state)
{
	_cleanup_(cli_table_freep) struct cli_table *t     = members();
	_cleanup_(strbuf_fini) struct strbuf         piped = STRBUF_INIT, shown = STRBUF_INIT;

	assert_int_equal(cli_table_print_within(t, 0, 0, &piped), 0);
	assert_int_equal(cli_table_print_within(t, 0, 160, &shown), 0);
	assert_string_equal(strbuf_str(&shown), strbuf_str(&piped));
}

static void
the_last_column_wraps_and_long_cells_move_below(void **state)
{
	_cleanup_(cli_table_freep) struct cli_table *t   = members();
	_cleanup_(strbuf_fini) struct strbuf         out = STRBUF_INIT;

	assert_int_equal(cli_table_print_within(t, 0, 70, &out), 0);
	assert_string_equal(strbuf_str(&out),
			    "Rank Control Address State   Reason\n"
			    "---- --------------- -----   ------\n"
			    "0    10.0.0.1:10001  Joined\n"
			    "  UUID: " UUID "\n"
			    "1    10.0.0.2:10001  Errored engine failed: \n"
			    "                             the server refused the connection\n"
			    "  UUID: " UUID "\n");
}

static void
every_width_fits_and_keeps_all_cells(void **state)
{
	_cleanup_(cli_table_freep) struct cli_table *t = members();

	for (unsigned width = 46; width <= 130; width++) {
		_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

		assert_int_equal(cli_table_print_within(t, 2, width, &out), 0);
		for (const char *s = strbuf_str(&out); *s != '\0'; s += strcspn(s, "\n") + 1)
			assert_in_range(strcspn(s, "\n"), 1, width);
		for (size_t c = 0; c < 4; c++)
			assert_non_null(strstr(strbuf_str(&out), rows[1][c]));
		assert_non_null(strstr(strbuf_str(&out), "refused the connection"));
	}
}

static void
a_list_breaks_after_commas_and_a_command_stays_whole(void **state)
{
	_cleanup_(cli_table_freep) struct cli_table *t =
	    cli_table_new((const char *const[]){"Ranks", "Reason"}, 2);
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT;

	cli_table_row(t);
	cli_table_cell(t, 0, "[10,12,14,16,18,20,22,24,26,28,30,32,34,36,38,40]");
	cli_table_cell(t, 1, "they are stopped, so run " CMD("dmg system start --ranks 1,2"));
	assert_int_equal(cli_table_print_within(t, 0, 40, &out), 0);
	assert_string_equal(strbuf_str(&out), "Ranks Reason\n"
					      "----- ------\n"
					      "[10,12,14,16,18,20,22,24,26,28,30,32,34,\n"
					      "36,38,40]\n"
					      "      they are stopped, so\n"
					      "      run dmg system start --ranks 1,2\n");
}

static void
only_the_states_of_a_state_column_have_colour(void **state)
{
	_cleanup_(cli_table_freep) struct cli_table *t =
	    cli_table_new((const char *const[]){"Pool", "State"}, 2);
	_cleanup_(strbuf_fini) struct strbuf out = STRBUF_INIT, shown = STRBUF_INIT;

	cli_table_row(t);
	cli_table_cell(t, 0, "error");
	cli_table_cell(t, 1, "2 Joined, 1 Stopped");
	terminal_set_colour(true, false);
	assert_int_equal(cli_table_print_within(t, 0, 80, &out), 0);
	terminal_add_lines(&shown, strbuf_str(&out), STDOUT_FILENO);
	assert_true(str_ends(strbuf_str(&shown),
			     "\nerror 2 \033[32mJoined\033[0m, 1 \033[33mStopped\033[0m \n"));
	strbuf_reset(&shown);
	terminal_add_lines(&shown, strbuf_str(&out), STDERR_FILENO);
	assert_true(str_ends(strbuf_str(&shown), "\nerror 2 Joined, 1 Stopped \n"));
	terminal_set_colour(false, false);
}

int
main(void)
{
	static const struct CMUnitTest tests[] = {
	    cmocka_unit_test(a_table_that_fits_is_that_of_a_pipe),
	    cmocka_unit_test(the_last_column_wraps_and_long_cells_move_below),
	    cmocka_unit_test(every_width_fits_and_keeps_all_cells),
	    cmocka_unit_test(a_list_breaks_after_commas_and_a_command_stays_whole),
	    cmocka_unit_test(only_the_states_of_a_state_column_have_colour),
	};

	marks_enable(true);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
